"""Every way to drain a node agrees on which pods leave. `tests/cluster/test_kubectl.py` adds the real kubectl."""

import pytest

from dashboard.board.refusals import describe_refusal
from scheduler import services, store
from scheduler.engine.objects import merge_patch
from scheduler.engine.settings import Settings
from scheduler.engine.simulation.batch import load_simulation
from scheduler.fixes.search import Search
from scheduler.models import KubeObject, Node, Pod
from scheduler.selectors.problems import load_diagnosis
from scheduler.services.edits.undo import undo
from tests.agreement.drain_cases import CASES, DB, STUCK_DB, WAITING, build_node
from tests.dashboard.board.edits.forecasting import finish_run, play_all
from tests.dashboard.board.frames.fetching import fetch_late_frame, fetch_status, fetch_status_text
from tests.dashboard.board.status.status_line import read_detail, read_note, read_sentence
from tests.dashboard.board.table.reading import index_foreseen
from tests.dashboard.kube.client import PODS, KubeClient
from tests.dashboard.what_if.pages import PAGE, answer
from tests.scheduler.admin.admin_page import run_action
from tests.what_if.asking import ask
from tests.what_if.manifests import apart, node, pod, running, workload

pytestmark = [pytest.mark.django_db, pytest.mark.usefixtures("plain_static"), pytest.mark.sqlite_only]
ALL = WAITING | {"instant"}
LOST = CASES["lost"][0]
LOSSES = {"force": True, "delete_emptydir_data": True}


def create_shop(objects, grace_periods=True):
    return services.cluster_create("shop", objects, settings=Settings(grace_periods=grace_periods))


def list_staying(cluster):
    return {info.pod.name for info in store.state_at(cluster.pk).cluster.pods_on("a")}


def send(client, command, selected, **fields):
    body = {"command": command, "selected": selected, **fields}
    assert client.post("/c/shop/commands/", body, content_type="application/json").json()["ok"]


def drain(way, client, user, cluster):
    if way == "board":
        send(client, "drain", "node:a")
    elif way == "page":
        assert client.post("/c/shop/nodes/a/drain/").status_code == 302
    elif way == "admin":
        assert run_action(client, Node, "drain", Node.objects.filter(name="a"), _confirmed="1").status_code == 302
    elif way == "what-if":
        job = answer(client, kind="drain", selector="a", seeds="1", force="on", delete_emptydir_data="on")
        assert client.post(f"{PAGE}{job.pk}/try/").status_code == 302
    else:
        kube, headers = KubeClient(user, cluster), {"kubectl-session": "one", "kubectl-command": "kubectl drain"}
        kube.send(
            "PATCH", "api/v1/nodes/a", {"spec": {"unschedulable": True}}, "application/merge-patch+json", **headers
        )
        for name in sorted(ALL):
            kube.send("POST", f"{PODS}/{name}/eviction", {"metadata": {"name": name}}, **headers)


@pytest.mark.sweep
@pytest.mark.parametrize("way", ["board", "page", "admin", "what-if", "kubectl"])
@pytest.mark.parametrize("case", CASES)
def test_the_same_pods_leave(case, way, admin_client, admin_user):
    objects, staying = CASES[case]
    cluster = create_shop(objects)
    drain(way, admin_client, admin_user, cluster)
    finish_run(cluster)
    assert list_staying(cluster) == staying
    if case.startswith("lost"):
        assert "pods stay Terminating, because a is unreachable" in read_sentence(fetch_status(admin_client, "shop"))


@pytest.mark.sweep
@pytest.mark.parametrize("case", CASES)
def test_what_if_names_the_pods_that_leave(case):
    objects, staying = CASES[case]
    result = ask(objects, "drain", nodes=("a",), force=True, delete_emptydir_data=True)
    assert {move.pod for move in result.moves} == {f"default/{name}" for name in ALL - staying}
    assert bool(result.blockers) == bool(staying)


@pytest.mark.sweep
@pytest.mark.database
@pytest.mark.parametrize("grace_periods", [True, False])
def test_a_drain_waits_until_the_node_is_back(admin_client, grace_periods):
    cluster = create_shop([build_node(), node("b"), *DB], grace_periods)
    send(admin_client, "drain", "node:a")
    text = fetch_status_text(admin_client, "shop")
    assert "Drain blocked" in text
    assert "db-0 stays Terminating, because a is unreachable" in text
    assert "anyway" not in text
    finish_run(cluster)
    assert list_staying(cluster) == {"db-0"}
    ready = {"status": {"conditions": [{"type": "Ready", "status": "True"}]}}
    services.objects_change(cluster.pk, [("Node", "", "a")], lambda manifest: merge_patch(manifest, ready))
    finish_run(cluster)
    assert store.state_at(cluster.pk).pods["default/db-0"].node_name == "b"
    assert "blocked" not in read_sentence(fetch_status(admin_client, "shop"))


def test_a_cordon_is_not_called_a_blocked_drain(admin_client):
    cluster = create_shop([build_node(), node("b"), *STUCK_DB])
    services.nodes_cordon(cluster.pk, ["a"])
    finish_run(cluster)
    assert "blocked" not in fetch_status_text(admin_client, "shop")


def test_undo_takes_the_evictions_back(admin_client):
    cluster = create_shop(LOST)
    send(admin_client, "drain", "node:a")
    undo(cluster.pk)
    assert {one.name for one in store.state_at(cluster.pk).pods.values() if not one.is_terminating} == ALL


def test_ignoring_budgets_forces_no_deletion():
    cluster = create_shop(CASES["lost-and-budgeted"][0])
    services.nodes_drain(cluster.pk, ["a"], ignore_budgets=True, **LOSSES)
    assert list_staying(cluster) == WAITING
    assert store.state_at(cluster.pk).pods["default/db-0"].is_terminating


@pytest.mark.sweep
@pytest.mark.parametrize("grace_periods", [False, True])
@pytest.mark.parametrize("kind", ["StatefulSet", "Deployment", "DaemonSet"])
def test_a_restart_leaves_the_pod_terminating(admin_client, kind, grace_periods):
    manifest = workload(
        kind, "app", None if kind == "DaemonSet" else 1, tolerations=[{"operator": "Exists"}] * (kind == "DaemonSet")
    )
    cluster = create_shop([build_node(), node("b"), *running(manifest, "a")], grace_periods)
    send(admin_client, "restart-pods", f"workload:{kind}/default/app")
    why = "app-0 stays Terminating, because a is unreachable"
    assert why in fetch_status_text(admin_client, "shop")
    finish_run(cluster)
    assert list_staying(cluster) == {"app-0"}
    assert why in read_note(fetch_status(admin_client, "shop"))


def test_deleting_a_workload_in_the_admin_does_not_force_its_pods(admin_client):
    cluster = services.cluster_create("shop", LOST, settings=Settings(controllers=True))
    run_action(admin_client, KubeObject, "delete_selected", KubeObject.objects.filter(name="db"), post="yes")
    assert store.state_at(cluster.pk).pods["default/db-0"].is_terminating


@pytest.mark.sweep
@pytest.mark.parametrize(("case", "is_forced"), [("healthy", False), ("lost-long-ago", True)])
def test_a_forced_deletion_is_called_one(admin_client, case, is_forced):
    cluster = create_shop(CASES[case][0])
    rows = Pod.objects.filter(name="db-0")
    dock = admin_client.get("/c/shop/inspector/", {"select": "pod:default/db-0"}).text
    assert {"Force deletion" in dock, "two running copies" in dock, "stays Terminating" in dock} == {is_forced}
    page = run_action(admin_client, Pod, "requeue", rows)
    assert {"forced deletion" in page.text, "two running copies" in page.text} == {is_forced}
    send(admin_client, "delete-pod", "pod:default/db-0", force=True)
    assert "Force-deleted default/db-0" in fetch_status_text(admin_client, "shop")
    run_action(admin_client, Pod, "delete_selected", Pod.objects.filter(name="bare"), post="yes")
    assert list_staying(cluster) == {"web-0", "instant", "bare"}


def test_the_forecast_of_a_lost_nodes_deletion_warns_of_two_running_copies(admin_client):
    for case, is_forced in (("healthy", False), ("lost", True)):
        cluster = services.cluster_create(case, CASES[case][0])
        services.objects_delete(cluster.pk, [("Node", "", "a")])
        assert ("two running copies" in fetch_status_text(admin_client, case)) == is_forced


def test_a_grace_period_of_zero_forces_a_drain():
    cluster = create_shop(LOST)
    services.nodes_drain(cluster.pk, ["a"], grace_seconds=0, **LOSSES)
    assert list_staying(cluster) == set()


STOPPING_DB = [DB[0], merge_patch(STUCK_DB[1], {"metadata": {"deletionTimestamp": "2025-01-01T00:00:20Z"}})]


@pytest.mark.parametrize("db", [DB, STOPPING_DB], ids=["running", "terminating"])
@pytest.mark.parametrize(("first", "is_offered"), [(node("a"), True), (build_node(), False)], ids=["ready", "lost"])
def test_no_fix_counts_on_a_pod_leaving_a_lost_node(db, first, is_offered):
    waiting = pod("x", tolerations=[{"operator": "Exists"}], **apart("db"))
    search = Search(load_simulation([first, *db, waiting], None), "default/x")
    edited = {edit.key for tried in search.tried() if tried.result.fits for edit in tried.fix.edits}
    assert (("Pod", "default", "db-0") in edited) == is_offered


@pytest.mark.sweep
@pytest.mark.parametrize("commands", [("lose", "drain"), ("drain", "lose")])
def test_a_loss_and_a_drain_together_force_nothing(admin_client, commands):
    cluster = create_shop(CASES["healthy"][0])
    for command in commands:
        send(admin_client, command, "node:a")
    cluster.refresh_from_db()
    blockers = play_all(cluster).result.blockers
    assert {blocker.name for blocker in blockers} == WAITING


def test_a_restart_is_not_said_to_spare_the_pods_of_a_lost_node(admin_client):
    create_shop(CASES["healthy"][0])
    send(admin_client, "lose", "node:a")
    send(admin_client, "restart-pods", "workload:Deployment/default/web")
    forecast = read_detail(fetch_status(admin_client, "shop"), "Edit 2")
    assert forecast.startswith("Started a restart of default/web. ")
    assert "no longer" not in forecast


@pytest.mark.slow
def test_a_stuck_pod_whose_owner_was_not_dumped_is_told_truthfully(admin_client):
    unready = {"status": {"conditions": [{"type": "Ready", "status": "False"}]}}
    *web, replica = running(workload("Deployment", "web", 1), "a")
    cluster = create_shop([build_node(), node("b"), STUCK_DB[1], *web, merge_patch(replica, unready)])
    page = admin_client.get("/c/shop/pods/default/db-0/").text
    assert "stays Terminating, because" in page
    assert "until you delete it" not in page
    fixes = admin_client.get(f"/c/shop/problems/{load_diagnosis(cluster).findings[0].id}/fix/").text
    assert "The effect on StatefulSet default/db is unknown" in fixes
    assert "Does not solve it" not in fixes
    send(admin_client, "delete-pod", "pod:default/db-0", force=True)
    [row] = [row for row in index_foreseen(fetch_late_frame(admin_client, "shop")).values() if row.owner[2] == "db"]
    assert "chance" not in row.reason


def test_a_drain_that_changes_no_pod_is_blocked_too(admin_client):
    settings = Settings(controllers=True)  # or the drain would annotate the pod
    cluster = services.cluster_create("shop", [build_node("False"), node("b"), *STUCK_DB], settings=settings)
    send(admin_client, "drain", "node:a")
    cluster.refresh_from_db()
    sentence = "The drain is **blocked**: `db-0` stays Terminating, because `a` is not ready."
    assert describe_refusal(cluster, cluster.seq) == sentence
