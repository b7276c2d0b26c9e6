"""Cordon, scale, Compare and Reset on the production cluster."""

from playwright.sync_api import expect

from dashboard.common import edits
from scheduler import store
from scheduler.manifests.export import cluster_objects
from scheduler.manifests.sources import Source
from scheduler.services.imports import cluster_import
from tests.browser import looks
from tests.browser.conftest import click_and_load, elsewhere
from tests.browser.test_drawer import PRODUCTION

NODE = "ip-10-0-4-155.ec2.internal"


def read_state(cluster):
    state = store.state_at(cluster.pk)
    return list(cluster_objects(cluster)), state.settings, state.now_us


def test_edits_tell_one_story_and_reset_restores_the_import(visit, writer, monkeypatch):
    cluster = elsewhere(cluster_import, "prod", [Source(PRODUCTION.name, PRODUCTION)]).cluster
    imported, visitor = elsewhere(read_state, cluster), visit().log_in()
    page = visitor.open(f"/c/prod/nodes/{NODE}/")
    header, message, heading = page.locator(".topbar"), page.locator("[data-message]"), page.locator("h1")

    page.get_by_role("button", name="Cordon").click()
    expect(message).to_contain_text(f"Cordon {NODE}: No running pod moves.")
    visitor.open("/c/prod/problems/")
    expect(heading).to_contain_text("No problems")
    expect(page.locator(".problem", has_text="cordoned by edit 1").locator(".cause-source")).to_have_text("simulated")

    monkeypatch.setattr(edits, "WAIT_SECONDS", -1)  # through the page of a long run
    visitor.open("/c/prod/workloads/Deployment/shop/shipping/")
    page.get_by_role("spinbutton", name="Replicas").fill("12")
    page.get_by_role("button", name="Scale").click()
    expect(heading).to_have_text("shop/shipping fits at 12 replicas, with no new node.")
    expect(page.locator(".banner:visible")).to_have_count(0)
    expect(page.locator(".replica-counts li")).to_have_text(["5 from the snapshot", "7 simulated"])
    expect(page.locator(f"[data-node='{NODE}'] .map-tile-note")).to_have_text("cordoned (edit 1)")
    expect(header.locator("connection-chip")).to_contain_text("Paused")
    header.get_by_text("2 edits").click()
    expect(header.get_by_role("listitem")).to_contain_text(["14 Sep", "Cordon", "Scale from 5 to 12"])
    assert looks.violations(page) == []

    click_and_load(header.get_by_role("link", name="Compare"))
    expect(heading).to_contain_text("shop/shipping is scaled from 5 to 12")
    expect(heading).to_contain_text("cordoned")
    header.get_by_text("2 edits").click()
    click_and_load(header.get_by_role("button", name="Reset"))
    expect(heading).to_contain_text("No problems")
    expect(header.locator(".edit-chip")).to_contain_text("0 edits")
    assert elsewhere(read_state, cluster) == imported
    click_and_load(message.get_by_role("button", name="Undo"))
    expect(header).to_contain_text("+ 2 edits")
