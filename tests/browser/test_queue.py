"""The queues as people see them: tables, lanes, moves, and why a pod was not retried. The admin on a phone."""

import re
from typing import Any

import pytest
from playwright.sync_api import expect

from dashboard.queue.presenters import flow
from scheduler import services
from scheduler.engine.state.moves import Move
from tests.browser.conftest import elsewhere
from tests.browser.looks import PHONE, too_wide
from tests.scheduler.builders import a_cluster, a_node, a_pod


@pytest.fixture
def cluster(site: Any) -> Any:
    """`big` was refused once, and a node came that is too small for it."""
    more = [a_pod("big", cpu="8", priority=5)]
    cluster = elsewhere(lambda: a_cluster(nodes=2, pods=2, bound=1, name="demo", more=more))
    elsewhere(services.cycle_step, cluster.pk)
    elsewhere(lambda: services.objects_apply(cluster.pk, [a_node("worker-3", cpu="4")]))
    return cluster


def test_the_chart_follows_the_log_once_it_is_unfolded(visit, cluster):
    page = visit().open("/c/demo/queue/")
    counts = page.locator("#q-over")
    counts.locator("summary").click()
    expect(counts).to_contain_text("ActiveQ 2 peak 3")
    elsewhere(services.cycle_step, cluster.pk)
    expect(counts).to_contain_text("ActiveQ 1 peak 3")
    counts.get_by_role("button", name="Table").click()
    elsewhere(services.undo, cluster.pk)
    expect(counts.locator("tbody td").nth(3)).to_have_text("2")


# Tables of which a part can only be seen by scrolling sideways.
ASIDE = """() => [...document.querySelectorAll('main :is(#hints, .sheet) .data-table-wrap')]
  .filter((one) => one.scrollWidth > one.clientWidth).map((one) => one.getAttribute('aria-label'))"""
MANY = ["UnschedulableTimeout", "NodeUpdateNodeTaint", "AssignedPodDelete", "storage.k8s.io/CSIStorageCapacityUpdate"]


@pytest.fixture
def crowded(cluster, monkeypatch):
    """Pods have gone all ways between the queues, each way by many events."""
    ways = ["gated>active", "unschedulable>active", "unschedulable>backoff", "backoff>active", "error_backoff>active"]
    ways += ["in_flight>gated", "in_flight>backoff", "backoff>in_flight", "unschedulable>gone", "active>gone", ">gated"]
    moves = {Move(*way.split(">"), event): 12_345 for way in ways for event in MANY}
    edges = flow._build_edges
    monkeypatch.setattr(flow, "_build_edges", lambda _: edges(moves))
    return cluster


def test_the_tables_fit_a_phone(visit, crowded):
    page = visit().open("/c/demo/queue/?view=table")
    page.set_viewport_size(PHONE)
    counts = page.get_by_role("table", name="Moves between the queues").locator("td.n:visible")
    expect(counts).to_have_count(44)
    assert max(counts.evaluate_all("(cells) => cells.map((cell) => cell.getBoundingClientRect().right)")) <= 390
    expect(page.get_by_role("table", name="Unschedulable")).to_contain_text("NodeResourcesFit")
    assert page.evaluate(ASIDE) == []
    page.goto(page.url.replace("queue/", "moves/"))
    assert page.evaluate(ASIDE) == []
    page.goto(page.url.replace("moves/", "pods/default/big/?tab=history#story"))
    page.click("#hints summary")
    expect(page.locator("#hints tbody")).to_contain_text("NodeResourcesFit")
    assert page.evaluate(ASIDE) == []


def test_a_count_in_the_table_opens_its_moves(visit, cluster):
    page = visit().open("/c/demo/queue/")
    page.get_by_role("group", name="View", exact=True).get_by_text("Table").click()
    expect(page.locator("queue-diagram")).to_be_hidden()
    page.get_by_role("row", name="In flight Unschedulable ScheduleAttemptFailure").get_by_role("link").click()
    expect(page.get_by_role("heading", level=1)).to_contain_text("1 move from In flight to Unschedulable by")
    expect(page.locator("tbody tr")).to_have_count(1)
    expect(page.locator("tbody")).to_contain_text("ScheduleAttemptFailure")


def test_a_row_opens_to_everything_that_decides_about_the_pod(visit, cluster):
    page = visit().open("/c/demo/queue/#lane-unschedulable")
    lane = page.get_by_role("table", name="Unschedulable")
    expect(lane).to_contain_text("Pod/Delete, Pod/UpdatePodScaleDown, Node/Add")
    lane.get_by_role("button", name="More about default/big").click()
    expect(lane).to_contain_text("1, never reset")
    expect(lane).to_contain_text("2s if it fails again")
    expect(lane).to_contain_text("NodeResourcesFit is registered for Pod/Delete")
    lane.get_by_role("link", name="History").click()
    expect(page.get_by_role("heading", name="History")).to_be_in_viewport()


def test_lanes_follow_the_news_and_can_be_filtered(visit, cluster):
    page = visit().open("/c/demo/queue/?view=table")
    active = page.get_by_role("table", name="ActiveQ")
    expect(active.get_by_role("link")).to_have_text(["default/web-0", "default/web-1"])
    elsewhere(services.cycle_step, cluster.pk)
    expect(active.get_by_role("link")).to_have_text(["default/web-1"])
    page.get_by_label("Filter queued pods").fill("big")
    expect(active).to_be_hidden()
    expect(page.get_by_role("table", name="Unschedulable")).to_be_visible()


def test_the_screen_alone_tells_why_a_pod_was_not_retried(visit, cluster):
    page = visit().open("/c/demo/pods/default/big/?tab=history")
    story = page.locator("#hints")
    page.click("#hints summary")
    expect(story).to_contain_text("Not retried: NodeResourcesFit, which rejected it, returned QueueSkip")
    answer = story.get_by_role("row", name="NodeResourcesFit")
    expect(answer).to_contain_text("QueueSkip")
    expect(answer).to_contain_text("node worker-3 is too small: it has 4 cpu allocatable, the pod requests 8 cpu")
    elsewhere(lambda: services.objects_apply(cluster.pk, [a_node("worker-4", cpu="16")]))
    story.get_by_role("button", name="Node worker-4 added").click()
    expect(story).to_contain_text("NodeResourcesFit returned Queue, so it was requeued to BackoffQ")
    expect(page).to_have_url(re.compile("event=[0-9]+#hints"))
    story.get_by_role("button", name="Node worker-3 added").click()
    expect(story).to_contain_text("Not retried")


def test_the_lists_and_fields_of_the_admin_fit_a_phone(visit, cluster, writer):
    visitor = visit().log_in()
    for path in ("node", "pod", "cluster", "queueentry"):
        assert too_wide(visitor.open(f"/admin/scheduler/{path}/"), (390,)) == []
    visitor.page.set_viewport_size(PHONE)
    for path in ("node", "pod", "cluster"):
        page = visitor.open(f"/admin/scheduler/{path}/add/")
        fields = page.locator(".form-row :is(input:not([type=hidden]), select, textarea):visible").all()
        boxes = [field.bounding_box() for field in fields]
        assert len(boxes) > 3
        assert [box for box in boxes if box["x"] < 12 or box["x"] + box["width"] > 378] == []
