"""A headline names a whole command in the past tense, with its values."""

import pytest

from dashboard.board.drafts.plans import Draft, plan_draft
from dashboard.board.inspector.node_edits import build_drain, build_loss
from dashboard.board.inspector.selections import Selected
from dashboard.board.inspector.workload_edits import build_restart
from scheduler import store
from scheduler.engine.objects import merge_patch
from scheduler.services import objects_apply
from scheduler.services.edits.edit_summaries import summarize_command
from scheduler.services.trials.tries import try_change
from scheduler.services.writing.edit_marks import group_commands
from tests.dashboard.board.drafting import name_weights, set_weights
from tests.dashboard.kube.client import CONFIG_MAPS, DEPLOYMENTS, PODS, build_deployment, build_pod, require_success

pytestmark = pytest.mark.sqlite_only
NODE, WEB, SECRETS = "api/v1/nodes/node-1", f"{DEPLOYMENTS}/web", "api/v1/namespaces/default/secrets"
HELM, SESSION = {"user-agent": "Helm/3.19.0"}, {"kubectl-session": "one"}


def summarize(cluster):
    cluster.refresh_from_db()
    return summarize_command(cluster, group_commands(cluster.edits.all())[-1])


def change_pods(**spec):
    return {"spec": {"template": {"spec": spec}}}


def change_container(**fields):
    return change_pods(containers=[{"name": "app", **fields}])


@pytest.mark.slow
def test_an_update_has_the_values_that_fit_and_are_not_sensitive(kube, cluster):
    kube.create(DEPLOYMENTS, build_deployment("web", resources={"requests": {"cpu": "2"}}))
    kube.create(PODS, build_pod("bare", nodeName="node-1"))
    taint = {"key": "repair", "value": "disk", "effect": "NoExecute"}
    role = {"key": "node-role.kubernetes.io/control-plane", "effect": "NoSchedule"}
    restart = {"annotations": {"kubectl.kubernetes.io/restartedAt": "2026-01-01T00:00:00Z"}}
    for path, patch, summary in [
        (NODE, {"spec": {"unschedulable": True}}, "Cordoned `node-1`"),
        (NODE, {"spec": {"taints": [taint]}}, "Tainted `node-1` with repair=disk:NoExecute"),
        (NODE, {"spec": {"taints": None}}, "Removed taint repair=disk:NoExecute from `node-1`"),
        (NODE, {"metadata": {"labels": {"disk": "ssd"}}}, "Labelled `node-1` disk=ssd"),
        (NODE, {"metadata": {"labels": {"a": "b", "c": "d" * 50}}}, "Set 2 labels on `node-1`"),
        (NODE, {"metadata": {"labels": {f"{'a' * 40}.io/pool": "b"}}}, "Labelled `node-1` pool=b"),
        (NODE, {"spec": {"taints": [role]}}, "Tainted `node-1` with control-plane:NoSchedule"),
        (NODE, {"spec": {"taints": None}}, "Removed taint control-plane:NoSchedule from `node-1`"),
        ("api/v1/namespaces/default", {"metadata": {"annotations": {"a": "b"}}}, "Changed Namespace `default`"),
        (WEB, {"metadata": {"annotations": {"a": "b"}}, "spec": {"replicas": 8}}, "Scaled `default/web` from 2 to 8"),
        (WEB, change_container(resources={"requests": {"cpu": "4"}}), "Changed `default/web`: cpu 2 → 4"),
        (WEB, change_container(image="`a`**b**"), "Changed `default/web`: image app:1 → ab"),
        (WEB, change_container(image="a" * 50), "Changed `default/web`: image"),
        (WEB, change_container(env=[{"name": "KEY", "value": "secret"}]), "Added env[KEY] to `default/web`"),
        (WEB, change_pods(nodeSelector={"disk": "ssd"}), "Changed `default/web`: nodeSelector.disk none → ssd"),
        (WEB, {"spec": {"template": {"metadata": restart}}}, "Started a restart of `default/web`"),
    ]:
        require_success(kube.patch(path, patch))
        assert summarize(cluster) == summary


def test_a_default_stays_when_its_source_changes_and_is_no_change(kube, cluster):
    kube.create(DEPLOYMENTS, build_deployment("web", image="nginx"))
    for old, new in ("nginx", "nginx:nope"), ("nginx:nope", "nginx"):
        answer = require_success(kube.patch(WEB, change_container(image=new)))
        assert answer["spec"]["template"]["spec"]["containers"][0]["imagePullPolicy"] == "Always"
        assert summarize(cluster) == f"Changed `default/web`: image {old} → {new}"


def test_the_workload_leads_and_the_summary_is_cached(kube, cluster, django_assert_num_queries):
    kube.create("api/v1/namespaces", {"metadata": {"name": "shop"}}, **SESSION)
    kube.create(CONFIG_MAPS, {"metadata": {"name": "settings"}}, **SESSION)
    kube.create(DEPLOYMENTS.replace("default", "shop"), build_deployment("web"), **SESSION)
    summary, rows = summarize(cluster), list(cluster.edits.all())
    with django_assert_num_queries(0):
        assert summarize_command(cluster, rows) == summary == "Added `shop/web`, with 2 other changes"
    require_success(kube.send("DELETE", "api/v1/namespaces/shop"))
    assert summarize(cluster) == "Deleted Namespace `shop`"


@pytest.mark.parametrize(("status", "verb"), [("deployed", "Installed"), ("failed", "Failed to install")])
def test_a_release_is_one_command_across_its_run_and_its_hook(kube, cluster, status, verb):
    name, labels = "sh.helm.release.v1.site.v1", {"status": "pending-install"}
    record = {"metadata": {"name": name, "labels": labels}, "type": "helm.sh/release.v1"}
    kube.create(SECRETS, record, **HELM)
    kube.create(DEPLOYMENTS, build_deployment("web", 1), **HELM)
    assert summarize(cluster) == "Started to install release `site`"
    kube.run()
    kube.create(CONFIG_MAPS, {"metadata": {"name": "hook"}}, **HELM)
    labels["status"] = status
    require_success(kube.send("PUT", f"{SECRETS}/{name}", record, **HELM))
    assert summarize(cluster) == f"{verb} release `site`"


def test_an_eviction_is_a_drain_only_with_its_cordon(kube, cluster):
    for name in "abc":
        kube.create(PODS, build_pod(name, nodeName="node-1"))
    require_success(kube.send("DELETE", f"{PODS}/c"))
    assert summarize(cluster) == "Deleted `default/c`"
    kube.create(f"{PODS}/a/eviction", {"metadata": {"name": "a"}})
    assert summarize(cluster) == "Evicted `default/a` from `node-1`"
    kube.send("PATCH", NODE, {"spec": {"unschedulable": True}}, "application/merge-patch+json", **SESSION)
    kube.run()
    kube.create(f"{PODS}/b/eviction", {"metadata": {"name": "b"}}, **SESSION)
    assert summarize(cluster) == "Started a drain of `node-1`"


def test_the_boards_edits(kube, cluster, admin_user):
    kube.create(DEPLOYMENTS, build_deployment("web"))
    require_success(kube.patch(NODE, {"metadata": {"labels": {"topology.kubernetes.io/zone": "east"}}}))
    state = store.state_at(cluster.pk)
    weights = plan_draft(cluster, state.seq, Draft(name_weights({"NodeAffinity": 3}))).change
    for change, summary in [
        (weights, "Set Node affinity's weight from 2 to 3"),
        (build_restart(("Deployment", "default", "web")), "Started a restart of `default/web`"),
        (build_drain(state, Selected("node", "node-0")), "Started a drain of `node-0`"),
        (build_loss(state, Selected("zone", "east")), "Lost zone `east`"),
    ]:
        try_change(cluster, change, admin_user)
        assert summarize(cluster) == summary
    set_weights(cluster, {"NodeAffinity": 0})
    assert summarize(cluster) == "Set Node affinity's weight from 3 to 0"


def test_the_servers_defaults_in_a_claim_template_are_no_change(kube, cluster):
    request = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    claim = {"metadata": {"name": "data"}, "spec": request}
    served = {"apiVersion": "v1", "kind": "PersistentVolumeClaim", **claim, "status": {"phase": "Pending"}}
    served["spec"] = request | {"volumeMode": "Filesystem"}
    manifest = build_deployment("db") | {"kind": "StatefulSet"}
    manifest["spec"] |= {"serviceName": "db", "volumeClaimTemplates": [served]}
    objects_apply(cluster.pk, [merge_patch(manifest, {"metadata": {"namespace": "default"}})])
    patch = merge_patch(change_pods(nodeSelector={"disk": "ssd"}), {"spec": {"volumeClaimTemplates": [claim]}})
    require_success(kube.patch(f"{DEPLOYMENTS.replace('deployments', 'statefulsets')}/db", patch))
    assert summarize(cluster) == "Changed `default/db`: nodeSelector.disk none → ssd"
