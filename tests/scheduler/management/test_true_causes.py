"""The cause that is told of every pod that waits in the public cases and in the demo cluster."""

import json
import re
from functools import cache
from pathlib import Path

import pytest

from scheduler.engine.explain.pending.text import describe_pending
from scheduler.management.offline import read
from scheduler.management.simulating import attempts, prepare
from scheduler.manifests.demo import demo_manifests
from tests.scheduler.cases import TESTS

EXPECTED = {
    "cases/01-fragmented-cpu": {
        "default/wants-two": "It needs 2 cpu. No node has more than 1 cpu free, although together they have 3.",
    },
    "cases/02-one-node-two-reasons": {
        "default/replica": "It needs 0.4 cpu. No node has more than 0.24 cpu free, although together they have 1.2.",
    },
    "cases/03-control-plane-and-memory": {
        "default/small": (
            "It needs 500Mi memory. None of the 3 eligible nodes has more than 292Mi memory free, although "
            "together they have 876Mi."
        ),
    },
    "cases/07-init-container-dominates": {
        "default/job": (
            "It needs 800m cpu. The only node (`n1`) has 500m cpu free, because of Pod `default/base`. Init "
            "container `prepare` requests 800m cpu, more than the containers together."
        ),
    },
    "cases/13-cordoned-node": {
        "default/needs-ssd": "The only `disk=ssd` node (`n1`) is cordoned.",
    },
    "cases/22-spread-rollout-matchlabelkeys": {
        "default/new-3": (
            "It is rejected by both nodes: `a2` would exceed maxSkew 2 over `topology.kubernetes.io/zone`, and "
            "`a1` has 50m of the requested 100m cpu free. It collides with Pod `default/new-1` and Pod `default/new-2`."
        ),
    },
    "cases/25-spread-min-domains": {
        "default/web-3": "Its spread over `topology.kubernetes.io/zone` has minDomains: 3, but finds only 2 domains.",
    },
    "cases/27-antiaffinity-rollout-deadlock": {
        "default/surge": "Its anti-affinity allows one pod with `app=db` per node. All 3 nodes have one each."
        " It collides with Pod `default/old-1` and others.",
    },
    "cases/30-affinity-cycle": {
        "default/left": "Its pod affinity requires a pod with `app=right`, and namespace `default` has none.",
        "default/right": (
            "Its pod affinity requires a pod with `app=left`. Pod `default/left` matches `app=left`, but it has "
            "no node yet."
        ),
    },
    "cases/39-preemption-not-helpful": {
        "default/vip": "Its nodeSelector requires `disk=ssd`. No node has the label `disk`.",
    },
    "cases/45-volume-in-other-zone": {
        "default/db-0": (
            "It needs 500m cpu. The only node where its claim `data` can be used (`c`) has no cpu free, because "
            "of Pod `default/full`."
        ),
    },
    "data/golden/openb-slice-90-nodes": {
        "default/new-07": "It needs 1 example.com/gpu. None of the 16 `gpu-model=T4` nodes has any gpu free.",
        "default/new-08": "It needs 1 example.com/gpu. None of the 16 `gpu-model=T4` nodes has any gpu free.",
        "default/new-09": (
            "It needs 8 example.com/gpu. None of the 82 nodes with example.com/gpu has more than 7 gpu free, "
            "although together they have 109."
        ),
        "default/new-10": (
            "It needs 8 example.com/gpu. None of the 82 nodes with example.com/gpu has more than 7 gpu free, "
            "although together they have 109."
        ),
        "default/new-11": (
            "It needs 720Gi memory. None of the 8 `gpu-model=G2` nodes has more than 384Gi memory allocatable. "
            "Also, they have too little cpu allocatable (at most 96 of the requested 120)."
        ),
        "default/new-12": (
            "It needs 8 example.com/gpu. None of the 82 nodes with example.com/gpu has more than 7 gpu free, "
            "although together they have 109."
        ),
    },
}
DEMO = {
    "data/warehouse-load": (
        "It needs 6.5 cpu. None of the 51 eligible nodes has more than 4.62 cpu free, although together they "
        "have 144.95. Preemption takes pods from one node only: without those of lower priority (Job `batch/exports` "
        "and others), `general-a-06` would have just 5.12. It would fit, but `nvme-c-01` is cordoned."
    ),
    "ml/embed-catalog": (
        "It does not tolerate the taint `nvidia.com/gpu=present:NoSchedule` on the 6 `example.com/pool=gpu` nodes."
    ),
    "ml/pretrain": (
        "It needs 4 nvidia.com/gpu. None of the 6 nodes with nvidia.com/gpu has more than 3 gpu free, "
        "although together they have 11."
    ),
    "shop/storefront-canary": (
        "Its nodeSelector requires `topology.kubernetes.io/zone=north-1d`. No node has "
        "`topology.kubernetes.io/zone=north-1d`, but `general-c-21` has "
        "`topology.kubernetes.io/zone=north-1c`."
    ),
    "ops/ingress-canary": (
        "It needs host port 443/TCP, which Deployment `ops/ingress` uses on both `example.com/pool=infra` nodes."
    ),
    "data/disk-benchmark": "The only `example.com/local-disk=nvme` node (`nvme-c-01`) is cordoned.",
    "shop/year-report": (
        "It needs 48 cpu. None of the 51 eligible nodes has more than 7.86 cpu allocatable. Also, they have "
        "too little memory allocatable (at most 60.5Gi of the requested 96Gi)."
    ),
}


@cache
def told(path: Path) -> dict[str, str]:
    """Of every pod's last attempt, where it was refused."""
    run = prepare(read([str(path)], None), seed=1)

    def look(cycle, opened):
        return cycle.pod.key, None if cycle.decision.node else describe_pending(cycle)

    last = dict(attempts(run, look, smallest_name=True, together=False))
    return {key: found for key, found in last.items() if found}


AMOUNT = re.compile(r"\b(?!0 )[\d.]+(m|[KMGT]i|)\b(?:\*\*)? (cpu|memory)\b")


def units(text: str) -> dict[str, set[str]]:
    found: dict[str, set[str]] = {}
    for unit, resource in AMOUNT.findall(text):
        found.setdefault(resource, set()).add(unit)
    return found


@pytest.mark.sweep
@pytest.mark.parametrize("case", EXPECTED)
def test_what_one_cause_compares_is_in_one_unit(case):
    for text in told(TESTS / f"{case}.yaml").values():
        assert all(len(one) == 1 for one in units(text).values()), text


@pytest.mark.sweep
@pytest.mark.parametrize("case", EXPECTED)
def test_the_cause_of_every_refused_pod_of_a_case(case):
    assert told(TESTS / f"{case}.yaml") == EXPECTED[case]


def test_the_causes_in_the_demo_cluster(tmp_path):
    file = tmp_path / "demo.json"
    file.write_text(json.dumps({"kind": "List", "apiVersion": "v1", "items": list(demo_manifests())}))
    assert told(file) == DEMO
