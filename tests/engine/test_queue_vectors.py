"""The queue against the real one: every script of vectors/kube-scheduler/queue, compared after each operation."""

import pytest

from scheduler.conformance import run_queue_vector
from tests.engine.builders import a_pod
from tests.engine.vectors import Vector, params


@pytest.mark.parametrize("vector", params("queue"))
def test_queue_does_what_the_real_one_does(vector: Vector):
    steps = run_queue_vector(vector.data)["steps"]
    for number, (found, expected) in enumerate(zip(steps, vector.expected["steps"], strict=True)):
        assert found == expected, f"{vector.name} step {number}: {expected['op']}"


@pytest.mark.parametrize("resource", ["Pod", "UnschedulablePod", "AssignedPod"])
def test_an_event_of_any_pod_resource_can_be_replayed(resource):
    event = {"resource": resource, "action": "UpdatePodLabel"}
    operation = {"op": "move_all_to_active_or_backoff", "event": event, "old": a_pod(), "new": a_pod()}
    (step,) = run_queue_vector({"config": None, "objects": [], "ops": [operation]})["steps"]
    assert step["result"] == {"event_of_interest": True}
