"""The Map and reduce view on the demo of Kubernetes 1.16, with real Celery workers."""

import re
import signal
from typing import Any

from playwright.sync_api import Page, expect

from scheduler.services.imports import DEMOS
from tests.browser.conftest import elsewhere
from tests.browser.looks import too_wide, violations, violations_in_both


def open_board(visit: Any, **options: Any) -> Page:
    elsewhere(DEMOS["classic"])
    page: Page = visit(**options).log_in().open("/c/classic/?view=map-reduce")
    expect(page.locator("connection-chip [data-state=live]")).to_be_attached()
    return page


def test_a_step_shows_a_task_for_each_node_scores_to_ten_and_the_draws(
    visit: Any, writer: Any, shared_worker: Any
) -> None:
    page = open_board(visit)
    page.keyboard.press("s")
    expect(page.locator(".mr-chosen")).to_have_text("node-b1 chosen")
    tasks = page.locator(".mr-task[data-state=done][title^='Worker w']")
    expect(tasks).to_have_text([*(f"map {at}" for at in range(8)), "reduce 0", "reduce 1", "reduce 2", "function"])
    expect(page.locator(".mr-titles")).to_contain_text(re.compile("one Celery task per node.*scores from 0 to 10"))
    scores = [int(text) for text in page.locator(".mr-score").all_text_contents()]
    assert (len(scores), min(scores), max(scores)) == (64, 0, 10)
    expect(page.locator(".mr-outcome")).to_have_text(
        ["first with the top total", "rand.Intn(2) = 0 node-a1 replaced", "rand.Intn(3) = 2 node-b1 kept"]
    )
    expect(page.locator(".mr-foot")).to_be_in_viewport(ratio=1)

    page.locator(".mr-table [tabindex='0']").focus()
    for key in ("ArrowDown", "ArrowRight", "Enter"):
        page.keyboard.press(key)
    card = page.get_by_role("dialog", name="Calculation")
    expect(card).to_contain_text(re.compile("NodeAffinityPriority.*node-b1.*Reduce", re.S))
    page.keyboard.press("Escape")
    expect(page.get_by_role("button", name="node-b1, NodeAffinityPriority")).to_be_focused()

    page.get_by_role("button", name="See this cycle in 1.34").click()
    expect(page.locator(".mr-table [data-state=win] .mr-node")).to_have_text("node-b3")
    page.get_by_role("button", name="node-b3, NodeResourcesFit").click()
    expect(card).to_contain_text("cpu")
    page.get_by_role("button", name="Back to 1.16").click()
    expect(page.locator(".mr-chosen")).to_have_text("node-b1 chosen")
    assert violations_in_both(page) + too_wide(page, (390,)) + violations(page) == []


def test_rows_wait_for_their_tasks(visit: Any, writer: Any, start_worker: Any, settings: Any) -> None:
    settings.PODIUM_STEP_DEADLINE_MS = 30_000
    worker = start_worker()
    page = open_board(visit, reduced_motion="reduce")
    worker.send(signal.SIGSTOP)
    page.keyboard.press("s")
    expect(page.locator(".mr-map [data-state=waiting]")).to_have_count(8)
    expect(page.locator(".mr-score:empty")).to_have_count(64)
    expect(page.locator(".mr-weights")).to_be_in_viewport()
    worker.send(signal.SIGCONT)
    expect(page.locator(".mr-chosen")).to_have_text("node-b1 chosen")
    page.get_by_role("switch", name="by phase").check()
    for _ in range(4):  # from Bind back to Map
        page.keyboard.press("b")
    expect(page.locator(".mr-score:empty")).to_have_count(3 * 8)
    expect(page.locator(".mr-selection")).to_contain_text("Waits for the totals.")
