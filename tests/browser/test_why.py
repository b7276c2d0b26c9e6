"""The page of a pod: why it waits, node by node and reason by reason, and why it is where it is."""

import re
from typing import Any

import pytest
from playwright.sync_api import Page, expect

from scheduler import services
from scheduler.services import cluster_create
from tests.browser.conftest import elsewhere
from tests.browser.looks import too_wide, violations
from tests.scheduler.builders import START_US, a_node, a_pod

ZONE = "topology.kubernetes.io/zone"
RULE = {"maxSkew": 1, "topologyKey": ZONE, "whenUnsatisfiable": "DoNotSchedule"}
SPREAD = {"topologySpreadConstraints": [{**RULE, "labelSelector": {"matchLabels": {"app": "web"}}}]}
HIDDEN_NAMES = """panel => [...panel.querySelectorAll('.waterfall-name, td:first-child')]
    .filter((name) => name.scrollWidth > name.clientWidth).map((name) => name.textContent)"""
PLACED = "/c/demo/pods/default/small/"
WAITING = "/c/demo/pods/default/big/"


@pytest.fixture
def pods(site: Any) -> None:
    """130 nodes: `big` fits on none of them, by cpu and by spread; `small` was placed."""
    nodes = [a_node(f"n-{place:03}", cpu="2", **{ZONE: f"z-{place % 3}"}) for place in range(130)]
    held = [a_pod(f"web-{place}", nodeName="n-000", cpu="400m", labels={"app": "web"}) for place in range(2)]
    big = a_pod("big", cpu="3", labels={"app": "web"}, **SPREAD)
    cluster = elsewhere(lambda: cluster_create("demo", [*nodes, *held, big, a_pod("small")], start_us=START_US))
    for _ in range(2):
        elsewhere(services.cycle_step, cluster.pk)


def no_faults(page: Page) -> None:
    """Beside what `test_looks` holds every page to: with its table filled."""
    assert violations(page, but="target-size") == []
    assert too_wide(page, (390, 1440)) == []


def test_a_pod_that_waits_is_explained_down_to_every_node(visit, pods):
    page = visit().open(WAITING)
    expect(page.get_by_role("heading", level=1)).to_contain_text("is Pending. It needs 3 cpu.")
    expect(page.get_by_role("region", name="Constraints in conflict")).to_contain_text("request for 3 cpu")
    page.get_by_role("heading", name="All nodes").scroll_into_view_if_needed()
    rows = page.get_by_role("region", name="Table of all nodes").locator("[data-node]")
    expect(rows).to_have_count(100)
    page.get_by_role("button", name="Show 30 more").click()
    expect(rows).to_have_count(130)
    page.get_by_label("Filter by reason").select_option(label="node(s) didn't match pod topology spread constraints")
    expect(rows).to_have_count(44)
    expect(page.locator(".why-says")).to_contain_text("44 nodes: 44 short of cpu.")
    page.get_by_label("Filter nodes").fill("n-000")
    expect(rows).to_have_count(1)
    expect(rows).to_contain_text("1.2 / 2")
    expect(rows).to_contain_text("−1.8")
    page.get_by_role("button", name="Filter details for n-000").click()
    expect(page.get_by_role("group", name="Steps of NodeResourcesFit")).to_contain_text("3000m ≤ 2000m − 800m")
    no_faults(page)
    page.get_by_role("tab", name="By node").focus()
    page.keyboard.press("ArrowRight")
    expect(page).to_have_url(re.compile("tab=reasons"))
    expect(page.get_by_role("region", name="Table of reasons").locator("tbody tr")).to_have_count(2)
    page.keyboard.press("End")
    expect(page.get_by_role("heading", name="History", exact=True)).to_be_visible()
    page.get_by_role("tab", name="Spread and affinity").click()
    expect(page.get_by_role("region", name=f"Constraint 1: domains of {ZONE}").locator("tbody tr")).to_have_count(3)
    page.get_by_role("tab", name="Preemption").click()
    expect(page.locator("preemption-table")).to_contain_text("cannot resolve the rejection")
    page.get_by_role("tab", name="Request").click()
    expect(page.get_by_role("region", name="Table of resources").locator("tbody tr")).to_have_count(2)


def test_the_message_and_the_text_for_an_issue_can_be_taken_along(visit, pods):
    page = visit(permissions=["clipboard-read", "clipboard-write"]).open(WAITING)
    page.get_by_label("Kubernetes version of the message").select_option("1.33")
    expect(page).to_have_url(re.compile("form=1.33"))
    page.goto(page.url.partition("?")[0])
    expect(page.locator("#message-1\\.33")).to_be_visible()
    expect(page.locator("#message-1\\.34")).to_be_hidden()
    page.get_by_role("button", name="Copy message").click()
    expect(page.locator("#live")).to_contain_text("Copied")
    assert "no new claims" not in page.evaluate("navigator.clipboard.readText()")
    page.get_by_role("link", name="Copy for issue").click()
    expect(page.locator("#live")).to_contain_text("Anonymised Markdown copied")
    text = page.evaluate("navigator.clipboard.readText()")
    assert text.startswith("### Pod `namespace-")
    assert "n-000" not in text


def test_a_placed_pod_is_compared_with_any_other_node(visit, pods):
    page = visit(color_scheme="dark").open(PLACED)
    field = page.get_by_label("instead of")
    field.fill("n-000")
    field.press("Enter")
    page.wait_for_url("**/small/?vs=n-000")
    versus = page.locator("#versus")
    expect(versus).to_contain_text("leads n-000 by")
    table = versus.get_by_role("region", name="Table of differences")
    points = table.locator("tbody tr td:nth-child(2)").all_inner_texts()
    numbers = [int(text.replace("−", "-")) for text in points]
    assert sum(numbers[:-1]) == numbers[-1] > 0
    steps = versus.get_by_role("list").locator(".waterfall-value").all_inner_texts()
    first, *gains, last = [int(text.replace("−", "-")) for text in steps]
    assert first + sum(gains) == last
    again = page.locator("would-go")
    page.route("**/again/*", lambda route: route.fulfill(body="<main>Log in</main>", content_type="text/html"), times=1)
    again.get_by_role("button", name="Find out").click()
    expect(again).to_contain_text("No answer: server error.")
    again.get_by_role("button", name="Ask again").click()
    expect(again).to_contain_text("It would be scheduled to ")
    expect(again.get_by_role("region", name="Current top nodes").locator("tbody tr").first).to_have_attribute(
        "data-state", "win"
    )
    page.set_viewport_size({"width": 390, "height": 844})
    assert table.evaluate("table => table.scrollWidth - table.clientWidth") == 0
    assert page.get_by_role("tablist").evaluate("list => list.scrollWidth - list.clientWidth") == 0
    assert versus.evaluate(HIDDEN_NAMES) == []
    expect(page.get_by_role("region", name="Table of top nodes").locator("tbody tr")).to_have_count(6)


def test_the_page_of_a_pod_that_stands_open_follows_its_attempts(visit, site):
    cluster = elsewhere(lambda: cluster_create("demo", [a_node("n-0"), a_pod("small")], start_us=START_US))
    page = visit().open("/c/demo/pods/default/small/?tab=request")
    expect(page.get_by_role("heading", level=1)).to_contain_text("for its first attempt: it is next because ")
    expect(page.locator("fix-list")).to_be_visible()
    page.get_by_role("button", name="Copy", exact=True).focus()
    row = visit().open("/c/demo/pods/").get_by_role("row").filter(has_text="small")
    expect(row).to_contain_text("0/1")
    expect(row).to_contain_text("Pending")
    elsewhere(services.cycle_step, cluster.pk)
    expect(page.get_by_role("heading", level=1)).to_contain_text("was scheduled to n-0")
    expect(page.locator("#p-facts")).to_contain_text("Running")
    expect(page.locator("fix-list")).to_have_count(0)
    expect(page.get_by_role("heading", name="Compare nodes")).to_be_visible()
    expect(page.locator("#live")).to_contain_text("was scheduled to n-0")
    expect(page.get_by_role("tab", name="Request")).to_have_attribute("aria-selected", "true")
    expect(page.get_by_role("button", name="Copy", exact=True)).to_be_focused()
    page.get_by_role("tab", name="By node").click()
    expect(page.get_by_role("region", name="Table of all nodes").locator("[data-node]")).to_have_count(1)
    expect(row).to_contain_text("Running")
    expect(row).to_contain_text("1/1")
    page.set_viewport_size({"width": 390, "height": 844})
    assert page.evaluate("document.documentElement.scrollWidth") <= 390


def test_a_name_of_many_words_does_not_crash_the_tab(visit, site):
    key = " ".join(f"word{number}" for number in range(17))
    pod = a_pod("web", topologySpreadConstraints=[{**RULE, "topologyKey": key, "labelSelector": {}}])
    elsewhere(lambda: cluster_create("demo", [a_node("n1"), pod], start_us=START_US))
    page = visit(locale="en-US").open("/c/demo/pods/default/web/")  # not the shared page, which a crash would take
    expect(page.get_by_role("region", name="Constraints in conflict")).to_contain_text(key)
    assert too_wide(page, (390, 1440)) == []
    draw = """async (key) => {
        const { h, parted } = await import('/static/js/dom.js');
        const text = h('p', {}, parted(`a.b/${key}`));
        document.querySelector('main').append(text);
        return text.offsetHeight && text.querySelectorAll('wbr').length;
    }"""
    assert page.evaluate(draw, key) == 2


def test_the_dry_run_of_a_long_queue_follows_the_page_and_can_be_retried_by_keyboard(visit, site):
    pods = [a_pod(f"web-{number:02}", cpu="100m") for number in range(60)]
    elsewhere(lambda: cluster_create("demo", [a_node("n1", memory="1Ti"), *pods], start_us=START_US))
    visitor = visit(locale="en-US")
    visitor.page.route(re.compile("wait=1"), lambda route: route.abort(), times=1)
    page = visitor.open("/c/demo/pods/default/web-50/")
    expect(page.locator("#live")).to_contain_text("The forecast could not be loaded")
    expect(page.get_by_role("heading", level=1)).to_contain_text("50 pods are ahead of it")
    assert violations(page, but="target-size") == []
    page.get_by_role("link", name="Load again").press("Enter")
    expect(page.locator("#live")).to_contain_text("other pending pods are scheduled first")
    expect(page.get_by_role("heading", level=1)).to_contain_text("other pending pods are scheduled first")
    expect(page.locator("#p-diagnosis")).to_be_visible()
    expect(page.locator("#dry-run")).to_be_hidden()
    expect(page.locator("#page")).to_be_focused()
    visitor.complaints[:] = [one for one in visitor.complaints if "ERR_FAILED" not in one]
