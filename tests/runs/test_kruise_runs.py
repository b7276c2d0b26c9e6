"""Whole runs of UnitedDeployments and their dumps, compared with a running OpenKruise."""

import gzip
import json

import pytest

from scheduler.engine.objects import copy_without_nulls, kind_of, merge_patch
from scheduler.engine.objects.uniteddeployment import SUBSET_LABEL
from scheduler.engine.objects.workloads import find_templates
from scheduler.manifests.demo.production import PRODUCTION_DUMP
from tests.manifests.anonymising import anonymise_input
from tests.runs.kruise import DUMPS, RUNS, WORKLOADS, Imported, find_united, list_facts, read_dump
from tests.what_if.asking import ask, redact


def awaits_timer(name, index):
    """A dump does not say when it was taken."""
    return "Schedulable=False" in str(RUNS[name]["looks"][index]["takes"])


def check_look(world, run, index):
    look, start = run["looks"][index], run["looks"][index - 1]["at"] if index else 0
    steps = [step for step in run["steps"] if start < int(step["at"].removesuffix("s")) <= look["at"]]
    facts = world.play(steps, look["at"] - start)
    for key in set(facts).union(*look["takes"]):
        assert facts.get(key) in [take.get(key) for take in look["takes"]], (look["after"], key)


@pytest.mark.sweep
@pytest.mark.parametrize("name", RUNS)
def test_a_run_from_manifests_is_as_recorded(name):
    world = Imported(RUNS[name]["cluster"])
    for index in range(len(RUNS[name]["looks"])):
        check_look(world, RUNS[name], index)


@pytest.mark.sweep
@pytest.mark.parametrize(("name", "index"), DUMPS)
def test_a_dump_stays_as_it_is_and_goes_on_as_recorded(name, index):
    objects = read_dump(name, index)
    world = Imported(objects)
    specs = [workload["spec"] for workload in world.export(WORKLOADS)]
    assert world.play([], 5) == list_facts(objects, objects)
    assert [workload["spec"] for workload in world.export(WORKLOADS)] == specs
    if index + 1 < len(RUNS[name]["looks"]) and not awaits_timer(name, index):
        check_look(world, RUNS[name], index + 1)


def anonymise(objects):
    return anonymise_input(objects, {})[0]


def add_defaults(objects):
    """As a later version would: in every template, but not in the revisions that were stored before."""
    for template in (template for manifest in objects for template in find_templates(manifest.get("spec"))):
        template["spec"] |= {"futurePolicy": "Auto", "enableServiceLinks": True}
        template["spec"]["containers"][0]["futureMode"] = "Auto"
    return objects


def add_defaults_below_owner(objects):
    add_defaults([manifest for manifest in objects if manifest["kind"] != "UnitedDeployment"])
    return objects


def drop_revisions(objects):
    return [manifest for manifest in objects if manifest["kind"] != "ControllerRevision"]


def drop_owner(objects):
    for manifest in objects:
        if manifest["kind"] in WORKLOADS:
            del manifest["metadata"]["ownerReferences"]
    return [manifest for manifest in objects if manifest["kind"] != "UnitedDeployment"]


def shorten_hashes(objects):
    for pod in (manifest["metadata"] for manifest in objects if manifest["kind"] == "Pod"):
        if "apps.kruise.io/cloneset-instance-id" in pod.get("labels", ()):
            pod["labels"]["controller-revision-hash"] = pod["labels"]["pod-template-hash"]
    return objects


REWRITES = [list, anonymise, redact, add_defaults, add_defaults_below_owner, drop_revisions, drop_owner, shorten_hashes]


def list_running(world):
    running = (pod for pod in world.pods if pod.node_name and not pod.is_terminating)
    return {(pod.key, pod.uid, pod.labels.get("controller-revision-hash")) for pod in running}


def check_nothing_is_replaced(objects):
    world = Imported(objects)
    running = list_running(world)
    world.run(5)
    assert running <= list_running(world)
    for extra in (0, 1):
        for manifest in world.export(("UnitedDeployment", "DaemonSet", *WORKLOADS)):
            if extra and (manifest["metadata"].get("ownerReferences") or manifest["kind"] == "DaemonSet"):
                continue
            scaled = {"replicas": manifest["spec"]["replicas"] + 1} if extra else {}
            kind = kind_of(manifest["apiVersion"], manifest["kind"])
            world.update(kind, merge_patch(manifest, {"spec": scaled, "status": None}))
        world.run(4)
        assert running <= list_running(world)


@pytest.mark.sweep
@pytest.mark.parametrize("rewrite", REWRITES)
@pytest.mark.parametrize(("name", "index"), DUMPS)
def test_running_applying_and_scaling_a_dump_replace_no_pod(name, index, rewrite):
    check_nothing_is_replaced(rewrite(read_dump(name, index)))


@pytest.mark.slow
@pytest.mark.parametrize("rewrite", [list, anonymise, add_defaults])
def test_running_applying_and_scaling_a_production_cluster_replace_no_pod(rewrite):
    objects = json.loads(gzip.decompress(PRODUCTION_DUMP.read_bytes()))["items"]
    check_nothing_is_replaced(rewrite(copy_without_nulls(objects)))


@pytest.mark.parametrize("name", ["cloneset-in-place", "cloneset-by-hand", "statefulset-by-hand", "advanced-lost-node"])
def test_the_original_manifest_changes_nothing(name):
    united, world = find_united(RUNS[name]["cluster"]), Imported(read_dump(name, 1))
    assert ask(read_dump(name, 1), "apply", [united]).summary == "The release fits, and changes no pods."
    running = list_running(world)
    world.update("UnitedDeployment", united)
    world.run(10)
    assert running == list_running(world)


@pytest.mark.sweep
@pytest.mark.parametrize("rewrite", [list, anonymise, add_defaults, drop_revisions])
@pytest.mark.parametrize("name", ["cloneset-by-hand", "statefulset-by-hand", "deployment-scale"])
def test_a_rollback_finds_the_imported_revision(name, rewrite):
    objects = rewrite(read_dump(name, 1))
    world, original, oversized = Imported(objects), find_united(objects), find_united(objects)
    running = list_running(world)
    next(find_templates(oversized["spec"]))["spec"]["containers"][0]["resources"] = {"requests": {"cpu": "99"}}
    world.update("UnitedDeployment", oversized)
    world.run(10)
    survivors = running & list_running(world)
    assert survivors
    assert any(not pod.node_name for pod in world.pods)
    world.update("UnitedDeployment", merge_patch(original, {"status": None}))
    world.run(20)
    assert survivors <= list_running(world)
    assert len(list_running(world)) == len(running)


@pytest.mark.sweep
@pytest.mark.parametrize("rewrite", REWRITES)
def test_an_imported_clone_set_is_updated_in_place(rewrite):
    world = Imported(rewrite(read_dump("cloneset-in-place", 1)))
    nodes = {pod.uid: pod.node_name for pod in world.pods}
    for manifest in world.export(["UnitedDeployment"]) or world.export(["CloneSet"]):
        container = next(find_templates(manifest["spec"]))["spec"]["containers"][0]
        container["image"] = "app:2"
        container.pop("imagePullPolicy", None)
        world.update(manifest["kind"], manifest)
    world.run(20)
    assert {pod.uid: pod.node_name for pod in world.pods} == nodes
    assert {pod.spec.containers[0].image for pod in world.pods if pod.node_name} == {"app:2"}


def test_defaults_outlast_updates_in_place_but_a_removed_field_does_not():
    world = Imported(add_defaults_below_owner(read_dump("cloneset-in-place", 1)))
    united = find_united(RUNS["cloneset-in-place"]["cluster"])
    spec, steps = next(find_templates(united["spec"]))["spec"], [{"action": "update", "object": united}]
    for image in ("app:2", "app:3"):
        spec["containers"][0]["image"] = image
        assert world.play(steps, 20)["origin b"] == "3 in place"
    del spec["terminationGracePeriodSeconds"]
    assert world.play(steps, 20)["origin b"] == "3 new"


@pytest.mark.parametrize(
    ("state", "since", "finishes"),
    [
        ({"running": {}}, None, True),
        ({"running": {}}, "2020-01-01T00:00:00Z", False),
        ({"waiting": {"reason": "ImagePullBackOff"}}, None, False),
    ],
)
def test_an_update_that_was_under_way_finishes_unless_it_is_stuck(state, since, finishes):
    objects = read_dump("advanced-in-place", 3)
    pod = next(one for one in objects if one["kind"] == "Pod" and one["metadata"]["labels"][SUBSET_LABEL] == "b")
    pod["metadata"]["annotations"] = {"apps.kruise.io/inplace-update-grace": "{}"}
    pod["spec"]["containers"][0]["image"] = "app:1"
    pod["status"]["containerStatuses"] = [{"name": "main", "state": state}]
    pod["status"]["conditions"] = [
        {"type": name, "status": "False", "lastTransitionTime": since} for name in ("InPlaceUpdateReady", "Ready")
    ]
    facts = Imported(objects).play([], 5)
    assert (facts["pods b"] == "2 bound app:2 cpu=1", "readyReplicas=4" in facts["status"]) == (finishes, finishes)
