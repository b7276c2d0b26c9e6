"""The status line in a browser: its height, its disclosure, a long sentence, a refusal, and Step in the admin."""

from urllib.parse import urlsplit

from playwright.sync_api import expect

from scheduler import services
from tests.browser import looks
from tests.browser.conftest import click_and_load, elsewhere
from tests.browser.looks import WCAG
from tests.browser.pages import run_to_end
from tests.scheduler.builders import a_cluster, a_pod

LONG_NAME = "a-pod-whose-name-is-far-too-long-for-one-line-" * 4 + "end"
# On a slow machine, the panels would stop waiting for the status line.
BE_PATIENT = "() => { const wait = setTimeout; window.setTimeout = (act, ms) => wait(act, ms === 800 ? 60000 : ms); }"
IS_UNCOVERED = """(element) => {
  const { x, y, width, height } = element.getBoundingClientRect();
  return [x + 1, x + width - 1].every((left) => element.contains(document.elementFromPoint(left, y + height / 2)));
}"""


def test_a_long_sentence_and_a_refusal_leave_the_marker_in_sight(visit, writer, runner):
    cluster = elsewhere(a_cluster, 2, 1, 0, "test")
    visitor = visit().log_in()
    line = visitor.open("/c/test/nodes/").locator("status-line")
    expect(line.locator("#status")).to_be_hidden()
    elsewhere(services.object_create, cluster.pk, a_pod("huge", cpu="900") | {"metadata": {"name": LONG_NAME}})
    marker, page = line.locator(".marker"), visitor.page
    expect(marker).to_have_text("Leaves 1 Pending")
    assert line.bounding_box()["height"] == 36
    visitor.open("/c/test/")
    assert line.bounding_box()["height"] == 56
    marker.click()
    expect(page.locator("#status-details")).to_contain_text(LONG_NAME)
    assert line.bounding_box()["height"] == 56
    assert looks.violations_in_both(page) == []
    page.locator("#status-toggle").press("Escape")
    expect(page.locator("#status-details")).to_be_hidden()

    page.route("**/commands/", lambda route: route.fulfill(json={"ok": False, "error": "Not now."}))
    page.keyboard.press("s")
    expect(line.locator(".status-refusal")).to_have_text("Not now.")
    page.unroute("**/commands/")
    for width in (390, 1440):
        page.set_viewport_size({"width": width, "height": 900})
        assert marker.evaluate(IS_UNCOVERED)
    line.get_by_role("button", name="Close this note").click()
    for width in (390, 1440):
        page.set_viewport_size({"width": width, "height": 900})
        assert marker.evaluate(IS_UNCOVERED)
        expect(line.locator(".status-actions > :visible")).to_have_count(1 if width == 390 else 2)

    run_to_end(page)
    expect(page.locator(".edit-chip .marker")).to_have_text("Leaves 1 Pending")
    for name in ("Step", "Run"):
        expect(page.locator(".topbar").get_by_role("button", name=name, exact=True)).to_be_disabled()


def test_a_small_board_needs_one_request_for_an_edit_with_its_forecast(visit, writer, monkeypatch):
    monkeypatch.setattr("dashboard.edits.forecast_progress._SHORT_SECONDS", 60)
    cluster = elsewhere(a_cluster, 2, 0, 0, "test")
    page, paths = visit().log_in().open("/c/test/"), []
    expect(page.locator("run-lanes")).to_have_attribute("aria-busy", "false")
    page.wait_for_load_state("networkidle")
    page.evaluate(BE_PATIENT)
    page.on("request", lambda request: paths.append(urlsplit(request.url).path))
    elsewhere(services.object_create, cluster.pk, a_pod("late"))
    expect(page.locator("#status-sentence")).to_contain_text("default/late would go to node-")
    expect(page.locator("#edit-menu .edit-outcome")).to_contain_text("default/late would go to node-")
    expect(page.locator("node-rows")).to_contain_text("Forecast")
    assert [path for path in paths if path.startswith("/c/") and "run.json" not in path] == ["/c/test/status/"]


def test_the_admin_steps_and_runs_without_being_left(visit, writer, runner):
    cluster = elsewhere(a_cluster, 2, 2, 0, "test")
    elsewhere(services.object_create, cluster.pk, a_pod("late"))
    visitor = visit().log_in()
    page = visitor.open("/admin/scheduler/pod/")
    sentence, pending = page.locator("#status-sentence"), page.locator("#result_list td", has_text="Pending")
    expect(sentence).to_contain_text("test has 3 Pending pods. default/late would go to node-")
    page.locator("#status-toggle").click()
    expect(page.locator("#status-more").get_by_role("button", name="Undo")).to_be_visible()
    assert looks.violations(page, WCAG) == []
    click_and_load(page.locator("#status-step"))
    expect(sentence).to_contain_text("test has 2 Pending pods. default/web-0 goes to node-")
    expect(pending).to_have_count(2)
    expect(page.locator("#status-step")).to_be_focused()

    visitor.open("/admin/scheduler/node/add/")
    page.locator("#id_name").fill("typed")
    page.locator("#status-run").click()
    expect(sentence).to_have_text("test has no Pending pods. The run has ended.")
    expect(page.locator("#status-step")).to_be_disabled()
    expect(page.locator("#id_name")).to_have_value("typed")
