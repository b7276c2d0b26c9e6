import json

import pytest

from scheduler.engine.errors import Invalid
from tests.what_if.asking import ask, find, judged
from tests.what_if.manifests import (
    HOSTNAME,
    ZONE,
    deployment,
    mounting,
    node,
    pod,
    priority_class,
    quota,
    rolling,
    running,
    volume_and_claim,
    workload,
    zoned_nodes,
)
from tests.what_if.scaled_workloads import HPA, autoscaler, other, united


def full_node(**fields):
    return [node("n1"), *running(deployment("web", 4, fields=fields), *["n1"] * 4)]


def test_a_new_workload_fits_and_the_room_for_more_is_counted():
    result = ask(zoned_nodes(), "apply", [deployment("web", 2)])
    assert judged(result, "web") == ("ok", "created", 0, 2)
    assert (find(result, "web").more_replicas, find(result, "web").more_replicas_limit) == (10, "nodes")
    result = ask([*zoned_nodes(), quota({"requests.cpu": "5"})], "apply", [deployment("web", 2)])
    assert (find(result, "web").more_replicas, find(result, "web").more_replicas_limit) == (3, "quota")


@pytest.mark.parametrize(
    ("fields", "verdict"), [(rolling(1, 0), "fails"), (rolling(0, 1), "ok"), ({"strategy": {"type": "Recreate"}}, "ok")]
)
def test_an_update_is_not_counted_twice_but_needs_room_for_its_surge(fields, verdict):
    result = ask(full_node(), "apply", [deployment("web", 4, image="app:2", fields=fields)])
    assert (result.verdict, find(result, "web").after) == (verdict, 4)
    assert ("blocks itself" in find(result, "web").cause) == (verdict == "fails")


def test_the_api_servers_defaults_do_not_start_a_rollout():
    live = deployment("web", 4, "1000m", dnsPolicy="ClusterFirst", securityContext={}, fields=rolling(1, 0))
    live["spec"]["template"]["spec"]["containers"][0]["imagePullPolicy"] = "IfNotPresent"
    result = ask([node("n1"), *running(live, *["n1"] * 4)], "apply", [deployment("web", 4, fields=rolling(1, 0))])
    assert judged(result, "web") == ("ok", "unaffected", 4, 4)


def test_a_manifest_without_replicas_keeps_the_present_number():
    result = ask(full_node(), "apply", [deployment("web", None, "2", fields=rolling(0, 1))])
    assert (result.verdict, find(result, "web").desired) == ("fails", 4)


def test_kubectl_apply_keeps_what_others_added():
    live = deployment("web", 1, nodeSelector={ZONE: "a"})
    last = {"kubectl.kubernetes.io/last-applied-configuration": json.dumps(deployment("web", 1))}
    objects = running(live | {"metadata": live["metadata"] | {"annotations": last}}, "a1")
    assert ask([*zoned_nodes(), *objects], "apply", [deployment("web", 5)]).verdict == "fails"
    assert ask([*zoned_nodes(), *running(live, "a1")], "apply", [deployment("web", 5)]).verdict == "ok"


@pytest.mark.parametrize(("fields", "verdict"), [(rolling(1, 0), "fails"), (rolling(1, 1), "unknown")])
def test_a_quota_can_block_the_surge(fields, verdict):
    """The second rollout finishes, but its ReplicaSet's backoff grows beyond the progress deadline."""
    objects = [*full_node(), node("n2"), quota({"requests.cpu": "4"})]
    result = ask(objects, "apply", [deployment("web", 4, image="app:2", fields=fields)])
    assert result.verdict == verdict
    assert ("xceeded quota" in find(result, "web").cause) == (verdict == "fails")


def test_a_quota_on_the_number_of_objects_counts():
    objects = [*full_node(), node("n2"), quota({"count/deployments.apps": "1"})]
    assert ask(objects, "apply", [deployment("api", 1)]).blockers[0].kind == "ResourceQuota"


@pytest.mark.parametrize(("spare", "verdict"), [("1", "ok"), ("500m", "fails")])
def test_victims_are_named_and_must_find_another_node(spare, verdict):
    release = [
        priority_class("high", 100),
        deployment("api", 1, nodeSelector={HOSTNAME: "n1"}, priorityClassName="high"),
    ]
    result = ask([*full_node(), node("n2", cpu=spare)], "apply", release)
    assert result.verdict == verdict
    assert [(one.node, one.to) for one in result.preempted] == [("n1", "n2" if verdict == "ok" else "")]


@pytest.mark.parametrize(("owner", "verdict"), [(None, "fails"), (("example.com/v1", "Cache", "c"), "unknown")])
def test_a_victim_without_a_simulated_controller_is_not_ok(owner, verdict):
    objects = [node("n1"), node("n2"), priority_class("high", 100), pod("victim", "n1", "4", owner)]
    release = [deployment("api", 1, nodeSelector={HOSTNAME: "n1"}, priorityClassName="high")]
    assert ask(objects, "apply", release).verdict == verdict


def cron_job(cpu):
    return other(
        "CronJob", "batch/v1", schedule="@daily", jobTemplate={"spec": workload("Job", "web", cpu=cpu)["spec"]}
    )


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("release", "verdict"),
    [
        ([deployment("web", 12), other("ConfigMap", "v1")], "ok"),
        ([deployment("web", 13)], "fails"),
        ([deployment("web", None), HPA], "fails"),
        ([other("Rollout", replicas=99)], "unknown"),
        ([deployment("web", 1, schedulerName="volcano")], "unknown"),
        ([deployment("web", 1, schedulingGates=[{"name": "example.com/wait"}])], "unknown"),
        ([deployment("web", 1, runtimeClassName="kata")], "unknown"),
        ([deployment("web", 1, priorityClassName="high")], "unknown"),
        ([deployment("web", 1, priorityClassName="high"), priority_class("low", 1)], "fails"),
        ([deployment("web", 4, nodeName="a1")], "ok"),
        ([deployment("web", 5, nodeName="a1")], "fails"),
        ([deployment("web", 1, nodeName="absent")], "fails"),
        ([workload("DaemonSet", "agent", cpu="4")], "ok"),
        ([workload("DaemonSet", "agent", cpu="5")], "fails"),
        ([workload("StatefulSet", "db", 4, "3")], "fails"),
        ([workload("Job", "migrate", cpu="5")], "fails"),
        ([workload("Job", "migrate", cpu="5", fields={"suspend": True})], "ok"),
        ([pod("bare", cpu="5")], "fails"),
        ([cron_job("1")], "ok"),
        ([cron_job("5")], "fails"),
    ],
)
def test_verdicts_on_an_empty_cluster(release, verdict):
    assert ask(zoned_nodes(), "apply", release).verdict == verdict


@pytest.mark.parametrize(("kind", "replicas"), [("StatefulSet", 3), ("DaemonSet", None)])
@pytest.mark.parametrize(("cpu", "verdict"), [("4", "ok"), ("5", "fails")])
def test_statefulsets_and_daemonsets_roll_out(kind, replicas, cpu, verdict):
    objects = [*zoned_nodes(), workload(kind, "db", replicas)]
    result = ask(objects, "apply", [workload(kind, "db", replicas, cpu)])
    assert judged(result, "db") == ((verdict, "updated", 3, 3) if verdict == "ok" else (verdict, "degraded", 3, 2))


def test_a_uniteddeployment_is_updated():
    result = ask([*zoned_nodes(), united(2)], "apply", [united(6)])
    assert (*judged(result, "web"), find(result, "web").more_replicas) == ("ok", "updated", 2, 6, 2)
    assert judged(ask([*zoned_nodes(), united(2)], "apply", [united(10)]), "web") == ("fails", "degraded", 2, 8)


def test_an_unchanged_workload_that_was_short_before_does_not_fail():
    result = ask([node("n1"), deployment("big", 2, "3")], "apply", [deployment("big", 2, "3"), deployment("api", 1)])
    assert (result.verdict, [one.name for one in result.existing_problems]) == ("ok", ["big"])
    assert ask([node("n1"), deployment("big", 2, "3")], "apply", [deployment("big", 3, "3")]).verdict == "fails"


def test_a_change_to_an_immutable_field_is_refused():
    changed = deployment("web", 4)
    changed["spec"]["selector"]["matchLabels"] = changed["spec"]["template"]["metadata"]["labels"] = {"app": "new"}
    assert "spec.selector: field is immutable" in ask(full_node(), "apply", [changed]).blockers[0].cause


@pytest.mark.parametrize(("fields", "verdict"), [({}, "fails"), (rolling(1, 1), "ok")])
def test_a_rollout_can_move_a_disk_only_if_the_old_pod_goes_first(fields, verdict):
    disk = {"csi": {"driver": "disk.example.com", "volumeHandle": "1"}}
    objects = [
        *zoned_nodes(),
        *volume_and_claim("data", "abc", disk),
        *running(deployment("web", 1, "3", **mounting("data")), "a1"),
    ]
    result = ask(objects, "apply", [deployment("web", 1, "3", image="app:2", fields=fields, **mounting("data"))])
    assert (result.verdict, "Multi-Attach" in find(result, "web").cause) == (verdict, verdict == "fails")


def test_pods_that_the_cluster_refuses_for_an_unknown_reason_are_not_assumed_to_run():
    refused = running(deployment("web", 2))
    condition = {"type": "ReplicaFailure", "status": "True", "message": "violates PodSecurity"}
    refused[1]["status"] = {"replicas": 0, "conditions": [condition]}
    assert ask([node("n1"), *refused], "apply", [deployment("web", 3)]).verdict == "unknown"


def broken(**fields):
    return [deployment("web", 1, fields=fields)]


@pytest.mark.parametrize(
    ("release", "message"),
    [
        ([], "no Kubernetes objects"),
        ([deployment("web", 1, "lots")], "spec.template.spec.containers"),
        ([deployment("web", 1, nodeSelecter={})], "did you mean nodeSelector"),
        (broken(selector={"matchLabels": {"app": "other"}}), "does not match"),
        (broken(template={}), "containers"),
        ([deployment("web", 10**6)], "at most"),
        ([deployment("web", 1) | {"apiVersion": "extensions/v1beta1"}], "expected apps/v1"),
    ],
)
def test_an_invalid_manifest_is_an_error(release, message):
    with pytest.raises(Invalid, match=message):
        ask(zoned_nodes(), "apply", release)


def test_new_and_updated_workloads_get_the_sidecar_that_running_pods_have():
    objects = [node("n1"), *running(deployment("web", 1, fields=rolling(0, 1)), "n1")]
    sidecar = {"name": "proxy", "image": "proxy", "resources": {"requests": {"cpu": "1"}}}
    objects[-1]["spec"]["containers"] = [*objects[-1]["spec"]["containers"], sidecar]
    releases = [("api", "1"), ("api", "2"), ("web", "3"), ("web", "4")]
    verdicts = [
        ask(objects, "apply", [deployment(name, 1, cpu, fields=rolling(0, 1))]).verdict for name, cpu in releases
    ]
    assert verdicts == ["ok", "fails", "ok", "fails"]


@pytest.mark.parametrize(
    ("live", "desired"), [(autoscaler(6), 6), (autoscaler(1, {"desiredReplicas": 6}), 6), (autoscaler(1), 2)]
)
def test_the_clusters_autoscaler_restores_the_replicas(live, desired):
    objects = [node("n1"), *running(deployment("web", 6, "500m", fields=rolling(0, 1)), *["n1"] * 6), live]
    result = ask(objects, "apply", [deployment("web", 2, fields=rolling(0, 1))])
    assert (result.verdict, find(result, "web").desired) == ("ok" if desired == 2 else "fails", desired)


@pytest.mark.parametrize(("low", "verdict"), [(4, "ok"), (5, "fails")])
def test_a_released_autoscaler_scales_a_workload_of_the_cluster(low, verdict):
    assert ask(full_node(), "apply", [autoscaler(low)]).verdict == verdict


@pytest.mark.parametrize(("percent", "verdict"), [(30, "ok"), (70, "unknown")])
def test_a_smaller_request_makes_the_autoscaler_add_replicas(percent, verdict):
    measured = {"type": "Resource", "resource": {"name": "cpu", "current": {"averageUtilization": percent}}}
    objects = [*full_node(), autoscaler(4, {"currentMetrics": [measured]})]
    assert ask(objects, "apply", [deployment("web", 4, "500m")]).verdict == verdict


def test_a_release_may_have_an_exported_pod_with_a_controller():
    exported = pod("p", owner=("example.com/v1", "Task", "nightly")) | {"status": {"phase": "Pending"}}
    assert [(one.kind, one.name) for one in ask([node("a")], "apply", [exported]).workloads] == [("Task", "nightly")]
