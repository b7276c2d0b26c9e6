"""Map and reduce on real workers: the numbers, what is reported, and what happens without a broker."""

import numpy as np
import pytest

from scheduler.execution import decide, load_report
from scheduler.execution.exchange import Exchange, Result, pack
from scheduler.execution.ranges import MAX_TASKS, choose_range_size, split_ranges
from scheduler.execution.redis import client
from scheduler.execution.signing import SealError, seal, unseal
from tests.scheduler.execution.fake_cycle import FakeCycle, Prepared

services = pytest.mark.services


@pytest.mark.parametrize(
    ("rows", "size", "expected"),
    [
        pytest.param(0, 1, [], id="nothing to map"),
        pytest.param(3, 1, [(0, 1), (1, 2), (2, 3)], id="a task per node"),
        pytest.param(10, 4, [(0, 4), (4, 8), (8, 10)], id="the last range is shorter"),
        pytest.param(10, 0, [(0, 2), (2, 5), (5, 7), (7, 10)], id="four equal ranges"),
        pytest.param(2, 0, [(0, 1), (1, 2)], id="fewer rows than ranges"),
        pytest.param(5, 100, [(0, 5)], id="all at once"),
    ],
)
def test_ranges_cover_every_row_once(rows, size, expected):
    assert split_ranges(rows, size) == expected


@pytest.mark.parametrize(
    ("rows", "ranges", "size", "in_a_step", "in_a_fast_run"),
    [
        (100, None, None, 100, 4),
        (101, None, None, 4, 4),
        (100, 4, None, 4, 4),
        (100, None, 0, 4, 4),
        (100, 2, 0, 2, 2),
        (100, 2, 10, 10, 10),
        (150, None, 1, 150, 150),
    ],
)
def test_up_to_100_nodes_get_a_task_each_unless_a_setting_says_otherwise(
    rows, ranges, size, in_a_step, in_a_fast_run, settings
):
    settings.PODIUM_MAP_RANGES, settings.PODIUM_RANGE_SIZE = ranges, size
    assert len(split_ranges(rows)) == in_a_step
    assert len(split_ranges(rows, choose_range_size(per_node=False))) == in_a_fast_run


@pytest.mark.parametrize("rows", [MAX_TASKS, MAX_TASKS + 1, 5000])
def test_a_task_per_node_is_capped(rows):
    spans = split_ranges(rows, 1)
    assert len(spans) == MAX_TASKS
    assert [row for first, last in spans for row in range(first, last)] == list(range(rows))


def test_a_sealed_value_comes_back():
    assert unseal(seal({"rows": [1, 2]}, "key"), "key") == {"rows": [1, 2]}


@pytest.mark.parametrize("position", [0, 31, 32, -1])
def test_one_changed_byte_breaks_the_seal(position):
    blob = bytearray(seal([1, 2, 3], "key"))
    blob[position] ^= 1
    with pytest.raises(SealError):
        unseal(bytes(blob), "key")


def test_a_seal_holds_for_its_key_and_its_secret_alone(settings):
    blob = seal([1], "key")
    with pytest.raises(SealError):
        unseal(blob, "other")
    settings.SECRET_KEY = "another installation's"
    with pytest.raises(SealError):
        unseal(blob, "key")


def test_without_a_broker_the_cycle_runs_in_this_process(no_redis):
    cycle = FakeCycle(10)
    decision, tasks = decide(cycle, cluster_id=1)
    report = load_report(1, cycle.number)
    assert decision == FakeCycle(10).run()
    assert {task["worker"] for task in tasks} == {"core"}
    assert report["executor"] == "in_process"
    assert "the broker is unavailable" in report["note"]


@services
def test_a_map_task_has_its_range(redis_url):
    cycle = FakeCycle(3)
    _, tasks = decide(cycle, cluster_id=1, range_size=2)
    spans = {task["label"]: task["span"] for task in tasks if "span" in task}
    assert spans == {"nodes 1–2": [0, 2], "node 3": [2, 3]}
    assert load_report(1, cycle.number)["tasks"] == tasks


@services
def test_without_a_worker_nobody_waits(redis_url):
    cycle = FakeCycle(10)
    decide(cycle, cluster_id=1)
    report = load_report(1, cycle.number)
    assert report["executor"] == "in_process"
    assert "no worker is available" in report["note"]


@pytest.mark.slow
@services
def test_workers_return_the_same_numbers_for_every_range_size(shared_worker):
    expected = FakeCycle(23)
    expected_decision = expected.run()
    for size in (None, 7, 23):
        cycle = FakeCycle(23)
        decision, tasks = decide(cycle, cluster_id=1, range_size=size)
        assert decision == expected_decision
        assert all(np.array_equal(cycle.raw[name], expected.raw[name]) for name in cycle.score_plugin_names)
        assert all(
            np.array_equal(cycle.normalized[name], expected.normalized[name]) for name in cycle.score_plugin_names
        )
        assert sum(task["kind"] == "map" for task in tasks) == -(-23 // (size or 1))
        assert [task["label"] for task in tasks if task["kind"] == "reduce"] == ["Even"]
        assert not any(task["resent"] for task in tasks)
        assert {task["worker"] for task in tasks if task["kind"] != "phase"} <= {"w1", "w2"}
    assert load_report(1, 7)["executor"] == "celery"
    assert client().keys("podium:{cycle*") == []


@services
@pytest.mark.slow
def test_the_observer_hears_of_every_cell(shared_worker):
    heard = []
    cycle = FakeCycle(10)
    decide(cycle, cluster_id=1, observe=heard.append, range_size=4)
    cells = [cell for progress in heard for cell in progress["cells"]]
    rows = sorted((cell["rows"], cell["raw"]) for cell in cells if "rows" in cell)
    assert [row for (first, last), _ in rows for row in range(first, last)] == list(range(10))
    assert [value for _, raw in rows for value in raw[1]] == cycle.raw["Odd"].tolist()
    assert [cell["normalized"] for cell in cells if "normalized" in cell] == [cycle.normalized["Even"].tolist()]
    assert heard[-1]["phase"] == "Reduce"
    assert {entry["name"]: entry["state"] for entry in heard[-1]["algorithms"]} == {"Even": "set", "Odd": "as_is"}


@services
@pytest.mark.slow
def test_of_many_tasks_every_cell_is_told_in_few_messages(shared_worker):
    heard = []
    cycle = FakeCycle(150)
    _, tasks = decide(cycle, cluster_id=1, observe=heard.append, range_size=1)
    rows = sorted(tuple(cell["rows"]) for progress in heard for cell in progress["cells"] if "rows" in cell)
    assert rows == [(row, row + 1) for row in range(150)]
    assert sum(task["kind"] == "map" for task in tasks) == 150
    assert heard[-1]["tasks"] == tasks[:-1]  # all but Select, which comes after


def test_a_watcher_that_fails_breaks_nothing(no_redis, caplog):
    told = []

    def watch(progress):
        told.append(progress)
        raise OSError("gone")

    decision, _ = decide(FakeCycle(10), cluster_id=1, observe=watch)
    assert decision.feasible == 10
    assert len(told) == 1
    assert "A watcher of cycle 7 failed" in caplog.text


@pytest.mark.slow
@services
def test_a_cycle_without_a_choice_asks_no_worker(shared_worker):
    _, tasks = decide(FakeCycle(1), cluster_id=1)
    assert {task["worker"] for task in tasks} == {"core"}
    assert load_report(1, 7)["executor"] == "celery"


@services
def test_a_failing_map_is_told_at_once_and_computed_in_place(shared_worker):
    cycle = FakeCycle(10, fault="boom")
    decision, tasks = decide(cycle, cluster_id=1, range_size=5)
    assert decision == FakeCycle(10).run()
    assert [(task["worker"], task["resent"]) for task in tasks if task["kind"] == "map"] == [("core", True)] * 2
    assert "boom" in load_report(1, 7)["note"]


@services
def test_a_tampered_state_is_never_unpickled(shared_worker, monkeypatch):
    honest = Exchange.open

    def tampered(cluster_id, number, prepared):
        exchange = honest(cluster_id, number, prepared)
        blob = bytearray(client().get(exchange.prepared))
        blob[-1] ^= 1
        client().set(exchange.prepared, bytes(blob), ex=60)
        return exchange

    monkeypatch.setattr(Exchange, "open", tampered)
    decision, tasks = decide(FakeCycle(10), cluster_id=1)
    assert decision.feasible == 10
    assert "SealError" in load_report(1, 7)["note"]
    assert {task["worker"] for task in tasks if task["kind"] == "map"} == {"core"}


def _result(rows: int) -> Result:
    algorithms, packed = pack(Prepared(rows).map(0, rows))
    return Result("w1", 1.0, 2.0, algorithms, packed)


@services
def test_a_second_delivery_is_counted_once(redis_url):
    exchange = Exchange.open(1, 7, Prepared(3))
    assert exchange.deposit("map:0", _result(3))
    assert not exchange.deposit("map:0", _result(3))
    assert [name for name, _ in exchange.take(1)] == ["map:0"]
    assert exchange.take(0.01) == []


@services
def test_a_result_for_a_finished_cycle_leaves_nothing_behind(redis_url):
    exchange = Exchange.open(1, 7, Prepared(3))
    exchange.close()
    assert not exchange.deposit("map:0", _result(3))
    assert client().keys("podium:*") == []


def test_a_result_of_the_wrong_length_is_refused():
    with pytest.raises(ValueError, match="reshape"):
        _result(3).arrays(4)


@services
def test_an_attempt_that_is_soon_over_is_not_told_cell_by_cell(shared_worker):
    heard = []
    decide(FakeCycle(10), cluster_id=1, observe=heard.append, quiet=60, range_size=4)
    assert [(progress["phase"], progress["cells"]) for progress in heard] == [("Map", [])]
