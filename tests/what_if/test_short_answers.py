"""What a result says: its heading, its groups, and its terminal and Markdown forms."""

import msgspec
import pytest
from msgspec.structs import replace

from scheduler.analysis.caveats.records import Caveat
from scheduler.analysis.workloads.availability import assess_availability
from scheduler.analysis.workloads.summaries import summarize_workload
from scheduler.engine.notices import Coverage, build_omission
from scheduler.reports.what_if_answer import build_short_answer
from scheduler.reports.what_if_page import build_result_page
from scheduler.reports.what_if_text import format_markdown
from scheduler.what_if.analysis import Analysis
from scheduler.what_if.comparisons.comparison import compare_states
from scheduler.what_if.question import Question, Release
from scheduler.what_if.result import Failure, Result, WorkloadResult
from scheduler.what_if.runs.baseline import Baseline
from scheduler.what_if.runs.nodes import set_cordon
from scheduler.what_if.wording.headings import describe_failure
from tests.what_if.asking import ask, find, format_table, load
from tests.what_if.manifests import KEY, SCRATCH, ZONE, budget, deployment, node, pod, running, workload, zoned_nodes
from tests.what_if.node_pools import TYPES, WEB, a_cluster, limited


def list_groups(result):
    groups = build_short_answer(result).groups
    return [(group.label, [f"{member.name} {member.note}".strip() for member in group.members]) for group in groups]


def test_the_first_group_does_not_repeat_the_sentence_of_the_heading():
    row = WorkloadResult("Deployment", "default", "web", 2, 1, 2, "degraded")
    Failure.join("The rollout does not finish.", "A quota is full.").copy_to(row)
    row.extend_cause("It loses 1 pod.")
    result = Result("fails", workloads=[row])
    text = format_table(result.record_summary(describe_failure(result, "The release")))
    assert text.lower().count("the rollout does not finish") == 1
    assert "A quota is full. It loses 1 pod." in text


def test_a_doubt_that_is_the_cause_of_a_row_is_no_condition():
    row = WorkloadResult("Deployment", "default", "web", 2, 1, 2)
    doubt = row.mark_unknown(Caveat.unknown("admission", "A webhook may refuse it."))
    other = Caveat.unknown("admission", "A policy was not read.")
    merged = replace(row, cause=f"ReplicaSet web-1 (unknown): {row.cause}")
    for shown, stored in ((merged, doubt), (row, replace(doubt, is_told=False))):
        result = Result("unknown", "The outcome is unknown.", workloads=[shown])
        result.set_caveats([stored, other])
        assert build_short_answer(result).conditions == [other.text]


def test_a_blocked_drain_counts_the_blocked_nodes_and_gives_the_cause_once_before_the_fix():
    objects = [*zoned_nodes(), *running(deployment("web", 3, **SCRATCH), "a1", "a1", "b1")]
    result = ask(objects, "drain", selector=ZONE, surge=1, fixes=True)
    assert format_table(result).splitlines()[:7] == [
        "fails: The nodes cannot be fully replaced.",
        "Cause: emptyDir data blocks 2 of 3 nodes.",
        "",
        "3 blocking pods: Deployment default/web (3)",
        "  It has local data in emptyDir tmp (--delete-emptydir-data deletes it).",
        "",
        "Fix: Allow deleting emptyDir data.",
    ]
    assert ["Assumptions" in format_table(result, verbose=verbose) for verbose in (False, True)] == [False, True]
    shown, folded = format_markdown(result).split("<details>")
    assert ("**Fix:**" in shown, "|" in shown, "## Blockers" in folded) == (True, False, True)


def test_replacing_pods_that_are_not_ready_is_no_gain():
    objects = running(deployment("web", 2), "a1", "a1")
    for crashing in objects[2:]:
        crashing["status"] = {"phase": "Running", "conditions": [{"type": "Ready", "status": "False"}]}
    result = ask([*zoned_nodes(), *objects], "drain", nodes=("a1",))
    assert list_groups(result) == [("1 already short of ready pods", ["default/web 0/2 before"])]


def test_the_folded_line_names_each_fate_once():
    result = ask([*zoned_nodes(), *running(deployment("web", 3, "3"), "a1", "b1", "c1")], "outage", nodes=("a1",))
    result.workloads = [
        msgspec.structs.replace(find(result, "web"), name=name, reason=name, explanation=name, is_harmed=False)
        for name in "abcde"
    ]
    assert build_result_page(result, 10).folded_label == "Also: 2 degraded"


def test_an_upgrade_that_stops_does_not_count_the_later_nodes_as_blocked():
    objects = [*zoned_nodes(), *running(deployment("web", 1), "a1"), budget("web", minAvailable=1)]
    assert ask(objects, "drain", selector=ZONE, surge=1).summary == (
        "The nodes cannot be replaced: PodDisruptionBudget default/web blocks 1 of 3 nodes. "
        "The upgrade stops there, with 2 more nodes to go."
    )


def test_an_outage_shows_time_down_and_breaks_the_budget_that_the_survival_check_names():
    web = [*running(deployment("web", 3), "a1", "a1", "b1"), budget("web", maxUnavailable=1)]
    objects = [*zoned_nodes(), *web, *running(deployment("solo", 1), "a1")]
    result, state = ask(objects, "outage", each=ZONE), load(objects)
    assert result.headline == "ok, with a warning: Losing zone a leaves default/solo without a ready pod for 5m1s."
    assert (find(result, "solo").status, find(result, "solo").down_seconds) == ("recovers", 350)
    assert list_groups(result) == [
        ("1 without a ready pod for 5m1s", ["default/solo"]),
        ("1 below budget for a while", ["default/web 1/3 for 5m1s"]),
    ]
    assert assess_availability(state, summarize_workload(state, KEY)).zone.broken
    assert "recover" not in format_table(result, verbose=True)


def test_an_outage_counts_the_pods_that_are_missing_meanwhile():
    objects = [*zoned_nodes(), *running(deployment("web", 3), "a1", "a1", "b1")]
    result = ask(objects, "outage", selector=f"{ZONE}=a")
    assert list_groups(result) == [("1 workload lacks 2 pods", ["default/web 1/3 for 5m1s"])]


def test_a_result_of_an_earlier_release_shows_its_time_down():
    row = {"kind": "Deployment", "namespace": "shop", "name": "web", "before": 1, "after": 1, "desired": 1}
    cause = "1 pod replaced within 6m10s. No replica runs until the first is."
    row |= {"status": "recovers", "recovery_seconds": 370, "cause": cause}
    result = msgspec.convert({"verdict": "ok", "workloads": [row]}, Result)
    assert list_groups(result) == [("1 without a ready pod for a while", ["shop/web"])]


@pytest.mark.parametrize(("strategy", "seconds"), [("Recreate", 0), ("RollingUpdate", None)])
def test_a_rollout_is_down_only_if_it_stops_every_pod_first(strategy, seconds):
    old, new = (deployment("web", 2, image=image, fields={"strategy": {"type": strategy}}) for image in "ab")
    assert find(ask([*zoned_nodes(), *running(old, "a1", "b1")], "apply", [new]), "web").down_seconds == seconds


def test_the_heading_gives_a_cause_only_for_the_workloads_that_share_it():
    stateful = [item for name in ("db", "queue") for item in running(workload("StatefulSet", name, 1), "a1")]
    result = ask([*zoned_nodes(), *stateful, pod("bare", "a1")], "outage", nodes=("a1",))
    assert result.summary == (
        "Losing node a1 leaves default/db and default/queue down: a stateful pod on a lost node is not replaced. "
        "In all, it leaves 2 workloads down and 1 bare pod down."
    )
    assert [label for label, _ in list_groups(result)] == ["2 down", "1 bare pod down"]


def test_no_fix_allows_what_the_question_has_allowed():
    objects = [*zoned_nodes(), *running(deployment("web", 1, **SCRATCH), "a1"), budget("web", minAvailable=1)]
    result = ask(objects, "drain", nodes=("a1",), delete_emptydir_data=True, fixes=True)
    assert result.fixes
    assert [fix.title for fix in result.fixes if "emptyDir" in fix.title] == []


def test_a_pool_limit_is_the_cause_and_what_settled_first_is_said():
    agent = workload("DaemonSet", "agent", cpu="0")  # its pod on the new node was not waiting
    objects = a_cluster(limited(14))
    nodes = [manifest["metadata"]["name"] for manifest in objects if manifest["kind"] == "Node"]
    objects += [*running(agent, *nodes), pod("waiting", cpu="1500m")]
    result = ask(objects, "apply", WEB, instance_types=TYPES)
    answer = build_short_answer(result)
    assert answer.heading == "The release leaves default/web down: NodePool general would exceed its limit."
    assert answer.before == "Podium first added 1 node and scheduled 1 waiting pod."


def test_a_comparison_names_the_changes_and_does_not_reassure_despite_a_doubt():
    baseline = Baseline(load([*zoned_nodes(), *running(deployment("web", 2), "a1", "b1")]))
    run = baseline.start_run("")
    set_cordon(run, "c1", True)
    run.change("update", KEY, deployment("web", 5))
    run.settle()
    changes = "default/web is scaled from 2 to 5 and node c1 is cordoned."
    assert compare_states(run.before, run.after).summary == f"{changes} No workload runs worse."
    assert compare_states(run.before, run.after, doubts=["Unsure."]).summary == f"{changes} The outcome is unknown."


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("code", "lead"),
    [
        ("partial-dump", "As far as this input shows, the release fits"),
        ("list-failed", "As far as this input shows, the release fits"),
        ("unread-setting", "The outcome is unknown: part of the input is not simulated."),
    ],
)
def test_objects_that_a_dump_may_lack_are_not_called_unsimulated(code, lead):
    small = node("a")
    small["status"]["allocatable"]["pods"] = "5"
    state = load([small])
    state.settings = state.settings.replace_coverage(Coverage(notices=(build_omission(code, "A gap."),)))
    release = Release([deployment(name, 1, "10m") for name in "vwxyz"])
    result = Analysis(state, Question("apply", release=release)).answer()
    assert (result.verdict, result.summary[: len(lead)]) == ("unknown", lead)
    assert "a ends at its limit of 5 pods. For a verdict, add what the input lacks" in result.summary
    assert (len(result.pictures.ready), result.pictures.undrawn_ready) == (4, 1)
