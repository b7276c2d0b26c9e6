"""Which old routes wait their turn, and which wait for the dry run of a long queue."""

import pytest

from dashboard import load
from tests.dashboard.pods.long_queue import LOSES, PODS, cluster, runs

__all__ = ["cluster", "runs"]


@pytest.mark.parametrize(
    ("address", "is_limited"),
    [
        ("pods/a/b/nodes.json", False),
        ("pods/a/b/?settle=1", True),
        ("pods/a/b.json", True),
        ("pods/a/b/answers.json", True),
    ],
)
def test_a_route_that_simulates_is_expensive(address, is_limited):
    path, _, query = address.partition("?")
    assert load.is_expensive({"method": "GET", "path": f"/c/demo/{path}", "query_string": query.encode()}) == is_limited


@pytest.mark.parametrize(
    ("path", "takes_turn"),
    [("status/", load._is_frame), ("status/wait/", load._is_forecast), ("edits/forecast/wait/", load._is_forecast)],
)
def test_a_status_line_takes_turns_with_frames_or_forecasts(path, takes_turn):
    assert takes_turn({"method": "GET", "path": f"/c/demo/{path}", "query_string": b""})


@pytest.mark.slow
def test_only_the_nodes_of_a_pod_come_without_the_dry_run(admin_client, cluster, runs):
    assert admin_client.get(f"{PODS}default/web-50/nodes.json").json()["nodes"]
    assert runs == []
    for path in ("default/web-50/?settle=1", "default/web-52.json"):
        assert LOSES in admin_client.get(PODS + path).text
    assert len(runs) == 1
