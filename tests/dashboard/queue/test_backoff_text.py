"""What a pod in BackoffQ says, compared with what the engine then does."""

import pytest

from dashboard.queue.presenters.backoff import describe_backoff
from scheduler.engine.clock import SECOND_US
from scheduler.engine.commands import AdvanceToNextTimer
from scheduler.engine.queue.backoff import Backoff
from scheduler.engine.queue.entry import QueuedPod
from scheduler.engine.settings import Settings, set_version
from tests.engine.scenario import Scenario, a_node, a_pod


def create_scenario(settings: Settings) -> Scenario:
    scenario = Scenario(settings)
    scenario.add(a_pod("big"))
    return scenario


def fail_and_requeue(scenario: Scenario) -> QueuedPod:
    scenario.fail("NodeResourcesFit")
    scenario.add(a_node(f"node-{scenario.simulation.seq}"))
    return scenario.simulation.queued("default/big")


@pytest.mark.parametrize(
    "rules",
    [Settings(), Settings(pop_from_backoff=False, backoff_flush_us=700_000), set_version(Settings(), "1.16")],
)
def test_the_backoff_doubles_to_its_cap_and_ends_when_it_says(rules):
    scenario = create_scenario(rules)
    simulation = scenario.simulation
    lengths = ["1s", "2s (1, 2)", "4s (1, 2, 4)", "8s (1, 2, 4, 8)", "10s (1, 2, 4, 8, max 10)"]
    for attempt, length in enumerate(lengths, 1):
        text = describe_backoff(simulation, fail_and_requeue(scenario))
        simulation.handle(AdvanceToNextTimer())
        assert simulation.queued("default/big").place == "active"
        assert text == f"Attempt {attempt}: {length}, released at {scenario.now}s"


def test_errors_double_by_their_own_count():
    scenario = create_scenario(Settings())
    fail_and_requeue(scenario)
    scenario.fail()
    queued = scenario.simulation.queued("default/big")
    assert describe_backoff(scenario.simulation, queued) == "Attempt 2 (error): 1s, released at 2.0s"


def test_neither_a_changed_length_nor_a_missing_flush_is_promised():
    scenario = create_scenario(Settings(backoff_flush_us=0))
    queued = fail_and_requeue(scenario)
    scenario.simulation.queue.backoff = Backoff(initial_us=5 * SECOND_US)
    assert describe_backoff(scenario.simulation, queued) == "Attempt 1, but the flush is off"
