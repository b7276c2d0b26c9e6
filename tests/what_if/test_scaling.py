import pytest

from scheduler.engine.errors import Invalid
from scheduler.engine.objects import merge_patch
from scheduler.what_if.removal.scale_down import compute_lower_bound
from tests.engine.device_builders import USES_CLAIM, a_device_class, a_resource_claim, a_slice
from tests.what_if.asking import ask, judged, load
from tests.what_if.manifests import (
    HOSTNAME,
    ZONE,
    apart,
    budget,
    deployment,
    mounting,
    node,
    pod,
    running,
    spread,
    volume_and_claim,
    workload,
    zoned_nodes,
)

AUTOSCALER = "cluster-autoscaler.kubernetes.io/"


@pytest.mark.sweep
@pytest.mark.parametrize(
    "agent", [[workload("DaemonSet", "agent")], [pod("agent", "n1", owner=("apps/v1", "DaemonSet", "agent"))]]
)
def test_scale_up_leaves_room_for_daemonsets_and_shows_that_one_fewer_fails(agent):
    result = ask([node("n1"), *agent], "scale-up", [deployment("web", 12)], like=("n1",))
    (candidate,) = result.candidates
    assert (result.verdict, result.nodes_added, candidate.overhead["cpu"]) == ("ok", 3, 3000)
    assert {(2, 3), (3, 0)} <= {(one.nodes, one.unplaced) for one in candidate.attempts}


def test_scale_up_adds_nothing_when_everything_fits():
    result = ask([node("n1"), deployment("web", 2)], "scale-up", like=("n1",))
    assert (result.verdict, result.nodes_added) == ("ok", 0)


def test_scale_up_must_place_pods_that_were_pending_before_and_names_those_that_no_number_helps():
    result = ask([node("n1"), deployment("web", 6), pod("huge", cpu="9")], "scale-up", like=("n1",))
    assert (result.verdict, result.nodes_added) == ("fails", 1)
    assert [one.name for one in result.candidates[0].unplaceable] == ["huge"]


@pytest.mark.slow
def test_scale_up_compares_node_types():
    result = ask([node("small"), node("large", cpu=16), deployment("web", 36)], "scale-up", like=("small", "large"))
    assert [(one.like, one.verdict) for one in result.candidates[:1]] == [({"large": 1}, "ok")]
    assert {"small": 4} in [one.like for one in result.candidates]


@pytest.mark.slow
def test_scale_up_mixes_zones_for_a_spread_workload():
    objects = [*zoned_nodes(cpu="1"), deployment("web", 9, **spread("web"))]
    assert ask(objects, "scale-up", like=("a1",)).verdict == "fails"
    result = ask(objects, "scale-up", like=("a1", "b1", "c1"))
    assert (result.verdict, result.candidates[0].zones) == ("ok", {"a": 2, "b": 2, "c": 2})


def test_a_copy_of_a_cordoned_node_takes_pods_but_keeps_its_own_taints():
    pending = deployment("web", 4, **apart("web"))
    assert ask([node("n1", unschedulable=True), pending], "scale-up", like=("n1",)).nodes_added == 4
    tainted = node("n1", taints=[{"key": "gpu", "effect": "NoSchedule"}])
    assert ask([tainted, pending], "scale-up", like=("n1",)).verdict == "fails"


def test_scale_up_does_not_overrule_the_clusters_report():
    condition = {
        "type": "PodScheduled",
        "status": "False",
        "reason": "Unschedulable",
        "message": "0/1 nodes are available: x.",
    }
    reported = pod("one") | {"status": {"phase": "Pending", "conditions": [condition]}}
    assert ask([node("n1"), reported], "scale-up", like=("n1",)).verdict == "unknown"
    assert ask([node("n1"), pod("one", schedulerName="volcano")], "scale-up", like=("n1",)).verdict == "unknown"


def test_an_unknown_node_cannot_be_copied():
    with pytest.raises(Invalid, match='node "n2" not found'):
        ask([node("n1")], "scale-up", like=("n1", "n2"))


@pytest.mark.parametrize(("pods", "bound"), [(0, 0), (8, 1), (9, 2), (12, 2), (13, 3)])
def test_the_lower_bound_fills_the_largest_nodes_first(pods, bound):
    nodes = [node("small", cpu=2), node("large", cpu=8), node("medium", cpu=4)]
    places = ["small"] * 2 + ["medium"] * 4 + ["large"] * 8
    state = load([*nodes, *(pod(f"p{number}", on) for number, on in enumerate(places[:pods]))])
    assert compute_lower_bound(state) == bound


def test_scale_down_packs_pods_and_gives_each_remaining_node_a_blocker():
    names = [f"n{number}" for number in range(6)]
    objects = [*map(node, names), workload("DaemonSet", "agent"), *running(deployment("web", 6), *names)]
    result = ask([*objects, budget("web", maxUnavailable=1)], "scale-down", seeds=0)
    assert (*judged(result, "web"), len(result.nodes_removed), result.lower_bound) == ("ok", "recovers", 6, 6, 4, 2)
    assert {one.name for one in result.nodes_kept} == set(names) - set(result.nodes_removed)
    assert all("Insufficient cpu" in one.cause for one in result.nodes_kept)


def one_pod(annotations=None, **spec):
    return running(deployment("web", 1, annotations=annotations, **spec), "n1")


def volume(**source):
    return {"volumes": [{"name": "local", **source}]}


def in_kube_system(objects):
    return [one | {"metadata": one["metadata"] | {"namespace": "kube-system"}} for one in objects]


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("objects", "blocker"),
    [
        (one_pod(), ""),
        ([pod("bare", "n1")], "no controller"),
        ([pod("bare", "n1", annotations={f"{AUTOSCALER}safe-to-evict": "true"})], ""),
        ([pod("spare", "n1", "4", priority=-11)], ""),
        (one_pod({f"{AUTOSCALER}safe-to-evict": "false"}), "safe-to-evict"),
        (one_pod({"karpenter.sh/do-not-disrupt": "true"}), "do-not-disrupt"),
        (one_pod({"karpenter.sh/do-not-disrupt": "1h"}), "do-not-disrupt"),
        (
            [*one_pod(), *(budget("web", name, maxUnavailable=1) for name in "ab")],
            "Pod default/web-0 is covered by more",
        ),
        (one_pod(**volume(emptyDir={})), ""),
        (one_pod(**volume(hostPath={"path": "/data"})), ""),
        (in_kube_system(one_pod()), ""),
        (one_pod({f"{AUTOSCALER}safe-to-evict": "on-completion"}), "on-completion"),
        ([*one_pod(), budget("web", minAvailable=1)], "allows no disruptions"),
        (one_pod(nodeSelector={HOSTNAME: "n1"}), "would not fit"),
        (one_pod(schedulerName="volcano"), "volcano"),
        ([pod("one", "n1", owner=("example.com/v1", "Database", "main"))], "not simulated"),
    ],
)
def test_which_pods_keep_a_node_that_is_removed_by_hand(objects, blocker):
    result = ask([node("n1"), node("n2"), pod("anchor", "n2"), *objects], "scale-down")
    assert result.verdict == ("unknown" if blocker == "volcano" else "ok")
    assert result.nodes_removed == ([] if blocker else ["n1"])
    assert blocker in result.nodes_kept[0].cause
    is_named = "The emptyDir data of these pods is deleted: default/web-0." in result.assumptions
    assert is_named == ("emptyDir" in str(objects))


def test_the_replay_corrects_a_plan_that_the_real_scheduling_does_not_follow():
    objects = [node("n1", cpu=16), node("n2"), node("n3", cpu=2), pod("x", "n2"), pod("y", "n3")]
    objects += [*running(deployment("large", 1, "3"), "n1"), *running(deployment("small", 1, "900m"), "n1")]
    assert ask(objects, "scale-down").nodes_removed == ["n1"]
    result = ask(objects, "scale-down", seeds=0)
    assert (result.verdict, result.nodes_removed) == ("ok", [])
    assert "the drain leaves Deployment default/large down" in result.nodes_kept[0].cause


def test_scale_down_stays_within_a_jobs_backoff_limit():
    job = workload("Job", "batch", fields={"parallelism": 3, "backoffLimit": 1})
    result = ask([*zoned_nodes(), *running(job, "a1", "b1", "c1")], "scale-down")
    assert (result.verdict, len(result.nodes_removed)) == ("ok", 1)


@pytest.mark.slow
def test_a_large_cluster_gets_the_same_answers_in_batches(monkeypatch):
    monkeypatch.setattr("scheduler.what_if.runs.baseline.LARGE_PODS", 10)
    nodes = zoned_nodes(per_zone=22)
    objects = [*nodes, budget("web", maxUnavailable="25%")]
    objects += running(deployment("web", 66), *(one["metadata"]["name"] for one in nodes))
    result = ask(objects, "scale-down")
    assert (*judged(result, "web"), len(result.nodes_kept), result.lower_bound) == ("ok", "recovers", 66, 66, 17, 17)
    assert judged(ask(objects, "outage", each=ZONE, seeds=0), "web") == ("ok", "recovers", 66, 66)


@pytest.mark.parametrize(("limit", "added"), [(1, 2), (2, 1)])
def test_a_copy_has_the_volume_limit_of_its_original(limit, added):
    spec = {"drivers": [{"name": "disk.test", "nodeID": "n1", "allocatable": {"count": limit}}]}
    objects = [node("n1", "a"), pod("filler", "n1", "4")]
    objects.append({"apiVersion": "storage.k8s.io/v1", "kind": "CSINode", "metadata": {"name": "n1"}, "spec": spec})
    for name in "xy":
        objects += volume_and_claim(name, "a", {"csi": {"driver": "disk.test", "volumeHandle": name}})
        objects.append(pod(name, **mounting(name)))
    result = ask(objects, "scale-up", like=("n1",))
    assert (result.verdict, result.nodes_added) == ("ok", added)


def test_a_copy_has_the_devices_of_its_original():
    objects = [node("n1"), pod("filler", "n1", "4"), a_device_class(), a_slice("n1", "a100"), a_resource_claim()]
    result = ask([*objects, pod("trainer", resourceClaims=USES_CLAIM)], "scale-up", like=("n1",))
    assert (result.verdict, result.nodes_added) == ("ok", 1)


def test_scale_up_is_unknown_where_its_search_stops(monkeypatch):
    monkeypatch.setattr("scheduler.what_if.scale_up.MAX_NODES", 2)
    assert ask([node("n1"), deployment("web", 5, "4")], "scale-up", like=("n1",)).verdict == "unknown"


def test_scale_up_adds_enough_for_every_order_of_the_pods():
    objects = [node("n1"), pod("filler", "n1", "4"), pod("a", cpu="4"), pod("b", cpu="2"), pod("c", cpu="2")]
    assert [ask(objects, "scale-up", like=("n1",), seeds=seeds).nodes_added for seeds in (1, 2)] == [2, 3]


@pytest.mark.parametrize(
    "fields",
    [
        {"metadata": {"labels": {"node-role.kubernetes.io/control-plane": ""}}},
        {"metadata": {"annotations": {f"{AUTOSCALER}scale-down-disabled": "true"}}},
        {"metadata": {"annotations": {"karpenter.sh/do-not-disrupt": "true"}}},
        {"status": {"conditions": [{"type": "Ready", "status": "Unknown"}]}},
    ],
    ids=["control plane", "cluster-autoscaler", "Karpenter", "unreachable"],
)
def test_scale_down_keeps_a_protected_or_unreachable_node(fields):
    objects = [merge_patch(node("n1"), fields), node("n2"), pod("anchor", "n2"), *one_pod()]
    assert ask(objects, "scale-down").nodes_removed == []


def test_scale_down_takes_a_cordoned_node_before_an_emptier_one():
    objects = [node("n1", cpu=5), node("n2", unschedulable=True), node("n3", cpu=3), pod("anchor", "n3")]
    objects += [*running(deployment("small", 1, "2"), "n1"), *running(deployment("large", 1, "2100m"), "n2")]
    assert ask(objects, "scale-down").nodes_removed == ["n2"]


@pytest.mark.parametrize(
    ("key", "value", "verdict"), [("node-maintenance", "", "ok"), ("dedicated", "upgrade", "fails")]
)
def test_copy_keeps_a_taint_that_may_be_a_reservation(key, value, verdict):
    tainted = node("n1", taints=[{"key": key, "value": value, "effect": "NoSchedule"}])
    assert ask([tainted, pod("waiting")], "scale-up", like=("n1",)).verdict == verdict
