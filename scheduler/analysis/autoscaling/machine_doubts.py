"""Finds why a NodePool's new machines might not start, or might differ from the instance types that were simulated."""

from collections.abc import Iterator, Mapping, Sequence

from msgspec.json import encode

from scheduler.engine.autoscalers.karpenter.instance_types import find_catalog
from scheduler.engine.autoscalers.karpenter.labels import INSTANCE_TYPE
from scheduler.engine.autoscalers.karpenter.machines import list_machines
from scheduler.engine.autoscalers.karpenter.node_pools import get_node_class, list_claims, list_pools
from scheduler.engine.autoscalers.karpenter.provisioning import list_daemon_pods
from scheduler.engine.autoscalers.karpenter.resources import read_units
from scheduler.engine.cluster.pod_info import PodInfo
from scheduler.engine.formatting import count, join_words
from scheduler.engine.objects import Pod
from scheduler.engine.objects.base import Manifest, read_field
from scheduler.engine.objects.karpenter import POOL_LABEL, NodeClaim, NodeClaimSpec, NodeClass, NodePool, NodePoolSpec
from scheduler.engine.objects.providers import BY_NODE_CLASS
from scheduler.engine.state.listing import is_listed
from scheduler.engine.state.state import SimulationState
from scheduler.engine.values.requests import EPHEMERAL_STORAGE, PODS, is_extended_resource
from scheduler.engine.values.taints import HARD_EFFECTS, is_tolerated

_ARCH, _OS = "kubernetes.io/arch", "kubernetes.io/os"
_KUBELET_SIZES = ("podsPerCore", "kubeReserved", "systemReserved", "evictionHard")
_DISK_SIZES = ("blockDeviceMappings", "instanceStorePolicy", "ephemeralStorage", "osDiskSizeGB")
_WITHOUT_PLUGIN = ("vpc.amazonaws.com/pod-eni", "vpc.amazonaws.com/PrivateIPv4Address")
_DISCOVERED_LABELS = (b"feature.node.kubernetes.io/", b"nvidia.com/")
_DISCOVERERS = ("feature-discovery", "nfd-worker")


def doubt_machines(source: SimulationState, grown: SimulationState, pool: NodePool) -> list[str]:
    """Return the doubts about the NodeClaims that the pool has in `grown`, but not in the input `source`."""
    old = {claim.name for claim in list_claims(source)}
    claims = [
        claim for claim in list_claims(grown) if claim.labels.get(POOL_LABEL) == pool.name and claim.name not in old
    ]
    return list(dict.fromkeys(_Review(source, grown, pool).list_doubts(claims)))


class _Review:
    """Compares one pool with what the input's pools and their working nodes show."""

    def __init__(self, source: SimulationState, grown: SimulationState, pool: NodePool) -> None:
        self.source, self.grown, self.name = source, grown, pool.name
        self.template, self.node_class = _get_template(pool), get_node_class(grown, pool)
        self.spec = _read_spec(self.node_class)
        self.old_pools = {old.name: old for old in list_pools(source)}
        self.working = [found for found in list_machines(source.cluster.objects) if found.node and found.is_initialized]

    def list_doubts(self, claims: Sequence[NodeClaim]) -> Iterator[str]:
        yield from self._doubt_node_class()
        yield from self._doubt_startup_taints()
        requested = {
            (claim.labels.get(INSTANCE_TYPE, ""), name)
            for claim in claims
            for name, amount in read_units(claim.parsed.resources.requests).items()
            if amount
        }
        for type_name in sorted({type_name for type_name, _ in requested}):
            yield from self._doubt_size(type_name, needs_disk=(type_name, EPHEMERAL_STORAGE) in requested)
        for name in sorted({name for _, name in requested if is_extended_resource(name)}):
            yield from self._doubt_device(name, claims)
        for claim in claims:
            yield from self._doubt_image(claim)
            yield from self._doubt_pod_count(claim)

    @property
    def _class_title(self) -> str:
        return f"{self.template.node_class_ref.kind} {self.template.node_class_ref.name}"

    def _doubt_node_class(self) -> Iterator[str]:
        if self.node_class is None:
            known = {_get_template(old).node_class_ref for old in self.old_pools.values()}
            if known and self.template.node_class_ref not in known:
                yield f"NodePool {self.name} needs {self._class_title}, which is not in the input."
        elif self.node_class.metadata.deletion_timestamp is not None:
            yield f"{self._class_title} is being deleted, which stops NodePool {self.name}."
        elif (ready := self.node_class.get_condition("Ready")) and ready.status != "True":
            yield f"{self._class_title} is not ready yet, which stops NodePool {self.name}."

    def _doubt_startup_taints(self) -> Iterator[str]:
        """Doubt a startup taint that a change adds, unless the nodes of some pool show that it goes."""
        names = {self.name, *(machine.pool for machine in self.working)} & self.old_pools.keys()
        known = {taint.key for name in names for taint in _get_template(self.old_pools[name]).startup_taints}
        for taint in self.template.startup_taints:
            if taint.key not in known and taint.effect in HARD_EFFECTS:
                yield f"No node shows that anything removes the new startup taint {taint.key} of NodePool {self.name}."

    def _doubt_size(self, type_name: str, *, needs_disk: bool) -> Iterator[str]:
        """Doubt a type whose size comes from node classes with other settings than this pool's."""
        if self.node_class is None:
            return
        if find_catalog(self.grown):
            classes = self.source.objects(self.template.node_class_ref.kind)
            specs = [_read_spec(found) for found in classes if isinstance(found, NodeClass)]
        else:
            names = {found.pool for found in self.working if found.labels.get(INSTANCE_TYPE) == type_name}
            pools = (self.old_pools[name] for name in sorted(names & self.old_pools.keys()))
            specs = [_read_spec(get_node_class(self.source, old)) for old in pools]
        own = _select_sizes(self.spec, needs_disk)
        known = [_select_sizes(spec, needs_disk) for spec in specs or [{}]]
        if own not in known:
            fields = join_words([name for name in own if own[name] != known[0][name]])
            yield f"The size of {type_name} is known only for other values of {fields} than in {self._class_title}."

    def _doubt_device(self, resource: str, claims: Sequence[NodeClaim]) -> Iterator[str]:
        """Doubt that a new node advertises the resource. Karpenter launches it whether or not a plugin will run."""
        providers = [found for found in self.working if found.allocatable.get(resource)]
        managed = BY_NODE_CLASS.get(self.template.node_class_ref.group)
        is_built_in = (managed and managed.has_device_plugins) or self._has_image("bottlerocket")
        if resource in _WITHOUT_PLUGIN or is_built_in:
            return
        plugins = [pod for pod in list_daemon_pods(self.grown) if _is_device_plugin(pod)]
        needy = [claim for claim in claims if read_units(claim.parsed.resources.requests).get(resource)]
        if peer := next((found for found in providers if found.pool == self.name), None):
            if serving := [pod for pod in plugins if _selects_node(pod, peer.labels)]:
                yield from self._doubt_selectors(resource, serving, needy, peer.labels)
        elif plugins:
            taints = [taint for taint in self.template.taints if taint.effect in HARD_EFFECTS]
            if able := [pod for pod in plugins if all(is_tolerated(one, pod.spec.tolerations or ()) for one in taints)]:
                yield from self._doubt_selectors(resource, able, needy, {})
            else:
                yield f"No device plugin tolerates the taints of NodePool {self.name}, so it may lack {resource}."
        elif not (providers or _has_gpu_operator(self.grown)) and is_listed(self.source, "DaemonSet"):
            yield f"No node has {resource} and no DaemonSet is named like a device plugin, so new nodes may lack it."

    def _doubt_selectors(
        self, resource: str, plugins: Sequence[Pod], claims: Sequence[NodeClaim], later: Mapping[str, str]
    ) -> Iterator[str]:
        """Doubt a new node that none of the plugins selects. It is taken to get the `later` labels that it lacks."""
        if _discovers_features(self.grown) and any(map(_selects_features, plugins)):
            return
        for claim in claims:
            node = self.grown.cluster.get("Node", "", claim.parsed_status.node_name)
            labels = {**later, **claim.labels, **(node.labels if node else {})}
            if not any(_selects_node(pod, labels) for pod in plugins):
                yield (
                    f"No device plugin selects a new node of NodePool {self.name}, so it may lack {resource}. "
                    "Compare the pool's labels with the plugin's node selector."
                )

    def _doubt_image(self, claim: NodeClaim) -> Iterator[str]:
        if self.node_class is None or self.template.node_class_ref.kind != "EC2NodeClass":
            return
        images = read_field(read_field(self.node_class.status, Manifest, {}).get("amis"), list[Manifest], [])
        architectures = {
            value
            for image in images
            for found in read_field(image.get("requirements"), list[Manifest], [])
            if found.get("key") == _ARCH
            for value in read_field(found.get("values"), list[str], [])
        }
        if architectures and (architecture := claim.labels.get(_ARCH)) and architecture not in architectures:
            yield f"{self._class_title} reports no image for {architecture}."
        if claim.labels.get(_OS) == "windows" and not self._has_image("windows"):
            yield f"{self._class_title} has no Windows image."

    def _doubt_pod_count(self, claim: NodeClaim) -> Iterator[str]:
        most = read_field(_read_kubelet(self.spec).get("maxPods", self.spec.get("maxPods")), int, None)
        planned = read_units(claim.parsed.resources.requests).get(PODS, 0)
        placed = sum(1 for _ in self.grown.cluster.pods_on(claim.parsed_status.node_name))
        if most is not None and max(planned, placed) > most:
            yield f"{self._class_title} allows {count(most, 'pod')} on a node, but the simulated types take more."

    def _has_image(self, family: str) -> bool:
        terms = read_field(self.spec.get("amiSelectorTerms"), list[Manifest], [])
        names = (self.spec.get("amiFamily"), *(term.get("alias") for term in terms))
        return any(str(name).lower().startswith(family) for name in names)


def _get_template(pool: NodePool) -> NodeClaimSpec:
    return (pool.parsed or NodePoolSpec()).template.spec


def _read_spec(node_class: NodeClass | None) -> Manifest:
    return read_field(node_class and node_class.spec, Manifest, {})


def _read_kubelet(spec: Manifest) -> Manifest:
    return read_field(spec.get("kubelet"), Manifest, {})


def _select_sizes(spec: Manifest, with_disks: bool) -> Manifest:
    """Return the settings of a node class that change what its nodes can allocate, apart from maxPods."""
    sizes = {name: _read_kubelet(spec).get(name) or None for name in _KUBELET_SIZES}
    return sizes | {name: spec.get(name) or None for name in _DISK_SIZES if with_disks}


def _has_gpu_operator(state: SimulationState) -> bool:
    """NVIDIA's operator creates its device plugin only once a node has a GPU."""
    return any("gpu-operator" in found.name for found in state.objects("Deployment"))


def _discovers_features(state: SimulationState) -> bool:
    """Return whether something labels a node by its hardware once it has joined."""
    return _has_gpu_operator(state) or any(name in pod.name for pod in list_daemon_pods(state) for name in _DISCOVERERS)


def _selects_features(pod: Pod) -> bool:
    rules = encode((pod.spec.node_selector, pod.spec.affinity))
    return any(prefix in rules for prefix in _DISCOVERED_LABELS)


def _selects_node(pod: Pod, labels: Mapping[str, str]) -> bool:
    return PodInfo(pod).shape.required_node_affinity.matches("", labels)


def _is_device_plugin(pod: Pod) -> bool:
    names = (pod.name, *(container.image or "" for container in pod.spec.containers or ()))
    return any("device-plugin" in name for name in names)
