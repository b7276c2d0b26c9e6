"""Says in one sentence what an edit changes, and lists the rest for Compare."""

from collections import Counter
from collections.abc import Iterator, Sequence
from itertools import groupby

from msgspec.structs import replace

from scheduler.engine.clock import SECOND_US
from scheduler.engine.formatting import age, capitalize, count, format_name, join_words, list_names
from scheduler.engine.objects import ObjectKey
from scheduler.engine.objects.base import get_key
from scheduler.engine.state.autoscalers import KIND as AUTOSCALER_KIND
from scheduler.engine.state.autoscalers import find_autoscaler
from scheduler.what_if.edit_assessment import TIES
from scheduler.what_if.edit_outcome import EditOutcome, build_outcome, find_own_row
from scheduler.what_if.forecast.differences import NEW_NODE, Effect, Fate
from scheduler.what_if.forecast.pairs import RunPair
from scheduler.what_if.result import FAILING, describe_launches, merge_by_owner

_VERBS = {
    Fate.UNPLACED: ("never gets a node", "never get a node"),
    Fate.PREEMPTED: ("is preempted", "are preempted"),
    Fate.EVICTED: ("is evicted", "are evicted"),
    Fate.UNREADY: ("stops being ready", "stop being ready"),
    Fate.DELETED: ("is deleted", "are deleted"),
    Fate.REPLACED: ("is replaced", "are replaced"),
    Fate.NOT_PREEMPTED: ("is no longer preempted", "are no longer preempted"),
    Fate.NOT_EVICTED: ("is no longer evicted", "are no longer evicted"),
    Fate.NOT_DELETED: ("is no longer deleted", "are no longer deleted"),
    Fate.PLACED: ("is scheduled to {node}", "are scheduled"),
    Fate.READY: ("becomes ready", "become ready"),
    Fate.PENDING: ("is left Pending", "are left Pending"),
    Fate.NOT_CREATED: ("is no longer created", "are no longer created"),
    Fate.UPDATED: ("is updated in place", "are updated in place"),
    Fate.NOT_UPDATED: ("is no longer updated", "are no longer updated"),
    Fate.ELSEWHERE: ("goes to {node}{instead}", "go to other nodes"),
    Fate.LATER: ("is scheduled {shift} later", "are scheduled up to {shift} later"),
    Fate.SOONER: ("is scheduled {shift} sooner", "are scheduled up to {shift} sooner"),
    Fate.ENDS_SOONER: ("ends {shift} sooner", "end up to {shift} sooner"),
    Fate.ENDS_LATER: ("ends {shift} later", "end up to {shift} later"),
}
_RESIZES = (Fate.PLACED, Fate.DELETED, Fate.NOT_DELETED, Fate.NOT_CREATED)
_TENSES = {
    "` fits at ": "` would fit at ",
    "` has **": "` would have **",
    "` still has **": "` would still have **",
    "` does not run": "` would not run",
}
_LONG_WAIT_US = 10 * SECOND_US
_HARMS = (Fate.UNPLACED, Fate.PREEMPTED, Fate.EVICTED, Fate.UNREADY, Fate.DELETED, Fate.PENDING)


def describe_forecast(pair: RunPair) -> EditOutcome:
    """Return the outcome. Its heading has every harm that is no failure, and its details the lesser differences."""
    for run, name in ((pair.edited, "The run"), (pair.without, "The run without this edit")):
        if run.is_exhausted:
            reason = "It needs too many pods." if run.stop else run.describe_rest()
            return EditOutcome("unknown", f"{name} is too long to forecast.", reason, is_cut_short=True)
    result = pair.result
    failing = {row.key for row in result.workloads if row.status in FAILING}
    effects = [effect for effect in select_effects(pair) if effect.owner not in failing]
    sentence, rest = ("", effects) if result.verdict == "fails" else _write_sentence(pair, effects)
    details = [
        *_describe_waits(pair, effects),
        *_list_clauses(pair, rest)[:3],
        *(text for text in _describe_context(pair) if text not in sentence.lower()),
    ]
    outcome = build_outcome(pair.assessment, result, f"{sentence}.", (f"{capitalize(text)}." for text in details))
    if result.verdict == "fails":
        return replace(outcome, heading=_word_failure(pair, outcome))
    return _add_doubt(outcome, sentence if effects else "", result.unknowns[0]) if result.unknowns else outcome


def _word_failure(pair: RunPair, outcome: EditOutcome) -> str:
    heading, own = outcome.heading, find_own_row(pair.assessment, pair.result)
    if own and own.status in FAILING and 0 < own.before == own.after:
        heading = heading.replace("` has **", "` still has **")
    for played, foreseen in _TENSES.items():
        heading = heading.replace(played, foreseen)
    return heading


def _add_doubt(outcome: EditOutcome, sentence: str, doubt: str) -> EditOutcome:
    """Qualify the sentence. If no pod is affected so far, the doubt itself is the answer."""
    others = outcome.details.removeprefix(doubt).strip()
    if not sentence:
        return replace(outcome, heading=doubt, details=others)
    if doubt == TIES.text:
        return replace(
            outcome, heading=f"{sentence}, but with another order of pods or another tie it may fail.", details=others
        )
    return replace(outcome, heading=f"{sentence}, but a real cluster may differ.")


def word_as_played(heading: str) -> str:
    """Return a forecast's heading for a cluster that has run to its end."""
    for played, foreseen in _TENSES.items():
        heading = heading.replace(foreseen, played)
    return heading


def select_effects(pair: RunPair) -> list[Effect]:
    """Return the effects to report. Without keyed draws, only counts are more than chance."""
    if pair.is_exhausted:
        return []
    return [effect for effect in pair.differences.effects if pair.has_keyed_draws or effect.fate < Fate.ELSEWHERE]


def list_affected_owners(pair: RunPair) -> list[ObjectKey]:
    """Return the top-level owners of `select_effects`, the most notable first."""
    return list(dict.fromkeys(effect.owner for effect in select_effects(pair)))


def _write_sentence(pair: RunPair, effects: list[Effect]) -> tuple[str, list[Effect]]:
    """Return the sentence without its full stop, and the effects that it leaves out."""
    lead, told = _choose_lead(pair, effects)
    if lead and (nodes := pair.assessment.added_nodes):
        lead = f"with {count(len(nodes), 'more node') if nodes[1:] else _quote_node(nodes[0])}, {lead}"
    condition = f", {'if' if lead else 'and'} {describe_launches(pair.result.launches)}" if pair.result.launches else ""
    rest = [effect for effect in effects if effect not in told]
    clauses = [f"{lead or _describe_no_effect(pair)}{condition}"]
    clauses += _list_clauses(pair, [effect for effect in rest if effect.fate in _HARMS])
    if down := [row.key for row in merge_by_owner(pair.result.workloads) if row.down_seconds is not None]:
        clauses.append(f"{list_names(map(format_name, down))} {'are' if down[1:] else 'is'} down for a while")
    return capitalize("; ".join(clauses)), [effect for effect in rest if effect.fate not in _HARMS]


def _choose_lead(pair: RunPair, effects: list[Effect]) -> tuple[str, list[Effect]]:
    """Return the first clause and the effects that it covers: the edited workload's, or else the most notable."""
    own = find_own_row(pair.assessment, pair.result)
    told = [effect for effect in effects if own and effect.owner == own.key]
    if own and own.kind != "Pod" and own.after >= own.desired != own.before:
        change = "would fit at" if own.desired > own.before else "shrinks to"
        lead = f"`{format_name(own.key)}` {change} **{count(own.desired, 'replica')}**"
        return lead, [effect for effect in told if effect.fate in _RESIZES]
    if own and own.kind != "Pod" and own.before < own.after < own.desired:
        lead = f"`{format_name(own.key)}` would have **{own.after:,} of {own.desired:,}** replicas ready"
        return lead, [effect for effect in told if effect.fate in _RESIZES]
    if (saving := _describe_saving(pair)) and all(effect.fate >= Fate.ELSEWHERE for effect in effects):
        return saving, []
    told = told or [effect for effect in effects if effect.fate is effects[0].fate]
    return "; ".join(_list_clauses(pair, told)), told


def _describe_saving(pair: RunPair) -> str:
    was, now = pair.count_launches()
    return f"autoscalers add {count(was - now, 'node')} fewer" if now < was else ""


def _describe_no_effect(pair: RunPair) -> str:
    if pair.differences.moves_daemons:
        return "only DaemonSets gain or lose pods"
    return "no workload gains or loses a pod" if pair.differences.effects else "no pod is affected"


def _list_clauses(pair: RunPair, effects: Sequence[Effect]) -> list[str]:
    recovered = {
        row.key
        for row in pair.result.workloads
        if row.status in ("recovers", "unknown") and row.after >= row.before > 0
    }
    clauses = []
    for fate, group in groupby(effects, lambda effect: effect.fate):
        alike = list(group)
        clause = describe_effects(alike)
        is_replaced = fate in (Fate.PREEMPTED, Fate.EVICTED) and all(effect.owner in recovered for effect in alike)
        clauses.append(f"{clause} and replaced" if is_replaced else clause)
    return clauses


def describe_effects(alike: Sequence[Effect]) -> str:
    """Return a clause for effects of one fate, such as "2 pods of `shop/web` are evicted"."""
    pods, first = Counter[ObjectKey](), alike[0]
    for effect in alike:
        pods[effect.owner] += effect.pods
    shift_us = max(effect.shift_us for effect in alike)
    verb = _VERBS[first.fate][pods.total() > 1].format(
        node=_quote_node(first.node) if first.node else "another node",
        instead=f" instead of {_quote_node(first.old_node)}" if first.old_node else "",
        shift=f"{round(shift_us / SECOND_US, 1):g}s" if shift_us < 10 * SECOND_US else age(shift_us),
    )
    return f"{_name_pods(pods)} {verb}"


def _quote_node(name: str) -> str:
    return name if name == NEW_NODE else f"`{name}`"


def _name_pods(pods: Counter[ObjectKey]) -> str:
    names = [
        f"`{format_name(key)}`" if key[0] == "Pod" else f"{count(number, 'pod')} of `{format_name(key)}`"
        for key, number in pods.most_common(2)
    ]
    if len(pods) <= 2:
        return join_words(names)
    if all(key[0] != "Pod" for key in pods):
        return f"{count(pods.total(), 'pod')} of {count(len(pods), 'workload')}"
    return f"{names[0]} and {count(pods.total() - max(pods.values()), 'other pod')}"


def _describe_waits(pair: RunPair, effects: Sequence[Effect]) -> Iterator[str]:
    """Yield how long new pods wait for a node, which the end of the run does not show."""
    was, now = (run.lives.measure_waits() for run in (pair.without, pair.edited))
    owners = sorted({effect.owner for effect in effects if now[effect.owner] - was[effect.owner] >= _LONG_WAIT_US})
    if owners:
        longest_us = max(now[owner] for owner in owners)
        yield f"new pods are Pending for up to {age(longest_us)}: {list_names(map(format_name, owners))}"


def _describe_context(pair: RunPair) -> Iterator[str]:
    """Yield what Run also leads to, so that the sentence is not taken for the state of the whole cluster."""
    was, now = pair.count_launches()
    if saving := _describe_saving(pair):
        yield saving
    elif pair.result.launches and was:
        yield f"autoscalers add {count(now, 'node')} {'either way' if now == was else f'instead of {was:,}'}"
    if removed := pair.result.nodes_removed:
        yield f"autoscalers remove {count(len(removed), 'node')}"
    for key in sorted(pair.assessment.edited_owners):
        yield from _describe_autoscaler(pair, key)
    if placed := pair.assessment.stuck.describe_placed(pair.edited.after):
        yield placed
    if pair.pending and pair.result.verdict != "fails":
        yield f"{count(pair.pending, 'pod stays', 'pods stay')} Pending"


def _describe_autoscaler(pair: RunPair, key: ObjectKey) -> Iterator[str]:
    if (autoscaler := find_autoscaler(pair.edited.after, key)) is None:
        return
    old, new = (getattr(run.after.cluster.get(*key), "replicas", None) for run in (pair.without, pair.edited))
    name = f"HorizontalPodAutoscaler `{autoscaler.name}`"
    if key in pair.assessment.corrections:
        is_doubted = get_key(AUTOSCALER_KIND, autoscaler) in pair.assessment.edited  # a caveat names its metrics
        yield f"{name} sets {count(new or 0, 'replica')}{'' if is_doubted else ', and its metrics are not simulated'}"
    elif new and old != new:
        yield f"the metrics of {name} are not simulated, and would set the replicas again"
