"""A refused eviction writes no event, and still reaches an open board."""

import pytest
from playwright.sync_api import expect

from scheduler.services.clients.api_requests import BudgetExhausted, Requester, evict_pod
from tests.browser.board_page import board
from tests.browser.conftest import elsewhere
from tests.browser.layout import find_layout_faults
from tests.browser.looks import violations_in_both
from tests.dashboard.kube.client import build_pod
from tests.scheduler.builders import a_cluster


def test_the_stage_explains_the_budget_beside_the_pods_that_it_covers(visit, writer):
    pods = [build_pod(f"api-{n}", "300m", {"app": "api"}, nodeName=f"node-{min(n, 1)}") for n in range(9)]
    spec = {"minAvailable": 9, "selector": {"matchLabels": {"app": "api"}}}
    budget = {"apiVersion": "policy/v1", "kind": "PodDisruptionBudget", "metadata": {"name": "api"}, "spec": spec}
    cluster = elsewhere(lambda: a_cluster(2, 0, 0, "demo", more=[*pods, budget]))
    page = board(visit(reduced_motion="reduce").log_in())
    with pytest.raises(BudgetExhausted):
        elsewhere(evict_pod, Requester(cluster.pk, "ada"), ("Pod", "default", "api-8"))
    expect(page.locator("#status-sentence")).to_contain_text("The eviction of api-8 was refused")
    expect(page.locator(".budget-term > p")).to_have_text(["9", "9−", "9=", "0"])
    row = page.locator(".rows-line[data-state=refused][data-node=node-1]")
    expect(row).to_contain_text(" more")
    page.locator(".rows-body [tabindex='0']").press("ArrowDown")
    for _ in range(4):
        page.keyboard.press("ArrowRight")
    expect(row.locator(":focus")).to_have_text("Refused: it would leave 8 Ready")
    assert find_layout_faults(page) + violations_in_both(page) == []
