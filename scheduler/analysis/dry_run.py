"""Fork a simulation, apply commands, run within a budget, and report what changed."""

from collections import defaultdict, deque
from collections.abc import Iterable

from scheduler.engine.clock import SECOND_US
from scheduler.engine.commands import Command
from scheduler.engine.cycle.decision import Decision
from scheduler.engine.events import CycleFinished, Event, ObjectAdded, ObjectDeleted
from scheduler.engine.objects import ObjectKey, key_of
from scheduler.engine.scenario import DRAIN
from scheduler.engine.simulation.driver import Budget, Driver, RunOutcome, StopCondition, Wait, is_controller_due
from scheduler.engine.simulation.fork import fork
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.owners import controller_of

QUIET_US = 5 * SECOND_US
DEFAULT_BUDGET = Budget(steps=3_000, virtual_us=600 * SECOND_US)


def wait_until_settled(simulation: Simulation) -> int | None:
    """Return the next timer's time if a backoff, a drain or a controller is due soon, or None to end the run.

    Periodic retries do not keep the run going.
    """
    is_busy = simulation.has_pods_in_backoff or is_controller_due(simulation, QUIET_US)
    is_busy = is_busy or any(step.action == DRAIN for _, step in simulation.agenda.steps())
    return simulation.next_timer_us if is_busy else None


class DryRun:
    """A fork (`after`) of a simulation (`before`), and the difference between them. Pods are `namespace/name`.

    `before` must not change while this is in use. `decisions`: every attempt, by pod. `bound`: the node of each pod
    that was scheduled. `created`: new pods, in order. `deleted`: the deletion of each pod, with its cause.
    """

    def __init__(self, simulation: Simulation, commands: Iterable[Command] = (), *, autoscalers: bool = False) -> None:
        """Apply the commands without scheduling anything. Raises Refused or Invalid."""
        self.before, self.after = simulation, fork(simulation, autoscalers=autoscalers)
        self.outcome = RunOutcome.STOPPED
        self.decisions: dict[str, list[Decision]] = {}
        self.bound: dict[str, str] = {}
        self.created: list[str] = []
        self.deleted: dict[str, ObjectDeleted] = {}
        self.apply(commands)

    def apply(self, commands: Iterable[Command]) -> None:
        for command in commands:
            self._record(self.after.handle(command))

    def run_until(
        self, stop: StopCondition | None = None, budget: Budget = DEFAULT_BUDGET, wait: Wait = wait_until_settled
    ) -> RunOutcome:
        driver = Driver(self.after, wait=wait)
        for events in driver.iterate_steps(stop, budget):
            self._record(events)
        self.outcome = driver.outcome
        return self.outcome

    @property
    def is_exhausted(self) -> bool:
        return self.outcome is RunOutcome.EXHAUSTED

    @property
    def seconds(self) -> float:
        """Virtual time since the fork."""
        return (self.after.now_us - self.before.now_us) / SECOND_US

    @property
    def preempted(self) -> dict[str, str]:
        """The key of the preempting pod, by the key of each victim."""
        return {key: event.by for key, event in self.deleted.items() if event.cause == "preempted"}

    def get_last_decision(self, key: str) -> Decision | None:
        return self.decisions[key][-1] if key in self.decisions else None

    def find_replacements(self, deleted: Iterable[str]) -> dict[str, str]:
        """Map deleted pods to their replacements: the pod of the same name, or the controller's next new pod."""
        new: defaultdict[ObjectKey | None, deque[str]] = defaultdict(deque)
        for key in dict.fromkeys(self.created):
            if key not in self.before.pods and (pod := self.after.pod(key)) and (owner := controller_of(pod)):
                new[owner].append(key)
        replacements = {}
        for key in deleted:
            if key in self.after.pods:
                replacements[key] = key
            elif (pod := self.before.pod(key)) and (candidates := new[controller_of(pod)]):
                replacements[key] = candidates.popleft()
        return replacements

    def _was_stopping(self, deletion: ObjectDeleted) -> bool:
        """Return whether the pod's grace period had begun before the fork, so that the run is not the cause."""
        key = f"{deletion.namespace}/{deletion.name}"
        return deletion.has_stopped and self.before.node_timers.stops.get_due_us(key) is not None

    def _record(self, events: Iterable[Event]) -> None:
        for event in events:
            match payload := event.happening:
                case CycleFinished():
                    decision = Decision.from_data(payload.decision)
                    self.decisions.setdefault(payload.pod, []).append(decision)
                    if decision.outcome == "bound":
                        self.bound[payload.pod] = decision.node
                case ObjectAdded(object_kind="Pod"):
                    self.created.append("/".join(key_of("Pod", payload.manifest)[1:]))
                case ObjectDeleted(object_kind="Pod") if not self._was_stopping(payload):
                    self.deleted[f"{payload.namespace}/{payload.name}"] = payload


def dry_run(simulation: Simulation, commands: Iterable[Command], budget: Budget = DEFAULT_BUDGET) -> DryRun:
    """Apply the commands to a fork and run it until it settles. Check `is_exhausted` before trusting the result."""
    run = DryRun(simulation, commands)
    run.run_until(budget=budget)
    return run
