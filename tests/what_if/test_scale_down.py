"""Scale-down on clusters with an autoscaler. `test_scaling.py` has the plan for a person."""

import pytest

from scheduler.engine.clock import from_rfc3339
from scheduler.engine.objects import merge_patch
from scheduler.engine.objects.karpenter import CatalogSpec, Offering
from scheduler.engine.state.objects import list_nodes
from scheduler.engine.values.cron import find_last_start
from scheduler.what_if.analysis import Analysis
from scheduler.what_if.question import Question
from tests.autoscaler_inputs import TYPE, require
from tests.engine.autoscalers.karpenter.manifests import GPU, instance_type
from tests.what_if.asking import ask, load, try_case
from tests.what_if.manifests import HOSTNAME, apart, budget, deployment, node, pod, running, spread, workload
from tests.what_if.node_pools import PRICES, machines, pool, web

SAFE_TO_EVICT = "cluster-autoscaler.kubernetes.io/safe-to-evict"
DO_NOT_DISRUPT = "karpenter.sh/do-not-disrupt"
EMPTY_DIR = {"volumes": [{"name": "tmp", "emptyDir": {}}]}
NOW = "2026-05-04T10:30:00Z"  # a Monday
NOT_READY = {"status": {"conditions": [{"type": "Ready", "status": "False"}]}}


def in_kube_system(objects, at):
    return [
        merge_patch(found, {"metadata": {"namespace": "kube-system", "creationTimestamp": at}}) for found in objects
    ]


def get_cause(result, name="n1"):
    return next(kept.cause for kept in result.nodes_kept if kept.name == name)


def ask_about_n1(objects, **fields):
    """Return why n1 stays, or "" if it goes."""
    result = ask(objects, "scale-down", nodes=("n1",), start_us=from_rfc3339(NOW), **fields)
    cause = "" if result.nodes_removed == ["n1"] else get_cause(result)
    is_doubt = "not simulated" in cause or "unknown owner" in cause
    assert result.verdict == ("unknown" if is_doubt else "fails" if cause else "ok")
    return cause


def assert_reason(cause, expected):
    assert expected in cause if expected else not cause


# --- Karpenter --------------------------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("objects", "reason"),
    [
        (web("n1", annotations={SAFE_TO_EVICT: "false"}, **EMPTY_DIR), ""),
        (in_kube_system(web("n1"), NOW), ""),
        (web("n1", annotations={DO_NOT_DISRUPT: "true"}), "Karpenter keeps it: Pod default/web-0 is annotated"),
        ([*web("n1"), budget("web", minAvailable=1)], "PodDisruptionBudget web, which allows no disruptions"),
        (web("n1", nodeSelector={HOSTNAME: "n1"}), "finds no other node for Pod default/web-0"),
        ([*web("n1", cpu="3", priority=-20), *web("n2", cpu="3", name="api")], "default/web-0 would need 1 new node"),
        (web("n1", schedulerName="volcano"), "will remove it: Pod default/web-0 uses the scheduler volcano"),
    ],
)
def test_karpenter_applies_only_its_own_rules_to_pods(objects, reason):
    assert_reason(ask_about_n1([pool(), *machines("n1", "n2"), *objects]), reason)


def scheduled(schedule, duration):
    return {"nodes": "0", "schedule": schedule, "duration": duration}


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("disruption", "reason"),
    [
        ({"consolidationPolicy": "WhenEmpty"}, "NodePool general has consolidationPolicy: WhenEmpty"),
        ({"consolidateAfter": "Never"}, "NodePool general has consolidateAfter: Never"),
        ({"replicas": 2}, "NodePool general has a fixed number of replicas"),
        ({"budgets": [{"nodes": "0"}]}, "NodePool general allows no disruptions of underutilized nodes."),
        ({"budgets": [{"nodes": "0", "reasons": ["Empty", "Drifted"]}]}, ""),
        ({"budgets": [scheduled("0 9 * * mon-fri", "8h")]}, "nodes until 2026-05-04T17:00:00Z."),
        ({"budgets": [scheduled("@daily", "11h"), scheduled("0 11 * * *", "90m")]}, "until 2026-05-04T12:30:00Z."),
        ({"budgets": [scheduled("* * * * *", "1h")]}, "of underutilized nodes."),
        ({"budgets": [scheduled("0 9 * * sat", "8h"), scheduled("0 9 * * *", "90m")]}, ""),
        ({"budgets": [scheduled("0 9 * * 7", "1h")]}, 'the invalid schedule "0 9 * * 7"'),
    ],
)
def test_a_pools_policy_and_budgets_keep_a_node(disruption, reason):
    assert_reason(ask_about_n1([pool(**disruption), *machines("n1", "n2"), *web("n1")]), reason)


@pytest.mark.parametrize(
    ("schedule", "start"),
    [
        ("30 10 * * *", NOW),
        ("0 0 */10 * ?", "2026-05-01T00:00:00Z"),
        ("0 0 */10 * sun", "2026-05-03T00:00:00Z"),
        ("0 0 * * 3/4", "2026-04-29T00:00:00Z"),
        ("@weekly", "2026-05-03T00:00:00Z"),
        *((invalid, None) for invalid in ("0 0 L * *", "0 0 30 2 *", "*/0 * * * *", "@every 1 2 3 4", "0 0 0 * * *")),
    ],
)
def test_a_schedule_is_read_as_kubernetes_reads_it(schedule, start):
    assert find_last_start(schedule, from_rfc3339(NOW)) == (start and from_rfc3339(start))


def test_a_node_that_is_not_ready_uses_up_the_budget():
    first, second = machines("n1", "n2")
    cause = ask_about_n1([pool(), first, merge_patch(second, NOT_READY)])
    assert cause.endswith(
        "allows 1 disruption of empty nodes, and nodes that are not ready or being deleted use it up (n2)."
    )


def test_karpenter_removes_empty_nodes_and_then_those_with_the_fewest_pods():
    result = ask([pool(), *machines("n1", "n2", "n3", "n4"), *web("n1", "n1", "n2", "n3")], "scale-down")
    assert (result.verdict, result.nodes_removed[:2], len(result.nodes_removed)) == ("ok", ["n4", "n2"], 3)
    assert (result.saving, result.launches) == (None, [])
    assert "a cheaper replacement was not checked" in result.nodes_kept[0].cause
    assert "replacement by cheaper nodes" in result.caveat


def test_a_balanced_pool_keeps_a_node_whose_many_pods_outweigh_the_saving():
    objects = [*machines("n1", "n2", "n3", "n4"), *web(*["n1"] * 9, "n2", "n3", "n4", cpu="100m")]
    assert ask_about_n1([pool(), *objects]) == ""
    assert "saving 25.0% of its cost" in ask_about_n1([pool(consolidationPolicy="Balanced"), *objects])


def test_karpenter_replaces_a_node_by_a_cheaper_one_and_try_repeats_that():
    objects = [pool(), *machines("n1"), *web("n1"), workload("DaemonSet", "agent", cpu="100m")]
    result = ask(objects, "scale-down", instance_types=PRICES, seeds=0)
    (launch,) = result.launches
    assert (result.nodes_removed, launch.instance_type, launch.pods, result.saving) == (["n1"], "m.small", 1, 0.05)
    assert result.headline.startswith("ok if Karpenter adds 1 node, with a warning: 1 of 1 node can go (n1), but that")
    assert "moves 1 pod and saves 0.05 per hour" in result.summary
    state, question = load(objects), Question("scale-down", instance_types=PRICES, seeds=1)
    state = try_case(state, question)
    assert [found.name for found in list_nodes(state)] == [launch.node]
    assert [found.node_name for found in state.pods.values()] == [launch.node] * 2


@pytest.mark.parametrize(("allowed", "removed"), [("10%", []), ("2", ["n1", "n2"])])
def test_merging_two_nodes_needs_a_budget_of_two(allowed, removed):
    objects = [pool(budgets=[{"nodes": allowed}]), *machines("n1", "n2", kind="m.small", cpu=2)]
    result = ask([*objects, *web("n1", "n2", cpu="1500m")], "scale-down", instance_types=PRICES)
    assert (result.nodes_removed, [launch.instance_type for launch in result.launches]) == (
        removed,
        ["m.medium"][: len(removed)],
    )
    assert all(
        "less than its 0.1 per hour" in kept.cause and "none are merged" in kept.cause for kept in result.nodes_kept
    )


def test_a_replacement_keeps_the_pools_min_values():
    objects = [pool(require(TYPE, "Exists", minValues=2)), *machines("n1"), *web("n1")]
    assert "minValues" in ask_about_n1(objects, instance_types=PRICES)


@pytest.mark.parametrize(
    ("gates", "cheaper", "reason"),
    [
        ("", 15, "the feature gate"),
        ("SpotToSpotConsolidation=true", 14, "not 14"),
        ("SpotToSpotConsolidation=true", 15, ""),
    ],
)
def test_spot_replaces_spot_only_with_the_gate_and_fifteen_cheaper_types(gates, cheaper, reason):
    prices = {"m.medium": 1.0} | {f"c{number}.small": 0.5 for number in range(cheaper)}
    types = (instance_type(name, 4, offerings=[Offering("a", "spot", price)]) for name, price in prices.items())
    container = {
        "name": "app",
        "image": "karpenter/controller:1.14.1",
        "env": [{"name": "FEATURE_GATES", "value": gates}],
    }
    own = [
        node("system", taints=[{"key": "system", "effect": "NoSchedule"}]),
        *web("system", name="karpenter", containers=[container]),
    ]
    objects = [pool(), *machines("n1", capacity_type="spot"), *web("n1"), *own]
    assert_reason(ask_about_n1(objects, instance_types=CatalogSpec(tuple(types))), reason)


def test_a_preference_that_keeps_a_node_is_named():
    rule = spread("web", HOSTNAME, whenUnsatisfiable="ScheduleAnyway")
    assert "treats preferred affinity" in ask_about_n1([pool(), *machines("n1", "n2"), *web("n1", "n2", **rule)])
    assert "treats preferred" not in ask_about_n1([pool(), *machines("n1", "n2"), *web("n1", "n2", **apart("web"))])


@pytest.mark.parametrize(("bare", "other", "verb"), [("n1", "n2", "will"), ("n2", "n1", "may")])
def test_the_node_of_a_pod_without_a_controller_stays_with_a_warning(bare, other, verb):
    objects = [pool(), *machines("n1", "n2"), pod("debug", bare, annotations={SAFE_TO_EVICT: "true"}), *web(other)]
    result = ask(objects, "scale-down")
    assert (result.nodes_removed, result.warnings) == ([other], result.nodes_kept)
    assert f"Karpenter {verb} remove it: Pod default/debug has no controller" in get_cause(result, bare)
    assert f"Karpenter may remove {bare}" in result.summary


@pytest.mark.parametrize(
    ("order", "reason"),
    [
        (("large", "small"), "the drain leaves Deployment default/large"),
        (("small", "large"), "kube-scheduler disagrees"),
    ],
)
def test_a_node_stays_with_a_warning_if_kube_scheduler_packs_worse_than_karpenter(order, reason):
    sizes = {"large": "3", "small": "900m"}
    objects = [pool(), *machines("n1", cpu=16), node("n2"), node("n3", cpu=2), pod("x", "n2"), pod("y", "n3")]
    objects += [found for name in order for found in web("n1", cpu=sizes[name], name=name)]
    result = ask(objects, "scale-down", seeds=0)
    assert (result.verdict, result.nodes_removed, len(result.warnings)) == ("ok", [], 1)
    assert reason in result.warnings[0].cause


def test_a_missing_pool_is_assumed_to_consolidate_but_launches_nothing():
    result = ask([*machines("n1", "n2"), *web("n1", "n2", cpu="500m")], "scale-down", instance_types=PRICES)
    assert (result.verdict, result.nodes_removed, result.launches) == ("ok", ["n1"], [])
    assert "the policy and budgets of NodePool general" in result.not_checked
    assert "NodePool general is unknown" in get_cause(result, "n2")


def test_the_limit_of_simulations_is_reported(monkeypatch):
    monkeypatch.setattr("scheduler.what_if.removal.consolidation.MAX_SIMULATIONS", 1)
    result = ask([pool(), *machines("n1", "n2", "n3"), *web("n1", "n2", "n3")], "scale-down")
    assert (result.nodes_removed, "not checked within 1 sim" in get_cause(result, "n3")) == (["n1"], True)
    assert result.verdict == "unknown"
    assert "more than 1 simulations show. Select fewer nodes." in result.unknowns[0]


@pytest.mark.parametrize(
    ("fields", "removed"),
    [({}, []), ({"nodes": ("n1", "plain")}, ["plain"]), ({"no_autoscaler": True}, ["n1", "plain"])],
)
def test_a_node_without_an_autoscaler_goes_only_if_asked_for(fields, removed):
    result = ask([pool(consolidateAfter="Never"), *machines("n1"), node("plain")], "scale-down", **fields)
    assert result.nodes_removed == removed
    assert fields or "no autoscaler manages it" in get_cause(result, "plain")


# --- cluster-autoscaler -----------------------------------------------------------------------------------------------


def group(*names):
    return [node(name, labels={"eks.amazonaws.com/nodegroup": "workers"}) for name in names]


def autoscaler(*args, version="1.34.5"):
    container = {"name": "app", "image": f"autoscaling/cluster-autoscaler:v{version}", "args": list(args)}
    return [
        node("system", taints=[{"key": "system", "effect": "NoSchedule"}]),
        *web("system", name="ca", containers=[container]),
    ]


OLD = "2026-05-04T09:00:00Z"
ON_COMPLETION = web("n1", annotations={SAFE_TO_EVICT: "on-completion"})


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("objects", "reason"),
    [
        ([*autoscaler(), *web("n1", cpu="2", annotations={DO_NOT_DISRUPT: "true"})], ""),
        ([*autoscaler(), *web("n1", cpu="2100m")], "cluster-autoscaler keeps it: 52.5% of its cpu is requested"),
        ([*autoscaler("--scale-down-utilization-threshold", "0.6"), *web("n1", cpu="2100m")], ""),
        ([*autoscaler(), *web("n1", **EMPTY_DIR)], "has local storage (emptyDir"),
        ([*autoscaler(), *web("n1", volumes=[{"name": "logs", "hostPath": {"path": "/logs"}}])], "(hostPath logs)"),
        ([*autoscaler(), *web("n1", volumes=[{"name": "tmp", "emptyDir": {"medium": "Memory"}}])], ""),
        ([*autoscaler(), *web("n1", annotations={f"{SAFE_TO_EVICT}-local-volumes": "a, tmp"}, **EMPTY_DIR)], ""),
        ([*autoscaler(), *in_kube_system([*web("n1"), budget("web", maxUnavailable=1)], NOW)], ""),
        ([*autoscaler("--skip-nodes-with-local-storage=false"), *web("n1", **EMPTY_DIR)], ""),
        (autoscaler("--scale-down-enabled=false"), "--scale-down-enabled=false"),
        (autoscaler("--nodes=2:5:workers"), "node group workers must keep its minimum size of 2"),
        ([*autoscaler(), *in_kube_system(web("n1"), NOW)], "protects it for its first 60m"),
        ([*autoscaler(), *in_kube_system(web("n1"), OLD)], ""),
        ([*autoscaler(version="1.32.0"), *in_kube_system(web("n1"), OLD)], "has no PodDisruptionBudget."),
        ([*autoscaler(version="1.36.0"), *ON_COMPLETION], "keeps it: Pod default/web-0 is annotated"),
        ([*autoscaler(), *ON_COMPLETION], "may remove it: Pod default/web-0 is annotated"),
        ([*autoscaler(), pod("db", "n1", owner=("example.com/v1", "Database", "main"))], "not a built-in controller"),
    ],
)
def test_cluster_autoscaler_follows_its_flags_and_version(objects, reason):
    assert_reason(ask_about_n1([*group("n1", "n2"), *objects]), reason)


@pytest.mark.parametrize(("gpus", "reason"), [(1, ""), (2, f"100% of its {GPU}")])
def test_only_accelerators_count_for_the_utilization_of_their_node(gpus, reason):
    nodes = [merge_patch(found, {"status": {"allocatable": {GPU: "2"}}}) for found in group("n1", "n2")]
    resources = {"requests": {"cpu": "3", GPU: str(gpus)}, "limits": {GPU: str(gpus)}}
    trainer = web("n1", containers=[{"name": "app", "image": "app:1", "resources": resources}])
    assert_reason(ask_about_n1([*nodes, *autoscaler(), *trainer]), reason)


def test_a_group_shrinks_to_its_minimum_size():
    result = ask(group("n1", "n2", "n3"), "scale-down", node_groups=("workers:2:5",))
    assert (result.nodes_removed, result.not_checked) == (["n1"], [])
    assert get_cause(result, "n3") == "cluster-autoscaler keeps it: node group workers must keep its minimum size of 2."


def test_the_threshold_ignores_planned_moves_and_an_unknown_minimum_is_named():
    result = ask([*group("n1", "n2", "n3"), *autoscaler(), *web("n1", "n2", "n3", cpu="1100m")], "scale-down")
    assert "--node-group workers:MIN:MAX" in result.caveat
    assert len(result.nodes_removed) == 2


def test_a_removal_by_hand_names_the_host_data_that_goes_with_the_node():
    objects = [node("n1"), node("n2"), *web("n1", volumes=[{"name": "data", "hostPath": {"path": "/data"}}])]
    result = ask(objects, "scale-down", nodes=("n1",))
    assert result.nodes_removed == ["n1"]
    assert "Any hostPath data of these pods goes with its node: default/web-0." in result.assumptions


# --- a plan that shrinks ----------------------------------------------------------------------------------------------


def build_shrinking(cpu):
    """The plan removes n1, which leaves no node for the pod of n2. Then n1 stays, because new pods of web need it."""
    pinned, *pods = running(deployment("web", 2, "100m"), "n1", "n1")
    pinned["spec"]["template"]["spec"]["nodeSelector"] = {HOSTNAME: "n1"}
    return [node("n1"), node("n2", cpu="8"), pinned, *pods, *web("n2", name="api", cpu=cpu)]


def test_a_node_is_tried_again_once_the_plan_has_shrunk():
    assert ask(build_shrinking("2"), "scale-down").nodes_removed == ["n2"]


def test_a_kept_node_has_the_reason_of_the_proposed_plan():
    result = ask(build_shrinking("6"), "scale-down")
    assert not result.nodes_removed
    assert "cpu" in get_cause(result, "n2")


def test_a_reason_that_is_not_checked_again_names_the_larger_plan(monkeypatch):
    monkeypatch.setattr("scheduler.what_if.removal.scale_down.replan_drains", lambda *_: False)
    assert get_cause(ask(build_shrinking("6"), "scale-down"), "n2").startswith("In a larger plan, Pod ")


# --- named nodes ------------------------------------------------------------------------------------------------------

BARE_PODS = [*map(node, "abcd"), pod("one", nodeName="a"), pod("two", nodeName="b")]


@pytest.mark.parametrize(
    ("fields", "verdict", "summary"),
    [
        ({"nodes": ("c", "d")}, "ok", "2 of 4 nodes can go (c and d)."),
        ({"nodes": ("a",)}, "fails", "Nothing is removed, because a must stay."),
        ({"nodes": ("a", "c")}, "fails", "Not all are removed, because a must stay. 1 of 4 nodes can go (c)."),
        ({"selector": f"{HOSTNAME} in (a,b)"}, "ok", "Nothing is removed, because a and b must stay."),
        ({}, "ok", "2 of 4 nodes can go (c and d)."),
    ],
)
def test_the_answer_fails_only_if_a_named_node_must_stay(fields, verdict, summary):
    result = ask(BARE_PODS, "scale-down", seeds=1, **fields)
    assert (result.verdict, result.summary[: len(summary)]) == (verdict, summary)


def test_a_named_node_that_stays_for_an_unsimulated_controller_is_unknown_unless_another_must_stay():
    owner = {"apiVersion": "example.com/v1", "kind": "Widget", "name": "w", "uid": "w", "controller": True}
    objects = [*BARE_PODS, merge_patch(pod("three", nodeName="c"), {"metadata": {"ownerReferences": [owner]}})]
    verdicts = [ask(objects, "scale-down", nodes=names, seeds=1).verdict for names in (("c", "d"), ("a", "c"))]
    assert verdicts == ["unknown", "fails"]


def test_a_fix_that_frees_one_of_two_named_nodes_names_the_other():
    pinned = merge_patch(node("c"), {"metadata": {"annotations": {DO_NOT_DISRUPT: "true"}}})
    objects = [node("a"), pod("one", nodeName="a"), pinned, node("d")]
    fix, *_ = Analysis(load(objects), Question("scale-down", nodes=("a", "c"), seeds=1)).answer().fixes
    assert (fix.verdict, fix.result) == ("fails", "c could then be removed. a would still stay.")
