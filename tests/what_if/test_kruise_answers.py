"""What answers say about updates in place, partitions, and OpenYurt's kind of the same name."""

import json
from copy import deepcopy

import pytest

from scheduler.engine.objects import merge_patch
from scheduler.engine.objects.workloads import find_templates
from scheduler.manifests.files.sources import Source
from scheduler.manifests.importing.order import newest_us
from scheduler.manifests.releases.release import read_release
from scheduler.what_if.analysis import Analysis
from scheduler.what_if.question import Question
from tests.diagnosis.subset_cases import NODES, OPENYURT
from tests.runs.kruise import RUNS, find_united, read_dump
from tests.scheduler.commands import run, written
from tests.what_if.admission_objects import policy
from tests.what_if.asking import ask, load, redact


def release(change, rewrite=list, **rolling):
    """Change a container that has a command. Another pod waits for the room of any that is deleted."""
    objects, united = read_dump("cloneset-in-place", 1), find_united(RUNS["cloneset-in-place"]["cluster"])
    for template in (template for manifest in (*objects, united) for template in find_templates(manifest)):
        template["spec"]["containers"][0]["command"] = ["serve"]
    spec = united["spec"]["template"]["cloneSetTemplate"]["spec"]
    spec["template"]["spec"]["containers"][0] |= change
    spec["updateStrategy"]["rollingUpdate"] |= rolling
    return apply(rewrite(objects), united)


def apply(objects, united):
    question = Question(
        "apply",
        read_release([Source("new", content=json.dumps(united).encode())], secret=b"key"),
        seeds=1,
        complete=True,
    )
    return Analysis(load(objects, start_us=newest_us(objects)), question, suggests_fixes=False).answer()


@pytest.mark.parametrize("rewrite", [list, redact])
def test_pods_that_are_updated_in_place_are_counted(rewrite):
    result = release({"image": "app:2"}, rewrite)
    assert result.verdict == "ok"
    assert result.summary == "The release fits, and updates 6 pods in place for shop13/web."
    row = result.workloads[0]
    assert (row.updated_in_place, row.fewest_ready, row.down_seconds) == (6, 4, None)


@pytest.mark.sweep
@pytest.mark.parametrize("rewrite", [list, redact])
@pytest.mark.parametrize("command", [["other"], []])
def test_another_command_needs_new_pods(rewrite, command):
    result = release({"image": "app:2", "command": command}, rewrite)
    assert result.verdict == "fails"
    assert not any(row.updated_in_place for row in result.workloads)


def test_sizing_a_subset_of_a_redacted_dump_replaces_no_pod():
    objects, united = read_dump("cloneset-by-hand", 1), find_united(RUNS["cloneset-by-hand"]["cluster"])
    for template in (template for manifest in (*objects, united) for template in find_templates(manifest)):
        template["spec"]["containers"][0]["command"] = ["serve"]
    united["spec"]["topology"]["subsets"][0]["replicas"] = 2
    assert apply(redact(objects), united).workloads[0].fewest_ready == 4


def test_values_that_cannot_be_compared_may_need_new_pods():
    assert release({"image": "app:2"}, lambda objects: redact(objects, b"other")).verdict == "unknown"


@pytest.mark.parametrize(("image", "verdict"), [("app:2", "ok"), ("other:2", "fails")])
def test_an_update_in_place_must_pass_admission(image, verdict):
    rule = policy("object.spec.containers.all(c, c.image.startsWith('app:'))", "pods", operations=("UPDATE",))
    assert release({"image": image}, lambda objects: [*objects, *rule]).verdict == verdict


def test_updating_all_pods_at_once_is_downtime():
    assert release({"image": "app:2"}, maxUnavailable="100%").workloads[0].down_seconds == 0


def test_a_change_that_the_subsets_refuse_fails():
    result = release({"command": ["other"]}, podUpdatePolicy="InPlaceOnly")
    assert result.verdict == "fails"
    assert "under InPlaceOnly" in result.workloads[0].cause


def test_a_held_rollout_names_the_owner_and_its_partitions(capsys, tmp_path):
    text = " ".join(run(capsys, "diagnose", *written(tmp_path, read_dump("advanced-in-place", 1))).out.split())
    assert "Rollout of UnitedDeployment shop14/web is on hold" in text
    assert "It has a partition of 2 in subset a and 1 in subset b." in text


@pytest.mark.parametrize("others", [[], NODES])
@pytest.mark.parametrize("command", ["plan", "simulate"])
def test_openyurt_is_named(capsys, tmp_path, command, others):
    ran = run(capsys, command, *written(tmp_path, [*others, OPENYURT]))
    assert "OpenYurt's UnitedDeployment (apps.openyurt.io) is not simulated" in ran.err


@pytest.mark.sweep
@pytest.mark.parametrize(
    "rolling",
    [{"podUpdatePolicy": "InPlaceOnly", "maxSurge": 1}, {"podUpdatePolicy": "InPlace"}, {"maxUnavailable": 0}],
)
def test_a_strategy_that_openkruise_refuses_fails(rolling):
    result = release({"image": "app:2"}, **rolling)
    assert result.verdict == "fails"
    assert result.workloads[0].cause.startswith("The workload of subset a cannot be updated: spec.updateStrategy")


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("change", "verdict"),
    [
        ({}, "ok"),
        ({"template": {"spec": {"readinessGates": None}}}, "fails"),
        ({"updateStrategy": {"rollingUpdate": {"maxUnavailable": 2}}}, "fails"),
        ({"updateStrategy": {"rollingUpdate": {"maxUnavailable": 2}}, "podManagementPolicy": "Parallel"}, "ok"),
    ],
)
def test_an_advanced_stateful_set_must_suit_its_strategy(change, verdict):
    *cluster, united = deepcopy(RUNS["advanced-in-place"]["cluster"])
    template = united["spec"]["template"]["advancedStatefulSetTemplate"]
    template["spec"] = merge_patch(template["spec"], change)
    alone = united | {"kind": "StatefulSet", "spec": template["spec"]}
    assert [ask(cluster, "apply", [manifest]).verdict for manifest in (united, alone)] == [verdict] * 2


def test_simulate_counts_updates_in_place(capsys, tmp_path):
    recorded, scenario = RUNS["advanced-in-place"], tmp_path / "scenario.json"
    scenario.write_text(json.dumps(recorded["steps"]))
    ran = run(capsys, "simulate", *written(tmp_path, recorded["cluster"]), "--scenario", str(scenario))
    assert "4 of 4 replicas scheduled, 4 updated in place" in ran.out
