"""Says in one sentence what an edit changes, and lists the rest: with "would", and again as after the run."""

from collections.abc import Iterator

from msgspec.structs import replace

from scheduler.analysis.evidence import STARTUP_US
from scheduler.analysis.own_schedulers import get_scheduler_name, name_schedulers
from scheduler.analysis.workloads import list_pending_pods
from scheduler.engine.clock import SECOND_US
from scheduler.engine.events import CycleFinished
from scheduler.engine.formatting import (
    age,
    capitalize,
    count,
    format_name,
    join_sentences,
    list_objects,
)
from scheduler.engine.objects import ObjectKey
from scheduler.engine.objects.base import get_key
from scheduler.engine.state.autoscalers import KIND as AUTOSCALER_KIND
from scheduler.engine.state.autoscalers import find_autoscaler
from scheduler.what_if.durations import is_slowed_by_readiness
from scheduler.what_if.edit_outcome import EditOutcome, find_own_row, judge_outcome, list_caveat_texts
from scheduler.what_if.forecast.clauses import list_clauses, quote_node
from scheduler.what_if.forecast.differences import Effect, Fate
from scheduler.what_if.forecast.failures import (
    describe_causes,
    describe_ready_replicas,
    list_failure_clauses,
    select_counted,
)
from scheduler.what_if.forecast.pairs import RunPair
from scheduler.what_if.forecast.reasons import explain_doubt, explain_failure, make_clause
from scheduler.what_if.forecast.runs import ForecastRun
from scheduler.what_if.result import FAILING, describe_launches, merge_by_owner
from scheduler.what_if.tense import Tense

_RESIZES = (Fate.PLACED, Fate.DELETED, Fate.NOT_DELETED, Fate.NOT_CREATED)
_LONG_WAIT_US = 10 * SECOND_US
_HARMS = (Fate.UNPLACED, Fate.PREEMPTED, Fate.EVICTED, Fate.UNREADY, Fate.DELETED, Fate.PENDING)


def describe_forecast(pair: RunPair) -> EditOutcome:
    """Return the outcome. Its heading has every harm, the worst first, and its details the lesser differences."""
    for run, name in ((pair.edited, "The run"), (pair.without, "The run without this edit")):
        if run.is_exhausted:
            return EditOutcome(
                "unknown",
                f"{name} is too long to forecast.",
                "It needs too many pods." if run.stop else run.describe_rest(),
                played_heading=f"{name} was too long to forecast.",
                reason="it needs too many pods" if run.stop else "",
                is_cut_short=True,
            )
    if pods := pair.undecided:
        schedulers = set(map(get_scheduler_name, pods))
        verb = "decides" if len(schedulers) == 1 else "decide"
        text = f"No forecast: {name_schedulers(pods)} {verb} where {count(len(pods), 'pod goes', 'pods go')}."
        return EditOutcome("unknown", text, played_heading=text)
    foreseen, played = _Wording(pair, Tense.CONDITIONAL), _Wording(pair, Tense.PAST)
    return replace(
        judge_outcome(pair.assessment, pair.result),
        heading=foreseen.write_heading(),
        details=foreseen.write_details(),
        played_heading=played.write_heading(),
        played_details=played.write_details(),
        reason=foreseen.write_reason(),
    )


def select_effects(pair: RunPair) -> list[Effect]:
    """Return the effects to report. Without keyed draws, only counts are more than chance."""
    if not pair.has_outcome:
        return []
    return [effect for effect in pair.differences.effects if pair.has_keyed_draws or effect.fate < Fate.ELSEWHERE]


def list_affected_owners(pair: RunPair) -> list[ObjectKey]:
    """Return the top-level owners of `select_effects`, the most notable first."""
    return list(dict.fromkeys(effect.owner for effect in select_effects(pair)))


def _list_choices(run: ForecastRun) -> list[tuple[str, str]]:
    """Return each pod and node for which a user has overruled the draw of a tie."""
    cycles = (event.happening for event in run.events if isinstance(event.happening, CycleFinished))
    return [(cycle.pod, cycle.decision["node"]) for cycle in cycles if cycle.decision.get("overruled_node")]


class _Wording:
    """The sentences about two finished runs in one tense.

    Each effect is told once: with its workload's failure, in the lead, as a harm, or as a lesser difference.
    """

    def __init__(self, pair: RunPair, tense: Tense) -> None:
        self._pair, self._result, self._tense = pair, pair.result, tense
        self._fails = pair.result.verdict == "fails"
        failing = {row.key for row in pair.result.workloads if row.status in FAILING}
        self._effects = [effect for effect in select_effects(pair) if effect.owner not in failing]
        self._launches_without, self._launches = pair.count_launches()
        self._lead, self._told = ("", []) if self._fails else self._choose_lead()
        rest = [effect for effect in self._effects if effect not in self._told]
        self._harms = list_clauses(pair.result, [effect for effect in rest if effect.fate in _HARMS], tense)
        self._lesser = list_clauses(pair.result, [effect for effect in rest if effect.fate not in _HARMS], tense)
        self._is_only_doubt = pair.result.verdict == "unknown" and not (self._effects or failing)

    def write_heading(self) -> str:
        if self._is_only_doubt:
            return list_caveat_texts(self._result)[0]
        clauses = list_failure_clauses(self._pair, self._tense)
        if not self._fails and (self._lead or not clauses):
            clauses.append(self._complete_lead())
        sentence = capitalize("; ".join([*clauses, *self._harms, *self._describe_downtime()]))
        return f"{sentence}, but a real cluster may differ." if self._result.verdict == "unknown" else f"{sentence}."

    def write_details(self) -> str:
        caveats = list_caveat_texts(self._result)
        clauses = [*self._describe_budgets(), *self._describe_duration(), *self._describe_waits()]
        clauses += [*self._lesser[:3], *self._describe_context()]
        return join_sentences(
            *describe_causes(self._pair, self._tense),
            *(caveats[1:] if self._is_only_doubt else caveats),
            *(f"{capitalize(clause)}." for clause in clauses),
        )

    def write_reason(self) -> str:
        if self._fails:
            launches = describe_launches(self._result.launches, tense=self._tense)
            return explain_failure(self._pair) or (launches if select_counted(self._pair) else "")
        if self._result.verdict == "unknown":
            subjects = {effect.owner for effect in self._effects if effect in self._told or effect.fate in _HARMS}
            return "" if self._is_only_doubt else explain_doubt(self._pair, subjects)
        clauses = [*self._describe_budgets(), *self._describe_autoscalers(), *self._describe_duration()]
        clauses += [*self._describe_waits(), *self._lesser]
        return next(filter(None, map(make_clause, clauses)), "")

    def _choose_lead(self) -> tuple[str, list[Effect]]:
        """Return the first clause and its effects: the edited workload's, a Try's targets', or the most notable."""
        effects, tense = self._effects, self._tense
        own = find_own_row(self._pair.assessment, self._result)
        told = [effect for effect in effects if own and effect.owner == own.key]
        intended = [effect for effect in effects if effect.owner in self._pair.targets]
        resizes = [effect for effect in told if effect.fate in _RESIZES]
        if own and own.kind != "Pod" and own.after >= own.desired != own.before:
            change = f"{tense.inflect('shrink')} to"
            if own.desired > own.before:
                change = "grew to" if tense is Tense.PAST else "would fit at"
            return f"`{format_name(own.key)}` {change} **{count(own.desired, 'replica')}**", resizes
        if own and own.kind != "Pod" and own.before < own.after and own.is_short:
            return describe_ready_replicas(own, tense), resizes
        if (saving := self._describe_saving()) and all(effect.fate >= Fate.ELSEWHERE for effect in effects):
            return saving, []
        notable = [effect for effect in intended if effect.fate is Fate.PLACED] or intended or effects
        told = told or [effect for effect in notable if effect.fate is notable[0].fate]
        return "; ".join(list_clauses(self._result, told, tense)), told

    def _complete_lead(self) -> str:
        """Return the lead with the new nodes that it needs: the user's, and those of autoscalers."""
        lead, launches = self._lead, self._result.launches
        if lead and (nodes := self._pair.assessment.added_nodes) and not self._has_other_cause():
            lead = f"with {count(len(nodes), 'more node') if nodes[1:] else quote_node(nodes[0])}, {lead}"
        if lead and launches and self._tense is Tense.CONDITIONAL:
            return f"{lead}, if {describe_launches(launches)}"
        lead = lead or self._describe_no_effect()
        return f"{lead}, and {describe_launches(launches, tense=self._tense)}" if launches else lead

    def _has_other_cause(self) -> bool:
        """Return whether the edits change more than new nodes and the one workload that the lead is about."""
        assessment = self._pair.assessment
        owners = {effect.owner for effect in self._told}
        others = {key for key in assessment.edited if not assessment.comes_with_node(key)}
        return bool(others) and (len(owners) > 1 or not others <= owners)

    def _describe_saving(self) -> str:
        saved = self._launches_without - self._launches
        return f"autoscalers {self._tense.inflect('add')} {count(saved, 'node')} fewer" if saved > 0 else ""

    def _describe_no_effect(self) -> str:
        tense, differences = self._tense, self._pair.differences
        verb = "gained or lost" if tense is Tense.PAST else "would gain or lose"
        if differences.moves_daemons:
            return f"only DaemonSets {verb} pods"
        if not differences.effects and _list_choices(self._pair.edited) != _list_choices(self._pair.without):
            return f"pods of the same workload {tense.inflect('trade')} nodes"
        return f"no workload {verb} a pod" if differences.effects else f"no pod {tense.inflect('be')} affected"

    def _describe_downtime(self) -> Iterator[str]:
        if down := [row.key for row in merge_by_owner(self._result.workloads) if row.down_seconds is not None]:
            names = list_objects(down, 1 if down[2:] else 2)
            yield f"{names} {self._tense.inflect('be', len(down))} down for a while"

    def _describe_budgets(self) -> Iterator[str]:
        rows = merge_by_owner(self._result.workloads)
        if broken := [row.key for row in rows if row.breaks_budget and row.status not in FAILING]:
            subject = count(len(broken), "workload") if broken[1:] else list_objects(broken)
            budgets = "their disruption budgets" if broken[1:] else "its disruption budget"
            yield f"{subject} {self._tense.inflect('be', len(broken))} below {budgets} for a while"

    def _describe_duration(self) -> Iterator[str]:
        """Yield how long minReadySeconds delays the last pod that the edited workload loses or gains."""
        run, assessment = self._pair.edited, self._pair.assessment
        if self._fails or len(assessment.required) != 1 or run.end_us - run.start_us <= STARTUP_US:
            return
        (key,) = assessment.required
        times = {event.seq: event.at_us for event in run.events}
        changes = [(times[seq], run.source.pod(name)) for name, seq in run.deleted_seq.items()]
        changes += [(run.bound_us[pod.key], pod) for pod in run.list_placed()]
        own = (at_us for at_us, pod in changes if pod and assessment.find_controller(pod) == key)
        duration_us = max(own, default=0) - run.start_us
        if is_slowed_by_readiness(run.after, key, duration_us):
            verb = "took" if self._tense is Tense.PAST else "would take"
            yield f"that {verb} about {age(duration_us)}, because of minReadySeconds"

    def _describe_waits(self) -> Iterator[str]:
        """Yield how long new pods wait for a node, which the end of the run does not show."""
        was, now = (run.lives.measure_waits() for run in (self._pair.without, self._pair.edited))
        affected = {effect.owner for effect in self._effects}
        if owners := sorted(owner for owner in affected if now[owner] - was[owner] >= _LONG_WAIT_US):
            names, longest = list_objects(owners), age(max(now[owner] for owner in owners))
            are_bare = all(owner[0] == "Pod" for owner in owners)
            subject, number = (names, len(owners)) if are_bare else (f"new pods of {names}", 2)
            yield f"{subject} {self._tense.inflect('be', number)} Pending for up to {longest}"

    def _describe_context(self) -> Iterator[str]:
        """Yield what Run also leads to, so that the sentence is not taken for the state of the whole cluster."""
        pair, tense, launches = self._pair, self._tense, self._result.launches
        was, now = self._launches_without, self._launches
        if launches and (self._fails or self._is_only_doubt):
            yield describe_launches(launches, tense=tense)
        if saving := self._describe_saving():
            yield from [saving] if saving != self._lead or self._is_only_doubt else []
        elif launches and was:
            comparison = "either way" if now == was else f"instead of {was:,}"
            yield f"autoscalers {tense.inflect('add')} {count(now, 'node')} {comparison}"
        if removed := self._result.nodes_removed:
            yield f"autoscalers {tense.inflect('remove')} {count(len(removed), 'node')}"
        yield from self._describe_autoscalers()
        if placed := pair.assessment.stuck.describe_placed(pair.edited.after, tense):
            yield placed
        pending = len(list_pending_pods(pair.edited.after))
        if pending and not self._fails:
            yield f"{count(pending, 'pod')} in all {tense.inflect('stay')} Pending"

    def _describe_autoscalers(self) -> Iterator[str]:
        """Yield what their HorizontalPodAutoscalers do to the edited workloads."""
        pair, assessment = self._pair, self._pair.assessment
        for key in sorted(assessment.edited_owners):
            if (autoscaler := find_autoscaler(pair.edited.after, key)) is None:
                continue
            old, new = (getattr(run.after.cluster.get(*key), "replicas", None) for run in (pair.without, pair.edited))
            name = f"HorizontalPodAutoscaler `{autoscaler.name}`"
            if key in assessment.corrections:
                is_doubted = get_key(AUTOSCALER_KIND, autoscaler) in assessment.edited  # a caveat names its metrics
                doubt = "" if is_doubted else ", and its metrics are not simulated"
                yield f"{name} {self._tense.inflect('set')} {count(new or 0, 'replica')}{doubt}"
            elif new and old != new:
                yield f"the metrics of {name} are not simulated, and would set the replicas again"
