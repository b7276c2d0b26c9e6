"""What the board says of a cycle's tasks is what Celery counts."""

from collections import Counter
from unittest.mock import Mock, patch

import pytest

from config.celery import app
from dashboard.cycles.presenters.loading import open_attempt
from dashboard.cycles.presenters.map_reduce import build_map_reduce
from scheduler import store
from scheduler.execution import report
from scheduler.execution.redis import client
from scheduler.runner.scoring import SliceScoring
from scheduler.selectors.cycles import cycle_record
from scheduler.services import run_start, take_step
from scheduler.services.running.runs import run_live
from tests.scheduler.builders import a_cluster
from tests.scheduler.runner.running import runner, turns
from tests.services import PATIENCE_SECONDS, wait_until

__all__ = ["runner"]
pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.services, pytest.mark.above_the_store]
PER_NODE, IN_PROCESS = "one task per node", "in process"


def count_tasks():
    (stats,) = app.control.inspect(limit=1, timeout=PATIENCE_SECONDS).stats().values()
    return Counter(stats["total"])


def read_scores(cluster, number):
    cluster.refresh_from_db()
    with open_attempt(cluster, cycle_record(cluster.pk, number, cluster.seq)) as attempt:
        return build_map_reduce(attempt, [])


def play(cluster, runner, pace):
    if pace == "step":
        take_step(cluster.pk)
        return
    if pace == "live":
        run_live(cluster.pk)
    else:
        run_start(cluster.pk, until="done", steps_per_second=pace)
    turns(runner, cluster, limit=100_000)


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("pace", "nodes", "headings", "maps"),
    [
        ("step", 8, [PER_NODE], 8),
        (3, 33, [PER_NODE], 33),
        (3, 34, ["in 4 tasks"], 4),
        (0, 8, [IN_PROCESS] * 2, 0),
        ("live", 3, [IN_PROCESS] * 2 + [PER_NODE] * 9, 27),
        ("live", 34, ["in 4 tasks"], 4),
    ],
)
def test_celery_counts_the_tasks_that_the_board_claims(shared_worker, runner, settings, pace, nodes, headings, maps):
    settings.PODIUM_STEP_DEADLINE_MS = PATIENCE_SECONDS * 1_000
    cluster, before = a_cluster(nodes=nodes, pods=len(headings)), count_tasks()
    play(cluster, runner, pace)
    views = [read_scores(cluster, number + 1) for number in range(len(headings))]
    assert [view["map_heading"] for view in views] == headings
    claimed = Counter(f"podium.{task['kind']}" for view in views for task in view["tasks"])
    assert claimed["podium.map"] == maps
    wait_until(lambda: count_tasks() - before == claimed)


def test_a_step_without_workers_says_so(no_redis):
    cluster = a_cluster(pods=1)
    take_step(cluster.pk)
    assert read_scores(cluster, 1)["map_heading"] == IN_PROCESS


def test_lost_tasks_and_an_expired_record_are_not_claimed(shared_worker, runner, settings):
    settings.PODIUM_STEP_DEADLINE_MS = PATIENCE_SECONDS * 1_000
    cluster = a_cluster(pods=1)
    play(cluster, runner, "live")
    recorded = report.load_report(cluster.pk, 1)
    next(task for task in recorded["tasks"] if task["kind"] == "map")["worker"] = report.CORE
    report.save_report(cluster.pk, 1, recorded)
    assert read_scores(cluster, 1)["map_heading"] == "partly in process"
    client().delete(*client().keys("podium:report:*"))
    report._recent.clear()
    assert read_scores(cluster, 1)["map_heading"] == "not on record"


@pytest.mark.parametrize(("backing_off", "uses_workers"), [(4, True), (5, False)])
def test_pods_in_backoff_count_towards_the_backlog_of_a_live_run(backing_off, uses_workers):
    cluster = a_cluster()
    run_live(cluster.pk)
    cluster.refresh_from_db()
    state = store.state_at(cluster.pk)
    queue = Mock(active=range(4), backing_off=range(backing_off))
    simulation = Mock(queue=queue, settings=state.settings, cluster=state.cluster)
    with patch("scheduler.execution.decide") as decide:
        SliceScoring(cluster, simulation).get_decide()(Mock())
    assert decide.called == uses_workers
