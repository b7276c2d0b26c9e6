"""Dumps of pods that wait, and the records of a preemption."""

from tests.diagnosis.objects import HOUR, assigned, condition, deleted, event, node, pod

FULL, REFUSED = "0/1 nodes are available: 1 Insufficient cpu.", "0/1 nodes are available: 1 no licence."
N1 = node()
CORDON = "0/1 nodes are available: 1 node(s) were unschedulable."
NO_CPU = "0/1 nodes are available: 1 Insufficient cpu."
FAILURE = event(pod(), "FailedScheduling", NO_CPU, age=60)
PREEMPTION = event(pod("low"), "Preempted", "Preempted by default/web on node n1", age=60)
BOUND = {"phase": "Running", "conditions": [condition("PodScheduled", "True", age=29)]}


def rejected(name="web", message=FULL, age=60, reason="Unschedulable", **options):
    return pod(
        name, age=age, status={"conditions": [condition("PodScheduled", "False", reason, message, age)]}, **options
    )


def uncordoned(age):
    return event(N1, "NodeSchedulable", "Node n1 status is now: NodeSchedulable", age, "Normal")


def leaving(name="old", cpu="4", due_in=20):
    return deleted(assigned(name, cpu=cpu), age=-due_in)


def list_ahead(number, message=FULL, age=600, **options):
    return [rejected(f"ahead-{index}", message, age, cpu="9", priority=9, **options) for index in range(number)]


CORDONED = rejected(message=CORDON, age=HOUR)
WAITING = {
    "awaits-retry": [N1, CORDONED, uncordoned(3)],
    "awaits-room": [N1, leaving(), rejected(cpu="3"), rejected("late", cpu="3", age=30)],
    "starved": [N1, pod(age=500), *list_ahead(3, REFUSED)],
}
