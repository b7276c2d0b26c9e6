"""Lists, tables and Events, and what they derive."""

import json
import time

import pytest
from kubernetes.client import ApiClient, models

from dashboard.kube.resources import list_resources
from scheduler.engine.clock import parse_time
from scheduler.services.loading import imports
from scheduler.services.running.steps import take_step
from tests.dashboard.kube.client import DEPLOYMENTS, PODS, KubeClient, build_deployment, build_pod
from tests.dashboard.roles import create_user


@pytest.mark.slow
def test_a_pod_is_pending_then_starts_then_runs(kube):
    kube.create(DEPLOYMENTS, build_deployment("web", 1))
    seen = []
    while take_step(kube.cluster.pk):
        seen += [(row["Status"], row["Ready"], row["IP"] != "<none>") for row in kube.print_table(PODS)]
    assert list(dict.fromkeys(seen)) == [
        ("Pending", "0/1", False),
        ("ContainerCreating", "0/1", False),
        ("Running", "1/1", True),
    ]


def test_the_schedulers_message_is_a_condition_and_an_event_of_the_wall_clock(kube):
    kube.create(PODS, build_pod("huge", cpu="999"))
    kube.run()
    (condition,) = kube.get(f"{PODS}/huge")["status"]["conditions"]
    (event,) = kube.get("api/v1/namespaces/default/events?fieldSelector=involvedObject.name=huge")["items"]
    assert (condition["reason"], event["reason"]) == ("Unschedulable", "FailedScheduling")
    assert "2 Insufficient cpu" in condition["message"] == event["message"]
    assert abs(parse_time(event["lastTimestamp"]) / 1e6 - time.time()) < 600


@pytest.mark.slow
def test_a_generation_is_observed_only_once_its_controller_has_run(kube):
    def read_generations():
        deployment = kube.get(f"{DEPLOYMENTS}/web")
        return deployment["metadata"]["generation"], deployment["status"].get("observedGeneration")

    kube.create(DEPLOYMENTS, build_deployment("web"))
    assert read_generations() == (1, None)
    kube.run()
    kube.patch(f"{DEPLOYMENTS}/web", {"metadata": {"labels": {"a": "b"}}})
    assert read_generations() == (1, 1)
    kube.patch(f"{DEPLOYMENTS}/web/scale", {"spec": {"replicas": 3}}, "merge")
    assert read_generations() == (2, 1)
    kube.run()
    assert read_generations() == (2, 2)


@pytest.mark.slow
def test_pages_have_each_object_once(kube):
    for number in range(5):
        kube.create(PODS, build_pod(f"p{number}", labels={"odd": str(number % 2)}))
    names, token = [], ""
    while token is not None:
        page = kube.get(f"{PODS}?limit=2&labelSelector=odd=0&continue={token}")
        names += [item["metadata"]["name"] for item in page["items"]]
        token = page["metadata"].get("continue")
    assert names == ["p0", "p2", "p4"]


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("path", "code", "message"),
    [
        (f"{PODS}/none", 404, 'pods "none" not found'),
        (f"{PODS}?fieldSelector=spec.x=1", 400, "field label not supported: spec.x"),
        (f"{PODS}?labelSelector=a+in", 400, "unable to parse requirement"),
        (f"{PODS}?continue=x", 400, "continue key is not valid"),
        (f"{PODS}?limit=-1", 400, "limit must be"),
        (f"{PODS}/web/log", 400, "Podium runs no containers"),
        ("api/v1/namespaces/default/nodes", 404, "could not find the requested resource"),
        ("apis/metrics.k8s.io/v1beta1", 404, "could not find the requested resource"),
    ],
)
def test_a_bad_read_gets_a_status(kube, path, code, message):
    status = kube.send("GET", path).json()
    assert (status["kind"], status["code"]) == ("Status", code)
    assert message in status["message"]


def test_built_in_groups_come_first(kube):
    names = [group["name"] for group in kube.get("apis")["groups"]]
    assert names.index("apps") < names.index("apps.kruise.io")


@pytest.mark.parametrize("demo", ["demo", "autoscaled", "rollout", "tour", "classic", "lab"])
@pytest.mark.slow
def test_the_python_client_reads_every_kind_of_a_demo(db, demo):
    cluster = imports.DEMOS[demo]()
    kube, decoder, decoded = KubeClient(create_user("vera", "viewer"), cluster), ApiClient(), 0
    for _ in range(12):
        take_step(cluster.pk)
    for resource in list_resources(cluster.pk):
        path = f"{'apis' if resource.group else 'api'}/{resource.api_version}/{resource.plural}"
        listed = kube.get(path)
        assert len(kube.print_table(path)) == len(listed["items"])
        model = f"{resource.api_version.rpartition('/')[2].title()}{resource.api_kind}List"
        model = f"{'Events' if resource.group else 'Core'}V1EventList" if resource.kind == "Event" else model
        if resource.group != "apps.kruise.io" and hasattr(models, model):
            decoded += len(decoder.deserialize(json.dumps(listed), model, "application/json").items)
    assert decoded > 8


def test_a_workload_without_a_status_counts_its_pods(db):
    kube = KubeClient(create_user("vera", "viewer"), imports.autoscaled_create())
    assert "4/6" in [row["Ready"] for row in kube.print_table("apis/apps/v1/deployments")]


def test_only_pages_log_a_missing_object(kube, admin_client, caplog):
    assert kube.send("GET", f"{PODS}/absent").status_code == admin_client.get("/c/absent/").status_code == 404
    assert [record.getMessage() for record in caplog.records] == ["Not Found: /c/absent/"]


@pytest.mark.parametrize("service", ["peers", None])
def test_a_stateful_pod_has_its_own_host_name_and_its_claims_first(kube, service):
    workload = build_deployment("db", 1) | {"kind": "StatefulSet"}
    claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    workload["spec"]["volumeClaimTemplates"] = [{"metadata": {"name": "data"}, "spec": claim}]
    workload["spec"]["serviceName"] = service
    workload["spec"]["template"]["spec"] |= {"hostname": "a", "subdomain": "b", "volumes": [{"name": "scratch"}]}
    kube.create("apis/apps/v1/namespaces/default/statefulsets", workload)
    kube.run()
    spec = kube.get(f"{PODS}/db-0")["spec"]
    assert (spec["hostname"], spec.get("subdomain")) == ("db-0", service)
    assert [volume["name"] for volume in spec["volumes"]] == ["data", "scratch"]


@pytest.mark.parametrize("field", ["serviceAccount", "serviceAccountName"])
def test_a_template_has_both_names_of_its_account_and_writing_it_back_changes_nothing(kube, field):
    workload = build_deployment("web")
    workload["spec"]["template"]["spec"] |= {field: "robot", "volumes": [{"name": "root", "hostPath": {"path": "/"}}]}
    served = kube.create(DEPLOYMENTS, workload)
    spec = served["spec"]["template"]["spec"]
    assert spec["serviceAccount"] == spec["serviceAccountName"] == "robot"
    assert spec["volumes"][0]["hostPath"] == {"path": "/", "type": ""}
    for body in (served, workload):
        assert kube.send("PUT", f"{DEPLOYMENTS}/web", body).json()["metadata"]["generation"] == 1
        assert kube.get(f"{DEPLOYMENTS}/web")["spec"] == served["spec"]
    changed = kube.patch(f"{DEPLOYMENTS}/web", {"spec": {"template": {"spec": {"serviceAccountName": "other"}}}})
    assert changed.json()["spec"]["template"]["spec"]["serviceAccount"] == "other"


def test_a_services_defaults_follow_its_type(kube):
    path = "api/v1/namespaces/default/services"
    service = {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "web"}, "spec": {"ports": [{"port": 80}]}}
    kube.create(path, service)
    defaults = {"LoadBalancer": ("Cluster", True), "NodePort": ("Cluster", None), "ClusterIP": (None, None)}
    for service_type, expected in defaults.items():
        spec = kube.patch(f"{path}/web", {"spec": {"type": service_type}}).json()["spec"]
        assert (spec.get("externalTrafficPolicy"), spec.get("allocateLoadBalancerNodePorts")) == expected
