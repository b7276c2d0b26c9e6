"""The page that browser tests share keeps nothing of the previous test."""

import re

import pytest

from tests.browser.pages import SharedPage

STATE = """() => [Object.keys(localStorage), sessionStorage.length, document.cookie, innerWidth,
  ...['print', '(prefers-color-scheme: dark)'].map((query) => matchMedia(query).matches)]"""


@pytest.fixture
def shared(chromium, site):
    shared = SharedPage(chromium)
    yield shared
    shared.borrow().context.close()


def test_a_page_is_reset_and_used_again(shared, site):
    page = shared.borrow()
    page.goto(f"{site.url}/healthz")
    before = page.evaluate(STATE)
    page.evaluate("() => { localStorage.a = sessionStorage.a = document.cookie = 'a=1'; }")
    page.set_viewport_size({"width": 400, "height": 400})
    page.emulate_media(media="print", color_scheme="dark")
    page.route("**/healthz", lambda route: route.abort())
    shared.give_back(page, site.url)
    assert shared.idle is page
    page.goto(f"{site.url}/healthz")
    assert page.evaluate(STATE) == before


def test_a_failed_page_or_request_is_a_complaint(visit):
    visitor = visit()
    page = visitor.open("/absent/")
    with page.expect_console_message(lambda message: "none" in message.location["url"]):
        page.evaluate("fetch('/c/none/frame.json').then(() => null)")
    assert {f"404: {visitor.site.url}{path}" for path in ("/absent/", "/c/none/frame.json")} <= set(visitor.complaints)
    visitor.complaints.clear()


@pytest.mark.parametrize(
    "spoil",
    [
        pytest.param(lambda page: page.clock.install(), id="fake clock"),
        pytest.param(lambda page: page.route_web_socket(re.compile("/ws/"), lambda _: None), id="fake WebSocket"),
        pytest.param(lambda page: page.context.new_page(), id="second page"),
        pytest.param(lambda page: page.close(), id="closed"),
    ],
)
def test_a_page_that_cannot_be_reset_is_replaced(shared, site, spoil):
    page = shared.borrow()
    spoil(page)
    shared.give_back(page, site.url)
    assert page.is_closed()
    assert shared.idle is None
