"""Restart, Back, Step and Run, with real Celery workers. TEST_FULL=1 steps through every demo and lesson."""

import random
import re
from contextlib import suppress

import pytest
from django.test import Client
from playwright.sync_api import TimeoutError as BrowserTimeout
from playwright.sync_api import expect

from dashboard.learn.lesson import load_library
from scheduler import services, store
from scheduler.models import Cluster
from scheduler.services.loading.imports import DEMOS
from tests.browser.conftest import click_and_load, elsewhere
from tests.browser.looks import settle, violations
from tests.browser.pages import choose_speed, press_and_wait
from tests.sampling import IS_FULL, sample_cases
from tests.scheduler.builders import STEPPED_DEMOS, a_cluster
from tests.scheduler.runner.running import Started

# A brick stays where the page first drew it, so the order within a bar depends on what the page has shown.
READ_TEXT = """() => [...document.querySelectorAll("node-rows .rows-bar")].reduce(
  (text, {innerText}) => text.replace(innerText, innerText.split(/[\\s,]+/).sort().join(" ")),
  document.querySelector("main").innerText,
).replace(/\\s+/g, " ")"""


@pytest.fixture
def runner(site, shared_worker):
    started = Started()
    yield
    started.end()


def create_example(name, user):
    if name in DEMOS:
        return DEMOS[name]()
    client = Client()
    client.force_login(user)
    client.post(f"/learn/{name}/open/")
    return Cluster.objects.latest("pk")


def read_log(cluster):
    cluster.refresh_from_db()
    return list(store.events_between(cluster.pk, 1, cluster.seq))


def read_page(page):
    """Return the page's text once the parts that load by themselves have stopped changing."""
    press_and_wait(page)
    expect(page.locator(".ud-page[aria-busy]")).to_have_count(0)
    text = None
    while text != (text := page.evaluate(READ_TEXT)):
        page.wait_for_timeout(250)
    return text


def expect_page(page, text):
    press_and_wait(page)
    with suppress(BrowserTimeout):  # the assertion shows the difference
        page.wait_for_function(f"text => ({READ_TEXT})() === text", arg=text)
    assert page.evaluate(READ_TEXT) == text


@pytest.mark.parametrize("name", sample_cases(list(dict.fromkeys(["rollout", *STEPPED_DEMOS, *load_library()])), 26))
def test_s_alone_writes_the_log_that_run_writes(visit, writer, runner, name):
    stepped = elsewhere(create_example, name, writer)
    twin = elsewhere(services.cluster_branch, stepped.pk)
    visitor = visit(reduced_motion="reduce").log_in()
    page = visitor.open(f"/c/{stepped.name}/")
    press_and_wait(page)
    for _ in range(200):
        if page.locator("#status[data-done]").count():
            break
        press_and_wait(page, "s")
    expect(page.locator("#status[data-done]")).to_be_attached()
    ending = page.inner_text("#status-sentence")  # the note has a Step's own cycle, but a Run's most telling one
    visitor.open(f"/c/{twin.name}/")
    press_and_wait(page)
    if not page.locator("#status[data-done]").count():  # the only pod of the lesson on gates never moves
        choose_speed(page, "50 steps/s")
        page.get_by_role("button", name="Run", exact=True).click()
    expect(page.locator("#status[data-done] #status-sentence")).to_have_text(ending, use_inner_text=True)
    assert elsewhere(read_log, twin) == elsewhere(read_log, stepped)


@pytest.mark.parametrize(("path", "skipped"), [("", 14), ("queue/", 2), ("uniteddeployments/shop/web/", 20)])
def test_back_then_step_restores_the_page_and_a_second_tab_equals_a_reloaded_one(
    visit, writer, shared_worker, path, skipped
):
    cluster = elsewhere(DEMOS["tour"])
    if "united" in path or not IS_FULL:
        elsewhere(lambda: [services.take_step(cluster.pk) for _ in range(skipped)])
    page, second = (visit(reduced_motion="reduce").log_in().open(f"/c/tour/{path}") for _ in range(2))
    chance = random.Random(path)
    for _ in range(20 if IS_FULL else 2):
        press_and_wait(page, *"s" * chance.randint(1, 2))
        latest, depth = read_page(page), chance.randint(1, 2)
        press_and_wait(page, *"b" * depth)
        earlier = read_page(page)
        assert earlier != latest
        if IS_FULL:
            page.reload()
            expect_page(page, earlier)
        while "at=" in page.url:
            press_and_wait(page, "s")
            depth -= 1
        assert depth == 0 or "in the queue" in earlier
        expect_page(page, latest)
        expect_page(second, latest)
    page.reload()
    expect_page(page, latest)


def test_restart_deletes_nothing_and_run_goes_on_from_the_end_of_the_history(visit, writer, runner):
    cluster = elsewhere(lambda: a_cluster(3, 3, 0, name="demo"))
    page = visit(reduced_motion="reduce").log_in().open("/c/demo/")
    press_and_wait(page, "s", "s")
    expect(page.locator(".rows-phases")).to_contain_text("Celery worker")
    log = elsewhere(read_log, cluster)
    page.get_by_role("button", name="Restart").click()
    expect(page.get_by_text("if it goes here")).to_be_visible()
    page.get_by_role("switch", name="By phase").check()
    press_and_wait(page, "s", "s")
    expect(page.locator(".rows-phases")).to_contain_text("3 pass")
    expect(page.locator(".rows-score:not(:empty)")).to_have_count(0)
    assert settle(page) + violations(page) == []
    assert elsewhere(read_log, cluster) == log
    page.get_by_role("switch", name="By phase").uncheck()
    page.get_by_role("button", name="Run", exact=True).click()
    expect(page.locator("#status-details")).to_contain_text("3 pods are on nodes.")
    assert elsewhere(read_log, cluster)[: len(log)] == log


def test_the_past_can_be_branched(visit, writer):
    cluster = elsewhere(lambda: a_cluster(3, 2, 0, name="demo"))
    page = visit().log_in().open("/c/demo/queue/")
    press_and_wait(page, "s", "s", "b", "b")
    page.reload()
    press_and_wait(page, "s")
    address = page.url
    click_and_load(page.get_by_role("navigation", name="Main").get_by_role("link", name="Queue"))
    assert page.url == address
    page.locator("#status-toggle").click()
    click_and_load(page.get_by_role("button", name="Branch from here"))
    expect(page).to_have_url(re.compile(r"/c/demo-at-\d+/queue/$"))
    expect(page.locator("#status-note")).to_contain_text("Next: default/web-1")
    assert elsewhere(lambda: Cluster.objects.get(pk=cluster.pk).cycle) == 2
