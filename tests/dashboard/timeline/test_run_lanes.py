"""What the lanes draw and the status line says of a run."""

import random

import pytest

from scheduler import services, store
from scheduler.services.analyses import what_if
from scheduler.services.edits.reruns import edit_at
from scheduler.services.loading.imports import DEMOS
from scheduler.services.loading.retention import prune_history
from scheduler.services.trials.forecasts import get_forecast, save_forecast
from scheduler.what_if.question import Question
from tests.dashboard.board.edits.forecasting import compare_last
from tests.dashboard.board.frames.fetching import fetch_status, fetch_timeline
from tests.dashboard.board.status.status_line import read_detail
from tests.dashboard.timeline.drawn_queues import check_picture
from tests.sampling import IS_FULL
from tests.scheduler.builders import a_cluster, a_node, a_pod
from tests.scheduler.mirror.feed import Feed, change_randomly
from tests.scheduler.random_life import Life
from tests.scheduler.run_stories import FRONT, begin_rollout, build_template, change, finish
from tests.scheduler.selectors.lives_check import check_run
from tests.scheduler.what_if_tasks import run_waiting_tasks

pytestmark = pytest.mark.django_db


def get(client, cluster, **query):
    return fetch_timeline(client, cluster.name, page="timeline", **query)


def load_line(client, cluster):
    return fetch_status(client, cluster.name, page="timeline")


def read_progress(client, cluster):
    return read_detail(load_line(client, cluster), "Now")


def list_notes(client, cluster, **query):
    return {lane["name"]: lane["note"] for lane in get(client, cluster, **query)["picture"]["lanes"]}


def check_drawn_queues(client, cluster, **query):
    check_picture(cluster, get(client, cluster, more=1, **query)["picture"])


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(100, 130) if IS_FULL else [124])
def test_the_picture_has_the_queues_of_each_moment(admin_client, seed):
    cluster = DEMOS["tour"]()
    Life(cluster.pk, seed).live(40)
    check_drawn_queues(admin_client, cluster)


@pytest.mark.slow
def test_a_mirror_is_drawn_before_and_after_pruning_and_in_a_branch(admin_client):
    feed, rng, pods = Feed(), random.Random(1), {}
    change_randomly(feed, rng, pods, 14)
    cutoff_us = feed.at * 10**6
    change_randomly(feed, rng, pods, 5)
    check_run(feed.cluster)
    oldest = prune_history(feed.pk, cutoff_us)
    check_run(feed.cluster)
    check_drawn_queues(admin_client, feed.cluster)
    assert get(admin_client, feed.cluster)["picture"]["stops"][0][1] == oldest
    check_run(finish(services.cluster_branch(feed.pk)))


@pytest.mark.slow
def test_an_edit_in_the_past_replaces_the_lanes_and_the_old_run_keeps_its_own(admin_client):
    cluster = DEMOS["tour"]()
    start, end = cluster.seq, finish(cluster).seq
    old = list_notes(admin_client, cluster)
    assert list(old) == ["web", "report", "payments", "preview"]
    edit_at(cluster.pk, start, end, lambda: services.objects_apply(cluster.pk, [a_node("node-c3")]))
    assert set(list_notes(admin_client, cluster).values()) == {"in ActiveQ"}
    played = [flag for flag in get(admin_client, cluster)["picture"]["flags"] if "seq" in flag]
    assert [(flag["number"], flag["label"]) for flag in played] == [(1, "Add: node-c3")]
    assert (list_notes(admin_client, cluster, at=end), get(admin_client, cluster, at=end)["is_undone"]) == (old, True)
    services.cluster_reset(cluster.pk, end)
    assert list_notes(admin_client, cluster) == old


@pytest.mark.slow
def test_the_pods_that_a_saved_forecast_names_get_lanes(admin_client):
    cluster = DEMOS["tour"]()
    change(cluster, [("Node", "", "node-a1")], {"spec": {"unschedulable": True}})
    assert "checkout" not in list_notes(admin_client, finish(cluster))
    comparison = compare_last(cluster)
    forecast = get_forecast(cluster, comparison)
    assert "checkout" not in list_notes(admin_client, cluster)  # as in the processes that have not computed it
    save_forecast(cluster, comparison, forecast)
    assert "checkout" in list_notes(admin_client, cluster)


def test_the_caption_names_no_undone_cycle(admin_client):
    cluster = a_cluster(pods=3)
    services.take_step(cluster.pk)
    cluster.refresh_from_db()
    seq = cluster.seq
    assert get(admin_client, finish(cluster))["cycle"] == 3
    services.cluster_reset(cluster.pk, seq)
    assert get(admin_client, cluster)["cycle"] == 1


@pytest.mark.sweep
@pytest.mark.parametrize(
    "query",
    [{}, {"at": 1}, {"open": "no/such/lane", "more": 1, "zoom": "9,x"}, {"lane": "edit:9"}, {"lane": "workload:a/b/c"}],
)
def test_an_empty_cluster_has_no_bars(admin_client, query):
    lanes = get(admin_client, a_cluster(nodes=0, pods=0, bound=0), **query)["picture"]["lanes"]
    assert not any(lane.get("bars") or lane.get("bands") for lane in lanes)


@pytest.mark.slow
def test_a_rollout_that_cannot_finish_says_so_and_a_rollback_and_scaling_are_told_apart(admin_client):
    cluster = finish(begin_rollout(4, cpu="64"))
    assert "stopped: 0 of 4 new pods placed, 2 Pending, 3 old left." in read_progress(admin_client, cluster)
    finish(change(cluster, [FRONT], {"spec": {"template": build_template("10m")}}))
    assert "finished: 4 of 4 pods Ready." in read_progress(admin_client, cluster)
    change(cluster, [FRONT], {"spec": {"replicas": 6}})
    assert read_progress(admin_client, cluster) == "default/front: 4 of 6 pods placed."
    scaled = read_progress(admin_client, finish(cluster))
    assert ("6 of 6 pods Ready" in scaled, "rollout" in scaled) == (True, False)
    finish(change(cluster, [FRONT], {"spec": {"replicas": 0}}))
    assert list_notes(admin_client, cluster)["front"] == "none left"


@pytest.mark.slow
def test_a_tried_outage_names_the_cause_of_its_evictions_and_one_time_for_each_step(admin_client):
    cluster = finish(DEMOS["rollout"]())
    job = what_if.start_job(cluster, Question("outage", nodes=("b-1", "b-2"), seeds=1))
    run_waiting_tasks(job.pk)
    assert admin_client.post(f"/c/{cluster.name}/what-if/{job.pk}/try/").status_code == 302
    announced, line = [], load_line(admin_client, cluster)
    while " data-done" not in line:
        announced.append(read_detail(line, "Next"))
        services.take_step(cluster.pk)
        line = load_line(admin_client, cluster)
        last = read_detail(line, "Last step")
        assert last
        assert announced[-1].startswith("Schedule") or announced[-1].endswith(last)
    assert "In 4m50s: 2 pods are evicted: b-1 was unreachable for 5m." in announced
    services.clock_advance(cluster.pk, store.state_at(cluster.pk).now_us + 60 * 10**6)
    assert read_detail(load_line(admin_client, cluster), "Last step").endswith(". Before that, 3 pods become Ready.")


@pytest.mark.sweep
@pytest.mark.parametrize(("text", "cycles"), [("WEB-1", 3), ("default/web-1", 1), ("fault/", 12), ("pod", 0), ("%", 0)])
def test_cycles_are_found_by_a_part_of_a_name(admin_client, text, cycles):
    cluster = finish(a_cluster(pods=12))
    assert len(admin_client.get(f"/c/{cluster.name}/cycles/", {"pod": text}).context["rows"]) == cycles


def test_the_axis_includes_the_scenario_so_that_no_step_rescales_it(admin_client):
    cluster = DEMOS["tour"]()
    first, last = get(admin_client, cluster)["picture"], get(admin_client, finish(cluster))["picture"]
    assert (first["start"], first["end"]) == (last["start"], last["end"])
    planned, played = ([flag["label"] for flag in one["flags"] if flag["kind"] == "scenario"] for one in (first, last))
    assert planned == played == [*(f"batch-{number} deleted" for number in range(1, 5)), "payments added", "web added"]
    assert ("reconcile", "web splits 2 + 2 + 2") in [(flag["kind"], flag["label"]) for flag in last["flags"]]


def test_what_has_just_moved_comes_first_then_the_selection_and_the_rest_on_request(admin_client):
    cluster = finish(a_cluster(pods=7, bound=1))
    first = get(admin_client, cluster)["picture"]
    assert (len(first["lanes"]), first["more"], first["lanes"][0]["is_current"]) == (4, 3, True)
    names = list(list_notes(admin_client, cluster, more=1))
    assert (len(names), names[:4]) == (7, [lane["name"] for lane in first["lanes"]])
    lanes = get(admin_client, cluster, lane=f"pod:default/{names[-1]}")["picture"]["lanes"]
    assert ([lane["name"] for lane in lanes[:2]], len(lanes), lanes[1]["is_selected"]) == (
        [names[0], names[-1]],
        4,
        True,
    )
    assert get(admin_client, cluster, list=1)["picture"] is None


@pytest.mark.slow
def test_a_long_run_is_thinned_and_a_zoom_has_more_moments(admin_client):
    cluster = finish(a_cluster(pods=90))
    services.clock_advance(cluster.pk, store.state_at(cluster.pk).now_us + 3600 * 10**6)
    services.objects_apply(cluster.pk, [a_pod("late")])
    coarse = get(admin_client, cluster)["picture"]["stops"]
    fine = get(admin_client, cluster, zoom=f"0,{coarse[1][0] // 4}")["picture"]["stops"]
    assert (len(coarse), len(fine) > 20) == (4, True)


def test_a_pod_that_an_edit_deletes_at_once_keeps_its_node_although_the_clock_stands_still(admin_client):
    cluster = finish(a_cluster(nodes=1, pods=0, bound=0, more=[a_pod("big", cpu="40")]))
    services.objects_apply(cluster.pk, [a_node("large", cpu="64")])
    assert get(admin_client, finish(cluster))["placed"] == 1
    services.objects_delete(cluster.pk, [("Pod", "default", "big")])
    run = get(admin_client, cluster)
    assert run["placed"] == 0
    (lane,) = run["picture"]["lanes"]
    assert {bar["shade"] for bar in lane["bars"]} >= {"unschedulable", "bound"}
    assert [flag["number"] for flag in run["picture"]["flags"] if flag["kind"] == "edit"] == [1, 2]
    check_drawn_queues(admin_client, cluster)


def test_more_pods_than_wanted_are_not_told_as_a_share(admin_client):
    cluster = finish(begin_rollout(4, cpu="10m"))
    finish(change(cluster, [FRONT], {"spec": {"template": build_template("10m"), "replicas": 6}}))
    change(cluster, [FRONT], {"spec": {"replicas": 2}})
    assert read_progress(admin_client, cluster) == "default/front: 6 pods, 2 wanted."


@pytest.mark.slow
def test_a_stay_in_backoffq_is_labelled_with_the_backoff(admin_client):
    cluster = a_cluster(1, 0, 0, more=[a_pod("huge", cpu="3"), a_pod("resident", cpu="3", nodeName="node-0")])
    for number in range(5):
        services.cycle_step(cluster.pk)
        services.objects_apply(cluster.pk, [a_node("node-0", cpu=f"{4001 + number}m")])
        services.clock_advance(cluster.pk, store.state_at(cluster.pk).now_us + 300_000)
    [bars] = [lane["bars"] for lane in get(admin_client, cluster)["picture"]["lanes"] if lane["name"] == "huge"]
    assert [bar["label"] for bar in bars if bar["shade"] == "backoff"] == ["1s", "2s", "4s", "8s", "10s"]
