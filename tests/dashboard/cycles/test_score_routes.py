"""The scores of a large cycle, of an open one, and of a lesson with today's version."""

import pytest

from dashboard.cycles.schemas import MapReduceView
from scheduler import services
from tests.dashboard.shapes import faults
from tests.scheduler.builders import a_cluster, a_node

pytestmark = [pytest.mark.django_db, pytest.mark.sqlite_only]


def create_cluster(nodes):
    return a_cluster(0, 1, 0, "demo", more=[a_node(f"n{at}", cpu=str(2 + at * 7 % 23)) for at in range(nodes)])


@pytest.mark.parametrize(("nodes", "ranges", "feasible"), [(150, 4, 100), (60, None, 60)])
def test_a_large_cycle_shows_some_nodes_with_their_tasks_and_exact_scores(browser, settings, nodes, ranges, feasible):
    settings.PODIUM_MAP_RANGES = ranges
    services.cycle_step(create_cluster(nodes).pk)
    view = browser.get("/c/demo/node-rows.json?of=cycle").json()["scores"]
    cycle, whole = (browser.get(f"/c/demo/cycles/1{path}").json() for path in (".json", "/scores.json"))
    rows = view["rows"]
    assert faults(view, MapReduceView) == []
    assert (view["feasible"], len(whole["names"]), len(view["ranges"])) == (feasible, feasible, ranges or nodes)
    assert len(rows["names"]) < feasible
    assert view["winner"] == cycle["winner"] in rows["names"]
    spans = [span for span in view["ranges"] for _ in range(span["shown"])]
    for name, span in zip(rows["names"], spans, strict=True):
        assert span["first"] <= whole["names"].index(name) < span["last"]
    places = [whole["names"].index(name) for name in rows["names"]]
    assert rows["raw"] == [[column[place] for place in places] for column in whole["raw"] if column]
    totals = dict(zip(whole["names"], whole["totals"], strict=True))
    sums = [sum(row) for row in zip(*rows["weighted"], strict=True)]
    assert sums == rows["totals"] == [totals[name] for name in rows["names"]]
    assert ("NodeAffinity" in view["skipped"], view["today"]) == (True, None)


def test_looking_ahead_explains_a_score_of_an_open_cycle(browser):
    services.cycle_step_phase(create_cluster(3).pk)
    address = "/c/demo/cycles/1/explain.json?node=n0&algorithm=NodeResourcesFit"
    assert browser.get(address).status_code == 404
    cell = browser.get(f"{address}&ahead=1").json()
    assert cell["steps"]
    assert cell["normalized"] is not None


def test_a_classic_lesson_is_also_scored_with_todays_version(browser):
    view = browser.get("/learn/prioritize-nodes/node-rows.json?version=today").json()["scores"]
    assert (view["version"], view["winner"]) == ("1.34", "node-b3")
