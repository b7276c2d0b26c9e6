"""What `state.json`, `step.json` and `answers.json` have, and a frame does not."""

import pytest

from dashboard.compat.board_schemas import BoardState
from dashboard.compat.board_state import board_state
from scheduler import services
from scheduler.selectors import steps
from scheduler.services.loading.imports import autoscaled_create, rollout_create
from tests.dashboard.shapes import faults
from tests.scheduler.builders import a_cluster, a_node, a_pod

pytestmark = [pytest.mark.django_db, pytest.mark.sqlite_only]


def board(cluster, at=None):
    cluster.refresh_from_db()
    return board_state(cluster, at)


def tiles_of(state):
    return {tile["name"]: tile for group in state["map"]["groups"] for tile in group["tiles"]}


def test_an_empty_cluster_has_no_tiles_and_no_free_room():
    state = board(a_cluster(nodes=0, pods=0, bound=0))
    assert faults(state, BoardState) == []
    assert state["map"]["groups"] == []
    assert state["map"]["largest_free"] == {"cpu": "0", "memory": "0", "node": ""}


def test_the_tiles_follow_the_cycles_and_keep_their_past():
    cluster = a_cluster(nodes=3, pods=1, bound=0, more=[a_pod("big", cpu="99")])
    start = board(cluster)
    assert [group["name"] for group in start["map"]["groups"]] == ["zone-0", "zone-1"]
    services.cycle_step_phase(cluster.pk)
    assert not any("verdict" in tile for tile in tiles_of(board(cluster)).values())
    services.cycle_step(cluster.pk)
    placed = board(cluster)
    winner = tiles_of(placed)[placed["cycle"]["winner"]]
    assert (winner["lead"], winner["pod_count"], placed["map"]["pods_bound"]) == (True, 1, 1)
    services.cycle_step(cluster.pk)
    refused = board(cluster)
    assert {tile["verdict"] for tile in tiles_of(refused).values()} == {"cpu"}
    assert faults([start, placed, refused], list[BoardState]) == []
    services.objects_apply(cluster.pk, [a_node("fresh", cpu="8"), a_pod("there", cpu="2", nodeName="fresh")])
    assert tiles_of(board(cluster))["fresh"]["cpu"] == 0.25
    assert board(cluster, at=start["cluster"]["seq"])["map"] == start["map"]


def step_to_end(cluster):
    """Return, for each step that is no cycle, whether the board goes back to the last cycle."""
    answers = []
    while services.take_step(cluster.pk):
        if rows := board(cluster)["step_rows"]:
            answers.append(rows.get("ends_with_cycle", False))
    return answers


@pytest.mark.slow
def test_a_run_ends_on_its_last_cycle_unless_a_later_step_changes_a_row():
    cluster = rollout_create()
    *earlier, last = step_to_end(cluster)
    assert (any(earlier), last) == (False, True)
    services.objects_apply(cluster.pk, [a_node("new", cpu="1m")])
    assert not board(cluster)["step_rows"].get("ends_with_cycle")


def test_a_quick_summary_predicts_only_for_a_small_cluster(admin_client, monkeypatch):
    cluster = a_cluster(3, 1, 0, name="demo")
    assert "default/web-0" in admin_client.get("/c/demo/step.json?quick=1").json()["next"]
    monkeypatch.setattr(steps, "_MAX_QUICK_ROWS", 2)
    assert admin_client.get("/c/demo/step.json?quick=1").json()["next"] == "Step to see."
    services.take_step(cluster.pk)
    summary = admin_client.get("/c/demo/step.json?quick=1").json()
    assert "default/web-0" in summary["last"]
    assert (summary["next"], summary["is_done"]) == ("Step to see.", False)
    assert admin_client.get("/c/demo/step.json").json()["is_done"]


def test_only_a_queued_pod_has_answers(browser):
    cluster = a_cluster(0, 0, 0, "demo", more=[a_node("large"), a_node("small", cpu="1"), a_pod("big", cpu="4")])
    address = "/c/demo/pods/default/big/answers.json"
    found = browser.get(address).json()
    assert [group["nodes"] for group in found["refused"]] == [["small"]]
    services.cycle_step(cluster.pk)
    gone = browser.get(address)
    assert (gone.status_code, gone.json()["error"]) == (404, "default/big is not in the scheduling queue.")
    assert browser.get(address, {"at": found["seq"]}).json() == found


@pytest.mark.slow
def test_the_marks_tell_of_a_scale_up_and_of_a_pool_at_its_limit():
    cluster, incoming = autoscaled_create(), []
    for _ in range(180):
        services.event_step(cluster.pk)
        state = board(cluster)
        incoming += state["cluster"]["incoming"]["nodes"]
        if state["map"]["pods_bound"] == 28:
            break
    first, name = incoming[0], incoming[0]["name"]
    titles = [mark["title"] for mark in state["marks"]]
    added, launched, nominated, *joined = [title for title in titles if name in title and " scheduled to " not in title]
    assert added == f"NodeClaim {name} added"
    assert (
        launched == f"NodeClaim {name}: Launched the cheapest candidate: demo.small, on-demand, {first['machine'][-8:]}"
    )
    assert nominated.endswith(f"nominated: Pod should schedule on: nodeclaim/{name}")
    assert joined == [f"Node {name} added", f"Node {name} changed", f"Node {name} is ready for pods"]
    assert any(title.endswith("exceed limits for nodepool (NodePool=batch)") for title in titles)
