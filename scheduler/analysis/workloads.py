"""Top-level workloads: their pods, how many they should have, and why some were never created."""

import itertools
from collections import Counter, defaultdict
from collections.abc import Callable, Collection, Container, Hashable, Iterable
from dataclasses import dataclass, field
from functools import partial
from typing import Any, Literal, Self, TypeVar, cast

import msgspec

from scheduler.engine.admission.admission import admit
from scheduler.engine.admission.rejections import Denied, Rejected, RejectionCode, get_rejection_code
from scheduler.engine.cluster.incremental import select_in_order
from scheduler.engine.controllers.creation import (
    MAX_PODS,
    admit_claim,
    admit_pod,
    build_admission_context,
    build_pod,
    list_claim_templates,
    spec_of,
)
from scheduler.engine.controllers.daemons import list_eligible_nodes, select_eligible_nodes
from scheduler.engine.controllers.pod_views import REVISION_HASH
from scheduler.engine.controllers.writing import read_status_count, status_of
from scheduler.engine.errors import Invalid
from scheduler.engine.explain.unknown import has_described
from scheduler.engine.formatting import count, list_some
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
from scheduler.engine.state.families import Family, find_pod_owners, find_starting_owners, get_families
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
from scheduler.engine.workloads.in_place import UPDATED_ANNOTATION
from scheduler.engine.workloads.job import count_wanted_pods

SERVING_KINDS = ("Deployment", "StatefulSet", "AdvancedStatefulSet", "CloneSet", "UnitedDeployment")
"""The kinds that users scale to run a service."""
_FAILURE_CONDITIONS = "ReplicaFailure", "FailedScale"
_NO_KEY = ("", "", "")
_T = TypeVar("_T")


@dataclass
class WorkloadSummary:
    """The pods and replica counts of `key`, which is a top-level owner or one of the controllers below it.

    `owner`: the top-level owner, by which users know the workload. It defaults to `key`.
    `members`: `key` and the workloads that it owns, as far as the state has them. `pods`: the active ones.
    `scheduled` and `ready` count pods on working nodes. `lacking`: for DaemonSets and static pods, the nodes that
    should have a pod and do not; only `count_replicas` fills it and `is_node_bound`.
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

    def __post_init__(self) -> None:
        if self.owner == _NO_KEY:
            self.owner = self.key

    @property
    def title(self) -> str:
        return f"{self.owner[0]} {'/'.join(filter(None, self.owner[1:]))}"

    @property
    def namespaces(self) -> set[str]:
        """The namespaces of its workloads and pods. Only a cluster-scoped owner can have several."""
        return {self.key[1]} if self.key[1] else set(map(namespace_of, (*self.members.values(), *self.pods)))

    @property
    def pending(self) -> list[Pod]:
        return [pod for pod in self.pods if not pod.node_name]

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
        return max(self.desired - len(self.pods), 0)

    @property
    def is_too_large(self) -> bool:
        """Whether the workload lacks more pods than simulated controllers will create."""
        return self.missing > MAX_PODS

    @property
    def has_template(self) -> bool:
        return all(one.spec.template for one in self.members.values() if isinstance(one, Workload))

    @property
    def reported_failure(self) -> str:
        """The real controller's message about pods that it could not create."""
        for one in self.members.values():
            if isinstance(one, Workload) and (condition := one.find_condition(*_FAILURE_CONDITIONS)):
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


def list_pending_pods(state: SimulationState) -> list[Pod]:
    """Return the pods that wait for a node. A Terminating one does not."""
    return list(filter(is_active, state.cluster.select("Pod", is_unassigned)))


def summarize_workloads(state: SimulationState, namespace: str = "") -> dict[ObjectKey, WorkloadSummary]:
    """Group workloads and pods, or those of `namespace`, by top-level owner. A bare pod is its own workload.

    Do not modify the summaries, which related states share.
    """
    families: Iterable[Family] = get_families(state).by_owner.values()
    if namespace:
        related = (family for family in families if family.key[1] in ("", namespace))
        families = [family if family.key[1] else _select_namespace(family, namespace) for family in related]
    summaries = _recall_counts(state, families, _summarize_family, find_starting_owners(state), "summary")
    return {summary.key: summary for summary in summaries if summary.members or summary.pods}


def _select_namespace(family: Family, namespace: str) -> Family:
    part = Family(family.key)
    part.members = {key: member for key, member in family.members.items() if key[1] == namespace}
    part.pods = [pod for pod in family.pods if namespace_of(pod) == namespace]
    return part


def _recall_counts(
    state: SimulationState,
    families: Iterable[Family],
    compute: Callable[[SimulationState, Family], _T],
    uncached: Container[ObjectKey],
    name: Hashable,
) -> list[_T]:
    """Return the result for each family. It is reused unless its owner is in `uncached`, or nodes change its count."""
    nodes = state.cluster.get_version("Node"), state.ignored_workloads
    bound = partial(compute, state)
    return [
        bound(family) if family.key in uncached else family.recall(bound, nodes if family.is_node_bound else None, name)
        for family in families
    ]


def _summarize_family(state: SimulationState, family: Family) -> WorkloadSummary:
    members = family.members
    summary = WorkloadSummary(family.key, members, list(filter(is_active, family.pods)))
    _count_running(state, summary)
    tops = [(key[0], member) for key, member in members.items() if controller_of(member) not in members]
    summary.desired = sum(count_desired(state, *top) for top in tops) if tops else len(summary.pods)
    return summary


def summarize_workload(state: SimulationState, key: ObjectKey) -> WorkloadSummary:
    """Summarize one workload that has a controller here. With controllers on, only what it owns is read."""
    summary, owners, keys = WorkloadSummary(key, owner=find_top_owner(state, key)), owners_of(state, key[1]), [key]
    for member in keys:
        found = state.cluster.get(*member)
        if isinstance(found, Pod) and is_active(found):
            summary.pods.append(found)
        elif found is not None and member[0] in MANAGED and member not in summary.members:
            summary.members[member] = found
            keys.extend(owners.of(member))
    _count_running(state, summary)
    summary.desired = count_desired(state, key[0], summary.members[key]) if summary.members else 0
    return summary


def count_all_replicas(state: SimulationState, lost: Collection[str] = ()) -> dict[ObjectKey, WorkloadSummary]:
    """Summarize every controller that has pods or wants some. Pods on the `lost` nodes do not run.

    An operator's workloads stay apart, so that spare replicas of one cannot hide the loss of another.
    Do not modify the summaries, which related states share.
    """
    on_lost_nodes = (info.pod for node in lost for info in state.cluster.pods_on(node))
    uncached = find_starting_owners(state) | find_pod_owners(state, on_lost_nodes)
    families = get_families(state).by_owner.values()
    if lost:  # they also count for a DaemonSet that has no pod there
        uncached.update(family.key for family in families if family.is_node_bound)
    by_first: defaultdict[str, dict[str, WorkloadSummary]] = defaultdict(dict)
    for counts in _recall_counts(state, families, partial(_count_family, lost=lost), uncached, "counts"):
        for kind, key, summary in counts:
            by_first[kind][key] = summary
    firsts = ((by_first[kind], state.cluster.objects[kind]) for kind in (*MANAGED, "Pod") if kind in by_first)
    summaries = [by_key[key] for by_key, objects in firsts for key in select_in_order(objects, by_key)]
    return {summary.key: summary for summary in summaries}


def _count_family(
    state: SimulationState, family: Family, lost: Collection[str]
) -> list[tuple[str, str, WorkloadSummary]]:
    """Summarize a family's controllers, each with the kind and `namespace/name` of its first workload or else pod."""
    groups: dict[ObjectKey, tuple[str, str, list[Pod]]] = {}
    for key in family.members:
        if key[0] in MANAGED:
            groups.setdefault(find_controller(state, key), (key[0], f"{key[1]}/{key[2]}", []))
    controllers = ControllerFinder(state)
    for pod in filter(is_active, family.pods):
        if (key := controllers.find(pod)) not in groups:
            groups[key] = "Pod", pod.key, []
        groups[key][2].append(pod)
    counts = ((kind, name, count_replicas(state, key, pods, lost=lost)) for key, (kind, name, pods) in groups.items())
    return [(kind, name, summary) for kind, name, summary in counts if summary.pods or summary.desired]


def count_replicas(
    state: SimulationState,
    key: ObjectKey,
    pods: list[Pod],
    *,
    before: WorkloadSummary | None = None,
    lost: Collection[str] = (),
    rejected: Collection[str] = (),
) -> WorkloadSummary:
    """Summarize a controller that has these pods. If it is not in the state, take its desired count from `before`.

    `lost` names nodes whose pods do not run. `rejected` names pods that have a node but cannot start there.
    """
    owner = before.owner if before else find_top_owner(state, key)
    found = WorkloadSummary(key, pods=pods, desired=len(pods), owner=owner)
    placed = _count_running(state, found, lost, rejected)
    workload = state.cluster.get(*key) if key[0] in MANAGED else None
    found.is_node_bound = api_kind(key[0]) == "DaemonSet" or any(
        is_node_bound(group[0]) for group in (pods, before.pods if before else ()) if group and key[0] == "Pod"
    )
    if found.is_node_bound:
        nodes = _list_target_nodes(pods)
        if isinstance(workload, Workload) and workload.spec.template and key not in state.ignored_workloads:
            nodes.update(_list_eligible(state, key, workload))
        elif before is not None:
            nodes |= _list_target_nodes(before.pods)
        nodes = {name for name in nodes if name not in lost and state.cluster.get("Node", "", name)}
        found.desired, found.lacking = len(nodes), frozenset(nodes - {pod.node_name for pod in placed})
    elif workload is not None:
        is_suspended = isinstance(workload, Workload) and workload.spec.suspend
        found.desired = 0 if is_suspended else count_desired(state, key[0], workload)
    elif before is not None:
        found.desired = before.desired
    return found


def _count_running(
    state: SimulationState, summary: WorkloadSummary, lost: Collection[str] = (), rejected: Collection[str] = ()
) -> list[Pod]:
    """Fill in `scheduled` and `ready`, and return the scheduled pods."""
    placed = [pod for pod in summary.pods if (node := pod.spec.node_name) and node not in lost]
    placed = [pod for pod in placed if pod.key not in rejected] if rejected else placed
    summary.scheduled, summary.ready = len(placed), sum([is_ready(state, pod) for pod in placed])
    return placed


def _list_target_nodes(pods: Iterable[Pod]) -> set[str]:
    return {pod.node_name or get_target_node(msgspec.to_builtins(pod.spec)) for pod in pods}


def _list_eligible(state: SimulationState, key: ObjectKey, workload: Workload) -> list[str]:
    try:
        return list_eligible_nodes(state, key, workload.spec.template or {})
    except Invalid:
        return []


def count_desired(state: SimulationState, kind: str, workload: KubernetesObject) -> int:
    if isinstance(workload, AnyWorkload) and get_kind(kind).scales and workload.replicas is not None:
        return workload.replicas
    spec, status = read_field(spec_of(workload), dict[str, Any], {}), status_of(workload)
    if kind == "CronJob" or (isinstance(workload, Workload) and workload.is_finished):
        return 0
    if kind == "Job":
        return count_wanted_pods(spec, read_status_count(status, "active"), read_status_count(status, "succeeded"))
    if kind != "DaemonSet":
        return read_field(spec.get("replicas"), int, read_status_count(status, "replicas") or 1)
    if read_status_count(status, "desiredNumberScheduled") or not spec.get("template"):
        return read_status_count(status, "desiredNumberScheduled")
    try:
        return len(select_eligible_nodes(state, spec["template"]))
    except Invalid:
        return 1


@dataclass(frozen=True)
class Obstacle:
    """Why a controller creates no pods. `detail` is `message` without the name of the rejected object."""

    code: RejectionCode | Literal["suspended", "paused", "ordered", "too-large"]
    message: str
    detail: str = ""

    @classmethod
    def from_error(cls, error: Invalid) -> Self:
        if isinstance(error, Denied):
            return cls(error.code, str(error), error.describe_for_owner())
        return cls(get_rejection_code(error), str(error), error.detail if isinstance(error, Rejected) else "")

    @property
    def cause(self) -> str:
        return self.detail or self.message


def explain_missing_pods(state: SimulationState, summary: WorkloadSummary) -> str:
    """Return why a workload has fewer pods than it should, or "" if Podium finds no reason."""
    return obstacle.message if (obstacle := find_obstacle(state, summary)) else ""


def find_obstacle(state: SimulationState, summary: WorkloadSummary) -> Obstacle | None:
    """Find Podium's reason why a workload has fewer pods than it should."""
    workloads = {key: one for key, one in summary.members.items() if isinstance(one, Workload) and not one.is_finished}
    makers = {key: one for key, one in workloads.items() if get_kind(key[0]).owns_pods and one.spec.replicas != 0}
    for key, workload in (makers or workloads).items():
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
        if key in state.work.failures and (denial := find_denial(state, key)):
            return Obstacle.from_error(denial)
    if summary.is_too_large:
        message = f"it needs {count(summary.missing, 'more pod')}, and Podium simulates at most {MAX_PODS:,}"
        return Obstacle("too-large", message)
    return None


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
        admit_pod(state, policies, build_pod(state, key, template, name, {}))
    except Invalid as error:
        return error
    return None


def has_current_template(key: ObjectKey, workload: Workload, pod: Pod) -> bool:
    """Return whether the pod was created from the workload's current template, which always holds for a ReplicaSet."""
    status = status_of(workload)
    if key[0] == "DaemonSet":
        updated, desired = (read_status_count(status, f"{name}NumberScheduled") for name in ("updated", "desired"))
        return updated >= desired
    revision = str(status.get("updateRevision") or "")
    return not revision or revision.endswith(pod.labels.get(REVISION_HASH, revision))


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
        "scheduled": summary.scheduled,
        "pending": len(summary.pending),
        "not_created": summary.missing,
        "reported": summary.reported_failure,
        "reason": explain_missing_pods(state, summary) if summary.missing or not summary.pods else "",
    }
    if note := describe_job_end(state, summary.key) or _describe_wait(state, summary):
        report["note"] = note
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
    succeeded = read_field((job.status or {}).get("succeeded"), int, 0)
    is_complete = job.is_finished or succeeded >= (job.spec.completions or job.spec.parallelism or 1)
    return "The Job has completed." if is_complete and not only_failure else ""


def _describe_wait(state: SimulationState, summary: WorkloadSummary) -> str:
    if not summary.missing:
        return ""
    stopping = filter(is_stopping, cast(list[Pod], state.list_namespace("Pod", summary.key[1])))
    names = [pod.name for pod in stopping if controller_of(pod) in summary.members]
    return f"Still Terminating, and not replaced yet: {list_some(names)}." if names else ""


def report_workloads(state: SimulationState, expanded: Collection[ObjectKey]) -> list[dict[str, Any]]:
    """Report the expanded workloads, and those whose pods were not all created."""
    if not any(state.objects(kind) for kind in WORKLOAD_KINDS):
        return []
    reports = (
        (report_workload(state, one), key in expanded or (one.missing and one.has_template))
        for key, one in summarize_workloads(state).items()
        if one.members
    )
    wanted = [report for report, is_wanted in reports if is_wanted or report["reason"]]
    if expanded and has_described([*state.objects("Node"), *(pod for pod in state.pods.values() if pod.node_name)]):
        for report in wanted:
            if (report["kind"], report["namespace"], report["name"]) in expanded:
                report |= {"unknown": report["scheduled"], "scheduled": 0}
    return wanted
