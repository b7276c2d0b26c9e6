"""Says why a pod waits, in the words of its page."""

from dashboard.board.dock.schemas import Wait
from dashboard.board.presenters.pod_fit import preview_pod_fit
from dashboard.board.schemas import PodFit
from dashboard.pods.presenters.evidence import load_evidence
from dashboard.pods.presenters.findings import sort_findings
from dashboard.pods.presenters.page import build_pod_page, load_attempts
from dashboard.pods.presenters.status import Last, describe_status, list_timers
from scheduler import store
from scheduler.engine.formatting import count, join_sentences
from scheduler.engine.objects import Pod
from scheduler.models import Cluster
from scheduler.models import Pod as PodRow
from scheduler.selectors.past import rows_of


def describe_wait(cluster: Cluster, pod: Pod) -> Wait:
    """Return what the queue and the last attempt tell, which needs no dry run. Call this outside `store.reading`."""
    records = load_attempts(cluster, pod.key)
    last = Last(records[0], load_evidence(cluster, records[0])) if records else None
    with store.reading(cluster.pk, cluster.seq) as state:
        queued = state.queued(pod.key)
        timers = list_timers(state, queued, last, cluster.now_us) if queued else []
        return Wait(describe_status(state, pod, last, cluster.now_us).sentence, timers)


def diagnose_wait(cluster: Cluster, pod: Pod) -> Wait:
    """Return the diagnosis, which may take a dry run of the whole queue. Call this outside `store.reading`."""
    namespace, _, name = pod.key.partition("/")
    row = rows_of(PodRow, cluster).filter(namespace=namespace, name=name).first()
    if row is None:  # deleted since the request began
        return describe_wait(cluster, pod)
    records = load_attempts(cluster, pod.key)
    page = build_pod_page(cluster, row, pod, records, records[0] if records else None)
    with store.reading(cluster.pk, cluster.seq) as state:
        fit = preview_pod_fit(state, pod.key, with_diagnosis=False)
    text, facts = page.headline, page.facts
    if fit:
        facts = [_describe_fit(fit), *facts]
        is_told = fit["because"] in text or bool(page.diagnosis and page.diagnosis.overrides_simulation)
        if not is_told and not fit["error"]:
            text = join_sentences(text, "It fits on no node now.", fit["because"])
    return Wait(text, facts, sort_findings(page, page.has_fixes).shown, page.has_fixes)


def _describe_fit(fit: PodFit) -> str:
    if fit["error"]:
        return f"could not be evaluated: {fit['error']}"
    feasible = f"{fit['feasible']:,}" if fit["feasible"] else "none"
    return f"would fit on {feasible} of {count(fit['node_count'], 'node')} now"
