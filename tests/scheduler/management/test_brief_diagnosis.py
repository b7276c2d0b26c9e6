"""By default, `diagnose` fits one screen, and `explain` leads with the same cause and fix."""

import json
import re

import pytest

from tests.scheduler.commands import run, written
from tests.scheduler.management.builders import REAL, build_rollout, edit, own, report
from tests.what_if.manifests import deployment, node, pod, running, zoned_nodes

GATED = pod("gated", schedulingGates=[{"name": "example.com/wait"}])


@pytest.fixture
def call(capsys, tmp_path):
    def call(command, objects, *flags):
        return run(capsys, command, *written(tmp_path, objects), "--kube-version", "1.34", *flags)

    return call


def starve(name, replicas, ready):
    """A Deployment whose other replicas are Pending, because each needs a host port of its own."""
    manifest = deployment(name, replicas, "10m")
    manifest["spec"]["template"]["spec"]["containers"][0]["ports"] = [{"containerPort": 1, "hostPort": 80 + replicas}]
    return running(manifest, *["a1", "b1", "c1"][:ready], *[""] * (replicas - ready))


def list_headings(out):
    return re.findall(r"\n\n\d+  (.*)", out)


@pytest.mark.slow
def test_a_real_cluster_takes_one_screen(capsys):
    ran = run(capsys, "diagnose", "--fixes", "-f", REAL / "all.json.gz")
    lines = (ran.err + ran.out).splitlines()
    assert (len(lines) <= 45, len(" ".join(lines).split()) <= 400, ran.err) == (True, True, "")
    entries = [block.splitlines() for block in ran.out.split("\n\n")[1:-1]]
    assert [(len(entry), entry[2].split(":")[0].strip()) for entry in entries] == [
        (3, "Fix"),
        (4, "Fix"),
        *[(3, "Fix")] * 4,
    ]
    names = ["batch/filler 0/3", "small-40", "hot-update", "spread-deadlock", "limited/quota", "one-per-zone"]
    assert [name in entry[0] for name, entry in zip(names, entries, strict=True)] == [True] * 6
    assert lines[0] == "35 problems: 1 workload down, 9 degraded, 45 pods Pending (26 bare), 4 nodes unavailable."


def test_the_workload_that_lost_the_largest_share_is_first_and_bare_pods_are_last(call):
    objects = [*zoned_nodes(), pod("bare", cpu="9"), *starve("many", 5, 3), *starve("few", 12, 3)]
    out = call("diagnose", objects).out
    assert out.startswith("3 problems: 2 workloads degraded, 12 pods Pending (1 bare).")
    assert [heading.split()[1] for heading in list_headings(out)] == ["default/few", "default/many", "default/bare"]


def test_all_lists_every_finding_and_json_has_them_unasked(call):
    objects = [node("a"), *(pod(f"p{cpu}", cpu=str(cpu)) for cpu in range(5, 13))]
    brief, whole = call("diagnose", objects).out, call("diagnose", objects, "--all").out
    assert (len(list_headings(brief)), "2 more problems (--all)." in brief) == (6, True)
    assert (len(list_headings(whole)), "(--all)" in whole) == (8, False)
    assert len(json.loads(call("diagnose", objects, "-o", "json").out)["findings"]) == 8
    for output in ("markdown", "html"):
        assert call("diagnose", objects, "-o", output).out.count("<details><summary>Evidence") == 8


def test_what_triggers_the_gate_comes_first(call):
    down = node("down") | {"status": node("down")["status"] | {"conditions": [{"type": "Ready", "status": "False"}]}}
    objects = [node("a"), down, pod("big", cpu="9")]
    first = [list_headings(call("diagnose", objects, *flags).out)[0] for flags in ((), ("--fail-on", "pending"))]
    assert [heading.split()[:2] for heading in first] == [["Node", "down"], ["Pod", "default/big"]]


def test_commands_follow_only_for_a_few_problems(call):
    pods = [pod(f"p{number}", nodeSelector={"kubernetes.io/hostname": f"a{number}"}) for number in range(4)]
    few, many = (call("diagnose", [node("a"), *some], "--fixes").out for some in (pods[:3], pods))
    assert ("     kubectl " in few, "kubectl " in many) == (True, False)


def test_a_pending_pod_says_how_to_get_a_fix(call):
    objects = [node("a"), pod("big", cpu="4100m")]
    assert ["Run with --fixes" in call("diagnose", objects, *flags).out for flags in ((), ("--fixes",))] == [
        True,
        False,
    ]


def test_a_healthy_cluster_takes_four_lines_without_the_notes_that_change_nothing(call):
    system = edit(pod("proxy", "a"), metadata={"namespace": "kube-system"})
    objects = [node("a"), system, edit(pod("done", "a"), status={"phase": "Succeeded"})]
    ran = call("diagnose", objects)
    assert (ran.err, ran.out.splitlines()[0]) == ("", "Every pod has a node.")
    assert len(ran.out.splitlines()) == 2
    assert "Finished pods" in call("diagnose", objects, "--show-notes").err


def test_a_cause_that_the_cluster_disputes_comes_with_its_report(call):
    message = "0/1 nodes are available: 1 Insufficient {}."
    agreed, disputed = (
        call("diagnose", [node("a"), report(pod("big", cpu="9"), message.format(resource))]).out
        for resource in ("cpu", "memory")
    )
    assert (" reports" in agreed, "reports: Of 1 node, 1 lacks memory" in disputed) == (False, True)


@pytest.mark.slow
@pytest.mark.parametrize("objects", [[*zoned_nodes(), *starve("web", 5, 3)], [node("a"), GATED]], ids=["port", "gate"])
def test_explain_leads_with_the_cause_and_the_fix_of_diagnose(call, objects):
    cause, fix = (line.strip() for line in call("diagnose", objects, "--fixes", "--all").out.splitlines()[3:5])
    lead = "\n".join(call("explain", objects, "--fixes").out.splitlines()[:3])
    assert (cause in lead, fix in lead) == (True, True)


def test_an_empty_node_name_is_not_called_a_node_that_is_gone(call):
    empty, other = (
        call("diagnose", [node("a"), pod("p", nodeSelector={"kubernetes.io/hostname": name})], "--fixes").out
        for name in ("", "b")
    )
    assert ("The value is empty" in empty, "it is gone" in empty, "is gone" in other) == (True, False, True)
    assert "if it needs nothing that only one node has" in empty


@pytest.mark.parametrize(("kind", "is_deleted"), [("ReplicaSet", False), ("Runner", True)])
def test_deleting_a_rejected_pod_is_advised_only_if_its_owner_may_not_replace_it(call, kind, is_deleted):
    status = {"phase": "Failed", "reason": "SysctlForbidden", "message": "Pod was rejected: forbidden sysctl"}
    pods = [own(edit(pod(name, "a"), status=status), kind, "web") for name in "pq"]
    out = call("diagnose", [node("a"), *pods]).out
    assert ("2 of its pods were rejected" in out, "kubectl delete" in out) == (True, is_deleted)


def test_a_deadlocked_rollout_names_the_rule(call):
    assert "web-old (Insufficient cpu), but maxUnavailable" in call("diagnose", build_rollout()).out
