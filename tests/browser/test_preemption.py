"""What a person sees of a preemption: candidates, victims, the rule that decided, nodes where nothing helps."""

from typing import Any

from playwright.sync_api import expect

from scheduler import services
from scheduler.models import Cluster
from scheduler.services import cluster_create
from tests.browser.conftest import elsewhere
from tests.scheduler.builders import START_US, a_node, a_pod

BUDGET = {
    "apiVersion": "policy/v1",
    "kind": "PodDisruptionBudget",
    "metadata": {"name": "kept", "namespace": "default"},
    "spec": {"selector": {"matchLabels": {"app": "kept"}}},
    "status": {"disruptionsAllowed": 0},
}


def preempting(*others: dict[str, Any]) -> None:
    manifests = [a_node("left"), a_node("right"), BUDGET, *others, a_pod("high", cpu="4", priority=100)]
    cluster = elsewhere(lambda: cluster_create("demo", manifests, start_us=START_US))
    elsewhere(services.cycle_step, cluster.pk)


def test_candidates_victims_and_the_deciding_rule_are_shown(visit):
    preempting(a_pod("kept-1", cpu="4", nodeName="left"), a_pod("run-1", cpu="4", nodeName="right"))
    page = visit().open("/c/demo/cycles/1/")
    section = page.get_by_role("region", name="Preemption")
    expect(section).to_contain_text("1 pod of lower priority must be evicted from right. That node beat left")
    rows = section.get_by_role("table", name="Candidates").locator("tbody tr")
    expect(rows).to_have_count(2)
    expect(rows.nth(0)).to_contain_text("default/run-1")
    expect(rows.nth(1)).to_contain_text("violates PDB")
    expect(section.locator("th[data-state=decides]")).to_contain_text("PDB violations")


def test_where_it_helps_nowhere_the_reasons_are_shown(visit):
    preempting(a_pod("a", cpu="4", priority=100, nodeName="left"), a_pod("b", cpu="4", priority=100, nodeName="right"))
    page = visit().open("/c/demo/cycles/1/")
    table = page.get_by_role("table", name="Nodes where preemption does not help")
    expect(table.locator("tbody tr")).to_have_count(1)
    expect(table).to_contain_text("No preemption victims found for incoming pod")


def test_the_board_shows_whom_the_preemptor_waits_for_until_that_pod_has_stopped(visit):
    preempting(a_pod("kept-1", cpu="4", nodeName="left"), a_pod("run-1", cpu="4", nodeName="right"))
    page = visit().open("/c/demo/")
    expect(page.locator("leaving-pods")).to_have_text("1 pod is Terminating. default/run-1 on right stops in 30s.")
    expect(page.locator("queue-lanes")).to_contain_text("waits for default/run-1 to stop")
    expect(page.locator("a[data-node=right].node-tile")).to_contain_text("1 stopping")
    expect(page.locator("cycle-says")).to_contain_text("default/high evicts default/run-1 from right.")
    expect(page.locator("cycle-head .chip")).to_have_text("preempts")
    expect(page.get_by_role("table", name="Candidates").get_by_text("decided")).to_be_in_viewport(ratio=1)
    expect(page.get_by_text("See suggested fixes")).to_have_count(0)
    elsewhere(lambda: services.clock_advance(Cluster.objects.get().pk))
    expect(page.locator("leaving-pods")).to_be_hidden()
    expect(page.locator("queue-lanes")).not_to_contain_text("waits for")
    expect(page.locator("[data-node=right][data-state=preempt] .node-landing")).to_have_text("run-1 evicted")
    elsewhere(lambda: services.cycle_step(Cluster.objects.get().pk))
    expect(page.locator("[data-node=right] .node-landing")).to_have_text("+ high")
    expect(page.locator(".cyc-pod")).to_contain_text("priority 100 preempted default/run-1 on right")
    page.goto(f"{page.url}cycles/2/")
    expect(page.locator("cycle-verdict h1")).to_contain_text("its nominated node")
    expect(page.locator("#preemption")).to_be_hidden()
