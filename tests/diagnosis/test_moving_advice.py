"""Advice that moves a running pod is given only if the pod then finds a node."""

import re

import pytest

from tests.diagnosis.objects import (
    assigned,
    budget,
    build,
    containers,
    event,
    labeled,
    merge,
    node,
    waiting,
    workload,
)

HOSTNAME, ZONE = "kubernetes.io/hostname", "topology.kubernetes.io/zone"
TERM = {"topologyKey": HOSTNAME, "labelSelector": {"matchLabels": {"app": "web"}}}
NODES = [node("n1"), node("n2")]
FILLER = labeled(assigned("db", cpu="4", nodeName="n2"), {"app": "db"})
RULES = {
    "soft": {"topologySpreadConstraints": [TERM | {"maxSkew": 1, "whenUnsatisfiable": "ScheduleAnyway"}]},
    "hard": {"topologySpreadConstraints": [TERM | {"maxSkew": 1, "whenUnsatisfiable": "DoNotSchedule"}]},
    "anti-affinity": {"affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [TERM]}}},
    "none": {},
}


def stack_replicas(**spec):
    owner = workload(replicas=2, pod_spec=spec)
    return [*NODES, owner, *(assigned(f"web-{number}", owner, **spec) for number in range(2))]


@pytest.mark.sweep
@pytest.mark.parametrize("rule", RULES)
def test_an_uneven_spread_names_what_fills_the_empty_node(answer, rule):
    text = answer([*stack_replicas(**RULES[rule]), FILLER])
    assert re.search(r"cannot move to n2: .*cpu.*default/db.*\n +Next: Look at what fills those nodes", text)
    assert not re.search("DoNotSchedule|descheduler|Delete|Restart", text)


@pytest.mark.parametrize("has_rule", [True, False], ids=["one revision", "the second replica lacks the rule"])
def test_the_domain_that_is_closed_is_one_of_the_rule_that_is_broken(answer, has_rule):
    spec = {"topologySpreadConstraints": [RULES["soft"]["topologySpreadConstraints"][0] | {"topologyKey": ZONE}]}
    nodes = [
        merge(found, metadata={"labels": {ZONE: zone}}) for found, zone in zip(NODES, ("east", "west"), strict=True)
    ]
    owner = workload(replicas=2, pod_spec=spec)
    pods = [assigned("web-0", owner, **spec), assigned("web-1", owner, **(spec if has_rule else {}))]
    text = answer([*nodes, owner, *pods, FILLER])
    assert f"on {ZONE}=east" in text
    assert "cannot move to west" in text


def test_explain_says_why_a_domain_is_empty(answer):
    assert "cannot move to n2" in answer([*stack_replicas(**RULES["soft"]), FILLER], "explain statefulset/web")


def test_with_room_only_a_trial_suggests_a_rule(answer):
    assert "Next: To simulate changes" in answer(stack_replicas(), "diagnose --all")
    assert "Fix: Add a topology spread constraint" in answer(stack_replicas())


@pytest.mark.parametrize(("cpu", "is_advised"), [("8", True), ("2", False)])
def test_a_restart_needs_an_empty_node_that_is_large_enough(answer, cpu, is_advised):
    owner = workload("Deployment")
    revision = workload("ReplicaSet", owner=owner)
    text = answer([node(), node("n2", cpu=cpu), owner, revision, assigned("web-a", revision, cpu="3")])
    assert "Requests are uneven" in text
    assert ("Restart" in text) == ("descheduler" in text) == is_advised


@pytest.mark.parametrize("is_full", [False, True])
def test_a_drain_needs_room_elsewhere(answer, is_full):
    owner = workload()
    stuck = waiting("ContainerCreating", name="web-0", owner=owner)
    objects = [*NODES, owner, stuck, event(stuck, "FailedCreatePodSandBox", "no luck"), *[FILLER] * is_full]
    text = answer(objects, "diagnose --verbose")
    assert ("kubectl drain" in text) != is_full
    assert ("First find another node for default/web-0" in text) == is_full


@pytest.mark.parametrize("strategy", [{"type": "OnDelete"}, {"rollingUpdate": {"partition": 1}}])
@pytest.mark.parametrize(("cpu", "fits"), [("4", True), ("5", False)])
def test_a_held_rollout_should_go_on_only_if_the_new_pod_fits(answer, strategy, cpu, fits):
    status = {"replicas": 1, "updatedReplicas": 0, "currentRevision": "old", "updateRevision": "new"}
    owner = workload(status=status, pod_spec=containers(resources={"requests": {"cpu": cpu}}), updateStrategy=strategy)
    text = answer([node(), owner, assigned("web-0", owner)])
    assert bool(re.search("only when it is deleted|wait for a lower partition", text)) == fits
    assert ("An updated web-0 would fit on no node" in text) != fits


@pytest.mark.parametrize(("cpu", "fits"), [("2", True), ("3", False)])
def test_a_held_rollout_is_judged_on_all_its_pods(answer, cpu, fits):
    status = {"replicas": 2, "updatedReplicas": 0, "currentRevision": "old", "updateRevision": "new"}
    spec = containers(resources={"requests": {"cpu": cpu}})
    owner = workload(replicas=2, status=status, pod_spec=spec, updateStrategy={"type": "OnDelete"})
    text = answer([node(), owner, assigned("web-0", owner), assigned("web-1", owner)])
    assert ("would fit on no node, after 1 of 2 pods" in text) != fits


def test_a_strict_budget_leads_to_the_command_that_tries_changes(answer):
    owner = workload()
    objects = [node(), node("n2"), owner, assigned("web-0", owner), budget(minAvailable=1)]
    assert "podium what-if drain n1" in answer(objects)
    assert "Scale StatefulSet default/web to 2" in answer(objects, "what_if drain n1")


@pytest.mark.parametrize("is_full", [False, True])
def test_a_toleration_needs_room_on_the_tainted_node(answer, is_full):
    owner = workload("DaemonSet")
    text = answer([node(), node("n2", taints=["db"]), owner, assigned("web-a", owner), *[FILLER] * is_full])
    assert ("check the tolerations" in text) != is_full
    assert ("its pod would not fit" in text) == is_full


@pytest.mark.parametrize("is_full", [False, True])
def test_recreating_pods_needs_room_in_their_subset(answer, is_full):
    term = {"matchExpressions": [{"key": HOSTNAME, "operator": "In", "values": ["n2"]}]}
    target = {"apiVersion": "apps/v1", "kind": "StatefulSet", "name": "web"}
    spec = {"targetRef": target, "subsets": [{"name": "second", "requiredNodeSelectorTerm": term}]}
    spread = build("apps.kruise.io/v1alpha1", "WorkloadSpread", "web", spec=spec)
    text = answer([*stack_replicas(), spread, *[FILLER] * is_full], "diagnose --all")
    assert ("A new one goes to the first subset" in text) != is_full
    assert ("Check the room in the subsets" in text) == is_full


@pytest.mark.parametrize(("limit", "fits"), [(1, False), (2, True), ("50%", False), ("51%", True)])
def test_recreated_pods_go_on_to_the_next_subset_once_the_first_is_at_its_limit(answer, limit, fits):
    def select(name):
        term = {"matchExpressions": [{"key": HOSTNAME, "operator": "In", "values": [name]}]}
        return {"name": name, "requiredNodeSelectorTerm": term}

    target = {"apiVersion": "apps/v1", "kind": "StatefulSet", "name": "web"}
    spec = {"targetRef": target, "subsets": [select("n1") | {"maxReplicas": limit}, select("n2")]}
    spread = build("apps.kruise.io/v1alpha1", "WorkloadSpread", "web", spec=spec)
    text = answer([*stack_replicas(), spread, FILLER], "diagnose --all")
    assert ("A new one goes to the first subset" in text) == fits
    assert ("Check the room in the subsets" in text) != fits
