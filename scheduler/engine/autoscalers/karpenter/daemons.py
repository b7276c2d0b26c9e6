"""Which DaemonSets Karpenter expects on a node, and the resources and host ports that it sets aside for them."""

from collections.abc import Iterable, Mapping, Sequence
from functools import cached_property, reduce
from typing import Any, cast

from msgspec import ValidationError
from msgspec.structs import replace

from scheduler.engine.admission.pod_resources import default_requests
from scheduler.engine.autoscalers.karpenter.catalog import Catalog, TypeSet
from scheduler.engine.autoscalers.karpenter.machines import Machine
from scheduler.engine.autoscalers.karpenter.ports import list_ports
from scheduler.engine.autoscalers.karpenter.relaxation import SOFT_TOLERATION, list_untolerated, read_rules
from scheduler.engine.autoscalers.karpenter.requirements import Requirements, find_conflicts
from scheduler.engine.autoscalers.karpenter.resources import (
    Quantities,
    Units,
    add_quantities,
    add_units,
    count_requests,
    read_requests,
)
from scheduler.engine.clock import parse_time
from scheduler.engine.cluster.affinity_terms import NO_TERMS
from scheduler.engine.cluster.pod_info import PodInfo
from scheduler.engine.cluster.state import ClusterState
from scheduler.engine.errors import Invalid
from scheduler.engine.objects import Affinity, NodeAffinity, Pod, Taint, Toleration, Workload, decode
from scheduler.engine.objects.base import get_controller, namespace_of, read_field
from scheduler.engine.objects.nulls import copy_without_nulls
from scheduler.engine.objects.pods import is_active
from scheduler.engine.values.requests import pod_requests


def is_owned_by(pod: Pod, kind: str, api_version: str = "apps/v1") -> bool:
    """Return whether any owner is of this kind. OpenKruise's kinds of the same name do not count."""
    owners = pod.metadata.owner_references or ()
    return any(owner.kind == kind and owner.api_version in (api_version, "") for owner in owners)


def find_daemon_pods(cluster: ClusterState) -> list[Pod]:
    """Return one pod for each DaemonSet, in the order of their names: its newest, or else one made from its template.

    A DaemonSet that the input lacks is known from its pods, as long as one of them is active.
    """
    by_key, groups = cast(Mapping[str, Pod], cluster.objects.get("Pod", {})), cluster.group_keys("Pod", _get_daemon_set)
    owned = {key: [by_key[name] for name in names] for key, names in groups.items()}
    pods = {key: min(found, key=_rank_newest) for key, found in owned.items()}
    known = {key for key, found in owned.items() if any(map(is_active, found))}
    for daemon_set in cast(Iterable[Workload], cluster.objects.get("DaemonSet", {}).values()):
        key = namespace_of(daemon_set), daemon_set.name
        if (template := _read_template(daemon_set)) is not None:
            known.add(key)
            pods[key] = _restore_affinity(pods[key], template) if key in pods else template
    return [pods[key] for key in sorted(known)]


def _get_daemon_set(pod: Pod) -> tuple[str, str] | None:
    """Return the namespace and the name of the pod's DaemonSet, or None."""
    if (owner := get_controller(pod)) and owner.kind == "DaemonSet" and owner.api_version in ("apps/v1", ""):
        return namespace_of(pod), owner.name
    return None


def _rank_newest(pod: Pod) -> tuple[int, str]:
    return -(parse_time(pod.metadata.creation_timestamp) or 0), pod.metadata.name


def _read_template(daemon_set: Workload) -> Pod | None:
    spec = copy_without_nulls(read_field((daemon_set.spec.template or {}).get("spec"), dict[str, Any], {}))
    manifest = {"metadata": {"name": daemon_set.name, "namespace": namespace_of(daemon_set)}, "spec": spec}
    try:
        decode("Pod", manifest)  # checks the types that defaulting relies on
        default_requests(spec)
        pod = cast(Pod, decode("Pod", manifest))
        pod_requests(pod)
    except Invalid, ValidationError:
        return None
    return pod


def _restore_affinity(pod: Pod, template: Pod) -> Pod:
    """Give a daemon pod the required node affinity of its template, which its controller replaced by a node's name."""
    affinity = (template.spec.affinity or Affinity()).node_affinity
    if affinity is None or affinity.required is None:
        return pod
    return replace(pod, spec=replace(pod.spec, affinity=Affinity(NodeAffinity(affinity.required))))


class _Daemon:
    def __init__(self, pod: Pod) -> None:
        self.info = PodInfo(pod)
        rules = read_rules(self.info.shape, NO_TERMS)
        self.terms, self.tolerations = list(rules.node_terms), rules.tolerations
        self.requests = count_requests(self.info)

    def select_types(self, catalog: Catalog, types: TypeSet, pool: Requirements) -> TypeSet:
        """Return the types on which the pod could run.

        Karpenter goes through them in order, and a node affinity term that fails on one is lost for the whole round.
        """
        selected = 0
        while True:
            term = self.terms[0]
            matching = 0 if find_conflicts(pool, term, is_planned=True) else catalog.match(term)
            if len(self.terms) == 1 or not (failing := types & ~matching):
                return selected | types & matching
            before_first_failure = (failing & -failing) - 1
            selected |= types & before_first_failure
            types &= ~before_first_failure
            del self.terms[0]


class DaemonGroup:
    """The instance types of a pool that get the same DaemonSets, with their total requests and host ports."""

    def __init__(self, types: TypeSet, daemons: Sequence[_Daemon]) -> None:
        self.types, self._daemons = types, daemons
        self.order = ",".join(sorted(daemon.info.key for daemon in daemons))
        self.requests: Units = reduce(add_units, (daemon.requests for daemon in daemons), {})
        self.ports = [port for daemon in daemons for port in list_ports(daemon.info.shape)]

    @cached_property
    def quantities(self) -> Quantities:
        return add_quantities(read_requests(daemon.info.pod) for daemon in self._daemons)


class Daemons:
    """The DaemonSets of one round. Ask for the pools in the order of trying, and only then for existing nodes."""

    def __init__(self, pods: Iterable[Pod]) -> None:
        self._daemons = [_Daemon(pod) for pod in pods if not pod.spec.resource_claims]
        self._extra_tolerations: tuple[Toleration, ...] = ()

    def group_types(
        self, catalog: Catalog, types: TypeSet, pool: Requirements, taints: Sequence[Taint]
    ) -> list[DaemonGroup]:
        if not types:
            return []
        self._extra_tolerations = (SOFT_TOLERATION,)  # upstream adds it to the pods, so that nodes see it too
        parts: list[tuple[TypeSet, list[_Daemon]]] = [(types, [])]
        for daemon in self._list_tolerating(taints):
            selected = daemon.select_types(catalog, types, pool)
            halves = (((part & selected, [*found, daemon]), (part & ~selected, found)) for part, found in parts)
            parts = [half for pair in halves for half in pair if half[0]]
        return sorted((DaemonGroup(*part) for part in parts), key=lambda group: group.order)

    def sum_requests(self, machine: Machine) -> Units:
        """Return the requests of all DaemonSets that belong on an existing machine."""
        expected = (
            daemon.requests
            for daemon in self._list_tolerating(machine.taints)
            if not find_conflicts(machine.label_requirements, daemon.terms[0], is_planned=False)
        )
        return reduce(add_units, expected, {})

    def _list_tolerating(self, taints: Sequence[Taint]) -> list[_Daemon]:
        extra = self._extra_tolerations
        return [daemon for daemon in self._daemons if not list_untolerated(taints, daemon.tolerations + extra)]
