"""Follows the README, the tutorial and the guide to the dashboard, with mouse clicks on the words that they name.

With TEST_PICTURES set to a directory, it saves the docs' pictures there.
"""

import io
import os
import re
from pathlib import Path

import pytest
from PIL import Image
from playwright.sync_api import Locator, Page, expect

from scheduler import services
from scheduler.engine.cycle.phases import MAIN_PHASES
from scheduler.services.loading.imports import DEMOS
from scheduler.services.loading.production_demo import create_production
from scheduler.services.running.steps import take_step
from scripts.record_animation import MAX_BYTES, Animation
from tests.browser.board_page import FORECAST
from tests.browser.conftest import click_and_load, elsewhere
from tests.browser.layout import find_layout_faults
from tests.browser.looks import DESK, settle, too_wide, violations_in_both
from tests.browser.pages import hide_answers, press_and_wait
from tests.browser.words import click_words
from tests.scheduler.mirror.feed import Feed

DOCS = Path(__file__).resolve().parents[2] / "docs"
README = (DOCS.parent / "README.md").read_text()
SCHEDULING, SPREADING = (DOCS / "tutorial.md").read_text().split("\n## 4. ")
GUIDE = (DOCS / "guides/dashboard.md").read_text()
PICTURES = os.environ.get("TEST_PICTURES")
WINDOW = DESK if PICTURES else {"width": 1280, "height": 800}
ON_NAME = {"x": 24, "y": 16}  # px into an entry of the cluster menu, whose summary stands at its right
MARGIN = 8  # px below the last part of a cropped picture
ZONE = "[data-select='zone:us-east-1c']"
OUTLINE = "element => element.animate({outline: ['4px solid orange', '4px solid orange']}, 9000)"
LABEL = """(element, text) => {
  const {left, top, width, height} = element.getBoundingClientRect();
  const box = document.body.appendChild(document.createElement("div"));
  box.style.cssText = `position: fixed; z-index: 999; left: ${left}px; top: ${top}px; width: ${width}px;
    height: ${height}px; border: 2px solid navy; display: grid; place-items: end`;
  const label = box.appendChild(document.createElement("b"));
  label.style.cssText = "background: navy; color: white; padding: 0 12px; font: bold 18px/22px Roboto";
  label.textContent = text;
}"""


def save_picture(page: Page, name: str, last: Locator | None = None) -> None:
    """Save the window, or its part down to the bottom of `last`."""
    if PICTURES:
        page.mouse.move(0, 0)
        page.evaluate("document.activeElement.blur()")
        page.wait_for_timeout(2_500)  # scripts animate the heatmap and the queues
        settle(page)
        image = Image.open(io.BytesIO(page.screenshot(animations="disabled"))).convert("RGB")
        if last and (box := last.bounding_box()):
            image = image.crop((0, 0, image.width, min(round(box["y"] + box["height"]) + MARGIN, image.height)))
        image.quantize(method=Image.Quantize.MAXCOVERAGE, kmeans=2).save(Path(PICTURES) / f"{name}.png", optimize=True)


def read_bold_phrases(text):
    return iter(re.findall(r"\*\*(.+?)\*\*", text))


def read_section(text, heading):
    return text.partition(f"\n## {heading}\n")[2].partition("\n## ")[0]


def warm_up_worker(start_worker):
    """For pictures, start a worker and give it a first task, which is slow."""
    if PICTURES:
        start_worker()
        elsewhere(services.cycle_step, elsewhere(DEMOS["demo"], "warm-up").pk)


def open_demos(visit, *names):
    """Create these demos, and return a visitor who is on the board of the first."""
    for name in names:
        elsewhere(DEMOS[name], name)
    visitor = visit().log_in()
    visitor.page.set_viewport_size(WINDOW)
    settle(visitor.open(f"/c/{names[0]}/"))
    return visitor


def choose_cluster(page, name):
    page.locator("#cluster-menu > summary").click()
    with page.expect_navigation():
        page.locator("#cluster-menu").get_by_role("link", name=re.compile(f"^{name} ")).click(position=ON_NAME)
    settle(page)


def open_section(page, name):
    click_words(page.get_by_role("navigation", name="Main"), name, loads=True)


def find_control(page, name):
    return page.locator("run-controls").get_by_role("button", name=name, exact=True)


def click_control(page, name, times=1):
    """Click Step or its like, and wait until the page shows where that leads."""
    for _ in range(times):
        click_words(page.locator("run-controls"), name)
    press_and_wait(page)


def start_run(page, name):
    """Click Run, and wait until the clock has moved."""
    clock = page.locator(".foot cluster-clock")
    before = clock.text_content()
    click_words(page.locator("run-controls"), name)
    expect(clock).not_to_have_text(before)


def wait_for_end(page):
    expect(page.locator("#status")).to_have_attribute("data-state", "end", timeout=180_000)


def type_number(part, number):
    part.get_by_role("textbox").last.click(click_count=3)
    part.page.keyboard.type(number)


def click_in_bar(page, name):
    click_words(page.locator("draft-bar").get_by_role("button"), name)
    expect(page.locator("draft-bar")).to_be_hidden(timeout=30_000)


def test_the_readme_leads_from_a_step_to_a_number_a_switch_and_the_admin(visit, writer, start_worker):
    warm_up_worker(start_worker)
    steps = " ".join(re.findall(r"^\d\. .*", README, re.MULTILINE))
    phrases, nodes = read_bold_phrases(steps), iter(re.findall(r"`(.+?)`", steps))
    page = open_demos(visit, "tour").page
    sentence = page.locator("#status-sentence")
    click_control(page, next(phrases))
    expect(sentence).to_contain_text(f"goes to {next(nodes)}")

    type_number(page.get_by_role("columnheader", name=next(phrases)), "2")
    expect(page.locator("draft-bar")).to_contain_text(f"{(winner := next(nodes))} would win")
    save_picture(page, "weight")
    click_in_bar(page, next(phrases))
    expect(sentence).to_contain_text(f"goes to {winner}")
    page.locator("#edits").get_by_role("switch").click()
    expect(sentence).to_contain_text(f"goes to {next(nodes)}", timeout=30_000)

    for _ in range(3):
        click_words(page.get_by_role("link"), next(phrases), loads=True)
    click_words(page.locator("#content"), next(phrases))
    click_and_load(page.get_by_role("button", name=next(phrases), exact=True))
    expect(page.locator(".messagelist")).to_contain_text("would go to other nodes", timeout=30_000)
    click_words(page.get_by_role("link"), next(phrases), loads=True)
    settle(page)
    click_control(page, next(phrases))
    expect(sentence).to_contain_text(f"shop/mailer goes to {next(nodes)}")
    assert [*phrases, *nodes] == []


def test_the_tutorial_leads_from_the_scores_through_the_queues_to_an_experiment(visit, writer, start_worker, runner):
    warm_up_worker(start_worker)
    page, phrases = open_demos(visit, "tour").page, read_bold_phrases(SCHEDULING)
    click_control(page, step := next(phrases))
    expect(page.locator("#status-sentence")).to_contain_text(next(phrases))
    save_picture(page, "board")
    page.locator("[data-node=node-a1] [data-plugin=NodeResourcesFit]").click()
    expect(page.locator("explain-card")).to_contain_text("NodeResourcesFit")
    page.keyboard.press("Escape")
    click_words(page.locator("node-rows"), next(phrases))
    expect(page.locator("node-rows")).to_contain_text(next(phrases), use_inner_text=True)

    open_section(page, next(phrases))
    click_control(page, step, 3)
    expect(page.locator("#status-sentence")).to_contain_text(next(phrases))
    click_control(page, step, 6)
    expect(page.locator("queue-diagram")).to_contain_text(next(phrases))
    save_picture(page, "queue")

    open_section(page, next(phrases))
    start_run(page, next(phrases))
    wait_for_end(page)
    type_number(page.locator("[data-lane=backoff]", has_text=next(phrases)), "2")
    expect(page.locator("draft-bar")).to_contain_text(next(phrases), timeout=30_000)
    save_picture(page, "edit")
    click_in_bar(page, next(phrases))
    expect(page.locator("run-lanes")).to_contain_text(next(phrases), timeout=30_000)
    page.locator("#edits").get_by_role("switch").click()
    expect(page.locator("[data-lane=backoff]").get_by_role("textbox").last).to_have_value("10", timeout=30_000)
    assert next(phrases, None) is None


def test_the_tutorial_leads_from_a_reconcile_to_the_heatmap_and_to_another_split(visit, writer, runner):
    phrases = read_bold_phrases(SPREADING)
    page = open_demos(visit, "tour", "rollout").page
    choose_cluster(page, next(phrases))
    click_control(page, "Step")
    expect(page.locator("node-rows")).to_contain_text(next(phrases))
    save_picture(page, "reconcile")
    start_run(page, next(phrases))
    wait_for_end(page)

    click_words(page.locator("board-inspector"), next(phrases))
    heatmap = page.locator("node-rows .placement-heatmap")
    expect(heatmap).to_contain_text(next(phrases))
    save_picture(page, "placement")
    click_words(heatmap.get_by_role("slider"), column := next(phrases))
    expect(heatmap).to_contain_text(f"for pod {column}")
    expect(heatmap.locator(".placement-plugin").first).to_have_text(next(phrases), ignore_case=True)
    expect(heatmap.locator("[data-row=a-1] .placement-points").first).to_have_attribute("data-tone", "largest")
    expect(heatmap.get_by_text(next(phrases), exact=True)).to_have_count(4)

    page.get_by_label(f"Maximum of {next(phrases)}").click(click_count=3)
    page.keyboard.type("1")
    expect(page.locator("draft-bar")).to_contain_text(next(phrases), timeout=30_000)
    click_in_bar(page, next(phrases))
    start_run(page, next(phrases))
    wait_for_end(page)
    expect(page.locator("node-rows")).to_contain_text(next(phrases), use_inner_text=True)
    assert next(phrases, None) is None


def test_a_guessed_preemption_is_spared_by_a_node_that_is_added_in_the_past(visit, writer):
    page = open_demos(visit, "tour").page
    sentence = page.locator("#status-sentence")
    press_and_wait(page, *"s" * 16)
    hide_answers(page)
    page.get_by_label("Guess node-c2").click()
    click_control(page, "Step")
    expect(page.locator("status-line")).to_contain_text("preempts shop/preview on node-c2")
    hide_answers(page, on=False)

    click_control(page, "Back")
    expect(sentence).to_contain_text("adds shop/payments")
    click_words(page.get_by_role("main"), "Add")
    click_words(page, "Add a node")
    click_and_load(page.get_by_role("button", name="Save", exact=True))
    expect(sentence).to_contain_text("Added node-1. shop/preview would no longer be preempted", timeout=30_000)
    click_control(page, "Step")
    expect(sentence).to_contain_text("shop/payments goes to node-1")
    click_words(page.locator("#edits"), "Undo", loads=True)
    page.locator("#status-toggle").click()
    click_words(page, "Save run", loads=True)
    with page.expect_download():
        click_words(page.get_by_role("main").get_by_role("button"), "Save run")


def test_another_node_may_win_a_tie_of_kubernetes_1_16(visit, writer, start_worker):
    warm_up_worker(start_worker)
    page = open_demos(visit, "classic").page
    press_and_wait(page, "s")
    expect(page.get_by_role("main")).to_contain_text("Kubernetes 1.34 would choose node-b3")
    assert page.locator(".rows-about > .clip").evaluate("title => title.scrollWidth <= title.clientWidth")
    save_picture(page, "map-reduce")
    click_words(page, "Let it win")
    expect(page.locator("#edit-1")).to_contain_text("win")


def test_the_guide_leads_from_a_pending_pod_to_a_fix(visit, writer):
    phrases = read_bold_phrases(read_section(GUIDE, "Try a fix"))
    page = open_demos(visit, next(phrases)).page

    open_section(page, next(phrases))
    expect(page.locator(".fix[data-works=yes]:first-child")).to_have_count(3, timeout=20_000)
    assert find_layout_faults(page) == []
    assert violations_in_both(page) == []
    assert too_wide(page, (390,)) == []
    page.set_viewport_size(WINDOW)
    page.emulate_media(color_scheme="light")

    click_and_load(page.get_by_role("link", name=next(phrases)))
    expect(page.locator(".problem").first).to_contain_text(next(phrases))
    expect(page.locator(".fix").first).to_contain_text(next(phrases))
    expect(page.get_by_role("link", name=(preview := next(phrases)), exact=True).first).to_be_in_viewport()
    save_picture(page, "cause", page.locator(".sheet:has(.problem)"))

    click_words(page.locator(".fix"), preview, loads=True)
    line, bar = page.locator("status-line"), page.locator("draft-bar")
    expect(bar).to_contain_text(forecast := next(phrases), timeout=30_000)
    click_words(bar.get_by_role("button"), next(phrases))
    expect(page.locator("#status-sentence")).to_contain_text(forecast, timeout=30_000)
    expect(page.locator("#result")).to_contain_text("better off")
    save_picture(page, "result")
    click_words(line, next(phrases))
    expect(page.locator("#status")).not_to_contain_text("would go to")
    assert next(phrases, None) is None


def test_a_release_is_uploaded_and_checked(visit, writer):
    page = open_demos(visit, "autoscaled").page
    open_section(page, "What-if")
    click_words(page.get_by_role("link"), "Release", loads=True)
    with page.expect_file_chooser() as chooser:
        click_words(page, "Files")
    chooser.value.set_files(DOCS / "examples" / "search.yaml")
    click_words(page, "Run simulation")
    expect(page.locator("h1")).to_contain_text("if Karpenter adds 1 node", timeout=30_000)


def wait_for_forecast(page):
    expect(page.locator(FORECAST)).to_be_visible(timeout=120_000)


def test_the_guide_leads_through_the_outage_of_a_zone(visit, writer, runner):
    cluster, zone, lose, forecast, workload, run = read_bold_phrases(read_section(GUIDE, "Lose a zone"))
    elsewhere(create_production)
    page = visit().log_in().open(f"/c/{cluster}/")
    page.set_viewport_size(WINDOW)
    click_words(page.get_by_role("main"), zone)
    expect(page.locator("board-inspector")).to_contain_text("grafana")
    click_words(page, lose)
    wait_for_forecast(page)
    expect(page.locator("#status-sentence")).to_contain_text(forecast)
    expect(page.locator("#result")).to_contain_text("would lack a pod")
    save_picture(page, "outage")
    click_words(page.locator("board-inspector"), workload)
    expect(page.locator("board-inspector")).to_have_attribute("data-kind", "workload")
    page.keyboard.press("Escape")
    start_run(page, run)


def test_the_default_question_is_the_outage_of_each_zone(visit, writer):
    elsewhere(DEMOS["autoscaled"])
    page = visit().log_in().open("/c/autoscaled/what-if/")
    page.get_by_role("form", name="Do we survive an outage?").get_by_role("button", name="Run simulation").click()
    expect(page.get_by_role("region", name="After losing").first).to_be_visible(timeout=30_000)
    expect(page.locator("result-rows [data-node=general-a-01] .rows-node")).to_contain_text("general")
    expect(page.locator("result-rows")).to_contain_text("added before")
    save_picture(page, "what-if", page.locator("result-rows"))


def create_mirror():
    feed = Feed()
    for number, node in enumerate(("big", "big", "mid", "small", "big"), 1):
        feed.schedule(f"web-{number}", node, cpu="1")


@pytest.mark.skipif(not PICTURES, reason="only draws the pictures of the guides")
def test_the_pages_of_the_guides_are_drawn(visit, writer):
    visitor = open_demos(visit, "demo", "autoscaled")
    elsewhere(create_mirror)
    for name, path in {
        "mirror": "prod/mirror",
        "pod": "demo/pods/ml/embed-catalog",
        "nodes": "autoscaled/nodes",
        "pool": "autoscaled/pools/batch",
    }.items():
        save_picture(visitor.open(f"/c/{path}/"), name)


@pytest.mark.skipif(not PICTURES, reason="only draws the picture of the terms")
def test_the_parts_of_the_board_are_labelled(visit, writer):
    page = open_demos(visit, "tour").page
    press_and_wait(page, "s")
    page.locator("node-rows [data-select='node:node-a1']").first.click()
    expect(page.locator("board-inspector")).to_contain_text("checkout")
    settle(page)
    for selector, name in {
        "status-line": "Status line",
        "queue-strip": "Queues",
        ".board-main": "Picture",
        "board-inspector": "Inspector",
        "run-lanes": "Timeline",
        "edit-list": "Edits",
    }.items():
        page.locator(selector).evaluate(LABEL, name)
    save_picture(page, "terms")


@pytest.mark.skipif(not PICTURES, reason="only draws the picture of a guide")
def test_a_rollout_is_drawn_halfway(visit, writer):
    cluster = elsewhere(DEMOS["rollout"], "rollout")
    for _ in range(11):
        elsewhere(take_step, cluster.pk)
    page = visit().log_in().open("/c/rollout/uniteddeployments/shop/storefront/")
    page.set_viewport_size(DESK)
    page.get_by_label("Image", exact=True).fill("shop/storefront:2.0")
    page.get_by_label("Partition of default-pool").fill("2")
    expect(page.locator("#u-notes")).to_contain_text("replace 6")
    page.get_by_role("button", name="Try", exact=True).click()
    expect(page.locator("draft-bar")).to_be_hidden()
    for _ in range(6):
        press_and_wait(page, "s")
    expect(page.locator(".ud-legends")).to_contain_text("Terminating")
    save_picture(page, "uniteddeployment")


@pytest.mark.skipif(not PICTURES, reason="only draws the animation of the README")
def test_the_animation_shows_a_step_a_number_a_switch_a_reconcile_and_an_outage(visit, writer, start_worker, runner):
    elsewhere(create_production)
    warm_up_worker(start_worker)
    visitor = open_demos(visit, "tour", "rollout")
    page, animation = visitor.page, Animation()

    def point_and_click(control):
        """Record the page at rest, and not what it loads after the click."""
        page.wait_for_timeout(700)
        with animation.record(page, hold_ms=1_000):
            page.wait_for_timeout(600)
            outline = control.evaluate_handle(OUTLINE)
            page.wait_for_timeout(300)
        outline.evaluate("animation => animation.cancel()")
        control.click()

    def hold(milliseconds):
        page.wait_for_timeout(1_500)
        with animation.record(page, hold_ms=milliseconds):
            page.wait_for_timeout(300)

    def play(steps, milliseconds):
        for _ in range(steps):
            press_and_wait(page, "s")
            page.wait_for_timeout(milliseconds)

    def run_to_end(hold_ms, lapse_ms):
        with animation.record(page, hold_ms, lapse_ms):
            find_control(page, "Run").click()
            wait_for_end(page)
            page.wait_for_timeout(1_500)

    hold(2_000)
    page.get_by_role("switch", name="By phase").check()
    with animation.record(page, hold_ms=2_000):
        page.wait_for_timeout(700)
        play(len(MAIN_PHASES), 600)
        expect(page.locator(".rows-phases")).to_contain_text("Celery worker")
        page.wait_for_timeout(800)
    page.get_by_role("switch", name="By phase").uncheck()
    point_and_click(weight := page.get_by_role("columnheader", name="Resource fit").get_by_role("textbox"))
    weight.fill("2")
    expect(page.locator("run-lanes")).to_contain_text("without")
    hold(3_000)
    point_and_click(page.locator("draft-bar").get_by_role("button", name="Try"))
    expect(page.locator("#status-sentence")).to_contain_text("goes to node-b1")
    hold(1_500)
    point_and_click(page.locator("#edits").get_by_role("switch"))
    expect(page.locator("#status-sentence")).to_contain_text("goes to node-a1")
    hold(2_500)
    settle(visitor.open("/c/rollout/"))
    point_and_click(find_control(page, "Step"))
    expect(page.locator("node-rows")).to_contain_text("splits 8 replicas")
    hold(3_500)
    run_to_end(1_200, lapse_ms=1_900)
    point_and_click(page.locator("board-inspector [data-select$='/storefront']"))
    expect(page.locator(".placement-heatmap .rows-plot image")).to_be_visible()
    page.mouse.move(0, 0)
    hold(4_500)
    settle(visitor.open("/c/outage/"))
    hold(1_500)
    point_and_click(page.locator(ZONE))
    point_and_click(page.get_by_role("button", name="Lose", exact=True))
    wait_for_forecast(page)
    page.mouse.move(0, 0)
    hold(3_000)
    run_to_end(5_000, lapse_ms=2_800)
    animation.save(path := Path(PICTURES) / "podium.gif")
    assert path.stat().st_size < MAX_BYTES
