"""A behaviour that the simulation lacks makes an answer unknown only if the run meets it."""

import pytest

from scheduler.engine.settings import Settings, set_version
from scheduler.engine.simulation.batch import load_simulation
from scheduler.what_if.analysis import Analysis
from scheduler.what_if.question import Question
from tests.what_if.asking import read
from tests.what_if.manifests import HOSTNAME, ZONE, deployment, node, priority_class, running


def list_doubts(version, manifest, *objects):
    state = load_simulation([node("n", "a"), *objects], {}, settings=set_version(Settings(), version))
    result = Analysis(state, Question("apply", read([manifest]), seeds=1), suggests_fixes=False).answer()
    return [caveat.code for caveat in result.caveats if caveat.level == "unknown"]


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
