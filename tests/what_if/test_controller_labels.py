"""The scheduler sees the labels that controllers add, and an imported Job keeps its indexes."""

import pytest

from scheduler.analysis.causes.pending_reasons import ReasonFinder
from scheduler.analysis.causes.pod_shapes import identify_shape
from scheduler.analysis.room.more_replicas import count_more_replicas
from scheduler.analysis.workloads.summaries import summarize_workload
from scheduler.engine.objects import merge_patch
from tests.engine.pod_label_cases import CASES, INDEX, REVISION, build, check_pod
from tests.engine.workload_world import World, a_template, a_workload
from tests.manifests.anonymising import anonymise_input
from tests.what_if.asking import ask, find, load
from tests.what_if.manifests import HOSTNAME, node, running, workload

NODES = [node("a"), node("b")]
SIX = {"completions": 6, "parallelism": 6}
INDEXED = SIX | {"completionMode": "Indexed"}


def avoid(label):
    term = {"topologyKey": HOSTNAME, "labelSelector": {"matchExpressions": [{"key": label, "operator": "Exists"}]}}
    return {"cpu": "1m", "affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}}


def start(objects, seconds=5):
    world = World(1)
    for manifest in objects:
        world.add(manifest["kind"], manifest)
    world.run(seconds)
    return world


@pytest.mark.parametrize("case", CASES)
def test_a_pod_has_the_real_controllers_name_and_labels(case):
    (pod,) = start(case[:1]).pods
    check_pod(case, pod.name, pod.labels)


@pytest.mark.parametrize("annotations", [None, {"podium.dev/exit-code": "0"}])
@pytest.mark.parametrize(
    ("fields", "label", "outcome"),
    [
        (INDEXED, INDEX, ("fails", 2)),
        (SIX, "batch.kubernetes.io/controller-uid", ("fails", 2)),
        (SIX, INDEX, ("ok", 6)),
    ],
)
def test_a_jobs_pods_avoid_each_other_by_its_labels(fields, label, outcome, annotations):
    result = ask(NODES, "apply", [workload("Job", "web", fields=fields, annotations=annotations, **avoid(label))])
    assert (result.verdict, find(result, "web").after) == outcome


@pytest.mark.parametrize(
    ("kind", "label"),
    [
        ("CloneSet", "pod-template-hash"),
        ("CloneSet", "apps.kruise.io/cloneset-instance-id"),
        ("StatefulSet", "statefulset.kubernetes.io/pod-name"),
        ("StatefulSet", REVISION),
    ],
)
def test_a_release_and_the_room_for_more_replicas_see_the_same_labels(kind, label):
    manifest, key = workload(kind, "web", 3, **avoid(label)), (kind, "default", "web")
    manifest |= {"apiVersion": "apps.kruise.io/v1alpha1"} if kind == "CloneSet" else {}
    assert find(ask(NODES, "apply", [manifest]), "web").after == 2
    assert count_more_replicas(load([*NODES, manifest]), key, [key]).number == 2


@pytest.mark.parametrize(("kind", "spec"), [("CloneSet", {}), ("Job", INDEXED)])
def test_replicas_with_labels_of_their_own_share_one_search_for_their_reason(kind, spec):
    world = start([a_workload(kind, 6, template=a_template(cpu="999"), **spec)])
    rejections = world.simulation.new_cycle(world.pods[0], all_nodes=True).run_filters().trace.rejections
    finder = ReasonFinder(world.simulation, attempts=1)
    assert [finder.find(pod, rejections).plugin for pod in world.pods] == ["NodeResourcesFit"] * 6


def test_indexes_share_a_diagnosis_unless_a_rule_tells_them_apart():
    term = {"topologyKey": HOSTNAME, "labelSelector": {"matchLabels": {INDEX: "0"}}}
    affinity = {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}
    rival = running(workload("ReplicaSet", "rival", cpu="1m", affinity=affinity), "n0")
    for others, rules, shapes in (([], {}, 1), (rival, {}, 2), ([], {"affinity": affinity}, 6)):
        world = start([*others, workload("Job", "web", cpu="999", fields=INDEXED, **rules)])
        assert len({identify_shape(pod, world.simulation) for pod in world.pods if not pod.node_name}) == shapes


def test_a_daemon_sets_generation_counts_its_templates():
    world = start([a_workload("DaemonSet")])
    for image, generation in (("app:2", "2"), ("app:2", "2"), ("app:1", "3")):
        world.update("DaemonSet", a_workload("DaemonSet", template=a_template(image)))
        world.run(60)
        assert world.counts("pod-template-generation") == {generation: 1}


def test_a_daemon_with_the_revision_label_of_an_older_log_stays():
    world = start([a_workload("DaemonSet")])
    (pod,) = world.pods
    change = {"metadata": {"labels": {REVISION: f"web-{pod.labels[REVISION]}"}}}
    world.update("Pod", merge_patch(world.simulation.get_manifest(("Pod", "default", pod.name)), change))
    world.run(60)
    assert world.names() == [pod.name]


def build_half_done(place, **status):
    """Return an Indexed Job whose two pods have the indexes 1 and 4 in this part of their metadata."""
    job, *pods = running(build("Job", "web", **INDEXED) | {"status": status}, "n0", "n0")
    marks = ({"metadata": {place: {INDEX: index}}} if place else {} for index in "14")
    return [job, *map(merge_patch, pods, marks, strict=True)]


@pytest.mark.parametrize("is_anonymised", [False, True])
@pytest.mark.parametrize("place", ["labels", "annotations"])
def test_an_imported_job_creates_only_the_indexes_that_it_lacks(place, is_anonymised):
    status = {"succeeded": 2, "completedIndexes": "0,2", "failedIndexes": "5"}
    objects = build_half_done(place, **status)
    objects = anonymise_input(objects, {})[0] if is_anonymised else objects
    world, name = start(objects), objects[0]["metadata"]["name"]
    old = {manifest["metadata"]["name"] for manifest in objects[1:]}
    assert [pod.labels[INDEX] for pod in world.pods if pod.name not in old] == ["3"]
    assert world.status("Job", name).items() >= (status | {"active": 3}).items()
    assert summarize_workload(world.simulation, ("Job", "default", name)).desired == 3


def test_pods_and_successes_without_an_index_still_count():
    timed = {"metadata": {"annotations": {"podium.dev/duration": "20s"}}}
    job, *pods = build_half_done("", succeeded=3)
    world = start([merge_patch(job, {"spec": {"template": timed}}), *(merge_patch(pod, timed) for pod in pods)])
    assert world.counts(INDEX) == {"": 2, "0": 1}
    world.run(100)
    assert (world.pods, world.status("Job", "web")["succeeded"]) == ([], 6)


def test_a_replica_that_a_rule_singles_out_has_its_own_reason():
    term = {"topologyKey": HOSTNAME, "labelSelector": {"matchLabels": {INDEX: "0"}}}
    affinity = {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}
    rival = running(workload("ReplicaSet", "rival", cpu="1m", affinity=affinity), "n0")
    world = start([*rival, workload("Job", "web", cpu="999", fields=INDEXED)])
    pods = {pod.labels[INDEX]: pod for pod in world.pods if not pod.node_name}
    rejections = world.simulation.new_cycle(pods["1"], all_nodes=True).run_filters().trace.rejections
    finder = ReasonFinder(world.simulation, attempts=1)
    assert [bool(finder.find(pods[index], rejections)) for index in "120"] == [True, True, False]
