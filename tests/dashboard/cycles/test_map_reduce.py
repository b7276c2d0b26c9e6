"""The map and reduce view: which rows and columns it shows, and what it says about its tasks."""

import pytest
from django.test import Client

from dashboard.cycles.schemas import MapReduceView
from scheduler import execution, services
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


def test_it_says_when_scoring_ran_in_process_or_was_not_recorded(monkeypatch):
    cluster = create_cluster(8)
    services.cycle_step(cluster.pk)
    view = get(cluster)["view"]
    assert [span["worker"] for span in view["ranges"]] == ["core"] * 8
    assert view["execution"].startswith("Map ran as 8 tasks in process. Computed in process: ")
    monkeypatch.setattr(execution, "load_report", lambda *_: None)
    view = get(cluster)["view"]
    assert [span["worker"] for span in view["ranges"]] == [""] * 8
    assert view["execution"].startswith("No tasks were recorded")


def test_each_layer_appears_with_its_phase():
    cluster, seen = create_cluster(3), {}
    while len(seen) < 8:
        phase, view = services.cycle_step_phase(cluster.pk).phase, get(cluster)["view"]
        rows = view and view["rows"]
        seen[phase] = view and (any(rows["raw"]), any(rows["normalized"]), bool(rows["totals"]), bool(view["winner"]))
    assert [name for name, layers in seen.items() if layers is None] == ["Pop", "PreFilter", "Filter"]
    assert [sum(seen[name]) for name in ("PreScore", "Map", "Reduce", "Sum", "Select")] == [0, 1, 2, 3, 4]


def test_a_single_feasible_node_has_no_view():
    cluster = create_cluster(1)
    services.cycle_step(cluster.pk)
    assert get(cluster) == {"view": None}
