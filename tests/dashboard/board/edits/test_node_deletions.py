"""Nodes that are deleted without a drain: their budgets, and the Problems page while their pods come back."""

import pytest

from scheduler import services
from scheduler.admin.node_actions import describe_deletion
from scheduler.engine.objects import merge_patch
from scheduler.models import Node
from tests.dashboard.board.edits.editing import import_objects
from tests.dashboard.board.edits.forecasting import finish_run, forecast_last
from tests.what_if import manifests as build

pytestmark = [pytest.mark.django_db, pytest.mark.sqlite_only, pytest.mark.usefixtures("plain_static")]


def import_web(tmp_path, unavailable=1, **metadata):
    nodes = [merge_patch(build.node("a"), {"metadata": metadata}), build.node("b", cpu="8")]
    web = build.running(build.deployment("web", 3), "a", "a", "b")
    return import_objects(tmp_path, [*nodes, *web, build.budget("web", maxUnavailable=unavailable)])


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("unavailable", "confirmed", "foreseen"),
    [
        (
            1,
            " It breaks the disruption budget of default/web.",
            "`default/web` would be below its disruption budget for a while.",
        ),
        (2, "", ""),
    ],
)
def test_the_confirmation_and_the_forecast_name_a_broken_budget(tmp_path, unavailable, confirmed, foreseen):
    cluster = import_web(tmp_path, unavailable)
    verdict = describe_deletion([Node.objects.get(name="a")])[0]
    assert verdict == f"Verdict: ok. The deletion moves 2 pods.{confirmed}"
    services.objects_delete(cluster.pk, [("Node", "", "a")])
    assert forecast_last(cluster).outcome.reason == foreseen


def test_a_drain_breaks_no_budget(tmp_path):
    cluster = import_web(tmp_path)
    services.nodes_drain(cluster.pk, ["a"])
    assert "budget for a while" not in forecast_last(cluster).outcome.details


def test_a_nodes_finalizer_is_not_checked(tmp_path):
    cluster = import_web(tmp_path, finalizers=["example.com/drain"])
    services.objects_delete(cluster.pk, [("Node", "", "a")])
    assert "whether the finalizer example.com/drain drains a node first" in forecast_last(cluster).outcome.not_checked


@pytest.mark.slow
def test_problems_counts_a_workload_whose_new_pods_are_on_their_way(tmp_path, admin_client):
    def count_degraded():
        return admin_client.get("/c/test/problems/").context["counters"][1].number

    cluster = import_web(tmp_path)
    assert count_degraded() == 0
    services.objects_delete(cluster.pk, [("Node", "", "a")])
    services.take_step(cluster.pk)
    assert admin_client.get("/c/test/problems/count.json").json()["problems"] == 0
    assert count_degraded() == admin_client.get("/c/test/workloads/").context["short"] == 1
    finish_run(cluster)
    assert count_degraded() == 0
