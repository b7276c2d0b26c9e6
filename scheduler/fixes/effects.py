"""Works out what a fix's trial did to every workload: failures that refute the fix, and harm that it must state."""

from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass
from typing import NamedTuple, cast

from scheduler.analysis.playing.restarts import Stranded, find_stranded, list_changed_nodes
from scheduler.analysis.room.rescaling import Rescaling, find_rescalings
from scheduler.analysis.workloads.subsets import list_abandoned_claims
from scheduler.analysis.workloads.summaries import find_top_owner, summarize_workload
from scheduler.analysis.workloads.workload_changes import find_refusal
from scheduler.engine.admission.admission import CRITICAL_PRIORITY
from scheduler.engine.controllers.daemons import eligible_nodes
from scheduler.engine.errors import Invalid
from scheduler.engine.explain.pending.blame import fits_without
from scheduler.engine.formatting import count, format_name, list_names
from scheduler.engine.framework.fixes.change import Patch
from scheduler.engine.framework.fixes.manifests import apply_puts
from scheduler.engine.objects import Node, ObjectKey, Pod, Workload, decode, get_kind
from scheduler.engine.objects.base import Manifest, get_key
from scheduler.engine.objects.nodes import is_down
from scheduler.engine.objects.pods import is_active, is_daemon
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state import autoscalers
from scheduler.engine.state.attachments import SharedClaim
from scheduler.engine.state.job_failures import check_job
from scheduler.engine.state.owners import MANAGED, controller_of
from scheduler.engine.values.taints import NO_EXECUTE, first_untolerated
from scheduler.fixes.execution import get_daemon_node
from scheduler.fixes.original_rules import Breach
from scheduler.fixes.plan import Plan, find_workload
from scheduler.fixes.trial_run import TrialRun


class Dip(NamedTuple):
    """A workload's ready pods before the fix, and at the worst moment during it."""

    key: ObjectKey
    before: int
    lowest: int


class BrokenBudget(NamedTuple):
    key: ObjectKey
    lowest: int
    needed: int


class JobLoss(NamedTuple):
    """A Job that loses running `pods` and therefore fails or, unless `is_certain`, may fail."""

    key: ObjectKey
    pods: tuple[str, ...]
    cause: str
    is_certain: bool


@dataclass(frozen=True, slots=True)
class Effects:
    """What a fix does besides scheduling its pod.

    `shared_claims` are those whose pod starts only on the right node or after a terminating pod is gone. `removed` are
    running pods that lose their node for good. `unplaced_daemons` are new DaemonSet pods without room. `unchecked`
    counts the workloads whose next restart was not tried. `missing_kinds` could change the result, but are not in the
    input. `abandoned_claims` are the bound claims of the replicas that leave a subset. `breaches` are the rules and the
    spread that workloads lose.
    """

    dips: Sequence[Dip] = ()
    budgets: Sequence[BrokenBudget] = ()
    jobs: Sequence[JobLoss] = ()
    shared_claims: Sequence[SharedClaim] = ()
    rescalings: Sequence[Rescaling] = ()
    removed: Sequence[Pod] = ()
    unplaced_daemons: Sequence[str] = ()
    stranded: Sequence[Stranded] = ()
    unchecked: int = 0
    missing_kinds: Sequence[str] = ()
    abandoned_claims: Sequence[str] = ()
    breaches: Sequence[Breach] = ()


def list_affected_daemon_sets(state: Simulation, plan: Plan) -> list[ObjectKey]:
    """Return the DaemonSets that gain or lose a node because the plan changes its labels or taints."""
    manifests: dict[ObjectKey, Manifest] = {}
    for edit in plan.changes:
        if isinstance(edit, Patch) and edit.key[0] == "Node" and state.cluster.get(*edit.key):
            manifests[edit.key] = apply_puts(manifests.get(edit.key) or state.get_manifest(edit.key), edit.puts)
    old = [cast(Node, state.cluster.get(*key)) for key in manifests]
    new = [cast(Node, decode("Node", manifest)) for manifest in manifests.values()]
    found = []
    for workload in cast(Iterable[Workload], state.objects("DaemonSet") if manifests else ()):
        with suppress(Invalid):
            if (template := workload.spec.template) and eligible_nodes(template, old) != eligible_nodes(template, new):
                found.append(get_key("DaemonSet", workload))
    return found


def find_job_losses(run: TrialRun, moved: Sequence[str], preempted: Sequence[str]) -> list[JobLoss]:
    """Return the Jobs that may not survive the loss of these pods. Moved pods are deleted, not evicted."""
    groups: dict[ObjectKey, list[str]] = {}
    for key in (*moved, *preempted):
        if (pod := run.before.pod(key)) and (owner := controller_of(pod)):
            groups.setdefault(owner, []).append(key)
    losses = []
    for owner, pods in groups.items():
        is_eviction = set(pods).isdisjoint(moved)
        failure, doubt = check_job(run.before, owner, len(pods), never_terminate=False, is_eviction=is_eviction)
        if failure or doubt:
            losses.append(JobLoss(owner, tuple(pods), failure or doubt, bool(failure)))
    return losses


def find_volume_conflict(run: TrialRun) -> str:
    """Say which pod got a node in the trial but never starts because its volume is attached elsewhere, or return ""."""
    for key in dict.fromkeys(shared.pod.key for shared in run.shared_claims):
        placed = next(shared.pod for shared in reversed(run.shared_claims) if shared.pod.key == key)
        for shared in run.claim_users.find_shared(placed) if key in run.after.pods else ():
            if shared.is_conflict and not shared.other.is_terminating:
                return (
                    f"The pod on `{placed.node_name}` cannot start: `{shared.other.key}` keeps the ReadWriteOnce claim "
                    f"`{shared.claim}` attached to `{shared.other.node_name}` (Multi-Attach error)."
                )
    return ""


def find_unusable_node(run: TrialRun, pod_key: str) -> str:
    """Say where a kubelet would not start this pod or a new one, or return "". The scheduler only sees taints."""
    for key in dict.fromkeys((pod_key, *run.created)):
        pod = run.after.pod(key)
        node = run.after.cluster.get("Node", "", pod.node_name) if pod else None
        if pod and isinstance(node, Node) and not is_daemon(pod):
            conditions = {(found.type, found.status) for found in (node.status and node.status.conditions) or ()}
            if is_down(node) or (("DiskPressure", "True") in conditions and pod.priority < CRITICAL_PRIORITY):
                problem = "is not ready" if is_down(node) else "has disk pressure"
                return f"A pod is scheduled to `{node.name}`, which {problem}, and does not start."
    return ""


def find_daemon_rivals(run: TrialRun, pod_key: str) -> list[Pod]:
    """Return the DaemonSet pods that leave a Pending pod no room on a node that the fix adds.

    A trial binds their pods first. In a cluster, and in a run, the Pending pod can get there before them.
    """
    pod, known = run.after.pod(pod_key), run.before.cluster.infos
    if pod is None or pod.node_name or not run.after.queued(pod_key):
        return []
    added = sorted(run.after.cluster.infos.keys() - known.keys())
    daemons = [info.pod for name in added for info in run.after.cluster.pods_on(name) if is_daemon(info.pod)]
    if not daemons:
        return []
    cycle = run.after.new_cycle(pod, all_nodes=True).run_filters()
    return daemons if not len(cycle.feasible) and fits_without(cycle, daemons) else []


def describe_daemon_rivals(run: TrialRun, daemons: Sequence[Pod]) -> str:
    owners = list_names(sorted({format_name(find_top_owner(run.after, get_key("Pod", daemon))) for daemon in daemons}))
    return f"A new node has room for this pod or for its DaemonSet pods ({owners}), but not for both."


def find_undone_scaling(run: TrialRun, plan: Plan) -> str:
    """Say which autoscaler undoes a change of replicas whatever the load, or return ""."""
    for step in plan.steps:
        key, puts = step.key, getattr(step, "puts", ())
        replicas = next((put.value for put in puts if put.path == ("spec", "replicas")), None)
        if key[0] not in MANAGED or not isinstance(replicas, int):  # the run shows only what the autoscaler left
            continue
        autoscaler = autoscalers.find_autoscaler(run.after, key)
        if autoscaler and (restored := autoscalers.clamp_replicas(autoscaler, replicas)) != replicas:
            return (
                f"HorizontalPodAutoscaler `{autoscaler.name}` would scale {key[0]} `{key[2]}` back to "
                f"{count(restored, 'replica')}."
            )
    return ""


def find_refused_replacement(run: TrialRun, plan: Plan) -> str:
    """Say which workload cannot create the pods that the plan moves or changes, or return ""."""
    pods = (run.before.pod(f"{step.key[1]}/{step.key[2]}") for step in plan.steps if step.key[0] == "Pod")
    keys = [*_list_changed_workloads(plan), *(find_workload(run.before, pod) for pod in pods if pod)]
    for key in dict.fromkeys(filter(None, keys)):
        if obstacle := find_refusal(run.after, key):
            return f"{key[0]} `{key[2]}` cannot create a replacement pod: {obstacle.cause}"
    return ""


def find_effects(run: TrialRun, plan: Plan, jobs: Sequence[JobLoss]) -> Effects:
    """Return the effects of a trial that has ended with its pod scheduled."""
    before, after = run.before, run.after
    daemon_sets = [*list_affected_daemon_sets(before, plan), *_list_changed_workloads(plan)]
    daemon_changes = [_compare_daemons(run, key) for key in daemon_sets if key[0] == "DaemonSet"]
    removed = [*_find_removed_pods(run), *(pod for gone, _ in daemon_changes for pod in gone)]
    stranded, unchecked = find_stranded(before, after)
    return Effects(
        dips=[Dip(*counts) for counts in run.list_dips()],
        budgets=[BrokenBudget(key, *counts) for key, counts in sorted(run.broken_budgets.items())],
        jobs=jobs,
        shared_claims=[shared for shared in run.shared_claims if _may_not_start(run, shared)],
        rescalings=[found for key in _list_changed_workloads(plan) for found in find_rescalings(before, after, key)],
        removed=list({pod.key: pod for pod in removed}.values()),
        unplaced_daemons=[pod.key for _, unplaced in daemon_changes for pod in unplaced],
        stranded=stranded,
        unchecked=unchecked,
        missing_kinds=list(_find_missing_kinds(run, plan)),
        abandoned_claims=sorted(_find_abandoned_claims(run, plan)),
    )


def _find_abandoned_claims(run: TrialRun, plan: Plan) -> Iterator[str]:
    for key in _list_changed_workloads(plan):
        if key not in plan.unapplied:
            yield from list_abandoned_claims(run.before, run.after, key)


def _list_changed_workloads(plan: Plan) -> list[ObjectKey]:
    return list(dict.fromkeys(step.key for step in plan.steps if step.key[0] in MANAGED))


def _may_not_start(run: TrialRun, shared: SharedClaim) -> bool:
    """Return whether the pod waits for a terminating pod, or could have been given a node without its volume."""
    if shared.is_conflict:
        return shared.other.is_terminating
    decision = run.get_last_decision(shared.pod.key)
    return decision is None or decision.feasible > 1


def _compare_daemons(run: TrialRun, key: ObjectKey) -> tuple[list[Pod], list[Pod]]:
    """Return a DaemonSet's running pods on the nodes that it leaves, and its Pending pods for the nodes that it
    gains.
    """
    old, new = (
        {get_daemon_node(pod): pod for pod in summarize_workload(state, key).pods} for state in (run.before, run.after)
    )
    gone = [pod for node, pod in old.items() if node not in new and pod.node_name]
    return gone, [pod for node, pod in new.items() if node not in old and not pod.node_name]


def _find_missing_kinds(run: TrialRun, plan: Plan) -> Iterator[str]:
    before, coverage = run.before, run.before.settings.get_coverage()

    def is_missing(kind: str) -> bool:
        return not coverage.is_complete(get_kind(kind)) and not any(before.objects(kind))

    replaced = {key.partition("/")[0] for key in run.deleted} & {key.partition("/")[0] for key in run.created}
    has_pod_security = not before.settings.behavior.is_classic
    namespaces = (before.cluster.get("Namespace", "", name) for name in replaced if has_pod_security)
    if any(not found or (not found.uid and len(found.labels) < 2) for found in namespaces):  # a stand-in has one label
        yield "Namespace"
    if run.list_dips() and is_missing("PodDisruptionBudget"):
        yield "PodDisruptionBudget"
    patches = (edit for edit in plan.changes if isinstance(edit, Patch) and get_kind(edit.key[0]).scales)
    paths = (put.path for edit in patches for put in edit.puts)
    if any("replicas" in path or "resources" in path for path in paths) and is_missing(autoscalers.KIND):
        yield autoscalers.KIND


def _find_removed_pods(run: TrialRun) -> Iterator[Pod]:
    """Yield the pods that their DaemonSet, or the taint eviction controller, deletes from a changed node."""
    for old, new in list_changed_nodes(run.before, run.after):
        added = [taint for taint in new.taints if taint not in old.taints]
        for pod in filter(is_active, (info.pod for info in run.before.cluster.pods_on(old.name))):
            loses_node = is_daemon(pod) and _keeps_daemon(run.before, pod, old) > _keeps_daemon(run.after, pod, new)
            if loses_node or first_untolerated(added, pod.spec.tolerations or (), (NO_EXECUTE,)):
                yield pod


def _keeps_daemon(state: Simulation, pod: Pod, node: Node) -> bool:
    owner = state.cluster.get(*key) if (key := controller_of(pod)) else None
    template = owner.spec.template if isinstance(owner, Workload) else None
    return bool(eligible_nodes(template or {"spec": {"nodeSelector": pod.spec.node_selector or {}}}, [node], ()))
