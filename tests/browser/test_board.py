"""The board in a browser: it steps, runs, follows what others do, and is used by keys."""

import re
from typing import Any

import pytest
from playwright.sync_api import Page, expect

from scheduler import services
from scheduler.engine.cycle.schedule_one import Cycle
from scheduler.models import Cluster
from tests.browser.conftest import elsewhere
from tests.browser.looks import PHONE, WIDE
from tests.browser.pages import press_and_wait
from tests.scheduler.builders import a_cluster, a_node, a_pod
from tests.scheduler.fake_cycle import HeldScoring

PAINTED = "score-matrix .heatmaplayer image"


@pytest.fixture
def cluster(site: Any) -> Any:
    return elsewhere(lambda: a_cluster(nodes=6, pods=4, bound=3, name="demo"))


def board(visitor: Any) -> Page:
    page = visitor.open("/c/demo/")
    expect(page.locator("connection-chip [data-state=live]")).to_be_attached()
    return page


def lane(page: Page, name: str) -> Any:
    return page.locator(f"[data-lane={name}] .queue-lane-count")


def step_phase(page: Page) -> None:
    page.get_by_role("switch", name="by phase").check()
    press_and_wait(page, "s")


def test_an_open_board_follows_writes_through_the_models(visit, writer):
    cluster = elsewhere(lambda: Cluster.objects.create(name="demo"))
    page = board(visit().log_in())
    elsewhere(lambda: cluster.node_set.create(name="a"))
    elsewhere(lambda: cluster.pod_set.create(name="web"))
    elsewhere(services.take_step, cluster.pk)
    expect(page.locator("cycle-says")).to_contain_text("default/web was scheduled to a")
    elsewhere(lambda: cluster.node_set.update(unschedulable=True))
    expect(page.locator(".node-tile-why")).to_have_text("cordoned")


def test_step_and_see(visit, cluster, writer):
    page = board(visit().log_in())
    expect(lane(page, "active")).to_have_text("4")
    page.get_by_role("button", name="Step", exact=True).click()
    expect(page.locator("cycle-says")).to_contain_text("default/web-0 was scheduled to node-")
    expect(page.locator(PAINTED).first).to_be_visible()
    expect(lane(page, "active")).to_have_text("3")
    expect(page.locator("#step-next")).to_contain_text("Schedule default/web-1")


@pytest.mark.quick
def test_a_step_through_workers_shows_rows_as_their_tasks_end_and_says_who_worked(
    visit, cluster, writer, start_worker, tmp_path, monkeypatch, settings
):
    settings.PODIUM_STEP_DEADLINE_MS = 30_000
    hang, prepared = tmp_path / "hang", Cycle.prepared
    hang.touch()
    monkeypatch.setattr(Cycle, "prepared", lambda cycle: HeldScoring(prepared(cycle), hang, 4))
    start_worker()
    page = board(visit().log_in())
    page.keyboard.press("s")
    expect(page.locator("cycle-says")).to_contain_text("Map: 6 nodes, 4 tasks finished")
    page.locator("score-matrix").get_by_role("button", name="Table").click()
    rows = page.locator("score-matrix tbody tr")
    expect(rows).to_have_count(6)
    expect(rows.filter(has=page.locator("[title='in progress']"))).to_have_count(2)
    page.locator("score-matrix").get_by_role("button", name="Heatmap").click()
    hang.unlink()
    expect(page.locator("cycle-says")).to_contain_text(re.compile(r"Map: 6 nodes in 6 tasks on \d Celery workers?"))
    expect(page.locator(PAINTED).first).to_be_visible()


def test_phase_by_phase_nothing_is_told_too_early(visit, cluster, writer):
    page = board(visit().log_in())
    for words in (re.compile(r"Scheduling \S+\."), "6 of 6 nodes feasible"):
        step_phase(page)
        expect(page.locator("cycle-says")).to_contain_text(words)
    figures = page.locator("score-matrix .plot-figures text")
    expect(figures).to_have_count(0)
    step_phase(page)
    expect(figures.first).to_be_visible()
    expect(page.locator("cycle-says")).not_to_contain_text("leads")
    page.get_by_role("switch", name="by phase").uncheck()
    page.get_by_role("button", name="Step", exact=True).click()
    expect(page.locator("cycle-says")).to_contain_text("was scheduled to node-")


def test_map_cells_appear_range_by_range_as_the_workers_returned_them(visit, cluster, writer, shared_worker):
    page = board(visit().log_in())
    for words in (re.compile(r"Scheduling \S+\."), "6 of 6 nodes feasible"):
        step_phase(page)
        expect(page.locator("cycle-says")).to_contain_text(words)
    page.evaluate("""() => {
      window.heads = new Set();
      const look = () => {
        for (const head of document.querySelectorAll('.matrix-head .state')) window.heads.add(head.textContent);
        requestAnimationFrame(look);
      };
      look();
    }""")
    step_phase(page)
    expect(page.locator(".matrix-head .state", has_text="next").first).to_be_visible()
    assert "map" in page.evaluate("[...window.heads]")
    expect(page.locator("cycle-says")).to_contain_text(re.compile(r"Map: 6 nodes in 6 tasks on \d Celery workers?"))


def test_two_browsers_stay_in_step(visit, cluster, writer):
    first, second = board(visit().log_in()), board(visit())
    for pods in ("3", "2", "1"):
        first.get_by_role("button", name="Step", exact=True).click()
        for page in (first, second):
            expect(lane(page, "active")).to_have_text(pods)
    expect(second.locator("cycle-says")).to_have_text(first.locator("cycle-says").text_content())


def test_a_cut_connection_is_told_and_made_good(visit, cluster):
    visitor = visit()
    wires: list[Any] = []

    def wire(socket: Any) -> None:
        wires.append(socket)
        socket.connect_to_server()

    visitor.page.route_web_socket(re.compile("/ws/"), wire)
    page = board(visitor)
    wires[-1].close()
    expect(page.locator("connection-chip")).to_contain_text("Reconnecting")
    for _ in range(3):
        elsewhere(services.cycle_step, cluster.pk)  # nobody tells this page
    expect(page.locator("connection-chip [data-state=live]")).to_be_attached()
    expect(lane(page, "active")).to_have_text("1")
    expect(page.locator("cycle-says")).to_contain_text("default/web-2")
    elsewhere(services.cycle_step, cluster.pk)
    expect(lane(page, "active")).to_have_text("0")


def test_an_edit_in_the_admin_shows_on_the_open_board(visit, cluster, writer):
    watcher, editor = board(visit()), visit().log_in()
    tile = watcher.locator("node-grid a[href$='/nodes/node-0/']")
    expect(tile).not_to_have_attribute("data-state", "cordon")
    page = editor.open("/admin/scheduler/node/")
    page.get_by_role("link", name="node-0").first.click()
    page.get_by_label("Cordoned").check()
    page.locator("[name=_save]").first.click()
    expect(page.locator(".messagelist")).to_contain_text("Changed ")
    expect(tile).to_have_attribute("data-state", "cordon")


def test_a_lane_with_pods_has_heads_over_its_columns(visit, cluster):
    page = board(visit())
    expect(page.locator("[data-lane=active] .pod-card-cols")).to_be_visible()
    expect(page.locator("[data-lane=active] .pod-card-cols")).to_contain_text("priority")
    expect(page.locator("[data-lane=backoff] .pod-card-cols")).to_be_hidden()


def test_a_refused_tile_keeps_its_pods_and_says_of_which_cycle_its_verdict_is(visit, cluster):
    elsewhere(services.objects_apply, cluster.pk, [a_pod("huge", cpu="64", priority=10)])
    elsewhere(services.cycle_step, cluster.pk)
    page = board(visit())
    tile = page.locator("node-grid a[data-state=out]", has=page.locator("rect[class^=o]")).first
    expect(tile.locator(".node-tile-why")).to_have_text("cpu")
    words = page.locator(".node-verdicts > span")
    expect(words).to_have_text("Results of cycle 1")
    expect(page.locator("node-grid .node-tile-name").first).to_have_text(re.compile(r"node-\d"))
    elsewhere(services.objects_apply, cluster.pk, [a_node("node-0", cpu="128")])
    expect(words).to_have_text("Results of cycle 1, before a change")
    shown = page.get_by_role("switch", name="Results of cycle 1")
    expect(page.locator("cycle-says")).to_contain_text("Before the cluster changed")
    expect(page.locator("node-grid a[data-state=out]")).to_have_count(0)
    shown.check()
    expect(tile).to_be_visible()
    assert page.evaluate("document.documentElement.scrollHeight <= innerHeight")


def test_an_added_pod_appears_in_its_lane(visit, cluster):
    page = board(visit())
    elsewhere(services.objects_apply, cluster.pk, [a_pod("fresh"), a_pod("alien", schedulerName="other")])
    expect(lane(page, "active")).to_have_text("5")
    foreign = page.locator("[data-lane=foreign]")
    foreign.locator("summary").click()
    expect(foreign).to_contain_text("No profile matches its schedulerName")
    expect(foreign.locator("a[href$='/pods/default/alien/']")).to_be_visible()
    expect(page.locator("[data-lane=active]")).to_contain_text("fresh")


def test_who_may_only_look_cannot_press(visit, cluster):
    page = board(visit())
    step = page.get_by_role("button", name="Step", exact=True)
    expect(step).to_have_attribute("aria-disabled", "true")
    step.click(force=True)
    expect(lane(page, "active")).to_have_text("4")


def test_without_plotly_the_first_picture_stays_and_the_lack_is_told(visit, cluster):
    elsewhere(services.cycle_step, cluster.pk)
    visitor = visit()
    visitor.page.route("**/*plotly*", lambda route: route.abort())
    page = board(visitor)
    expect(page.locator(".matrix-fault")).to_contain_text("could not be loaded")
    expect(page.locator(".matrix-plot canvas")).to_be_visible()
    page.close()
    visitor.complaints[:] = [one for one in visitor.complaints if "ERR_FAILED" not in one]


def test_dragging_the_timeline_on_a_phone_does_not_widen_the_page(visit, cluster):
    elsewhere(services.cycle_step, cluster.pk)
    visitor = visit()
    visitor.page.set_viewport_size(PHONE)
    page = board(visitor)
    plot = page.locator("svg.tl")
    plot.hover()
    page.mouse.down()
    plot.hover(position={"x": 10, "y": 10})
    expect(page.locator(".tl-tip")).to_be_visible()
    assert page.evaluate(WIDE) == PHONE["width"]


def test_a_crowded_board_shows_every_queue_full_names_and_full_nodes(visit, site):
    more = [
        a_node("busy", cpu="1"),
        a_pod("large", cpu="900m", nodeName="busy"),
        a_pod("long-name-" * 6 + "0", priority=10),
    ]
    elsewhere(lambda: a_cluster(nodes=2, pods=60, name="demo", more=more))
    page = board(visit())
    expect(page.locator("connection-chip")).to_have_text("PausedIn process")
    expect(page.locator(".node-tile[data-full] .node-tile-name")).to_have_text("busy")
    name = page.locator(".pod-card[data-next] .pod-card-name")
    expect(name).to_contain_text("/long-name-")
    assert name.evaluate("name => [name, ...name.children].every(part => part.scrollWidth <= part.clientWidth)")
    expect(lane(page, "unschedulable")).to_be_in_viewport()
    page.set_viewport_size(PHONE)
    page.locator(".board-tabs [data-tab=queues]").click()
    for queue in ("active", "backoff", "unschedulable"):
        expect(lane(page, queue)).to_be_in_viewport()
