"""The rows and the paired lanes that draw an edit's effect."""

import json

import pytest

from scheduler import services
from scheduler.engine.objects import merge_patch
from scheduler.services.edits.draws import use_keyed_draws
from scheduler.services.resources.workloads import workloads_scale
from scheduler.services.trials.results import edit_result
from tests import twins
from tests.dashboard.board.edits.editing import import_objects
from tests.dashboard.board.edits.forecasting import finish_run
from tests.dashboard.board.frames.fetching import fetch_frame, fetch_late_frame
from tests.dashboard.board.picture.drawing import read_picture
from tests.dashboard.board.table.reading import index_foreseen
from tests.dashboard.roles import create_user, log_in
from tests.scheduler.builders import a_node
from tests.what_if import manifests as build

pytestmark = [pytest.mark.django_db, pytest.mark.sqlite_only, pytest.mark.usefixtures("plain_static")]


def fetch_moves(client):
    [row] = index_foreseen(fetch_late_frame(client, "test")).values()
    return dict(row.moves)


def read_lanes(client, name="test"):
    picture = fetch_late_frame(client, name)["timeline"]["picture"]
    return [(lane["name"], lane.get("tag"), lane["note"]) for lane in picture["lanes"]] if picture["edit"] else None


def test_the_pods_of_a_lost_node_would_move(tmp_path, admin_client):
    cluster = import_objects(tmp_path, [build.node("a", "x", 4), build.deployment("web", 3, "1")])
    finish_run(cluster)
    services.objects_apply(cluster.pk, [build.node("b", "x", 4)])
    finish_run(cluster)
    lost = {"conditions": [{"type": "Ready", "status": "Unknown"}]}
    services.objects_apply(cluster.pk, [merge_patch(build.node("a", "x", 4), {"status": lost})])
    assert fetch_moves(admin_client) == {"a": -3, "b": 3}


@pytest.mark.slow
def test_a_selected_edit_pairs_an_outage_with_and_without_it_in_a_late_frame(tmp_path, admin_client):
    cluster = import_objects(tmp_path, [build.node("a", "x", 1), build.deployment("web", 1, "1")])
    finish_run(cluster)
    services.objects_apply(cluster.pk, [build.node("b", "y", 4)])
    workloads_scale(cluster.pk, [("Deployment", "default", "web")], 2)
    finish_run(cluster)
    lost = {"conditions": [{"type": "Ready", "status": "Unknown"}]}
    services.objects_apply(cluster.pk, [merge_patch(build.node("a", "x", 1), {"status": lost})])
    finish_run(cluster)
    usual = fetch_frame(admin_client, "test", lane="edit:2")
    assert (usual["timeline"]["picture"]["edit"], usual["awaits_simulation"]) == (0, True)

    lanes = fetch_late_frame(admin_client, "test", lane="edit:2")["timeline"]["picture"]["lanes"]
    [outcome] = edit_result(cluster.pk, 2).outcomes
    assert [lane["note"] for lane in lanes] == ["only 1 of 2 for 5m1s", "none ready for 5m1s"]
    for lane, side, label in zip(
        lanes, (outcome.with_edit, outcome.without_edit), ("1 of 2 ready", "none ready"), strict=True
    ):
        place = max(at for at, one in enumerate(lane["labels"]) if one == label)
        assert (lane["times"][place + 1] - lane["times"][place]) // 10**6 == side.seconds
    assert fetch_late_frame(admin_client, "test", lane="edit:2", hide=1)["timeline"]["picture"]["edit"] == 0


@pytest.mark.slow
def test_a_workload_that_begins_short_is_not_called_always_ready(tmp_path, admin_client):
    cluster = import_objects(tmp_path, [build.node("a", "x", 1), build.deployment("web", 2, "1")])
    finish_run(cluster)
    services.objects_apply(cluster.pk, [build.node("b", "y", 4)])
    lanes = fetch_late_frame(admin_client, "test", lane="edit:1")["timeline"]["picture"]["lanes"]
    assert [lane["note"] for lane in lanes] == ["2 of 2 ready", "1 of 2 ready"]


def test_a_harmless_edit_draws_no_difference_and_keeps_the_scale(tour, admin_client):
    services.nodes_cordon(tour.pk, ["node-a3"])
    stage = fetch_late_frame(admin_client, "tour")["stage"]
    assert "forecast" not in stage
    assert {tuple(row["bar"]["scale"]) for row in stage["nodes"]} == {(8000, 32 << 30)}
    assert read_lanes(admin_client, "tour") is None


def test_a_large_cluster_marks_the_nodes_that_differ(tmp_path, admin_client):
    cluster = import_objects(tmp_path, [*(a_node(f"n{number}") for number in range(30)), build.deployment("web", 0)])
    workloads_scale(cluster.pk, [("Deployment", "default", "web")], 9)
    nodes = read_picture(fetch_late_frame(admin_client, "test")["picture"])["nodes"].values()
    assert sorted([brick.mark for brick in node.bricks] for node in nodes) == [[]] * 21 + [["would-arrive"]] * 9
    assert read_lanes(admin_client) == [("web", "with", "9 of 9 ready"), ("web", "without", "0 of 0 ready")]


@pytest.mark.slow
@pytest.mark.parametrize(("cpu", "chance"), [(4, "by chance"), (64, "")])
def test_only_a_tie_is_called_chance(tmp_path, admin_client, cpu, chance):
    cluster = import_objects(tmp_path, [build.node("old", "a", 4), build.deployment("web", 1, "1")])
    use_keyed_draws(cluster.pk)
    services.objects_apply(cluster.pk, [build.node(f"new-{number}", "a", cpu) for number in range(9)])
    assert fetch_moves(admin_client)["old"] == -1
    assert read_lanes(admin_client) == [("web", chance or None, "1 pod goes elsewhere")]


def test_a_reader_sees_that_a_masked_value_has_changed_but_not_the_value(tmp_path):
    old, new = (twins.add_values(build.deployment("web", 3), secret) for secret in (twins.FIRST, twins.SECOND))
    cluster = import_objects(tmp_path, [a_node("a"), old])
    finish_run(cluster)
    services.objects_apply(cluster.pk, [new])
    frame = fetch_late_frame(log_in(create_user("mira", "viewer")), "test")
    [marks] = frame["stage"]["forecast"]["nodes"].values()
    assert (len(marks["arrivals"]), len(marks["departures"])) == (3, 3)
    assert frame["timeline"]["picture"]["edit"]
    assert [secret in json.dumps(frame) for secret in (twins.FIRST, twins.SECOND)] == [False, False]
