"""Finds the records of a workload's rules, for each group of its replicas."""

from collections.abc import Iterable, Iterator, Sequence

from scheduler.analysis.causes.evidence import find_start_us
from scheduler.analysis.placement.patterns import find_patterns
from scheduler.analysis.placement.replicas import MAX_GROUPS, group_replicas
from scheduler.analysis.placement.rule_records import (
    Record,
    Replicas,
    TopologyRecord,
    list_records,
    list_topology_records,
)
from scheduler.analysis.placement.rule_texts import is_worth_a_sentence, judge_rule
from scheduler.analysis.workloads.summaries import summarize_workloads
from scheduler.engine.formatting import uncapitalize
from scheduler.engine.objects import Pod
from scheduler.engine.simulation.simulation import Simulation


def has_rules(pod: Pod) -> bool:
    return bool(pod.spec.affinity or pod.spec.topology_spread_constraints or pod.spec.node_selector)


def measure_rules(state: Simulation, pods: Sequence[Pod]) -> dict[str, list[Record]]:
    """Return the records by the title of each group of these active pods, with its replay if it can have one."""
    if not any(map(has_rules, pods)):
        return {}
    records = {pattern.title: pattern.records for pattern in find_patterns(state, pods)}
    for title, members in list(group_replicas(state, pods).items())[:MAX_GROUPS]:
        if title not in records:
            records[title] = list_records(_build_replicas(state, members))
    return dict(sorted(records.items()))


def _build_replicas(state: Simulation, pods: Sequence[Pod]) -> Replicas:
    placed = sorted((pod for pod in pods if pod.node_name), key=lambda pod: (find_start_us(pod) or 0, has_rules(pod)))
    return Replicas(state, placed or pods[-1:])


def has_rules_to_describe(state: Simulation, pods: Sequence[Pod]) -> bool:
    """Return whether a rule of these replicas is worth a sentence. This schedules no pod."""
    groups = group_replicas(state, pods).values() if any(map(has_rules, pods)) else ()
    return any(is_worth_a_sentence(one) for members in groups for one in list_records(_build_replicas(state, members)))


def describe_rules(state: Simulation, pods: Sequence[Pod]) -> Iterator[str]:
    """Yield what each rule of these replicas does."""
    if not has_rules_to_describe(state, pods):
        return
    for title, records in measure_rules(state, pods).items():
        for record in filter(is_worth_a_sentence, records):
            text = judge_rule(record).sentences
            yield f"{title}: {uncapitalize(text)}" if title else text


def list_spreading_records(state: Simulation, pods: Sequence[Pod]) -> Iterator[TopologyRecord]:
    """Yield the records of the rules that ask these replicas to keep apart. They have no replay."""
    if any(pod.spec.affinity or pod.spec.topology_spread_constraints for pod in pods):
        for members in group_replicas(state, pods).values():
            yield from (one for one in list_topology_records(_build_replicas(state, members)) if one.spreads_own)


def find_uneven_record(records: Iterable[TopologyRecord]) -> TopologyRecord | None:
    return next((record for record in records if record.is_too_close), None)


def count_uneven_workloads(state: Simulation) -> int:
    """Count the workloads whose scheduled pods are spread less than they ask."""
    _snapshot = state.cluster.peek_snapshot()  # held, so that all workloads share its columns
    replicas = (summary.pods for summary in summarize_workloads(state).values() if summary.scheduled > 1)
    return sum(find_uneven_record(list_spreading_records(state, pods)) is not None for pods in replicas)
