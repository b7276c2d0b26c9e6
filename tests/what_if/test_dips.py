"""What stays up during a release."""

import pytest
from msgspec.structs import replace

from scheduler.engine.objects import merge_patch
from scheduler.reports.what_if import format_room
from scheduler.reports.what_if_report import render_report
from scheduler.what_if.question import ServerAnswer
from tests.what_if.asking import ask, find, read
from tests.what_if.manifests import ZONE, deployment, priority_class, rolling, running, spread, workload, zoned_nodes
from tests.what_if.scaled_workloads import an_autoscaler

NODES = ["a1", "b1", "c1"] * 3
HELM = {"meta.helm.sh/release-name": "shop", "meta.helm.sh/release-namespace": "default"}


def annotate(manifest, annotations):
    return merge_patch(manifest, {"metadata": {"annotations": annotations}})


def upgrade(old, release, *others, **options):
    result = ask(
        [*zoned_nodes(), *running(old, *NODES[: old["spec"].get("replicas", 1)]), *others], "apply", release, **options
    )
    return result, (result.verdict, find(result, "web").fewest_ready)


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("kind", "old", "new", "fields", "fewest"),
    [
        ("Deployment", 2, 2, {}, 2),
        ("Deployment", 8, 8, {}, 6),
        ("Deployment", 8, 8, {"minReadySeconds": 300}, 6),
        ("Deployment", 8, 8, rolling(0, 5), 3),
        ("Deployment", 8, 4, {}, 3),
        ("Deployment", 6, 2, rolling(0, 1), 1),
        ("Deployment", 4, 8, {}, 4),
        ("Deployment", 3, 3, {"strategy": {"type": "Recreate"}}, 0),
        ("Deployment", 1, 1, rolling(1, 1), 0),
        ("StatefulSet", 1, 1, {}, 0),
        ("StatefulSet", 3, 3, {}, 2),
    ],
)
def test_a_dip_that_the_strategy_or_the_replicas_ask_for_is_shown_and_ok(kind, old, new, fields, fewest):
    result, found = upgrade(workload(kind, "web", old), [workload(kind, "web", new, fields=fields, image="app:2")])
    assert found == ("ok", fewest)
    assert ("leaves default/web without a ready pod" in result.headline) == (fewest == 0)
    (drawn,) = result.pictures.ready
    assert (drawn.counts[0], min(drawn.counts), drawn.counts[-1]) == (old, fewest, new)


@pytest.mark.parametrize(
    ("replicas", "least", "expected"), [(1, 8, ("fails", 1)), (7, 8, ("ok", 7)), (2, 2, ("ok", 2)), (0, 8, ("ok", 0))]
)
def test_a_cut_fails_if_the_autoscaler_undoes_it(replicas, least, expected):
    assert upgrade(deployment("web", 8), [deployment("web", replicas)], an_autoscaler(least))[1] == expected


def test_a_cut_gets_its_cause_a_fix_and_a_chart():
    result, _ = upgrade(deployment("web", 8), [deployment("web", 1, image="app:2")], an_autoscaler(8), fixes=True)
    assert result.headline == "fails: The release takes default/web from 8 ready pods to 1."
    assert [(fix.title, fix.works) for fix in result.fixes] == [
        ("Set the replicas of default/web to 8 (in the manifests)", True)
    ]
    assert "8 → 1 → 8" in render_report(result)


def test_a_cut_is_deliberate_if_the_release_deletes_the_autoscaler():
    old, autoscaler = annotate(deployment("web", 8), HELM), annotate(an_autoscaler(8), HELM)
    result, found = upgrade(old, [deployment("web", 2)], autoscaler, scope="whole")
    assert (found, find(result, "web").after) == (("ok", 2), 2)


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("annotations", "tool", "expected"),
    [
        ({"helm.sh/hook": "post-upgrade"}, "", ("fails", 0)),
        ({"helm.sh/hook": "pre-upgrade"}, "", ("fails", 0)),
        ({"argocd.argoproj.io/hook": "Sync"}, "", ("fails", 0)),
        ({"argocd.argoproj.io/sync-options": "Force=true,Replace=true"}, "", ("fails", 0)),
        ({"argocd.argoproj.io/sync-options": "Force=true,Replace=true"}, "kubectl", ("ok", 2)),
        ({"helm.sh/hook": "post-upgrade"}, "kubectl", ("ok", 2)),
    ],
)
def test_a_workload_that_is_a_hook_is_deleted_first(annotations, tool, expected):
    other = deployment("other", 0)
    release = [annotate(deployment("web", 2, image="app:2"), annotations), other]
    result, found = upgrade(deployment("web", 2), release, other, tool=tool)
    assert (found, find(result, "web").after) == (expected, 2)


@pytest.mark.parametrize(
    ("annotations", "tool", "verdict"),
    [
        ({"hook": "PreSync", "hook-delete-policy": "BeforeHookCreation"}, "", "ok"),
        ({"hook": "PostSync"}, "", "ok"),
        ({"hook": "SyncFail"}, "", "ok"),
        ({"sync-options": "Force=true,Replace=true"}, "", "ok"),
        ({"hook": "PreSync", "hook-delete-policy": "HookFailed"}, "", "unknown"),
        ({"hook": "PreSync"}, "kubectl", "fails"),
    ],
)
def test_argo_cd_deletes_the_last_run_of_a_hook(annotations, tool, verdict):
    old, new = (workload("Job", "migrate", image=image, restartPolicy="Never") for image in ("app:1", "app:2"))
    new = annotate(new, {f"argocd.argoproj.io/{name}": value for name, value in annotations.items()})
    assert ask([*zoned_nodes(), old], "apply", [new], tool=tool).verdict == verdict


def test_a_preemption_is_shown_and_does_not_fail():
    urgent = deployment("urgent", 1, "4", priorityClassName="high", nodeSelector={ZONE: "a"})
    assert upgrade(deployment("web", 2), [urgent, deployment("web", 3)], priority_class("high", 9))[1] == ("ok", 1)


def test_the_search_for_more_replicas_is_as_short_as_the_release():
    row = find(ask(zoned_nodes(), "apply", [deployment("web", 1, "1m", **spread("web"))]), "web")
    assert (row.more_replicas, row.more_replicas_limit) == (10, "search")


def test_the_room_for_replicas_with_their_own_claims_is_conditional():
    spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    fields = {"volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": spec}]}
    result = ask(zoned_nodes(), "apply", [workload("StatefulSet", "db", 0, fields=fields), deployment("web", 0)])
    assert [format_room(find(result, name)) for name in ("db", "web")] == ["12 more if their volumes fit", "12 more"]


def test_a_fix_is_also_tried_after_a_server_dry_run():
    release, key = read([deployment("web", 1)]), ("Deployment", "default", "web")
    answers = {"Deployment default/web": ServerAnswer(key, spec=release.objects[0]["spec"])}
    objects = [*zoned_nodes(), *running(deployment("web", 8), *NODES[:8]), an_autoscaler(8)]
    result = ask(objects, "apply", release=replace(release, server_answers=answers), fixes=True)
    assert [fix.works for fix in result.fixes] == [True]


def test_lowering_a_minimum_that_kept_the_replicas_up_is_deliberate():
    status = {
        "desiredReplicas": 8,
        "conditions": [{"type": "ScalingLimited", "status": "True", "reason": "TooFewReplicas"}],
    }
    release = [deployment("web", 3), an_autoscaler(3)]
    assert upgrade(deployment("web", 8), release, an_autoscaler(8) | {"status": status})[1] == ("ok", 3)


@pytest.mark.parametrize(("least", "verdict"), [(0, "ok"), (1, "fails")])
def test_the_pod_that_is_tried_at_zero_replicas_undoes_no_cut(least, verdict):
    spec = {"scaleTargetRef": {"name": "web"}, "minReplicaCount": least}
    scaler = {"apiVersion": "keda.sh/v1alpha1", "kind": "ScaledObject", "metadata": {"name": "web"}, "spec": spec}
    assert upgrade(deployment("web", 2), [deployment("web", 0, image="app:2"), scaler])[1] == (verdict, 0)


def test_new_ordinals_replace_the_pods():
    old = workload("StatefulSet", "web", 4, fields={"podManagementPolicy": "Parallel"})
    assert upgrade(old, [merge_patch(old, {"spec": {"ordinals": {"start": 4}}})])[1] == ("fails", 0)


def test_a_daemon_set_that_loses_every_pod_is_in_the_headline():
    fields = {"updateStrategy": {"rollingUpdate": {"maxUnavailable": "100%"}}}
    old, new = (workload("DaemonSet", "agent", fields=fields, image=image) for image in ("app:1", "app:2"))
    assert (
        "leaves default/agent without a ready pod"
        in ask([*zoned_nodes(), *running(old, *NODES[:3])], "apply", [new]).headline
    )


@pytest.mark.parametrize("annotations", [{"helm.sh/hook": "pre-install"}, {"argocd.argoproj.io/hook": "PreSync"}])
def test_a_suspended_hook_fails(annotations):
    hook = annotate(workload("Job", "migrate", fields={"suspend": True}), annotations)
    assert ask(zoned_nodes(), "apply", [hook, deployment("web", 1)]).verdict == "fails"


@pytest.mark.parametrize(("wave", "verdict"), [("-1", "ok"), ("1", "fails")])
def test_a_sync_hook_in_an_earlier_wave_frees_its_room(wave, verdict):
    hook = annotate(
        workload("Job", "migrate"), {"argocd.argoproj.io/hook": "Sync", "argocd.argoproj.io/sync-wave": wave}
    )
    assert ask(zoned_nodes(), "apply", [hook, deployment("web", 3, 4)]).verdict == verdict


def test_a_longer_min_ready_time_leaves_the_old_pods_of_a_daemon_set_available():
    cluster = [*zoned_nodes(), *running(workload("DaemonSet", "web"), *NODES[:3])]
    result = ask(cluster, "apply", [workload("DaemonSet", "web", fields={"minReadySeconds": 30}, image="app:2")])
    assert (result.verdict, find(result, "web").fewest_ready) == ("ok", 2)


def test_a_rollout_that_keeps_all_old_pods_is_called_stuck():
    result, found = upgrade(deployment("web", 2), [deployment("web", 2, cpu=9)])
    assert (found, find(result, "web").status) == (("fails", 2), "degraded")
    assert result.summary.startswith("The release leaves default/web stuck in a rollout")


@pytest.mark.parametrize("strategy", [{"type": "OnDelete"}, {"rollingUpdate": {"partition": 1}}])
@pytest.mark.parametrize("is_running", [True, False])
def test_only_a_workload_that_has_pods_keeps_an_old_template(strategy, is_running):
    old, new = (
        workload("StatefulSet", "web", 2, fields={"updateStrategy": strategy}, image=image)
        for image in ("app:1", "app:2")
    )
    result = ask([*zoned_nodes(), *(running(old, *NODES[:2]) if is_running else ())], "apply", [new])
    assert any("keep the old template" in text for text in result.assumptions) == is_running
