"""The board writes over what stands instead of making it anew: nothing of the old may remain."""

from typing import Any

import pytest
from playwright.sync_api import Page, expect

from scheduler import services
from scheduler.engine.commands import Schedule
from tests.browser.conftest import elsewhere
from tests.browser.looks import settle
from tests.browser.test_board import PAINTED, board, lane
from tests.scheduler.builders import a_cluster

PODS = 130
SKETCH = "score-matrix canvas"
PARTS = "[data-lane=active], cycle-head, cycle-says, phase-strip, .score-matrix-heads, .plot-figures, refusal-foot"
TOLD = """(parts) => parts.map((part) => [part.textContent, ...[...part.querySelectorAll('*')].map(
  (one) => [one.localName, ...[...one.attributes].map(({ name, value }) => `${name}=${value}`).sort()].join(' '))])"""


@pytest.fixture
def cluster(site: Any) -> Any:
    made = elsewhere(lambda: a_cluster(nodes=80, pods=PODS, bound=0, name="demo"))
    elsewhere(services.cycle_step, made.pk)
    return made


def told(page: Page) -> Any:
    expect(page.locator(PAINTED).first).to_be_visible()
    settle(page)
    return page.locator(PARTS).evaluate_all(TOLD)


def schedule(page: Page, cluster: Any, cycles: int) -> None:
    waiting = int(lane(page, "active").inner_text())
    elsewhere(services.execute, cluster.pk, *[Schedule()] * cycles)
    expect(lane(page, "active")).to_have_text(str(waiting - cycles))
    expect(page.locator(f"event-timeline a[aria-label^='Cycle {PODS - waiting + cycles}:']")).to_be_attached()


def test_after_a_storm_and_a_step_the_board_is_as_one_just_opened(visit, cluster):
    page = board(visit())
    before = told(page)
    schedule(page, cluster, 40)
    schedule(page, cluster, 1)
    after = told(page)
    page.reload()
    assert before != after == told(page)


def test_the_focus_stays_with_its_pod_and_its_node_when_their_places_change(visit, cluster):
    page = board(visit())
    name = page.locator(".matrix-labels a").first.inner_text()
    for held in (f".matrix-labels [data-node='{name}'] a", ".pod-card[data-key='default/web-70']"):
        page.locator(held).focus()
        schedule(page, cluster, 25)
        expect(page.locator(held)).to_be_focused()


def test_cells_of_a_run_are_sketched_and_open_all_the_same(visit, cluster):
    page = board(visit())
    expect(page.locator(PAINTED).first).to_be_visible()
    elsewhere(services.run_start, cluster.pk, 1)
    expect(page.locator(SKETCH)).to_be_visible()
    expect(page.locator(PAINTED).first).to_be_hidden()
    row = page.locator(".matrix-labels a").nth(2)
    head = page.locator(".matrix-head[title^=NodeResourcesFit]").bounding_box()
    page.mouse.click(head["x"] + head["width"] / 2, row.bounding_box()["y"] + 5)
    expect(page.locator("explain-card")).to_contain_text(row.inner_text())
    expect(page.locator("explain-card")).to_contain_text("NodeResourcesFit")
    elsewhere(services.run_pause, cluster.pk)
    expect(page.locator(PAINTED).first).to_be_visible()
    expect(page.locator(SKETCH)).to_have_count(0)


def test_a_matrix_drawn_behind_a_tab_has_its_names_when_that_is_opened(visit, cluster):
    page = board(visit())
    page.set_viewport_size({"width": 700, "height": 900})
    page.locator("board-tabs").get_by_text("Queues").click()
    for _ in range(2):
        schedule(page, cluster, 1)
    page.locator("board-tabs").get_by_text("Cycle").click()
    expect(page.locator(".matrix-labels > [aria-posinset='15']")).to_be_in_viewport()


def test_keys_reach_totals_beyond_the_rows_kept_ready(visit, cluster):
    page = board(visit())
    page.locator(".matrix-cursor").focus()
    for key in ("End", "ArrowRight", *["PageDown"] * 7):
        page.keyboard.press(key)
    expect(page.locator(".matrix-totals > [aria-posinset='71'] button")).to_be_focused()


def test_on_paper_of_another_width_cells_stand_under_their_heads(visit, cluster):
    page = board(visit())
    page.emulate_media(media="print")
    told(page)
    # In one task, as when printing: nothing can be drawn anew.
    heads, cells = page.evaluate(
        """(parts) => {
          document.querySelector('score-matrix').style.width = '700px';
          return parts.map((part) => document.querySelector(part).getBoundingClientRect().right);
        }""",
        [".matrix-cols", PAINTED],
    )
    assert cells == pytest.approx(heads, abs=2)
