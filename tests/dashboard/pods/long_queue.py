"""A queue that is too long for a page to wait for its dry run."""

import pytest

from scheduler import services
from scheduler.diagnosis import problems
from tests.scheduler.builders import START_US, a_node, a_pod

PODS = "/c/demo/pods/"
LOSES = "other pending pods are scheduled first"


@pytest.fixture
def cluster():
    """The node has room for 40 of the 60 pods."""
    pods = [a_pod(f"web-{number:02}", cpu="100m") for number in range(60)]
    return services.cluster_create("demo", [a_node("n1", memory="1Ti"), *pods], start_us=START_US)


@pytest.fixture
def runs(monkeypatch):
    made, settle = [], problems.settle_workloads
    monkeypatch.setattr(problems, "settle_workloads", lambda *arguments: made.append(1) or settle(*arguments))
    return made
