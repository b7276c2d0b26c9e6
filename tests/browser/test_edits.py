"""Edits and their forecasts: on the production cluster, in the admin, and through the route that settles."""

import re

from playwright.sync_api import expect

from dashboard.board.inspector.node_edits import build_loss
from dashboard.board.inspector.selections import Selected
from scheduler import store
from scheduler.manifests.exports.export import cluster_objects
from scheduler.manifests.files.sources import Source
from scheduler.models import Cluster
from scheduler.services.loading.imports import DEMOS, cluster_import
from scheduler.services.trials.tries import try_change
from tests.browser import looks
from tests.browser.conftest import click_and_load, elsewhere
from tests.browser.drawer import PRODUCTION
from tests.browser.layout import find_layout_faults
from tests.browser.looks import WCAG
from tests.browser.pages import run_to_end
from tests.dashboard.board.edits.editing import import_objects
from tests.dashboard.board.edits.forecasting import finish_run
from tests.scheduler.playing import patch
from tests.what_if.manifests import ZONE, deployment, running, zoned_nodes

FORECAST = "#status-sentence"
NODE = "ip-10-0-4-155.ec2.internal"


def read_state(cluster):
    state = store.state_at(cluster.pk)
    return list(cluster_objects(cluster)), state.settings, state.now_us


def test_edits_tell_one_story_and_clear_restores_the_import(visit, writer, runner):
    cluster = elsewhere(cluster_import, "prod", [Source(PRODUCTION.name, PRODUCTION)]).cluster
    imported, visitor = elsewhere(read_state, cluster), visit().log_in()
    page = visitor.open(f"/c/prod/nodes/{NODE}/")
    header, heading = page.locator(".topbar"), page.locator("h1")

    page.get_by_role("button", name="Cordon").click()
    expect(page.locator(FORECAST)).to_contain_text("No pod would be affected.")
    visitor.open("/c/prod/problems/")
    expect(heading).to_contain_text("Every pod has a node")
    expect(page.locator(".problem", has_text="cordoned by edit 1")).to_be_visible()
    expect(page.locator("#problems-verdict")).to_contain_text("Simulated, with your 1 edit.")

    visitor.open("/c/prod/workloads/Deployment/shop/shipping/")
    page.get_by_role("textbox", name="Replicas").fill("12")
    page.get_by_role("button", name="Try").click()
    expect(page.locator(FORECAST)).to_contain_text("pods of shop/shipping would go to")
    assert elsewhere(read_state, cluster)[2] == imported[2]
    run_to_end(page)
    expect(page.locator(FORECAST)).to_contain_text("7 pods of shop/shipping went to")
    expect(page.locator(".banner:visible")).to_have_count(0)
    expect(page.locator(".replica-counts li")).to_have_text(["5 from the snapshot", "7 simulated"])
    expect(page.locator(f"[data-node='{NODE}'] .wall-facts")).to_contain_text("cordoned edit 1")
    assert find_layout_faults(page) == []
    assert looks.violations(page) == []
    click_and_load(header.get_by_text("2 edits"))
    expect(page.locator("#edits li")).to_contain_text(["14 Sep", "Cordon", "replicas 5 → 12"])

    click_and_load(page.get_by_role("link", name="Compare all"))
    expect(heading).to_contain_text("7 pods of shop/shipping")
    expect(page.locator(".result-edits li")).to_contain_text(["Cordon", "replicas"])
    click_and_load(header.get_by_text("2 edits"))
    click_and_load(page.get_by_role("button", name="Clear"))
    expect(page.locator("#edits")).to_contain_text("Change any boxed number.")
    assert elsewhere(read_state, cluster) == imported


def test_one_click_shows_what_a_fix_did_and_a_switch_plays_the_run_again_in_place(visit, writer, tmp_path):
    cluster = elsewhere(import_objects, tmp_path, [*zoned_nodes(), *running(deployment("web", 1), "a1")])
    fix = {"spec": {"replicas": 2, "template": {"spec": {"nodeSelector": {ZONE: "b"}}}}}
    elsewhere(patch, cluster, ("Deployment", "default", "web"), fix)
    elsewhere(finish_run, cluster)
    elsewhere(lambda: try_change(cluster, build_loss(store.state_at(cluster.pk), Selected("zone", "a")), writer))
    elsewhere(finish_run, cluster)
    visitor = visit().log_in()
    page = visitor.open("/c/test/")
    page.locator("#edit-entry-1").click()
    expect(page.locator("#result")).to_contain_text("None worse off, 1 better.")
    expect(page.locator("#status-sentence")).to_contain_text(
        "Edit 1: With it, default/web is never short, and ends with 2 of 2. Without it, it has 0 of 1 for 5m1s."
    )
    assert looks.violations_in_both(page) == []

    page.evaluate("document.body.dataset.kept = ''")
    switch = page.locator("#edit-switch-1")
    switch.press("Space")
    expect(switch).not_to_be_checked()
    expect(switch).to_be_focused()
    expect(page.locator("#edit-2 .edit-harm")).to_have_text("ok, with a warning")
    expect(page.locator("body")).to_have_attribute("data-kept", "")

    elsewhere(lambda: Cluster.objects.update(wanted="running"))  # which this tab has not heard of
    switch.click()
    expect(page.locator(".status-refusal")).to_contain_text("Pause first")
    expect(switch).not_to_be_checked()
    visitor.complaints[:] = [text for text in visitor.complaints if "409" not in text]


def test_a_result_follows_the_switch_that_turns_the_last_edit_off(visit, writer, tmp_path):
    cluster = elsewhere(import_objects, tmp_path, [*zoned_nodes(), *running(deployment("web", 1), "a1")])
    for replicas in (2, 4):
        elsewhere(patch, cluster, ("Deployment", "default", "web"), {"spec": {"replicas": replicas}})
        elsewhere(finish_run, cluster)
    page = visit().log_in().open("/c/test/")
    sentence = page.locator("#status-sentence")
    page.locator("#edit-switch-2").click()
    expect(page.locator("#edit-switch-2")).not_to_be_checked()
    page.locator("#edit-entry-2").click()
    expect(sentence).to_contain_text(re.compile("Edit 2: 2 .*would"))
    page.locator("#edit-switch-1").click()
    expect(sentence).to_contain_text(re.compile("Edit 2: 3 .*would"))


def test_the_admin_forecasts_a_bulk_action(visit, writer, runner):
    elsewhere(DEMOS["tour"])
    page = visit().log_in().open("/admin/scheduler/node/")
    page.locator("#action-toggle").check()
    page.locator("select[name=action]").select_option("cordon")
    click_and_load(page.locator("button[name=index]"))
    expect(page.locator("[data-forecast] .marker")).to_have_text("Leaves 10 Pending")
    assert looks.violations(page, WCAG) == []
    click_and_load(page.locator("#line-run"))
    expect(page.locator("#line-queues")).to_contain_text("Unschedulable 10")
