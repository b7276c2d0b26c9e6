"""Says whom a pod preempts, and why on that node. Names are in backticks."""

from scheduler.engine.cycle.decision import Decision
from scheduler.engine.cycle.schedule_one import Cycle
from scheduler.engine.formatting import join_sentences, list_names
from scheduler.engine.plugins.default_preemption.choice import RULES
from scheduler.engine.plugins.default_preemption.record import RANDOM_TIE_BREAK, Preemption
from scheduler.engine.plugins.default_preemption.victims import Victims


def describe_eviction(pod: str, decision: Decision) -> str:
    return f"`{pod}` evicts {list_names(decision.victims)} from `{decision.nominated_node}`."


def describe_nomination(cycle: Cycle) -> str:
    """Say whether preemption violates a budget, and why it chose its node. Return "" if it chose none."""
    record = cycle.post_filter_result.details if cycle.post_filter_result else None
    if not isinstance(record, Preemption) or not record.nominated:
        return ""
    violation = "The eviction violates a PodDisruptionBudget." if record.candidates[record.nominated].violations else ""
    return join_sentences(violation, _explain_choice(record))


def _explain_choice(record: Preemption) -> str:
    if equals := [node for node in record.tied if node != record.nominated]:
        way = "at random" if record.decided_by == RANDOM_TIE_BREAK else "by name"
        return f"Chosen {way}: it ties with {list_names(equals)} on every rule."
    if record.comparisons:
        runner_up = _find_runner_up(record)
        reason = _compare_victims(record.candidates[record.nominated], record.candidates[runner_up])
        return f"That node beat `{runner_up}` with {reason}."
    if len(record.rejected) + 1 < len(record.potential):
        return "The search stopped at this first candidate."
    return "Preemption helps on no other node."


def _find_runner_up(record: Preemption) -> str:
    """Return the best of the nodes that the deciding rule eliminated."""
    _, measure, more_is_better = RULES[len(record.comparisons) - 1]
    eliminated = sorted(record.comparisons[-1].values.keys() - {record.nominated})
    choose = max if more_is_better else min
    return choose(eliminated, key=lambda node: measure(record.candidates[node]))


def _compare_victims(chosen: Victims, other: Victims) -> str:
    """Word the first of the `RULES` in which two candidates differ."""
    if chosen.violations != other.violations:
        return f"fewer PodDisruptionBudget violations ({chosen.violations} against {other.violations})"
    is_single = len(chosen.pods) == len(other.pods) == 1
    if chosen.highest_priority != other.highest_priority:
        victim = "victim" if is_single else "first victim"
        return f"a {victim} of lower priority ({chosen.highest_priority:,} against {other.highest_priority:,})"
    # Each victim adds 2³¹ to the sum of priorities, so that rule mostly counts them.
    if len(chosen.pods) < len(other.pods):
        counts = f"fewer victims ({len(chosen.pods)} against {len(other.pods)})"
        is_tied = chosen.sum_of_priorities == other.sum_of_priorities
        return counts if is_tied else f"a lower sum of priorities, from {counts}"
    if chosen.sum_of_priorities != other.sum_of_priorities:
        own_sum, other_sum = (sum(pod.priority for pod in victims.pods) for victims in (chosen, other))
        return f"a lower sum of victims' priorities ({own_sum:,} against {other_sum:,})"
    return "a victim that has run for less time" if is_single else "top victims that have run for less time"
