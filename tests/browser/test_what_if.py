"""Each what-if question is answered within four actions from the board."""

import json

from playwright.sync_api import expect

from scheduler import services
from tests.browser.conftest import click_and_load, elsewhere
from tests.browser.looks import keep, too_wide, violations_in_both
from tests.engine.what_if.manifests import ZONE, deployment, pod, running, zoned_nodes

MAX_ACTIONS = 4
OBJECTS = [*zoned_nodes(), *running(deployment("web", 3), "a1", "b1", "c1"), pod("bare", "b1"), pod("large", cpu="4")]
QUESTIONS = [
    ("Will this release fit?", {"Manifests": json.dumps(deployment("web", 5))}, "ok The release fits"),
    ("Can we drain", {"Nodes to drain": f"{ZONE}=a", "Surge": "1"}, "ok 1 node can be replaced"),
    ("How many nodes", {}, "ok Add 1 node like a1"),
    ("Which nodes can go?", {}, "ok 2 of 3 nodes can go"),
    ("What would another profile", {}, "would be placed differently"),
    ("Do we survive", {}, "down or degraded in 1 of 3 domains (b)"),
]


def test_each_question_takes_at_most_four_actions(visit, writer):
    elsewhere(services.cluster_create, "shop", OBJECTS)
    visitor = visit().log_in()
    for question, inputs, verdict in QUESTIONS:
        page = visitor.open("/c/shop/")
        form = page.get_by_role("form", name=question)
        actions = [
            lambda: click_and_load(page.get_by_role("navigation", name="Main").get_by_role("link", name="What-if")),  # noqa: B023
            *(lambda one=one: form.get_by_label(one[0]).fill(one[1]) for one in inputs.items()),  # noqa: B023
            form.get_by_role("button").last.click,
        ]
        assert len(actions) <= MAX_ACTIONS
        for action in actions:
            action()
        expect(page.get_by_role("heading", level=1)).to_contain_text(verdict)

    expect(page.locator("[data-heatmap] .main-svg").get_by_text("down 0/1")).to_be_attached()
    expect(page.locator("[data-bars] .barlayer .point")).to_have_count(12)
    keep(page, "what-if result")
    assert violations_in_both(page) == []
    assert too_wide(page, (390,)) == []

    page.set_viewport_size({"width": 1440, "height": 900})
    click_and_load(page.get_by_role("button", name="Open as branch"))
    expect(page.get_by_role("main").get_by_text("The branch is paused")).to_be_visible()
    click_and_load(page.get_by_role("navigation", name="Main").get_by_role("link", name="What-if"))
    assert violations_in_both(page) == []
    click_and_load(page.get_by_role("button", name="Compare", exact=True))
    expect(page.get_by_text("Before: shop at event")).to_be_visible()
