"""What the input shows of the API server's answer to a release, and to replacement pods."""

import base64
import json
from datetime import datetime

import pytest
from cryptography import x509
from cryptography.hazmat.primitives.asymmetric import ed25519
from cryptography.hazmat.primitives.serialization import Encoding

from scheduler.engine.autoscalers.karpenter.pool_disruption import find_binding_budgets
from scheduler.engine.notices import Coverage
from scheduler.engine.objects import merge_patch
from scheduler.engine.objects.field_sets import LAST_APPLIED
from scheduler.engine.settings import Settings, set_version
from scheduler.engine.simulation.batch import load_simulation
from scheduler.engine.state.evictions import EvictionApi
from scheduler.engine.state.listing import is_listed
from scheduler.manifests.files.sources import Source
from scheduler.manifests.importing.admission_objects import reduce_admission_object
from scheduler.manifests.releases.release import InvalidRelease, read_release
from scheduler.what_if.analysis import Analysis
from scheduler.what_if.question import Question
from tests.what_if.admission_objects import (
    DEFINITION,
    MONITOR,
    SPARES_ITSELF,
    build,
    from_server,
    policy,
    rule,
    service,
    webhook,
    with_container,
)
from tests.what_if.asking import ask, find, judged, load, read
from tests.what_if.manifests import (
    budget,
    deployment,
    mounting,
    node,
    pod,
    pod_spec,
    priority_class,
    quota,
    rolling,
    running,
    tolerating,
    volume_and_claim,
    workload,
)

NODES = [node("n1"), node("n2")]
HELM = {"metadata": {"labels": {"app.kubernetes.io/managed-by": "Helm"}}}
CRASHING = {
    "phase": "Running",
    "conditions": [{"type": "Ready", "status": "False"}],
    "containerStatuses": [{"name": "app", "state": {"waiting": {"reason": "CrashLoopBackOff"}}}],
}


def with_pods(objects, patch):
    return [merge_patch(found, patch) if found["kind"] == "Pod" else found for found in objects]


def test_a_kind_is_listed_by_objects_from_a_server_and_only_for_their_namespace():
    account, other = build("ServiceAccount", "default"), from_server(build("Namespace", "other", namespace=""))
    assert not is_listed(load([account]), "ServiceAccount", "default")
    state = load([from_server(account), other])
    assert [is_listed(state, "ServiceAccount", name) for name in ("default", "other")] == [True, False]
    assert not is_listed(state, "Namespace")
    state.settings = state.settings.replace_coverage(Coverage({"serviceaccounts": "forbidden", "namespaces": "read"}))
    assert (is_listed(state, "ServiceAccount", "default"), is_listed(state, "Namespace")) == (False, True)


def test_certificates_and_urls_are_not_stored():
    config = {"url": "https://user:secret@example.com", "caBundle": "secret"}
    manifest = merge_patch(webhook(clientConfig=config)[1], {"metadata": {"annotations": {"copy": "secret"}}})
    assert reduce_admission_object(manifest)["webhooks"] == [{"name": "gate.example.com", "rules": [rule("pods")]}]
    assert "secret" not in repr(reduce_admission_object(manifest))


def test_a_service_account_is_missing_only_if_the_input_lists_them():
    web, listed = deployment("web", 1, serviceAccountName="web"), [from_server(build("ServiceAccount", "default"))]
    result = ask(NODES, "apply", [web, build("ServiceAccount", "default")])
    assert (result.verdict, "ServiceAccounts" in result.not_checked) == ("ok", True)
    result = ask(NODES + listed, "apply", [web])
    assert (result.verdict, "ServiceAccounts" in result.not_checked) == ("fails", False)
    assert ask(NODES + listed, "apply", [web, build("ServiceAccount", "web")]).verdict == "ok"
    assert ask(NODES + listed + running(web, "n1"), "drain", nodes=("n1",)).verdict == "fails"


def test_a_deleted_priority_class_refuses_replacements():
    web = with_pods(running(deployment("web", 1, priorityClassName="gone"), "n1"), {"spec": {"priority": 5}})
    for other, verdict in ((priority_class("other", 1), "ok"), (from_server(priority_class("other", 1)), "fails")):
        assert ask([*NODES, *web, other], "drain", nodes=("n1",)).verdict == verdict


@pytest.mark.parametrize(
    ("patch", "extra", "verdict"),
    [({}, [], "fails"), (HELM, [], "unknown"), ({}, [build("Namespace", "new", namespace="")], "ok")],
)
def test_a_missing_namespace_fails_unless_helm_may_create_it(patch, extra, verdict):
    release = [*extra, merge_patch(deployment("web", 1, namespace="new"), patch)]
    assert ask([*NODES, from_server(build("Namespace", "default", namespace=""))], "apply", release).verdict == verdict


RBAC = "rbac.authorization.k8s.io/v1"
ROLE = build(
    "Role", "operator", RBAC, rules=[{"apiGroups": ["monitoring.coreos.com"], "resources": ["*"], "verbs": ["get"]}]
)


@pytest.mark.parametrize(
    ("release", "served", "verdict"),
    [
        ([budget("web") | {"apiVersion": "policy/v1beta1"}], (), "fails"),
        ([build("Ingress", "web", "networking.k8s.io/v1beta1")], (), "fails"),
        ([build("PodSecurityPolicy", "web", "policy/v1beta1")], (), "fails"),
        ([MONITOR], (), "ok"),
        ([MONITOR], ("v1", "monitoring.coreos.com/v1"), "ok"),
        ([MONITOR], ("v1",), "fails"),
        ([MONITOR, merge_patch(service("web"), HELM)], ("v1",), "fails"),
        ([MONITOR, merge_patch(ROLE, HELM)], ("v1", RBAC), "unknown"),
        ([MONITOR, DEFINITION, merge_patch(service("web"), HELM)], ("v1", "apiextensions.k8s.io/v1"), "ok"),
    ],
)
def test_api_versions_must_be_served(release, served, verdict):
    state = load(NODES)
    state.settings = state.settings.replace_coverage(Coverage(api_versions=served))
    assert Analysis(state, Question("apply", read(release), seeds=1), suggests_fixes=False).answer().verdict == verdict


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("manifest", "path"),
    [
        (with_container(deployment("web", 1), volumeMounts=[{"name": "a", "mountPath": "/a"}]), "volumeMounts[0].name"),
        (with_container(deployment("web", 1), ports=[{"name": "prometheus-metrics", "containerPort": 1}]), "ports[0]"),
        (with_container(deployment("web", 1), env=[{"name": "PORT", "value": 80}]), "env[0].value"),
        (with_container(deployment("web", 1), livenessProbe={"periodSeconds": 5}), "livenessProbe"),
        (with_container(deployment("web", 1), livenessProbe={"exec": {}}), "livenessProbe.exec.command"),
        (with_container(deployment("web", 1), lifecycle={"preStop": {}}), "lifecycle.preStop"),
        (deployment("web", 1, hostname="a.b"), "hostname"),
        (workload("StatefulSet", "web", 1, fields={"serviceName": "a.b"}), "serviceName"),
        (deployment("web", 1, fields=rolling(0, "0%")), "maxUnavailable"),
        (deployment("web", 1, restartPolicy="Never"), "restartPolicy"),
        (workload("StatefulSet", "a" * 53, 1), "metadata.name"),
        (deployment("web", 1, volumes=[{"name": "a", "configMap": {"name": "a", "defaultMode": 755}}]), "defaultMode"),
        (service("web", externalTrafficPolicy="Local"), "externalTrafficPolicy"),
        (service("web", 30001), "nodePort"),
        (service("web", 80, type="NodePort"), "nodePort"),
        (budget("web", minAvailable=1, maxUnavailable=1), "maxUnavailable"),
    ],
)
def test_an_invalid_object_is_refused(manifest, path):
    [blocker] = ask(NODES, "apply", [manifest]).blockers
    assert path in blocker.cause


def test_a_config_map_with_a_number_is_an_error():
    with pytest.raises(InvalidRelease, match="data"):
        read([build("ConfigMap", "web", data={"port": 80})])


APPLIED_POD = pod("web", "n1", annotations={LAST_APPLIED: json.dumps(pod("web"))})
STORAGE = build("StorageClass", "fast", "storage.k8s.io/v1", "", provisioner="disk", parameters={"type": "a"})


@pytest.mark.parametrize(
    ("live", "patch", "verdict"),
    [
        (STORAGE, {"parameters": {"type": "b"}}, "fails"),
        (STORAGE, {"allowVolumeExpansion": True, "reclaimPolicy": "Delete"}, "ok"),
        (priority_class("high", 1), {"preemptionPolicy": "Never"}, "fails"),
        (APPLIED_POD, {}, "ok"),
        (APPLIED_POD, {"spec": pod_spec("2")}, "fails"),
        (APPLIED_POD, {"spec": {"containers": [pod_spec()["containers"][0] | {"args": ["a"]}]}}, "fails"),
        (service("web", clusterIP="10.0.0.5"), {"spec": {"clusterIP": "None"}}, "fails"),
        (service("web", clusterIP="10.0.0.5"), {"spec": {"clusterIP": None}}, "ok"),
    ],
)
def test_immutable_fields_cannot_change(live, patch, verdict):
    assert ask([*NODES, live], "apply", [merge_patch(live, patch)]).verdict == verdict


def test_a_node_port_stays_taken_when_its_service_is_updated():
    live = [*NODES, service("old", 30001, type="NodePort")]
    assert ask(live, "apply", [service("old", 30001, type="NodePort")]).verdict == "ok"
    release = [service("old", type="NodePort"), service("new", 30001, type="NodePort")]
    assert [blocker.name for blocker in ask(live, "apply", release).blockers] == ["new"]


@pytest.mark.parametrize(("limit", "verdict"), [("0", "fails"), ("1", "ok")])
@pytest.mark.parametrize("resource", ["services.loadbalancers", "services.nodeports"])
def test_a_service_that_changes_its_type_counts_against_quotas(resource, limit, verdict):
    live = [*NODES, service("web"), quota({resource: limit, "services": "1"})]
    assert ask(live, "apply", [service("web", type="LoadBalancer")]).verdict == verdict


@pytest.mark.parametrize(
    ("size", "expands", "verdict"),
    [("500Mi", True, "fails"), ("2Gi", False, "fails"), ("2Gi", True, "ok"), ("4Gi", True, "fails")],
)
def test_a_claim_can_only_grow_as_its_class_and_quota_allow(size, expands, verdict):
    volume, claim = (merge_patch(found, {"spec": {"storageClassName": "fast"}}) for found in volume_and_claim("a", "a"))
    live = [*NODES, volume, claim, STORAGE | {"allowVolumeExpansion": expands}, quota({"requests.storage": "3Gi"})]
    resized = merge_patch(claim, {"spec": {"volumeName": None, "resources": {"requests": {"storage": size}}}})
    assert ask(live, "apply", [resized]).verdict == verdict


def test_a_crashing_template_fails_unless_the_release_may_cure_it():
    def web(replicas, image="app:1"):
        return with_container(deployment("web", replicas, image=image), envFrom=[{"configMapRef": {"name": "web"}}])

    live = NODES + with_pods(running(web(1), "n1"), {"status": CRASHING})
    releases = [web(2)], [web(2), build("ConfigMap", "web")], [web(2, "app:2")], [web(1)]
    assert [ask(live, "apply", release).verdict for release in releases] == ["fails", "unknown", "ok", "ok"]
    always = budget("web", minAvailable=1, unhealthyPodEvictionPolicy="AlwaysAllow")
    assert ask([*live, always], "drain", nodes=("n1",)).verdict == "ok"


@pytest.mark.parametrize("manifest", [build("ConfigMap", ""), build("ServiceMonitor", None, "example.com/v1")])
def test_every_object_needs_a_name(manifest):
    with pytest.raises(InvalidRelease, match="name: Required value"):
        read([manifest])


def test_tls_secret_needs_its_keys():
    with pytest.raises(InvalidRelease, match=r"tls\.key"):
        ask(NODES, "apply", [build("Secret", "a", type="kubernetes.io/tls", stringData={"tls.crt": ""})])


@pytest.mark.parametrize(("zone", "verdict"), [("Europe/Oslo", "ok"), ("Europe/Olso", "fails")])
def test_cron_job_needs_a_known_time_zone(zone, verdict, monkeypatch):
    monkeypatch.setattr(
        "scheduler.engine.validation.structs.jobs._list_time_zones", lambda: {"US/Eastern", "Europe/Oslo"}
    )
    spec = {"schedule": "@daily", "timeZone": zone, "jobTemplate": {"spec": workload("Job", "j")["spec"]}}

    assert ask(NODES, "apply", [build("CronJob", "c", "batch/v1", spec=spec)]).verdict == verdict


@pytest.mark.parametrize("fields", [{"image": "app:"}, {"readinessProbe": {"tcpSocket": {"port": "http"}}}])
def test_a_template_that_cannot_start_fails(fields):
    assert ask(NODES, "apply", [with_container(deployment("web", 1), **fields)]).verdict == "fails"
    hook = merge_patch(workload("Job", "migrate"), {"metadata": {"annotations": {"helm.sh/hook": "pre-install"}}})
    assert ask(NODES, "apply", [with_container(hook, **fields)]).verdict == "fails"


@pytest.mark.sweep
@pytest.mark.parametrize("question", ["drain", "outage"])
@pytest.mark.parametrize(
    ("backends", "fields", "verdict"),
    [
        (["n1"], {}, "fails"),
        (["n1", "n2"], {}, "ok"),
        (["n1"], {"failurePolicy": "Ignore"}, "ok"),
        (["n1"], {"objectSelector": SPARES_ITSELF}, "ok"),
        (["n1"], {"namespaceSelector": {"matchLabels": {"guarded": "true"}}}, "ok"),
        (["n1"], {"matchConditions": [{"name": "a", "expression": "object.metadata.namespace == 'default'"}]}, "fails"),
        (["n1"], {"matchConditions": [{"name": "a", "expression": "object.metadata.namespace == 'other'"}]}, "ok"),
        (["n1"], {"matchConditions": [{"name": "a", "expression": "request.userInfo.username != 'a'"}]}, "unknown"),
    ],
)
def test_a_webhook_that_loses_its_last_backend_refuses_replacements(question, backends, fields, verdict):
    workloads = running(deployment("gate", len(backends)), *backends) + running(deployment("web", 1), "n1")
    assert ask(NODES + workloads + webhook(**fields), question, nodes=("n1",)).verdict == verdict


def test_a_crashing_backend_is_not_cured_by_its_eviction():
    workloads = with_pods(running(deployment("gate", 1), "n1"), {"status": CRASHING}) + running(
        deployment("web", 1), "n1"
    )
    assert ask(NODES + workloads + webhook(objectSelector=SPARES_ITSELF), "drain", nodes=("n1",)).verdict == "unknown"


def test_a_release_meets_the_webhooks_that_exist():
    gate, web = running(deployment("gate", 1), "n1"), deployment("web", 1)
    assert [blocker.name for blocker in ask(NODES + webhook("deployments"), "apply", [web]).blockers] == ["web"]
    result = ask(NODES + gate + webhook("deployments"), "apply", [web])
    assert (result.verdict, any("gate.example.com" in text for text in result.assumptions)) == ("ok", True)
    assert ask(NODES + gate + webhook("deployments"), "apply", [deployment("gate", 0)]).verdict == "unknown"


def test_a_webhook_from_the_same_release_matters_only_for_what_is_sent_after_it():
    gate = deployment("gate", 1)
    assert ask(NODES, "apply", [gate, *webhook("services")]).verdict == "ok"
    assert ask(NODES, "apply", [gate, *webhook("servicemonitors"), MONITOR]).verdict == "unknown"
    assert ask(NODES, "apply", [gate, *webhook("pods")]).verdict == "unknown"


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("objects", "verdict"),
    [
        (policy("object.spec.replicas <= 3"), "ok"),
        (policy("object.spec.replicas <= 1"), "fails"),
        (policy("object.spec.replicas <= 1", actions=["Warn"]), "ok"),
        (policy("object.spec.replicas <= params.max"), "unknown"),
        (policy("request.userInfo.username == 'ci' || object.spec.replicas <= 3"), "ok"),
        (policy("object.metadata.labels['team'] != ''"), "fails"),
        (policy("object.metadata.labels['team'] != ''", failurePolicy="Ignore"), "ok"),
        (policy("object.metadata.?labels[?'team'].orValue('a') == 'a'"), "ok"),
        (policy("variables.count > 2", variables=[{"name": "count", "expression": "object.spec.replicas"}]), "fails"),
        (policy("false", matchConditions=[{"name": "a", "expression": "object.metadata.name == 'db'"}]), "ok"),
        (policy("object.spec.containers.all(c, has(c.resources.limits))", "pods"), "fails"),
        (policy("object.spec.volumes.all(v, !has(v.hostPath))", "pods"), "ok"),
        (policy("object.spec.containers.all(c, c.imagePullPolicy == 'Always')", "pods"), "fails"),
        (policy("!has(object.spec.imagePullSecrets)", "pods"), "unknown"),
        (policy("'a' in object.data", "configmaps"), "unknown"),
    ],
)
def test_admission_policies_are_evaluated(objects, verdict):
    assert ask(NODES + objects, "apply", [deployment("web", 2), build("ConfigMap", "web")]).verdict == verdict


def test_a_policy_also_refuses_replacements_and_hooks():
    live = NODES + policy("object.spec.containers.all(c, c.image.startsWith('registry/'))", "pods")
    assert judged(ask(live + running(deployment("web", 1), "n1"), "drain", nodes=("n1",)), "web")[:2] == (
        "fails",
        "down",
    )
    hook = merge_patch(workload("Job", "migrate"), {"metadata": {"annotations": {"helm.sh/hook": "pre-install"}}})
    assert [blocker.name for blocker in ask(live, "apply", [hook]).blockers] == ["migrate"]


@pytest.mark.parametrize(
    ("objects", "verdict"),
    [
        (policy("false", "pods/eviction"), "fails"),
        (policy("object.metadata.name == 'other' || request.subResource == 'eviction'", "pods/eviction"), "ok"),
        (policy("request.userInfo.username == 'a'", "pods/eviction"), "unknown"),
        (webhook("pods/eviction"), "fails"),
        (webhook("pods/exec"), "ok"),
        (policy("false", "nodes"), "fails"),
        (policy("request.userInfo.username == 'a'", "nodes"), "unknown"),
    ],
)
def test_evictions_and_cordons_are_admitted(objects, verdict):
    live = [*NODES, *objects, *running(deployment("web", 1), "n1")]
    assert ask(live, "drain", nodes=("n1",)).verdict == verdict


@pytest.mark.parametrize(
    ("name", "verdict"), [("example.com/a", "unknown"), ("batch.kubernetes.io/job-tracking", "ok")]
)
def test_a_drain_waits_for_finalizers(name, verdict):
    live = with_pods(running(deployment("web", 1), "n1"), {"metadata": {"finalizers": [name]}})
    assert ask(NODES + live, "drain", nodes=("n1",)).verdict == verdict


@pytest.mark.parametrize(("tool", "verdict"), [("kubectl", "fails"), ("", "unknown"), ("helm3", "ok")])
def test_kubectl_needs_a_namespace_before_its_objects(tool, verdict):
    release = [deployment("web", 1, namespace="new"), build("Namespace", "new", namespace="")]
    live = [*NODES, from_server(build("Namespace", "default", namespace=""))]
    assert ask(live, "apply", release, tool=tool).verdict == verdict


@pytest.mark.parametrize(("applied", "verdict"), [(80, "fails"), (8080, "ok")])
def test_a_port_that_kubectl_did_not_apply_stays(applied, verdict):
    def build_service(port):
        return service("web", ports=[{"name": "http", "port": port}])

    live = merge_patch(
        build_service(8080), {"metadata": {"annotations": {LAST_APPLIED: json.dumps(build_service(applied))}}}
    )
    assert ask([*NODES, live], "apply", [build_service(80)]).verdict == verdict


@pytest.mark.parametrize(
    ("objects", "verdict"),
    [
        (policy("oldObject.metadata.labels.app != 'web'", "pods", operations=["DELETE"]), "fails"),
        (policy("oldObject.metadata.labels.app != 'db'", "pods", operations=["DELETE"]), "ok"),
        (policy("request.userInfo.username == 'a'", "pods", operations=["DELETE"]), "unknown"),
    ],
)
def test_outages_and_rollouts_need_to_delete_pods(objects, verdict):
    live = [*NODES, *objects, *running(deployment("web", 1), "n1")]
    for result in (ask(live, "outage", nodes=("n1",)), ask(live, "apply", [deployment("web", 1, cpu=2)])):
        assert result.verdict == verdict


@pytest.mark.parametrize(("backend", "verdict"), [("n1", "fails"), ("n2", "ok")])
def test_a_lost_node_is_not_tainted_without_its_webhook(backend, verdict):
    live = [*NODES, *webhook("nodes"), *running(deployment("gate", 1), backend), *running(deployment("web", 1), "n1")]
    result = ask(live, "outage", nodes=("n1",))
    assert result.verdict == verdict
    assert ("its node cannot be tainted" in result.summary) == (verdict == "fails")


def test_a_webhook_needs_its_port():
    live = [*NODES, *webhook(), *running(deployment("gate", 1), "n1")]
    result = ask(live, "apply", [service("gate", ports=[{"port": 9443}])])
    assert (result.verdict, "no service port 80" in result.unknowns[0]) == ("unknown", True)


@pytest.mark.parametrize(("passed", "verdict"), [("example.com/a", "ok"), ("example.com/b", "unknown")])
def test_a_readiness_gate_needs_a_pod_that_has_passed_it(passed, verdict):
    status = {"conditions": [{"type": name, "status": "True"} for name in ("Ready", passed)]}
    live = with_pods(running(deployment("db", 1), "n1"), {"status": status})
    web = deployment("web", 1, readinessGates=[{"conditionType": "example.com/a"}])
    assert ask(NODES + live, "apply", [web]).verdict == verdict


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("metadata", "tool", "verdict"),
    [
        ({"name": None, "generateName": "a-"}, "kubectl", "fails"),
        ({"name": None, "generateName": "a-"}, "helm3", "unknown"),
        ({"name": None, "generateName": "a-"}, "", "ok"),
        ({"name": "a", "resourceVersion": "1"}, "kubectl", "ok"),
        ({"name": "old", "resourceVersion": "1"}, "kubectl", "unknown"),
        (
            {"name": "a", "ownerReferences": [{"apiVersion": "v1", "kind": "Pod", "name": "a", "uid": "1"}]},
            "",
            "unknown",
        ),
        ({}, "helm3", "unknown"),
        ({}, "kubectl", "ok"),
    ],
)
def test_metadata_that_stops_a_tool(metadata, tool, verdict):
    release = [workload("Job", "first"), merge_patch(workload("Job", "first"), {"metadata": metadata})]
    old = merge_patch(workload("Job", "first"), {"metadata": {"name": "old"}})
    assert ask([*NODES, old], "apply", release, tool=tool).verdict == verdict


def test_an_upgrade_does_not_install_crds():
    owner = {"meta.helm.sh/release-name": "shop", "meta.helm.sh/release-namespace": "default"}
    state = load([*NODES, merge_patch(service("web"), {"metadata": {"annotations": owner}})])
    state.settings = state.settings.replace_coverage(Coverage(api_versions=("v1", "apiextensions.k8s.io/v1")))
    result = Analysis(
        state, Question("apply", read([MONITOR, DEFINITION, service("web")]), seeds=1), suggests_fixes=False
    ).answer()
    assert (result.verdict, "an upgrade skips" in result.unknowns[0]) == ("unknown", True)


def test_a_policy_refuses_the_replica_set_of_a_deployment():
    result = ask(NODES + policy("false", "replicasets"), "apply", [deployment("web", 1)])
    assert (result.verdict, "refuses its ReplicaSet" in find(result, "web").cause) == ("fails", True)


@pytest.mark.parametrize(("given", "verdict"), [("Never", "fails"), ("PreemptLowerPriority", "ok")])
def test_a_template_cannot_override_the_preemption_policy(given, verdict):
    web = deployment("web", 1, priorityClassName="high", preemptionPolicy=given)
    assert ask([*NODES, from_server(priority_class("high", 1))], "apply", [web]).verdict == verdict


def test_only_one_priority_class_is_the_default():
    old, new = (priority_class(name, 1) | {"globalDefault": True} for name in ("old", "new"))
    assert [ask([*NODES, old], "apply", [sent]).verdict for sent in (old, new)] == ["ok", "fails"]


@pytest.mark.parametrize(("pool", "verdict"), [("n2", "ok"), ("other", "unknown")])
def test_a_namespace_may_select_nodes(pool, verdict):
    annotations = {"openshift.io/node-selector": f"kubernetes.io/hostname={pool}"}
    home = merge_patch(build("Namespace", "default", namespace=""), {"metadata": {"annotations": annotations}})
    assert ask([*NODES, home, *running(deployment("web", 1), "n1")], "drain", nodes=("n1",)).verdict == verdict


@pytest.mark.parametrize(("drivers", "verdict"), [([{"name": "disk", "nodeID": "n2"}], "ok"), ([], "unknown")])
def test_a_replacement_needs_its_csi_driver(drivers, verdict):
    listed = {"n1": [{"name": "disk", "nodeID": "n1"}], "n2": drivers}
    live = [build("CSINode", name, "storage.k8s.io/v1", "", spec={"drivers": found}) for name, found in listed.items()]
    live += volume_and_claim("data", ["a"], {"csi": {"driver": "disk", "volumeHandle": "a"}})
    live += running(deployment("web", 1, **mounting("data")), "n1")
    assert ask([node("n1", "a"), node("n2", "a"), *live], "drain", nodes=("n1",)).verdict == verdict


def test_a_workload_that_is_being_deleted_may_not_replace_its_pods():
    db = merge_patch(workload("StatefulSet", "db", 1), {"metadata": {"deletionTimestamp": "2026-01-01T00:00:00Z"}})
    assert ask(NODES + running(db, "n1"), "drain", nodes=("n1",)).verdict == "unknown"


def test_an_empty_volume_name_is_a_change_to_a_bound_claim():
    volume, claim = volume_and_claim("data", ["a"])
    sent = [merge_patch(claim, {"spec": {"volumeName": name}, "status": None}) for name in (None, "")]
    assert [ask([*NODES, volume, claim], "apply", [found]).verdict for found in sent] == ["ok", "fails"]


@pytest.mark.parametrize(("folder", "verdict"), [("crds", "ok"), ("templates/crds", "unknown")])
def test_comments_show_where_a_chart_has_its_crd(folder, verdict):
    text = f"# Source: app/{folder}/a.yaml\n{json.dumps(DEFINITION)}\n---\n{json.dumps(MONITOR)}"
    state = load(NODES)
    state.settings = state.settings.replace_coverage(Coverage(api_versions=("v1", "apiextensions.k8s.io/v1")))
    release = read_release([Source("release.yaml", content=text.encode())])
    assert Analysis(state, Question("apply", release, seeds=1), suggests_fixes=False).answer().verdict == verdict


def test_kubectl_refuses_another_namespace_than_its_flag():
    text = json.dumps(build("ConfigMap", "a", namespace="")) + "\n---\n" + json.dumps(build("ConfigMap", "b"))
    release = read_release([Source("release.yaml", content=text.encode())], "shop")
    result = Analysis(load(NODES), Question("apply", release, seeds=1, tool="kubectl"), suggests_fixes=False).answer()
    assert (result.verdict, "-n shop refuses" in result.unknowns[0]) == ("unknown", True)


def test_a_full_quota_delays_recovery_until_its_resync_and_the_next_retry():
    live = NODES + running(deployment("web", 1, **tolerating(5)), "n1")
    seconds = [
        find(ask([*live, quota({"pods": pods})], "outage", nodes=("n1",)), "web").recovery_seconds for pods in "21"
    ]
    assert seconds == [55, pytest.approx(50 + 664, abs=10)]


@pytest.mark.parametrize(
    ("metadata", "verdict"),
    [
        ({}, "fails"),
        ({"generation": 2}, "ok"),
        ({"generation": 2, "annotations": {"vpaUpdates": "app"}}, "fails"),
        (
            {"annotations": {"kubernetes.io/limit-ranger": "LimitRanger plugin set: cpu request for container app"}},
            "ok",
        ),
    ],
)
def test_a_replacement_inherits_only_what_a_webhook_added(metadata, verdict):
    containers = [{"name": "app", "image": "app:1", "resources": {"requests": {"cpu": "3"}}}]
    web = with_container(deployment("web", 1), resources={})
    live = with_pods(running(web, "n1"), {"metadata": metadata, "spec": {"containers": containers}})
    ranges = build("LimitRange", "small", spec={"limits": [{"type": "Container", "defaultRequest": {"cpu": "1"}}]})
    assert ask([node("n1"), node("n2", cpu="2"), ranges, *live], "drain", nodes=("n1",)).verdict == verdict


@pytest.mark.parametrize(
    ("version", "is_in_use", "verdict", "is_gate_named"),
    [("1.34", False, "fails", False), ("1.35", False, "unknown", True), ("1.35", True, "ok", False)],
)
def test_a_comparing_toleration_needs_its_feature_gate(version, is_in_use, verdict, is_gate_named):
    tolerations = [{"key": "sla", "operator": "Gt", "value": "900"}]
    objects = [*NODES, pod("old", "n1", tolerations=tolerations if is_in_use else [])]
    simulation = load_simulation(objects, {}, settings=set_version(Settings(), version))
    release = read([deployment("web", 1, tolerations=tolerations)])
    result = Analysis(simulation, Question("apply", seeds=1, release=release), suggests_fixes=False).answer()
    assert result.verdict == verdict
    assert any("TaintTolerationComparisonOperators" in text for text in result.unknowns) == is_gate_named


@pytest.mark.parametrize(("version", "binding"), [("1.17", 1), ("1.34", 0)])
def test_always_allow_frees_an_unready_pod_only_where_the_field_exists(version, binding):
    unready = {"status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "False"}]}}
    always = budget("web", minAvailable=1, unhealthyPodEvictionPolicy="AlwaysAllow")
    objects = [*NODES, always, *with_pods(running(deployment("web", 1), "n1"), unready)]
    state = load_simulation(objects, {}, settings=set_version(Settings(), version))
    assert len(find_binding_budgets(state.pods["default/web-0"], EvictionApi(state))) == binding


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("expression", "verdict"),
    [
        ("!has(POD.hostNetwork) && !has(POD.tolerations) && !has(POD.priorityClassName)", "ok"),
        ("has(POD.nodeSelector)", "fails"),
        ("has(POD.automountServiceAccountToken) && has(POD.volumes[0].emptyDir)", "ok"),
        ("POD.containers[0].resources.requests.cpu.endsWith('m')", "ok"),
        ("object.metadata.generation == 1 && has(object.status)", "ok"),
        ("size(object.metadata) < 9", "unknown"),
        ("object.status == {}", "unknown"),
        ("'uid' in object.metadata", "unknown"),
    ],
)
def test_a_policy_sees_the_decoded_object(expression, verdict):
    empty = {"hostNetwork": False, "tolerations": [], "priorityClassName": "", "nodeSelector": {}}
    web = deployment("web", 1, "0.5", automountServiceAccountToken=False, volumes=[{"name": "v"}], **empty)
    rules = policy(expression.replace("POD", "object.spec.template.spec"))
    assert ask([*NODES, *rules], "apply", [web]).verdict == verdict


@pytest.mark.parametrize(
    ("resource", "condition", "cpu", "verdict"),
    [
        ("pods", "true", 1, "unknown"),
        ("pods", "true", 99, "unknown"),
        ("deployments", "true", 99, "unknown"),
        ("pods", "false", 1, "ok"),
        ("jobs", "true", 1, "ok"),
    ],
)
def test_a_mutating_policy_that_matches_gives_unknown(resource, condition, cpu, verdict):
    rules = policy("true", resource, (), matchConditions=[{"name": "a", "expression": condition}])
    rules = [found | {"kind": found["kind"].replace("Validating", "Mutating")} for found in rules]
    assert ask([*NODES, *rules], "apply", [deployment("web", 1, cpu)]).verdict == verdict


@pytest.mark.parametrize(("spec", "verdict"), [({}, "unknown"), ({"automountServiceAccountToken": True}, "fails")])
def test_a_denial_of_the_token_depends_on_the_service_account(spec, verdict):
    rules = policy("!has(object.spec.volumes)", "pods")
    assert ask([*NODES, *rules], "apply", [deployment("web", 1, **spec)]).verdict == verdict


def build_bundle(*years):
    key, name, text = ed25519.Ed25519PrivateKey.generate(), x509.Name.from_rfc4514_string("CN=gate"), b""
    for year in years:
        builder = x509.CertificateBuilder(name, name, key.public_key(), 1, datetime(2020, 1, 1), datetime(year, 1, 1))
        text += builder.sign(key, None).public_bytes(Encoding.PEM)
    return base64.b64encode(text).decode()


@pytest.mark.parametrize(
    ("years", "failure_policy", "verdict"),
    [([2024], "Fail", "fails"), ([2024], "Ignore", "ok"), ([2024, 2030], "Fail", "ok"), ([], "Fail", "ok")],
)
def test_a_webhook_whose_certificates_have_expired_refuses_replacements(years, failure_policy, verdict):
    target = {"url": "https://gate.example.com", "caBundle": build_bundle(*years) or "Cg=="}
    hook = reduce_admission_object(webhook(clientConfig=target, failurePolicy=failure_policy)[1])
    assert reduce_admission_object(hook) == hook
    result = ask([node("a"), node("b"), *running(deployment("web", 1), "a"), hook], "drain", nodes=("a",))
    assert (result.verdict, "expired at 2024-01-01" in find(result, "web").cause) == (verdict, verdict == "fails")
