"""Finds what a run did not simulate although it matters. Each caveat turns `ok` into `unknown`."""

import inspect
from collections import Counter
from collections.abc import Iterable, Iterator
from functools import lru_cache
from pathlib import Path
from typing import cast

from msgspec.structs import replace

from scheduler.analysis.causes.own_schedulers import get_scheduler_name, list_own_schedulers, name_schedulers
from scheduler.analysis.caveats.new_pods import judge_new_pod, judge_spreads
from scheduler.analysis.caveats.records import Caveat
from scheduler.analysis.playing.preparation import RESTORED
from scheduler.analysis.room.blockers import find_absent_kinds
from scheduler.analysis.room.gangs import find_gang, list_members, read_min_members
from scheduler.analysis.room.partial_gangs import list_partial_gangs
from scheduler.analysis.room.suspects import Suspects
from scheduler.analysis.workloads.summaries import Obstacle, list_owners
from scheduler.engine import plugins
from scheduler.engine.admission.rejections import RejectionCode
from scheduler.engine.admission.value_reads import may_read_values
from scheduler.engine.formatting import count, join_words, list_some, strip_markup
from scheduler.engine.framework import IN_TREE
from scheduler.engine.objects import (
    CSIDriver,
    PersistentVolume,
    Pod,
    kind_of,
)
from scheduler.engine.objects.base import get_controller, get_key, namespace_of
from scheduler.engine.objects.placeholders import NEEDS_PERMISSION, has_placeholders
from scheduler.engine.objects.pod_status import is_from_cluster
from scheduler.engine.objects.pods import is_active, is_node_bound
from scheduler.engine.objects.storage import is_required_on_node
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.attachments import describe_conflict
from scheduler.engine.state.listing import is_declared_complete, is_known
from scheduler.engine.state.objects import has_matching_profile
from scheduler.engine.state.operator_pods import find_pod_operator
from scheduler.engine.state.owners import MANAGED, controller_of
from scheduler.engine.state.webhooks import explain_failing_call, list_webhooks
from scheduler.engine.values.requests import pod_requests
from scheduler.engine.volumes.claims import iter_claim_names
from scheduler.what_if.runs.baseline import Baseline
from scheduler.what_if.runs.run import Run, needs_copy

_FINAL_CAUSES = ("owner deleted", "namespace deleted", "completed", "scaled down")


def judge_own_pods(state: Simulation) -> list[Caveat]:
    """Return the doubt about a comparison of profiles, if the user's own scheduler has pods."""
    own_names = list_own_schedulers(state)
    pods = (pod for pod in state.pods.values() if is_active(pod) and not is_node_bound(pod)) if own_names else ()
    names = name_schedulers(pod for pod in pods if get_scheduler_name(pod) in own_names)
    text = f"The pods of your own scheduler, {strip_markup(names)}, are not compared."
    return [Caveat.unknown("other-scheduler", text)] if names else []


def suspect_terminating(baseline: Baseline, state: Simulation) -> Suspects:
    """Return the baseline's Terminating pods that are still there in `state`."""
    return Suspects(state, [pod for pod in baseline.terminating if pod.key in state.pods])


def judge_pending_pod(
    baseline: Baseline, state: Simulation, pod: Pod, terminating: Suspects | None = None
) -> Caveat | None:
    """Return why a pod that stays Pending here may well run in the cluster, or None if nothing suggests that.

    To judge several pods of one state, pass the result of `suspect_terminating`.
    """
    if not has_matching_profile(state, pod):
        return Caveat.unknown("other-scheduler", f"Its scheduler, {pod.spec.scheduler_name}, is not simulated.")
    if gates := state.adapt_pod(pod).spec.scheduling_gates:
        text = f"It waits for the removal of the scheduling gate {list_some(gate.name for gate in gates)}."
        return Caveat.unknown("scheduling-gate", text)
    if unsupported := judge_features(state, pod):
        return unsupported
    if not is_from_cluster(pod) and (spread := next(judge_spreads(state, pod), None)):
        return spread
    needs_drivers = any(map(is_required_on_node, state.objects("CSIDriver")))
    optional = ("Node",) if needs_drivers else ("Node", "CSINode")
    absent = (kind for kind in find_absent_kinds(state, pod) if not is_declared_complete(state, kind))
    if kinds := [kind for kind in absent if kind not in optional]:
        text = f"The input has no {join_words(kinds, 'or')} objects, and its pods need them."
        return Caveat.unknown("missing-kind", text)
    for name, _ in iter_claim_names(pod, ephemeral=False):
        key = "PersistentVolumeClaim", namespace_of(pod), name
        if state.cluster.get(*key) or key in state.settings.get_coverage().deleted:
            continue
        neighbours = cast(list[Pod], baseline.source.list_namespace("Pod", key[1]))
        if any(other.node_name and (name, False) in iter_claim_names(other) for other in neighbours):
            return Caveat.unknown("missing-claim", f"Its claim {name} is in use, but not in the input.")
    if blockers := (terminating or suspect_terminating(baseline, state)).find_blockers(pod):
        text = f"It fits once these terminating pods are gone: {list_some(blocker.key for blocker in blockers)}."
        return Caveat.unknown("terminating-pods", text)
    return _judge_held_room(baseline, state, pod)


def _judge_held_room(baseline: Baseline, state: Simulation, pod: Pod) -> Caveat | None:
    """Return an unknown if the pod fits without the members of PodGroups that a real scheduler would not have bound."""
    if not (earlier := {gang.key for gang in baseline.partial_gangs}) or find_gang(state, pod):
        return None
    held = [member for gang in list_partial_gangs(state, earlier) if gang.key in earlier for member in gang.bound]
    if names := list_some(blocker.key for blocker in Suspects(state, held).find_blockers(pod)):
        return Caveat.unknown("pod-group", f"It fits without these pods, whose PodGroup cannot start: {names}.")
    return None


def strip_unknown_needs(baseline: Baseline, state: Simulation, pod: Pod, terminating: Suspects) -> Pod | None:
    """Return a doubtful Pending pod without its claims and its rules about other pods, if even then no node takes it.

    Its claims may have kept it from preempting or from getting a new node, so neither may be able to help.
    """
    if baseline.is_autoscaled or any(state.objects("NodePool")):
        return None
    affinity = pod.spec.affinity and replace(pod.spec.affinity, pod_affinity=None, pod_anti_affinity=None)
    spec = replace(pod.spec, volumes=None, resource_claims=None, topology_spread_constraints=None, affinity=affinity)
    bare = Pod(pod.metadata, spec)
    if judge_pending_pod(baseline, state, bare, terminating):
        return None
    cycle = state.new_cycle(bare, all_nodes=True).run_filters()
    leaving = [
        other
        for other in state.pods.values()
        if other.node_name and (other.priority < pod.priority or other.metadata.deletion_timestamp)
    ]
    return None if cycle.error or len(cycle.feasible) or Suspects(state, leaving).find_blockers(bare) else bare


def judge_features(state: Simulation, pod: Pod) -> Caveat | None:
    """Return the caveat for a pending pod that uses a feature that is not simulated, or None."""
    cycle = state.new_cycle(pod)
    cycle.pre_filter()
    return Caveat.unknown("unsupported-feature", cycle.pre_filter_status.message) if cycle.unsupported_feature else None


def judge_obstacle(state: Simulation, obstacle: Obstacle | None) -> Caveat | None:
    """Return why pods that cannot be created here may well be created in the cluster, or None."""
    if obstacle and obstacle.code is RejectionCode.WEBHOOK_MAY_MATCH:
        text = f"Its pods are refused {obstacle.cause}."
        if state.is_masked and any(may_read_values(webhook) for _, webhook in list_webhooks(state)):
            text += f" {NEEDS_PERMISSION}"
        return Caveat.unknown("webhook-may-match", text)
    if obstacle is None or obstacle.code is not RejectionCode.NO_PRIORITY_CLASS or is_known(state, "PriorityClass"):
        return None
    has_classes = any(RESTORED not in found.annotations for found in state.objects("PriorityClass"))
    if has_classes or is_declared_complete(state, "PriorityClass"):
        return None
    return Caveat.unknown("missing-kind", "The input has no PriorityClass objects, and its pods name one.")


def judge_new_webhook(run: Run, obstacle: Obstacle | None) -> Caveat | None:
    """Return why pods that only a webhook from the same release holds back may well be created, or None."""
    if obstacle is None or obstacle.code is not RejectionCode.WEBHOOK_DOWN:
        return None
    failing = [key for key, webhook in list_webhooks(run.after) if explain_failing_call(run.after, webhook)]
    if any(run.before.cluster.get(*key) for key in failing):
        return None
    text = f"Its pods start only if they are created before the release's webhook is registered: {obstacle.cause}."
    return Caveat.unknown("new-webhook", text)


def judge_controller(state: Simulation, pod: Pod) -> Caveat | None:
    """Return why it is unknown whether this evicted pod is replaced, or None if Podium knows its controller."""
    owner = get_controller(pod)
    if (
        (key := controller_of(pod))
        and (controller := state.cluster.get(*key))
        and controller.metadata.deletion_timestamp
    ):
        text = f"{key[0]} {key[2]} is being deleted, so it does not replace its pods."
        return Caveat.unknown("controller-deleted", text)
    if owner is None or not needs_copy(state, pod) or find_pod_operator(pod):
        return None
    if kind_of(owner.api_version, owner.kind) not in MANAGED:
        text = f"The {owner.kind} controller is not simulated. Copies of its pods were scheduled instead."
        return Caveat.unknown("unknown-controller", text)
    lack = "is incomplete in" if state.cluster.get(*(controller_of(pod) or ("", "", ""))) else "is not in"
    text = f"{owner.kind} {owner.name} {lack} the input. Copies of its pods were scheduled instead."
    return Caveat.unknown("missing-controller", text)


def judge_owning_pod(run: Run, pods: Iterable[Pod]) -> Caveat | None:
    """Return a doubt if one of these pods was collected with a pod that owned it, and that has a controller."""
    collected = (pod for pod in pods if pod.key in run.deleted and run.deleted[pod.key].cause == "owner deleted")
    chains = (list_owners(run.before, get_key("Pod", pod))[1:] for pod in collected)
    for _, namespace, name in (key for chain in chains for key in chain if key[0] == "Pod"):
        owner, deletion = run.before.pod(f"{namespace}/{name}"), run.deleted.get(f"{namespace}/{name}")
        if owner and get_controller(owner) and deletion and deletion.cause not in _FINAL_CAUSES:
            text = f"Pod {name} takes the pods that it owns with it. Whether they are created again is not simulated."
            return Caveat.unknown("unknown-controller", text)
    return None


def _find_annotation_reader(state: Simulation, pod: Pod) -> str:
    """Return the name of an installation's own plugin that schedules the pod, and whose file reads annotations."""
    profile = state.profiles.get(pod.spec.scheduler_name)
    names = (*profile.enabled("filter"), *profile.enabled("score")) if profile else ()
    own = (plugins.registry()[name] for name in names if name not in IN_TREE and name in plugins.registry())
    return next((plugin.name for plugin in own if _mentions_annotations(inspect.getfile(plugin))), "")


@lru_cache(maxsize=64)
def _mentions_annotations(path: str) -> bool:
    return ".annotations" in Path(path).read_text()


def judge_placement(run: Run, pod: Pod) -> Iterator[Caveat]:
    """Yield the reasons why a pod that got a node here may not run in the cluster."""
    state, namespace = run.after, namespace_of(pod)
    if state.profiles.not_modelled and state.profiles.list_extenders(pod_requests(pod)):
        text = "A scheduler extender may reject the chosen nodes, and extenders are not simulated."
        yield Caveat.unknown("extender", text)
    if state.is_masked and has_placeholders(pod.annotations) and (name := _find_annotation_reader(state, pod)):
        text = f"The plugin {name} may read a masked annotation. Name it in PODIUM_KEEP_ANNOTATIONS if it is no secret."
        yield Caveat.unknown("masked-value", text)
    yield from judge_new_pod(state, pod, [pod.node_name])
    if unchecked := run.unchecked_uses.get(namespace):
        text = f"Pods in its namespace use a {unchecked.name}, which is not in the input and may change its pods."
        yield Caveat.unknown("missing-kind", text)
    for name, _ in iter_claim_names(pod, ephemeral=False) if run.shared_claims else ():
        if other := run.shared_claims.get((pod.key, name)):
            yield Caveat.unknown("shared-volume", describe_conflict(name, other))


def judge_storage_capacity(run: Run) -> Iterator[Caveat]:
    """Yield an unknown for each capacity-tracking CSI driver that must provision several volumes.

    Each claim is checked against CSIStorageCapacity separately, so together they may exceed it.
    """
    new = (
        key[2] for key in run.after.changes.objects if key[0] == "PersistentVolume" and not run.before.cluster.get(*key)
    )
    volumes = (run.after.cluster.get("PersistentVolume", "", name) for name in new)
    drivers = Counter(str((one.spec.csi or {}).get("driver")) for one in volumes if isinstance(one, PersistentVolume))
    for name, number in () if run.after.settings.behavior.is_classic else sorted(drivers.items()):
        driver = run.after.cluster.get("CSIDriver", "", name)
        if number > 1 and isinstance(driver, CSIDriver) and driver.spec.storage_capacity:
            text = f"{name} must provision {number} volumes. Each fits its capacity, but their sum is not checked."
            yield Caveat.unknown("storage-capacity", text)


def judge_gangs(run: Run) -> Iterator[Caveat]:
    """Yield an unknown for each PodGroup of which the run has placed pods, but fewer than start together."""
    state = run.after
    placed = run.list_placed() if any(state.objects("PodGroup")) else ()
    groups = {get_key("PodGroup", group): group for pod in placed if (group := find_gang(state, pod))}
    for key, group in groups.items():
        bound, needed = sum(bool(pod.node_name) for pod in list_members(state, group)), read_min_members(group)
        if bound < needed:
            share = f"{bound:,} of the {count(needed, 'pod')} that it needs"
            text = f"there is a node for only {share}, so its scheduler may start none."
            yield Caveat.about("pod-group", key, text)
