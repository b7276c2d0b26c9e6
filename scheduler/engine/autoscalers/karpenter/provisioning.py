"""Asks what Karpenter would provision for a simulated cluster. Nothing here changes the cluster."""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from typing import Any

from scheduler.engine.autoscalers.karpenter.daemons import find_daemon_pods, is_owned_by
from scheduler.engine.autoscalers.karpenter.intake import WaitingPod
from scheduler.engine.autoscalers.karpenter.machines import Machine, list_machines
from scheduler.engine.autoscalers.karpenter.narrowing import Narrowing, list_steps
from scheduler.engine.autoscalers.karpenter.planner import Planner, Surroundings
from scheduler.engine.autoscalers.karpenter.pool_disruption import find_binding_budgets
from scheduler.engine.autoscalers.karpenter.pools import check_pool, measure_limits, sort_pools
from scheduler.engine.autoscalers.karpenter.results import Limit, Options, Round
from scheduler.engine.autoscalers.karpenter.round import run_round
from scheduler.engine.autoscalers.karpenter.volumes import list_alternatives
from scheduler.engine.cluster.pod_info import PodInfo
from scheduler.engine.cycle.schedule_one import NO_NODES
from scheduler.engine.objects import Pod, PodCondition
from scheduler.engine.objects.base import Manifest, read_field
from scheduler.engine.objects.karpenter import InstanceType, NodePool
from scheduler.engine.objects.placeholders import PublicPart, is_placeholder, reveal_public_parts
from scheduler.engine.objects.pods import is_active, is_static
from scheduler.engine.objects.sensitive_values import MASK
from scheduler.engine.queue.entry import BACKOFF, UNSCHEDULABLE
from scheduler.engine.state.autoscaler_presence import FLAGS_ANNOTATION, has_lost_flags, list_own_containers
from scheduler.engine.state.disruption import PodIndex
from scheduler.engine.state.do_not_disrupt import forbids_disruption
from scheduler.engine.state.evictions import EvictionApi
from scheduler.engine.state.state import SimulationState
from scheduler.engine.state.work import KARPENTER

_OPTION_VARIABLES = ("PREFERENCE_POLICY", "MIN_VALUES_POLICY", "FEATURE_GATES")
_SETTINGS = ("preference-policy=ignore", "min-values-policy=besteffort", "spottospotconsolidation=true")


def plan_provisioning(
    state: SimulationState,
    pools: Sequence[NodePool],
    instance_types: Mapping[str, Sequence[InstanceType]],
    *,
    pods: Sequence[Pod] | None = None,
    leaving: Collection[str] = (),
    options: Options | None = None,
) -> Round:
    """Run one provisioning round for `pods`, or else for those of `list_waiting_pods`.

    `instance_types` is by pool name; pass the same InstanceType objects each time, so that their index is reused.
    The nodes in `leaving` neither take pods nor count against limits, and their pods are placed as well.
    """
    machines = list_machines(state.cluster.objects)
    if not all(machine.is_launched for machine in machines):
        return Round(synced=False)
    waiting = [*(_list_waiting_pods(state, machines) if pods is None else pods), *_list_evicted_pods(state, leaving)]
    if not waiting:
        return Round()
    cluster = _read_surroundings(state, machines, frozenset(leaving))
    return run_round(
        cluster, pools, instance_types, {pod.key: pod for pod in waiting}.values(), options or read_options(state)
    )


def narrow_instance_types(
    state: SimulationState,
    pools: Sequence[NodePool],
    instance_types: Mapping[str, Sequence[InstanceType]],
    pod: Pod,
    pool: NodePool,
    *,
    options: Options | None = None,
) -> list[Narrowing]:
    """Return how many of a pool's types are left after each condition, if the pod were the only one waiting.

    The steps end with the first that leaves none. They treat the pool as ready, and Karpenter as accepting the pod.
    """
    if (refusal := check_pool(pool)) and refusal.code == "invalid":
        return [Narrowing("pool", "", refusal.message, 0)]
    cluster = _read_surroundings(state, list_machines(state.cluster.objects))
    usable = sort_pools([pool, *(other for other in pools if other.name != pool.name and not check_pool(other))])
    waiting = WaitingPod(PodInfo(pod), list_alternatives(pod, cluster.snapshot) or ((),))
    planner = Planner(cluster, usable, instance_types, [waiting], options or read_options(state))
    return list_steps(planner, next(found for found in planner.templates if found.name == pool.name), waiting)


def read_options(state: SimulationState) -> Options:
    """Return the flags in Karpenter's Deployment, from its arguments or its environment, or else the defaults."""
    parts = []
    for deployment, container in list_own_containers(state, KARPENTER):
        parts += [settings for _, _, settings in find_public_options(container)]
        if not _has_option_values(container):
            parts.append(deployment.annotations.get(FLAGS_ANNOTATION, ""))
    text = " ".join(parts)
    ignores_preferences, is_best_effort, spot_to_spot = (setting in text for setting in _SETTINGS)
    return Options(ignores_preferences, is_best_effort, spot_to_spot=spot_to_spot)


def find_public_options(container: Manifest) -> Iterator[PublicPart]:
    """Yield the simulated settings among the arguments and variables of Karpenter's container."""
    yield container, "args", _select_settings(read_field(container.get("args"), list[str], []))
    for variable in _list_option_variables(container):
        yield variable, "value", _select_settings([variable["name"], str(variable.get("value"))])


def _select_settings(words: list[str]) -> str:
    text = reveal_public_parts("=".join(words)).lower().replace("_", "-")
    return " ".join(setting for setting in _SETTINGS if setting in text)


def _list_option_variables(container: Manifest) -> list[Manifest]:
    variables = read_field(container.get("env"), list[Any], [])  # `list[Manifest]` would copy them
    return [
        variable for variable in variables if isinstance(variable, dict) and variable.get("name") in _OPTION_VARIABLES
    ]


def _has_option_values(container: Manifest) -> bool:
    values = (container.get("args"), *(variable.get("value") for variable in _list_option_variables(container)))
    return any(value and value not in (MASK, [MASK]) for value in values)


def list_dropped_options(state: SimulationState) -> set[str]:
    """Return the options whose values a redaction has dropped, as in data of earlier releases."""
    return {
        variable["name"]
        for deployment, container in list_own_containers(state, KARPENTER)
        if has_lost_flags(state, deployment) and not _has_option_values(container)
        for variable in _list_option_variables(container)
        if "valueFrom" not in variable
    }


def list_masked_options(state: SimulationState) -> set[str]:
    """Return the options that `read_options` cannot see, as when a release gives another container this image."""
    names = set[str]()
    for _, container in list_own_containers(state, KARPENTER):
        if _is_wholly_masked(container.get("args")):
            return set(_OPTION_VARIABLES)
        variables = _list_option_variables(container)
        names.update(variable["name"] for variable in variables if _is_wholly_masked(variable.get("value")))
    return names


def _is_wholly_masked(value: object) -> bool:
    return is_placeholder(reveal_public_parts(str(value)))


def measure_pool_usage(state: SimulationState, pool: NodePool) -> list[Limit]:
    """Return each of a pool's limits with the capacity of its nodes and NodeClaims that are not being deleted."""
    return measure_limits(
        pool, (machine for machine in list_machines(state.cluster.objects) if not machine.is_deleting)
    )


def list_waiting_pods(state: SimulationState) -> list[Pod]:
    """Return the pods that Karpenter finds a node for: the unschedulable ones, and those of nodes being deleted."""
    return _list_waiting_pods(state, list_machines(state.cluster.objects))


def list_daemon_pods(state: SimulationState) -> list[Pod]:
    """Return one pod for each DaemonSet, including those of which the input has only pods."""
    return find_daemon_pods(state.cluster)


def _read_surroundings(
    state: SimulationState, machines: Iterable[Machine], leaving: Collection[str] = ()
) -> Surroundings:
    staying = [
        machine
        for machine in machines
        if not machine.is_deleting and not (machine.node and machine.node.name in leaving)
    ]
    return Surroundings(state.cluster.peek_snapshot(), staying, list_daemon_pods(state), PodIndex(state).find, leaving)


def _list_waiting_pods(state: SimulationState, machines: Iterable[Machine]) -> list[Pod]:
    unbound = (state.pods[key] for key in sorted(state.pods.keys() - state.cluster.pods.keys()))
    deleting = [machine.node.name for machine in machines if machine.node and machine.is_deleting]
    return [pod for pod in unbound if _is_provisionable(state, pod)] + _list_evicted_pods(state, deleting)


def _is_provisionable(state: SimulationState, pod: Pod) -> bool:
    if pod.node_name or pod.is_finished or pod.nominated_node_name or state.queue.nominator.node_of(pod):
        return False
    return not _belongs_to_node(pod) and _is_unschedulable(state, pod)


def _is_unschedulable(state: SimulationState, pod: Pod) -> bool:
    if any(found.type == "PodScheduled" and found.reason == "Unschedulable" for found in _list_conditions(pod)):
        return True
    queued = state.queued(pod.key)
    if queued is None or queued.is_gated:
        return False
    if queued.place in (UNSCHEDULABLE, BACKOFF):
        return True
    # The queue treats an attempt on a cluster without nodes as an error, but the pod's condition does not.
    message = state.last_message(pod.key)
    return bool(message and not queued.entry.consecutive_errors) or message == NO_NODES


def _belongs_to_node(pod: Pod) -> bool:
    return is_owned_by(pod, "DaemonSet") or is_static(pod)


def _list_conditions(pod: Pod) -> list[PodCondition]:
    return (pod.status and pod.status.conditions) or []


def _list_evicted_pods(state: SimulationState, nodes: Collection[str]) -> list[Pod]:
    """Return the pods of these nodes that will need another, which excludes those that can never be evicted."""
    if not nodes:
        return []
    api = EvictionApi(state)
    pods = (info.pod for node in nodes for info in state.cluster.pods_on(node) if not _belongs_to_node(info.pod))
    return [
        pod
        for pod in pods
        if (not _is_held(pod, api, state.now_us) if is_active(pod) else is_owned_by(pod, "StatefulSet"))
    ]


def _is_held(pod: Pod, api: EvictionApi, now_us: int) -> bool:
    if forbids_disruption(pod, now_us):
        return True
    budgets = [budget.spec for budget in find_binding_budgets(pod, api).values()]
    return len(budgets) > 1 or any(
        spec.max_unavailable in (0, "0%") or spec.min_available == "100%" for spec in budgets
    )
