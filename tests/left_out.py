"""Ends a run of the quick tests with the number of cases that it left out, and how to run them."""

from collections import Counter

import pytest

from tests.sampling import IS_FULL


def _classify(item):
    if item.get_closest_marker("browser"):
        return "browser"
    if item.get_closest_marker("sweep"):
        return "sweep"
    return "other"


class LeftOutReport:
    """A plugin for pytest. Under xdist only the workers collect, and each of them deselects the same cases."""

    def __init__(self):
        self.counts = Counter()

    def pytest_deselected(self, items):
        self.counts.update(_classify(item) for item in items if item.get_closest_marker("slow"))

    def pytest_sessionfinish(self, session):
        if hasattr(session.config, "workeroutput"):
            session.config.workeroutput["left_out"] = dict(self.counts)

    @pytest.hookimpl(optionalhook=True)
    def pytest_testnodedown(self, node):
        output = getattr(node, "workeroutput", {})  # a worker that crashed has none
        self.counts |= Counter(output.get("left_out"))

    def pytest_terminal_summary(self, terminalreporter):
        counts = self.counts
        if not counts:
            return
        terminalreporter.section(f"left out: {counts.total():,} cases")
        terminalreporter.line(
            f"`make test-all` runs them: {counts['sweep']:,} of sweeps, {counts['browser']:,} in a browser "
            f"and {counts['other']:,} other slow ones."
        )
        if not IS_FULL:
            terminalreporter.line("`TEST_FULL=1 make test-all` adds more cases and seeds, which are not counted here.")
        terminalreporter.line("`make test-cluster` runs the tests against a real control plane, also not counted.")
