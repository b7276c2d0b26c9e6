"""Every address in a browser: by axe, by keys alone and at rest; a sample also in each theme and size, and on paper."""

from collections.abc import Iterator
from typing import Any

import pytest
from django.urls import URLPattern, URLResolver
from playwright.sync_api import APIResponse, Page, expect

from dashboard.urls import urlpatterns
from scheduler import services
from scheduler.services.loading.imports import autoscaled_create, rollout_create
from tests.browser.conftest import elsewhere
from tests.browser.layout import WINDOWS, find_layout_faults
from tests.browser.looks import (
    DESK,
    MOVING,
    OBSCURED,
    ON_PAPER,
    PAPER,
    PHONE,
    TALL,
    headings,
    keep,
    settle,
    too_wide,
    violations,
)
from tests.sampling import IS_FULL
from tests.scheduler.builders import a_cluster, a_pod

# What stands for the parts of an address; whatever needs another is no page that can be opened just so.
DEMO = {"<slug:cluster>": "demo", "<int:number>": "1", "nodes/<str:name>": "nodes/node-0"}
PODS = {"pods/<str:namespace>/<str:name>": "pods/default/big"}
UNITED = {"c/demo/uniteddeployments/<str:namespace>/<str:name>": "c/rollout/uniteddeployments/shop/storefront"}
MORE = (
    "/c/demo/cycles/2/",
    "/c/demo/?at=5",
    "/c/demo/scenario/",
    "/c/demo/pods/default/web-0/",
    "/c/autoscaled/workloads/Deployment/batch/render/?yaml=1",
    "/c/autoscaled/pools/batch/",
)
IN_EVERY_LAYOUT = ("/c/demo/", "/c/demo/pods/default/big/", "/c/demo/profiles/")  # with TEST_FULL=1, all pages


@pytest.fixture
def cluster(site: Any) -> Any:
    more = [a_pod("big", cpu="99", priority=5)]
    cluster = elsewhere(lambda: a_cluster(nodes=6, pods=3, bound=3, name="demo", more=more))
    for _ in range(3):
        elsewhere(services.cycle_step, cluster.pk)
    return cluster


def addresses(patterns: list[Any], before: str = "/") -> Iterator[str]:
    for pattern in patterns:
        if isinstance(pattern, URLResolver):
            yield from addresses(pattern.url_patterns, before + str(pattern.pattern))
        elif isinstance(pattern, URLPattern):
            address = before + str(pattern.pattern)
            for part, word in {**DEMO, **PODS, **UNITED}.items():
                address = address.replace(part, word)
            if "<" not in address:
                yield address


def request_all(page: Page, url: str, candidates: list[str]) -> dict[str, APIResponse]:
    return {address: page.request.get(url + address, max_redirects=0) for address in candidates}


def list_pages(asked: dict[str, APIResponse]) -> list[str]:
    """Addresses that answer with a page; those of data, parts, commands and of what is not there are left out."""
    shown = {
        at: answer for at, answer in asked.items() if "attachment" not in answer.headers.get("content-disposition", "")
    }
    return [at for at, answer in shown.items() if answer.ok and answer.body()[:9].lower() == b"<!doctype"]


def looked_at(page: Page, address: str) -> list[str]:
    """All that is held of a page. It is left as it was found: on a desk, in light."""
    found = find_layout_faults(page, WINDOWS if IS_FULL else (WINDOWS[0], WINDOWS[-1]))
    keep(page, f"{address} light")
    found += headings(page) + page.evaluate(OBSCURED) + page.evaluate(MOVING)
    page.set_viewport_size(TALL)
    settle(page)
    # The page of patterns shows whole regions several times over.
    found += violations(page, but="landmark-unique" if address == "/patterns/" else "")
    page.emulate_media(color_scheme="dark", reduced_motion="reduce")
    page.set_viewport_size(DESK)
    settle(page)
    keep(page, f"{address} dark")
    found += violations(page, ["color-contrast"]) + too_wide(page)
    page.set_viewport_size(PHONE)
    settle(page)
    keep(page, f"{address} phone")
    page.set_viewport_size(TALL | {"width": PHONE["width"]})
    found += violations(page, ["target-size", "scrollable-region-focusable"]) + too_wide(page, (390,))
    page.set_viewport_size({"width": PAPER, "height": 900})
    page.emulate_media(media="print", reduced_motion="reduce")
    settle(page)
    keep(page, f"{address} paper")
    found += page.evaluate(ON_PAPER) + too_wide(page, (PAPER,))
    page.emulate_media(media="screen", color_scheme="light", reduced_motion="reduce")
    page.set_viewport_size(DESK)
    return [f"{address}: {one}" for one in found]


def check_briefly(page: Page, address: str) -> list[str]:
    """Check a page's structure, text, focus and narrowest layout. Colours and print styles are mostly shared."""
    found = find_layout_faults(page) + headings(page) + page.evaluate(MOVING)
    if address != "/patterns/":  # as long as ten other pages, whose components it repeats
        found += page.evaluate(OBSCURED)
        page.set_viewport_size(TALL)
        settle(page)
        shares_frame = address.startswith("/c/demo/") and "?" not in address  # with the pages of IN_EVERY_LAYOUT
        found += violations(page, but="color-contrast", skips_frame=shares_frame) + too_wide(page, (320,))
        page.set_viewport_size(DESK)
    return [f"{address}: {one}" for one in found]


def test_every_page_is_accessible_and_fits_the_screen(visit, cluster, writer):
    elsewhere(rollout_create)
    elsewhere(autoscaled_create)
    visitor = visit(color_scheme="light", reduced_motion="reduce")
    found: list[str] = []
    asked = request_all(visitor.page, visitor.site.url, [*addresses(urlpatterns), *MORE])
    public = list_pages(asked)
    assert len(public) >= 18, public
    for address in public:
        check = looked_at if IS_FULL or address in IN_EVERY_LAYOUT else check_briefly
        found += check(visitor.open(address), address)
    refused = [address for address, answer in asked.items() if not answer.ok and answer.status != 405]
    private = list_pages(request_all(visitor.log_in().page, visitor.site.url, refused))
    assert "/tokens/" in private
    for address in (*private, "/api/v1/docs"):
        found += [f"{address}: {one}" for one in find_layout_faults(visitor.open(address))]
    assert not found, "\n".join(found)


def test_dialogs_and_high_contrast_are_accessible_too(visit, cluster):
    visitor = visit(color_scheme="light")
    visitor.page.emulate_media(contrast="more")
    page = visitor.open("/c/demo/")
    page.keyboard.press("?")
    found = violations(page)
    keep(page, "keys in high contrast")
    page.keyboard.press("Escape")
    page.keyboard.press("Control+k")
    page.keyboard.type("no")
    found += violations(page)
    page.keyboard.press("Escape")
    found += violations(page, ["color-contrast"])
    page.emulate_media(color_scheme="dark", contrast="more")
    settle(page)
    keep(page, "board in high contrast")
    found += violations(page, ["color-contrast"])
    assert not found, "\n".join(found)


def test_high_contrast_is_chosen_from_the_menu_and_kept(visit, cluster):
    page = visit(color_scheme="light").open("/c/demo/nodes/")
    page.get_by_label("Theme: system").click()
    page.get_by_role("radio", name="Dark").check()
    page.get_by_role("switch", name="High contrast").check()
    page.reload()
    expect(page.locator("html")).to_have_attribute("data-contrast", "more")
    expect(page.locator("html")).to_have_attribute("data-theme", "dark")
    assert page.evaluate("getComputedStyle(document.body).color") == "rgb(255, 255, 255)"
