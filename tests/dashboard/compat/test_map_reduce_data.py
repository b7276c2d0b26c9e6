"""Which rows and columns `map-reduce.json` has."""

import pytest
from django.test import Client

from dashboard.cycles.schemas import MapReduceView
from scheduler import services
from scheduler.services.loading.imports import DEMOS
from tests.dashboard.shapes import faults
from tests.scheduler.builders import a_cluster, a_node

pytestmark = [pytest.mark.django_db, pytest.mark.sqlite_only]


def create_cluster(nodes):
    return a_cluster(nodes=0, pods=1, bound=0, more=[a_node(f"n{at}", cpu=str(2 + at * 7 % 23)) for at in range(nodes)])


def get(cluster, path="/map-reduce.json", **query):
    return Client(SERVER_NAME="localhost").get(f"/c/{cluster.name}/cycles/1{path}", query).json()


def test_a_large_cycle_shows_some_nodes_of_each_task_with_their_exact_scores(settings):
    settings.PODIUM_MAP_RANGES = 4
    cluster = create_cluster(150)
    services.cycle_step(cluster.pk)
    view, cycle, whole = get(cluster)["view"], get(cluster, ".json"), get(cluster, limit=500)["view"]
    rows, ranges = view["rows"], view["ranges"]
    assert faults(view, MapReduceView) == []
    assert (view["feasible"], len(whole["rows"]["names"]), len(rows["names"])) == (100, 100, 12)
    assert view["winner"] == cycle["winner"] in rows["names"]
    spans = [span for span in ranges for _ in range(span["shown"])]
    for name, span in zip(rows["names"], spans, strict=True):
        assert span["first"] <= whole["rows"]["names"].index(name) < span["last"]
    for column, raw, every in zip(view["algorithms"], rows["raw"], whole["rows"]["raw"], strict=True):
        assert column["raw_range"] == [min(raw), max(raw)] == [min(every), max(every)]
    constant = sum(plugin["points"] for plugin in view["constant"])
    totals = dict(zip(cycle["rows"]["names"], cycle["rows"]["totals"], strict=True))
    assert [sum(row) + constant for row in zip(*rows["weighted"], strict=True)] == [totals[n] for n in rows["names"]]
    assert [plugin["name"] for plugin in view["constant"]] == ["TaintToleration", "ImageLocality"]
    assert "NodeAffinity" in view["skipped"]


def test_a_task_for_each_of_many_nodes_still_gives_a_sample():
    cluster = create_cluster(60)
    services.cycle_step(cluster.pk)
    view = get(cluster, columns="all")["view"]
    assert (len(view["ranges"]), len(view["rows"]["names"]), view["constant"], view["today"]) == (60, 12, [], None)
    assert [sum(row) for row in zip(*view["rows"]["weighted"], strict=True)] == view["rows"]["totals"]


def test_looking_ahead_gives_the_scores_of_an_open_cycle_but_no_result():
    cluster = create_cluster(3)
    services.cycle_step_phase(cluster.pk)
    view = get(cluster, ahead=1)["view"]
    assert (view["phase"], any(view["rows"]["normalized"]), view["rows"]["totals"]) == ("Pop", True, None)
    assert get(cluster, "/explain.json", ahead=1, node="n0", algorithm="NodeResourcesFit")["steps"]


def test_a_classic_cycle_and_its_lesson_are_also_scored_with_todays_version(browser):
    services.cycle_step(DEMOS["classic"]().pk)
    for base in ("/c/classic/cycles/1", "/learn/prioritize-nodes"):
        view = browser.get(f"{base}/map-reduce.json?version=today").json()["view"]
        assert (view["version"], view["winner"]) == ("1.34", "node-b3")
