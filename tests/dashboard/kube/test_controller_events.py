"""What the workloads' controllers report. The labs compare the same messages with a real control plane's."""

import re

import pytest

from dashboard.kube.events import records
from scheduler import store
from scheduler.services.loading import imports
from scheduler.services.resources.clusters import cluster_reset
from tests.dashboard.kube.client import DEPLOYMENTS, PODS, KubeClient, build_deployment, build_pod, require_success
from tests.dashboard.roles import create_user

JOBS = "apis/batch/v1/namespaces/default/jobs"


def list_events(kube, selector):
    events = kube.get(f"api/v1/events?fieldSelector={selector}")["items"]
    return sorted(events, key=lambda event: int(event["metadata"]["resourceVersion"]))


def list_messages(kube, kind):
    """Return the messages in order, with * for the generated parts of names."""
    events = list_events(kube, f"involvedObject.kind={kind}")
    return [re.sub(r"(-[bcdfghj-np-tv-z24-9]{5,10})+\b", "-*", event["message"]) for event in events]


def build_job(**spec):
    template = {"metadata": {"annotations": {"podium.dev/duration": "5s"}}, "spec": build_pod("")["spec"]}
    template["spec"]["restartPolicy"] = "Never"
    return {"metadata": {"name": "sum"}, "spec": {"template": template, **spec}}


def change(kube, path, patch):
    require_success(kube.patch(path, patch))
    kube.run()


@pytest.mark.slow
def test_a_deployment_reports_each_scaling_and_its_replica_set_each_pod(kube):
    uid = kube.create(DEPLOYMENTS, build_deployment("web"))["metadata"]["uid"]
    assert list_events(kube, "") == []
    kube.run()
    seq = store.identity_of(kube.cluster.pk)[1]
    change(kube, f"{DEPLOYMENTS}/web", {"spec": {"replicas": 1}})
    scalings = ["Scaled up replica set web-* from 0 to 2", "Scaled down replica set web-* from 2 to 1"]
    assert list_messages(kube, "Deployment") == scalings
    assert list_messages(kube, "ReplicaSet") == ["Created pod: web-*", "Created pod: web-*", "Deleted pod: web-*"]
    assert len(list_events(kube, f"involvedObject.uid={uid},involvedObject.name=web,source=deployment-controller")) == 2
    cluster_reset(kube.cluster.pk, seq)
    assert list_messages(kube, "Deployment") == scalings[:1]


@pytest.mark.slow
def test_what_a_user_or_the_garbage_collector_does_is_not_reported_as_a_controllers(kube):
    kube.create(DEPLOYMENTS, build_deployment("web", replicas=1))
    kube.run()
    (pod,) = kube.get(PODS)["items"]
    before = list_events(kube, "involvedObject.kind!=Pod")
    copy = build_pod("copy")
    copy["metadata"] |= {name: pod["metadata"][name] for name in ("labels", "ownerReferences")}
    kube.create(PODS, copy)
    require_success(kube.send("DELETE", f"{PODS}/copy"))
    require_success(kube.send("DELETE", f"{DEPLOYMENTS}/web"))
    kube.run()
    after = list_events(kube, "involvedObject.kind!=Pod")
    assert [(event["involvedObject"], event["message"]) for event in after] == [
        (event["involvedObject"], event["message"]) for event in before
    ]


def test_an_imported_pod_was_created_by_no_simulated_controller(db):
    kube = KubeClient(create_user("vera", "viewer"), imports.autoscaled_create())
    assert list_events(kube, "reason=SuccessfulCreate") == []


@pytest.mark.slow
def test_from_the_tenth_similar_events_are_combined(kube):
    kube.create(DEPLOYMENTS, build_deployment("web", replicas=12))
    kube.run()
    combined = "(combined from similar events): Created pod: web-*"
    assert list_messages(kube, "ReplicaSet") == [*["Created pod: web-*"] * 9, combined]
    assert [event["count"] for event in list_events(kube, "reason=SuccessfulCreate")] == [*[1] * 9, 3]
    assert len(list_events(kube, "reason=Scheduled")) == 12


@pytest.mark.slow
def test_a_stateful_sets_new_pod_repeats_its_event_and_gets_none_of_the_old_pods(kube):
    kube.create("apis/apps/v1/namespaces/default/statefulsets", build_deployment("db", 1) | {"kind": "StatefulSet"})
    kube.run()
    old = require_success(kube.send("DELETE", f"{PODS}/db-0"))
    kube.run()
    (event,) = list_events(kube, "involvedObject.kind=StatefulSet")
    assert (event["message"], event["count"]) == ("create Pod db-0 in StatefulSet db successful", 2)
    uids = [pod["metadata"]["uid"] for pod in (old, kube.get(f"{PODS}/db-0"))]
    assert [event["involvedObject"]["uid"] for event in list_events(kube, "reason=Scheduled")] == uids


@pytest.mark.slow
def test_each_controller_has_its_own_name_and_words(kube):
    claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    database, agent, legacy = (build_deployment(name, 1)["spec"] for name in ("db", "agent", "legacy"))
    database["volumeClaimTemplates"] = [{"metadata": {"name": "data"}, "spec": claim}]
    del agent["replicas"], legacy["selector"]
    sets = "apis/apps/v1/namespaces/default/statefulsets"
    kube.create(sets, {"metadata": {"name": "db"}, "spec": database})
    kube.create("apis/apps/v1/namespaces/default/daemonsets", {"metadata": {"name": "agent"}, "spec": agent})
    kube.create("api/v1/namespaces/default/replicationcontrollers", {"metadata": {"name": "legacy"}, "spec": legacy})
    kube.create(JOBS, build_job(suspend=True))
    kube.run()
    change(kube, f"{sets}/db", {"spec": {"replicas": 0}})
    change(kube, f"{JOBS}/sum", {"spec": {"suspend": False}})
    assert list_messages(kube, "StatefulSet") == [
        "create Claim data-db-0 Pod db-0 in StatefulSet db success",
        "create Pod db-0 in StatefulSet db successful",
        "delete Pod db-0 in StatefulSet db successful",
    ]
    assert list_messages(kube, "Job") == ["Job suspended", "Job resumed", "Created pod: sum-*", "Job completed"]
    sources = {event["source"]["component"] for event in list_events(kube, "reason=SuccessfulCreate")}
    assert sources == {f"{name}-controller" for name in ("statefulset", "daemonset", "replication", "job")}


@pytest.mark.sweep
@pytest.mark.parametrize(("spec", "pods"), [({}, 1), ({"completions": 3}, 3), ({"parallelism": 2}, 2)])
def test_a_job_is_completed_once(kube, spec, pods):
    kube.create(JOBS, build_job(**spec))
    kube.run()
    assert list_messages(kube, "Job") == [*["Created pod: sum-*"] * pods, "Job completed"]
    change(kube, f"{JOBS}/sum", {"metadata": {"labels": {"seen": "yes"}}})
    assert [event["count"] for event in list_events(kube, "reason=Completed")] == [1]


def test_a_cron_job_reports_its_job(kube):
    spec = {"schedule": "* * * * *", "jobTemplate": {"spec": build_job()["spec"]}}
    kube.create("apis/batch/v1/namespaces/default/cronjobs", {"metadata": {"name": "tick"}, "spec": spec})
    kube.run()
    assert list_messages(kube, "CronJob") == ["Created job tick-*", "Saw completed job: tick-*, condition: Complete"]


@pytest.mark.slow
def test_only_a_pods_own_events_are_sought_beyond_the_recent_log(kube, monkeypatch):
    monkeypatch.setattr(records, "_MAX_SEARCHED", 5)
    kube.create(PODS, build_pod("early"))
    kube.run()
    for number in range(5):
        kube.create(PODS, build_pod(f"later-{number}"))
    assert list_events(kube, "") == []
    (event,) = list_events(kube, "involvedObject.name=early,metadata.namespace=default")
    assert kube.get(f"api/v1/namespaces/default/events/{event['metadata']['name']}")["reason"] == "Scheduled"


def test_a_taint_reports_each_pod_that_it_evicts_once(kube):
    toleration = {"operator": "Exists", "effect": "NoExecute", "tolerationSeconds": 5}
    kube.create(PODS, build_pod("now", nodeName="node-0"))
    kube.create(PODS, build_pod("later", nodeName="node-0", tolerations=[toleration]))
    change(kube, "api/v1/nodes/node-0", {"spec": {"taints": [{"key": "repair", "effect": "NoExecute"}]}})
    events = list_events(kube, "reason=TaintManagerEviction,source=taint-eviction-controller")
    expected = [(f"Marking for deletion Pod default/{name}", 1) for name in ("now", "later")]
    assert [(event["message"], event["count"]) for event in events] == expected
