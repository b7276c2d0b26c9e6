"""Cards and the page of a pod say alike what wakes it."""

import pytest

from dashboard.queue.presenters.cards import describe_retry_events
from scheduler.engine.settings import Settings


@pytest.mark.parametrize(
    ("hints", "plugins", "words"),
    [(True, ["NodePorts"], "Pod/Delete and 2 more"), (False, ["NodePorts"], "any event"), (True, [], "any event")],
)
def test_only_hints_of_plugins_that_refused_narrow_what_wakes_a_pod(hints, plugins, words):
    assert describe_retry_events(Settings(queueing_hints=hints), plugins, 1).short == words
