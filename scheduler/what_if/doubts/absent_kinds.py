"""Doubts a verdict if a real cluster's files lack a kind that could decide it, or its list was forbidden."""

from scheduler.analysis.caveats.records import Caveat, Level, instruct, select_level
from scheduler.engine.formatting import list_some
from scheduler.engine.objects import get_kind
from scheduler.engine.state.listing import may_lack_kind
from scheduler.engine.state.state import SimulationState
from scheduler.what_if.result import Result

ABSENT_KINDS = "absent-kinds"
_ADMITTING_KINDS = (
    "ResourceQuota", "LimitRange", "ServiceAccount", "MutatingWebhookConfiguration", "ValidatingWebhookConfiguration",
    "ValidatingAdmissionPolicy",
)  # fmt: skip


def judge_absent_kinds(state: SimulationState, result: Result, *, evicts: bool) -> list[Caveat]:
    """Return the doubt about the result of a change to `state`, if any. `evicts` says that the change is a drain."""
    kinds = ["PodDisruptionBudget"] if evicts and result.moves else []
    if result.moves or any(row.after > row.before or _has_new_pods(row.status, row.after) for row in result.workloads):
        is_written = any(row.status in ("created", "updated") for row in result.workloads)
        kinds += _ADMITTING_KINDS if is_written or result.moves or not result.needs_no_admission else ()
        kinds += ["CSINode"] if any(state.objects("PersistentVolumeClaim")) else []
    forbidden = [kind for kind in kinds if _was_forbidden(state, kind)]
    if not (absent := [kind for kind in kinds if kind in forbidden or may_lack_kind(state, kind)]):
        return []
    lack, remedy = "The files lack", "Use podium dump"
    if forbidden == absent:
        lack, remedy = "Podium was forbidden to list", "Read the cluster with Podium's read-only role"
    text = f"{lack} {'a kind' if len(absent) == 1 else 'kinds'} that could stop this: {list_some(absent)}. "
    return [Caveat.unknown("absent-kinds", text, f"{remedy} or, if the cluster has none, ", instruct("complete"), ".")]


def _was_forbidden(state: SimulationState, kind: str) -> bool:
    """Return whether a supplementary kind could not be listed. Any other is an omission of the whole input."""
    coverage, described = state.settings.get_coverage(), get_kind(kind)
    return (
        described.is_supplementary and not coverage.is_whole and coverage.lists.get(described.resource) == "forbidden"
    )


def lacks_only_kinds(result: Result) -> bool:
    """Return whether the result would be `ok` if the files were complete."""
    codes = [caveat.code for caveat in select_level(result.caveats, Level.UNKNOWN)]
    return result.verdict == "unknown" and codes == [ABSENT_KINDS]


def _has_new_pods(status: str, ready: int) -> bool:
    return status in ("created", "updated", "recovers") and ready > 0
