"""A UnitedDeployment from the page to the nodes: planned, applied, reconciled step by step, rolled by partitions."""

import re
from typing import Any

import pytest
from playwright.sync_api import Page, expect

from scheduler import services
from scheduler.models.edit import Edit
from scheduler.services.loading.imports import rollout_create
from tests.browser.conftest import click_and_load, elsewhere
from tests.browser.layout import find_layout_faults
from tests.browser.looks import DESK, MOVING, TALL, too_wide, violations, violations_in_both
from tests.sampling import IS_FULL
from tests.scheduler.playing import finish_run, run

ADDRESS = "/c/rollout/uniteddeployments/shop/storefront/"


@pytest.fixture
def cluster(site: Any) -> Any:
    return elsewhere(rollout_create)


@pytest.fixture
def running(cluster: Any) -> Any:
    elsewhere(run, cluster.pk, 15)
    elsewhere(Edit.objects.all().delete)  # `run` advances the clock by commands, which count as edits
    return cluster


def replicas(page: Page) -> Any:
    return page.locator("#replicas input")


def press_try(page: Page) -> None:
    page.get_by_role("button", name="Try", exact=True).click()
    expect(page.locator("draft-bar")).to_be_hidden()


def press_when_loaded(page: Page, key: str) -> None:
    """A page can be read before its scripts listen to keys."""
    page.wait_for_load_state()
    page.keyboard.press(key)


def planned(page: Page, subset: str) -> Any:
    return page.locator(f"[data-subset={subset}] > .num")


def unfold(page: Page, *titles: str) -> None:
    page.wait_for_load_state()
    for title in titles:
        page.locator(".folds > details > summary", has_text=title).click()


@pytest.mark.parametrize(
    "query",
    [
        "?open=why,subsets,strategy,reconcile,pods,history,events,revisions,manifest,errors",
        "?replicas=13&image=web:2&partition.spot-pool=1&tab=history",
        "?replicas=-1&min.spot-pool=9",
        "?fail-update=elastic-pool&replicas=2&view=table&open=subsets",
    ],
)
def test_the_page_is_quiet_accessible_and_fits_a_phone(visit, running, query):
    page = visit(color_scheme="light").open(ADDRESS + query)
    assert find_layout_faults(page) == []
    page.set_viewport_size(TALL)  # so that the foot lies on no field
    in_both = IS_FULL or "image=" in query
    assert (violations_in_both(page) if in_both else violations(page, but="color-contrast")) == []
    assert too_wide(page, (390,)) == []


def test_what_is_typed_is_planned_at_once_and_nothing_is_written(visit, running):
    page = visit().open(f"{ADDRESS}?tab=why")
    expect(page.get_by_role("heading", level=1)).to_have_text("shop/storefront has 8 of 8 replicas ready.")
    seq = elsewhere(services.execute, running.pk).last_seq
    replicas(page).fill("13")
    expect(planned(page, "elastic-pool")).to_have_text("1 → 4")  # the next reconcile gives it 6, of which 4 fit
    expect(page.locator("#u-findings")).to_contain_text(re.compile("In subset elastic-pool, it needs .* cpu"))
    expect(page).to_have_url(re.compile(r"\?replicas=13&tab=why$"))
    click_and_load(page.locator("#u-split").get_by_role("link", name="1 → 6"))
    expect(page.get_by_role("group", name="elastic-pool: planned replicas")).to_contain_text("1 + 5")
    expect(planned(page, "elastic-pool")).to_have_text("1 → 4")
    assert elsewhere(services.execute, running.pk).last_seq == seq


def test_the_demo_fits_the_screen_and_works_by_keyboard_without_motion(visit, running, writer):
    page = visit(reduced_motion="reduce").log_in().open(ADDRESS)
    page.set_viewport_size(DESK)
    expect(page.locator(".placement-headline")).to_have_text("8 pods of storefront are on 5 nodes.")
    expect(page.locator(".placement-line[data-row]").first).to_be_in_viewport()
    unfold(page, "Why these nodes")  # closes it
    height = "document.documentElement.scrollHeight"
    assert page.evaluate(height) == DESK["height"]
    slider = page.get_by_role("slider", name="Replicas")
    slider.press("ArrowRight")
    expect(page.locator("[data-step=update]")).to_contain_text("elastic-pool 1 → 2")
    expect(slider).to_have_attribute("aria-valuetext", "9 replicas: default-pool 4, spot-pool 3, elastic-pool 2")
    expect(page.locator("#u-notes")).to_contain_text("would split 9 as 4, 3, 2")
    expect(page.locator("#live")).to_contain_text("replicas 8 → 9")
    assert (page.evaluate(height), page.evaluate(MOVING)) == (DESK["height"], [])
    page.get_by_label("Maximum of default-pool").press("Tab")
    expect(page.locator("#u-lane-default-pool")).to_be_focused()
    for key in ("ArrowDown", "ArrowDown", "ArrowRight"):
        page.keyboard.press(key)
    expect(page.locator(":focus")).to_contain_text("c-1")
    page.keyboard.press("ArrowLeft")
    page.keyboard.press("Enter")
    workload = page.get_by_role("region", name="Template and generated workload")
    expect(workload).to_be_focused()
    expect(workload).to_contain_text(re.compile("replicas: 2.*eu-west-1c", re.DOTALL))
    page.keyboard.press("Escape")  # discards the draft
    expect(workload).to_contain_text(re.compile("replicas: 1.*eu-west-1c", re.DOTALL))
    page.keyboard.press("Escape")
    expect(workload).to_have_count(0)
    expect(page.locator("#u-lane-elastic-pool")).to_be_focused()
    slider.press("ArrowRight")
    page.get_by_role("link", name="Next reconcile").press("Enter")
    expect(page.locator("#u-phase-read")).to_be_focused()
    page.locator("#u-lane-spot-pool").click()
    click_and_load(page.locator("#u-workload"))
    expect(page.locator("body")).to_contain_text("kind: CloneSet")


def test_an_open_form_outlasts_a_deletion_and_its_undo(visit, cluster, writer):
    visitor = visit().log_in()
    page = visitor.open(ADDRESS)
    page.locator("#u-edit a").click()
    page.locator("#edit-drawer [name=replicas]").fill("3")
    with page.expect_response(lambda response: ADDRESS in response.url and response.status == 404):
        elsewhere(services.objects_delete, cluster.pk, [("UnitedDeployment", "shop", "storefront")])
    elsewhere(services.cluster_reset, cluster.pk, cluster.seq)
    click_and_load(page.locator("#edit-drawer .button-primary"))
    expect(replicas(page)).to_have_value("3")
    visitor.complaints[:] = [text for text in visitor.complaints if "404" not in text]


def test_a_column_of_the_curve_is_planned(visit, running):
    page = visit().open(ADDRESS)
    page.locator("[data-replicas='5']").click()
    expect(replicas(page)).to_have_value("5")
    expect(page.locator("#u-plan")).to_contain_text("would be deleted")


def test_an_invalid_partition_is_explained_and_corrected_in_place(visit, running, writer):
    page = visit().log_in().open(ADDRESS)
    apply = page.get_by_role("button", name="Try", exact=True)
    field, error = page.get_by_label("Partition of spot-pool"), page.locator(".draft-headline[data-bad]")
    expect(field).to_be_hidden()
    page.get_by_role("button", name="Set partitions").press("Enter")
    expect(page.get_by_label("Partition of default-pool")).to_be_focused()
    field.fill("1.2")
    field.press("ArrowLeft")
    expect(error).to_contain_text("partition of spot-pool: Use a whole number")
    expect(page.locator("#u-notes")).to_contain_text("invalid")
    expect(field).to_have_attribute("aria-invalid", "true")
    expect(apply).to_be_disabled()
    page.keyboard.press("Backspace")  # the flow was rendered again, and the caret has stayed
    expect(apply).to_be_enabled()
    expect(field).to_have_value("12")
    expect(error).to_be_hidden()
    expect(field).not_to_have_attribute("aria-invalid", "true")


def test_a_new_edit_does_not_scroll_the_page(visit, running, writer):
    page = visit().log_in().open(ADDRESS)
    page.evaluate("document.querySelector('main').style.minHeight = '200vh'")
    replicas(page).fill("3")
    press_try(page)
    expect(page.locator("#edits")).to_contain_text("→ 3")
    assert page.evaluate("[scrollY, document.documentElement.scrollHeight > innerHeight]") == [0, True]


def test_a_plan_is_applied_and_reconciled_step_by_step(visit, cluster, writer):
    page = visit().log_in().open(ADDRESS)
    expect(page.get_by_role("button", name="Try", exact=True)).to_be_hidden()
    replicas(page).fill("3")
    expect(planned(page, "default-pool")).to_have_text("3")
    press_try(page)
    expect(page.locator("#status-sentence")).to_contain_text("5 pods of shop/storefront")
    for _ in range(2):
        elsewhere(services.controllers_step, cluster.pk)
    click_and_load(page.locator(".ud-lanes").get_by_role("link", name="Pending"))
    expect(page.locator("main td.name").get_by_role("link", name="storefront-default-pool")).to_have_count(3)


def test_a_new_image_rolls_by_partitions_from_the_page_to_the_nodes(visit, running, writer):
    page = visit().log_in().open(ADDRESS)
    image = page.get_by_label("Image", exact=True)
    image.fill("123456789012.dkr.ecr.eu-west-1.amazonaws.com/shop/storefront:2.0")
    image.blur()
    page.wait_for_function("(field) => field.scrollLeft > 0", arg=image.element_handle())  # the tag is in view
    image.fill("shop/storefront:2.0")
    page.get_by_label("Partition of default-pool", exact=True).fill("3")
    expect(page.locator("#u-plan")).to_contain_text("its revision differs, partition 0 → 3")
    press_try(page)
    expect(page.locator("#status-sentence")).to_contain_text("short for 32s, with only 5 of 8 replicas ready for 1s")
    expect(page.locator("#status-note")).to_contain_text("would be replaced")
    elsewhere(finish_run, running)
    expect(page.locator("#u-facts")).to_contain_text("5 of 8 pods updated")
    expect(page.locator("#u-sentence")).to_contain_text("8 of 8 replicas ready")
    expect(page.locator(".placement-ticks")).to_contain_text("old template")
    old = page.locator(".ud-lanes .pod-bar > :first-child > [data-state=old]")
    expect(old).to_have_count(3)
    expect(page.locator(".ud-why")).to_contain_text("3 held back by the partition")
    page.get_by_label("Partition of default-pool", exact=True).fill("")
    press_try(page)
    elsewhere(finish_run, running)
    expect(old).to_have_count(0)
    unfold(page, "History")
    history = page.get_by_role("region", name="History of storefront")
    history.get_by_role("button", name="default-pool: 4 new").click()
    expect(history.locator(".lanes-row")).to_have_count(11)
    history.get_by_role("button", name="storefront: image").click()
    expect(page.locator("#u-due")).to_contain_text("at event")
    expect(history.locator("[aria-current]")).to_contain_text("storefront: image")
    page.locator("#u-phases").click()
    page.locator("#u-phase-update").click()
    expect(page.get_by_role("region", name="Phase update")).to_contain_text("its revision differs")
    page.locator("#u-phase-status").click()
    expect(page.get_by_role("region", name="Phase status")).to_contain_text("updatedRevision")
    press_when_loaded(page, "End")
    page.locator("body:has(#u-due:not(:has-text('at event')))").wait_for()
    where = page.get_by_role("region", name="Table of pod placement")
    where.get_by_role("link", name="b-1").first.click()
    expect(page.get_by_role("heading", level=1)).to_contain_text("b-1")


def test_saving_the_first_one_leads_to_its_page(visit, cluster, writer):
    elsewhere(services.objects_delete, cluster.pk, [("UnitedDeployment", "shop", "storefront")])
    page = visit().log_in().open("/c/rollout/uniteddeployments/?lone=1")
    page.locator(".verdict-bar").get_by_text("Add").click()
    page.locator("#edit-drawer .button-primary").click()
    expect(page.get_by_role("heading", level=1)).to_contain_text("/united-1")


def test_an_address_opens_as_the_draft_and_the_picture_follows_a_rule_that_stays_still(visit, running, writer):
    page = visit().log_in().open(f"{ADDRESS}?critical=soon")
    expect(page.locator("draft-bar")).to_contain_text("Adaptive timeout: Use a whole number")
    page.get_by_role("button", name="Discard").click()
    expect(page.get_by_label("Adaptive timeout")).to_have_value("30")
    expect(page).to_have_url(re.compile(f"{ADDRESS}$"))
    box, renders = page.get_by_role("textbox", name="Maximum of spot-pool"), []
    place = box.bounding_box()
    page.on("request", lambda request: "?max.spot-pool" in request.url and renders.append(request))
    box.focus()
    keys = ["ArrowUp", "ArrowDown"] * 4 + ["ArrowDown"] * 2  # at once, however busy the machine is
    box.evaluate("(box, keys) => keys.forEach((key) => box.dispatchEvent(new KeyboardEvent('keydown', { key })))", keys)
    expect(planned(page, "spot-pool")).to_have_text("3 → 1")
    expect(box).to_be_focused()
    assert box.bounding_box() == place
    assert len(renders) == 1
    box.press("Enter")
    expect(page.locator("draft-bar")).to_be_hidden()
    expect(page.locator("edit-list")).to_contain_text("storefront: maximum of spot-pool 3 → 1")
