"""Verifies a plan by draining its nodes with controllers and kube-scheduler, and shrinks it until that succeeds."""

from collections import Counter

from scheduler.engine.analysis.what_if import drain
from scheduler.engine.analysis.what_if.assessment import FAILING, Assessment, Outcome, summarize_damage
from scheduler.engine.analysis.what_if.baseline import Baseline
from scheduler.engine.analysis.what_if.nodes import add_nodes
from scheduler.engine.analysis.what_if.removal.harm import needs_room
from scheduler.engine.analysis.what_if.removal.plan import Plan
from scheduler.engine.analysis.what_if.result import Result
from scheduler.engine.analysis.workloads import find_pod_controller
from scheduler.engine.formatting import count, join_sentences
from scheduler.engine.objects.pods import is_node_bound
from scheduler.engine.state.scale_down_rules import EXPENDABLE_BELOW
from scheduler.engine.state.work import KARPENTER


def verify_plan(baseline: Baseline, plan: Plan, seeds: int, group_by: str) -> Outcome:
    """Take nodes out of the plan until its replay fails with no seed, and return the worst replay."""
    outcome, seed = None, 0
    while outcome is None or seed < (seeds if plan.nodes else 1):
        found = _replay(baseline, plan, seed, group_by)
        if found.result.verdict == "fails" and plan.nodes:
            for name, harm in _find_culprits(baseline, found.result, plan.nodes).items():
                plan.hold(name, harm.removesuffix("."))
            plan.drop_kept()
            outcome, seed = None, 0
        else:
            is_worse = outcome is None or found.result.verdict != "ok"
            outcome, seed = found if is_worse else outcome, seed + 1
            if found.result.verdict != "ok":
                break
    assert outcome is not None
    outcome.result.seeds = ["ok"] * (seed - 1)
    outcome.result.seeds.append(outcome.result.verdict)
    return outcome


def _replay(baseline: Baseline, plan: Plan, seed: int, group_by: str) -> Outcome:
    """Add the replacements, then drain and delete the nodes."""
    names = plan.nodes
    run = baseline.start_run(f"Replaying the removal of {count(len(names), 'node')}", seed)
    assessment = Assessment(baseline, run, group_by)
    pods = [info.pod for name in names for info in run.before.cluster.pods_on(name) if not is_node_bound(info.pod)]
    assessment.excused = {pod.key for pod in pods if not needs_room(pod, plan.owners.get(pod.node_name))} | {
        key
        for key, pod in run.before.pods.items()
        if pod.priority < EXPENDABLE_BELOW and plan.owners.get(pod.node_name) != KARPENTER
    }
    add_nodes(run, (replacement.manifests for replacement in plan.replacements))
    drain.cordon_nodes(run, names)
    waves = [names] if seed else drain.split_into_waves(baseline, names)
    if all(drain.evict_pods(assessment, wave) for wave in waves):
        drain.delete_nodes(run, names)
    return assessment.finish()


def _find_culprits(baseline: Baseline, result: Result, names: list[str]) -> dict[str, str]:
    """Return the nodes to keep after a failed replay, each with the harm.

    Choose the last node that held a pod of each failed workload, or in a large cluster one for each missing pod.
    """
    if blockers := [blocker for blocker in result.blockers if blocker.node in names]:
        return {found.node: f"in the replay, {found.title} blocks the drain. {found.cause}" for found in blockers}
    state = baseline.state
    failed = {workload.controller: workload for workload in result.workloads if workload.status in FAILING}
    missing = Counter({key: max(row.before - row.after, 1) if baseline.is_large else 1 for key, row in failed.items()})
    culprits = {}
    for name in reversed(names):
        controllers = (find_pod_controller(state, info.pod) for info in state.cluster.pods_on(name))
        if keys := [key for key in controllers if missing[key] > 0]:
            first = failed[keys[0]]
            culprits[name] = join_sentences(f"without it, the replay leaves {first.title} {first.status}.", first.cause)
            missing.subtract(keys)
    return culprits or {names[-1]: f"without it, the replay fails: {summarize_damage(result)}"}
