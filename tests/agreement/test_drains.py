"""A drain's forecast, on the board and in the admin, has what-if's verdict."""

import msgspec
import pytest
from django.utils import timezone
from django.utils.html import escape

from scheduler import services, store
from scheduler.admin.editing import preview
from scheduler.engine.commands import ChangeProfile
from scheduler.engine.formatting import strip_markup
from scheduler.models import Cluster, Node
from scheduler.models.mirror import Mirror
from tests.agreement.what_if_entry_points import ask_everywhere
from tests.dashboard.board.edits.forecasting import forecast_last
from tests.scheduler.admin.admin_page import run_action
from tests.what_if.manifests import budget, deployment, node, pod, running, workload

pytestmark = [pytest.mark.django_db, pytest.mark.usefixtures("plain_static"), pytest.mark.sqlite_only]
NODES, WEB = [node("a"), node("b")], running(deployment("web", 1), "a")
UNREACHABLE = node("a") | {"status": node("a")["status"] | {"conditions": [{"type": "Ready", "status": "Unknown"}]}}
JOB = running(workload("Job", "web", fields={"backoffLimit": 0}), "a")
OPERATOR = pod("web-0", "a", owner=("db.example.com/v1", "Database", "web"))
CASES = {  # objects, and the verdicts on a drain and on a deletion
    "room elsewhere": ([*NODES, *WEB], "ok", "ok"),
    "no room": ([node("a"), *WEB], "fails", "fails"),
    "unreachable": ([UNREACHABLE, node("b"), *WEB], "fails", "ok"),
    "Job": ([*NODES, *JOB], "fails", "fails"),
    "operator": ([*NODES, OPERATOR], "unknown", "unknown"),
    "budget": ([*NODES, *WEB, budget("web", minAvailable=1)], "fails", "ok"),
    "unmanaged": ([*NODES, pod("web-0", "a")], "fails", "fails"),
}


def check_forecast(client, cluster, action, verdict):
    """The admin shows the forecast that the edit then has on the node's page."""
    admin = run_action(client, Node, {"delete": "delete_selected"}.get(action, action), cluster.nodes.filter(name="a"))
    assert client.post(f"/c/shop/nodes/a/{action}/").status_code == 302
    cluster.refresh_from_db()
    outcome = forecast_last(cluster).outcome
    assert outcome.verdict == verdict
    assert escape(strip_markup(outcome.heading)) in admin.text
    services.undo(cluster.pk)


def check_drain(capsys, client, user, cluster, verdict):
    flags = {"kind": "drain", "force": True, "delete_emptydir_data": True}
    arguments = ["drain", "--node", "a", "--force", "--delete-emptydir-data"]
    results = ask_everywhere(
        capsys, client, user, cluster, arguments, flags | {"nodes": ["a"]}, flags | {"selector": "a"}
    )
    assert {result["verdict"] for result in results.values()} == {verdict}
    check_forecast(client, cluster, "drain", verdict)


@pytest.mark.slow
@pytest.mark.parametrize("case", CASES)
def test_a_drain_has_one_verdict_and_a_deletion_is_judged_by_the_same_rules(case, capsys, admin_client, admin_user):
    objects, drain, deletion = CASES[case]
    cluster = services.cluster_create("shop", objects)
    check_drain(capsys, admin_client, admin_user, cluster, drain)
    check_forecast(admin_client, cluster, "delete", deletion)


@pytest.mark.slow
def test_what_the_input_lacks_makes_every_forecast_unknown(capsys, admin_client, admin_user):
    cluster = services.cluster_create("shop", [*NODES, *WEB])
    with store.reading(cluster.pk) as state:
        settings = msgspec.to_builtins(state.settings) | {"omissions": ["Plugin <Coscheduling> is not simulated."]}
        command = ChangeProfile(state.configuration, settings)
    services.execute(cluster.pk, command)
    check_drain(capsys, admin_client, admin_user, cluster, "unknown")
    check_forecast(admin_client, cluster, "delete", "unknown")


@pytest.mark.slow
@pytest.mark.database
def test_the_warnings_of_an_earlier_releases_mirror_hold_for_its_branch(capsys, admin_client, admin_user):
    mirror, branch = (services.cluster_create(name, [*NODES, *WEB]) for name in ("live", "shop"))
    Mirror.objects.create(cluster=mirror, synced=timezone.now(), warnings=["Cannot list poddisruptionbudgets."])
    Cluster.objects.filter(pk=branch.pk).update(parent=mirror)
    check_drain(capsys, admin_client, admin_user, branch, "unknown")


def test_deleting_the_only_etcd_member_fails(admin_client):
    etcd = pod("etcd-a", "a", labels={"component": "etcd"}, annotations={"kubernetes.io/config.mirror": "x"})
    etcd["metadata"]["namespace"] = "kube-system"
    cluster = services.cluster_create("shop", [*NODES, etcd])
    check_forecast(admin_client, cluster, "drain", "ok")
    check_forecast(admin_client, cluster, "delete", "fails")


def test_the_admin_says_if_a_forecast_takes_too_long(admin_client, monkeypatch):
    monkeypatch.setattr(preview, "_MAX_SECONDS", -1)
    cluster = services.cluster_create("shop", [*NODES, *WEB])
    assert (
        "The simulation takes too long." in run_action(admin_client, Node, "drain", cluster.nodes.filter(name="a")).text
    )


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("kind", "action", "verdict"),
    [
        ("Deployment", "drain", "unknown"),
        ("Deployment", "delete", "ok"),
        ("StatefulSet", "delete", "unknown"),
        ("DaemonSet", "drain", "ok"),
    ],
)
def test_a_node_that_goes_before_the_pods_exist_does_not_show_that_it_can_go(kind, action, verdict, admin_client):
    web = workload(kind, "web", None if kind == "DaemonSet" else 2)
    cluster = services.cluster_create("shop", [*NODES, web, budget("web", minAvailable=2)])
    assert admin_client.post(f"/c/shop/nodes/a/{action}/").status_code == 302
    cluster.refresh_from_db()
    outcome = forecast_last(cluster).outcome
    assert (outcome.verdict, "had no node yet" in outcome.text) == (verdict, verdict == "unknown")
