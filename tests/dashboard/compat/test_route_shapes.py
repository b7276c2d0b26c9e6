"""What each old route answers, and to whom. `accounts/test_routes.py` also tries them with every role."""

from unittest.mock import patch

import pytest
from django.urls import reverse

from dashboard.board.edits import forecast_progress
from scheduler import services
from scheduler.engine.errors import Refused
from scheduler.services.analyses import what_if
from tests.dashboard.compat.old_routes import OLD_ROUTES
from tests.dashboard.roles import create_user, log_in
from tests.scheduler.builders import a_cluster, a_node, a_pod

pytestmark = [pytest.mark.django_db, pytest.mark.sqlite_only]

_BRICKS = "seq moment is_awaited has_verdicts layout title nodes legend confined harmed workloads"
JSON_KEYS = {
    "state": "cluster lanes cycle step_rows map marks",
    "step": "last next is_done has_problems has_timer progress",
    "run-lanes": "picture placed cycle run_cycle clock progress is_progress_steady end_seq is_whole is_strip is_undone "
    "has_setback",
    "bricks": _BRICKS,
    "changing": "workload",
    "queue_diagram": "diagram flow rules facts next title",
    "marks": "marks head_seq first_seq",
    "flow": "flow rules next title",
    "cycle-rows": "names zones raw normalized weighted failed totals rank bins",
    "cycle-map-reduce": "view",
    "cycle-draws": "draws",
    "edit-picture": "seq moment",
    "edit-forecast-bricks": _BRICKS,
    "edit-forecast-lanes": "picture",
    "edit-forecast-rows": "title is_grouped prefix suffix resources version is_classic nodes groups differing_nodes",
    "edit-forecast-picture": "seq moment",
    "edit-progress": "progress ended",
    "pod-answers": "pod seq node_count feasible error because refused diagnosis",
    "pod-json": "pod seq status reason owner diagnosis sentence detail now facts attempts attempt cycle messages "
    "resources conflict free reasons nodes preemption popped_us popped_seq request demands history",
    "pod-nodes": "nodes",
    "pod-filters": "node verdict filters",
    "lesson-journey": "frames",
    "lesson-map-reduce": "view",
}
PAGE_TEXTS = {
    **dict.fromkeys(("status", "status-wait", "edit-forecast", "edit-forecast-wait"), 'data-state="forecast"'),
    "edits": "1 edit",
    "pod-why": "<fix-list",
}
FORM_TEXTS = {"edit-run": 'id="edit-run"', "node-edit": 'name="label-key"', "workload-add": 'name="replicas"'}
ACTIONS = (
    *("edit-play", "edit-finish", "edit-start", "edit-cancel", "enable-controllers", "pod-fix", "problem-result"),
    *("what-if-replay", "fix-replay", "what-if-branch", "what-if-job-replay"),
)


@pytest.fixture
def cluster():
    """It has a cycle, a waiting pod, and an edit that has not run."""
    cluster = a_cluster(nodes=2, pods=1, bound=1, name="demo", more=[a_pod("big", cpu="64", priority=-1)])
    services.cycle_step(cluster.pk)
    services.nodes_drain(cluster.pk, ["node-0"])
    cluster.refresh_from_db()
    return cluster


@pytest.fixture
def viewer():
    return log_in(create_user("vera", "viewer"))


def locate(name, cluster, number=1):
    values = {"cluster": "demo", "namespace": "default", "slug": "prioritize-nodes", "finding": "gone"}
    values["name"] = "node-1" if name == "node-edit" else "big"
    values["number"] = cluster.seq if name.startswith("edit-") else number
    return reverse(name, kwargs={key: values[key] for key in OLD_ROUTES[name].parameters}, query={"node": "node-1"})


def test_every_old_route_is_in_one_table():
    assert sorted([*JSON_KEYS, *PAGE_TEXTS, *FORM_TEXTS, *ACTIONS]) == sorted(OLD_ROUTES)


def test_a_viewer_gets_the_released_keys_and_pages(cluster, viewer):
    for name, keys in JSON_KEYS.items():
        assert viewer.get(locate(name, cluster)).json().keys() >= set(keys.split()), name
    for name, text in PAGE_TEXTS.items():
        assert text in viewer.get(locate(name, cluster), follow=True).text, name


@pytest.mark.slow
def test_a_form_opens_and_an_action_takes_only_post(cluster, admin_client):
    for name, text in FORM_TEXTS.items():
        assert text in admin_client.get(locate(name, cluster)).text, name
    for name in ACTIONS:
        assert admin_client.get(locate(name, cluster))["Allow"] == "POST", name


def test_a_viewer_may_not_write(cluster, viewer):
    job = what_if.start_job(cluster, what_if.parse_question({"kind": "outage", "nodes": ["node-1"], "seeds": 1}))
    for name in (*FORM_TEXTS, *ACTIONS):
        assert viewer.post(locate(name, cluster, job.pk), {}, "application/json").status_code == 403, name


def test_a_private_site_asks_for_a_login(cluster, browser, settings):
    settings.PODIUM_ANONYMOUS_READ = "nobody"
    for name in OLD_ROUTES:
        response = browser.get(locate(name, cluster))
        assert response.status_code == 403 or response.get("Location", "").startswith("/login/"), name


def test_a_state_that_the_browser_has_is_not_sent_again(browser, cluster):
    headers = {"If-None-Match": browser.get("/c/demo/state.json")["ETag"]}
    assert browser.get("/c/demo/state.json", headers=headers).status_code == 304
    services.run_start(cluster.pk)
    assert browser.get("/c/demo/state.json", headers=headers).status_code == 200


def test_the_nodes_have_their_free_room_and_terminating_pods(browser):
    nodes = [a_node("both", "5", "9Gi"), a_node("little-memory", "16", "1Gi"), a_node("little-cpu", "1", "32Gi")]
    closed = a_node("closed", "64", "64Gi") | {"spec": {"unschedulable": True}}
    cluster = services.cluster_create("demo", [*nodes, closed, a_pod("web", "1", "1Gi", nodeName="both")])
    assert "4 cpu, 8Gi free" in browser.get("/c/demo/bricks.json").text
    services.objects_delete(cluster.pk, [("Pod", "default", "web")], grace_period_seconds=30)
    view = browser.get("/c/demo/state.json").json()["map"]
    assert view["largest_free"] == {"cpu": "4", "memory": "8Gi", "node": "both", "exact": "4 cpu and 8Gi memory"}
    assert view["groups"][0]["tiles"][0]["terminating"] == 1


def test_a_forecast_that_is_under_way_shows_its_progress(cluster, admin_client, monkeypatch):
    monkeypatch.setattr(forecast_progress, "_CHECK_SECONDS", 0)
    report = forecast_progress.ForecastProgress(cluster, cluster.edits.last())
    for _ in range(2):
        report("", 0, 0)
    assert "2 engine steps simulated" in admin_client.get("/c/demo/edits/forecast/").text


def test_a_forecast_that_fails_has_no_rows(cluster, browser):
    with patch("scheduler.services.trials.forecasts.get_pair", side_effect=Refused("the log is faulty.")):
        assert browser.get("/c/demo/edits/forecast/rows.json").status_code == 404
