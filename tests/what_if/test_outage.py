import pytest

from scheduler.engine.errors import Invalid
from tests.what_if.asking import ask, find, judged
from tests.what_if.manifests import (
    ZONE,
    apart,
    budget,
    deployment,
    mounting,
    node,
    pod,
    priority_class,
    quota,
    running,
    spread,
    tolerating,
    volume_and_claim,
    workload,
    zoned_nodes,
)

LOSE_A = {"selector": f"{ZONE}=a"}


def web(**spec):
    return running(deployment("web", 3, **spec), "a1", "b1", "c1")


def test_a_deployment_recovers_after_detection_and_its_toleration():
    result = ask([*zoned_nodes(), *web(**tolerating(60))], "outage", **LOSE_A)
    assert judged(result, "web") == ("ok", "recovers", 3, 3)
    assert find(result, "web").recovery_seconds == 50 + 60
    assert [(one.node, one.to in ("b1", "c1")) for one in result.moves] == [("a1", True)]
    assert (result.nodes_added, result.nodes_removed) == (0, [])


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("spec", "verdict"),
    [
        ({}, "ok"),
        (tolerating(), "fails"),
        ({"tolerations": [{"operator": "Exists"}]}, "fails"),
        (spread("web"), "fails"),
        (spread("web", nodeTaintsPolicy="Honor"), "ok"),
        (spread("web", nodeTaintsPolicy="Honor", minDomains=3), "fails"),
        (apart("web"), "fails"),
        ({"cpu": "3"}, "fails"),
        ({"schedulerName": "volcano"}, "unknown"),
    ],
)
def test_lost_nodes_stay_and_count_for_spread(spec, verdict):
    assert ask([*zoned_nodes(), *web(**spec)], "outage", **LOSE_A).verdict == verdict


def test_a_statefulset_pod_is_not_replaced_and_a_daemonset_pod_does_not_matter():
    agent = running(workload("DaemonSet", "agent"), "a1", "b1", "c1")
    assert judged(ask([*zoned_nodes(), *agent], "outage", **LOSE_A), "agent") == ("ok", "unaffected", 3, 2)
    result = ask([*zoned_nodes(), *agent, *running(workload("StatefulSet", "db", 2), "a1", "b1")], "outage", **LOSE_A)
    assert judged(result, "db") == ("fails", "degraded", 2, 1)
    assert "StatefulSet does not replace" in find(result, "db").cause


@pytest.mark.parametrize(
    ("zones", "source", "expected"),
    [
        ("a", None, ("fails", "down", 1, 0)),
        ("ab", None, ("ok", "recovers", 1, 1)),
        ("ab", {"csi": {"driver": "disk.example.com", "volumeHandle": "1"}}, ("fails", "down", 1, 0)),
    ],
)
def test_a_volume_decides_where_a_pod_can_recover(zones, source, expected):
    objects = [*zoned_nodes(), *volume_and_claim("data", zones, source)]
    objects += running(deployment("web", 1, **mounting("data")), "a1")
    assert judged(ask(objects, "outage", **LOSE_A), "web") == expected


@pytest.mark.parametrize(
    ("size", "lost", "verdict"), [(5, 2, "ok"), (5, 3, "fails"), (6, 3, "ok"), (5, 5, "ok"), (51, 29, "ok")]
)
def test_the_node_controller_stops_evicting_in_a_small_unhealthy_zone(size, lost, verdict):
    nodes = [node(f"a{number}", "a") for number in range(size)]
    names = tuple(f"a{number}" for number in range(lost))
    result = ask([*nodes, node("b", "b"), *running(deployment("web", 1), names[-1])], "outage", nodes=names)
    assert result.verdict == verdict
    if verdict == "ok":
        assert find(result, "web").recovery_seconds == 350 + (lost - 1) * (100 if size > 50 else 10)


def test_nothing_is_evicted_when_every_node_is_lost():
    result = ask([*zoned_nodes(), *web()], "outage", selector=ZONE)
    assert judged(result, "web") == ("fails", "down", 3, 0)


@pytest.mark.parametrize(
    ("owner", "cpu", "verdict"),
    [
        (None, "1", "fails"),
        (("apps/v1", "ReplicaSet", "absent"), "1", "unknown"),
        (("apps/v1", "ReplicaSet", "absent"), "5", "fails"),
        (("apps/v1", "StatefulSet", "absent"), "1", "fails"),
        (("apps/v1", "DaemonSet", "absent"), "1", "ok"),
        (("example.com/v1", "Database", "main"), "1", "unknown"),
    ],
)
def test_a_pod_whose_controller_is_not_simulated_is_never_said_to_recover(owner, cpu, verdict):
    objects = [node("a1", "a", 8), node("b1", "b"), pod("one", "a1", cpu, owner)]
    assert ask(objects, "outage", **LOSE_A).verdict == verdict
    assert ask(objects, "outage", selector=f"{ZONE}=b").verdict == "ok"


def test_a_replacement_gets_the_sidecar_that_a_webhook_injected():
    objects = running(deployment("web", 1), "a1")
    sidecar = {"name": "proxy", "image": "proxy", "resources": {"requests": {"cpu": "2"}}}
    objects[-1]["spec"]["containers"] = [*objects[-1]["spec"]["containers"], sidecar]
    assert ask([node("a1", "a"), node("b1", "b", 2), *objects], "outage", **LOSE_A).verdict == "fails"
    assert ask([node("a1", "a"), node("b1", "b", 3), *objects], "outage", **LOSE_A).verdict == "ok"


@pytest.mark.parametrize(("hard", "verdict"), [({"pods": "3"}, "ok"), ({"count/pods": "3"}, "fails")])
def test_a_quota_counts_a_stuck_pod_only_as_an_object(hard, verdict):
    assert ask([*zoned_nodes(), *web(), quota(hard)], "outage", **LOSE_A).verdict == verdict


@pytest.mark.parametrize(
    ("fields", "verdict"), [({}, "ok"), ({"backoffLimit": 0}, "fails"), ({"podReplacementPolicy": "Failed"}, "fails")]
)
def test_a_job_may_not_survive_the_loss_of_its_pod(fields, verdict):
    job = running(workload("Job", "batch", fields=fields), "a1")
    assert ask([*zoned_nodes(), *job], "outage", **LOSE_A).verdict == verdict


def test_a_victim_of_a_replacement_counts():
    objects = [node("a1", "a"), node("b1", "b"), priority_class("high", 100), *running(deployment("low", 1, "3"), "b1")]
    result = ask([*objects, *running(deployment("web", 1, "3", priorityClassName="high"), "a1")], "outage", **LOSE_A)
    assert judged(result, "low") == ("fails", "down", 1, 0)
    assert [one.pod for one in result.preempted] == ["default/low-0"]


def test_losing_the_control_plane_is_not_ok():
    master = node("a1", "a", labels={"node-role.kubernetes.io/control-plane": ""})
    assert ask([master, node("b1", "b")], "outage", **LOSE_A).verdict == "unknown"
    etcd = pod("etcd", "a1", labels={"component": "etcd"}, annotations={"kubernetes.io/config.mirror": "1"})
    etcd["metadata"]["namespace"] = "kube-system"
    assert ask([master, node("b1", "b"), etcd], "outage", **LOSE_A).verdict == "fails"


def test_each_domain_is_lost_in_turn_and_earlier_problems_are_apart():
    objects = [*zoned_nodes(), *web(), pod("bare", "b1"), pod("huge", cpu="99")]
    result = ask(objects, "outage", each=ZONE)
    assert [(one.name, one.verdict) for one in result.domains] == [("a", "ok"), ("b", "fails"), ("c", "ok")]
    assert judged(result, "bare") == ("fails", "down", 1, 0)
    assert [one.name for one in result.existing_problems] == ["huge"]


def test_a_verdict_that_depends_on_ordering_fails_and_says_so():
    nodes = [node("a1", "a"), node("b1", "b", 3), node("c1", "c", 1)]
    objects = [*nodes, *running(deployment("large", 1, "3"), "a1"), *running(deployment("small", 1, "900m"), "a1")]
    assert ask(objects, "outage", **LOSE_A).verdict == "ok"
    result = ask(objects, "outage", seeds=0, **LOSE_A)
    assert (result.verdict, result.depends_on_ties, set(result.seeds)) == ("fails", True, {"ok", "fails"})


def test_a_spent_budget_is_unknown():
    result = ask([*zoned_nodes(), *web()], "outage", max_steps=2, **LOSE_A)
    assert result.verdict == "unknown"
    assert "--max-steps" in result.unknowns[0]


def test_an_extender_makes_a_recovery_unknown():
    config = {
        "apiVersion": "kubescheduler.config.k8s.io/v1",
        "kind": "KubeSchedulerConfiguration",
        "extenders": [{"urlPrefix": "http://extender.example", "filterVerb": "filter"}],
    }
    assert ask([*zoned_nodes(), *web()], "outage", config=config, **LOSE_A).verdict == "unknown"


@pytest.mark.parametrize(
    "fields",
    [{"selector": "pool=none"}, {"selector": "a=b=c"}, {"selector": " "}, {"each": "rack"}, {"nodes": ("x",)}, {}],
)
def test_a_question_about_no_node_is_an_error(fields):
    with pytest.raises(Invalid):
        ask(zoned_nodes(), "outage", **fields)


def test_a_replacement_keeps_the_priority_of_a_default_class_that_the_input_lacks():
    objects = running(deployment("web", 1, "3"), "a1")
    objects[-1]["spec"]["priority"] = 100
    result = ask([node("a1", "a"), node("b1", "b"), pod("low", "b1", "3"), *objects], "outage", **LOSE_A)
    assert (find(result, "web").status, find(result, "low").status) == ("recovers", "down")


@pytest.mark.parametrize(
    ("component", "members", "lost", "verdict"),
    [("etcd", 3, 1, "ok"), ("etcd", 3, 2, "fails"), ("etcd", 4, 2, "fails"), ("kube-apiserver", 3, 2, "ok")],
)
def test_etcd_needs_a_majority_and_other_components_one_pod(component, members, lost, verdict):
    names, static = [f"n{number}" for number in range(members)], {"kubernetes.io/config.mirror": "1"}
    pods = [pod(name, name, labels={"component": component}, annotations=static) for name in names]
    for manifest in pods:
        manifest["metadata"]["namespace"] = "kube-system"
    assert ask([*map(node, names), *pods], "outage", nodes=tuple(names[:lost])).verdict == verdict


NOT_READY = {"status": {"conditions": [{"type": "Ready", "status": "False"}]}}


@pytest.mark.parametrize(
    ("fourth", "verdict"),
    [
        (node("a4", "a"), "ok"),
        (node("a4", "a") | NOT_READY, "fails"),
        (node("a4", "a", labels={"node.kubernetes.io/exclude-disruption": ""}), "fails"),
        (node("a4", "a", labels={"topology.kubernetes.io/region": "other"}), "fails"),
    ],
    ids=["healthy", "already down", "excluded", "in another region"],
)
def test_which_nodes_count_for_the_health_of_a_zone(fourth, verdict):
    """Half of a zone is below the threshold, and three of five or four of six are above it."""
    nodes = [fourth, *(node(f"a{number}", "a") for number in (1, 2, 3, 5, 6))]
    assert ask([*nodes, *running(deployment("web", 1), "a1")], "outage", nodes=("a1", "a2", "a3")).verdict == verdict


def test_a_toleration_that_does_not_match_replaces_the_default_one():
    rule = {"key": "node.kubernetes.io/unreachable", "value": "other", "effect": "NoExecute"}
    assert find(ask([*zoned_nodes(), *web(tolerations=[rule])], "outage", **LOSE_A), "web").recovery_seconds == 50


def test_a_toleration_of_more_than_a_month_is_no_recovery():
    assert ask([*zoned_nodes(), *web(**tolerating(31 * 86_400))], "outage", **LOSE_A).verdict == "fails"


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("nodes", "limit", "holds"),
    [
        (("a1", "b1", "c1"), {"minAvailable": 2}, True),
        (("a1", "b1", "c1"), {"maxUnavailable": 1}, True),
        (("a1", "b1", "c1"), {"maxUnavailable": "34%"}, True),
        (("a1", "b1", "c1"), {"minAvailable": 3}, False),
        (("a1", "a1", "c1"), {"maxUnavailable": 1}, False),
        (("a1", "b1", "c1"), None, False),
        (("a1",), {"maxUnavailable": 1}, False),
    ],
)
@pytest.mark.parametrize("where", [{"nodes": ("a1",)}, {"each": ZONE}])
def test_within_budget_passes_only_degraded_workloads_whose_budgets_hold(nodes, limit, holds, where):
    objects = [*zoned_nodes(), *running(workload("StatefulSet", "db", len(nodes)), *nodes)]
    objects += [budget("db", **limit)] if limit else []
    strict, lenient = (ask(objects, "outage", within_budget=flag, **where) for flag in (False, True))
    assert (strict.verdict, strict.budgets_hold, "--within-budget" in strict.summary) == ("fails", holds, holds)
    assert (lenient.verdict, lenient.budgets_hold) == ("ok" if holds else "fails", holds)


def test_within_budget_does_not_excuse_another_workload():
    objects = [*zoned_nodes(), *running(workload("StatefulSet", "db", 3), "a1", "b1", "c1"), pod("bare", "a1")]
    assert ask([*objects, budget("db", minAvailable=2)], "outage", nodes=("a1",), within_budget=True).verdict == "fails"


@pytest.mark.parametrize(("cpu", "verdict"), [(1, "ok"), (3, "fails")])
def test_a_replication_controller_replaces_its_pods(cpu, verdict):
    controller = workload("ReplicationController", "web", 3, cpu, {"selector": {"app": "web"}}) | {"apiVersion": "v1"}
    assert ask([*zoned_nodes(), *running(controller, "a1", "b1", "c1")], "outage", nodes=("a1",)).verdict == verdict


def test_a_stored_replication_controller_with_malformed_fields_is_still_read():
    controller = {"apiVersion": "v1", "kind": "ReplicationController", "metadata": {"name": "web"}, "status": 7}
    controller["spec"] = {"replicas": "three", "template": [], "paused": "x"}
    objects = [*zoned_nodes(), controller, pod("web-1", "a1", owner=("v1", "ReplicationController", "web"))]
    assert ask(objects, "outage", nodes=("a1",)).verdict == "unknown"


@pytest.mark.parametrize(
    ("spec", "explanation"),
    [
        (mounting("data"), "Its volume is out of reach: every node where its claim data can be used is down."),
        ({"nodeSelector": {ZONE: "a"}}, "Only nodes that are down suit it: a1 and a2."),
    ],
)
def test_a_pod_that_is_tied_to_a_lost_zone_does_not_lack_a_toleration(spec, explanation):
    objects = [*zoned_nodes(2), *volume_and_claim("data", "a"), *running(deployment("web", 1, **spec), "a1")]
    row = find(ask(objects, "outage", **LOSE_A), "web")
    assert (row.explanation, row.cause) == (explanation, f"1 pod Pending: {explanation}")
