"""Before 1.34, every way in drops pod-level resources, as kube-apiserver 1.33.4 does with its default gates."""

import json

import pytest

from scheduler import services
from scheduler.engine.objects import merge_patch
from scheduler.engine.settings import Settings, set_version
from scheduler.engine.simulation.batch import load_simulation
from scheduler.manifests.files.sources import Source
from scheduler.services.loading.imports import cluster_import
from scheduler.what_if.analysis import Analysis
from scheduler.what_if.question import Question
from tests.dashboard.kube.client import DEPLOYMENTS, PODS, KubeClient, build_deployment, build_pod, require_success
from tests.dashboard.roles import create_user
from tests.what_if.asking import read
from tests.what_if.manifests import deployment, node, pod, running

LARGE = {"resources": {"requests": {"cpu": "64"}}}
TEMPLATE = {"spec": {"template": {"spec": LARGE}}}
FROM_SERVER = {"uid": "0e0c6a4e-5a0b-4f55-9d0e-3b1f6f0a7c11", "creationTimestamp": "2025-01-01T00:00:00Z"}
WITNESS = merge_patch(pod("old", "n", resources={"requests": {"cpu": "2"}}), {"metadata": FROM_SERVER})


def ask(version, objects, manifest):
    state = load_simulation([node("n", "a"), *objects], {}, settings=set_version(Settings(), version))
    return Analysis(state, Question("apply", read([manifest]), seeds=1), suggests_fixes=False).answer()


@pytest.mark.parametrize(
    ("version", "objects", "verdict"),
    [("1.31", [], "unknown"), ("1.33", [], "ok"), ("1.33", [WITNESS], "fails"), ("1.34", [], "fails")],
)
def test_a_release_needs_room_for_them_only_where_they_are_kept(version, objects, verdict):
    result = ask(version, objects, deployment("web", 1, **LARGE))
    assert result.verdict == verdict
    assert any("drops the pod-level resources" in text for text in result.assumptions) == (verdict == "ok")


def test_adding_them_to_a_template_replaces_no_pod():
    result = ask("1.33", running(deployment("web", 1), "n"), merge_patch(deployment("web", 1), TEMPLATE))
    assert (result.verdict, [row.name for row in result.workloads if row.status == "updated"]) == ("ok", [])


@pytest.mark.sweep
@pytest.mark.django_db
@pytest.mark.parametrize(("version", "objects", "pending"), [("1.33", [], 0), ("1.33", [WITNESS], 5), ("1.34", [], 5)])
def test_imports_edits_clients_and_controllers_agree(version, objects, pending):
    clones = merge_patch(build_deployment("clones", 1), {"apiVersion": "apps.kruise.io/v1alpha1", "kind": "CloneSet"})
    items = [node("n", "a"), build_pod("imported", **LARGE), *objects]
    source = Source("dump", content=json.dumps({"kind": "List", "items": items}).encode())
    cluster = cluster_import("demo", [source], kube_version=version).cluster
    services.objects_apply(cluster.pk, [build_pod("applied", **LARGE), merge_patch(clones, TEMPLATE)])
    kube = KubeClient(create_user("mira", "admin"), cluster)
    kube.create(PODS, build_pod("created", **LARGE))
    kube.create(DEPLOYMENTS, build_deployment("web", 1))
    patched = require_success(kube.patch(f"{DEPLOYMENTS}/web", TEMPLATE))
    assert patched["metadata"]["generation"] == (2 if pending else 1)
    kube.run()
    assert sum("nodeName" not in found["spec"] for found in kube.get(PODS)["items"]) == pending
