"""Follows docs/tutorial.md. With TEST_PICTURES set to a directory, it saves the pictures of the docs there."""

import os
import re
from pathlib import Path

import pytest
from playwright.sync_api import expect

from scheduler import services
from scheduler.engine.cycle.phases import PHASES
from scheduler.services.imports import DEMOS
from scripts.record_animation import MAX_BYTES, Animation
from tests.browser.conftest import click_and_load, elsewhere
from tests.browser.looks import DESK, settle, too_wide, violations_in_both

TUTORIAL = (Path(__file__).resolve().parents[2] / "docs" / "tutorial.md").read_text()
PICTURES = os.environ.get("TEST_PICTURES")


def save_picture(page, name):
    if PICTURES:
        page.mouse.move(0, 0)
        settle(page)
        page.screenshot(path=Path(PICTURES) / f"{name}.png", animations="disabled")


def test_the_tutorial_leads_from_a_pending_pod_to_a_fix_and_a_what_if(visit, writer):
    elsewhere(DEMOS["autoscaled"], "autoscaled")
    visitor = visit().log_in()
    visitor.page.set_viewport_size(DESK)
    page, phrases = visitor.open("/c/autoscaled/"), iter(re.findall(r"\*\*(.+?)\*\*", TUTORIAL))
    navigation = page.get_by_role("navigation", name="Main")

    click_and_load(navigation.get_by_role("link", name=next(phrases)))
    expect(page.locator(".problem-fix", has_text="works in simulation")).to_have_count(3, timeout=20_000)
    save_picture(page, "problems")
    assert violations_in_both(page) == []
    assert too_wide(page, (390,)) == []
    page.set_viewport_size(DESK)
    page.emulate_media(color_scheme="light")

    click_and_load(page.get_by_role("link", name=next(phrases)))
    expect(page.locator(".problem")).to_contain_text(next(phrases))
    expect(page.locator(".remedy").first).to_contain_text(next(phrases))
    button = page.get_by_role("link", name=next(phrases))
    expect(button).to_be_in_viewport()
    save_picture(page, "cause")

    click_and_load(button)
    expect(page.locator("h1")).to_contain_text(next(phrases))
    expect(page.locator('.cluster-map [data-state="added"]')).to_be_in_viewport()  # only the one that the fix adds
    expect(page.locator(".cluster-map")).to_contain_text("added before")
    expect(page.get_by_role("button", name=next(phrases))).to_be_visible()
    save_picture(page, "result")

    click_and_load(navigation.get_by_role("link", name=next(phrases)))
    page.get_by_role("form", name=next(phrases)).get_by_role("button", name=next(phrases)).click()
    expect(page.get_by_role("region", name="After losing")).to_be_visible(timeout=30_000)
    save_picture(page, "what-if")
    assert next(phrases, None) is None


@pytest.mark.skipif(not PICTURES, reason="only draws the animation of the README")
def test_the_animation_shows_a_heatmap_filling_and_pods_moving(visit, writer, start_worker):
    cluster, animation = elsewhere(DEMOS["demo"], "demo"), Animation()
    start_worker()
    elsewhere(services.cycle_step, elsewhere(DEMOS["demo"], "warm-up").pk)  # a worker's first task is slow
    visitor = visit().log_in()
    visitor.page.set_viewport_size(DESK)
    page = visitor.open("/c/demo/")
    expect(page.locator("connection-chip")).to_contain_text("Celery workers")
    settle(page)
    with animation.record(page):
        page.wait_for_timeout(800)
        for _ in PHASES[1:]:
            with page.expect_response("**/commands/"):
                page.keyboard.press("Shift+S")
            page.wait_for_timeout(900 if page.locator(".matrix-plot").is_visible() else 100)
            if "was scheduled" in page.locator("cycle-says").inner_text():
                break
        expect(page.locator("cycle-says")).to_contain_text(re.compile(r"was scheduled.* on \d Celery workers?", re.S))
        page.wait_for_timeout(500)
    settle(visitor.open("/c/demo/queue/"))
    with animation.record(page):
        page.wait_for_timeout(800)
        for _ in range(5):
            page.keyboard.press("s")
            page.wait_for_timeout(1_500)
        elsewhere(services.objects_change, cluster.pk, [("Node", "", "gpu-a-01")], lambda node: node | {"spec": {}})
        expect(page.locator("h1")).to_contain_text("BackoffQ")
        page.wait_for_timeout(2_500)
    animation.save(path := Path(PICTURES) / "podium.gif")
    assert path.stat().st_size < MAX_BYTES
