"""What the log records about a workload's pods outranks what a replay guesses."""

from io import StringIO

import pytest
from django.core.management import call_command

from scheduler import services
from scheduler.models import Node
from scheduler.models.mirror import Mirror
from scheduler.selectors.placement_record import load_placement_records
from scheduler.services.resources.workloads import workloads_scale
from tests.dashboard.board.edits.editing import WEB, import_objects
from tests.dashboard.board.edits.forecasting import finish_run, import_production
from tests.what_if import manifests as build

pytestmark = [pytest.mark.django_db, pytest.mark.sqlite_only, pytest.mark.usefixtures("plain_static")]


def drain(cluster, node="a1"):
    services.nodes_drain(cluster.pk, [node], force=True, delete_emptydir_data=True)


def preempt(cluster):
    urgent = build.pod("urgent", cpu="4", priorityClassName="high", nodeSelector={build.HOSTNAME: "a1"})
    services.objects_apply(cluster.pk, [build.priority_class("high", 9), urgent])


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("edit", "texts"),
    [
        (drain, ["Edit 1 moved a pod from `a` to `b`: `a1` is drained."]),
        (preempt, ["A pod moved from `a` to `b`: preempted by `default/urgent`."]),
        (lambda cluster: workloads_scale(cluster.pk, [WEB], 2), ["A pod was placed on `b1`."]),
        (lambda cluster: services.nodes_cordon(cluster.pk, ["a1"]), []),
    ],
)
def test_each_change_has_its_recorded_cause(tmp_path, edit, texts):
    cluster = import_objects(tmp_path, [*build.zoned_nodes()[:2], *build.running(build.deployment("web", 1), "a1")])
    edit(cluster)
    finish_run(cluster)
    record = load_placement_records(cluster).get(WEB)
    assert (record.texts, record.has_departures) == (texts, edit in (drain, preempt))


def test_equal_changes_share_a_sentence_and_the_oldest_comes_first(tmp_path):
    cluster = import_objects(tmp_path, [*build.zoned_nodes()[:2], *build.running(build.deployment("web", 1), "a1")])
    workloads_scale(cluster.pk, [WEB], 4)
    finish_run(cluster)
    drain(cluster)
    finish_run(cluster)
    assert load_placement_records(cluster).get(WEB).texts == [
        "3 pods were placed on `b1` and `a1`.",
        "Edit 2 moved 2 pods from `a` to `b`: `a1` is drained.",
    ]


def test_only_the_latest_sentences_are_listed(tmp_path):
    cluster = import_objects(tmp_path, [*build.zoned_nodes()[:1], *build.running(build.deployment("web", 1), "a1")])
    for replicas in (3, 1) * 3:
        workloads_scale(cluster.pk, [WEB], replicas)
        finish_run(cluster)
    texts = load_placement_records(cluster).get(WEB).texts
    assert (texts[0], texts[-2], len(texts)) == ("2 earlier changes are not listed.", "2 pods were placed on `a1`.", 6)


@pytest.mark.parametrize("is_mirror", [False, True])
def test_a_departure_counts_for_other_workloads_except_in_a_mirror(tmp_path, is_mirror):
    workloads = [*build.running(build.deployment("web", 1), "a1"), *build.running(build.deployment("api", 1), "b1")]
    cluster = import_objects(tmp_path, [*build.zoned_nodes()[:2], *workloads])
    drain(cluster)
    finish_run(cluster)
    if is_mirror:
        Mirror.objects.create(cluster=cluster)
    records = load_placement_records(cluster)
    assert records.get(WEB).has_departures
    for name in ("api", "unknown"):
        assert records.get(("Deployment", "default", name)).has_departures != is_mirror


@pytest.mark.slow
def test_a_drain_is_not_blamed_on_an_old_rollout(admin_client):
    cluster = import_production()
    drain(cluster, Node.objects.get(name__startswith="ip-10-0-46-163").name)
    finish_run(cluster)
    output = StringIO()
    call_command("explain", "deployment/reviews", "-n", "shop", "--cluster", "production", stdout=output)
    page = admin_client.get("/c/production/workloads/Deployment/shop/reviews/placement/")
    for text in (page.text, output.getvalue()):
        assert "Edit 1 moved a pod from " in text
        assert "probably" not in text
