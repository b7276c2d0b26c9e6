"""The data of the queue diagram: its boxes, its arrows, and the moves since the client's event."""

from collections import Counter
from typing import Any

import pytest

from dashboard.queue.presenters.arrows import choose_arrow
from dashboard.queue.schemas import Diagram
from scheduler import services, store
from scheduler.engine.settings import Settings, set_version
from scheduler.engine.state.moves import Move
from tests.dashboard.board.frames.fetching import fetch_frame
from tests.dashboard.shapes import faults
from tests.scheduler.builders import START_US, a_cluster, a_node, a_pod
from tests.scheduler.mirror.feed import Feed, failing

pytestmark = pytest.mark.django_db


@pytest.fixture
def load(admin_client):
    def load(name: str = "demo", **query: int) -> Diagram:
        diagram = fetch_frame(admin_client, name, page="queue", **query)["queues"]["diagram"]
        assert faults(diagram, Diagram) == []
        return diagram

    return load


def create_cluster(pods: list[dict[str, Any]], steps: int = 0, **options: Any) -> int:
    cluster = a_cluster(nodes=1, pods=0, bound=0, name="demo", more=pods, **options)
    for _ in range(steps):
        services.cycle_step(cluster.pk)
    return cluster.pk


def list_titles(diagram: Diagram) -> list[tuple[str, int]]:
    return [(f"{one['lead']} {one['subject']}".strip(), one["count"]) for one in diagram["unschedulable"]["groups"]]


def count_arrows(diagram: Diagram) -> dict[str, int]:
    return {arrow["name"]: arrow["count"] for arrow in diagram["arrows"]}


def test_a_large_heap_shows_its_top_and_counts_the_rest_by_priority(load):
    cluster_id = create_cluster([a_pod(f"job-{n}", priority=n // 2) for n in range(20)])
    active = load()["active"]
    with store.reading(cluster_id) as simulation:
        array = list(simulation.queue.active)
    assert [pod["key"] for pod in active["heap"]] == [queued.key for queued in array[:7]]
    rest = sorted(Counter(queued.pod.priority for queued in array[7:]).items(), reverse=True)
    lower = ("lower", sum(count for _, count in rest[3:]))
    assert [(one["label"], one["count"]) for one in active["priorities"]] == [
        *((str(p), n) for p, n in rest[:3]),
        lower,
    ]


def test_the_latest_moves_do_not_depend_on_the_clients_event(load):
    create_cluster([a_pod("big", cpu="99", priority=1), a_pod("small")], 2)
    fresh = load()
    assert [batch["arrow"] for batch in fresh["latest"]] == ["pop", "bind"]
    assert load(after=1)["latest"] == load(after=fresh["seq"])["latest"] == fresh["latest"]


def test_early_pop_cannot_be_switched_on_in_1_16(admin_client):
    create_cluster([], settings=set_version(Settings(), "1.16"))
    response = admin_client.post("/c/demo/commands/", {"command": "early-pop-on"}, content_type="application/json")
    assert (response.status_code, response.json()["error"]) == (409, "Kubernetes 1.16 and 1.17 have no Early Pop.")


@pytest.mark.parametrize(
    ("has_hints", "titles"),
    [
        (True, ["Waits for enough cpu", "Waits for a usable matching node"]),
        (False, ["Rejected: Insufficient cpu", "Rejected: node affinity/selector mismatch"]),
    ],
)
def test_a_group_says_what_pods_wait_for_only_if_hints_decide(load, has_hints, titles):
    pods = [a_pod("a", cpu="99"), a_pod("b", cpu="99", memory="20Gi"), a_pod("c", nodeSelector={"pool": "gpu"})]
    settings = Settings(queueing_hints=has_hints)
    create_cluster([*pods, a_pod("held", schedulingGates=[{"name": "example.org/hold"}])], 3, settings=settings)
    assert list_titles(load()) == [(titles[0], 2), (titles[1], 1), ("Gated", 1)]


def test_reasons_without_room_share_the_last_group(load):
    pods = [a_pod(f"job-{n}") for n in range(8)]
    for number, pod in enumerate(pods):
        amounts = {f"example.org/r{number}": "1"}
        pod["spec"]["containers"][0]["resources"] = {"requests": amounts, "limits": amounts}
    create_cluster(pods, 8)
    assert list_titles(load())[4:] == [("Waits for enough example.org/r4", 1), ("3 other reasons", 3)]


@pytest.mark.sweep
@pytest.mark.parametrize(("version", "has_early_pop"), [("1.16", False), ("1.34", True)])
def test_only_a_recent_version_pops_early_and_has_an_arrow_for_errors(load, version, has_early_pop):
    cluster_id = create_cluster([a_pod("big", cpu="8")], 1, settings=set_version(Settings(), version))
    services.objects_apply(cluster_id, [a_node("large", cpu="16")])
    before = load()
    assert ("early" in before["backoff"]["note"], "error" in count_arrows(before)) == (has_early_pop, has_early_pop)
    assert "early" not in count_arrows(before)
    services.cycle_step(cluster_id)
    assert ("early" in count_arrows(load())) == has_early_pop


@pytest.mark.slow
def test_one_event_moves_many_pods_as_one_batch_and_they_leave_when_shown(load):
    cluster_id = create_cluster([a_pod(f"big-{n}", cpu="8") for n in range(11)], 11)
    seq = load()["seq"]
    services.objects_apply(cluster_id, [a_node("large", cpu="16")])
    diagram = load(after=seq)
    assert [(one["arrow"], one["count"], one["subject"]) for one in diagram["batches"]] == [("wait", 11, "large")]
    assert (diagram["backoff"]["pods"], diagram["backoff"]["releases"]) == ([], [[START_US + 2_000_000, 11]])
    services.clock_advance(cluster_id)
    released = load(after=diagram["seq"])
    assert (released["now_us"], released["active"]["count"]) == (START_US + 2_000_000, 11)
    assert released["batches"][0]["sentence"] == "11 pods return to ActiveQ: the backoff expired."


def test_a_deleted_victim_and_an_ended_nomination_are_told_apart(load):
    pods = [a_pod("low", cpu="3", nodeName="node-0"), a_pod("high", cpu="3", priority=9), a_pod("mid", cpu="2")]
    cluster_id = create_cluster(pods, 1)
    services.objects_delete(cluster_id, [("Pod", "default", "low")], grace_period_seconds=0)
    evicted = load()["batches"][-1]
    assert (evicted["event"], evicted["subject"]) == ("A scheduled pod was deleted", "default/low")
    for _ in range(2):
        services.cycle_step(cluster_id)
    freed = load()["batches"][-1]
    assert (freed["pods"], freed["event"], freed["subject"]) == (
        ["default/mid"],
        "A pod's nomination ended",
        "default/high",
    )


@pytest.mark.slow
def test_coverage_tells_whether_the_batches_hold_every_move_since_an_event(load):
    cluster_id = create_cluster([a_pod(f"job-{n}") for n in range(5)])
    start = load()
    assert (start["coverage"], [one["count"] for one in start["batches"]]) == ("last", [5])
    assert load(after=start["seq"]) == start, "another frame of the same event keeps its moves"
    coverages = []
    for _ in range(5):
        services.cycle_step(cluster_id)
        coverages.append(load(after=start["seq"])["coverage"])
    assert coverages == ["all", "all", "all", "all", "some"]
    seq = load()["seq"]
    services.undo(cluster_id)
    undone = load(after=seq)
    assert (undone["coverage"], undone["batches"][0]["pods"]) == ("last", ["default/job-3"])
    assert (undone["cycle"]["number"], undone["bound"]["pods"][0]["key"]) == (4, "default/job-3")
    assert load(at=start["seq"]) == start


@pytest.mark.slow
def test_a_mirror_shows_no_timers_and_says_that_it_is_inferred(load, admin_client):
    Feed().put(failing(a_pod("huge", cpu="99")), failing(a_pod("error"), "binding rejected", "SchedulerError"))
    diagram = load("prod")
    assert list_titles(diagram) == [("Waits for enough cpu", 1)]
    assert [(pod["key"], pod.get("release_us")) for pod in diagram["backoff"]["pods"]] == [("default/error", None)]
    assert count_arrows(diagram) == {"add": 2, "pop": 2, "bind": 0, "failure": 1, "error": 1, "event": 0}
    assert "The queues are <b>inferred</b>" in admin_client.get("/c/prod/queue/").text


@pytest.mark.parametrize(
    ("move", "arrow"),
    [
        (Move("", "gated", "UnschedulablePodAdd"), "gate"),
        (Move("gated", "active", "UnschedulablePodUpdateSchedulingGatesEliminated"), "event"),
        (Move("unschedulable", "active", "UnschedulableTimeout"), "flush"),
        (Move("unschedulable", "backoff", "UnschedulableTimeout"), "other"),
        (Move("unschedulable", "active", "ForceActivate"), "other"),
        (Move("error_backoff", "active", "BackoffComplete"), "expired"),
        (Move("backoff", "active", "ForceActivate"), "other"),
        (Move("in_flight", "error_backoff", "ScheduleAttemptFailure"), "error"),
        (Move("in_flight", "backoff", "ScheduleAttemptFailure"), "retry"),
        (Move("active", "gone", "Remove"), "other"),
    ],
)
def test_an_arrow_counts_only_the_moves_that_its_label_describes(move, arrow):
    assert choose_arrow(move, is_mirror=False) == arrow
