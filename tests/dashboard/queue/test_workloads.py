"""A long queue is grouped by workload."""

from dashboard.queue.presenters import cards
from tests.dashboard.board.frames.fetching import fetch_frame
from tests.scheduler.builders import a_cluster, a_pod


def test_workloads_are_in_the_order_of_the_queue_and_count_pods_without_a_card(db, browser, monkeypatch):
    monkeypatch.setattr(cards, "LANE_LIMIT", 3)
    pods = [a_pod("bare", priority=5)]
    for name, priority, replicas in (("last", 0, 2), ("first", 9, 7)):
        owner = {"apiVersion": "batch/v1", "kind": "Job", "name": name, "uid": name, "controller": True}
        for number in range(replicas):
            pods.append(a_pod(f"{name}-{number}", priority=priority))
            pods[-1]["metadata"]["ownerReferences"] = [owner]
    _, active, backoff, *_ = fetch_frame(browser, a_cluster(nodes=1, pods=0, bound=0, more=pods).name)["lanes"]
    groups = [(workload["key"], workload["count"], len(workload["cards"])) for workload in active["workloads"]]
    assert groups == [("default/first", 7, 5), ("default/bare", 1, 1), ("default/last", 2, 2)]
    assert "workloads" not in backoff
