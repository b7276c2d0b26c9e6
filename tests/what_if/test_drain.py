import pytest
from msgspec.structs import replace

from scheduler.engine.objects import merge_patch
from scheduler.reports.what_if import format_status, list_facts
from scheduler.what_if.analysis import Analysis
from scheduler.what_if.question import Question
from tests.what_if.asking import ask, find, judged, load
from tests.what_if.manifests import (
    HOSTNAME,
    ZONE,
    budget,
    deployment,
    mounting,
    node,
    pod,
    priority_class,
    running,
    spread,
    workload,
    zoned_nodes,
)

SCRATCH = {"volumes": [{"name": "tmp", "emptyDir": {}}]}


def drain(*objects, **fields):
    return ask([node("n1"), node("n2"), *objects], "drain", nodes=("n1",), **fields)


def test_pods_move_one_by_one_under_a_budget_and_daemonset_pods_stay():
    agent = running(workload("DaemonSet", "agent", **SCRATCH), "n1", "n2")
    result = drain(*running(deployment("web", 3), "n1", "n1", "n1"), budget("web", maxUnavailable=1), *agent)
    assert judged(result, "web") == ("ok", "recovers", 3, 3)
    assert [(one.node, one.to) for one in result.moves] == [("n1", "n2")] * 3
    assert find(result, "agent").status == "unaffected"


def test_a_deadlock_names_the_budget_and_the_replacement_that_it_waits_for():
    result = drain(
        *running(deployment("web", 2, nodeSelector={HOSTNAME: "n1"}), "n1", "n1"), budget("web", minAvailable=1)
    )
    (blocker,) = result.blockers
    assert (result.verdict, blocker.title, blocker.node) == ("fails", "PodDisruptionBudget default/web", "n1")
    assert "1 pod Pending" in blocker.cause


@pytest.mark.parametrize(
    ("objects", "cause"),
    [
        ([pod("bare", "n1")], "unmanaged"),
        (running(deployment("web", 1, **SCRATCH), "n1"), "emptyDir"),
        ([*running(deployment("web", 1), "n1"), budget("web", minAvailable=1)], "1 healthy, 1 required"),
        (
            [*running(deployment("web", 1), "n1"), *(budget("web", name, maxUnavailable=1) for name in "ab")],
            "more than one",
        ),
    ],
)
def test_what_blocks_kubectl_fails(objects, cause):
    result = drain(*objects)
    assert (result.verdict, result.moves) == ("fails", [])
    assert cause in result.blockers[0].cause


def test_kubectls_flags_lift_its_refusals():
    assert drain(*running(deployment("web", 1, **SCRATCH), "n1"), delete_emptydir_data=True).verdict == "ok"
    result = drain(pod("bare", "n1"), force=True)
    assert (result.blockers, judged(result, "bare")) == ([], ("fails", "down", 1, 0))


@pytest.mark.parametrize(
    ("objects", "verdict"),
    [
        ([pod("done", "n1") | {"status": {"phase": "Succeeded"}}], "ok"),
        (running(workload("StatefulSet", "db", 2), "n1", "n1"), "ok"),
        (running(deployment("web", 2, "3"), "n1", "n2"), "fails"),
        (running(deployment("web", 1, nodeName="n1"), "n1"), "fails"),
        (running(workload("Job", "batch", fields={"backoffLimit": 0}), "n1"), "fails"),
        ([pod("one", "n1", owner=("apps/v1", "ReplicaSet", "absent"))], "unknown"),
        (running(deployment("web", 1, **mounting("absent")), "n1"), "unknown"),
    ],
)
def test_every_evicted_pod_must_run_again(objects, verdict):
    assert drain(*objects).verdict == verdict


def test_a_budget_that_the_cluster_reports_as_spent_is_not_overruled():
    spent = budget("web", maxUnavailable=1) | {"status": {"disruptionsAllowed": 0, "currentHealthy": 1}}
    assert drain(*running(deployment("web", 2), "n1", "n2"), spent).verdict == "unknown"


def test_an_unreachable_node_cannot_be_drained():
    lost = node("n3")
    lost["status"]["conditions"] = [{"type": "Ready", "status": "Unknown"}]
    assert ask([node("n1"), lost, *running(deployment("web", 1), "n3")], "drain", nodes=("n3",)).verdict == "fails"


def test_surge_replaces_full_nodes_in_turn():
    objects = [*zoned_nodes(), workload("DaemonSet", "agent"), budget("web", maxUnavailable=1)]
    objects += running(deployment("web", 3, "3", **spread("web")), "a1", "b1", "c1")
    assert ask(objects, "drain", selector=ZONE).verdict == "fails"
    for surge in (1, 2):
        result = ask(objects, "drain", selector=ZONE, surge=surge)
        assert (result.verdict, result.nodes_added, result.nodes_removed) == ("ok", 3, ["a1", "b1", "c1"])
        assert sorted(one.to for one in result.moves) == ["a1-new-1", "b1-new-1", "c1-new-1"]


def test_surge_does_not_help_a_pod_that_is_tied_to_its_node():
    assert drain(*running(deployment("web", 1, nodeSelector={HOSTNAME: "n1"}), "n1"), surge=1).verdict == "fails"


def test_a_pod_that_tolerates_the_cordon_and_returns_is_not_drained():
    web = deployment("web", 1, tolerations=[{"operator": "Exists"}], nodeSelector={HOSTNAME: "n1"})
    assert "returns to the drained node" in find(drain(*running(web, "n1")), "web").cause


def test_a_replacement_may_lose_its_place_to_a_pod_that_was_pending():
    objects = [node("n1"), *running(deployment("web", 1, "3"), "n1"), pod("waiting", cpu="2")]
    result = ask(objects, "drain", nodes=("n1",), surge=1, seeds=0)
    assert (result.verdict, set(result.seeds)) == ("fails", {"ok", "fails"})


@pytest.mark.parametrize(("deleted", "verdict"), [("1960-01-01T00:00:00Z", "fails"), ("2100-01-01T00:00:00Z", "ok")])
def test_a_pod_that_is_stuck_terminating_blocks_its_node(deleted, verdict):
    *owners, leaving = running(deployment("web", 1), "n1")
    leaving["metadata"]["deletionTimestamp"] = deleted
    assert drain(*owners, leaving).verdict == verdict


@pytest.mark.parametrize(("reason", "verdict"), [("CrashLoopBackOff", "unknown"), ("ContainerCreating", "ok")])
def test_a_budget_cannot_count_on_the_replacement_of_a_crashing_pod(reason, verdict):
    *others, waiting = running(deployment("web", 2), "n2", "n1")
    waiting["status"] = {"containerStatuses": [{"name": "app", "state": {"waiting": {"reason": reason}}}]}
    assert drain(*others, waiting, budget("web", maxUnavailable=1)).verdict == verdict


def test_a_budget_over_a_job_cannot_count_its_pods():
    (blocker,) = drain(*running(workload("Job", "batch"), "n1"), budget("batch", maxUnavailable=1)).blockers
    assert "cannot count the expected pods" in blocker.cause


def test_a_budget_that_waits_for_another_scheduler_is_no_deadlock():
    result = drain(*running(deployment("web", 2, schedulerName="volcano"), "n1", "n1"), budget("web", minAvailable=1))
    assert (result.verdict, result.blockers) == ("unknown", [])


def test_a_bare_pod_is_counted_apart_from_the_workloads():
    objects = [node("a"), pod("bare", "a"), *running(deployment("web", 1), "a")]
    result = ask(objects, "drain", nodes=("a",), force=True)
    assert result.summary.endswith("leaves 1 workload down and 1 bare pod down.")
    assert list_facts(result)[:2] == ["1 workload affected", "1 bare pod affected"]


@pytest.mark.parametrize(
    ("grace_periods", "verdict", "stopping"), [(True, "ok", "within their grace"), (False, "fails", "stop at once")]
)
def test_evicted_pods_hold_their_room_unless_grace_periods_are_off(grace_periods, verdict, stopping):
    operator = deployment("operator", 1, "250m", tolerations=[{"operator": "Exists"}])
    objects = [node("n1"), node("n2", cpu="16"), *running(operator, "n1"), *running(deployment("web", 1, "3"), "n1")]
    state = load([*objects, pod("other", "n2", "4")])
    state.settings = replace(state.settings, grace_periods=grace_periods)
    result = Analysis(state, Question("drain", nodes=("n1",)), suggests_fixes=False).answer()
    assert set(result.seeds) == {verdict}
    (assumption,) = (caveat.text for caveat in result.caveats if caveat.code == "pods-start")
    assert stopping in assumption


def test_a_preemption_during_a_drain_is_named():
    api = running(deployment("api", 1, "3", priorityClassName="high", priority=5000), "n1")
    result = drain(priority_class("high", 5000), *api, *running(deployment("batch", 1, "3"), "n2"))
    assert result.summary == "Draining node n1 leaves default/batch down: preemption by default/api."
    assert [move.pod for move in result.preempted] == ["default/batch-0"]


def build_web(*names, took=None, delay=0, kind="Deployment"):
    """Its pods are ready `took` seconds after they got their nodes, and its probe waits for `delay` seconds."""
    web = workload(kind, "web", len(names), "100m", nodeSelector={"pool": "web"})
    if delay:
        probe = {"tcpSocket": {"port": 80}, "initialDelaySeconds": delay}
        web["spec"]["template"]["spec"]["containers"][0]["readinessProbe"] = probe
    conditions = [
        {"type": name, "status": "True", "lastTransitionTime": f"2020-01-01T00:00:{second:02}Z"}
        for name, second in (("PodScheduled", 0), ("Ready", took or 0))
    ]
    status = {} if took is None else {"status": {"phase": "Running", "conditions": conditions}}
    return [merge_patch(found, status) if found["kind"] == "Pod" else found for found in running(web, *names)]


def drain_in_turn(objects, **fields):
    nodes = [node(name, labels={"pool": "web"}) for name in "abcde"]
    return ask([*nodes, *objects], "drain", nodes=tuple("abcd"), **fields)


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("objects", "status"),
    [
        (build_web("a", "a", took=1), "interrupted"),
        (build_web("a", "b", took=1), "recovers"),
        (build_web("a", "b", took=1, delay=20), "can be interrupted"),
        (build_web("a", "b", took=20), "can be interrupted"),
        (build_web("a", "b"), "can be interrupted"),
        (build_web("a", "b", took=1, kind="StatefulSet"), "can be interrupted"),
        (build_web("a", "b", "c", "d"), "recovers"),
        (build_web("a", "b", "c", "d", delay=20), "can be interrupted"),
        (build_web("a", "e", delay=20), "recovers"),
        ([*build_web("a", "b", delay=20), budget("web", minAvailable=1)], "recovers"),
        ([*build_web("a", "b", delay=20), budget("web", maxUnavailable=2)], "can be interrupted"),
    ],
)
def test_the_next_node_does_not_wait_for_new_pods(objects, status):
    result = drain_in_turn(objects)
    row = find(result, "web")
    assert (result.verdict, format_status(row), row.after) == ("ok", status, row.before)
    assert (
        ("can leave default/web without a ready pod" in result.summary) == row.may_stay_up == status.startswith("can")
    )


def test_a_surge_upgrade_says_which_downtime_is_certain():
    solo = running(deployment("solo", 1), "a")
    nodes = [node(name, labels={"pool": "web"}) for name in "ab"]
    result = ask([*nodes, *build_web("a", "b", delay=20), *solo], "drain", selector="pool=web", surge=1)
    assert "default/solo without a ready pod until a new one starts (2s in simulation), and can do" in result.summary


@pytest.mark.parametrize(
    ("seconds", "verdict", "text"),
    [
        (3600, "ok", "In simulation, where pods use their whole grace periods, that takes 60m."),
        (2**62, "unknown", "the stop of Pod default/web-0"),
    ],
)
def test_a_long_grace_period_is_awaited_unless_it_is_endless(seconds, verdict, text):
    result = drain(*running(deployment("web", 2, terminationGracePeriodSeconds=seconds), "n1", "n2"))
    assert (result.verdict, text in " ".join([result.summary, *result.unknowns])) == (verdict, True)


def test_the_pod_of_another_groups_daemon_set_is_evicted():
    agent = pod("agent", "n1", owner=("apps.kruise.io/v1alpha1", "DaemonSet", "agent"), **SCRATCH)
    assert [(blocker.name, blocker.node) for blocker in drain(agent).blockers] == [("agent", "n1")]
    result = drain(agent, delete_emptydir_data=True)
    assert (result.verdict, find(result, "agent").after, result.pictures.undrained) == ("ok", 1, {})


@pytest.mark.parametrize(("is_listed", "verdict"), [(True, "fails"), (False, "ok")])
def test_the_pod_of_a_daemon_set_that_is_gone_needs_force(is_listed, verdict):
    served = {"metadata": {"uid": "a15468b0-5872-4b9a-82df-bd56b452386d", "creationTimestamp": "2020-01-01T00:00:00Z"}}
    other = merge_patch(workload("DaemonSet", "other", nodeSelector={"no": "node"}), served)
    result = drain(pod("agent", "n1", owner=("apps/v1", "DaemonSet", "agent")), *[other] * is_listed)
    assert (result.verdict, "unmanaged-pod" in {caveat.code for caveat in result.caveats}) == (verdict, is_listed)


def test_a_finalizer_is_assumed_to_go_and_doubted():
    *web, replica = running(deployment("web", 1), "n1")
    result = drain(*web, merge_patch(replica, {"metadata": {"finalizers": ["example.com/hold"]}}))
    assert (result.verdict, result.blockers, len(result.moves)) == ("unknown", [], 1)
    assert "finalizer example.com/hold" in result.unknowns[0]


def test_every_blocked_node_is_named():
    objects = [*running(deployment("db", 1), "a"), *running(deployment("api", 1), "c")]
    result = drain_in_turn([*objects, budget("db", minAvailable=1), budget("api", minAvailable=1), *build_web("b")])
    assert ({blocker.node for blocker in result.blockers}, len(result.moves)) == ({"a", "c"}, 1)


def test_scale_down_reports_the_downtime_of_its_drain():
    objects = [*(node(name, labels={"pool": "web"}) for name in "abc"), *build_web("a", "b")]
    objects += running(deployment("big", 1, "3"), "c")
    plan = ask(objects, "scale-down")
    assert (plan.verdict, sorted(plan.nodes_removed)) == ("ok", ["a", "b"])
    assert "can leave default/web without a ready pod" in plan.summary
    assert find(plan, "web").may_stay_up
    assert find(ask(objects, "drain", nodes=("a", "b")), "web").may_stay_up
