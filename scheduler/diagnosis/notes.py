"""Finds what may be intended, but is often the mistake that users have come to look for. None of it is a problem."""

from collections import Counter
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace
from functools import partial
from itertools import chain
from typing import cast

from scheduler.analysis.causes.cause_codes import Trait, TrialMethod
from scheduler.analysis.causes.evidence import OPERATION_US, Evidence, quote
from scheduler.analysis.causes.podium_commands import suggest_command, suggest_explain
from scheduler.analysis.causes.root_causes import Link, RootCause, build_note, format_key
from scheduler.analysis.placement.closed_domains import explain_closed_domains
from scheduler.analysis.placement.patterns import find_packing_plugin
from scheduler.analysis.placement.rule_groups import describe_rules, find_uneven_record, list_spreading_records
from scheduler.analysis.placement.rule_texts import describe_misdirected_rules
from scheduler.analysis.placement.subsets import list_subset_notes
from scheduler.analysis.placement.usage import find_hidden_loads
from scheduler.analysis.placement.workload_spreads import count_spreads
from scheduler.analysis.placement.workloads import explain_workload_placement
from scheduler.analysis.workloads.subsets import list_parts, split_by_subset
from scheduler.analysis.workloads.summaries import WorkloadSummary, find_top_owner
from scheduler.diagnosis.autoscaling.idle_nodes import list_kept_nodes, trace_imbalance
from scheduler.diagnosis.lifecycle.disruptions import list_disruption_notes
from scheduler.diagnosis.node_health.crowding import trace_crowding
from scheduler.diagnosis.workloads.daemon_sets import check_daemon_set
from scheduler.engine.errors import Invalid
from scheduler.engine.formatting import count, join_sentences, list_names
from scheduler.engine.framework.fixes.manifests import HOSTNAME
from scheduler.engine.framework.taint_sources import identify_taint
from scheduler.engine.labels import RequiredNodeAffinity
from scheduler.engine.objects import Node, Pod, PodDisruptionBudget, Taint, Workload
from scheduler.engine.objects.base import get_controller, get_key, read_field
from scheduler.engine.objects.workloads import CronJob
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.disruption import KIND, PodIndex, compute_all_statuses
from scheduler.engine.state.listing import is_hand_written, is_known
from scheduler.engine.state.objects import has_matching_profile, list_nodes
from scheduler.fixes.budgets import read_budget_counts

_MAX_EXPLAINED = 3
_BLOCKS_REMOVAL = ("pdb", "PodDisruptionBudget", "do-not-disrupt")


def list_notes(evidence: Evidence) -> Iterator[RootCause]:
    shows_load = not any(summary.omitted for summary in evidence.workloads.values())
    shows_load &= bool(evidence.state.pods) or is_known(evidence.state, "Pod") or is_hand_written(evidence.state)
    return chain(
        list_disruption_notes(evidence),
        _list_usage_notes(evidence),
        list_kept_nodes(evidence) if shows_load else (),
        _list_placement_notes(evidence),
        _list_subset_notes(evidence),
        filter(None, [trace_imbalance(evidence) or trace_crowding(evidence)]) if shows_load else (),
        _list_cron_job_notes(evidence),
        _list_drain_notes(evidence),
    )


def _list_placement_notes(evidence: Evidence) -> Iterator[RootCause]:
    """Yield the workloads that run, but not where their rules suggest. Only the first few are explained in full."""
    nodes, explained = list_nodes(evidence.state), Counter[str]()
    reserved = [node for node in nodes if any(map(_is_reservation, node.taints))]
    inputs = evidence.state.cluster.get_version("Node"), evidence.state.settings.behavior.is_classic
    _snapshot = evidence.state.cluster.peek_snapshot()  # held, so that all workloads share its columns
    for key, summary in evidence.workloads.items():
        note = None
        with suppress(Invalid):
            if key[0] == "Job" and isinstance(job := summary.members.get(key), Workload) and job.spec.parallelism == 0:
                note = build_note(
                    "no-parallelism", key, "has parallelism 0", "It starts no pods.", "Check who set spec.parallelism."
                )
            elif key[0] == "DaemonSet":
                note = check_daemon_set(evidence.state, summary, nodes, reserved)
            elif len(summary.pods) == summary.scheduled > 1:
                note = (
                    _check_selectors(evidence, summary, in_full=explained["idle-selector"] < _MAX_EXPLAINED)
                    or _check_spread(evidence, summary, inputs)
                    or evidence.recall(
                        "placement", summary, partial(_check_single_node, evidence, summary, nodes), inputs
                    )
                )
        if note is None:
            continue
        explained[note.code] += 1
        is_detailed = note.has(Trait.PLACEMENT) and explained[note.code] <= _MAX_EXPLAINED
        state = cast(Simulation, evidence.state)
        if is_detailed and (placement := explain_workload_placement(state, key, with_replays=False)):
            reasons = (
                text
                for group in placement.left_out
                for text in (group.text, *(party.text for party in group.parties[:1]))
            )
            note = note.prepend(Link(join_sentences(*placement.texts, *reasons), "simulated", key))
        if note.has(Trait.ONE_NODE):
            note = _explain_single_node(evidence, summary, note, in_full=explained[note.code] <= _MAX_EXPLAINED)
        if note.type.trial is TrialMethod.SPREAD and explained[note.code] <= _MAX_EXPLAINED:
            note = _add_closed_domains(evidence, summary, note)
        yield note


def _explain_single_node(evidence: Evidence, summary: WorkloadSummary, note: RootCause, *, in_full: bool) -> RootCause:
    """Add why neither the replicas' own rules nor the default scores have kept them apart."""
    state, pod = cast(Simulation, evidence.state), summary.pods[0]
    if has_matching_profile(state, pod) and find_packing_plugin(state.get_profile(pod)):
        note = note.extend_text("Its scheduler profile prefers full nodes.")
    elif not any(list_spreading_records(state, summary.pods)):
        note = note.extend_text("By default, spreading is one score among several, and nothing moves running pods.")
    return note.extend_text(*describe_rules(state, summary.pods)) if in_full else note


def _add_closed_domains(evidence: Evidence, summary: WorkloadSummary, note: RootCause) -> RootCause:
    records = list(list_spreading_records(cast(Simulation, evidence.state), summary.pods))
    if record := find_uneven_record(records):
        pods, rule = record.replicas.placed, record.rule
        closure = explain_closed_domains(evidence.state, pods, rule.term.key, rule.max_skew)
    else:
        is_crowded = note.has(Trait.ONE_NODE) and not records
        closure = explain_closed_domains(evidence.state, summary.pods, HOSTNAME, 1) if is_crowded else None
    return replace(note.extend_text(closure.text), advice=closure.advice) if closure else note


def _advise_trial(pod: Pod) -> str:
    """A stricter rule or a deletion can leave a pod Pending, so only a trial may suggest one."""
    return f"To simulate changes that spread its pods, {suggest_explain(get_key('Pod', pod), '--fixes')}."


def _list_usage_notes(evidence: Evidence) -> Iterator[RootCause]:
    """Yield one note for all nodes that are full in use and empty in requests."""
    if loads := find_hidden_loads(evidence.state, list_nodes(evidence.state)):
        others = f"Also: {list_names(load.node for load in loads[1:])}." if loads[1:] else ""
        text, key = join_sentences(loads[0].describe(), others), ("Node", "", loads[0].node)
        advice = "Compare the pods' requests with their usage: new pods can still be sent there."
        yield build_note("unrequested-usage", key, "is full, but looks free to the scheduler", text, advice)


def _list_subset_notes(evidence: Evidence) -> Iterator[RootCause]:
    for summary in evidence.workloads.values():
        if composite := split_by_subset(summary):
            yield from list_subset_notes(evidence.state, composite)
        yield from (spread.note for spread in count_spreads(evidence.state, summary) if spread.note)


def _is_reservation(taint: Taint) -> bool:
    source = identify_taint(taint)
    return not (source and source.is_temporary)


def _check_selectors(evidence: Evidence, summary: WorkloadSummary, *, in_full: bool) -> RootCause | None:
    """Return a note if a rule that should keep a workload's pods apart does not select them."""
    if not (texts := list(describe_misdirected_rules(evidence.state, summary.pods))):
        return None
    text = join_sentences(*(describe_rules(cast(Simulation, evidence.state), summary.pods) if in_full else texts))
    title = "has a rule that does not select its pods"
    return build_note("idle-selector", summary.key, title, text, _advise_trial(summary.pods[0]))


def _check_spread(evidence: Evidence, summary: WorkloadSummary, inputs: object) -> RootCause | None:
    """Return a note if a workload's replicas are closer together than a rule asks. `inputs` stand for the nodes."""
    list_records = partial(list_spreading_records, cast(Simulation, evidence.state), summary.pods)
    if not evidence.recall("uneven", summary, lambda: any(record.is_own_uneven for record in list_records()), inputs):
        return None
    if not (record := find_uneven_record(list_records())):
        return None
    counts, pods = record.own, count(len(record.replicas.placed), "pod")
    fullest = max(sorted(counts), key=counts.__getitem__)
    text = f"It has {counts[fullest]:,} of its {pods} on `{record.rule.term.key}={fullest}`."
    return build_note("uneven", summary.key, "is spread less than it asks", text, _advise_trial(summary.pods[0]))


def _check_single_node(evidence: Evidence, summary: WorkloadSummary, nodes: list[Node]) -> RootCause | None:
    """Return a note if all replicas share a node, although nothing in their spec asks for that."""
    pod = summary.pods[0]
    kinds = {key[0] for key in list_parts(evidence.state, summary.key)}
    if kinds.isdisjoint(("Deployment", "StatefulSet")) or len({replica.node_name for replica in summary.pods}) > 1:
        return None
    is_tied = (pod.spec.affinity and pod.spec.affinity.pod_affinity) or evidence.find_pinning_owner(pod)
    has_claim = any(volume.persistent_volume_claim for volume in pod.spec.volumes or ())
    if is_tied or ("Deployment" in kinds and has_claim):
        return None
    affinity = RequiredNodeAffinity.of(pod)
    others = (node for node in nodes if node.name != pod.node_name and not (node.taints or node.spec.unschedulable))
    if not any(affinity.matches(node.name, node.labels) for node in others):
        return None
    text = f"Its {count(len(summary.pods), 'pod is', 'pods are')} on `{pod.node_name}`."
    return build_note("one-node", summary.key, "has all its replicas on one node", text, _advise_trial(pod))


def _list_cron_job_notes(evidence: Evidence) -> Iterator[RootCause]:
    for cron_job in cast(list[CronJob], evidence.state.objects("CronJob")):
        key = get_key("CronJob", cron_job)
        events = evidence.reports.list_events("CronJob", cron_job)
        if read_field(cron_job.spec, dict, {}).get("suspend") is True:
            yield build_note("suspended", key, "is suspended", "It starts no Jobs.", "Check who set spec.suspend.")
        elif skip := next((event for event in events if event.reason == "JobAlreadyActive"), None):
            advice = "Check whether that Job hangs, and whether activeDeadlineSeconds in the Job template limits a run."
            yield build_note("skips-runs", key, "skips runs", f"It reports {quote(skip)}", advice)


def _list_drain_notes(evidence: Evidence) -> Iterator[RootCause]:
    """Yield the budgets and pods that would block a drain or keep an autoscaler from removing a node."""
    state, index = evidence.state, PodIndex(evidence.state)
    for budget, status in compute_all_statuses(state):
        healthy, required, expected = read_budget_counts(status)
        if healthy != expected or not 0 < expected <= required:
            continue
        nodes = [node for pod in index.select(budget) if (node := evidence.get_node(pod.node_name))]
        if not any(node.spec.unschedulable for node in nodes):  # otherwise the drain is a finding
            yield _describe_strict_budget(evidence, budget, required, expected, nodes[0].name if nodes else "")
    for node in list_nodes(state):
        for event in evidence.reports.list_events("Node", node):
            is_blocked = event.reason == "DisruptionBlocked" and any(word in event.message for word in _BLOCKS_REMOVAL)
            if is_blocked and evidence.is_recent(event.at_us, OPERATION_US):
                obstacle = "that annotation" if "do-not-disrupt" in event.message else "that budget"
                advice = f"If the node should go, check the reason for {obstacle}."
                yield build_note(
                    "kept-node", ("Node", "", node.name), "is kept by Karpenter", f"It reports {quote(event)}", advice
                )


def _describe_strict_budget(
    evidence: Evidence, budget: PodDisruptionBudget, required: int, expected: int, node: str
) -> RootCause:
    key, needs = get_key(KIND, budget), f"requires {required} of {count(expected, 'pod')}"
    if get_controller(budget):
        owner = find_top_owner(evidence.state, key)
        text = f"Its {format_key(key)} {needs}, so a drain waits until its operator moves or releases them."
        note = build_note("strict-budget", key, "", text, "")
        return replace(note, title=f"Drains wait for the operator of {format_key(owner)}")
    advice = f"To simulate changes that allow a drain, {suggest_command('what-if', 'drain', node)}." if node else ""
    text = f"It {needs}, so it blocks drains and scale-downs."
    return build_note("strict-budget", key, "can never allow an eviction", text, advice)
