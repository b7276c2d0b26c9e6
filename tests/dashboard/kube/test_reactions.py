"""What the control plane adds to a write. The labs in tests/cluster have the same from a real one."""

import pytest

from scheduler.models import KubeObject
from scheduler.models.edit import Edit
from scheduler.services import objects_apply
from scheduler.services.edits.edit_wording import describe_edit
from scheduler.services.edits.reruns import edit_at
from tests.dashboard.kube.client import DEPLOYMENTS, PODS, KubeClient, build_deployment, build_pod, require_success
from tests.dashboard.roles import create_user
from tests.scheduler.builders import a_cluster
from tests.scheduler.mirror.feed import Feed

VOLUMES, CLAIMS = "api/v1/persistentvolumes", "api/v1/namespaces/default/persistentvolumeclaims"
REPLICA_SETS = "apis/apps/v1/namespaces/default/replicasets"
NEW_IMAGE = {"spec": {"template": {"spec": {"containers": [{"name": "app", "image": "app:2"}]}}}}
CLAIM = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}


@pytest.fixture
def cluster(db):
    return a_cluster(nodes=2, pods=0, bound=0, name="lab", settings={"controllers": True})


def read_statuses(kube):
    return [row["Status"] for path in (CLAIMS, VOLUMES) for row in kube.print_table(path)]


def start_claim_user(kube):
    volume = {"capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteOnce"], "hostPath": {"path": "/data"}}
    kube.create(VOLUMES, {"metadata": {"name": "spare"}, "spec": volume})
    kube.create(CLAIMS, {"metadata": {"name": "data"}, "spec": CLAIM})
    kube.create(PODS, build_pod("user", volumes=[{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]))
    kube.run()


def test_a_model_removes_a_claim_in_use_at_once(kube):
    start_claim_user(kube)
    KubeObject.objects.get(kind="PersistentVolumeClaim").delete()
    assert read_statuses(kube) == ["Released"]


@pytest.mark.slow
def test_a_deleted_claim_waits_for_its_pod_and_then_releases_its_volume(kube):
    start_claim_user(kube)
    require_success(kube.send("DELETE", f"{CLAIMS}/data"))
    assert read_statuses(kube) == ["Terminating", "Bound"]
    assert describe_edit(kube.cluster, Edit.objects.latest("first_seq")).title == "Delete: default/data"
    require_success(kube.send("DELETE", f"{PODS}/user", {"gracePeriodSeconds": 0}))
    assert read_statuses(kube) == ["Released"]
    require_success(kube.patch(f"{VOLUMES}/spare", {"spec": {"claimRef": None}}))
    assert read_statuses(kube) == ["Available"]


def test_a_claim_that_a_controller_made_has_an_age(kube):
    volume = {"name": "scratch", "ephemeral": {"volumeClaimTemplate": {"spec": CLAIM}}}
    kube.create(PODS, build_pod("user", volumes=[volume]))
    assert [row["Age"] for row in kube.print_table(CLAIMS)] == ["0s"]


def test_a_limit_range_notes_its_defaults_and_a_request_above_them_is_invalid(kube):
    limits = [{"type": "Container", "default": {"cpu": "600m", "memory": "1Gi"}}]
    kube.create("api/v1/namespaces/default/limitranges", {"metadata": {"name": "cap"}, "spec": {"limits": limits}})
    assert kube.create(PODS, build_pod("small"))["metadata"]["annotations"] == {
        "kubernetes.io/limit-ranger": "LimitRanger plugin set: memory request for container app; "
        "cpu, memory limit for container app"
    }
    causes = kube.send("POST", PODS, build_pod("large", "900m")).json()["details"]["causes"]
    assert [cause["field"] for cause in causes] == ["spec.containers[0].resources.requests"]


@pytest.mark.slow
def test_the_answer_to_a_write_has_the_status_from_before(kube):
    kube.create(DEPLOYMENTS, build_deployment("web"))
    kube.run()
    answer = require_success(kube.patch(f"{DEPLOYMENTS}/web?dryRun=All", {"spec": {"replicas": 9}}))
    assert answer["status"] == kube.get(f"{DEPLOYMENTS}/web")["status"]


def test_a_binding_is_a_resource_that_can_only_be_created(kube):
    verbs = {resource["name"]: resource["verbs"] for resource in kube.get("api/v1")["resources"]}
    assert verbs["bindings"] == ["create"]


@pytest.mark.parametrize(
    ("resources", "fields"),
    [
        ({"requests": {"example.com/fpga": 1}}, ["limits"]),
        ({"limits": {"example.com/fpga": "500m"}}, ["limits[example.com/fpga]", "requests[example.com/fpga]"]),
    ],
)
def test_an_extended_resource_needs_a_whole_limit(kube, resources, fields):
    deployment = build_deployment("web", resources=resources)
    pod = build_pod("web") | {"spec": deployment["spec"]["template"]["spec"]}
    for path, body, expected in ((PODS, pod, fields), (DEPLOYMENTS, deployment, fields[:1])):
        causes = kube.send("POST", path, body).json()["details"]["causes"]
        assert [cause["field"].partition(".resources.")[2] for cause in causes] == expected


def test_only_one_priority_class_is_the_default(kube):
    path = "apis/scheduling.k8s.io/v1/priorityclasses"
    kube.create(path, {"metadata": {"name": "first"}, "value": 1, "globalDefault": True})
    assert kube.send("POST", path, {"metadata": {"name": "next"}, "value": 2, "globalDefault": True}).status_code == 403
    kube.create(path, {"metadata": {"name": "next"}, "value": 2})
    assert "first is already marked as default" in kube.patch(f"{path}/next", {"globalDefault": True}).json()["message"]
    require_success(kube.patch(f"{path}/first", {"description": "Still the default."}))


@pytest.mark.slow
def test_a_pods_generation_counts_changes_of_its_spec_but_not_its_binding(kube):
    kube.create(PODS, build_pod("web"))
    kube.run()
    require_success(kube.patch(f"{PODS}/web", {"metadata": {"labels": {"tier": "front"}}}))
    assert kube.get(f"{PODS}/web")["metadata"]["generation"] == 1
    require_success(kube.patch(f"{PODS}/web", {"spec": {"containers": [{"name": "app", "image": "app:2"}]}}))
    assert kube.get(f"{PODS}/web")["metadata"]["generation"] == 2
    (event,) = kube.get("api/v1/events?fieldSelector=source=default-scheduler")["items"]
    assert (event["reason"], event["source"]) == ("Scheduled", {})


def list_generations(kube, plural):
    items = kube.get(f"apis/apps/v1/namespaces/default/{plural}")["items"]
    return sorted((item["metadata"]["generation"], item["status"].get("observedGeneration")) for item in items)


@pytest.mark.slow
def test_a_replica_sets_generation_counts_its_scalings_and_no_other_change(kube):
    kube.create(DEPLOYMENTS, build_deployment("web"))
    kube.run()
    (replica_set,) = kube.get(REPLICA_SETS)["items"]
    require_success(
        kube.patch(f"{REPLICA_SETS}/{replica_set['metadata']['name']}", {"metadata": {"labels": {"a": "b"}}})
    )
    assert list_generations(kube, "replicasets") == [(1, 1)]
    require_success(kube.patch(f"{DEPLOYMENTS}/web", {"spec": {"replicas": 3}}))
    kube.run()
    assert list_generations(kube, "replicasets") == [(2, 2)]
    require_success(kube.patch(f"{DEPLOYMENTS}/web", NEW_IMAGE))
    kube.run()
    assert list_generations(kube, "replicasets") == [(3, 3), (5, 5)]


def test_a_template_that_changes_before_the_first_reconcile_makes_one_generation(kube):
    stateful_sets = "apis/apps/v1/namespaces/default/statefulsets"
    kube.create(stateful_sets, build_deployment("db") | {"kind": "StatefulSet"})
    require_success(kube.patch(f"{stateful_sets}/db", NEW_IMAGE))
    assert list_generations(kube, "statefulsets") == [(2, None)]


@pytest.mark.slow
def test_orphaning_makes_no_generation_and_is_repeated_after_an_edit_in_the_past(kube):
    cluster = kube.cluster
    kube.create(DEPLOYMENTS, build_deployment("web"))
    kube.run()
    cluster.refresh_from_db()
    before = cluster.seq
    require_success(kube.send("DELETE", f"{DEPLOYMENTS}/web", {"propagationPolicy": "Orphan"}))
    assert list_generations(kube, "replicasets") == [(1, 1)]
    cluster.refresh_from_db()
    assert describe_edit(cluster, Edit.objects.latest("first_seq")).title == "Delete: default/web"
    edit_at(cluster.pk, before, cluster.seq, lambda: objects_apply(cluster.pk, [build_pod("other")]), "")
    kube.run()
    assert kube.get(DEPLOYMENTS)["items"] == []
    assert list_generations(kube, "replicasets") == [(1, 1)]


def test_a_mirror_shows_the_real_generation(db):
    feed = Feed()
    for generation in (1, 2):
        deployment = build_deployment("web", replicas=generation) | {"status": {"observedGeneration": generation}}
        deployment["metadata"] |= {"namespace": "default", "generation": generation}
        feed.put(deployment)
    served = KubeClient(create_user("ada", "admin"), feed.cluster).get(f"{DEPLOYMENTS}/web")
    assert (served["metadata"]["generation"], served["status"]["observedGeneration"]) == (2, 2)


def test_a_quota_shows_how_many_objects_there_are(kube):
    quotas, hard = "api/v1/namespaces/default/resourcequotas", {"count/deployments.apps": "3", "services": "1"}
    kube.create(quotas, {"metadata": {"name": "few"}, "spec": {"hard": hard}})
    kube.create(DEPLOYMENTS, build_deployment("web"))
    assert kube.print_table(quotas)[0]["Request"] == "count/deployments.apps: 1/3, services: 0/1"


def test_a_pod_with_an_init_container_initializes_until_it_has_started(db):
    pod = build_pod("web", nodeName="node-0", initContainers=[{"name": "setup", "image": "setup:1"}])
    cluster = a_cluster(nodes=1, pods=0, bound=0, more=[pod | {"status": {"phase": "Pending"}}])
    assert KubeClient(create_user("ada", "admin"), cluster).print_table(PODS)[0]["Status"] == "Init:0/1"
