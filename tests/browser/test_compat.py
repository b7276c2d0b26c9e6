"""Pages that a release offered, and to which no page links any more."""

from playwright.sync_api import expect

from scheduler.services import nodes_cordon
from tests.browser.conftest import elsewhere
from tests.browser.layout import find_layout_faults
from tests.browser.looks import violations
from tests.scheduler.builders import a_cluster


def test_the_page_of_a_long_run_settles_its_edit(visit, writer):
    head = elsewhere(nodes_cordon, elsewhere(a_cluster, 2, 0, 0, "test").pk, ["node-1"]).last_seq
    page = visit().log_in().open(f"/c/test/edits/run/{head}/")
    expect(page.locator("[data-message]")).to_contain_text("No running pod moves.")


def test_the_form_of_a_node_is_accessible_and_fits_a_phone(visit, writer):
    elsewhere(a_cluster, 1, 0, 0, "test")
    page = visit().log_in().open("/c/test/nodes/node-0/edit/")
    assert violations(page, but="target-size", skips_frame=True) == find_layout_faults(page) == []
    page.set_viewport_size({"width": 390, "height": 844})
    assert page.evaluate("document.documentElement.scrollWidth") == 390
