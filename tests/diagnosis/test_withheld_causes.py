"""Conditions that withhold a cause, each with a cluster in which that cause would be false."""

import pytest

from tests.diagnosis import objects as real
from tests.engine.storage_builders import using
from tests.fixes.fix_cases import near

N1, N2 = real.node("n1"), real.node("n2")
SET = real.workload("ReplicaSet", replicas=1)


def build_overcommitted(is_withheld):
    pending = [real.condition("PodResizePending", "True", "Infeasible")] * is_withheld
    return [N1, real.assigned(cpu="5", more=pending)]


def build_unscaled(is_withheld):
    reason = "ScalingDisabled" if is_withheld else "InvalidSelector"
    spec = {"scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}, "maxReplicas": 3}
    status = {"conditions": [real.condition("ScalingActive", "False", reason)]}
    return [N1, real.build("autoscaling/v2", "HorizontalPodAutoscaler", "web", spec=spec, status=status)]


def build_surplus(is_withheld):
    pods = [real.labeled(real.assigned(f"web-{number}", SET), {"app": "web"}) for number in range(3)]
    return [N1, SET, *pods[:2], *[real.deleted(pods[2], age=1)] * is_withheld]


def build_unobserved(is_withheld):
    return [N1, real.assigned("other"), real.workload("Deployment", status={}, age=1 if is_withheld else real.HOUR)]


def build_on_one_node(spec):
    def build(is_withheld):
        owner = real.workload("Deployment", replicas=2)
        replicas = real.workload("ReplicaSet", "web-1", 2, owner)
        pods = [real.assigned(f"web-1-{number}", replicas, **(spec if is_withheld else {})) for number in range(2)]
        return [N1, N2, owner, replicas, *(real.labeled(pod, {"app": "web"}) for pod in pods)]

    return build


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("build", "sentence"),
    [
        pytest.param(build_overcommitted, "than its pods request", id="a resize that the kubelet has not granted"),
        pytest.param(build_unscaled, "ScalingActive=False", id="an autoscaler whose target is scaled to zero"),
        pytest.param(build_surplus, "more pods than it wants", id="a scale-down that is under way"),
        pytest.param(build_unobserved, "does not act", id="a workload that was only just created"),
        pytest.param(
            build_on_one_node({"affinity": near("web")}), "on one node", id="replicas that attract each other"
        ),
        pytest.param(build_on_one_node({"volumes": using("data")}), "on one node", id="replicas that share a claim"),
    ],
)
def test_a_cause_is_withheld_only_for_its_reason(answer, build, sentence):
    assert sentence in answer(build(False), "diagnose --all")
    assert sentence not in answer(build(True), "diagnose --all")
