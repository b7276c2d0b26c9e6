"""How the pages presented a what-if result in earlier releases."""

from typing import Any

from dashboard.what_if.presenters import PAGE_ROWS
from scheduler import store
from scheduler.compat.result_page import arrange_answer
from scheduler.engine.formatting import count, join_sentences, strip_markup
from scheduler.engine.objects import ObjectKey
from scheduler.models import Cluster
from scheduler.what_if.result import FAILING, Result, describe_launches


def present_result(result: Result, cluster: Cluster | None = None) -> dict[str, Any]:
    context = arrange_answer(result, PAGE_ROWS, has_controls=True)
    if cluster:
        with store.reading(cluster.pk, cluster.seq) as simulation:
            context["answer"].unlink(lambda key: simulation.cluster.get(*key) is None)
    return context


def describe_outcome(result: Result, key: ObjectKey) -> str:
    """Say how many replicas a what-if of the changed workload ends with, why it is not `ok`, and what is unchecked."""
    own = next((workload for workload in result.workloads if workload.key == key), None)
    lead = "Simulated on a copy, with controllers:"
    if own is None or own.status == "unknown":
        causes = [own.cause] if own else result.unknowns[:1]
        return strip_markup(join_sentences(f"{lead} {result.summary}", *causes, result.caveat))
    sentences = [f"{lead} {own.after:,} of {count(own.desired, 'replica')} ready."]
    if own.status in FAILING:
        sentences.append(own.cause)
    elif result.verdict != "ok":
        sentences += [result.summary, *result.unknowns[:1]]
    if result.launches:
        sentences.append(f"{describe_launches(result.launches)}.")
    if result.preempted:
        sentences.append(f"{count(len(result.preempted), 'pod is', 'pods are')} preempted.")
    return strip_markup(join_sentences(*sentences, result.caveat))
