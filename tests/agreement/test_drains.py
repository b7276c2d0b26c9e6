"""The node's page and the admin give what-if's verdict on a drain."""

import msgspec
import pytest
from django.utils import timezone
from django.utils.html import escape

from scheduler import services, store
from scheduler.engine.commands import ChangeProfile
from scheduler.models import Cluster, Node
from scheduler.models.mirror import Mirror
from scheduler.selectors import evictions
from scheduler.what_if import preview
from tests.agreement.what_if_entry_points import ask_everywhere
from tests.scheduler.admin.admin_page import run_action
from tests.what_if.manifests import budget, deployment, node, pod, running, workload

pytestmark = [pytest.mark.django_db, pytest.mark.usefixtures("plain_static"), pytest.mark.sqlite_only]
NODES, WEB = [node("a"), node("b")], running(deployment("web", 1), "a")
UNREACHABLE = node("a") | {"status": node("a")["status"] | {"conditions": [{"type": "Ready", "status": "Unknown"}]}}
JOB = running(workload("Job", "web", fields={"backoffLimit": 0}), "a")
OPERATOR = pod("web-0", "a", owner=("db.example.com/v1", "Database", "web"))
CASES = {  # objects; the verdict and the pod's outcome for a drain, and for a deletion
    "room elsewhere": ([*NODES, *WEB], ("ok", "is rescheduled"), ("ok", "is rescheduled")),
    "no room": ([node("a"), *WEB], ("fails", "would stay Pending"), ("fails", "would stay Pending")),
    "unreachable": ([UNREACHABLE, node("b"), *WEB], ("fails", "would stay Terminating"), ("ok", "is rescheduled")),
    "Job": ([*NODES, *JOB], ("fails", "would not run again"), ("fails", "would not run again")),
    "operator": ([*NODES, OPERATOR], ("unknown", "has an unknown outcome"), ("unknown", "has an unknown outcome")),
    "budget": (
        [*NODES, *WEB, budget("web", minAvailable=1)],
        ("fails", "is blocked by a PodDisruptionBudget"),
        ("ok", "is rescheduled"),
    ),
    "unmanaged": ([*NODES, pod("web-0", "a")], ("fails", "is not recreated"), ("fails", "is not recreated")),
}


def read_page(client, action, **query):
    """Return the verdict, the headings of the pods, and the HTML."""
    page = client.get(f"/c/shop/nodes/a/{action}/", query)
    shown = page.context["preview"]
    assert f'data-status="{shown.result.verdict}"' in page.text
    return shown.result.verdict, [part.title for part in shown.parts], page.text


def read_admin(client, action):
    return run_action(client, Node, action, Node.objects.filter(name="a")).text


def check_drain(capsys, client, user, cluster, verdict):
    """Every entry point has this verdict, and the previews show what-if's summary and reasons."""
    flags = {"kind": "drain", "force": True, "delete_emptydir_data": True}
    arguments = ["drain", "--node", "a", "--force", "--delete-emptydir-data"]
    results = ask_everywhere(
        capsys, client, user, cluster, arguments, flags | {"nodes": ["a"]}, flags | {"selector": "a"}
    )
    shown, titles, page = read_page(client, "drain")
    assert {shown, *(result["verdict"] for result in results.values())} == {verdict}
    result, admin = results["command"], read_admin(client, "drain")
    assert f"Verdict: {verdict}." in admin
    causes = [found["cause"] for found in result["blockers"] + result["workloads"] if found.get("status") != "recovers"]
    for text in map(escape, (result["summary"], *result["unknowns"], *causes)):
        assert text in page
        assert text in admin
    return titles


@pytest.mark.slow
@pytest.mark.parametrize("case", CASES)
def test_a_drain_has_one_verdict_and_a_deletion_is_judged_by_the_same_rules(case, capsys, admin_client, admin_user):
    objects, drain, deletion = CASES[case]
    cluster = services.cluster_create("shop", objects)
    assert check_drain(capsys, admin_client, admin_user, cluster, drain[0]) == [f"1 pod {drain[1]}"]
    assert read_page(admin_client, "delete")[:2] == (deletion[0], [f"1 pod {deletion[1]}"])
    assert f"Verdict: {deletion[0]}." in read_admin(admin_client, "delete_selected")


@pytest.mark.slow
def test_what_the_input_lacks_makes_every_preview_unknown(capsys, admin_client, admin_user):
    cluster = services.cluster_create("shop", [*NODES, *WEB])
    with store.reading(cluster.pk) as state:
        settings = msgspec.to_builtins(state.settings) | {"omissions": ["Plugin <Coscheduling> is not simulated."]}
        command = ChangeProfile(state.configuration, settings)
    services.execute(cluster.pk, command)
    check_drain(capsys, admin_client, admin_user, cluster, "unknown")
    assert read_page(admin_client, "delete")[0] == "unknown"


@pytest.mark.slow
@pytest.mark.database
def test_the_warnings_of_an_earlier_releases_mirror_hold_for_its_branch(capsys, admin_client, admin_user):
    mirror, branch = (services.cluster_create(name, [*NODES, *WEB]) for name in ("live", "shop"))
    Mirror.objects.create(cluster=mirror, synced=timezone.now(), warnings=["Cannot list poddisruptionbudgets."])
    Cluster.objects.filter(pk=branch.pk).update(parent=mirror)
    check_drain(capsys, admin_client, admin_user, branch, "unknown")


def test_ignoring_budgets_lifts_only_their_refusal(admin_client):
    services.cluster_create("shop", CASES["budget"][0])
    assert read_page(admin_client, "drain", budgets="ignore")[:2] == ("ok", ["1 pod is rescheduled"])


def test_deleting_the_only_etcd_member_fails(admin_client):
    etcd = pod("etcd-a", "a", labels={"component": "etcd"}, annotations={"kubernetes.io/config.mirror": "x"})
    etcd["metadata"]["namespace"] = "kube-system"
    services.cluster_create("shop", [*NODES, etcd])
    assert (read_page(admin_client, "drain")[0], read_page(admin_client, "delete")[0]) == ("ok", "fails")


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("module", "limit", "value"), [(preview, "MAX_STEPS", 1), (evictions, "MAX_OBJECTS", 2), (evictions, "SECONDS", -1)]
)
def test_a_preview_beyond_its_budget_is_unknown(admin_client, monkeypatch, module, limit, value):
    monkeypatch.setattr(module, limit, value)
    services.cluster_create("shop", [*NODES, *WEB])
    assert read_page(admin_client, "drain")[:2] == ("unknown", ["1 pod has an unknown outcome"])
    assert "Verdict: unknown." in read_admin(admin_client, "drain")
