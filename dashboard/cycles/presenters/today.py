"""Compares a cycle of Kubernetes 1.16 or 1.17 with what the default version's scheduler would do in its place."""

from dataclasses import replace

from dashboard.cycles.schemas import Comparison
from scheduler.engine.formatting import count, join_words
from scheduler.engine.profile import Profiles
from scheduler.engine.versions import DEFAULT_BEHAVIOR
from scheduler.selectors.attempts import Attempt, recompute_attempt

_AVOID = "NodePreferAvoidPodsPriority"
_NAMED_TIES = 3


def recompute_today(attempt: Attempt) -> Attempt:
    """Run the cycle again on the same snapshot, with the default version's default profile."""
    cycle = attempt.cycle.with_profile(Profiles.default(DEFAULT_BEHAVIOR).first)
    cycle.draws_at_each_tie, cycle.tie_choice = False, None
    return recompute_attempt(cycle, replace(attempt.record, phase="Select", decision=None, observation=None), None)


def compare_with_today(attempt: Attempt) -> Comparison | None:
    """Say where the default version would put the pod. Return None for newer versions, or if that is unknown."""
    if not attempt.cycle.profile.behavior.is_classic or attempt.scores is None or not attempt.shows("Select"):
        return None
    today, version = recompute_today(attempt), DEFAULT_BEHAVIOR.minor_version
    if today.cycle.unsupported_feature or today.cycle.error:
        return None
    is_default = attempt.cycle.profile == Profiles.default(attempt.cycle.profile.behavior).first
    subject = f"Kubernetes {version}" if is_default else f"The default profile of Kubernetes {version}"
    sentence = f"{subject} would {_describe_choice(attempt, today)}"
    return {"version": version, "sentence": sentence, "has_scores": today.scores is not None}


def _describe_choice(attempt: Attempt, today: Attempt) -> str:
    assert attempt.scores is not None
    decision, names = attempt.record.decision, today.feasible_names
    chosen = decision.node if decision else attempt.feasible_names[attempt.scores.winner]
    best = names if today.scores is None else [names[place] for place in today.scores.tied.tolist()]
    if not best:
        return f"find no feasible node.{_describe_rejection(today, chosen, 'It rejects')}"
    if best == [chosen]:
        return f"also choose `{chosen}`."
    rejection = _describe_rejection(today, chosen, "It rejects")
    if len(best) == 1:
        return f"choose `{best[0]}`.{rejection or _describe_obstacle(attempt, best[0])}"
    if len(best) <= _NAMED_TIES:
        return f"pick {join_words([f'`{name}`' for name in best], 'or')} at random.{rejection}"
    among = f", including `{chosen}`" if chosen in best else ""
    return f"pick at random from {count(len(best), 'tied node')}{among}.{rejection}"


def _describe_rejection(attempt: Attempt, node: str, subject: str) -> str:
    status = attempt.trace.first_failures.get(attempt.cycle.snapshot.row_of.get(node, -1))
    return f" {subject} `{node}`: {'; '.join(status.reasons).removesuffix('.')}." if status else ""


def _describe_obstacle(attempt: Attempt, node: str) -> str:
    """Say what alone kept the old version from choosing `node`: a filter or the annotation. Otherwise return ""."""
    scores = attempt.scores
    if node not in attempt.feasible_names:
        return _describe_rejection(attempt, node, f"{attempt.cycle.profile.behavior.minor_version} rejects")
    if scores is None or _AVOID not in scores.normalized:
        return ""
    place, points = attempt.feasible_names.index(node), scores.weighted(_AVOID)
    rest = scores.totals - points
    if points[place] < points.max() and rest[place] == rest.max():
        return " It ignores that node's `preferAvoidPods` annotation."
    return ""
