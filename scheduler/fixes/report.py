"""Presents simulated fixes as remedies, text, manifest changes and JSON. Names are in backticks."""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from typing import Any, Literal, cast

import msgspec

from scheduler.analysis.causes.kubectl_context import KubectlContext, add_context
from scheduler.analysis.causes.root_causes import Remedy, RiskLevel
from scheduler.analysis.placement.workloads import format_counts
from scheduler.analysis.workloads.summaries import WORKLOAD_KINDS
from scheduler.engine.formatting import capitalize, count, join_sentences, list_names, list_some
from scheduler.engine.framework.fixes.change import Arguments, Clone, Create, Edit, Patch, Restart
from scheduler.engine.framework.fixes.manifests import profile_of, with_arguments
from scheduler.engine.framework.reasons import FitError, decode_fit_error
from scheduler.engine.objects import ObjectKey
from scheduler.fixes.fewer_replicas import FEWER_REPLICAS
from scheduler.fixes.manifest_editor import Lookup, ManifestEditor
from scheduler.fixes.priority import RAISE_PRIORITY
from scheduler.fixes.ranking import ORDER, cost
from scheduler.fixes.risk_levels import Level, deletes_data, is_summarized, list_drawbacks, loses_data
from scheduler.fixes.scaling_trial import describe_added
from scheduler.fixes.search import Tried, is_recovery
from scheduler.fixes.trial import Moved, Result

Action = Literal["change", "add", "delete", "restart"]


MAX_MOVES = 3
_NODE_KEYS = ("name", "autoscaler", "pool", "instance_type", "price")


def build_remedy(tried: Tried) -> Remedy:
    """Return a simulated fix as a remedy with its result."""
    parts = filter(None, (describe_result(tried), describe_note(tried), tried.result.plan.manual))
    drawbacks = _list_drawback_texts(tried)
    return Remedy(
        tried.fix.title,
        cast(RiskLevel, tried.risk.name.lower()),
        tuple(risk.text for risk in tried.risks),
        tried.commands,
        result=". ".join(part.removesuffix(".") for part in parts) + ".",
        works=None if tried.result.outcome == "unfinished" else tried.result.fits,
        summary=_summarize_fix(tried),
        deletes_data=deletes_data(tried.risks),
        is_recovery=is_recovery(tried.fix),
        loses_data=loses_data(tried.risks),
        is_workaround=bool(drawbacks),
        drawbacks=drawbacks,
        scales_down=tried.fix.kind == FEWER_REPLICAS,
        raises_priority=tried.fix.kind == RAISE_PRIORITY,
        short_result=_describe_result_briefly(tried),
        named=tried.fix.named,
    )


def _describe_result_briefly(tried: Tried) -> str:
    """Say what fits, with every condition of that and the pods that it preempts."""
    result = tried.result
    if result.outcome == "unfinished":
        return "Inconclusive."
    if result.fits and result.is_placement and len(result.nodes) > 1:
        return f"{count(len(result.nodes), 'pod')} on {count(len(set(result.nodes)), 'node')}."
    if not (result.fits and result.node) or result.is_placement:
        return f"{describe_result(tried).removesuffix('.')}."
    added, replicas = describe_added(result.scaling.added), result.replicas
    lead = "Fits" if added else f"Fits on `{result.node}`"
    if replicas and replicas.desired > 1:
        lead = f"{replicas.scheduled:,} of {replicas.desired:,} {'fits' if replicas.scheduled == 1 else 'fit'}"
    parts = (f"{lead} if {added}" if added else lead, _describe_victims(result.preempted), _describe_queue(result))
    return f"{'; '.join(filter(None, parts))}."


def _list_drawback_texts(tried: Tried) -> tuple[str, ...]:
    return tuple(risk.text for risk in list_drawbacks(tried.risks))


def _summarize_fix(tried: Tried) -> str:
    """Return the change, with its drawbacks, and all its high risks or else the running pods that it stops."""
    result = tried.result
    costs = [risk.text for risk in tried.risks if risk.level >= Level.HIGH]
    if result.restarted and not costs:
        costs.append(f"Restarts {count(len(result.restarted), 'pod')}.")
    if moved := [victim for victim in result.preempted if victim.after]:
        destination = f" to `{moved[0].after}`" if len(moved) == 1 else ""
        costs.insert(0, f"Moves {list_some((f'`{victim.pod}`' for victim in moved), 2)}{destination}.")
    costs += [risk.text for risk in tried.risks if is_summarized(risk)]
    return join_sentences(f"{tried.fix.short_title or tried.fix.title}.", result.plan.generator, *dict.fromkeys(costs))


def encode_fix(one: Tried, context: KubectlContext = "") -> dict[str, Any]:
    """Return a simulated fix and its result as JSON-compatible data.

    Sorting by `rank` puts the best fix first. `edits` holds the serialized `change.Edit` values. `context` is
    the kubeconfig context for the commands, or "" for the current one.
    """
    result = one.result
    return {
        "id": one.fix.id,
        "kind": one.fix.kind,
        "outcome": result.outcome,
        "title": one.fix.title,
        "told": describe_result(one),
        "note": describe_note(one),
        "rank": [ORDER[result.outcome], *cost(one), one.place],
        "node": result.node if result.fits else "",
        **({"pods_by_node": dict(Counter(result.nodes))} if result.is_placement else {}),
        "feasible": result.feasible,
        "ahead": result.ahead,
        "seconds": result.seconds,
        "moved": _moved(result.moved),
        "evicted": _moved(result.preempted),
        "also": [{"pod": key, "node": node} for key, node in (result.also if result.fits else result.rivals)],
        "message": "" if result.fits else result.message,
        "edits": msgspec.to_builtins(one.fix.edits),
        "commands": [add_context(line, context) for line in one.commands],
        "manual": result.plan.manual,
        "risk": one.risk.name.lower(),
        "risks": [risk.text for risk in one.risks],
        "drawbacks": list(_list_drawback_texts(one)),
        "replicas": msgspec.to_builtins(result.replicas),
        "added_nodes": [{key: getattr(node, key) for key in _NODE_KEYS} for node in result.scaling.added],
    }


def encode_best_fix(tried: Tried, context: KubectlContext = "") -> dict[str, Any]:
    """Return `encode_fix` data for a diagnosis. It omits the edits, because they can hold whole manifests."""
    return {name: value for name, value in encode_fix(tried, context).items() if name != "edits"}


def _moved(pods: Sequence[Moved]) -> list[dict[str, Any]]:
    return [{"pod": pod.pod, "from": pod.before, "to": pod.after} for pod in pods]


def describe_result(one: Tried) -> str:
    """Say where the pod is scheduled and how other pods are affected, or why the fix fails."""
    result = one.result
    if result.is_race:
        return f"Inconclusive. {result.message}"
    if result.outcome == "unfinished" and (doubt := result.scaling.doubt):
        return f"Inconclusive. {doubt}" if result.left else f"{describe_success(result)}, but that is unsure. {doubt}"
    if result.outcome == "unfinished":
        return "No result within the simulation limit."
    if result.is_placement and len(result.nodes) > 1:
        return f"Pods by node: {format_counts(dict(Counter(result.nodes).most_common()))}"
    if result.fits:
        return describe_success(result)
    replicas, reason = result.replicas, _describe_failure(one)
    if replicas and 0 < replicas.scheduled < replicas.desired:
        return f"Only {replicas.scheduled} of {count(replicas.desired, 'replica')} would be scheduled; {reason}"
    return capitalize(reason)


def describe_success(result: Result) -> str:
    return capitalize(_describe_placement(result))


def describe_note(one: Tried) -> str:
    """Return the fix's own note, the workloads that it changes, and why a milder fix was refused."""
    changed = (edit.key for edit in one.result.plan.changes if edit.key[0] in WORKLOAD_KINDS)
    names = [f"{key[0]} `{key[2]}`" for key in dict.fromkeys(changed) if key not in one.fix.named]
    where = f"Changes {list_some(names)}." if names else ""
    refused = "{}: refused. {}".format(*one.instead_of) if one.instead_of else ""
    return " ".join(part for part in (one.fix.note, where, refused) if part)


def _describe_placement(result: Result) -> str:
    if not result.node:
        return "none of its pods would stay Pending"
    parts = [f"would be scheduled to `{result.node}`"]
    if result.feasible > 1:
        parts = [f"{parts[0]}, one of {count(result.feasible, 'feasible node')}"]
    if added := describe_added(result.scaling.added):
        parts = [f"would be scheduled if {added}"]
    parts += [
        part
        for part in (_describe_moves(result.moved), _describe_victims(result.preempted), _describe_other_pods(result))
        if part
    ]
    if (replicas := result.replicas) and replicas.desired > 1:
        parts.append(f"{replicas.scheduled} of {count(replicas.desired, 'replica')} would be scheduled")
    return "; ".join(filter(None, (*parts, _describe_queue(result))))


def _describe_queue(result: Result) -> str:
    if not result.ahead:
        return ""
    return f"{count(result.ahead, 'pod is', 'pods are')} ahead in the queue and may use the capacity"


def _describe_moves(moved: Sequence[Moved]) -> str:
    if not moved:
        return ""
    shown = [f"`{one.pod}` → `{one.after}`" for one in moved[:MAX_MOVES]]
    more = [f"{len(moved) - MAX_MOVES} more"] if len(moved) > MAX_MOVES else []
    return ", ".join(shown + more)


def _describe_victims(preempted: Sequence[Moved]) -> str:
    if not preempted:
        return ""
    return f"would preempt {list_names([one.pod for one in preempted])}"


def _describe_other_pods(result: Result) -> str:
    if not result.also:
        return ""
    return f"{list_names([key for key, _ in result.also])} would also fit"


def _describe_failure(one: Tried) -> str:
    result = one.result
    if result.scaling.obstacle:
        return result.scaling.obstacle
    if result.also:
        pods = list_names(key for key, _ in result.also)
        return f"{pods} would be scheduled first and use this capacity"
    error = decode_fit_error(result.message)
    if one.fix.kind in ("priority", "preempt") and error.preemption:
        return f"preemption: {_summarize_reasons(error.preemption)}"
    if error.node_count is None:
        return result.message or "the pod would not be retried"
    return f"{'another pod ' if result.quoted else ''}would still be unschedulable: {_summarize_reasons(error)}"


def _summarize_reasons(error: FitError) -> str:
    if error.pod_reason:
        return error.pod_reason.message
    reasons = sorted(error.reasons, key=lambda item: -item[1])
    return list_some(f"{reason.summary} on {count(nodes, 'node')}" for reason, nodes in reasons)


@dataclass(frozen=True, slots=True)
class ManifestChange:
    """A change to one object, with its manifests `before` and `after`, each None if there is nothing to compare.

    For a cloned object, `before` is the original.
    """

    action: Action
    key: ObjectKey
    before: dict[str, Any] | None = None
    after: dict[str, Any] | None = None


def list_changes(edits: Iterable[Edit], look_up: Lookup) -> Iterator[ManifestChange]:
    """Yield a `ManifestChange` for each edit, in order. `look_up` returns the current manifests."""
    editor = ManifestEditor(look_up)
    for edit in edits:
        if isinstance(edit, Patch):
            yield ManifestChange("change", edit.key, editor.present(edit.key), editor.make(edit))
        elif isinstance(edit, Clone):
            yield ManifestChange("add", edit.new_key, editor.present(edit.key), editor.make(edit))
        elif isinstance(edit, Create):
            yield ManifestChange("add", edit.key, None, editor.make(edit))
        elif isinstance(edit, Arguments):
            before = look_up(edit.key)
            after = with_arguments({"profiles": [before]}, edit)
            yield ManifestChange("change", edit.key, before, profile_of(after, edit.key[2]))
        else:
            yield ManifestChange("restart" if isinstance(edit, Restart) else "delete", edit.key)
