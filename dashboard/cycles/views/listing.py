"""The list of cycles: every decision of the scheduler, newest first."""

from typing import Any

from django.db.models import QuerySet
from django.db.models.functions import Substr
from django.http import HttpRequest, HttpResponse, HttpResponseBase

from dashboard.common.downloads import Form, download_table, file_stem, iterate_rows
from dashboard.common.formatting import format_clock
from dashboard.common.tables import CycleRow, cycle_rows, get_total_score
from dashboard.common.views import ROWS_PER_PAGE, paginate_rows, past_view, show
from scheduler.engine.cycle.decision import Decision
from scheduler.engine.explain.pending.text import count_reasons
from scheduler.engine.framework.reasons import decode_fit_error
from scheduler.engine.values.integers import parse_whole_number
from scheduler.models import Cluster, Event
from scheduler.selectors.cycles import CycleRecord, build_lineage_filter, count_outcomes, cycle_records, filter_outcome
from scheduler.selectors.moves import tally_of
from scheduler.selectors.past import is_past
from scheduler.selectors.rejections import has_launched_node

OUTCOMES = ("bound", "unschedulable", "error")
_COUNTED_AHEAD = 1_000  # cycles after the page; a log can hold millions


@past_view
def cycle_list(request: HttpRequest, cluster: Cluster) -> HttpResponse:
    """List the cycles, filtered by `?outcome=` and `?pod=`. `?undone=on` adds the undone ones, marked."""
    counts = build_lineage_filter(cluster.pk, cluster.seq)
    rows, chosen = filter_cycles(request, cluster)
    has_undone = bool(request.GET.get("undone"))
    rows = rows if has_undone else rows.filter(counts)
    number = parse_whole_number(request.GET.get("page", "")) or 1
    counted = min(number * ROWS_PER_PAGE + _COUNTED_AHEAD, cluster.seq)
    page = paginate_rows(request, list(rows.order_by("-seq").values_list("cycle", flat=True)[: counted + 1]))
    tally = tally_of(cluster, cluster.seq if is_past(cluster) or not cluster.tally else None)
    records = cycle_records(cluster.pk, page.object_list, cluster.seq)
    standing = set(rows.filter(counts, cycle__in=list(page.object_list)).order_by().values_list("cycle", flat=True))
    return show(
        request,
        "cycles/list.html",
        "cycles",
        cluster,
        rows=[build_cycle_row(record, cluster) | {"undone": record.number not in standing} for record in records],
        paging=page,
        chosen=chosen,
        has_undone=has_undone,
        outcomes=count_outcomes(cluster.pk, tally),
        more_than=counted if page.paginator.count > counted else 0,
        query=request.GET.urlencode(),
    )


@past_view
def cycle_table(request: HttpRequest, cluster: Cluster, form: Form) -> HttpResponseBase:
    """Download the cycles that match the list's filters as CSV or JSON, excluding undone cycles."""
    rows, _ = filter_cycles(request, cluster)
    rows = rows.filter(build_lineage_filter(cluster.pk, cluster.seq)).order_by("-seq")
    numbers = iterate_rows(rows.values_list("cycle", flat=True))
    return download_table(request, f"{file_stem(cluster)}-cycles", form, CycleRow, cycle_rows(cluster, numbers))


def filter_cycles(request: HttpRequest, cluster: Cluster) -> tuple[QuerySet[Event], dict[str, str]]:
    """Return one event for each cycle that matches the `outcome` and `pod` query parameters, and those parameters."""
    chosen = {name: request.GET.get(name, "") for name in ("outcome", "pod")}
    rows: QuerySet[Event] = Event.objects.filter(cluster=cluster, seq__lte=cluster.seq)
    if chosen["outcome"] in OUTCOMES:
        rows = filter_outcome(rows, chosen["outcome"])
    else:
        rows = rows.filter(kind="CycleStarted")
    if chosen["pod"]:
        rows = _filter_pod(rows, cluster, chosen["pod"].strip())
    return rows, chosen


def _filter_pod(rows: QuerySet[Event], cluster: Cluster, text: str) -> QuerySet[Event]:
    """A pod's whole `namespace/name` means that pod alone. Any other text matches a part of it."""
    if Event.objects.filter(cluster=cluster, object_key=f"Pod/{text}").exists():
        return rows.filter(object_key=f"Pod/{text}")
    return rows.alias(pod=Substr("object_key", len("Pod/") + 1)).filter(pod__icontains=text)


def build_cycle_row(record: CycleRecord, cluster: Cluster) -> dict[str, Any]:
    decision = record.decision
    return {
        "record": record,
        "clock": format_clock(record.popped_us, cluster.start_us),
        "decision": decision,
        "total": get_total_score(decision),
        "reasons": summarize_reasons(decision, cluster),
        "said": get_message_detail(decision.message) if decision else "",
    }


def summarize_reasons(decision: Decision | None, cluster: Cluster | None = None) -> list[tuple[int, str]]:
    """Return (node count, text) for each rejection reason, the decisive reason first."""
    refusals = decision.refusals if decision else ()
    may_be_starting = cluster is not None and has_launched_node(cluster.pk, refusals)
    return [(nodes, text) for text, nodes in count_reasons(refusals, may_be_starting=may_be_starting).items()]


def get_message_detail(message: str) -> str:
    """Return the detail of a FitError message that has no per-node reasons, without its "0/N nodes" prefix."""
    return decode_fit_error(message).detail
