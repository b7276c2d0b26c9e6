"""Where a placed pod would go now: the piece of its page that says so, at any moment, and writes nothing."""

import re

import pytest

from scheduler import services
from scheduler.models import Event
from tests.scheduler.builders import START_US, a_node, a_pod

pytestmark = pytest.mark.django_db

NODES = [a_node("small", cpu="4"), a_node("large", cpu="16")]


@pytest.fixture
def cluster():
    placed = [a_pod("came", nodeName="small"), a_pod("stranger", nodeName="small", schedulerName="other")]
    cluster = services.cluster_create("now", [*NODES, *placed, a_pod("waits")], start_us=START_US)
    services.cycle_step(cluster.pk)
    services.objects_apply(cluster.pk, [a_node("huge", cpu="64")])
    cluster.refresh_from_db()
    return cluster


def told(browser, pod, query=""):
    answer = browser.get(f"/c/now/pods/default/{pod}/again/{query}")
    assert answer.status_code == 200
    return re.sub(r"\s+", " ", re.sub(r"<[^>]+>", " ", answer.content.decode())).strip()


def test_a_pod_that_came_with_its_node_is_told_where_it_would_go(browser, cluster):
    text = told(browser, "came")
    assert "It would be scheduled to huge , not to small , which is " in text
    base = "/c/now/pods/default/came/cycles/0/"
    rows = browser.get(f"{base}node-rows.json").json()
    assert (rows["attempt"]["number"], rows["attempt"]["winner"]) == (0, "huge")
    assert "default/came" not in [pod["key"] for row in rows["nodes"] for pod in row["bar"]["pods"]]
    behind = re.search(r"which is (\d+ points) behind", text)[1]
    assert f"leads <code>small</code> by {behind}" in browser.get(f"{base}comparison/?vs=small").text
    assert browser.get(f"{base}explain.json?node=small&algorithm=NodeResourcesFit").json()["steps"]
    assert "Simulated with the pod removed" in text


def test_a_pod_of_this_scheduler_is_compared_with_the_next_best_where_it_stays(browser, cluster):
    text = told(browser, "waits", f"?at={cluster.seq - 1}")
    assert "It would be scheduled to large again. Score " in text
    assert "Beat small by 35: Fit +19, Balanced +16." in text
    assert "huge" not in text


def test_what_cannot_be_told_says_why(browser, cluster):
    assert told(browser, "stranger") == ("No answer. No scheduler profile matches its schedulerName, other.")
    assert browser.get("/c/now/pods/default/nobody/again/").status_code == 404


def test_nothing_is_written(browser, cluster):
    before = Event.objects.filter(cluster=cluster).count()
    told(browser, "came")
    cluster.refresh_from_db()
    assert (cluster.seq, Event.objects.filter(cluster=cluster).count()) == (before, before)


@pytest.mark.slow
def test_the_page_asks_at_once_only_where_no_attempt_tells_why_it_is_there(browser, cluster):
    def page(pod, query=""):
        return browser.get(f"/c/now/pods/default/{pod}/{query}").content.decode()

    assert "data-again" in page("came")
    assert 'href="?forecast=1" data-attempt>Where would it go now?' in page("waits")
    assert ("data-again" in page("waits"), "data-again" in page("waits", "?forecast=1")) == (False, True)
    assert "<pod-attempt" not in page("stranger", "?forecast=1")
