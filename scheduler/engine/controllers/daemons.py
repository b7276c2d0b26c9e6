"""Reconciles DaemonSets in a simulation: finds the eligible nodes and creates a pod for each."""

from collections.abc import Container, Sequence
from dataclasses import dataclass, field
from typing import Any

import msgspec

from scheduler.engine.controllers import revisions
from scheduler.engine.controllers.creation import make_pod, spec_of
from scheduler.engine.controllers.names import generate_name
from scheduler.engine.controllers.pod_views import owned_pods
from scheduler.engine.controllers.writing import apply_actions
from scheduler.engine.labels import RequiredNodeAffinity
from scheduler.engine.objects import Node, ObjectKey, Pod, Workload
from scheduler.engine.state.nodes import list_orphaned_pods
from scheduler.engine.state.objects import decode_manifest
from scheduler.engine.state.policies import Policies
from scheduler.engine.state.state import SimulationState
from scheduler.engine.state.termination import has_cut_off_pod
from scheduler.engine.values.taints import HARD_EFFECTS, first_untolerated
from scheduler.engine.workloads.actions import PodCreation
from scheduler.engine.workloads.daemon_set import plan_daemon_set
from scheduler.engine.workloads.daemon_template import pod_template
from scheduler.engine.workloads.pod_identity import REVISION_HASH, TEMPLATE_GENERATION, read_template_generation


def reconcile_daemon_set(state: SimulationState, key: ObjectKey, workload: Workload) -> int:
    """Reconcile a DaemonSet. Return the delay in µs until its next reconcile, or 0 if none is needed.

    Raises ReconcileFailed if a pod cannot be created.
    """
    template = workload.spec.template or {}
    updated = revisions.sync_updated_revision(state, key, workload, template)
    eligible = list_eligible_nodes(state, key, template)
    pods = owned_pods(state, key)
    used = {updated, *pods.revisions}
    ineligible = sorted({pod.meant_for for pod in pods}.difference(eligible))
    others = [state.cluster.get("Node", "", name) for name in ineligible]
    may_stay = eligible_nodes(template, [node for node in others if isinstance(node, Node)], effects=("NoExecute",))
    if not all(others):  # the pods of a deleted node are left to the garbage collector
        orphans = (state.pods[name] for name in sorted(list_orphaned_pods(state)))
        may_stay = [*may_stay, *(pod.node_name for pod in orphans if pod.namespace == key[1] and pods.get(pod.name))]
    awaits = state.has_grace_periods or (bool(pods.terminating) and has_cut_off_pod(state, key))
    wanted = plan_daemon_set(spec_of(workload), pods, eligible, updated, state.now_us, may_stay, awaits_stops=awaits)
    policies = Policies(state)

    def make(new: PodCreation) -> None:
        name = generate_name(state, f"{workload.name}-", "Pod", key[1], node=new.node)
        labels = {
            REVISION_HASH: new.revision,
            TEMPLATE_GENERATION: _find_generation(state, key, workload, new.revision),
        }
        make_pod(state, policies, key, pod_template(template, new.node), name, labels)

    waits = apply_actions(state, key, wanted, make)
    revisions.prune_revisions(state, key, used, workload.spec.revision_history_limit)
    return waits


def _find_generation(state: SimulationState, key: ObjectKey, workload: Workload, label: str) -> str:
    """Return the template's generation. Podium counts a change only in the number of its revision."""
    revision = revisions.find_revision(state, key, label)
    return str(max(read_template_generation(workload), revision.revision if revision else 0))


def list_eligible_nodes(state: SimulationState, key: ObjectKey, template: dict[str, Any]) -> list[str]:
    """Return the names of the nodes that should run the DaemonSet's pod, cached until the
    template or a node changes.
    """
    cache = {} if state.owners is None else state.owners.eligible
    if key not in cache or cache[key][0] != template:
        cache[key] = template, select_eligible_nodes(state, template)
    return cache[key][1]


def select_eligible_nodes(state: SimulationState, template: dict[str, Any]) -> list[str]:
    """Return the `eligible_nodes` of the whole cluster. A node that a related state had is not checked again."""
    if not state.cluster.objects.get("Node"):
        return []
    return list(state.cluster.group_keys("Node", _NodeRules.from_template(template, HARD_EFFECTS)).get(True, ()))


def eligible_nodes(
    template: dict[str, Any], nodes: Sequence[Node], effects: Container[str] = HARD_EFFECTS
) -> list[str]:
    """Return the names of the `nodes` that should run a daemon pod with this template.

    nodeName, node affinity and taints with these `effects` are checked, but resources are not.
    """
    return [node.name for node in filter(_NodeRules.from_template(template, effects), nodes)] if nodes else []


@dataclass(frozen=True, slots=True)
class _NodeRules:
    """Says whether a node should run a daemon pod. Pods with the same `signature` have the same rules."""

    signature: bytes
    pod: Pod = field(compare=False)
    affinity: RequiredNodeAffinity = field(compare=False)
    effects: Container[str] = field(compare=False)

    @classmethod
    def from_template(cls, template: dict[str, Any], effects: Container[str]) -> _NodeRules:
        tolerations = pod_template(template, "")["spec"]["tolerations"]
        pod = decode_manifest(
            "Pod", {"metadata": {"name": "daemon"}, "spec": {**template.get("spec", {}), "tolerations": tolerations}}
        )
        assert isinstance(pod, Pod)
        rules = pod.node_name, pod.spec.node_selector, pod.spec.affinity, pod.spec.tolerations
        return cls(msgspec.json.encode(rules), pod, RequiredNodeAffinity.of(pod), effects)

    def __call__(self, node: Node) -> bool:
        if self.pod.node_name not in ("", node.name) or not self.affinity.matches(node.name, node.labels):
            return False
        taints = [taint for taint in node.taints if taint.effect in self.effects]
        return first_untolerated(taints, self.pod.spec.tolerations or ()) is None
