"""Try makes one ordinary edit: what it changes, where, for whom, and when it refuses."""

import json
import re

import pytest
from django.contrib.auth.models import Permission

from scheduler import services, store
from scheduler.engine.objects import merge_patch
from scheduler.engine.settings import Settings
from scheduler.models import Cluster
from scheduler.models.edit import Edit
from scheduler.models.mirror import Mirror
from scheduler.selectors.problems import load_diagnosis
from scheduler.services.analyses import what_if
from scheduler.services.edits.edit_wording import describe_edit
from scheduler.services.edits.purposes import describe_assumptions, read_purpose
from scheduler.services.edits.undo import undo
from scheduler.services.loading.imports import DEMOS
from scheduler.services.resources.objects import manifest_of
from scheduler.what_if.question import Question
from tests.dashboard.board.drafting import fetch_preview, list_offered_fixes, name_weights, send_draft
from tests.dashboard.board.edits.forecasting import finish_run, forecast_last, get_last_edit, read_played_heading
from tests.dashboard.board.frames.fetching import fetch_status
from tests.dashboard.board.status.status_line import read_sentence
from tests.dashboard.roles import create_user, log_in
from tests.dashboard.uniteddeployments.united_page import try_texts
from tests.dashboard.what_if.pages import PAGE, answer, read_heading
from tests.scheduler.what_if_tasks import run_waiting_tasks
from tests.what_if.manifests import budget, deployment, node, pod, running, workload, zoned_nodes

pytestmark = [pytest.mark.django_db, pytest.mark.sqlite_only]
SECRET = [{"name": "TOKEN", "value": "hunter2"}]


@pytest.fixture
def cordoned():
    return create_shop(node("n1") | {"spec": {"unschedulable": True}}, pod("report"))


def create_shop(*objects, **settings):
    return services.cluster_create("shop", list(objects), settings=Settings(**settings))


def with_secret(manifest):
    spec = manifest["spec"]["template"]["spec"] if "template" in manifest["spec"] else manifest["spec"]
    spec["containers"][0]["env"] = SECRET
    return manifest


def read_fixes(client, cluster):
    cluster.refresh_from_db()
    return client.get(f"/c/shop/problems/{load_diagnosis(cluster).findings[0].id}/fix/").text


def find_try_url(client, cluster):
    return f"{PAGE}fix/try/?{list_offered_fixes(read_fixes(client, cluster))[0]}"


def find_pod_fix(client, cluster, name, kind):
    fixes = client.get(f"/c/shop/pods/default/{name}/fixes.json").json()
    fix = next(fix for fix in fixes["fixes"] if fix["title"].startswith(kind))
    return f"{PAGE}fix/try/?event={fixes['seq']}&pod=default/{name}&fix={fix['id']}"


def try_question(client, **fields):
    return client.post(f"{PAGE}{answer(client, seeds='1', **fields).pk}/try/")


def list_targets(cluster):
    return [target.owner for target in read_purpose(get_last_edit(cluster)).targets]


def read_status(client, cluster):
    return read_sentence(fetch_status(client, cluster.name))


def test_a_fix_is_one_edit_that_changes_no_setting_and_names_its_pod(cordoned, operator):
    settings = store.state_at(cordoned.pk).settings
    assert operator.post(find_try_url(operator, cordoned)).url == "/c/shop/"
    edit = Edit.objects.get()
    assert (Cluster.objects.count(), store.state_at(cordoned.pk).settings) == (1, settings)
    assert describe_edit(cordoned, edit).title == "Uncordon n1"
    assert forecast_last(cordoned).outcome.heading == "`default/report` would go to `n1`."
    assert list_targets(cordoned) == [("Pod", "default", "report")]
    finish_run(cordoned)
    assert read_status(operator, cordoned) == "Tried “Uncordon n1”. default/report went to n1."
    assert describe_assumptions(edit, "fails") == ""
    assert services.cluster_branch(cordoned.pk).edits.get().purpose == edit.purpose


def test_another_edit_has_no_purpose(cordoned):
    services.nodes_cordon(cordoned.pk, ["n1"], cordoned=False)
    edit = Edit.objects.get()
    assert (read_purpose(edit).targets, describe_assumptions(edit, "ok")) == ((), "")


def test_a_replaced_pod_counts_by_its_workload(operator):
    cluster = create_shop(node("n1"), deployment("web", 1, "5"))
    finish_run(cluster)
    (waiting,) = store.state_at(cluster.pk).pods.values()
    operator.post(find_pod_fix(operator, cluster, waiting.name, "Reduce"))
    finish_run(cluster)
    assert list_targets(cluster) == [("Deployment", "default", "web")]
    assert read_status(operator, cluster).endswith("”. 1 pod of default/web went to n1.")


def test_a_recreated_pod_that_would_get_a_node_anyway_is_not_said_to_wait(operator):
    cluster = create_shop(node("n1"), pod("short", "n1", cpu="3"), pod("big", cpu="3"))
    url = find_pod_fix(operator, cluster, "big", "Reduce")
    services.objects_delete(cluster.pk, [("Pod", "default", "short")])
    operator.post(url)
    assert forecast_last(cluster).outcome.heading == "No workload would gain or lose a pod."


@pytest.mark.slow
def test_a_pod_that_a_fix_moves_is_not_said_to_be_deleted(operator):
    web = running(deployment("web", 2, "1500m"), "n1", "n2")
    cluster = create_shop(node("n1"), node("n2"), *web, pod("big", cpu="3"))
    operator.post(find_pod_fix(operator, cluster, "big", "Move"))
    forecast = forecast_last(cluster).outcome
    assert re.fullmatch(r"`default/big` would go to `n\d`\.", forecast.heading)
    assert "would be replaced" in forecast.details


def test_a_fix_whose_objects_have_changed_is_refused_until_undo(cordoned, operator):
    url = find_try_url(operator, cordoned)
    operator.post(url)
    again = operator.post(url)
    assert (again.status_code, read_heading(again)) == (409, "Node n1 changed after this result, so it was not tried.")
    assert 'href="/c/shop/problems/">Ask again' in again.text
    fix = url.partition("?")[2]
    for refusal in (fetch_preview(operator, cordoned, fix=fix), send_draft(operator, cordoned, fix=fix).json()):
        assert refusal["error"] == read_heading(again)
    assert Edit.objects.count() == 1
    undo(cordoned.pk)
    head = services.objects_apply(cordoned.pk, [pod("unrelated")]).last_seq
    assert send_draft(operator, cordoned, fix=fix).json()["ok"]
    assert (get_last_edit(cordoned).first_seq, "default/unrelated" in store.state_at(cordoned.pk).pods) == (
        head + 1,
        True,
    )


@pytest.mark.sweep
@pytest.mark.parametrize("query", ["", "finding=x&remedy=y", "pod=%00", "placement=a/b/c", "placement=//", "event=999"])
def test_a_fix_that_does_not_exist_changes_nothing(cordoned, operator, query):
    assert operator.post(f"{PAGE}fix/try/?{query}").status_code in (404, 409)
    assert send_draft(operator, cordoned, fix=query).status_code == 409
    assert not Edit.objects.exists()


def test_a_fix_in_the_past_replaces_the_run_unless_the_cluster_is_running(cordoned, operator):
    url, at = find_try_url(operator, cordoned), cordoned.seq
    services.objects_apply(cordoned.pk, [pod("later")])
    cordoned.refresh_from_db()
    Cluster.objects.update(wanted="running")
    assert operator.post(url, {"rewind": f"{at}-{cordoned.seq}"}).status_code == 409
    Cluster.objects.update(wanted="paused")
    operator.post(url, {"rewind": f"{at}-{cordoned.seq}"})
    edit = get_last_edit(cordoned)
    assert (edit.replaced_seq, edit.purpose["fixed"]) == (cordoned.seq, ["Pod", "default", "report"])


def test_a_mirror_gets_a_branch_with_an_ordinary_edit(cordoned, operator):
    Mirror.objects.create(cluster=cordoned, context="prod")
    seq = cordoned.seq
    fix = list_offered_fixes(read_fixes(operator, cordoned))[0]
    preview = fetch_preview(operator, cordoned, fix=fix)
    assert send_draft(operator, cordoned, fix=fix).json()["address"] == "/c/shop-try/"
    assert (preview["branches"], preview["sentence"]) == (True, "`default/report` would go to `n1`.")
    branch = cordoned.branches.get()
    assert (branch.applied_fix, Cluster.objects.get(name="shop").seq) == ("", seq)
    assert forecast_last(branch).outcome.heading == "`default/report` would go to `n1`."


def test_a_viewer_can_preview_but_not_try(cordoned, operator):
    viewer = log_in(create_user("vera", "viewer"))
    fix = list_offered_fixes(read_fixes(viewer, cordoned))[0]
    assert fetch_preview(viewer, cordoned, fix=fix)["sentence"] == "`default/report` would go to `n1`."
    assert send_draft(viewer, cordoned, fix=fix).status_code == 403
    assert viewer.post(find_try_url(operator, cordoned)).status_code == 403


def test_a_masked_user_keeps_the_values_and_does_not_see_them(operator):
    cluster = create_shop(node("n1"), with_secret(pod("big", cpu="5")))
    board = operator.post(find_pod_fix(operator, cluster, "big", "Reduce"), follow=True)
    assert manifest_of(cluster.pk, ("Pod", "default", "big"))["spec"]["containers"][0]["env"] == SECRET
    assert "hunter2" not in board.text + json.dumps(Edit.objects.get().purpose)


def test_a_release_keeps_the_values_and_the_fields_that_it_does_not_name(operator):
    web = with_secret(deployment("web", 1))
    release = json.dumps(web | {"spec": web["spec"] | {"replicas": 2}})
    cluster = create_shop(node("n1"), web | {"spec": web["spec"] | {"progressDeadlineSeconds": 77}})
    assert try_question(operator, kind="apply", manifest=release).url == "/c/shop/"
    spec = manifest_of(cluster.pk, ("Deployment", "default", "web"))["spec"]
    assert (spec["replicas"], spec["progressDeadlineSeconds"]) == (2, 77)
    assert spec["template"]["spec"]["containers"][0]["env"] == SECRET


def test_a_release_with_a_masked_value_is_refused(cluster, operator):
    release = json.dumps(with_secret(deployment("api", 1))).replace("hunter2", "<masked>")
    refusal = try_question(operator, kind="apply", manifest=release)
    assert read_heading(refusal) == "This would write <masked> to Deployment default/api, so it was not tried."
    assert ("Ask again" in refusal.text, Edit.objects.exists()) == (True, False)


def test_a_refused_try_leaves_no_branch_of_a_mirror(cluster):
    Mirror.objects.create(cluster=cluster)
    user = create_user("carl", "viewer")
    user.user_permissions.set(Permission.objects.filter(codename__in=("change_cluster", "add_cluster")))
    refusal = try_question(log_in(user), kind="drain", selector="a1")
    assert "scheduler.delete_pod" in read_heading(refusal)
    assert Cluster.objects.count() == 1


def test_a_what_if_brings_none_of_its_assumptions(operator):
    cluster = create_shop(*zoned_nodes(), *running(deployment("web", 2), "a1", "b1"), grace_periods=True)
    settings = store.state_at(cluster.pk).settings
    try_question(operator, kind="drain", selector="a1")
    state, edit = store.state_at(cluster.pk), Edit.objects.get()
    assert (state.settings, describe_edit(cluster, edit).title) == (settings, "Drain a1")
    assert [found.node_name for found in state.pods.values() if found.is_terminating] == ["a1"]
    assert describe_assumptions(edit, "ok") == ""
    assert describe_assumptions(edit, "fails") == "The what-if said “ok”."


def test_only_an_earlier_releases_scale_down_has_assumed_that_pods_stop_at_once(operator):
    create_shop(*zoned_nodes(), *running(deployment("web", 2), "a1", "b1"), grace_periods=True)
    try_question(operator, kind="scale-down")
    edit = Edit.objects.get()
    assert describe_assumptions(edit, "fails") == "The what-if said “ok”."
    edit.purpose["assumptions"] = ["pods-stop-at-once"]
    assert describe_assumptions(edit, "fails") == "The what-if said “ok”; it assumed that deleted pods stop at once."


def test_a_verdict_that_differs_names_only_the_assumption_that_set_it(operator):
    web = running(deployment("web", 3, "3"), "a1", "b1", "c1")
    cluster = create_shop(*zoned_nodes(), *web, budget("web", maxUnavailable=1), grace_periods=True)
    try_question(operator, kind="outage", selector="a1", within_budget="on")
    verdict = forecast_last(cluster).outcome.verdict
    assert describe_assumptions(Edit.objects.get(), verdict) == (
        "The what-if said “ok”; it assumed that a workload may stay degraded within its disruption budget."
    )
    finish_run(cluster)
    assert list_targets(cluster) == [("Deployment", "default", "web")]
    assert read_status(operator, cluster) == "Tried “Lose a1”. default/web ended with 2 of 3 replicas ready."


def test_an_upgrade_stops_at_a_later_drain_that_is_blocked(operator):
    guarded = [*running(deployment("db", 1), "b1"), budget("db", minAvailable=1)]
    cluster = create_shop(*zoned_nodes(), *running(deployment("web", 1), "a1"), *guarded, grace_periods=True)
    try_question(operator, kind="drain", selector="a1, b1", surge="1")
    assert forecast_last(cluster).outcome.verdict == "fails"
    finish_run(cluster)
    nodes = {found.name for found in store.state_at(cluster.pk).objects("Node")}
    assert nodes == {"a1-new-1", "b1", "b1-new-1", "c1"}


def test_a_case_includes_the_fix_that_it_was_asked_with(operator):
    database = running(workload("StatefulSet", "db", 1), "a1")
    cluster = create_shop(*zoned_nodes(), *database, grace_periods=True)
    job = what_if.start_job(cluster, Question("outage", nodes=("a1",), seeds=1, out_of_service=True))
    run_waiting_tasks(job.pk)
    operator.post(f"{PAGE}{job.pk}/try/")
    state = store.state_at(cluster.pk)
    assert [(step.at_us - state.now_us) // 1_000_000 for _, step in state.agenda.steps()] == [300]
    finish_run(cluster)
    assert list_targets(cluster) == [("StatefulSet", "default", "db")]
    assert read_status(operator, cluster) == f"Tried “Lose a1”. {read_played_heading(cluster)}"


def test_a_release_is_applied_at_once_without_its_completed_hook(cluster, operator):
    hook = workload("Job", "migrate")
    hook["metadata"]["annotations"] = {"helm.sh/hook": "pre-install,pre-upgrade"}
    manifest = f"{json.dumps(hook)}\n---\n{json.dumps(deployment('api', 2))}"
    try_question(operator, kind="apply", manifest=manifest, tool="helm3")
    state = store.state_at(cluster.pk)
    assert (list(state.objects("Job")), len(state.agenda)) == ([], 0)
    assert forecast_last(cluster).outcome.heading == "2 pods of `default/api` would go to 2 nodes."


def test_a_result_that_changes_nothing_has_no_try(cluster, operator):
    job = answer(operator, kind="scale-up", like="a1", seeds="1")
    assert ">Try<" not in operator.get(f"{PAGE}{job.pk}/").text
    for fields in ({}, {"fix": "9"}, {"fix": "x"}, {"profile": "x"}):
        assert operator.post(f"{PAGE}{job.pk}/try/", fields).status_code == 409
    assert not Edit.objects.exists()


def test_weights_are_tried_just_before_the_cycle_and_the_same_ones_are_refused(operator):
    cluster = create_shop(*zoned_nodes(), pod("new"))
    services.cycle_step(cluster.pk)

    def try_weight(weight):
        return send_draft(operator, cluster, texts=name_weights({"NodeResourcesFit": weight}), cycle=1)

    assert (try_weight(1).status_code, Edit.objects.exists()) == (409, False)
    assert try_weight(5).json()["address"] == "/c/shop/"
    assert list_targets(cluster) == [("Pod", "default", "new")]
    assert store.state_at(cluster.pk, Edit.objects.get().end_seq).pods["default/new"].node_name == ""


@pytest.mark.sweep
@pytest.mark.parametrize(("is_mirror", "name"), [(False, "rollout"), (True, "rollout-try")])
def test_replicas_are_tried_here_or_in_a_branch_of_a_mirror(operator, is_mirror, name):
    cluster = DEMOS["rollout"]()
    (web,) = store.state_at(cluster.pk).objects("UnitedDeployment")
    if is_mirror:
        Mirror.objects.create(cluster=cluster)
    page = f"uniteddeployments/{web.namespace}/{web.name}/"
    assert try_texts(operator, {"replicas": "3"}, f"/c/rollout/{page}")["address"] == f"/c/{name}/"
    edit = Edit.objects.get(cluster__name=name)
    finish_run(edit.cluster)
    assert list_targets(edit.cluster) == [("UnitedDeployment", web.namespace, web.name)]
    assert read_status(operator, edit.cluster).endswith("5 pods of shop/storefront were no longer created.")


@pytest.mark.slow
@pytest.mark.parametrize(("spec", "verdict"), [({"limits": {"cpu": "24"}}, "ok"), ({"weight": 7}, "unknown")])
def test_only_the_limits_of_a_node_pool_are_known_to_have_no_other_effect(spec, verdict):
    cluster = DEMOS["autoscaled"]()
    services.objects_change(cluster.pk, [("NodePool", "", "batch")], lambda old: old | {"spec": old["spec"] | spec})
    assert forecast_last(cluster).outcome.verdict == verdict


def test_a_release_is_refused_if_its_object_was_annotated_since(operator):
    web = deployment("web", 1)
    cluster = create_shop(node("n1"), web)
    finish_run(cluster)
    job = answer(operator, seeds="1", kind="apply", manifest=json.dumps(deployment("web", 2)))
    key, note = ("Deployment", "default", "web"), {"metadata": {"annotations": {"team": "x"}}}
    services.objects_change(cluster.pk, [key], lambda manifest: merge_patch(manifest, note), "")
    assert operator.post(f"{PAGE}{job.pk}/try/").status_code == 409
    assert manifest_of(cluster.pk, key)["metadata"]["annotations"]["team"] == "x"


def test_the_end_of_a_tried_drain_names_unready_pods_and_a_blocked_drain(operator):
    web, database = running(deployment("web", 2), "n1", "n2"), running(deployment("db", 1), "n1")
    web[-1]["status"] = {"phase": "Running", "conditions": [{"type": "Ready", "status": "False"}]}
    cluster = create_shop(node("n1"), node("n2"), *web, *database, budget("db", minAvailable=1), controllers=True)
    try_question(operator, kind="drain", nodes="n1", node="n1")
    finish_run(cluster)
    sentence = read_sentence(fetch_status(operator, "shop", page="quiet"))
    assert sentence.startswith(
        "The drain of n1 is blocked: budget db keeps db-0 there. default/web has pods that are not"
    )
