"""The rows at `edits/forecast/rows.json`, which have both ends of an edit's run, and the forecast's own line."""

import pytest

from scheduler import services, store
from scheduler.engine.objects import merge_patch
from scheduler.services.edits.draws import use_keyed_draws
from scheduler.services.loading.imports import DEMOS
from scheduler.services.resources.workloads import workloads_scale
from tests import twins
from tests.dashboard.board.edits.editing import import_objects
from tests.dashboard.board.edits.forecasting import finish_run, get_last_edit
from tests.dashboard.board.status.status_line import read_sentence
from tests.dashboard.roles import create_user, log_in
from tests.scheduler.builders import a_node
from tests.what_if import manifests as build

pytestmark = [pytest.mark.django_db, pytest.mark.sqlite_only]


@pytest.fixture
def tour():
    tour = DEMOS["tour"]()
    services.take_step(tour.pk)
    tour.refresh_from_db()
    return tour


def read_rows(client, name="test"):
    return {row["name"]: row["forecast"] for row in client.get(f"/c/{name}/edits/forecast/rows.json").json()["nodes"]}


@pytest.mark.slow
def test_both_ends_are_those_of_run(tour, admin_client):
    services.node_delete(tour.pk, "node-b2")
    rows = read_rows(admin_client, "tour")
    assert (rows["node-b2"]["exists"], rows["node-b2"]["is_edited"]) == (False, True)
    for side in (1, 0):
        finish_run(tour)
        assert admin_client.get("/c/tour/edits/forecast/rows.json").status_code == 404
        drawn = {name: {pod["key"] for pod in bar["pods"]} for name, row in rows.items() if (bar := row["ends"][side])}
        assert drawn == {info.name: {pod.key for pod in info.pods} for info in store.state_at(tour.pk).cluster}
        services.cluster_reset(tour.pk, get_last_edit(tour).first_seq - 1)


@pytest.mark.slow
def test_a_forecast_keeps_the_scale_of_the_board(tour, admin_client):
    services.nodes_cordon(tour.pk, ["node-a3"])
    rows = admin_client.get("/c/tour/edits/forecast/rows.json").json()["nodes"]
    bars = [bar for row in rows for bar in (row["bar"], *row["forecast"]["ends"])]
    board = admin_client.get("/c/tour/node-rows.json").json()["nodes"]
    assert {tuple(bar["scale"]) for bar in bars} == {tuple(row["bar"]["scale"]) for row in board} == {(8000, 32 << 30)}
    assert {row["forecast"]["difference"] for row in rows} == {""}


def test_a_lost_node_counts_its_pods_as_lost(tmp_path, admin_client):
    cluster = import_objects(tmp_path, [build.node("a", "x", 4), build.deployment("web", 3, "1")])
    finish_run(cluster)
    services.objects_apply(cluster.pk, [build.node("b", "x", 4)])
    finish_run(cluster)
    lost = {"conditions": [{"type": "Ready", "status": "Unknown"}]}
    services.objects_apply(cluster.pk, [merge_patch(build.node("a", "x", 4), {"status": lost})])
    assert {name: row["difference"] for name, row in read_rows(admin_client).items()} == {
        "a": "3 pods lost",
        "b": "+3 `web`",
    }


def test_a_large_cluster_leads_with_the_nodes_that_differ(tmp_path, admin_client):
    cluster = import_objects(tmp_path, [*(a_node(f"n{number}") for number in range(30)), build.deployment("web", 0)])
    workloads_scale(cluster.pk, [("Deployment", "default", "web")], 9)
    view = admin_client.get("/c/test/edits/forecast/rows.json?group=differing").json()
    assert [group["count"] for group in view["groups"]] == [2, 21]
    assert [row["forecast"]["difference"] for row in view["nodes"] + view["groups"][0]["nodes"]] == ["+1 `web`"] * 9


@pytest.mark.slow
@pytest.mark.parametrize(("cpu", "chance"), [(4, "by chance"), (64, "")])
def test_only_a_tie_is_called_chance(tmp_path, admin_client, cpu, chance):
    cluster = import_objects(tmp_path, [build.node("old", "a", 4), build.deployment("web", 1, "1")])
    use_keyed_draws(cluster.pk)
    services.objects_apply(cluster.pk, [build.node(f"new-{number}", "a", cpu) for number in range(9)])
    old = read_rows(admin_client)["old"]
    assert (old["difference"], old["chance"]) == ("−1 `web`", chance)


def test_the_line_keeps_the_forecast_after_the_run(tmp_path, admin_client):
    cluster = import_objects(tmp_path, [a_node("a"), a_node("b"), build.deployment("web", 1)])
    use_keyed_draws(cluster.pk)
    services.objects_apply(cluster.pk, [build.node("c", "x", 4, taints=[{"key": "gpu", "effect": "NoSchedule"}])])
    address = "/c/test/edits/forecast/wait/"
    assert " would " in read_sentence(admin_client.get(address).text)
    finish_run(cluster)
    assert read_sentence(admin_client.get(address).text) == "Added c. No pod was affected."


def test_a_reader_sees_that_a_masked_value_has_changed_but_not_the_value(tmp_path):
    old, new = (twins.add_values(build.deployment("web", 3), secret) for secret in (twins.FIRST, twins.SECOND))
    cluster = import_objects(tmp_path, [a_node("a"), old])
    finish_run(cluster)
    services.objects_apply(cluster.pk, [new])
    reader = log_in(create_user("mira", "viewer"))
    text = "".join(reader.get(f"/c/test/edits/forecast/{path}").text for path in ("wait/", "rows.json", "lanes.json"))
    assert "3 pods of `web` changed" in text
    assert (twins.FIRST in text, twins.SECOND in text) == (False, False)
