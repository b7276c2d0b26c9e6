"""Reconciles DaemonSets in a simulation: finds the eligible nodes and creates a pod for each."""

from __future__ import annotations

from collections.abc import Container, Sequence
from typing import Any, cast

from scheduler.engine.controllers import revisions
from scheduler.engine.controllers.creation import make_pod, spec_of
from scheduler.engine.controllers.names import generate_name
from scheduler.engine.controllers.pod_views import REVISION_HASH, owned_pods
from scheduler.engine.controllers.writing import apply_actions
from scheduler.engine.labels import RequiredNodeAffinity
from scheduler.engine.objects import Node, ObjectKey, Pod, Workload
from scheduler.engine.state.objects import decode_manifest
from scheduler.engine.state.policies import Policies
from scheduler.engine.state.state import SimulationState
from scheduler.engine.values.taints import HARD_EFFECTS, first_untolerated
from scheduler.engine.workloads.actions import PodCreation
from scheduler.engine.workloads.daemon_set import plan_daemon_set
from scheduler.engine.workloads.daemon_template import pod_template


def reconcile_daemon_set(state: SimulationState, key: ObjectKey, workload: Workload) -> int:
    """Reconcile a DaemonSet. Return the delay in µs until its next reconcile, or 0 if none is needed.

    Raises ReconcileFailed if a pod cannot be created.
    """
    template = workload.spec.template or {}
    updated = revisions.sync_updated_revision(state, key, workload, template)
    eligible = list_eligible_nodes(state, key, template)
    pods = owned_pods(state, key)
    used = {updated, *pods.revisions}
    others = (state.cluster.get("Node", "", name) for name in {pod.meant_for for pod in pods}.difference(eligible))
    may_stay = eligible_nodes(template, [node for node in others if isinstance(node, Node)], effects=("NoExecute",))
    wanted = plan_daemon_set(
        spec_of(workload), pods, eligible, updated, state.now_us, may_stay, awaits_stops=state.has_grace_periods
    )
    policies = Policies(state)

    def make(new: PodCreation) -> None:
        name = generate_name(state, f"{workload.name}-", "Pod", key[1], node=new.node)
        make_pod(state, policies, key, pod_template(template, new.node), name, {REVISION_HASH: new.revision})

    waits = apply_actions(state, key, wanted, make)
    revisions.prune_revisions(state, key, used, workload.spec.revision_history_limit)
    return waits


def list_eligible_nodes(state: SimulationState, key: ObjectKey, template: dict[str, Any]) -> list[str]:
    """Return the names of the nodes that should run the DaemonSet's pod, cached until the
    template or a node changes.
    """
    cache = {} if state.owners is None else state.owners.eligible
    if key not in cache or cache[key][0] != template:
        cache[key] = template, eligible_nodes(template, [cast(Node, one) for one in state.objects("Node")])
    return cache[key][1]


def eligible_nodes(
    template: dict[str, Any], nodes: Sequence[Node], effects: Container[str] = HARD_EFFECTS
) -> list[str]:
    """Return the names of the `nodes` that should run a daemon pod with this template.

    nodeName, node affinity and taints with these `effects` are checked, but resources are not.
    """
    if not nodes:
        return []
    tolerations = pod_template(template, "")["spec"]["tolerations"]
    pod = decode_manifest(
        "Pod", {"metadata": {"name": "daemon"}, "spec": {**template.get("spec", {}), "tolerations": tolerations}}
    )
    assert isinstance(pod, Pod)
    affinity = RequiredNodeAffinity.of(pod)
    return [
        node.name
        for node in nodes
        if pod.node_name in ("", node.name)
        and affinity.matches(node.name, node.labels)
        and first_untolerated([one for one in node.taints if one.effect in effects], pod.spec.tolerations or ()) is None
    ]
