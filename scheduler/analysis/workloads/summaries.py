"""Top-level workloads: their pods, how many they should have, and why some were never created."""

import itertools
from collections import Counter, defaultdict
from collections.abc import Callable, Collection, Iterable, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property, partial
from operator import attrgetter
from typing import Any, Literal, NamedTuple, Self, cast

import msgspec

from scheduler.analysis.workloads.desired import count_desired as count_desired
from scheduler.analysis.workloads.desired import count_failed_pods, count_operated_pods, count_share, list_daemon_nodes
from scheduler.analysis.workloads.health import Health, Standing, format_replicas, judge_health
from scheduler.analysis.workloads.lost_nodes import explain_unreplaced, is_stranded, list_lost_nodes
from scheduler.analysis.workloads.omitted_pods import count_omitted_pods
from scheduler.analysis.workloads.reconcile_errors import find_reconcile_error
from scheduler.engine.admission.admission import admit
from scheduler.engine.admission.rejections import Denied, Rejected, RejectionCode, get_rejection_code
from scheduler.engine.admission.updates import find_errors
from scheduler.engine.cluster.incremental import select_in_order
from scheduler.engine.controllers.creation import (
    MAX_PODS,
    admit_claim,
    admit_pod,
    build_admission_context,
    build_pod,
    list_claim_templates,
)
from scheduler.engine.controllers.kubelet_admission import find_rejection
from scheduler.engine.controllers.unchecked_templates import find_pod_refusal
from scheduler.engine.controllers.writing import read_status_count, status_of
from scheduler.engine.errors import Invalid
from scheduler.engine.explain.unknown import has_described
from scheduler.engine.formatting import capitalize, count, list_some
from scheduler.engine.objects import (
    KubernetesObject,
    ObjectKey,
    Pod,
    Workload,
    api_kind,
    decode,
    get_kind,
    kind_of,
)
from scheduler.engine.objects.base import OwnerReference, get_controller, get_key, namespace_of, read_field
from scheduler.engine.objects.pods import is_active, is_node_bound, is_static, is_stopping, is_unassigned
from scheduler.engine.objects.uniteddeployment import REVISION_LABEL, get_subset_name, is_reserved
from scheduler.engine.objects.workloads import AnyWorkload
from scheduler.engine.simulation.dispatch import find_denial
from scheduler.engine.state.disruption import is_ready
from scheduler.engine.state.families import WORKLOAD_KINDS as WORKLOAD_KINDS
from scheduler.engine.state.families import (
    Families,
    Family,
    Memory,
    find_pod_owners,
    find_starting_owners,
    get_families,
)
from scheduler.engine.state.listing import is_from_server
from scheduler.engine.state.objects import owners_of
from scheduler.engine.state.owner_chains import find_object as find_object
from scheduler.engine.state.owner_chains import find_top_owner as find_top_owner
from scheduler.engine.state.owner_chains import list_owners as list_owners
from scheduler.engine.state.owner_chains import look_up_object
from scheduler.engine.state.owners import MANAGED, controller_of
from scheduler.engine.state.policies import Policies
from scheduler.engine.state.state import SimulationState
from scheduler.engine.validation import validate
from scheduler.engine.workloads.daemon_template import get_target_node, pod_template
from scheduler.engine.workloads.deployment_conditions import is_past_deadline
from scheduler.engine.workloads.in_place import UPDATED_ANNOTATION

SERVING_KINDS = ("Deployment", "StatefulSet", "AdvancedStatefulSet", "CloneSet", "UnitedDeployment")
"""The kinds that users scale to run a service."""
_FAILURE_CONDITIONS = "ReplicaFailure", "FailedScale"
_NO_KEY = ("", "", "")


@dataclass
class WorkloadSummary(Memory):
    """The pods and replica counts of `key`, which is a top-level owner or one of the controllers below it.

    `owner`: the top-level owner, by which users know the workload. It defaults to `key`.
    `members`: `key` and the workloads that it owns, as far as the state has them. `pods`: the active ones.
    `ready` and `desired` are Kubernetes' figures. Without `is_desired_known`, `desired` is only a lower bound.
    `stranded`: the pods, active or Terminating, that hold a replica's place on a lost node. `scheduled` counts the
    other pods that have a node, and `unready` those of them that are not ready.
    `lacking`: for DaemonSets and static pods, the working nodes that should have a pod and do not.
    Of the desired pods, so many belong `on_lost_nodes`, or to Jobs that are `suspended` or have `failed`.
    `is_stuck`: a pod is unready, Pending or refused, a reconcile fails, or one of an owner's controllers is not whole.
    `is_failing`: a reconcile of it, or of a workload below it, fails. `run_obstacles.explain_failure` gives the error.
    `omitted` counts the pods that the status reports and that the input does not show for lack of `omitted_kind`.
    `ready` then comes from the status.
    """

    key: ObjectKey
    members: dict[ObjectKey, KubernetesObject] = field(default_factory=dict)
    pods: list[Pod] = field(default_factory=list)
    desired: int = 0
    ready: int = 0
    scheduled: int = 0
    is_node_bound: bool = False
    lacking: frozenset[str] = frozenset()
    owner: ObjectKey = _NO_KEY
    stranded: Sequence[Pod] = field(default_factory=list)
    unready: int = 0
    on_lost_nodes: int = 0
    suspended: int = 0
    failed: int = 0
    is_desired_known: bool = True
    is_stuck: bool = False
    is_failing: bool = False
    omitted: int = 0
    omitted_kind: str = ""
    frozen: int = 0  # the replicas that the subsets keep while their UnitedDeployment's controller fails

    def __post_init__(self) -> None:
        Memory.__init__(self)
        if self.owner == _NO_KEY:
            self.owner = self.key

    @cached_property
    def is_trouble_free(self) -> bool:
        """Whether it has all the pods that it wants, each of them ready on a working node, and no overdue rollout."""
        has_trouble = self.is_stuck or self.unready or self.stranded or self.lacking or self.failed or self.omitted
        if has_trouble or self.missing or self.pending or self.health is not Health.WHOLE:
            return False
        return not any(is_past_deadline(status_of(member)) for member in self.members.values())

    @property
    def has_status(self) -> bool:
        """Whether a controller has reported on any of its members. Manifests that were never applied have none."""
        return any(getattr(member, "status", None) for member in self.members.values())

    @property
    def needed(self) -> int:
        """The ready pods that make it whole. A suspended Job needs none, nor does a DaemonSet on a lost node."""
        return max(self.desired, self.frozen) - self.on_lost_nodes - self.suspended

    @property
    def health(self) -> Health:
        return judge_health(self.ready, self.needed, has_failed=bool(self.failed), is_stuck=self.is_stuck)

    @property
    def standing(self) -> Standing:
        return Standing(self.health, len(self.stranded), self.is_desired_known)

    @property
    def figure(self) -> str:
        """Its ready and desired replicas, such as "2/3"."""
        return format_replicas(self.ready, self.desired, self.is_desired_known)

    @property
    def title(self) -> str:
        return f"{self.owner[0]} {'/'.join(filter(None, self.owner[1:]))}"

    @property
    def namespaces(self) -> set[str]:
        """The namespaces of its workloads and pods. Only a cluster-scoped owner can have several."""
        return {self.key[1]} if self.key[1] else set(map(namespace_of, (*self.members.values(), *self.pods)))

    @property
    def pending(self) -> list[Pod]:
        return [pod for pod in self.pods if not pod.spec.node_name]

    @property
    def bound(self) -> int:
        """The number of active pods that have a node, even a lost one."""
        return len(self.pods) - len(self.pending)

    @property
    def reserved(self) -> list[Pod]:
        """The Pending pods that wait by design: other subsets have all wanted replicas of their revision on nodes."""
        waiting = [pod for pod in self.pending if is_reserved(pod)]
        if not waiting or self.scheduled < self.desired:
            return []
        placed = Counter(pod.labels.get(REVISION_LABEL) for pod in self.pods if pod.node_name)
        return [pod for pod in waiting if placed[pod.labels.get(REVISION_LABEL)] >= self.desired]

    @property
    def missing(self) -> int:
        """The number of pods that it wants and lacks. A failed Job will create none."""
        return max(self.desired - self.failed - len(self.pods) - self.omitted, 0)

    @property
    def unreplaced(self) -> list[Pod]:
        """The Terminating pods on lost nodes that its missing pods wait for."""
        return [pod for pod in self.stranded if pod.is_terminating][: self.missing]

    @property
    def is_too_large(self) -> bool:
        """Whether the workload lacks more pods than simulated controllers will create."""
        return self.missing + min(self.omitted, self.desired) > MAX_PODS

    @property
    def has_template(self) -> bool:
        return all(member.spec.template for member in self.members.values() if isinstance(member, Workload))

    @property
    def reported_failure(self) -> str:
        """The real controller's message about pods that it could not create."""
        for member in self.members.values():
            if isinstance(member, Workload) and (condition := member.find_condition(*_FAILURE_CONDITIONS)):
                return str(condition.get("message") or condition["type"])
        return ""


def reports_failure(workload: KubernetesObject) -> bool:
    return isinstance(workload, Workload) and bool(workload.find_condition(*_FAILURE_CONDITIONS))


def get_workload(state: SimulationState, key: ObjectKey) -> AnyWorkload | None:
    """Return the workload with this key, or None if the state lacks it or its kind has no controller here."""
    workload = state.cluster.get(*key)
    return workload if isinstance(workload, AnyWorkload) else None


def find_controller(state: SimulationState, key: ObjectKey, earlier: SimulationState | None = None) -> ObjectKey:
    """Return the highest simulated workload from `key` upwards, such as one ReplicaSet of an Argo Rollout."""
    for owner in list_owners(state, key, earlier)[1:]:
        if owner[0] not in MANAGED or look_up_object(state, owner, earlier) is None:
            break
        key = owner
    return key


def find_pod_controller(state: SimulationState, pod: Pod, earlier: SimulationState | None = None) -> ObjectKey:
    """Return what keeps a pod running: `find_controller` of its direct owner, or else the pod itself."""
    if (owner := get_controller(pod)) is None or is_static(pod):
        return get_key("Pod", pod)
    return find_controller(state, (kind_of(owner.api_version, owner.kind), namespace_of(pod), owner.name), earlier)


class ControllerFinder:
    """Answers `find_pod_controller` once for all pods of an owner. The states must not change while it is in use."""

    def __init__(self, state: SimulationState, earlier: SimulationState | None = None) -> None:
        self._state, self._earlier = state, earlier
        self._found: dict[tuple[str | None, OwnerReference], ObjectKey] = {}

    def find(self, pod: Pod) -> ObjectKey:
        if (owner := get_controller(pod)) is None or is_static(pod):
            return get_key("Pod", pod)
        if (key := (pod.metadata.namespace, owner)) not in self._found:
            self._found[key] = find_pod_controller(self._state, pod, self._earlier)
        return self._found[key]


def format_owner(state: SimulationState, pod_key: str) -> str:
    """Return the top-level controller of a pod as `Kind/name`, or "" if it has none."""
    if (pod := state.pod(pod_key)) is None or (direct := get_controller(pod)) is None:
        return ""
    kind, _, name = (direct.kind, "", direct.name) if is_static(pod) else find_top_owner(state, get_key("Pod", pod))
    return f"{kind}/{name}"


def is_workload(owner: ObjectKey) -> bool:
    """Return whether a top-level owner of pods counts as a workload. Bare pods and a node's static pods do not."""
    return owner[0] not in ("Pod", "Node")


def list_troubled(summaries: Iterable[WorkloadSummary]) -> list[WorkloadSummary]:
    """Return the summaries that are not `is_trouble_free`. The others cost almost nothing."""
    return list(itertools.filterfalse(attrgetter("is_trouble_free"), summaries))


def list_short_workloads(summaries: Iterable[WorkloadSummary]) -> list[ObjectKey]:
    """Return the top-level owners that lack a ready replica, by name."""
    keys = (one.key for one in list_troubled(summaries) if is_workload(one.key) and one.health.is_short)
    return sorted(keys, key=lambda key: (key[1:], key[0]))


def list_pending_pods(state: SimulationState) -> list[Pod]:
    """Return the pods that wait for a node. A Terminating one does not."""
    return list(filter(is_active, state.cluster.select("Pod", is_unassigned)))


def summarize_workloads(state: SimulationState, namespace: str = "") -> dict[ObjectKey, WorkloadSummary]:
    """Group workloads and pods, or those of `namespace`, by top-level owner. A bare pod is its own workload.

    Do not modify the summaries, which related states share.
    """
    if not namespace:
        return _recall_summaries(state, _summarize_owners)
    related = (family for family in get_families(state).by_owner.values() if family.key[1] in ("", namespace))
    return _summarize_owners(state, [one if one.key[1] else _select_namespace(one, namespace) for one in related])


def _summarize_owners(state: SimulationState, families: Iterable[Family]) -> dict[ObjectKey, WorkloadSummary]:
    summaries = (counts.total for counts in _recall_counts(state, families))
    return {summary.key: summary for summary in summaries if summary.members or summary.pods or summary.desired}


def _recall_summaries(
    state: SimulationState, summarize: Callable[[SimulationState, Iterable[Family]], dict[ObjectKey, WorkloadSummary]]
) -> dict[ObjectKey, WorkloadSummary]:
    """Return the result of `summarize` for all families. It is kept while no object or timer that it reads changes."""

    def summarize_all(families: Families) -> dict[ObjectKey, WorkloadSummary]:
        return summarize(state, families.by_owner.values())

    if len(state.work.readying) or state.work.failures:
        return summarize_all(get_families(state))
    inputs = state.settings, state.ignored_workloads, bool(state.unmarked_pods)
    return get_families(state).recall(summarize_all, inputs, summarize).copy()


def _select_namespace(family: Family, namespace: str) -> Family:
    part = Family(family.key)
    part.members = {key: member for key, member in family.members.items() if key[1] == namespace}
    part.pods = [pod for pod in family.pods if namespace_of(pod) == namespace]
    return part


class _FamilyCounts(NamedTuple):
    """`parts` has each controller, after the kind and `namespace/name` of its first workload or else pod."""

    total: WorkloadSummary
    parts: list[tuple[str, str, WorkloadSummary]]


def _recall_counts(state: SimulationState, families: Iterable[Family]) -> list[_FamilyCounts]:
    """Count each family, or reuse its counts if nothing else that they follow from has changed."""
    lost, settings = list_lost_nodes(state), state.settings
    uncached = find_starting_owners(state) | {find_top_owner(state, key) for key in state.work.failures}
    on_lost_nodes = find_pod_owners(state, (info.pod for node in lost for info in state.cluster.pods_on(node)))
    nodes = state.cluster.get_version("Node"), settings.controllers, settings.has_node_lifecycle
    inputs = nodes, state.ignored_workloads, bool(state.unmarked_pods)
    compute = partial(_count_family, state, lost)
    counts = []
    for family in families:
        if family.key in uncached:
            counts.append(compute(family))
        elif family.is_node_bound or family.key in on_lost_nodes:
            counts.append(family.recall(compute, inputs, "counts"))
        else:
            counts.append(family.recall(compute, None, "counts"))
        if not family.pods and counts[-1].total.desired:
            counts[-1] = _count_by_statuses(state, family, counts[-1])
    return counts


def _count_by_statuses(state: SimulationState, family: Family, counts: _FamilyCounts) -> _FamilyCounts:
    parts = [(kind, name, _add_omitted(state, summary)) for kind, name, summary in counts.parts]
    return _total_parts(family, parts) if any(summary.omitted for _, _, summary in parts) else counts


def _add_omitted(state: SimulationState, summary: WorkloadSummary) -> WorkloadSummary:
    """Return the summary of a controller without pods, with those that the input omits."""
    if (omitted := count_omitted_pods(state, summary.key)) is None:
        return summary
    return replace(summary, omitted=omitted.total, omitted_kind=omitted.kind, ready=omitted.ready, lacking=frozenset())


def _count_family(state: SimulationState, lost: Collection[str], family: Family) -> _FamilyCounts:
    parts = [
        (kind, name, _count_controller(state, key, family.key, pods, lost))
        for key, (kind, name, pods) in _group_by_controller(state, family).items()
    ]
    return _total_parts(family, parts)


def _total_parts(family: Family, parts: list[tuple[str, str, WorkloadSummary]]) -> _FamilyCounts:
    if len(parts) == 1 and parts[0][2].key == family.key:
        total = parts[0][2]
    else:
        total = _add_up(family, [summary for _, _, summary in parts])
    total.members = family.members
    return _FamilyCounts(total, [part for part in parts if part[2].pods or part[2].desired])


def _group_by_controller(state: SimulationState, family: Family) -> dict[ObjectKey, tuple[str, str, list[Pod]]]:
    groups: dict[ObjectKey, tuple[str, str, list[Pod]]] = {}
    if all(link[0] in MANAGED for link in family.links) and family.key in family.members:
        kind, namespace, name = next(iter(family.members))
        return {family.key: (kind, f"{namespace}/{name}", family.pods)}
    for key in family.members:
        if key[0] in MANAGED:
            groups.setdefault(find_controller(state, key), (key[0], f"{key[1]}/{key[2]}", []))
    controllers = ControllerFinder(state)
    for pod in family.pods:
        groups.setdefault(controllers.find(pod), ("Pod", pod.key, []))[2].append(pod)
    return groups


def _add_up(family: Family, parts: list[WorkloadSummary]) -> WorkloadSummary:
    """Return the sum of an owner's controllers. Beside other workloads, a failed Job is no lack of replicas."""
    total = WorkloadSummary(family.key, pods=list(filter(is_active, family.pods)))
    has_only_jobs = all(part.key[0] == "Job" for part in parts if part.desired)
    for part in parts:
        total.is_stuck |= part.health is not Health.WHOLE
        total.is_failing |= part.is_failing
        if part.failed and not has_only_jobs:
            continue
        total.desired += part.desired
        total.ready += part.ready
        total.scheduled += part.scheduled
        total.unready += part.unready
        total.on_lost_nodes += part.on_lost_nodes
        total.suspended += part.suspended
        total.failed += part.failed
        total.omitted += part.omitted
        total.omitted_kind = total.omitted_kind or part.omitted_kind
        total.stranded = [*total.stranded, *part.stranded]
        total.lacking |= part.lacking
        total.is_desired_known &= part.is_desired_known or not part.desired
    total.is_node_bound = bool(parts) and all(part.is_node_bound for part in parts)
    return total


def summarize_workload(state: SimulationState, key: ObjectKey) -> WorkloadSummary:
    """Summarize one workload that has a controller here. With controllers on, only what it owns is read."""
    owners, keys = owners_of(state, key[1]), [key]
    members: dict[ObjectKey, KubernetesObject] = {}
    pods = []
    for member in keys:
        value = state.cluster.get(*member)
        if isinstance(value, Pod):
            pods.append(value)
        elif value is not None and member[0] in MANAGED and member not in members:
            members[member] = value
            keys.extend(owners.of(member))
    if not members and not pods:
        return WorkloadSummary(key, owner=find_top_owner(state, key))
    summary = count_replicas(state, key, pods)
    summary.members = members
    return summary


def count_all_replicas(state: SimulationState) -> dict[ObjectKey, WorkloadSummary]:
    """Summarize every controller that has pods or wants some.

    An operator's workloads stay apart, so that spare replicas of one cannot hide the loss of another.
    Do not modify the summaries, which related states share.
    """
    return _recall_summaries(state, _summarize_controllers)


def _summarize_controllers(state: SimulationState, families: Iterable[Family]) -> dict[ObjectKey, WorkloadSummary]:
    by_first: defaultdict[str, dict[str, WorkloadSummary]] = defaultdict(dict)
    for counts in _recall_counts(state, families):
        for kind, key, summary in counts.parts:
            by_first[kind][key] = summary
    firsts = ((by_first[kind], state.cluster.objects[kind]) for kind in (*MANAGED, "Pod") if kind in by_first)
    summaries = [by_key[key] for by_key, objects in firsts for key in select_in_order(objects, by_key)]
    return {summary.key: summary for summary in summaries}


def count_replicas(
    state: SimulationState,
    key: ObjectKey,
    pods: list[Pod],
    *,
    before: WorkloadSummary | None = None,
    rejected: Collection[str] = (),
) -> WorkloadSummary:
    """Summarize a controller that has these pods, active or not.

    If the state does not give its desired count, `before` does. `rejected` names pods that cannot start on their node.
    """
    owner = before.owner if before else find_top_owner(state, key)
    summary = _count_controller(state, key, owner, pods, list_lost_nodes(state), before, rejected)
    return summary if pods else _add_omitted(state, summary)


def _count_controller(
    state: SimulationState,
    key: ObjectKey,
    owner: ObjectKey,
    pods: list[Pod],
    lost: Collection[str],
    before: WorkloadSummary | None = None,
    rejected: Collection[str] = (),
) -> WorkloadSummary:
    summary = WorkloadSummary(key, pods=list(filter(is_active, pods)), owner=owner)
    if lost:
        summary.stranded = [pod for pod in pods if pod.spec.node_name in lost and is_stranded(state, pod)]
    placed = [pod for pod in summary.pods if pod.spec.node_name]
    if rejected or summary.stranded:
        stranded = {pod.key for pod in summary.stranded}
        placed = [pod for pod in placed if pod.key not in rejected and pod.key not in stranded]
    ready = [pod for pod in placed if is_ready(state, pod)]
    summary.scheduled = len(placed)
    summary.ready = len(ready)
    summary.unready = len(placed) - len(ready)
    summary.is_node_bound = _is_node_bound(key, pods or (before.pods if before else []))
    if summary.is_node_bound:
        _count_daemon_nodes(state, summary, placed, ready, lost, before)
    else:
        _fill_desired(state, summary, pods, before)
    has_waiting_pods = len(placed) < len(summary.pods) and len(summary.pending) > len(summary.reserved)
    summary.is_failing = bool(find_failing(state, key))
    if key[0] == "UnitedDeployment" and find_reconcile_error(state, key):
        parts = (state.cluster.get(*part) for part in owners_of(state, key[1]).of(key))
        summary.is_failing = True
        summary.frozen = sum(part.spec.replicas or 0 for part in parts if isinstance(part, Workload))
    summary.is_stuck = bool(summary.unready or has_waiting_pods or summary.is_failing)
    return summary


def _is_node_bound(key: ObjectKey, pods: list[Pod]) -> bool:
    if key[0] == "Pod":
        return bool(pods) and is_node_bound(pods[0])
    return api_kind(key[0]) == "DaemonSet"


def _fill_desired(
    state: SimulationState, summary: WorkloadSummary, pods: list[Pod], before: WorkloadSummary | None
) -> None:
    key = summary.key
    workload = state.cluster.get(*key) if key[0] in MANAGED else None
    held = len(summary.pods) + sum(pod.is_terminating for pod in summary.stranded)
    if workload is not None:
        if key[0] == "Job" and isinstance(workload, Workload):
            summary.failed = count_failed_pods(state, key, workload)
        summary.desired = summary.failed or count_share(state, key, workload)
        if isinstance(workload, Workload) and workload.spec.suspend and not summary.failed:
            summary.suspended = summary.desired
    elif (wanted := count_operated_pods(state, key, pods, held)) is not None:
        summary.desired = wanted
    elif before is not None:
        summary.desired = before.desired
        summary.is_desired_known = before.is_desired_known
    elif key[0] == "Pod":
        summary.desired = len(summary.pods)
    else:
        summary.desired = held
        summary.is_desired_known = False


def _count_daemon_nodes(
    state: SimulationState,
    summary: WorkloadSummary,
    placed: list[Pod],
    ready: list[Pod],
    lost: Collection[str],
    before: WorkloadSummary | None,
) -> None:
    """Count as the DaemonSet controller does: the nodes that should run a pod, and those of them with a ready one."""
    key, nodes = summary.key, state.cluster.objects.get("Node", {})
    workload = state.cluster.get(*key) if key[0] in MANAGED else None
    eligible = list_daemon_nodes(state, key, workload)
    targets = _list_target_nodes([*summary.pods, *summary.stranded])
    if eligible is None and before is not None:
        targets |= _list_target_nodes(before.pods) & nodes.keys()
    running = {pod.spec.node_name for pod in placed if pod.spec.node_name}
    wanted = targets if eligible is None else {*eligible, *(running - nodes.keys())}
    reported = read_status_count(status_of(workload), "desiredNumberScheduled") if workload else 0
    tainted = targets.intersection(nodes).difference(wanted, state.node_timers.down_seqs)
    if tainted and reported == len(wanted) + len(tainted):  # the controller has not counted since the taints came
        wanted |= tainted
    summary.desired = len(wanted)
    summary.ready = len(wanted & {pod.spec.node_name for pod in ready})
    summary.on_lost_nodes = len(wanted.intersection(lost) - running)
    summary.is_desired_known = key[0] == "Pod" or eligible is not None
    is_controlled = eligible is not None and key not in state.ignored_workloads
    expected = targets | wanted if is_controlled else targets
    summary.lacking = frozenset(name for name in expected - running if name in nodes and name not in lost)
    if workload is None or (is_controlled and state.settings.controllers):
        return
    if reported and (eligible is None or not nodes):
        summary.desired, summary.is_desired_known = reported, True
    elif reported and summary.ready + summary.on_lost_nodes <= reported:  # admission may add a node selector
        summary.desired = min(reported, summary.desired)


def _list_target_nodes(pods: Iterable[Pod]) -> set[str]:
    return {pod.spec.node_name or get_target_node(msgspec.to_builtins(pod.spec)) for pod in pods}


def find_failing(state: SimulationState, key: ObjectKey) -> dict[ObjectKey, KubernetesObject]:
    """Return the workloads at or below `key` whose last reconcile failed, as when admission refuses a pod."""
    members = (
        member for member in state.work.failures if key[1] in ("", member[1]) and key in list_owners(state, member)
    )
    return {member: workload for member in members if (workload := state.cluster.get(*member))}


def is_controllable(family: Family) -> bool:
    """Return whether a simulated controller can create the workload's pods, and would recognize those that exist."""
    if not WorkloadSummary(family.key, family.members).has_template:
        return False
    owners = filter(None, map(controller_of, filter(is_active, family.pods)))
    return all(owner in family.members and get_kind(owner[0]).owns_pods for owner in owners)


@dataclass(frozen=True)
class Obstacle:
    """Why a controller creates no pods. `detail` is `message` without the name of the rejected object.

    `clause` is the part before the colon, if it quotes a cause.
    """

    code: (
        RejectionCode
        | Literal["suspended", "paused", "ordered", "too-large", "stranded", "invalid", "failing", "rejected"]
    )
    message: str
    detail: str = ""
    clause: str = ""

    @classmethod
    def from_error(cls, error: Invalid) -> Self:
        if isinstance(error, Denied):
            return cls(error.code, str(error), error.describe_for_owner(), error.clause)
        detail = error.detail if isinstance(error, Rejected) else ""
        clause, colon, _ = (detail or str(error)).partition(": ")  # the API server's words
        return cls(get_rejection_code(error), str(error), detail, colon and clause)

    @property
    def cause(self) -> str:
        return self.detail or self.message


def explain_missing_pods(state: SimulationState, summary: WorkloadSummary) -> str:
    """Return why a workload has fewer pods than it should, or "" if Podium finds no reason."""
    return obstacle.message if (obstacle := find_obstacle(state, summary)) else ""


def find_obstacle(state: SimulationState, summary: WorkloadSummary) -> Obstacle | None:
    """Find Podium's reason why a workload has fewer pods than it should."""
    if summary.unreplaced and (cause := explain_unreplaced(state, summary.unreplaced[0])):
        return Obstacle("stranded", cause.removesuffix("."))
    if failure := find_reconcile_error(state, summary.key):
        return Obstacle("failing", failure.describe(), clause=failure.clause)
    if error := find_webhook_error(summary):
        return Obstacle("invalid", f"OpenKruise would reject it: {error}", clause="OpenKruise would reject it")
    workloads = {key: one for key, one in summary.members.items() if isinstance(one, Workload) and not one.is_finished}
    controllers = {key: one for key, one in workloads.items() if get_kind(key[0]).owns_pods and one.spec.replicas != 0}
    for key, workload in (controllers or workloads).items():
        if workload.spec.suspend or workload.spec.paused:
            code: Literal["suspended", "paused"] = "suspended" if workload.spec.suspend else "paused"
            return Obstacle(code, f"{key[0]} {key[2]} is {code}")
        is_ordered = key[0].endswith("StatefulSet") and workload.spec.pod_management_policy != "Parallel"
        own = (pod for pod in summary.pods if get_subset_name(workload) in ("", get_subset_name(pod)))
        if is_ordered and (pod := next((one for one in own if not is_ready(state, one)), None)):
            return Obstacle("ordered", f"the StatefulSet creates pods in order, and {pod.name} is not ready")
        if summary.missing and workload.spec.template and (error := _try_admission(state, key, workload)):
            return Obstacle.from_error(error)
    for key in summary.members:
        if key in state.work.failures and (obstacle := _find_kubelet_obstacle(state, key)):
            return obstacle
        if key in state.work.failures and (denial := find_denial(state, key)):
            return Obstacle.from_error(denial)
    if summary.is_too_large:
        needed = count(summary.missing + summary.omitted, "more pod")
        message = f"it needs {needed}, and Podium simulates at most {MAX_PODS:,}"
        return Obstacle("too-large", message)
    return None


def find_webhook_error(summary: WorkloadSummary) -> Invalid | None:
    """Return why OpenKruise would reject a UnitedDeployment, unless a cluster has made its subsets' workloads."""
    united = summary.members.get(summary.key) if summary.key[0] == "UnitedDeployment" else None
    if united is None or (is_from_server(united) and len(summary.members) > 1):
        return None
    return next(iter(find_errors("UnitedDeployment", msgspec.to_builtins(united))), None)


def _find_kubelet_obstacle(state: SimulationState, key: ObjectKey) -> Obstacle | None:
    """Return why the kubelet of the template's `nodeName` rejects the workload's next pod, if it does."""
    pod = build_sample_pod(state, key)
    if pod is None or not (rejection := find_rejection(state, pod, pod.node_name)):
        return None
    clause = f"the kubelet of {pod.node_name} rejects its pods"
    return Obstacle("rejected", f"{clause}: {rejection.reason}", clause=clause)


def _try_admission(state: SimulationState, key: ObjectKey, workload: Workload) -> Invalid | None:
    names = (f"{key[2][:57]}-{number}" for number in itertools.count())
    name, policies = next(name for name in names if f"{key[1]}/{name}" not in state.pods), Policies(state)
    try:
        for claim in list_claim_templates(workload):
            prefix = (claim.get("metadata") or {}).get("name", "")
            admit_claim(state, policies, claim, name=f"{prefix}-{name}", namespace=key[1])
        template = workload.spec.template or {}
        if key[0] == "DaemonSet":
            template = pod_template(template, "any-node")
        if refusal := find_pod_refusal(state, key, workload, template, name):
            return refusal
        admit_pod(state, policies, build_pod(state, key, template, name, {}))
    except Invalid as error:
        return error
    return None


def build_sample_pod(state: SimulationState, key: ObjectKey) -> Pod | None:
    """Return the pod that a workload would create now, or None if it has no valid template."""
    workload = state.cluster.get(*key)
    if not isinstance(workload, Workload) or not workload.spec.template:
        return None
    manifest = build_pod(state, key, workload.spec.template, f"{key[2][:50].rstrip('-.')}-sample", {})
    try:
        return (
            None
            if validate("Pod", manifest)
            else cast(Pod, decode("Pod", admit("Pod", manifest, build_admission_context(state))))
        )
    except Invalid:
        return None


def report_workload(state: SimulationState, summary: WorkloadSummary) -> dict[str, Any]:
    """Return a workload's replica counts. `reported` is the cluster's reason for missing pods, `reason` ours."""
    report = {
        "kind": summary.key[0],
        "namespace": summary.key[1],
        "name": summary.key[2],
        "desired": summary.desired,
        "scheduled": summary.bound,
        "pending": len(summary.pending),
        "not_created": summary.missing,
        "reported": summary.reported_failure,
        "reason": explain_missing_pods(state, summary) if summary.missing or not summary.pods else "",
    }
    if summary.omitted:
        report |= {"omitted_kind": summary.omitted_kind, "ready": summary.ready}
    if note := describe_job_end(state, summary.key) or _describe_wait(state, summary):
        report["note"] = note
    elif not report["reason"] and (failure := find_reconcile_error(state, summary.key)):
        report["note"] = f"{capitalize(failure.describe())}."
    if updated := sum(UPDATED_ANNOTATION in pod.annotations for pod in summary.pods):
        report["updated_in_place"] = updated
    return report


def describe_job_end(state: SimulationState, key: ObjectKey, *, only_failure: bool = False) -> str:
    """Return a sentence if the workload is a Job that has failed or completed, or else ""."""
    job = state.cluster.get(*key)
    if key[0] != "Job" or not isinstance(job, Workload):
        return ""
    if failure := job.find_condition("Failed", "FailureTarget"):
        return f"The Job has failed ({failure.get('reason') or 'no reason given'})."
    return "The Job has completed." if has_completed(job) and not only_failure else ""


def has_completed(job: Workload) -> bool:
    """Return whether a Job has succeeded. Its status may count the pods without having a condition."""
    if job.find_condition("Failed", "FailureTarget"):
        return False
    succeeded = read_field((job.status or {}).get("succeeded"), int, 0)
    return job.is_finished or succeeded >= (job.spec.completions or job.spec.parallelism or 1)


def _describe_wait(state: SimulationState, summary: WorkloadSummary) -> str:
    if not summary.missing:
        return ""
    stopping = filter(is_stopping, cast(list[Pod], state.list_namespace("Pod", summary.key[1])))
    names = [pod.name for pod in stopping if controller_of(pod) in summary.members]
    return f"Still Terminating, and not replaced yet: {list_some(names)}." if names else ""


def report_workloads(state: SimulationState, expanded: Collection[ObjectKey]) -> list[dict[str, Any]]:
    """Report the expanded workloads, and those whose pods were not all created or are not in the input."""
    if not any(state.objects(kind) for kind in WORKLOAD_KINDS):
        return []
    reports = (
        (report_workload(state, one), key in expanded or one.omitted or (one.missing and one.has_template))
        for key, one in summarize_workloads(state).items()
        if one.members
    )
    wanted = [report for report, is_wanted in reports if is_wanted or report["reason"]]
    if expanded and has_described([*state.objects("Node"), *(pod for pod in state.pods.values() if pod.node_name)]):
        for report in wanted:
            if (report["kind"], report["namespace"], report["name"]) in expanded:
                report |= {"unknown": report["scheduled"], "scheduled": 0}
    return wanted
