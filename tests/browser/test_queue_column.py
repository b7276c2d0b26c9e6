"""What stands around the board's rows: the queues, the overview, and the sentence at a cycle's address."""

import re

from playwright.sync_api import expect

from scheduler import services
from tests.browser.conftest import elsewhere
from tests.browser.looks import PHONE
from tests.scheduler.builders import a_cluster, a_pod

COUNT_ANIMATIONS = """() => {
  window.animations = 0;
  const { animate } = Element.prototype;
  Element.prototype.animate = function (...all) { window.animations += 1; return animate.apply(this, all); };
}"""


def test_long_queues_and_many_nodes_stay_in_view(visit, site):
    owner = {"apiVersion": "batch/v1", "kind": "Job", "name": "etl", "uid": "etl", "controller": True}
    pods = [a_pod(f"etl-{number}", priority=1) for number in range(8)]
    for pod in pods:
        pod["metadata"]["ownerReferences"] = [owner]
    pods += [a_pod("huge", cpu="64", priority=9), a_pod("vast", cpu="64", priority=8)]
    cluster = elsewhere(lambda: a_cluster(nodes=25, pods=15, bound=0, name="demo", more=pods))
    page = visit().open("/c/demo/")
    expect(page.locator("connection-chip [data-state=live]")).to_be_attached()
    expect(page.locator(".wall-node")).to_have_count(25)

    page.evaluate(COUNT_ANIMATIONS)
    for name, motion, animations in (("huge", "reduce", 0), ("vast", "no-preference", 1)):
        page.emulate_media(reduced_motion=motion)
        elsewhere(services.cycle_step, cluster.pk)
        expect(page.locator("#live")).to_contain_text(f"{name} moved to Unschedulable")
        assert page.evaluate("window.animations") == animations
    expect(page.locator("cluster-overview .map-legend")).to_have_text("25 rejected")
    expect(page.locator(".cycle-pod")).to_contain_text("64 cpu")

    page.get_by_role("button", name="etl ×8").press("Enter")
    expect(page.locator("[data-lane=active] .queue-more")).to_have_text(["3 more", "4 more"])
    page.keyboard.press("ArrowDown")
    expect(page.locator("[data-key='default/etl-0']")).to_be_focused()
    expect(page.locator("[data-lane=unschedulable] [data-key='default/vast']")).to_be_in_viewport()

    page.locator("cluster-overview [data-squares] svg").first.click(position={"x": 5, "y": 5})
    expect(page.get_by_placeholder("Find a node")).to_have_value("node-0")

    page.set_viewport_size(PHONE)
    page.goto(f"{page.url}cycles/1/")
    expect(page.locator("#status-sentence")).to_contain_text("default/huge is unschedulable")
    expect(page).to_have_url(re.compile(r"/c/demo/\?at=\d+$"))
    expect(page.locator("#queues h2")).to_have_text(["ActiveQ 24", "BackoffQ 0", "Unschedulable 1"])
    expect(page.locator("#queues h2").last).to_be_in_viewport()
