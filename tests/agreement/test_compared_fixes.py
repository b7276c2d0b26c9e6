"""A fix's Compare says what the forecast says after Try, also to a reader, on a mirror and in the past."""

import html

import pytest

from scheduler import services, store
from scheduler.analysis.workloads.summaries import summarize_workloads
from scheduler.engine.objects import get_kind
from scheduler.models import Cluster
from scheduler.models.mirror import Mirror
from scheduler.selectors.edits import load_edits
from scheduler.selectors.problems import load_diagnosis
from scheduler.services.edits.undo import undo_to
from scheduler.services.loading.imports import DEMOS
from scheduler.services.trials import forecasts
from scheduler.what_if.forecast.report import complete_result
from tests.dashboard.board.drafting import fetch_preview, list_offered_fixes, send_draft
from tests.dashboard.board.edits.forecasting import play_last
from tests.dashboard.pods.fixing import patient
from tests.dashboard.roles import create_user, log_in
from tests.diagnosis.subset_cases import build_node, build_united
from tests.fixes.dumps import build_cluster, dump
from tests.fixes.fix_cases import CASES, PLACED, SECRET
from tests.sampling import IS_FULL
from tests.scheduler.builders import a_cluster, store_unchecked
from tests.scheduler.playing import patch

pytestmark = [pytest.mark.django_db, pytest.mark.sqlite_only, pytest.mark.usefixtures("plain_static", "patient")]
__all__ = ["patient"]


def dump_case(case):
    return [one | {"apiVersion": get_kind(one["kind"]).api_version} for one in dump(build_cluster(case[0]))]


def create_case(case):
    """Return a dump whose controllers are off."""
    return a_cluster(nodes=0, pods=0, bound=0, more=dump_case(case))


def take_steps(cluster, steps):
    for _ in range(steps):
        services.take_step(cluster.pk)
    cluster.refresh_from_db()
    return cluster


def list_queries(client, cluster, route):
    """Return the queries of the fixes that a page offers."""
    return list_offered_fixes(client.get(f"/c/{cluster.name}/{route}").text)


def list_problem_fixes(client, cluster):
    routes = (f"problems/{finding.id}/fix/" for finding in load_diagnosis(cluster).findings)
    return [query for route in routes for query in list_queries(client, cluster, route)]


def list_pod_fixes(client, cluster, pod="", title=""):
    pod = pod or min(key for key, one in store.state_at(cluster.pk).pods.items() if not one.node_name)
    fixes = client.get(f"/c/{cluster.name}/pods/{pod}/fixes.json").json()["fixes"]
    chosen = (fix for fix in fixes if fix["outcome"] == "fits" and fix["title"].startswith(title))
    return [f"pod={pod}&fix={fix['id']}" for fix in chosen]


def read_result(result):
    rows = {row.key: (row.status, row.before, row.after, row.desired, row.pending) for row in result.workloads}
    return result.verdict, rows, result.nodes_added, len(result.nodes_removed)


def check_fix(admin, reader, cluster, query, at=None):
    """Compare the fix as both users, try it, and take it back. Return the page that the admin saw."""
    url, head = f"/c/{cluster.name}/what-if/fix/", cluster.seq
    page, masked = (client.get(f"{url}?{query}&at={at or ''}") for client in (admin, reader))
    cluster.refresh_from_db()
    assert (page.status_code, masked.status_code, cluster.seq) == (200, 200, head), query
    assert html.escape(SECRET) not in masked.text

    board = send_draft(admin, cluster, at, fix=query).json()["address"]
    tried = Cluster.objects.get(name=board.split("/")[2])
    pair = play_last(tried)
    outcome = forecasts.summarize_pair(pair).outcome
    forecast = complete_result(pair, outcome)
    assert page.context["result"].summary == forecast.summary
    assert read_result(page.context["result"]) == read_result(masked.context["result"]) == read_result(forecast)

    if tried == cluster:
        undo_to(cluster.pk, load_edits(cluster.pk, tried.seq).last.undo_seq, "", tried.seq)
        cluster.refresh_from_db()
    return page


@pytest.fixture
def reader():
    return log_in(create_user("vera", "viewer"))


@pytest.mark.sweep
@pytest.mark.parametrize("name", CASES if IS_FULL else ["large replicas", "fragmented", "daemon overhead"])
def test_the_fixes_of_a_dump_whose_controllers_are_off(admin_client, reader, name):
    cluster = create_case(CASES[name])
    state = store.state_at(cluster.pk)
    queries = list_pod_fixes(reader, cluster) if len(state.queue) else []
    assert IS_FULL or (queries and not state.settings.controllers)
    for query in queries if IS_FULL else queries[:1]:
        check_fix(admin_client, reader, cluster, query)


@pytest.mark.slow
def test_a_volume_can_be_restored_on_another_node(admin_client, reader):
    cluster = create_case(CASES["node of a volume gone"])
    check_fix(admin_client, reader, cluster, *list_pod_fixes(reader, cluster, title="Restore"))


@pytest.mark.slow
def test_a_fix_that_needs_an_autoscaler(admin_client, reader):
    cluster = DEMOS["autoscaled"]("autoscaled")
    finding = next(found for found in load_diagnosis(cluster).findings if "cpu limit" in found.title)
    query = list_queries(reader, cluster, f"problems/{finding.id}/fix/")[0]
    assert check_fix(admin_client, reader, cluster, query).context["result"].nodes_added


@pytest.mark.slow
def test_a_preview_keeps_the_launches_that_are_under_way(admin_client):
    cluster = take_steps(DEMOS["autoscaled"]("autoscaled"), 6)
    preview = fetch_preview(admin_client, cluster, texts={"Node//general-a-01|memory": "3Gi"})
    assert "sooner" not in preview["sentence"]


@pytest.mark.slow
def test_a_fix_that_preempts_and_is_made_in_the_past_before_another_edit(admin_client, reader):
    tour = take_steps(DEMOS["tour"](), 3)
    at, [query] = tour.seq, list_pod_fixes(reader, tour, "shop/report", "Raise priority")
    patch(take_steps(tour, 1), ("Node", "", "node-a1"), {"spec": {"unschedulable": True}})
    tour.refresh_from_db()
    assert "would preempt" in check_fix(admin_client, reader, tour, f"{query}&event={at}", at).text


@pytest.mark.slow
def test_a_fix_that_places_pods_differently(admin_client, reader):
    cluster = create_case(PLACED["replicas on one node"])
    kind, namespace, name = next(key for key in summarize_workloads(store.state_at(cluster.pk)) if key[2] == "x")
    query = list_queries(reader, cluster, f"workloads/{kind}/{namespace}/{name}/placement/?fixes=1")[0]
    assert check_fix(admin_client, reader, cluster, query).context["effects"]


@pytest.mark.slow
def test_the_fix_of_a_subset(admin_client, reader):
    cluster = take_steps(services.cluster_create("c", [build_node("c1"), build_united()]), 4)
    [row] = check_fix(admin_client, reader, cluster, list_problem_fixes(reader, cluster)[0]).context["result"].workloads
    assert (row.after, row.desired) == (2, 4)


@pytest.mark.slow
def test_a_fix_for_a_workload_that_a_mirror_saw_after_its_first_listing(admin_client, reader):
    manifests = dump_case(CASES["large replicas"])
    cluster = a_cluster(nodes=0, pods=0, bound=0, more=[one for one in manifests if one["kind"] == "Node"])
    store_unchecked(cluster.pk, [one for one in manifests if one["kind"] != "Node"])
    Mirror.objects.create(cluster=cluster)
    cluster.refresh_from_db()
    check_fix(admin_client, reader, cluster, list_pod_fixes(reader, cluster)[0])
    assert Cluster.objects.count() == 2
