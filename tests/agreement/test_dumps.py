"""A dump that is taken in the middle of a run ends as the run does."""

import json
import os
import random

import pytest

from scheduler import services, store
from scheduler.engine.clock import format_second
from scheduler.engine.objects import merge_patch
from scheduler.manifests.files.sources import Source
from scheduler.services.loading.imports import cluster_import
from tests.agreement.dump_cases import EVENTS, count_replicas, generate_story
from tests.agreement.run_entry_points import create_cluster, run_to_end, step_to_end
from tests.analysis.dumps import at, condition, node, running, workload
from tests.dashboard.board.edits.editing import import_objects
from tests.dashboard.kube.client import KubeClient
from tests.dashboard.roles import create_user
from tests.sampling import IS_FULL, keep_quick
from tests.scheduler.commands import run, written
from tests.what_if import manifests as build

pytestmark = pytest.mark.django_db
SEEDS = range(int(os.environ.get("TEST_DUMPS", 60 if IS_FULL else len(EVENTS))))
LISTS = (
    *(f"api/v1/{name}" for name in ("nodes", "namespaces", "serviceaccounts", "pods")),
    *(f"apis/apps/v1/{name}s" for name in ("deployment", "replicaset", "statefulset", "daemonset")),
    "apis/apps/v1/controllerrevisions",
    "apis/apps.kruise.io/v1alpha1/uniteddeployments",
)


def take_dump(cluster):
    """Return what `kubectl get` shows, without the annotations that a real cluster would not have."""
    client, items = KubeClient(create_user("ada", "admin"), cluster), []
    for answer in map(client.get, LISTS):
        identity = {"apiVersion": answer["apiVersion"], "kind": answer["kind"].removesuffix("List")}
        items += [identity | item for item in answer["items"]]
    for metadata in (item["metadata"] for item in items):
        annotations = metadata.get("annotations", {}).items()
        metadata["annotations"] = {name: text for name, text in annotations if not name.startswith("podium.dev/")}
    return json.dumps({"apiVersion": "v1", "kind": "List", "items": items}).encode()


def date_conditions(manifest, cluster):
    """Give a node's new conditions their time, which they always have in a real cluster."""
    for one in manifest.get("status", {}).get("conditions", ()):
        one["lastTransitionTime"] = format_second(store.state_at(cluster.pk).now_us)


def finish(cluster, fix):
    """Return the replicas at the end of the run, and at the end of another after the fix."""
    settled = count_replicas(run_to_end(cluster))
    for change in fix:
        change.edit(cluster)
    return settled, count_replicas(run_to_end(cluster)) if fix else settled


@pytest.mark.parametrize("seed", keep_quick(SEEDS, 0))
def test_a_dump_from_the_middle_of_a_run_ends_as_the_run_does(seed):
    story, draw = generate_story(seed), random.Random(seed)
    cluster = create_cluster(story.objects, controllers=True)
    services.clock_advance(cluster.pk, run_to_end(cluster).now_us + 3_600_000_000)
    for change in story.changes:
        for _ in range(draw.randint(0, 4)):
            services.take_step(cluster.pk)
        date_conditions(change.manifest, cluster)
        first_seq = change.edit(cluster).last_seq
    seq = draw.randint(first_seq, run_to_end(cluster).seq)
    dump = take_dump(services.cluster_branch(cluster.pk, seq))
    imported = cluster_import("dump", [Source("dump.json", content=dump)], complete=True).cluster
    assert finish(imported, story.fix) == finish(cluster, story.fix)


def test_a_pod_that_waits_for_a_stopping_one_is_no_problem_anywhere(tmp_path, capsys):
    old = merge_patch(build.pod("old", "a", 3), {"metadata": {"deletionTimestamp": at(25)}, "status": running()})
    message = "0/1 nodes are available: 1 Insufficient cpu."
    status = {"conditions": [condition("PodScheduled", "False", 0, reason="Unschedulable", message=message)]}
    objects = [node("a"), old, build.pod("next", cpu=3) | {"status": status}]
    assert run(capsys, "simulate", *written(tmp_path, objects), "--fail-on", "pending").status == 0
    cluster = import_objects(tmp_path, objects)
    assert step_to_end(cluster).pods["default/next"].node_name == "a"
    assert run(capsys, "diagnose", "--cluster", cluster.name, "--fail-on", "problems").status == 0


@pytest.mark.slow
@pytest.mark.parametrize("way", ["step", "import", "switch", "undo"])
def test_a_deleted_node_goes_however_the_controllers_start(way):
    deleted = node("a", deletionTimestamp=at(-5), finalizers=["karpenter.sh/termination"])
    items = [deleted, node("b", since=0), *workload(("a", running()))]
    source = Source("dump.json", content=json.dumps({"apiVersion": "v1", "kind": "List", "items": items}).encode())
    cluster = cluster_import("dump", [source], controllers=way == "import").cluster
    if way == "switch":
        services.controllers_switch(cluster.pk, on=True)
    if way == "undo":
        step_to_end(cluster)
        services.undo(cluster.pk)
    end = step_to_end(cluster)
    assert ([one.name for one in end.objects("Node")], [pod.node_name for pod in end.pods.values()]) == (["b"], ["b"])
