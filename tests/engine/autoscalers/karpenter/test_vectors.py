"""Recorded rounds of Karpenter v1.14.1, and what must hold for the answers that the recordings do not have."""

import pytest

from scheduler.conformance.karpenter import load_round, run_karpenter_vector
from scheduler.engine.autoscalers.karpenter.labels import ALIASES
from scheduler.engine.autoscalers.karpenter.launch import choose_launch
from scheduler.engine.autoscalers.karpenter.provisioning import (
    list_waiting_pods,
    narrow_instance_types,
    plan_provisioning,
)
from scheduler.engine.cluster.pod_info import PodInfo
from tests.engine.vectors import load, params


@pytest.mark.sweep
@pytest.mark.parametrize("vector", params("karpenter", ""))
def test_a_round_equals_the_recorded_one(vector):
    assert run_karpenter_vector(vector.data) == vector.expected


@pytest.mark.slow
def test_the_narrowing_steps_end_with_the_types_that_the_pool_gives_a_pod_alone():
    outcomes = []
    for vector in load("karpenter", ""):
        state, pools, types, options = load_round(vector.data)
        for pod in list_waiting_pods(state)[:2]:
            result = plan_provisioning(state, pools, types, pods=[pod], options=options)
            counts = {claim.pool: len(claim.instance_types) for claim in result.claims}
            if pod.key in result.errors:
                hopeless = (
                    found for found in result.refusals[pod.key] if found.code not in ("unsupported", "not-ready")
                )
                counts = {refusal.pool: 0 for refusal in hopeless}
            for pool in (pool for pool in pools if pool.name in counts):
                steps = narrow_instance_types(state, pools, types, pod, pool, options=options)
                assert steps[-1].left == counts[pool.name], (vector.name, pod.key, steps)
                assert [step.left for step in steps] == sorted((step.left for step in steps), reverse=True)
                outcomes.append(bool(counts[pool.name]))
    assert outcomes.count(True) > 50
    assert outcomes.count(False) > 20


@pytest.mark.slow
def test_every_claim_launches_a_node_that_its_pods_select():
    launched = 0
    for vector in load("karpenter", ""):
        if vector.name == "rule-contradiction":  # Karpenter buys a node for a pod that no node can suit
            continue
        state, pools, types, options = load_round(vector.data)
        for claim in plan_provisioning(state, pools, types, options=options).claims:
            launch = choose_launch(claim.spec, types[claim.pool], labels=claim.labels)
            assert launch.instance_type in claim.instance_types
            labels = launch.labels | {alias: launch.labels[key] for alias, key in ALIASES.items()}
            for key in claim.pods:
                assert PodInfo(state.pods[key]).shape.required_node_affinity.matches("new", labels), (vector.name, key)
            launched += 1
    assert launched > 100
