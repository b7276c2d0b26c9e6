"""Judges whether a managed provider might add a node for a pod that gets none from a simulated autoscaler."""

from collections import defaultdict
from collections.abc import Iterator
from functools import cached_property
from typing import cast

from msgspec.structs import replace

from scheduler.analysis.autoscaling.detection import detect_autoscalers
from scheduler.analysis.autoscaling.outlook import NODE_GROUP
from scheduler.analysis.caveats import Caveat, instruct
from scheduler.analysis.evidence import is_from_cluster
from scheduler.engine.autoscalers.cluster_autoscaler.doubts import is_beyond_help
from scheduler.engine.autoscalers.cluster_autoscaler.flags import EXPENDABLE_BELOW
from scheduler.engine.autoscalers.cluster_autoscaler.node_groups import NodeGroup, find_node_groups
from scheduler.engine.autoscalers.cluster_autoscaler.packing import Packing, Sandbox
from scheduler.engine.autoscalers.cluster_autoscaler.templates import list_templates
from scheduler.engine.autoscalers.karpenter.labels import is_well_known
from scheduler.engine.autoscalers.karpenter.ports import list_ports
from scheduler.engine.autoscalers.presence import is_unavailable
from scheduler.engine.cluster.pod_info import PodInfo
from scheduler.engine.framework import Code, Status
from scheduler.engine.objects import Node, Pod
from scheduler.engine.objects.base import namespace_of
from scheduler.engine.objects.pods import is_node_bound
from scheduler.engine.objects.pool_labels import PROVIDER_LABELS
from scheduler.engine.objects.providers import Provider, identify_provider
from scheduler.engine.state.objects import list_nodes
from scheduler.engine.state.state import SimulationState
from scheduler.engine.values.requests import is_extended_resource
from scheduler.engine.volumes.zones import get_zone

_TOPOLOGY_FILTERS = ("PodTopologySpread", "InterPodAffinity")
_REGION_ZONES = 3


class ProviderNodes:
    """The managed nodes of a state, which must not change while this is in use. False if there are none."""

    def __init__(self, state: SimulationState) -> None:
        self._state, self._nodes = state, defaultdict[Provider, list[Node]](list)
        for node in list_nodes(state) if state.settings.get_autoscaling().mode != "off" else ():
            if provider := identify_provider(node):
                self._nodes[provider].append(node)

    def __bool__(self) -> bool:
        return bool(self._nodes)

    def judge_made_node(self, pod: Pod) -> Caveat | None:
        """Return an unknown if a provider may make a node to suit the pod."""
        makers = [provider for provider in self._nodes if provider.makes_nodes]
        if not makers or is_node_bound(pod) or is_beyond_help(self._state, pod):
            return None
        for provider in makers:
            if provider.profile_label and self._may_match_profile(provider, pod):
                text = f"{provider.name} makes a node for it if a profile selects it, which the input does not show."
                return Caveat.unknown("provider-node", text)
            if not provider.profile_label and self._may_get_pool(provider, pod):
                text = f"{provider.name} may make a node for it, which is not simulated."
                return Caveat.unknown("provider-node", text)
        return None

    def judge_quiet_pool(self, pod: Pod) -> Caveat | None:
        """Return an assumption if nothing shows an autoscaler, but a new node of a managed pool would take the pod."""
        if not self or is_node_bound(pod) or pod.priority < EXPENDABLE_BELOW or self._shows_autoscaler:
            return None
        for group, status in self._try_groups(pod):
            if status.is_success:
                parts = f"If pool {group.name} autoscales, ", instruct("node_groups", f"{group.name}:MIN:MAX"), "."
                return Caveat.assumption("pool-may-autoscale", *parts, subject=(NODE_GROUP, "", group.key))
        return None

    @cached_property
    def _shows_autoscaler(self) -> bool:
        return bool(detect_autoscalers(self._state))

    @cached_property
    def _groups(self) -> list[NodeGroup]:
        """The managed groups, the largest first."""
        groups = (group for group in find_node_groups(self._state) if group.label in PROVIDER_LABELS)
        return sorted(groups, key=lambda group: -len(group.nodes))

    def _try_groups(self, pod: Pod) -> Iterator[tuple[NodeGroup, Status]]:
        """Yield the filters' answer for a new node of each group and zone that the pod selects."""
        sandbox, required = Sandbox(self._state, self._state.cluster), PodInfo(pod).shape.required_node_affinity
        for group in self._groups:
            for template in list_templates(self._state, group):
                if required.matches(template.node.name, template.node.labels):
                    packing = Packing(sandbox, template)
                    yield group, packing.check_node(pod, packing.nodes[0])

    def _may_match_profile(self, provider: Provider, pod: Pod) -> bool:
        """A profile selects pods by namespace as they are created. Its nodes have no host network and no devices."""
        info, nodes = PodInfo(pod), self._nodes[provider]
        needs_machine = pod.spec.host_network or list_ports(info.shape) or any(map(is_extended_resource, info.requests))
        is_selected = any(info.shape.required_node_affinity.labels.matches(node.labels) for node in nodes)
        if is_from_cluster(pod) or needs_machine or not is_selected:
            return False
        names, others = {node.name for node in nodes}, self._state.list_namespace("Pod", namespace_of(pod))
        return (
            provider.profile_label in pod.labels
            or len(nodes) == len(list_nodes(self._state))
            or any(cast(Pod, other).node_name in names for other in others)
        )

    def _may_get_pool(self, provider: Provider, pod: Pod) -> bool:
        """A new pool has any size, the provider's labels, and those that the pod both selects and tolerates."""
        selector, nodes = pod.spec.node_selector or {}, self._nodes[provider]
        names_pool = not selector.keys().isdisjoint(provider.pool_labels)
        if pod.priority < EXPENDABLE_BELOW or names_pool or is_unavailable(self._state, selector):
            return False
        tolerated = {toleration.key for toleration in pod.spec.tolerations or ()}
        for key in selector.keys() - tolerated - {key for node in nodes for key in node.labels}:
            if not (is_well_known(key) or key.startswith(provider.label_prefixes)):
                return False
        has_every_zone = len(set(map(get_zone, nodes))) >= _REGION_ZONES
        sizeless = replace(pod, spec=replace(pod.spec, containers=(), init_containers=None, resources=None))
        helps = (
            status.plugin not in _TOPOLOGY_FILTERS or (status.code is Code.UNSCHEDULABLE and not has_every_zone)
            for _, status in self._try_groups(sizeless)
        )
        return next(helps, True) or any(helps)  # it may select labels that no group has yet
