"""Describes single events of the log, each with a title and a sign."""

from itertools import chain, islice
from typing import Any, Literal

from django.db.models import Q

from dashboard.clusters.schemas import Mark
from dashboard.common.formatting import age, format_clock
from scheduler import store
from scheduler.engine.explain.causes import format_cause
from scheduler.engine.formatting import count, list_some
from scheduler.engine.objects import select_kinds
from scheduler.engine.queue.entry import BACKOFF, ERROR_BACKOFF, NAMES, NOWHERE
from scheduler.engine.state.work import AUTOSCALER
from scheduler.models import Cluster, Event
from scheduler.services.edits.edit_wording import describe_carried_edit
from scheduler.store.step_references import count_steps

WORKLOADS = select_kinds(lambda kind: kind.is_simulated)

CONTROLLER_PREFIX = "The controller of "
QUEUES = {NOWHERE: "new", **NAMES, ERROR_BACKOFF: NAMES[BACKOFF]}
DONE = {"ObjectAdded": "added", "ObjectUpdated": "changed", "ObjectPatched": "changed", "ObjectDeleted": "deleted"}
OBJECT_KINDS = tuple(DONE)
SCENARIO_KINDS = ("ScenarioLoaded", "ScenarioStepPlayed", "ScenarioCancelled")


def build_mark(row: Event | store.EventRow, payload: dict[str, Any]) -> Mark:
    made: Mark = {"seq": row.seq, "at_us": row.at_us, "track": "events", "sign": "object", "title": row.kind}
    if row.kind == "CycleFinished":
        _fill_cycle_mark(made, row, payload["pod"], payload["decision"])
    elif row.kind == "PodMoved":
        made["track"], made["sign"] = "moves", "move"
        source, target = (QUEUES.get(payload[end], payload[end]) for end in ("source", "target"))
        made["title"] = f"{payload['pod']}: {source} → {target} ({format_cause(payload['cause'])})"
    elif row.kind in DONE:
        kind, _, name = row.object_key.partition("/")
        made["sign"] = "node" if kind == "Node" else "object"
        made["title"] = f"{kind} {name.removeprefix('/')} {DONE[row.kind]}"
    elif row.kind == "ProfileChanged":
        made["sign"], made["title"] = "profile", "Profiles or settings changed"
    elif row.kind == "TieWinnerChosen":
        made["sign"], made["title"] = "profile", f"{payload['node']} chosen to win the tie of {payload['pod']}"
    elif row.kind in SCENARIO_KINDS:
        made["sign"], made["title"] = "scenario", _describe_scenario_event(row.kind, payload)
    elif row.kind == "Reconciled" and payload["object_kind"] == AUTOSCALER:
        made["sign"], made["title"] = "controller", f"{payload['name']} checked the pending pods"
    elif row.kind == "Reconciled":
        made["sign"], made["title"] = "controller", f"{CONTROLLER_PREFIX}{format_object_name(payload)} reconciled"
    elif row.kind == "EventRecorded":
        made["sign"], made["title"] = _describe_event(payload)
    elif row.kind == "GapObserved":
        effect = f"{payload['relisted']} listed again" if payload.get("relisted") else "changes recorded late"
        made["sign"], made["title"] = "gap", f"Gap of {age(row.at_us - payload['since_us'])}: {effect}"
    elif row.kind == "Reset":
        made["sign"], made["to_seq"] = "undo", payload["to_seq"]
        made["title"] = f"Reverted to event {payload['to_seq']}"
    return made


def _describe_event(payload: dict[str, Any]) -> tuple[Literal["error", "node"], str]:
    name, reason, message = format_object_name(payload), payload["reason"], payload["message"]
    if payload["type"] == "Warning":
        return "error", f"{name}: {reason}: {message}"[:300]  # Karpenter gives a reason for each pool
    if reason == "Nominated":
        return "node", f"{name} nominated: {message}"[:200]
    return "node", (message if message.startswith(name) else f"{name}: {message}")[:200]


def _describe_scenario_event(kind: str, payload: dict[str, Any]) -> str:
    if payload.get("edit_seq"):
        return describe_carried_edit(payload["name"], payload.get("refused", ""))[:200]
    if kind == "ScenarioLoaded" and payload["steps"][0]["action"] == "edit":
        return f"{count(count_steps(payload['steps']), 'later edit')} planned"
    if kind == "ScenarioLoaded":
        return f"Scenario {payload['name']} planned: {count(count_steps(payload['steps']), 'step')}"
    if kind == "ScenarioCancelled":
        return f"Scenario cancelled: {count(payload['steps'], 'step')} skipped"
    refused = f", rejected: {payload['refused']}" if payload.get("refused") else ""
    return f"Scenario step {payload['number']}: {payload['action']} {format_object_name(payload)}{refused}"[:200]


def list_refused_steps(cluster: Cluster, limit: int) -> list[tuple[str, str, str, str]]:
    """Return the time, action, object and reason of the latest refused scenario steps that were not undone."""
    played = Event.objects.filter(cluster_id=cluster.pk, kind="ScenarioStepPlayed").order_by("-seq")
    rows = chain.from_iterable(
        played.filter(seq__gt=after, seq__lte=last).values_list("at_us", "payload")
        for after, last in reversed(store.lineage(cluster.pk, cluster.seq))
    )
    refusals = (
        (format_clock(at_us, cluster.start_us), payload["action"], format_object_name(payload), payload["refused"])
        for at_us, payload in rows
        if payload.get("refused")
    )
    return list(islice(refusals, limit))


def format_object_name(payload: dict[str, Any]) -> str:
    return f"{payload['object_kind']} {payload['namespace']}/{payload['name']}".replace(" /", " ")


def _fill_cycle_mark(made: Mark, row: Event | store.EventRow, pod: str, decision: dict[str, Any]) -> None:
    made["track"], made["cycle"] = "cycles", row.cycle or 0
    outcome = decision["outcome"]
    if outcome == "bound":
        made["sign"], made["title"] = "placed", f"{pod} scheduled to {decision['node']}"
    elif decision.get("victims"):
        victims = list_some(decision["victims"])
        made["sign"], made["title"] = "preemption", f"{pod} preempts {victims} on {decision.get('nominated_node', '')}"
    else:
        made["sign"] = "refused" if outcome == "unschedulable" else "error"
        made["title"] = f"{pod}: {decision.get('message', '')}"[:200]


def build_status_filter() -> Q:
    """Return a filter for the events in which a controller updated the status of a workload or NodeClaim."""
    about = Q()
    for kind in (*WORKLOADS, "NodeClaim"):
        about |= Q(object_key__startswith=f"{kind}/")
    return Q(kind="ObjectPatched") & about
