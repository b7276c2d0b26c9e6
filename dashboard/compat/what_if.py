"""The context that the page of a what-if result had in earlier releases."""

from typing import Any

from dashboard.what_if.presenters import PAGE_ROWS
from scheduler import store
from scheduler.compat.result_page import arrange_answer
from scheduler.models import Cluster
from scheduler.what_if.result import Result


def present_result(result: Result, cluster: Cluster | None = None) -> dict[str, Any]:
    context = arrange_answer(result, PAGE_ROWS, has_controls=True)
    if cluster:
        with store.reading(cluster.pk, cluster.seq) as simulation:
            context["answer"].unlink(lambda key: simulation.cluster.get(*key) is None)
    return context
