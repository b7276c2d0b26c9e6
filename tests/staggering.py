"""Makes each worker of xdist begin its collection elsewhere.

All workers import all test modules. In step, each would compile every module of a new clone, which takes longer than
the rest of the collection. Staggered, they find most modules compiled by another worker.
"""

import pytest


class StaggeredCollection:
    """A plugin for pytest. `workerinput` is what xdist tells a worker about itself."""

    def __init__(self, workerinput):
        self.share = int(workerinput["workerid"].removeprefix("gw")) / workerinput["workercount"] % 1

    @pytest.hookimpl(wrapper=True)
    def pytest_make_collect_report(self, collector):
        report = yield
        if isinstance(collector, pytest.Directory) and report.result:
            start = int(len(report.result) * self.share)
            report.result = report.result[start:] + report.result[:start]
        return report

    @pytest.hookimpl(wrapper=True)
    def pytest_collection_modifyitems(self, items):
        """xdist needs one order in all workers, before other plugins reorder the tests."""
        items.sort(key=lambda item: item.path.parts)
        return (yield)
