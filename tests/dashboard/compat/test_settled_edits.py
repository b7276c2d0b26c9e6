"""An edit with `?settle=1`, and the routes that end an edit and start, follow and cancel its run."""

# ruff: noqa: F811
import pytest
from dashboard.compat import settling
from django.contrib.auth.models import User
from scheduler.compat import settled_edits

from scheduler import services, store
from scheduler.engine.errors import Refused
from scheduler.engine.objects import merge_patch
from scheduler.manifests.export import cluster_objects
from scheduler.models import Pod
from scheduler.models.edit import Edit
from scheduler.selectors.problems import get_audit
from scheduler.services.resources.workloads import workloads_scale
from tests.dashboard.board.edits.editing import (
    DEPLOYMENT,
    PAGE,
    WEB,
    cluster,  # noqa: F401
    import_objects,
    list_actions,
    list_findings,
    list_messages,
    read_log,
)
from tests.diagnosis.finding_cases import CASES
from tests.scheduler.builders import a_node, a_pod
from tests.what_if.manifests import budget

pytestmark = [pytest.mark.django_db, pytest.mark.sqlite_only]


def settle(cluster, committed):
    settled_edits.settle_edit(cluster.pk, committed.last_seq)
    return read_log(cluster).outcome


def scale(browser, replicas, query="?settle=1"):
    return browser.post(f"{PAGE}scale/{query}", {"replicas": replicas}, follow=True)


@pytest.mark.slow
@pytest.mark.database
def test_an_edit_runs_to_one_result_and_one_undo_takes_all_of_it_back(cluster, browser):
    before = list(cluster_objects(cluster))
    assert not read_log(cluster).is_changed
    page = scale(browser, 5)
    assert page.context["heading"] == "`default/web` fits at **5 replicas**, with no new node."
    assert (list_messages(page), page.context["bar"].counts) == ([], [("simulated", 5, "simulated")])
    assert list_actions(cluster) == ["Scale from 0 to 5 default/web"]
    services.undo(cluster.pk)
    assert (list(cluster_objects(cluster)), list_actions(cluster)) == (before, [])
    assert not store.state_at(cluster.pk).settings.controllers
    services.redo(cluster.pk)
    assert read_log(cluster).outcome.verdict == "ok"


@pytest.mark.slow
def test_a_request_without_the_parameter_runs_nothing_and_the_pages_offer_the_run(cluster, browser):
    assert 'data-state="forecast"' in scale(browser, 9, query="").text
    assert (Pod.objects.count(), store.state_at(cluster.pk).settings.controllers) == (1, False)
    assert list_findings(cluster)["web"].cause.next_step.startswith("Run the simulation")
    page = browser.post("/c/test/edits/run/", follow=True)
    (message,) = list_messages(page)
    assert message.startswith("Scale from 0 to 9 default/web: default/web has 8 of 9 replicas ready.")
    assert 'data-state="forecast"' not in page.text
    assert read_log(cluster).total == 1


@pytest.mark.parametrize("case", ["no scheduler", "no controller", "webhook without pods"])
def test_an_unrelated_edit_does_not_fix_what_the_simulation_lacks_the_cause_of(tmp_path, case):
    objects, _, code, _ = CASES[case]
    cluster = import_objects(tmp_path, objects)
    for name in ("first", "second"):
        settle(cluster, services.objects_apply(cluster.pk, [a_node(name)]))
    assert code in [finding.cause.code for finding in get_audit(cluster).findings]
    state = store.state_at(cluster.pk)
    state.validate()
    assert (state.can_schedule, state.work.next_us()) == (False, None)


def test_a_run_that_is_too_large_is_unknown(cluster):
    assert settle(cluster, workloads_scale(cluster.pk, [WEB], 50_000)).verdict == "unknown"
    assert Pod.objects.count() == 1


def test_a_reported_refusal_ends_when_an_edit_removes_its_cause(tmp_path):
    quota = {"apiVersion": "v1", "kind": "ResourceQuota", "metadata": {"name": "q"}, "spec": {"hard": {"pods": "0"}}}
    message = 'pods "web-1" is forbidden: exceeded quota: q, requested: pods=1, used: pods=0, limited: pods=0'
    status = {"conditions": [{"type": "ReplicaFailure", "status": "True", "message": message}]}
    refused = merge_patch(DEPLOYMENT, {"spec": {"replicas": 1}, "status": status})
    cluster = import_objects(tmp_path, [a_node("a"), quota, refused])
    assert "web" in list_findings(cluster)
    settle(cluster, services.objects_delete(cluster.pk, [("ResourceQuota", "default", "q")]))
    assert list_findings(cluster) == {}


@pytest.mark.slow
def test_a_long_run_has_a_page_that_runs_or_cancels_it(cluster, browser, monkeypatch):
    monkeypatch.setattr(settling, "WAIT_SECONDS", -1)
    address = scale(browser, 5).request["PATH_INFO"]
    assert browser.get(f"{address}progress.json").json() == {"progress": "", "ended": False}
    browser.post(f"{address}cancel/")
    assert not read_log(cluster).is_changed
    page = browser.post(scale(browser, 4).request["PATH_INFO"], {"next": PAGE}, follow=True)
    assert page.context["workload"].ready == 4


def test_an_undo_ends_a_run_which_has_reported_its_progress(cluster, monkeypatch):
    simulate = settled_edits.simulate_edit

    def interrupt(before, edit, load, steps, report, stuck, is_drain):
        report("", 7, 0)
        services.undo(cluster.pk)
        return simulate(before, edit, load, steps, report, stuck)

    monkeypatch.setattr(settled_edits, "simulate_edit", interrupt)
    with pytest.raises(Refused):
        settle(cluster, workloads_scale(cluster.pk, [WEB], 5))
    assert (Edit.objects.get().progress, read_log(cluster).is_changed) == ("7 pods scheduled", False)


@pytest.mark.slow
def test_an_edit_on_the_board_runs_nothing(cluster, browser):
    def finish(committed):
        fields = {"last": committed.last_seq, "next": "/c/test/"}
        return list_messages(browser.post("/c/test/edits/finish/", fields, follow=True))[0]

    assert "saved as edit 1" in finish(services.nodes_cordon(cluster.pk, ["a"]))
    assert "saved as edit 2" in finish(workloads_scale(cluster.pk, [WEB], 5))
    assert Pod.objects.count() == 1


@pytest.mark.slow
def test_a_reader_can_neither_run_nor_cancel(cluster, browser):
    head = services.nodes_cordon(cluster.pk, ["a"]).last_seq
    browser.force_login(User.objects.create_user("reader"))
    paths = ("finish/", "run/", f"run/{head}/", f"run/{head}/cancel/")
    assert {browser.post(f"/c/test/edits/{path}").status_code for path in paths} == {403}


def test_an_outcome_says_what_has_happened(cluster):
    assert (
        settle(cluster, services.objects_apply(cluster.pk, [a_node("c", cpu="8")])).text
        == "1 Pending pod is scheduled."
    )
    settle(cluster, workloads_scale(cluster.pk, [WEB], 2))
    assert settle(cluster, services.objects_delete(cluster.pk, [WEB])).heading == "2 pods are deleted."
    services.objects_apply(cluster.pk, [a_pod("pinned", nodeSelector={"kubernetes.io/hostname": "a"})])
    outcome = settle(cluster, services.node_delete(cluster.pk, "a"))
    assert (outcome.verdict, outcome.heading) == ("fails", "`default/pinned` does not run.")


@pytest.mark.slow
def test_a_blocked_drain_is_a_warning_that_outlasts_the_list_of_edits(cluster, browser, monkeypatch):
    monkeypatch.setattr("scheduler.selectors.edits._LISTED", 1)
    services.objects_apply(cluster.pk, [budget("web", minAvailable=4)])
    settle(cluster, workloads_scale(cluster.pk, [WEB], 4))
    outcome = settle(cluster, services.nodes_drain(cluster.pk, ["a"], ignore_budgets=False))
    assert (outcome.verdict, Pod.objects.filter(node_name="a").count()) == ("fails", 2)
    settle(cluster, services.objects_apply(cluster.pk, [a_node("c")]))
    assert [edit.number for edit in read_log(cluster).warned] == [3]
    assert "After edit 3" in browser.get("/c/test/problems/").text
