"""A fix is refused, or states its harm, when it hurts any workload during the change or at its next restart."""

import pytest

from scheduler.engine.framework.fixes.change import Clone, Patch, Put, Restart
from scheduler.engine.simulation.batch import load_simulation
from scheduler.fixes.report import build_remedy
from scheduler.fixes.risks import Level
from scheduler.fixes.search import Search, ranked
from scheduler.fixes.trial import simulate_fix
from tests.engine.pod_security_cases import enforcing, secure
from tests.engine.scenario import with_metadata
from tests.engine.storage_builders import a_claim, a_volume, using
from tests.fixes.dumps import build_cluster, dump
from tests.fixes.fix_cases import (
    BATCH,
    BESIDE_W,
    GENERAL,
    HARMFUL,
    HOST,
    PORT,
    TAINT,
    ZONE,
    node,
    pod,
    priority_class,
    spread,
    workload,
)

DISK = [a_volume(), a_claim(volume="pv")]
RECREATE = {"strategy": {"type": "Recreate"}}
IGNORE_DISRUPTION = {"rules": [{"action": "Ignore", "onPodConditions": [{"type": "DisruptionTarget"}]}]}


def load(manifests, *later, edit=None):
    """Load a dump of the settled manifests, with the `later` objects added and each pod passed through `edit`."""
    state = build_cluster(manifests)
    objects = dump(state)
    for manifest in objects if edit else ():
        if manifest["kind"] == "Pod":
            edit(manifest)
    return load_simulation([*objects, *later], None, start_us=state.now_us)


def find_pod(state, app, *, pending):
    return next(key for key, pod in state.pods.items() if pod.labels["app"] == app and pending != bool(pod.node_name))


def search(state):
    """Return the fixes for the Pending pod of `x` by kind, the best first."""
    return {tried.fix.kind: tried for tried in ranked(list(Search(state, find_pod(state, "x", pending=True)).tried()))}


def move(state):
    """Return the result of moving a pod of `w`."""
    name = find_pod(state, "w", pending=False).partition("/")[2]
    return simulate_fix(state, find_pod(state, "x", pending=True), [Restart(("Pod", "default", name))])


def crowd(neighbour):
    """Return a cluster in which `x` fits only if the neighbour moves from node `a` to `b`."""
    return [node(), neighbour, node("b", cpu="2"), workload(cpu="4")]


def job(**fields):
    manifest = workload("Job", "w", cpu="2")
    return manifest | {"spec": manifest["spec"] | fields}


def autoscaler(name, low, high, current=None):
    target = {"scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": name}}
    measured = {"type": "Resource", "resource": {"name": "cpu", "current": {"averageUtilization": current}}}
    return {
        "kind": "HorizontalPodAutoscaler",
        "metadata": {"name": name},
        "spec": {**target, "minReplicas": low, "maxReplicas": high},
        "status": {"currentMetrics": [measured]},
    }


def budget(app, needed):
    spec = {"minAvailable": needed, "selector": {"matchLabels": {"app": app}}}
    return {"kind": "PodDisruptionBudget", "metadata": {"name": app}, "spec": spec}


@pytest.mark.sweep
@pytest.mark.parametrize("case", HARMFUL)
def test_a_fix_that_does_harm_on_a_real_control_plane_says_so_and_is_not_the_best(case):
    manifests, kind = HARMFUL[case]
    fixes = search(load(manifests))
    assert fixes[kind].result.fits
    assert next(iter(fixes.values())).risk < Level.HIGH <= fixes[kind].risk


# --- nodes ------------------------------------------------------------------------------------------------------------


@pytest.mark.parametrize("without", [(), ("DaemonSet",)])
def test_a_label_that_deletes_a_daemon_pod_is_destructive(without):
    cluster = build_cluster([node(), workload("DaemonSet", "w", **GENERAL), workload(**BATCH)])
    fixes = search(load_simulation(dump(cluster, without), None))
    assert [pod.labels["app"] for pod in fixes["label"].result.effects.removed] == ["w"]
    assert (fixes["label"].risk, list(fixes)[-1]) == (Level.DESTRUCTIVE, "label")


@pytest.mark.parametrize(
    ("spare", "cause"),
    [
        ("500m", "2 of 2 running pods would fit on no node"),
        ("1", "1 of 2 running pods would fit on no node"),
        ("2", None),
    ],
)
def test_a_label_strands_the_replicas_that_no_other_node_takes(spare, cause):
    state = load([node(), workload(name="w", replicas=2, **GENERAL), node("b", cpu=spare), workload(cpu="2", **BATCH)])
    label = Patch(("Node", "", "a"), (Put(("metadata", "labels", "pool"), "batch"),))
    stranded = simulate_fix(state, find_pod(state, "x", pending=True), [label]).effects.stranded
    assert [(entry.owner[2], entry.cause) for entry in stranded] == ([("w", cause)] if cause else [])


@pytest.mark.parametrize(("most_tried", "share"), [(20, "2 of 4"), (1, "at least 1 of 4")])
def test_stranded_replicas_are_counted_against_all_that_run(monkeypatch, most_tried, share):
    monkeypatch.setattr("scheduler.analysis.playing.restarts.MAX_PODS", most_tried)
    nodes = [node(cpu="2500m"), node("b", cpu="2")]
    state = load([*nodes, workload(name="w", replicas=4, **GENERAL), workload(cpu="500m", **BATCH)])
    label = Patch(("Node", "", "a"), (Put(("metadata", "labels", "pool"), "batch"),))
    (stranded,) = simulate_fix(state, find_pod(state, "x", pending=True), [label]).effects.stranded
    assert stranded.cause == f"{share} running pods would fit on no node"


@pytest.mark.parametrize("idle", [workload(name="w", replicas=0, **GENERAL), workload("CronJob", "w", **GENERAL)])
def test_a_label_strands_a_workload_that_has_no_pods_now(idle):
    label = search(load([node(), workload(**BATCH)], idle))["label"]
    assert (label.risk, [entry.owner for entry in label.result.effects.stranded]) == (
        Level.HIGH,
        [(idle["kind"], "default", "w")],
    )


@pytest.mark.parametrize(
    ("label", "risk"), [("node-restriction.kubernetes.io/pool", Level.HIGH), ("example.com/team", Level.MEDIUM)]
)
def test_replacing_a_label_is_never_a_low_risk(label, risk):
    cluster = [with_metadata(node(), labels={label: "one"}), workload(nodeSelector={label: "other"})]
    assert search(load(cluster))["label"].risk == risk


def test_a_new_label_that_nothing_else_selects_has_a_low_risk():
    fixes = search(load([node(), workload(name="w", **GENERAL), workload(nodeSelector={"disk": "ssd"})]))
    assert (next(iter(fixes)), fixes["label"].risks) == ("label", ())


def test_removing_a_taint_also_brings_daemon_pods():
    cluster = [node(taints=TAINT), workload("DaemonSet", "w", cpu="2"), pod(cpu="3")]
    untaint = search(load(cluster))["untaint"]
    assert (untaint.risk, len(untaint.result.effects.unplaced_daemons)) == (Level.HIGH, 1)
    cluster[1] = workload("DaemonSet", "w", cpu="2", priorityClassName="system-node-critical")
    assert search(load(cluster))["untaint"].result.outcome == "no help"


@pytest.mark.parametrize(
    ("cpu", "daemon", "outcome", "names_rival"),
    [
        ("4", {}, "unfinished", True),
        ("4", {"priorityClassName": "system-node-critical"}, "no help", True),
        ("5", {}, "no help", False),
    ],
)
def test_a_new_node_names_the_daemon_set_that_competes_for_its_room(cpu, daemon, outcome, names_rival):
    state = load([node(cpu="4"), workload("DaemonSet", "w", cpu="100m", **daemon)], pod(cpu=cpu))
    result = simulate_fix(state, "default/x", [Clone(("Node", "", "a"), "b")])
    race = "A new node has room for this pod or for its DaemonSet pods (`default/w`), but not for both."
    assert (result.outcome, result.message == race) == (outcome, names_rival)
    open_results = {remedy.result for remedy in map(build_remedy, search(state).values()) if remedy.works is None}
    assert any(text.startswith(f"Inconclusive. {race}") for text in open_results) == (outcome == "unfinished")


@pytest.mark.parametrize("seconds", [0, 30])
def test_waiting_helps_while_a_finalizer_holds_a_pod_on_a_ready_node(seconds):
    deletion = {"deletionTimestamp": "2025-01-01T00:00:00Z", "deletionGracePeriodSeconds": seconds}
    held = with_metadata(pod("w", "4", nodeName="a"), finalizers=["example.com/hold"], **deletion)
    assert search(load([node(), held], pod()))["wait"].result.fits


def test_a_new_zone_that_is_full_strands_a_spread_workload():
    rule = spread(labelSelector={"matchLabels": {"app": "w"}})
    small = with_metadata(node("b", cpu="100m"), labels={ZONE: "a"})
    state = load([node(), small, workload(name="w", replicas=2, **rule), pod(cpu="100m", nodeSelector={ZONE: "new"})])
    label = Patch(("Node", "", "b"), (Put(("metadata", "labels", ZONE), "new"),))
    result = simulate_fix(state, find_pod(state, "x", pending=True), [label])
    assert [entry.owner[2] for entry in result.effects.stranded] == ["w"]


def test_a_toleration_takes_a_daemon_set_to_nodes_without_room():
    cluster = [node(cpu="1"), node("b", cpu="1", taints=TAINT), workload("DaemonSet", cpu="2")]
    state = load(cluster)
    key = find_pod(state, "x", pending=True)
    tolerations = [*state.get_manifest(("Pod", *key.split("/")))["spec"]["tolerations"], {"operator": "Exists"}]
    filled = load(cluster, pod("w", nodeName="b"))
    puts = (
        Put(("spec", "tolerations"), tolerations),
        Put(("spec", "containers", 0, "resources", "requests", "cpu"), "1"),
    )
    results = [simulate_fix(start, key, [Patch(("Pod", *key.split("/")), puts)]) for start in (state, filled)]
    assert [(result.fits, len(result.effects.unplaced_daemons)) for result in results] == [(True, 0), (True, 1)]


@pytest.mark.parametrize(("condition", "status"), [("Ready", "Unknown"), ("DiskPressure", "True")])
def test_a_node_that_would_not_start_the_pod_does_not_help(condition, status):
    broken = node(unschedulable=True)
    broken["status"]["conditions"] = [{"type": condition, "status": status}]
    uncordon = search(load([broken, workload()])).get("uncordon")
    assert (uncordon and uncordon.result.outcome) == (None if condition == "Ready" else "no help")


def test_what_the_input_lacks_is_named():
    cluster = [node(), workload(cpu="2500m", replicas=2, fields=RECREATE)]
    missing = search(load(cluster))["request"].result.effects.missing_kinds
    assert missing == ["Namespace", "PodDisruptionBudget", "HorizontalPodAutoscaler"]
    complete = load(cluster, enforcing("baseline"), budget("w", 1), autoscaler("w", 1, 2))
    assert search(complete)["request"].result.effects.missing_kinds == []


# --- moved pods -------------------------------------------------------------------------------------------------------


@pytest.mark.parametrize("kind", ["Deployment", "DaemonSet"])
def test_moving_a_pod_strands_the_one_that_must_run_beside_it(kind):
    follower = workload(kind, "v", affinity=BESIDE_W, **GENERAL)
    spare = with_metadata(node("b", cpu="2"), labels={HOST: "b"})
    state = load([node(), workload(name="w", cpu="2"), follower, spare, workload(cpu="3")])
    assert [entry.owner[2] for entry in move(state).effects.stranded] == ["v"]


@pytest.mark.parametrize(("replicas", "risk"), [(1, Level.HIGH), (2, Level.MEDIUM)])
def test_moving_the_only_replica_is_an_outage(replicas, risk):
    cluster = [node(), workload(name="w", cpu="2", replicas=replicas), node("b", cpu="2")]
    moved = search(load([*cluster, workload(cpu=str(6 - 2 * replicas), nodeSelector={HOST: "a"})]))["move"]
    assert (moved.risk, [dip[1:] for dip in moved.result.effects.dips]) == (risk, [(replicas, replicas - 1)])


def test_an_outage_is_seen_without_the_pods_controller():
    state = load_simulation(dump(build_cluster(crowd(workload(name="w", cpu="2"))), ("Deployment", "ReplicaSet")), None)
    assert [dip[1:] for dip in move(state).effects.dips] == [(1, 0)]


def test_the_variant_without_harm_is_chosen():
    cluster = [node(), workload(name="v", cpu="3"), node("b"), workload(name="w", cpu="1500m", replicas=2)]
    spare = with_metadata(node("c", cpu="3"), labels={HOST: "c"})
    moved = search(load([*cluster, spare, workload(cpu="2500m", **GENERAL)]))["move"]
    assert (moved.risk, moved.result.moved[0].before) == (Level.MEDIUM, "b")


@pytest.mark.parametrize(
    ("fields", "moves", "preemption_risk"),
    [
        ({}, True, Level.HIGH),
        ({"backoffLimit": 0}, False, Level.DESTRUCTIVE),
        ({"backoffLimit": 0, "podFailurePolicy": IGNORE_DISRUPTION}, False, Level.HIGH),
    ],
)
def test_a_job_that_fails_for_good_is_not_moved_and_its_preemption_is_destructive(fields, moves, preemption_risk):
    state = load(crowd(job(**fields)))
    assert (move(state).fits, search(state)["priority"].risk) == (moves, preemption_risk)


def test_a_job_is_suspended_without_deleting_its_pod_first():
    deleted = search(load(crowd(job(backoffLimit=0))))["delete"]
    assert [line.split()[1] for line in deleted.commands] == ["cordon", "patch", "wait", "5", "uncordon"]
    assert deleted.instead_of[0].startswith("Move")


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("message", "level"),
    [
        ("denied by a webhook", Level.DESTRUCTIVE),
        ('violates PodSecurity "restricted:latest": runAsNonRoot != true', Level.DESTRUCTIVE),
        ("failed quota: compute: must specify limits.cpu", Level.DESTRUCTIVE),
        ("exceeded quota: compute, requested: cpu=2, used: cpu=2, limited: cpu=1", Level.HIGH),
    ],
)
def test_the_clusters_own_refusal_of_new_pods_is_stated(message, level):
    cluster = build_cluster(crowd(workload(name="w", cpu="2")))
    objects, failure = dump(cluster), {"type": "ReplicaFailure", "status": "True", "message": message}
    replica_set = next(manifest for manifest in objects if manifest["kind"] == "ReplicaSet")
    replica_set["status"]["conditions"] = [failure]
    fixes = search(load_simulation(objects, None))
    assert [risk.level for risk in fixes["move"].risks if message in risk.text] == [level]


def test_a_replacement_needs_room_for_its_sidecar():
    def inject(manifest):
        if manifest["metadata"]["labels"]["app"] == "w":
            manifest["spec"]["containers"].append({"name": "proxy", "resources": {"requests": {"cpu": "100m"}}})

    cluster = crowd(workload(name="w", cpu="2"))
    assert (move(load(cluster)).fits, move(load(cluster, edit=inject)).fits) == (True, False)


# --- volumes ----------------------------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("storage", "fits"),
    [
        (DISK, False),
        ([a_volume(accessModes=["ReadWriteMany"]), DISK[1]], True),
        ([*DISK, {"kind": "CSIDriver", "metadata": {"name": "disk.test"}, "spec": {"attachRequired": False}}], True),
    ],
)
def test_a_pod_cannot_leave_the_node_where_its_sibling_keeps_the_volume(storage, fits):
    siblings = workload(name="w", cpu="1500m", replicas=2, volumes=using("data"))
    result = move(load([*storage, node(), siblings, node("b", cpu="2"), workload(cpu="2500m")]))
    assert (result.fits, "Multi-Attach" in result.message) == (fits, not fits)


@pytest.mark.parametrize(("unavailable", "fits"), [(0, False), (1, True)])
def test_a_rollout_to_another_node_finishes_only_if_the_old_pod_stops_first(unavailable, fits):
    old, new = (workload(cpu="3", image=image, volumes=using("data")) for image in ("app:1", "app:2"))
    state = load([*DISK, node(), old, node("b", taints=TAINT), new])
    key = find_pod(state, "x", pending=True)
    untaint = Patch(("Node", "", "b"), (Put(("spec", "taints")),))
    strategy = Put(("spec", "strategy"), {"rollingUpdate": {"maxUnavailable": unavailable, "maxSurge": 1}})
    assert simulate_fix(state, key, [untaint, Patch(("Deployment", "default", "x"), (strategy,))]).fits == fits


def test_a_new_node_does_not_help_a_replica_whose_volume_is_elsewhere():
    fixes = search(load([*DISK, node(), workload(cpu="3", replicas=2, volumes=using("data"))]))
    assert (fixes["add-node"].result.outcome, "Multi-Attach" in fixes["add-node"].result.message) == ("no help", True)


def test_a_tie_that_can_cause_a_multi_attach_error_is_a_high_risk():
    user = workload(name="w", cpu="100m", volumes=using("data"))
    cluster = [*DISK, node(cpu="8"), user, node("b", cpu="2"), pod(volumes=using("data"), nodeSelector={"disk": "x"})]
    relaxed = search(load(cluster))["no-selector"]
    assert (relaxed.result.node, relaxed.risk, len(relaxed.result.effects.shared_claims)) == ("a", Level.HIGH, 1)


# --- rollouts and autoscalers -----------------------------------------------------------------------------------------


@pytest.mark.parametrize(("fields", "lowest", "risk"), [(RECREATE, 0, Level.HIGH), ({}, 3, None)])
def test_a_restart_of_all_replicas_is_an_outage_that_breaks_the_budget(fields, lowest, risk):
    fixes = search(load([node(), node("b"), workload(cpu="1500m", replicas=5, fields=fields)], budget("x", 3)))
    cut = next(tried for kind, tried in fixes.items() if kind.startswith("request"))
    assert cut.result.effects.dips[0].lowest >= lowest
    assert [entry[1:] for entry in cut.result.effects.budgets] == ([(0, 3)] if risk else [])
    assert (cut.risk == Level.HIGH) == bool(risk)


@pytest.mark.parametrize(("minimum", "fits"), [(2, False), (1, True)])
def test_a_scale_down_below_the_autoscalers_minimum_is_refused(minimum, fits):
    neighbour = workload(name="w", cpu="2", replicas=2, priorityClassName="high")
    cluster = [node(), priority_class("high", 9), neighbour, workload(cpu="2")]
    deleted = search(load(cluster, autoscaler("w", minimum, 4)))["delete"]
    assert (deleted.result.fits, any("HorizontalPodAutoscaler" in risk.text for risk in deleted.risks)) == (fits, True)


@pytest.mark.parametrize(
    ("bounds", "current", "predicted", "grows"),
    [((2, 9), 90, 3, True), ((2, 9), 20, 2, False), ((1, 9), None, None, True), ((2, 9), None, None, False)],
)
def test_a_request_cut_raises_the_utilization_that_an_autoscaler_sees(bounds, current, predicted, grows):
    state = load([node(), workload(cpu="3", replicas=2, fields=RECREATE)], autoscaler("x", *bounds, current))
    request = Put(("spec", "containers", 0, "resources", "requests", "cpu"), "1500m")
    key = find_pod(state, "x", pending=True)
    (found,) = simulate_fix(state, key, [Patch(("Pod", *key.split("/")), (request,))]).effects.rescalings
    assert (found.factor, found.predicted, found.is_expected_to_grow) == (2, predicted, grows)


def test_an_autoscaler_does_not_count_init_containers():
    setup = [{"name": "setup", "image": "app:1", "resources": {"requests": {"cpu": "2"}}}]
    cluster = [node(), workload(cpu="3", replicas=2, fields=RECREATE, initContainers=setup)]
    state = load(cluster, autoscaler("x", 2, 9))
    request = Put(("spec", "containers", 0, "resources", "requests", "cpu"), "1")
    key = find_pod(state, "x", pending=True)
    (found,) = simulate_fix(state, key, [Patch(("Pod", *key.split("/")), (request,))]).effects.rescalings
    assert found.factor == 3


def test_a_changed_host_port_is_not_a_low_risk():
    assert search(load([node(), pod("w", ports=PORT), workload(ports=PORT)]))["host-port"].risk == Level.MEDIUM


# --- Pod Security -----------------------------------------------------------------------------------------------------


@pytest.mark.sweep
@pytest.mark.parametrize("is_secure", [False, True])
@pytest.mark.parametrize("make", [workload, pod, lambda **fields: workload("StatefulSet", **fields)])
def test_a_pod_that_pod_security_would_refuse_is_not_recreated(make, is_secure):
    prepare = secure if is_secure else lambda manifest: manifest
    cut = search(load([node(), prepare(make(cpu="5"))], enforcing("restricted")))["request"].result
    moved = move(load(crowd(prepare(make(name="w", cpu="2"))), enforcing("restricted")))
    for result in (cut, moved):
        assert (result.fits, "violates PodSecurity" in result.message) == (is_secure, not is_secure)


def test_security_contexts_that_a_webhook_adds_are_added_again():
    state = load([node(), workload(cpu="5", fields=RECREATE)], enforcing("restricted"), edit=secure)
    assert search(state)["request"].result.fits
