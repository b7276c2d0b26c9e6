"""The quotas and LimitRanges above the board's table."""

from playwright.sync_api import expect

from scheduler import services
from tests.browser.board_page import board
from tests.browser.conftest import elsewhere
from tests.browser.layout import LAPTOP, find_layout_faults
from tests.browser.looks import PHONE, violations_in_both
from tests.scheduler.builders import a_cluster


def build_quota(pods):
    metadata = {"name": f"q{pods}", "namespace": "default"}
    return {"apiVersion": "v1", "kind": "ResourceQuota", "metadata": metadata, "spec": {"hard": {"pods": str(pods)}}}


def test_the_fullest_quotas_show_and_a_button_has_the_rest(visit, writer):
    cluster = elsewhere(a_cluster, 2, 1, 1, "demo")
    elsewhere(services.objects_apply, cluster.pk, [build_quota(pods) for pods in range(7, 1, -1)])
    page = board(visit(reduced_motion="reduce").log_in())
    tags = page.locator(".workload-policies > span")
    others = [f"quota q{pods}: 2 of {pods} pods" for pods in range(3, 6)]
    expect(tags).to_have_text(["quota q2 would reach a limit: 2 of 2 pods", *others])
    assert find_layout_faults(page, (LAPTOP, PHONE)) + violations_in_both(page) == []
    page.get_by_role("button", name="+2 more").press("Enter")
    expect(tags).to_have_count(6)
    expect(page.get_by_role("button", name="Show fewer")).to_be_focused()
