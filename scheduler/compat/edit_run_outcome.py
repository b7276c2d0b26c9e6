"""Says what came of a settled edit, in a heading and a few sentences."""

from collections.abc import Iterable, Iterator

from msgspec.structs import replace

from scheduler.analysis.caveats import Level, select_level
from scheduler.analysis.workloads import find_controller
from scheduler.compat.edit_run import EditRun
from scheduler.engine.formatting import capitalize, count, format_name, join_sentences, list_some, name_objects
from scheduler.engine.objects.base import get_key
from scheduler.engine.objects.pods import is_node_bound
from scheduler.what_if.edit_assessment import EditAssessment
from scheduler.what_if.edit_outcome import (
    EditOutcome,
    judge_outcome,
    list_caveat_texts,
)
from scheduler.what_if.headings import describe_downtime, name_workloads
from scheduler.what_if.in_place import describe_in_place
from scheduler.what_if.releases.dips import REPLICAS_CUT
from scheduler.what_if.result import FAILING, Result, WorkloadResult, describe_launches, merge_by_owner


def describe_edit(run: EditRun, result: Result) -> EditOutcome:
    if run.is_exhausted:
        reason = "It needs too many pods." if run.stop else "Run the rest on the board."
        return EditOutcome("unknown", f"The cluster did not settle within {count(run.max_steps, 'step')}.", reason)
    if run.has_scenario:
        return EditOutcome("unknown", "The edit has later steps, which were not played.", "Run them on the board.")
    success = _describe_success(run, result, find_own_row(run.assessment, result))
    side_effects = list(_list_side_effects(run, result))
    if any(launch.wait_seconds for launch in result.launches):
        side_effects.append("That time assumes that pods stop at once.")
    return build_outcome(run.assessment, result, success, side_effects)


def _describe_success(run: EditRun, result: Result, own: WorkloadResult | None) -> str:
    condition = f", if {describe_launches(result.launches)}" if result.launches else ""
    if own and own.kind == "Pod" and (pod := run.after.pod(format_name(own.key))):
        return f"`{pod.key}` is on `{pod.node_name}`{condition}."
    if own and own.after >= own.desired > own.before:
        fit = f"`{format_name(own.key)}` fits at **{count(own.desired, 'replica')}**"
        return f"{fit}{condition or ', with no new node' * (not run.adds_nodes)}."
    if own:
        return f"{_describe_replicas(own)}{condition}."
    if moved := sum(bool(move.to) for move in result.moves):
        return f"{count(moved, 'pod is', 'pods are')} rescheduled{condition}."
    if gained := len(run.bound.keys() & run.baseline.pending):
        return f"{count(gained, 'Pending pod is', 'Pending pods are')} scheduled{condition}."
    scheduled = sum(not is_node_bound(pod) for pod in run.list_placed())
    if not run.deleted and (not scheduled or scheduled == _count_scheduled_anyway(run)):
        return (
            f"No running pod moves, and {describe_launches(result.launches)}." if condition else "No running pod moves."
        )
    numbers = {"scheduled": scheduled, "deleted": len(run.deleted)}
    parts = (f"{count(number, 'pod is', 'pods are')} {verb}" for verb, number in numbers.items() if number)
    return f"{' and '.join(parts)}{condition}."


def _count_scheduled_anyway(run: EditRun) -> int:
    placed = () if run.is_only_run else run.baseline.run.list_placed()
    free = (pod for pod in placed if not run.after.queued(pod.key) and not is_node_bound(pod))
    return sum(find_controller(run.baseline.state, get_key("Pod", pod)) not in run.stuck.workloads for pod in free)


def _list_side_effects(run: EditRun, result: Result) -> Iterator[str]:
    rows = merge_by_owner(result.workloads)
    completed = {key for key, end in run.deleted.items() if end.cause == "completed"}
    if removed := [row for row in rows if row.status == "removed" and format_name(row.key) not in completed]:
        yield f"The edit removes {name_workloads(removed)}."
    if in_place := describe_in_place(rows):
        yield in_place
    if downtime := describe_downtime(result):
        yield f"The edit {downtime}."
    if result.preempted:
        yield f"Preempted: {list_some(move.pod for move in result.preempted)}."
    if anyway := _count_scheduled_anyway(run):
        nodes = len(list(run.baseline.state.objects("Node"))) - len(list(run.before.objects("Node")))
        added = f", with {count(nodes, 'new node')}" if nodes > 0 else ""
        yield f"The simulation schedules {count(anyway, 'waiting pod')} even without this edit{added}."
    if waiting := len(run.baseline.pending & {queued.key for queued in run.after.queue}):
        yield f"{count(waiting, 'pod stays', 'pods stay')} Pending."


def build_outcome(assessment: EditAssessment, result: Result, success: str, side_effects: Iterable[str]) -> EditOutcome:
    """Put a settled run into words. `success` is the heading if nothing fails and nothing is in doubt."""
    own = find_own_row(assessment, result)
    if failing := list_failing_rows(assessment, result):
        others = list_some(name_objects(row.key for row in failing[1:]))
        heading = f"{_describe_replicas(failing[0])}."
        details = [failing[0].cause, f"Also short of pods: {others}." if others else ""]
    elif result.blockers and has_only_cuts(result):
        heading = f"`{format_name(result.blockers[0].key)}` loses more pods than its strategy allows."
        details = [result.blockers[0].cause]
    elif result.blockers:
        heading = f"It is blocked by {list_some((blocker.title for blocker in result.blockers), 2)}."
        details = [result.blockers[0].cause]
    elif result.verdict == "unknown":
        lead = f"{_describe_replicas(own)} here, but " if own else ""
        heading, details = capitalize(f"{lead}the result in a real cluster is unknown."), []
    else:
        heading, details = success, []
    details += list_caveat_texts(result)
    if result.launches and result.verdict != "ok":
        details.append(f"{describe_launches(result.launches)}.")
    return replace(judge_outcome(assessment, result), heading=heading, details=join_sentences(*details, *side_effects))


def _describe_replicas(row: WorkloadResult) -> str:
    if row.kind == "Pod":
        return f"`{format_name(row.key)}` {'runs' if row.after else 'does not run'}"
    if row.status in FAILING and not row.is_short:
        return f"`{format_name(row.key)}` cannot finish this change"
    return f"`{format_name(row.key)}` has {row.describe_replicas()}"


def find_own_row(assessment: EditAssessment, result: Result) -> WorkloadResult | None:
    """Return the row of the edited workload, if the edit changed exactly one."""
    return next((row for row in merge_by_owner(result.workloads) if {row.key} == assessment.edited_owners), None)


def list_failing_rows(assessment: EditAssessment, result: Result) -> list[WorkloadResult]:
    """Return a row for each owner that fails, the edited one first."""
    rows = (row for row in merge_by_owner(result.workloads) if row.status in FAILING)
    return sorted(rows, key=lambda row: {row.key} != assessment.edited_owners)


def has_only_cuts(result: Result) -> bool:
    return all(caveat.code == REPLICAS_CUT for caveat in select_level(result.caveats, Level.BLOCKER))
