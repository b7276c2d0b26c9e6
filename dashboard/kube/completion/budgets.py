"""Completes a PodDisruptionBudget with its current counts and its condition."""

import msgspec
from django.db.models import Q

from dashboard.kube.completion.conditions import build_condition, select_writes
from dashboard.kube.moment import Moment
from scheduler.engine.clock import format_second
from scheduler.engine.objects import ObjectKey, PodDisruptionBudget, get_kind, key_of
from scheduler.engine.objects.base import Manifest
from scheduler.engine.state.disruption import find_unscalable_kind, get_current_status

SYNC_FAILED = "SyncFailed"
_COUNTS = ("currentHealthy", "desiredHealthy", "disruptionsAllowed", "expectedPods")
_ALLOWS_NONE = Q(payload__contains='"disruptionsAllowed":0')


def complete_budget(budget: Manifest, moment: Moment) -> None:
    key, status = key_of("PodDisruptionBudget", budget), budget["status"]
    typed = moment.state.cluster.get(*key)
    if not isinstance(typed, PodDisruptionBudget):
        return
    current = msgspec.to_builtins(get_current_status(moment.state, typed))
    status |= {name: current[name] for name in _COUNTS if isinstance(current.get(name), int)}
    if "conditions" in status:
        return
    allows = status["disruptionsAllowed"] > 0
    reason, message = "SufficientPods" if allows else "InsufficientPods", ""
    if not status["expectedPods"] and (name := find_unscalable_kind(moment.state, typed)):
        group = get_kind(name).api_version.partition("/")[0]
        reason, message = SYNC_FAILED, f"{name.lower()}s.{group} does not implement the scale subresource"
        status |= dict.fromkeys(_COUNTS, 0)
    since = format_second(_find_transition_us(key, moment, allows=allows))
    status["conditions"] = [build_condition("DisruptionAllowed", allows, reason, since=since) | {"message": message}]


def _find_transition_us(key: ObjectKey, moment: Moment, *, allows: bool) -> int:
    """Return the time of the first write after the last that said otherwise, or that created the budget."""
    writes = select_writes(key, moment).values_list("seq", "at_us")
    says_otherwise = Q(kind="ObjectPatched") & (_ALLOWS_NONE if allows else ~_ALLOWS_NONE)
    last = writes.filter(says_otherwise | Q(kind="ObjectAdded")).last() or (0, moment.now_us)
    return int((writes.filter(kind="ObjectPatched", seq__gt=last[0]).first() or last)[1])
