"""Which nodes can go? Plans by the autoscalers' rules, then replays the plan as a drain.

Source: cluster-autoscaler's FAQ; Karpenter pkg/utils/pod.
"""

from collections import Counter
from collections.abc import Iterator
from itertools import accumulate

import numpy as np
from msgspec.structs import replace

from scheduler.engine.analysis.what_if import drain
from scheduler.engine.analysis.what_if.assessment import FAILING, Assessment, Outcome, summarize_damage
from scheduler.engine.analysis.what_if.baseline import LARGE_PODS, Baseline
from scheduler.engine.analysis.what_if.nodes import get_node, select_nodes
from scheduler.engine.analysis.what_if.question import Question
from scheduler.engine.analysis.what_if.result import Finding, Result
from scheduler.engine.analysis.what_if.run import needs_copy
from scheduler.engine.analysis.what_if.solver import Solver
from scheduler.engine.analysis.workloads import find_pod_controller
from scheduler.engine.cluster.state import ClusterState
from scheduler.engine.formatting import count
from scheduler.engine.framework.fixes.node_models import is_control_plane
from scheduler.engine.objects import Node, ObjectKey, Pod
from scheduler.engine.objects.base import get_controller, get_key
from scheduler.engine.objects.pods import is_active, is_node_bound
from scheduler.engine.state import disruption
from scheduler.engine.state.evictions import EvictionApi
from scheduler.engine.state.job_failures import check_job
from scheduler.engine.state.objects import has_matching_profile, list_nodes
from scheduler.engine.state.owners import controller_of, is_orphan
from scheduler.engine.state.scale_down_rules import (
    DO_NOT_DISRUPT,
    EXPENDABLE_BELOW,
    SAFE_TO_EVICT,
    SCALE_DOWN_DISABLED,
    forbids_disruption,
    list_protections,
)
from scheduler.engine.state.state import SimulationState
from scheduler.engine.values.requests import CPU, MEMORY, PODS, node_allocatable

MARGIN = 0.02


def simulate_scale_down(baseline: Baseline, question: Question, seeds: int) -> Outcome:
    """Find the nodes that can be removed, shrinking the plan until its replay succeeds with every seed.

    A plan that moves very many pods is replayed with one seed and keeps a margin of nodes instead.
    """
    baseline.count_selected_pods()
    state, api = baseline.state, EvictionApi(baseline.state)
    selected = set(select_nodes(state, question))
    kept = {
        node.name: cause
        for node in list_nodes(state)
        if (cause := _find_blocker(baseline, api, node) if node.name in selected else "It is not selected.")
    }
    lower_bound = compute_lower_bound(state)
    candidates = sorted(selected - kept.keys(), key=lambda name: (_measure_load(state, get_node(state, name)), name))
    plan = _Planner(baseline, kept).plan(candidates, len(list_nodes(state)) - lower_bound)
    if not question.seeds and sum(len(state.cluster.pods_on(name)) for name in plan) > LARGE_PODS:
        seeds, margin = 1, plan[len(plan) - int(len(plan) * MARGIN) :] if len(plan) < len(candidates) else []
        kept |= dict.fromkeys(margin, "It is kept as a margin, because so large a plan is replayed with one seed only.")
        plan = plan[: len(plan) - len(margin)]
    outcome, seed = None, 0
    while outcome is None or seed < (seeds if plan else 1):
        found, culprits = _replay(baseline, question, plan, seed)
        if culprits:
            kept |= culprits
            plan, outcome, seed = [name for name in plan if name not in culprits], None, 0
        else:
            is_worse = outcome is None or (outcome.result.verdict == "ok" != found.result.verdict)
            outcome, seed = found if is_worse else outcome, seed + 1
            if found.result.verdict != "ok":
                break
    assert outcome is not None
    result = outcome.result
    result.nodes_removed = result.nodes_affected = plan
    result.nodes_kept = [Finding("Node", "", name, cause) for name, cause in sorted(kept.items())]
    result.lower_bound, outcome.repeat = lower_bound, False
    result.seeds = ["ok"] * (seed - 1)
    result.seeds.append(result.verdict)
    result.summary = _summarize(result)
    result.assumptions.append(
        "Pods move by the rules of cluster-autoscaler and Karpenter. Utilization thresholds and the minimum sizes of "
        "node groups are ignored, and no room is left for rollouts or outages."
    )
    return outcome


def compute_lower_bound(state: SimulationState) -> int:
    """Return the fewest nodes whose capacity beyond their own DaemonSet pods covers all other pods' requests."""
    needed, spare = Counter[str](), []
    for node in list_nodes(state):
        free = Counter(node_allocatable(node))
        for info in state.cluster.pods_on(node.name):
            amounts = {**dict(info.requested), PODS: 1}
            if is_node_bound(info.pod):
                free.subtract(amounts)
            elif _needs_room(info.pod):
                needed.update(amounts)
        spare.append(free)
    bounds = []
    for name, amount in (+needed).items():
        totals = accumulate(sorted((one[name] for one in spare), reverse=True))
        bounds.append(next((number for number, total in enumerate(totals, 1) if total >= amount), len(spare)))
    return max(bounds, default=0)


def _needs_room(pod: Pod) -> bool:
    is_disposable = is_orphan(pod) and pod.annotations.get(SAFE_TO_EVICT) == "true"
    return is_active(pod) and not is_node_bound(pod) and pod.priority >= EXPENDABLE_BELOW and not is_disposable


def _measure_load(state: SimulationState, node: Node) -> tuple[bool, float]:
    """Return a node's sort key for removal: cordoned nodes first, then those with the lowest requested share."""
    requested, allocatable = Counter[str](), node_allocatable(node)
    for info in state.cluster.pods_on(node.name):
        requested.update(dict(info.requested) if _needs_room(info.pod) else {})
    return not node.spec.unschedulable, max(requested[name] / (allocatable.get(name) or 1) for name in (CPU, MEMORY))


# --- the autoscalers' rules -------------------------------------------------------------------------------------------


def _find_blocker(baseline: Baseline, api: EvictionApi, node: Node) -> str:
    if is_control_plane(node):
        return "It is a control plane node."
    for annotation in (SCALE_DOWN_DISABLED, DO_NOT_DISRUPT):
        if node.annotations.get(annotation) == "true":
            return f"It is annotated {annotation}."
    for pod in (one.pod for one in baseline.state.cluster.pods_on(node.name) if is_active(one.pod)):
        if cause := next(_list_reasons_to_stay(baseline, api, node, pod), ""):
            return f"Pod {pod.key} {cause}."
    return ""


def _list_reasons_to_stay(baseline: Baseline, api: EvictionApi, node: Node, pod: Pod) -> Iterator[str]:
    state, safe = baseline.state, pod.annotations.get(SAFE_TO_EVICT)
    if forbids_disruption(pod, state.now_us):
        yield f"is annotated {DO_NOT_DISRUPT}"
    if is_node_bound(pod):
        return
    if drain.is_unreachable(node):
        yield "cannot be evicted, because the node is unreachable"
    yield from list_protections(pod, api)
    for budget in api.find_budgets(pod).values():
        if get_key(disruption.KIND, budget) in baseline.budget_doubts:
            yield f"is covered by PodDisruptionBudget {budget.name}, which allows no disruptions"
    if pod.priority < EXPENDABLE_BELOW:
        return
    if safe != "true" and (owner := get_controller(pod)) and needs_copy(state, pod):
        yield f"belongs to {owner.kind} {owner.name}, which is not simulated or not in the input"
    if not has_matching_profile(state, pod) and _needs_room(pod):
        yield f"uses the scheduler {pod.spec.scheduler_name}, which is not simulated"
    if owner_key := controller_of(pod):
        for text in filter(None, check_job(state, owner_key, 1, never_terminate=False)):
            yield f"belongs to a Job. {text.removesuffix('.')}"


# --- planning and replaying -------------------------------------------------------------------------------------------


class _Planner:
    """Moves pods with single scheduling attempts, without controllers or a queue, which is cheap enough to search."""

    def __init__(self, baseline: Baseline, kept: dict[str, str]) -> None:
        self._baseline, self._kept = baseline, kept
        self._cluster = baseline.state.cluster
        self._evictions = Counter[ObjectKey]()
        self._cycles = self._start_index = 0

    def plan(self, candidates: list[str], room: int) -> list[str]:
        """Return the nodes that can go, and note the blocker of every other. At most `room` can go."""
        plan, size, done = list[str](), room // 2 if self._baseline.is_large else 1, 0
        while done < len(candidates):
            if progress := self._baseline.progress:
                progress("Planning", done, len(candidates))
            group = candidates[done : done + max(size, 1)]
            stuck = self._remove(group)
            if not stuck:
                plan += group
                done, size = done + len(group), min(size, (room - len(plan)) // 2)
            elif stuck[0] == group[0]:
                self._kept[stuck[0]] = stuck[1]
                done, size = done + 1, size // 2
            else:
                size = group.index(stuck[0])
        return plan

    def _remove(self, names: list[str]) -> tuple[str, str] | None:
        """Remove the nodes, or change nothing and return the first that has a pod without a place, and why."""
        if len(names) == 1 and self._baseline.is_large and (cause := self._check_resources(names[0])):
            return names[0], cause
        leaving, evictions = [one.pod for name in names for one in self._cluster.pods_on(name)], self._evictions.copy()
        for pod in filter(_needs_room, leaving):
            is_first_move = self._baseline.state.pods[pod.key].node_name == pod.node_name
            if (owner := controller_of(pod)) and owner[0] == "Job" and is_first_move:
                evictions[owner] += 1
                if cause := check_job(self._baseline.state, owner, evictions[owner], never_terminate=False)[0]:
                    return pod.node_name, f"Pod {pod.key} is one eviction too many. {cause}"
        cluster = self._cluster.fork()
        for pod in leaving:
            cluster.delete(*get_key("Pod", pod))
        for name in names:
            cluster.delete("Node", "", name)
        for pod in filter(_needs_room, leaving):
            if message := self._place(cluster, pod):
                return pod.node_name, f"Pod {pod.key} would not fit elsewhere: {message}"
        self._cluster, self._evictions = cluster, evictions
        return None

    def _check_resources(self, name: str) -> str:
        """Return why the other nodes lack the CPU or memory for this node's pods, or "". This check needs no
        scheduling.
        """
        columns = self._cluster.snapshot().columns
        pods = [one for one in self._cluster.pods_on(name) if _needs_room(one.pod)]
        for resource in (CPU, MEMORY):
            free = np.maximum(columns["allocatable", resource] - columns["requested", resource], 0)
            free[columns.row_of[name]] = 0
            sizes = sorted(((one.requests.get(resource, 0), one.key) for one in pods), reverse=True)
            for number, (size, key) in enumerate(sizes, 1):
                if size and (free // size).sum() < number:
                    return f"Pod {key} would not fit elsewhere: Insufficient {resource} on the other nodes."
        return ""

    def _place(self, cluster: ClusterState, pod: Pod) -> str:
        self._cycles += 1
        pending = replace(pod, spec=replace(pod.spec, node_name=None, preemption_policy="Never"))
        decision = self._baseline.state.new_cycle(
            pending, snapshot=cluster.snapshot(), number=self._cycles, start_index=self._start_index
        ).run()
        if not decision.node:
            return decision.message.partition(" preemption: ")[0].partition(" no new claims")[0]
        self._start_index = decision.next_start_index
        cluster.add_pod(replace(pod, spec=replace(pod.spec, node_name=decision.node)))
        return ""


def _replay(baseline: Baseline, question: Question, plan: list[str], seed: int) -> tuple[Outcome, dict[str, str]]:
    """Drain and delete the nodes. Also return those that must stay after all, with the reason."""
    run = baseline.start_run(f"Replaying the removal of {count(len(plan), 'node')}", seed)
    assessment = Assessment(baseline, run, question.group_by)
    pods = [one.pod for name in plan for one in run.before.cluster.pods_on(name)]
    assessment.excused = {pod.key for pod in pods if not _needs_room(pod) and not is_node_bound(pod)}
    assessment.excused |= {key for key, pod in run.before.pods.items() if pod.priority < EXPENDABLE_BELOW}
    drain.cordon_nodes(run, plan)
    if all(drain.evict_pods(assessment, wave) for wave in ([plan] if seed else drain.split_into_waves(baseline, plan))):
        drain.delete_nodes(run, plan)
    outcome = assessment.finish()
    return outcome, _find_culprits(baseline, outcome.result, plan) if outcome.result.verdict == "fails" else {}


def _find_culprits(baseline: Baseline, result: Result, plan: list[str]) -> dict[str, str]:
    """Return the nodes to keep after a failed replay, each with the reason.

    Choose the last node that held a pod of each failed workload, or in a large cluster one for each missing pod.
    """
    if blockers := [one for one in result.blockers if one.node in plan]:
        return {one.node: f"In the replay, {one.title} blocks the drain. {one.cause}" for one in blockers}
    state = baseline.state
    failed = {one.controller: one for one in result.workloads if one.status in FAILING}
    missing = Counter({key: max(one.before - one.after, 1) if baseline.is_large else 1 for key, one in failed.items()})
    culprits = {}
    for name in reversed(plan):
        keys = [key for one in state.cluster.pods_on(name) if missing[key := find_pod_controller(state, one.pod)] > 0]
        if keys:
            first = failed[keys[0]]
            culprits[name] = f"Without it, the replay leaves {first.title} {first.status}. {first.cause}"
            missing.subtract(keys)
    return culprits or dict.fromkeys(plan[-1:], f"Without it, the replay fails: {summarize_damage(result)}.")


def _summarize(result: Result) -> str:
    removed, total = len(result.nodes_removed), len(result.nodes_removed) + len(result.nodes_kept)
    bound = f"By resources alone, at least {result.lower_bound:,} must stay."
    if result.verdict != "ok":
        return f"Removing {removed:,} of {count(total, 'node')}: {summarize_damage(result)}. {bound}"
    if not removed:
        return f"No node can go. {bound}"
    return f"{removed:,} of {count(total, 'node')} can go, which moves {count(len(result.moves), 'pod')}. {bound}"


SOLVER = Solver(
    lambda baseline, question, task, seeds: simulate_scale_down(baseline, question, seeds),
    check=select_nodes,
    is_search=True,
)
