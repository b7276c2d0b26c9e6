"""The small demos fit on the board at 1280x720 without scrolling."""

from playwright.sync_api import expect

from scheduler.services.imports import DEMOS
from tests.browser.conftest import elsewhere
from tests.browser.pages import press_and_wait

HEATMAP = ".matrix-head-name, .matrix-head input, .score-matrix-node, .score-matrix-total, tie-draw"
SIDES = ".queue-lane-head, .pane-queues .pod-card[data-key], .node-tile"
# A part is in view if nothing clips or covers its top and bottom edges.
FIND_HIDDEN = """(selector) => [...document.querySelectorAll(selector)].filter((part) => {
  const { left, width, top, bottom } = part.getBoundingClientRect();
  const isSeen = (y) => part.contains(document.elementFromPoint(left + width / 2, y));
  const isCut = part.matches('.matrix-head-name') && part.scrollWidth > part.clientWidth;
  return part.checkVisibility() && (isCut || !isSeen(top + 2) || !isSeen(bottom - 2));
}).map((part) => part.textContent)"""


def open_demo(visitor, name):
    elsewhere(DEMOS[name])
    visitor.page.set_viewport_size({"width": 1280, "height": 720})
    page = visitor.log_in().open(f"/c/{name}/")
    expect(page.locator("connection-chip [data-state=live]")).to_be_attached()
    return page


def test_the_tours_heatmap_queues_and_nodes_fit_at_every_step(visit, writer):
    page = open_demo(visit(reduced_motion="reduce"), "tour")
    hidden = {}
    for step in range(1, 30):
        press_and_wait(page, "s")
        hidden[step] = page.evaluate(FIND_HIDDEN, f"{HEATMAP}, {SIDES}")
        if step == 1:
            expect(page.locator(".node-tile")).to_have_count(8)
            assert page.locator(".score-matrix-tools").bounding_box()["height"] < 40
            page.get_by_label("Weight of NodeResourcesFit").fill("2")
            expect(page.get_by_role("button", name="Rerun")).to_be_in_viewport(ratio=1)
            hidden["preview"] = page.evaluate(FIND_HIDDEN, HEATMAP)
    expect(page.locator("cycle-says")).to_contain_text("shop/web")
    assert {step: parts for step, parts in hidden.items() if parts} == {}


def test_the_weights_and_the_tie_break_of_1_16_are_in_view(visit, writer):
    page = open_demo(visit(reduced_motion="reduce"), "classic")
    press_and_wait(page, "s")
    expect(page.locator("tie-draw")).to_contain_text("node-b1 was drawn from 3 nodes")
    assert page.evaluate(FIND_HIDDEN, HEATMAP) == []
    page.get_by_role("button", name="Map and reduce").click()
    expect(page.locator(".mr-draw")).to_have_count(3)
    assert page.evaluate(FIND_HIDDEN, ".mr-weights input, .mr-draw") == []
    page.get_by_role("spinbutton", name="NodeAffinityPriority").fill("2")
    expect(page.locator(".mr-table [data-state=preview] .mr-total")).to_have_text("100,053 would win")
    expect(page.locator(".mr-selection")).to_be_hidden()
