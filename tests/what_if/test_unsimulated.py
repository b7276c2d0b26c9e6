"""A behaviour that the simulation lacks makes an answer unknown only if the run meets it."""

import pytest

from scheduler.engine.settings import Settings, set_version
from scheduler.engine.simulation.batch import load_simulation
from scheduler.what_if.analysis import Analysis
from scheduler.what_if.question import Question
from tests.what_if.asking import read
from tests.what_if.manifests import HOSTNAME, ZONE, deployment, node, pod, priority_class, running

POD_LEVEL = {"resources": {"requests": {"cpu": "2"}}}
FROM_SERVER = {"uid": "0e0c6a4e-5a0b-4f55-9d0e-3b1f6f0a7c11", "creationTimestamp": "2025-01-01T00:00:00Z"}


def list_doubts(version, manifest, *objects):
    state = load_simulation([node("n", "a"), *objects], {}, settings=set_version(Settings(), version))
    result = Analysis(state, Question("apply", read([manifest]), seeds=1), suggests_fixes=False).answer()
    return [caveat.code for caveat in result.caveats if caveat.level == "unknown"]


@pytest.mark.parametrize(
    ("version", "is_shown", "doubts"), [("1.33", False, ["feature-gate"]), ("1.33", True, []), ("1.34", False, [])]
)
def test_pod_level_resources_need_their_gate_before_1_34(version, is_shown, doubts):
    old = pod("old", "n", **(POD_LEVEL if is_shown else {}))
    old["metadata"] |= FROM_SERVER
    assert list_doubts(version, deployment("web", 1, **POD_LEVEL), old) == doubts


@pytest.mark.parametrize(
    ("version", "zone", "doubts"), [("1.35", "a", ["unsupported-feature"]), ("1.35", "b", []), ("1.34", "a", [])]
)
def test_a_selector_may_read_the_zone_that_a_pod_gets_from_1_35(version, zone, doubts):
    term = {"topologyKey": HOSTNAME, "labelSelector": {"matchLabels": {"app": "web", ZONE: zone}}}
    apart = {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}
    assert list_doubts(version, deployment("web", 2, affinity=apart)) == doubts


@pytest.mark.parametrize(
    ("mode", "doubts"), [("PodGroup", ["pod-group"]), ({"all": {}}, ["pod-group"]), ({"single": {}}, [])]
)
def test_a_group_may_lose_all_its_pods_to_one_preemption(mode, doubts):
    spec = {"schedulingPolicy": {"gang": {"minCount": 1}}, "disruptionMode": mode}
    group = {"apiVersion": "scheduling.k8s.io/v1beta1", "kind": "PodGroup", "metadata": {"name": "train"}, "spec": spec}
    members = running(deployment("train", 2, cpu="2", schedulingGroup={"podGroupName": "train"}), "n", "n")
    urgent = deployment("web", 1, cpu="2", priorityClassName="high", nodeSelector={ZONE: "a"})
    assert list_doubts("1.37", urgent, node("spare", "b"), priority_class("high", 9), group, *members) == doubts
