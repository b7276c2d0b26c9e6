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
def test_the_backoff_doubles_to_its_cap_and_is_counted(rules):
    scenario = create_scenario(rules)
    simulation = scenario.simulation
    lengths = {"First": "1s", "Second": "2s", "Third": "4s", "Fourth": "8s", "Fifth": "10s (maximum)"}
    for ordinal, length in lengths.items():
        text = describe_backoff(simulation, fail_and_requeue(scenario))
        simulation.handle(AdvanceToNextTimer())
        assert simulation.queued("default/big").place == "active"
        assert text == f"{ordinal} backoff: {length}"


def test_errors_double_by_their_own_count():
    scenario = create_scenario(Settings())
    fail_and_requeue(scenario)
    scenario.fail()
    queued = scenario.simulation.queued("default/big")
    assert describe_backoff(scenario.simulation, queued) == "First backoff after an error: 1s"


def test_neither_a_changed_length_nor_a_missing_flush_is_promised():
    scenario = create_scenario(Settings(backoff_flush_us=0))
    queued = fail_and_requeue(scenario)
    scenario.simulation.queue.backoff = Backoff(initial_us=5 * SECOND_US)
    assert describe_backoff(scenario.simulation, queued) == "First backoff, but the flush is off"
