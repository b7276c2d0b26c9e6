"""The cause of a Pending pod says if the pod is older than its template."""

import pytest

from scheduler import services, store
from scheduler.analysis.causes.known_conflicts import recall_conflict
from scheduler.engine.objects import merge_patch
from scheduler.services.edits.switches import edit_switch
from tests.dashboard.board.edits.editing import import_objects, list_findings
from tests.dashboard.board.edits.forecasting import finish_run, run_edit
from tests.what_if.rivals import build_rivals

pytestmark = [pytest.mark.django_db, pytest.mark.sqlite_only]

KEPT = "The pod still has the old template, and its StatefulSet does not replace it while it is Pending."


def change_graph(cluster, spec, kind="StatefulSet"):
    patch = {"spec": {"template": {"spec": spec}}}
    return services.objects_change(cluster.pk, [(kind, "default", "graph")], lambda old: merge_patch(old, patch))


def read_conflict(cluster):
    state = store.state_at(cluster.pk)
    return recall_conflict(state, state.pods["default/graph-0"])


def test_the_result_and_the_diagnosis_say_that_the_blamed_rule_is_of_the_old_template(tmp_path):
    cluster = import_objects(tmp_path, build_rivals())
    cause = read_conflict(cluster).text
    assert cause.startswith("Its anti-affinity")
    outcome = run_edit(cluster, change_graph(cluster, {"affinity": None}))
    assert (outcome.verdict, KEPT in outcome.text) == ("fails", True)
    assert list_findings(cluster)["graph"].cause.text == f"{KEPT} {cause}"


@pytest.mark.parametrize(
    ("kind", "fields", "hold"),
    [
        ("StatefulSet", {"updateStrategy": {"type": "OnDelete"}}, ", and its StatefulSet has the OnDelete strategy"),
        ("StatefulSet", {"podManagementPolicy": "Parallel"}, ""),
        ("Deployment", {"paused": True}, ", and its Deployment is paused"),
        ("Deployment", {}, ""),
    ],
)
def test_the_cause_says_so_before_the_controller_has_seen_the_edit(tmp_path, kind, fields, hold):
    cluster = import_objects(tmp_path, build_rivals(kind, fields))
    change_graph(cluster, {"affinity": None}, kind)
    assert read_conflict(cluster).old_template == f"The pod still has the old template{hold}."


@pytest.mark.slow
def test_a_pod_that_only_needs_deleting_is_called_old_once(tmp_path):
    cluster = import_objects(tmp_path, build_rivals())
    change_graph(cluster, {"nodeSelector": None})
    finish_run(cluster)
    cause = list_findings(cluster)["graph"].cause
    assert cause.code == "stale-revision"
    assert not any("old template" in link.text for link in cause.chain)


@pytest.mark.slow
def test_the_pod_is_old_only_while_the_edit_is_on(tmp_path):
    cluster = import_objects(tmp_path, build_rivals())
    change_graph(cluster, {"affinity": None})
    for is_on in (False, True):
        edit_switch(cluster.pk, 1, on=is_on)
        assert read_conflict(cluster).old_template == (KEPT if is_on else "")
