"""Finds what was under way in a real cluster when it was read.

What is overdue or reports a failure is not under way: its cause is outside the simulation, so it stays as it is.
"""

from collections.abc import Callable, Iterator

from msgspec.structs import replace

from scheduler.analysis.causes.evidence import OPERATION_US, REACTION_US, Evidence, find_condition, find_start_us
from scheduler.analysis.causes.reported import is_pending
from scheduler.analysis.causes.starting import has_failing_container, is_starting
from scheduler.analysis.playing.settling import MAX_WAIT_SECONDS
from scheduler.engine.clock import LATEST_US, SECOND_US, parse_time
from scheduler.engine.commands import Resume
from scheduler.engine.controllers.resumption import (
    NOTHING,
    awaits_karpenter,
    is_reported_unready,
    lacks_stop,
    map_uids,
    may_start,
    select_remaining,
)
from scheduler.engine.objects import Node, Pod, Taint, get_kind
from scheduler.engine.objects.nodes import get_readiness, is_down
from scheduler.engine.objects.pods import is_active, uid_of
from scheduler.engine.simulation.fork import fork
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.disruption import is_ready
from scheduler.engine.state.evictions import EvictionApi
from scheduler.engine.state.finalizers import list_foreign_finalizers
from scheduler.engine.state.listing import has_all_nodes, is_from_server
from scheduler.engine.state.node_conditions import UNREADY_TAINTS, find_unready_taint, measure_toleration
from scheduler.engine.state.node_termination import (
    find_claimed_node,
    resume_termination,
    would_continue,
)
from scheduler.engine.state.objects import owners_of
from scheduler.engine.state.owners import controller_of
from scheduler.engine.state.stopping import is_cut_off, is_orphaned
from scheduler.engine.values.taints import NO_EXECUTE

_FIRST_REPORT_US = 30 * SECOND_US  # a kubelet sets the condition Ready to False as soon as it sees a pod


def may_have_resumption(state: Simulation) -> bool:
    """Return False if `find_resumption` is certain to find nothing. This costs little."""
    pods, nodes = state.cluster.select("Pod", _is_in_transition), state.cluster.select("Node", _is_troubled)
    return bool(pods or nodes or _list_deleted_nodes(state) or _list_orphans(state))


def examine_reports(state: Simulation, observed_us: int = 0) -> Evidence:
    """Return what the real cluster has reported. Only a mirror's clock shows when it was last seen."""
    coverage = state.settings.get_coverage()
    is_mirrored = get_kind("Pod").resource in coverage.lists and not coverage.read_at
    return Evidence(state, lambda _: None, max(observed_us, state.now_us) if is_mirrored else observed_us)


def leave_out(state: Simulation, command: Resume, is_left: Callable[[Pod], bool]) -> Resume:
    """Return the command without the timers of these pods."""

    def select[Value](by_pod: dict[str, Value]) -> dict[str, Value]:
        return {key: value for key, value in by_pod.items() if not (pod := state.pod(key)) or not is_left(pod)}

    starting, stopping, orphans = map(select, (command.starting, command.stopping, command.orphans))
    return replace(command, starting=starting, stopping=stopping, evictions=select(command.evictions), orphans=orphans)


def find_resumption(state: Simulation, observed_us: int = 0) -> Resume:
    """Return what is under way without a timer. `observed_us` is as for `Evidence`."""
    if not may_have_resumption(state):
        return NOTHING
    evidence = examine_reports(state, observed_us)
    pods = state.cluster.select("Pod", _is_in_transition)
    nodes: list[Node] = state.cluster.select("Node", _is_troubled) if state.settings.has_node_lifecycle else []
    orphans = map_uids(_list_orphans(state))
    found = Resume(
        map_uids(pod for pod in pods if may_start(state, pod) and _is_about_to_start(evidence, pod)),
        map_uids(pod for pod in pods if lacks_stop(pod) and (pod.key in orphans or _is_about_to_stop(evidence, pod))),
        {key: end for node in nodes for key, end in _iterate_evictions(evidence, node)},
        orphans,
        tuple(_list_changed_nodes(evidence, nodes)),
        tuple(node.name for node in _list_deleted_nodes(state) if _is_being_drained(evidence, node)),
    )
    return select_remaining(state, found)


# --- pods -------------------------------------------------------------------------------------------------------------


def _is_in_transition(pod: Pod) -> bool:
    return lacks_stop(pod) if pod.metadata.deletion_timestamp else is_reported_unready(pod)


def _is_about_to_start(evidence: Evidence, pod: Pod) -> bool:
    """A pod that has been ready before does not start again, and a young one fails if all others like it do."""
    if not is_starting(evidence, pod) or not (is_pending(pod) or _has_never_been_ready(pod)):
        return False
    owner = controller_of(pod)
    return owner is None or not evidence.remember(("all fail", owner), lambda: _do_all_fail(evidence, pod))


def _has_never_been_ready(pod: Pod) -> bool:
    ready, start_us = find_condition(pod, "Ready"), find_start_us(pod)
    return not (ready and ready.at_us and start_us) or ready.at_us - start_us <= _FIRST_REPORT_US


def _do_all_fail(evidence: Evidence, pod: Pod) -> bool:
    """Return whether the pod's controller has failing pods with its labels, and no ready one."""
    state, owner = evidence.state, controller_of(pod)
    assert owner is not None
    owners = evidence.remember(("owners", owner[1]), lambda: owners_of(state, owner[1]))
    pods = (state.pods[f"{namespace}/{name}"] for _, namespace, name in owners.of(owner, "Pod"))
    alike = [other for other in pods if is_active(other) and other.labels == pod.labels]
    return any(map(has_failing_container, alike)) and not any(is_ready(state, other) for other in alike)


def _is_about_to_stop(evidence: Evidence, pod: Pod) -> bool:
    """A pod on an unreachable node is never overdue: it stops once the node is back."""
    if pod.metadata.deletion_grace_period_seconds == 0 and list_foreign_finalizers(pod):
        return False
    if is_cut_off(evidence.state, pod):
        return True
    end_us = parse_time(pod.metadata.deletion_timestamp)
    return evidence.is_recent(end_us, REACTION_US) and _is_awaited(evidence, end_us or 0)


def _is_awaited(evidence: Evidence, due_us: int) -> bool:
    """Return whether a run would wait for this time. A later timer would only cut every run short."""
    return due_us <= min(evidence.now_us + MAX_WAIT_SECONDS * SECOND_US, LATEST_US)


# --- nodes ------------------------------------------------------------------------------------------------------------


def _is_troubled(node: Node) -> bool:
    return is_down(node) or any(one.effect == NO_EXECUTE or one.key in UNREADY_TAINTS.values() for one in node.taints)


def _iterate_evictions(evidence: Evidence, node: Node) -> Iterator[tuple[str, tuple[str, int]]]:
    """Yield each pod whose toleration is running out, with its UID and that time.

    A toleration of a taint without a time runs from now, and a pod that does not tolerate such a taint is overdue.
    """
    taints = [taint for taint in node.taints if taint.effect == NO_EXECUTE]
    for info in evidence.state.cluster.pods_on(node.name) if taints else ():
        pod, ends_us = info.pod, []
        for taint in taints:
            seconds, added_us = measure_toleration(pod, [taint]), _date_taint(node, taint)
            if seconds is not None and added_us is not None:
                ends_us.append(max(added_us, find_start_us(pod) or added_us) + seconds * SECOND_US)
            elif seconds:
                ends_us.append(evidence.now_us + seconds * SECOND_US)
        if ends_us and _is_awaited(evidence, min(ends_us)) and evidence.is_recent(min(ends_us), REACTION_US):
            yield pod.key, (uid_of(pod), min(ends_us))


def _date_taint(node: Node, taint: Taint) -> int | None:
    """Return when the taint was added or, failing that, when the node got the condition that calls for it."""
    ready = find_condition(node, "Ready") if taint.key == UNREADY_TAINTS.get(get_readiness(node)) else None
    return parse_time(taint.time_added) or (ready.at_us if ready else None)


def _list_changed_nodes(evidence: Evidence, troubled: list[Node]) -> list[str]:
    """Return the nodes whose readiness has just changed, or that wait for their turn to be tainted."""
    taints = filter(None, (find_unready_taint(node.taints) for node in troubled))
    is_tainting = any(evidence.is_recent(parse_time(taint.time_added), REACTION_US) for taint in taints)
    unready_pods = filter(is_reported_unready, evidence.state.cluster.select("Pod", _is_in_transition))
    hosts = filter(None, (evidence.get_node(pod.node_name) for pod in unready_pods))
    return [
        name
        for name, node in {node.name: node for node in (*troubled, *hosts)}.items()
        if (ready := find_condition(node, "Ready"))
        and (evidence.is_recent(ready.at_us, REACTION_US) or (is_tainting and is_down(node)))
    ]


def _list_deleted_nodes(state: Simulation) -> list[Node]:
    """Return the nodes that Karpenter has to drain, because they or their NodeClaims are deleted."""
    claims = (claim for claim in state.objects("NodeClaim") if claim.metadata.deletion_timestamp)
    nodes = (*state.cluster.select("Node", _is_deleted), *(find_claimed_node(state, claim) for claim in claims))
    return list({node.name: node for node in nodes if node and awaits_karpenter(state, node)}.values())


def _is_deleted(node: Node) -> bool:
    return bool(node.metadata.deletion_timestamp)


def _is_being_drained(evidence: Evidence, node: Node) -> bool:
    """An older drain is overdue, unless the simulation shows what holds it up."""
    claims = (claim for claim in evidence.state.objects("NodeClaim") if claim.metadata.deletion_timestamp)
    own_claims = (claim for claim in claims if find_claimed_node(evidence.state, claim) is node)
    deleted = node if _is_deleted(node) else next(own_claims)
    if evidence.is_recent(parse_time(deleted.metadata.deletion_timestamp), OPERATION_US):
        return True
    trial = fork(evidence.state)
    resume_termination(trial, node.name)
    return not would_continue(trial, EvictionApi(trial), node.name)


def _list_orphans(state: Simulation) -> list[Pod]:
    """Return the pods whose node is known to be gone."""
    nodes = state.cluster.objects.get("Node")
    if not nodes or not has_all_nodes(state):
        return []
    by_node = state.cluster.group_keys("Pod", _get_node_name)
    pods = (state.pods[key] for name in sorted(by_node.keys() - nodes.keys()) for key in by_node[name])
    return [pod for pod in pods if is_from_server(pod) and not pod.is_finished and not is_orphaned(state, pod)]


def _get_node_name(pod: Pod) -> str | None:
    return pod.spec.node_name or None
