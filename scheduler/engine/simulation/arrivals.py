"""Binds a scenario's new pods without queuing them, for runs whose cycles take no time and whose events are dropped.

A pod gets the node that it would get through the queue: a test plays the same scenarios both ways. Generated
names depend on the number of events, so a later rollout may replace equal pods in another order.
"""

from scheduler.engine.cluster.pod_groups import has_group
from scheduler.engine.cluster.pod_info import intern_template
from scheduler.engine.config.defaults import DEFAULT_SCHEDULER_NAME
from scheduler.engine.controllers.image_pulls import list_failing_images
from scheduler.engine.controllers.node_lifecycle import check_placed_pod
from scheduler.engine.events import Event, ObjectAdded
from scheduler.engine.framework.cluster_event import ASSIGNED_POD_ADD
from scheduler.engine.objects import Pod, decode
from scheduler.engine.objects.pods import is_active
from scheduler.engine.scenario import ScenarioStep
from scheduler.engine.simulation.apply import assign_node
from scheduler.engine.simulation.driver import Decide
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.disruption import sync_simulated_budgets
from scheduler.engine.state.policies import Policies
from scheduler.engine.state.policy_rulings import has_policies
from scheduler.engine.state.uids import renew_uid


def bind_next_arrival(state: Simulation, decide: Decide) -> list[Event]:
    """Play the next step if it adds a pod that fits at once, and nothing else comes first. Otherwise, return [].

    The events cannot be replayed. The last step is left to the driver, which must see the scenario end.
    """
    if len(state.agenda) < 2 or (first := state.agenda.first()) is None:
        return []
    number, step = first
    departure_us = state.departures.next_us()
    if (departure_us is not None and departure_us <= step.at_us) or state.can_schedule:
        return []
    state.agenda.mark_played(number)
    now_us = state.now_us
    if now_us < step.at_us < (state.next_timer_us or 0):
        state.clock.now_us = step.at_us
        if (pod := _admit_plain_pod(state, step)) and _bind_if_feasible(state, step, pod, decide):
            return state.take_emitted()
    state.clock.now_us = now_us
    state.agenda.add(step, number)
    return []


def _admit_plain_pod(state: Simulation, step: ScenarioStep) -> Pod | None:
    """Return the pod that the step adds, if it would enter the active queue and needs no other object."""
    if (step.action, step.kind) != ("add", "Pod") or state.cluster.get("Pod", step.namespace, step.name):
        return None
    pod = decode("Pod", renew_uid(state, "Pod", step.manifest or {}))
    if not isinstance(pod, Pod) or pod.node_name or pod.nominated_node_name or not is_active(pod):
        return None
    if pod.metadata.owner_references or pod.spec.volumes or pod.spec.resource_claims or has_group(pod):
        return None
    if list_failing_images(state, pod):
        return None
    pod = intern_template(pod)
    gates = state.control.gates.get(pod.spec.scheduler_name or DEFAULT_SCHEDULER_NAME)
    if gates is None or not all(gate(pod).is_success for _, gate in gates):
        return None
    if step.is_unapplied and (has_policies(state) or Policies(state).admit(pod)):
        return None
    return pod


def _bind_if_feasible(state: Simulation, step: ScenarioStep, pod: Pod, decide: Decide) -> bool:
    decision = decide(state.new_cycle(pod, snapshot=state.cluster.snapshot()))
    if decision.outcome != "bound" or decision.devices:
        return False
    state.last_cycle += 1
    state.start_index = decision.next_start_index
    bound = state.decoded = assign_node(pod, decision.node, state.now_us)
    state.emit(ObjectAdded("Pod", step.manifest or {}))
    if len(state.queue):
        state.control.move_all(ASSIGNED_POD_ADD, None, bound)
    check_placed_pod(state, bound)
    sync_simulated_budgets(state, step.namespace)
    return True
