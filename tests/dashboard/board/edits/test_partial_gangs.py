"""Run binds the pods of a PodGroup one by one, and the pages say what a real scheduler would do."""

import pytest

from scheduler import services
from scheduler.selectors.problems import load_diagnosis
from tests.dashboard.board.edits.editing import import_objects
from tests.dashboard.board.edits.forecasting import finish_run, forecast_last
from tests.what_if import manifests as build

pytestmark = [pytest.mark.django_db, pytest.mark.sqlite_only]
GROUP = {"apiVersion": "scheduling.x-k8s.io/v1alpha1", "kind": "PodGroup", "spec": {"minMember": 3}}
GROUP["metadata"] = {"name": "train", "namespace": "default"}
NONE_STARTS = "a real scheduler would start none"


def build_members(replicas):
    manifest = build.deployment("train", replicas, "2")
    manifest["spec"]["template"]["metadata"]["labels"]["scheduling.x-k8s.io/pod-group"] = "train"
    return manifest


@pytest.mark.sweep
@pytest.mark.parametrize("replicas", [2, 3])
def test_no_member_counts_after_run(tmp_path, admin_client, replicas):
    cluster = import_objects(tmp_path, [build.node("a"), GROUP, build_members(replicas)])
    finish_run(cluster)
    (problem,) = load_diagnosis(cluster).problems
    assert (problem.ready, problem.affected, problem.diagnosis.cause.code) == (0, replicas, "gang")
    assert "cannot start" in admin_client.get("/c/test/problems/").text
    assert NONE_STARTS in admin_client.get("/c/test/").text


def test_the_forecast_counts_no_member(tmp_path):
    cluster = import_objects(tmp_path, [build.node("a"), GROUP])
    services.objects_apply(cluster.pk, [build_members(3)])
    outcome = forecast_last(cluster).outcome
    assert "**0 of 3**" in outcome.heading
    assert NONE_STARTS in outcome.details


def test_a_gang_that_has_started_goes_on_with_fewer_pods(tmp_path):
    cluster = import_objects(tmp_path, [build.node("a"), build.node("b", cpu="2"), GROUP, build_members(3)])
    finish_run(cluster)
    services.nodes_drain(cluster.pk, ["b"])
    finish_run(cluster)
    assert [problem.ready for problem in load_diagnosis(cluster).problems] == [2]
