"""The annotations and rules by which autoscalers keep a node for a pod. Source: cluster-autoscaler's FAQ."""

from collections.abc import Iterator

from scheduler.engine.clock import duration_us, parse_time
from scheduler.engine.objects import Pod
from scheduler.engine.objects.base import read_field
from scheduler.engine.objects.pods import is_node_bound
from scheduler.engine.state.evictions import EvictionApi
from scheduler.engine.state.owners import is_orphan

AUTOSCALER = "cluster-autoscaler.kubernetes.io/"
SAFE_TO_EVICT = f"{AUTOSCALER}safe-to-evict"
DO_NOT_DISRUPT = "karpenter.sh/do-not-disrupt"
SCALE_DOWN_DISABLED = f"{AUTOSCALER}scale-down-disabled"
EXPENDABLE_BELOW = -10


def forbids_disruption(pod: Pod, now_us: int) -> bool:
    """Return whether Karpenter's do-not-disrupt annotation protects the pod: "true", or a duration not yet elapsed."""
    value = pod.annotations.get(DO_NOT_DISRUPT, "")
    if not value or (duration := duration_us(value)) is None:
        return value == "true"
    started_us = parse_time(pod.status and pod.status.start_time)
    return started_us is None or started_us + duration > now_us


def list_protections(pod: Pod, api: EvictionApi) -> Iterator[str]:
    """Yield why cluster-autoscaler does not evict this pod.

    Each reason completes a sentence about the pod, as "has no controller" does.
    """
    if is_node_bound(pod):
        return
    if pod.annotations.get(SAFE_TO_EVICT) == "false":
        yield f"is annotated {SAFE_TO_EVICT}=false"
    budgets = api.find_budgets(pod)
    if len(budgets) > 1:
        yield "is covered by more than one PodDisruptionBudget"
    for number, budget in budgets.items():
        if api.get_status(number).disruptions_allowed <= 0:
            yield f"is covered by PodDisruptionBudget {budget.name}, which allows no disruptions"
    if pod.priority < EXPENDABLE_BELOW or pod.annotations.get(SAFE_TO_EVICT) == "true":
        return
    if is_orphan(pod):
        yield "has no controller"
    if pod.namespace == "kube-system" and not budgets:
        yield "is in kube-system and has no PodDisruptionBudget"
    exempt = {name.strip() for name in pod.annotations.get(f"{SAFE_TO_EVICT}-local-volumes", "").split(",")}
    for volume in (volume for volume in pod.spec.volumes or () if volume.name not in exempt):
        if volume.host_path is not None:
            yield f"has local storage (hostPath {volume.name})"
        elif volume.empty_dir is not None and read_field(volume.empty_dir, dict, {}).get("medium") != "Memory":
            yield f"has local storage (emptyDir {volume.name})"
