"""Fixes for workloads: their commands, their trials with controllers and admission, and their risks."""

import json
import shlex

import pytest

from scheduler.analysis.playing.dry_run import dry_run
from scheduler.analysis.playing.expansion import expand_workloads, find_expandable
from scheduler.engine.errors import Refused
from scheduler.engine.framework.fixes.change import Clone, Patch, Put
from scheduler.engine.simulation.batch import load_simulation
from scheduler.fixes.kubectl import write_commands
from scheduler.fixes.patches import change_template, unmerge_label_keys
from scheduler.fixes.plan import Plan
from scheduler.fixes.trial import simulate_fix
from tests.engine.scenario import with_metadata
from tests.engine.workload_world import a_united_deployment
from tests.fixes.dumps import build_cluster, dump, find_fixes, report_fixes
from tests.fixes.fix_cases import CASES, ON_HOST, PORT, node, pod, priority_class, template, workload

MANUAL = {
    "device-plugin",
    "add-node",
    "add-domain",
    "recover",
    "pod-limit",
    "volume",
    "volume-size",
    "restore-volume",
}


@pytest.mark.sweep
@pytest.mark.parametrize("case", CASES)
def test_the_fixes_that_work_on_a_real_control_plane_fit(case):
    fixes = find_fixes(case)
    for kind in CASES[case][1].split():
        assert fixes[kind]["outcome"] == "fits", fixes[kind]
        assert bool(fixes[kind]["commands"]) == (kind not in MANUAL) != bool(fixes[kind]["manual"])
    assert "$ecret" not in json.dumps(fixes)


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("case", "kind", "parts"),
    [
        ("large Deployment", "request", ["patch deployment/x"]),
        ("large StatefulSet", "request", ["patch statefulset/x", "observedGeneration", "delete pod/x-0"]),
        ("large Job", "request", ["get job/x", "--dry-run=server", "replace --force"]),
        (
            "large CronJob",
            "request",
            ["/spec/jobTemplate/spec/template/", "get job/x-", "--dry-run", "replace --force"],
        ),
        ("no default class", "default-class", ["patch storageclass/late", "retry=true", "sleep", "retry-"]),
        ("anti-affinity", "prefer-apart+rollout", ["maxUnavailable", "preferred", "--for=delete", "spec.nodeName="]),
        ("fragmented", "move", [" cordon node/a", "delete pod/w-", "sleep", "uncordon node/a"]),
        ("fragmented by a StatefulSet", "move", [" cordon", "--wait=false", "deletionTimestamp", "sleep", "uncordon"]),
        ("full", "delete", [" cordon", "delete pod/w-", '{"spec":{"replicas":1}}', "sleep", "uncordon"]),
        ("polite class", "priority", ['"value":1}', "get pod/x", "--dry-run", '"priorityClassName":"priority-1"']),
        ("polite pod", "preempt", ['"value":500}', "get pod/x", "--dry-run", '"priorityClassName":"priority-500"']),
        (
            "claim template",
            "claim-class",
            ["get statefulset/x", "--dry-run", "=orphan", "wait", "get pvc/", "--wait=false", "delete pod/x-0"],
        ),
    ],
)
def test_commands_change_the_top_level_owner(case, kind, parts):
    for part, command in zip(parts, find_fixes(case)[kind]["commands"], strict=True):
        assert part in command


@pytest.mark.parametrize(("case", "kind"), [("terminating", "wait"), ("no default class", "default-class")])
def test_the_fix_for_the_cause_comes_first(case, kind):
    assert next(iter(find_fixes(case))) == kind


@pytest.mark.parametrize(("replicas", "risk"), [(1, "high"), (2, "medium")])
def test_a_stuck_rollout_is_unblocked_first_and_an_outage_is_high_risk(replicas, risk):
    old, new = (workload(cpu=str(4 // replicas), replicas=replicas, image=image) for image in ("app:1", "app:2"))
    best = next(iter(find_fixes([node(), old, new]).values()))
    assert (best["kind"], best["risk"]) == ("rollout", risk)


@pytest.mark.parametrize("without", [(), ("DaemonSet",)])
def test_a_new_node_gets_its_daemon_pods_first(without):
    state = load_simulation(dump(build_cluster([*CASES["daemon overhead"][0][:2], pod(cpu="3800m")]), without), None)
    assert simulate_fix(state, "default/x", [Clone(("Node", "", "a"), "b")]).outcome == "unfinished"
    assert report_fixes(state)["add-node"]["outcome"] == "unfinished"


def test_a_daemon_pod_is_only_offered_its_own_node():
    assert {fix["node"] for fix in find_fixes("daemon on a full node").values()} == {"a"}


def test_a_fix_for_some_replicas_does_not_fit():
    fix = find_fixes([node(unschedulable=True), workload(cpu="2", replicas=3)])["uncordon"]
    assert (fix["outcome"], fix["replicas"]) == ("no help", {"desired": 3, "scheduled": 2, "pending": 1})
    assert fix["told"].startswith("Only 2 of 3 replicas would be scheduled")


@pytest.mark.parametrize("case", ["large pod", "large Deployment", "large StatefulSet"])
def test_a_change_that_admission_refuses_does_not_fit(case):
    limits = {"limits": [{"type": "Container", "min": {"cpu": "5"}}]}
    fix = find_fixes(case, {"kind": "LimitRange", "metadata": {"name": "floor"}, "spec": limits})["request"]
    assert (fix["outcome"], fix["commands"]) == ("no help", [])
    assert "minimum cpu usage per Container is 5" in fix["told"]


def test_risks_are_stated_and_losses_come_last():
    spec = {"minAvailable": 2, "selector": {"matchLabels": {"app": "w"}}}
    fixes = find_fixes("full", {"kind": "PodDisruptionBudget", "metadata": {"name": "w"}, "spec": spec})
    assert "PodDisruptionBudget `default/w` requires 2 healthy pods, and is left with 1" in " ".join(
        fixes["priority"]["risks"]
    )
    important = pod("w", "3", priorityClassName="high", volumes=[{"name": "cache", "emptyDir": {}}])
    fixes = find_fixes([node(), priority_class("high", 9), important, pod(cpu="4")])
    assert [(kind, fix["risk"]) for kind, fix in fixes.items() if fix["outcome"] == "fits"] == [
        ("add-node", "medium"),
        ("request", "high"),
        ("delete", "destructive"),
        ("priority", "destructive"),
    ]
    assert (
        fixes["request"]["risks"][0] == "Cuts the cpu request by 75%, from 4 to 1. The input has no usage data for it."
    )
    assert fixes["delete"]["risks"] == [
        "Deletes the emptyDir or ephemeral data of `default/w`.",
        "Removes `default/w`, which no controller recreates.",
        "Evicts `default/w` despite a higher priority.",
    ]


def test_an_unapplied_workload_is_changed_in_its_yaml():
    state = load_simulation([node(), workload(cpu="3", replicas=4)], None)
    expand_workloads(state, find_expandable(state))
    fix = report_fixes(dry_run(state, []).after)["request"]
    assert (fix["outcome"], fix["commands"], fix["replicas"]["scheduled"]) == ("fits", [], 4)
    assert fix["manual"] == "Deployment `x` is not applied yet. Change its YAML."


def test_an_owner_that_is_not_simulated_gets_no_commands():
    owner = {"apiVersion": "example.com/v1", "kind": "Database", "name": "db", "uid": "1", "controller": True}
    for manifest in (pod(cpu="5"), workload("StatefulSet", cpu="5")):
        fix = find_fixes([node(), with_metadata(manifest, ownerReferences=[owner])])["request"]
        assert not fix["commands"]
        assert "Database `db`" in fix["manual"]


@pytest.mark.parametrize("kind", ["cloneSet", "deployment", "statefulSet"])
def test_a_united_deployment_is_changed_in_its_subset_template(kind):
    united = a_united_deployment(1, ("a",), kind, cpu="5")
    united["spec"]["topology"]["subsets"] = [{"name": "a"}]
    command = find_fixes([node(), united])["request"]["commands"][0]
    assert command.startswith("kubectl patch uniteddeployment.apps.kruise.io/ud ")
    assert f"/spec/template/{kind}Template/spec/template/spec/containers/0/" in command


def test_injected_containers_and_tolerations_stay_out_of_the_template():
    injected = template("x", "2", tolerations=[{"key": "default"}])
    injected["spec"]["containers"].insert(0, {"name": "proxy"})
    cpu, added = ("resources", "requests", "cpu"), {"key": "new"}
    puts = [Put(("spec", "containers", 1, *cpu), "1"), Put(("spec", "tolerations"), [{"key": "default"}, added])]
    assert change_template(template("x", "2"), injected, puts) == template("x", "1", tolerations=[added])
    with pytest.raises(Refused, match="not in the pod template"):
        change_template(template("x", "2"), injected, [Put(("spec", "containers", 0, *cpu), "1")])


@pytest.mark.parametrize(("field", "operator"), [("matchLabelKeys", "In"), ("mismatchLabelKeys", "NotIn")])
@pytest.mark.parametrize("own", [[], [{"key": "tier", "operator": "Exists"}]])
def test_a_recreated_pod_lacks_the_expressions_that_the_server_derives_from_label_keys(field, operator, own):
    def build_pod(expressions):
        selector = {"matchLabels": {"team": "a"}} | ({"matchExpressions": expressions} if expressions else {})
        term = {"topologyKey": "zone", "labelSelector": selector, field: ["app"]}
        return pod(affinity={"podAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}})

    derived = {"key": "app", "operator": operator, "values": ["web"]}
    assert unmerge_label_keys(build_pod([*own, derived])) == build_pod(own)


def test_values_are_quoted_for_the_shell():
    text = 'it\'s "$(quoted)"; `and`\nmore'
    plan = Plan([Patch(("Node", "", "a"), (Put(("metadata", "annotations", "note"), text),))])
    (command,) = write_commands(load_simulation([node()], None), plan)
    assert json.loads(shlex.split(command)[-1]) == {"metadata": {"annotations": {"note": text}}}


@pytest.mark.parametrize("kind", ["Deployment", "DaemonSet"])
def test_a_pod_on_the_host_network_is_offered_no_other_port(kind):
    fixes = find_fixes([node(), pod("w", ports=PORT), workload(kind, **ON_HOST)])
    assert not {"host-port", "no-host-port"} & fixes.keys()
    fix = fixes["no-host-network"]
    assert fix["outcome"] == "fits"
    assert any("may need the node's network" in risk for risk in fix["risks"])
    [command] = fix["commands"]
    assert json.loads(shlex.split(command)[-1]) == {"spec": {"template": {"spec": {"hostNetwork": None}}}}
