"""A dump of a real 1.36 control plane: every Unschedulable pod gets the recorded message. Needs PODIUM_DATA_DIR."""

import gzip
import json
import os
from dataclasses import replace
from functools import cache
from pathlib import Path

import pytest

from scheduler.management.explaining import Explainer
from scheduler.management.offline import Input, read

REAL = Path(os.environ.get("PODIUM_DATA_DIR") or "/nonexistent") / "real-1.36"
pytestmark = pytest.mark.skipif(not REAL.is_dir(), reason="PODIUM_DATA_DIR is not set")

GATED, IN_PRE_BIND, NOT_OURS = "stuck/gated", "stuck/waiting-for-provisioner", "stuck/other-scheduler"


@cache
def dump() -> Input:
    return read([str(REAL / "all.json.gz")], REAL / "manifests/scheduler-config.yaml")


def truth() -> dict[str, dict]:
    return json.loads((REAL / "ground-truth.json").read_text())["pending"] if REAL.is_dir() else {}


@cache
def read_pod_watch() -> list[dict]:
    with gzip.open(REAL / "session-pods-watch.json.gz") as lines:
        return [json.loads(line) for line in lines]


def explained(key: str):
    """The attempt with the pods that existed when the scheduler wrote the pod's message."""
    message, pods = (truth()[key].get("condition") or {}).get("message"), {}
    for event in read_pod_watch():
        pod = event["object"]
        name = "{namespace}/{name}".format_map(pod["metadata"])
        pods[name] = pod
        if event["type"] == "DELETED":
            del pods[name]
        if name == key and any(one.get("message") == message for one in pod["status"].get("conditions", [])):
            break
    others = [one for one in dump().manifests if one["kind"] != "Pod"]
    (one,) = Explainer(replace(dump(), manifests=[*others, *pods.values()]), key).explain(
        sample=False, progress=lambda *_: None
    )
    return one


COMPARED = [key for key in truth() if key not in (GATED, IN_PRE_BIND, NOT_OURS)]


@pytest.mark.slow
@pytest.mark.parametrize("key", COMPARED)
def test_every_unschedulable_pod_gets_the_recorded_message(key):
    assert explained(key).cycle.decision.message == truth()[key]["condition"]["message"]


def test_all_but_three_are_compared():
    assert len(COMPARED) == 42


def test_the_gated_pod_is_gated():
    assert explained(GATED).held.plugin == "SchedulingGates"


def test_the_pod_that_prebind_held_up_finds_its_node():
    assert explained(IN_PRE_BIND).cycle.decision.node == truth()[IN_PRE_BIND]["nominatedNodeName"] == "small-04"


def test_the_pod_of_another_scheduler_is_not_ours():
    assert not explained(NOT_OURS).is_ours
