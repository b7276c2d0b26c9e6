"""What the board says of a drain or a deletion: before its run, on the way, and at its end."""

import html
import re

import pytest
from django.utils.html import strip_tags

from scheduler import services, store
from scheduler.engine.objects import merge_patch
from scheduler.selectors.edit_warnings import load_edit_warnings
from scheduler.services.edits.undo import undoable, undoables
from tests.dashboard.board.edits.editing import import_objects, list_actions, read_log
from tests.dashboard.board.edits.forecasting import finish_run, forecast_last
from tests.dashboard.board.frames.fetching import fetch_late_frame, fetch_status
from tests.dashboard.board.inspector.builders import ShownInspector, send_edit
from tests.dashboard.board.status.status_line import read_detail, read_note, read_sentence
from tests.what_if.manifests import budget, deployment, mounting, node, pod, running, volume_and_claim, workload

pytestmark = [pytest.mark.django_db, pytest.mark.sqlite_only, pytest.mark.usefixtures("plain_static")]

NODES = [node("a1", "a"), node("a2", "a"), node("b1", "b", cpu="16")]
PAIR = running(deployment("pair", 2), "a1", "a2")
UNRUN = "stays Terminating: Podium does not run the controller of its finalizer example.com/backup."


def hold(manifest):
    return merge_patch(manifest, {"metadata": {"finalizers": ["example.com/backup"]}})


def drain(client, selected="zone:a"):
    answer = send_edit(client, "drain", selected, "test")
    assert answer["ok"], answer


def read_line(client):
    status = fetch_status(client, "test")
    return read_sentence(status), read_note(status)


def list_causes(client):
    return {line["label"]: line["cause"] for line in fetch_late_frame(client, "test")["table"]["lines"]}


@pytest.mark.parametrize(("fields", "stays"), [({}, True), ({"force": True}, False)])
def test_only_an_explicit_request_forces_a_pod_off_its_lost_node(admin_client, tmp_path, fields, stays):
    cluster = import_objects(tmp_path, [*NODES, pod("bare", on="a1")])
    send_edit(admin_client, "lose", "node:a1", "test")
    assert "data-force" in ShownInspector(admin_client, "pod:default/bare", "test").html
    send_edit(admin_client, "delete-pod", "pod:default/bare", "test", **fields)
    assert ("default/bare" in store.state_at(cluster.pk).pods) == stays
    assert list_actions(cluster)[-1] == ("Delete default/bare" if stays else "Force-delete default/bare")


def test_a_deleted_pod_is_no_harm_and_the_line_says_when_it_stops(admin_client, tmp_path):
    cluster = import_objects(tmp_path, [*NODES, pod("bare", on="a1")])
    assert "data-force" not in ShownInspector(admin_client, "pod:default/bare", "test").html
    send_edit(admin_client, "delete-pod", "pod:default/bare", "test")
    assert read_line(admin_client) == (
        "Deleted default/bare. No other pod would be affected.",
        "Next, in 30s: default/bare stops.",
    )
    assert forecast_last(cluster).outcome.verdict == "ok"


def test_a_namespace_goes_with_its_last_pod_and_is_undone_with_it(admin_client, tmp_path):
    namespace = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop"}}
    member = merge_patch(pod("bare", on="a1"), {"metadata": {"namespace": "shop"}})
    cluster = import_objects(tmp_path, [*NODES, namespace, member])
    services.objects_delete(cluster.pk, [("Namespace", "", "shop")])
    assert read_line(admin_client)[0] == "Deleted Namespace shop. shop/bare would be deleted."
    assert forecast_last(cluster).outcome.verdict == "ok"
    finish_run(cluster)
    texts = [action.text for action in undoables(cluster.pk, 2)]
    assert texts == ["Pod shop/bare stopped", "the deletion of Namespace shop"]


@pytest.mark.parametrize(
    ("key", "verdict", "note"),
    [
        (
            ("PersistentVolumeClaim", "default", "data"),
            "unknown",
            "Claim default/data stays Terminating, because a pod uses it.",
        ),
        (("PersistentVolume", "", "data"), "ok", "Volume data stays Terminating, because it is bound to a claim."),
    ],
)
def test_storage_in_use_is_said_to_stay(admin_client, tmp_path, key, verdict, note):
    db = running(workload("StatefulSet", "db", 1, **mounting("data")), "b1")
    cluster = import_objects(tmp_path, [*NODES, *volume_and_claim("data", ["b"]), *db])
    services.objects_delete(cluster.pk, [key])
    sentence, shown = read_line(admin_client)
    assert (sentence.startswith(f"Deleted {key[0]} "), shown) == (True, note)
    assert forecast_last(cluster).outcome.verdict == verdict
    cluster.refresh_from_db()
    assert bool(load_edit_warnings(cluster)) == (verdict == "unknown")


@pytest.mark.sweep
@pytest.mark.parametrize("name", ["bare", "db-0"])
def test_a_pod_that_a_finalizer_keeps_is_unknown_until_that_is_removed(admin_client, tmp_path, name):
    *db, member = running(workload("StatefulSet", "db", 1), "b1")
    cluster = import_objects(tmp_path, [*NODES, hold(pod("bare", on="a1")), *db, hold(member)])
    key = "Pod", "default", name
    services.objects_delete(cluster.pk, [key])
    outcome = forecast_last(cluster).outcome
    assert (outcome.verdict, outcome.failing, f"Pod default/{name} {UNRUN}" in outcome.text) == ("unknown", (), True)
    assert read_line(admin_client)[1].endswith(f"default/{name} stays Terminating: a finalizer remains.")
    finish_run(cluster)
    assert UNRUN in load_edit_warnings(cluster)[0]
    services.objects_change(cluster.pk, [key], lambda old: merge_patch(old, {"metadata": {"finalizers": None}}))
    finish_run(cluster)
    assert load_edit_warnings(cluster) == []


def test_a_drain_that_waits_for_a_finalizer_is_unknown_and_unfinished(admin_client, tmp_path):
    *pair, first, second = PAIR
    cluster = import_objects(tmp_path, [*NODES, *pair, hold(first), second])
    drain(admin_client)
    outcome = forecast_last(cluster).outcome
    assert (outcome.verdict, outcome.reason.endswith(f"{UNRUN} The drain waits for it.")) == ("unknown", True)
    assert "The drain would not get to `a2`." in outcome.details
    finish_run(cluster)
    sentence, note = read_line(admin_client)
    assert (sentence.startswith("Started a drain of zone a."), "a2 waits for its turn." in note) == (True, True)


def test_the_pods_of_a_deleted_node_go_later(admin_client, tmp_path):
    cluster = import_objects(tmp_path, [*NODES, *running(deployment("solo", 1), "a1"), pod("bare", on="a1")])
    services.objects_delete(cluster.pk, [("Node", "", "a1")])
    assert read_line(admin_client) == (
        "Deleted a1. default/bare would be lost.",
        "Next, in 50s: The garbage collector deletes 2 pods of a deleted node.",
    )
    assert forecast_last(cluster).outcome.interrupted == (("Deployment", "default", "solo"),)


def test_a_drain_names_the_emptydir_data_that_it_loses(admin_client, tmp_path):
    cache = running(deployment("cache", 2, volumes=[{"name": "tmp", "emptyDir": {}}]), "a1", "b1")
    cluster = import_objects(tmp_path, [*NODES, *cache])
    drain(admin_client, "node:a1")
    loss = "The emptyDir data of default/cache-0 would be lost. For that, kubectl drain needs --delete-emptydir-data."
    assert read_line(admin_client)[1].startswith(f"{loss} default/cache would have only 1 of 2 replicas ready for 1s.")
    assert read_sentence(admin_client.get("/c/test/nodes/a1/").text).endswith(loss)
    assert strip_tags(admin_client.get("/c/test/edits/1/result/").text).count(loss) == 1
    finish_run(cluster)
    assert "would be lost" not in strip_tags(admin_client.get("/c/test/edits/1/result/").text)
    assert read_line(admin_client)[1].startswith("The emptyDir data of default/cache-0 was lost.")


def test_the_link_to_what_if_has_the_options_of_the_button(admin_client, tmp_path):
    import_objects(tmp_path, [*NODES, *PAIR])
    link = re.search(r'href="([^"]*question=drain[^"]*)"', ShownInspector(admin_client, "zone:a", "test").html)[1]
    form = admin_client.get(html.unescape(link)).text
    assert all(f'name="{name}" checked' in form for name in ("force", "delete_emptydir_data"))
    assert 'value="topology.kubernetes.io/zone=a"' in form
    unlinked = admin_client.get("/c/test/what-if/?question=drain").text
    assert all(f'name="{name}" checked' in unlinked for name in ("force", "delete_emptydir_data"))


@pytest.mark.slow
def test_a_zone_is_drained_in_turn_and_waiting_for_a_budget_is_no_block(admin_client, tmp_path):
    two = [*running(deployment("two", 2), "a1", "a1"), budget("two", maxUnavailable=1)]
    cluster = import_objects(tmp_path, [*NODES, *PAIR, *two])
    drain(admin_client)
    outcome = forecast_last(cluster).outcome
    assert (outcome.verdict, outcome.interrupted) == ("ok", ())
    sentences = []
    while True:
        frame = fetch_late_frame(admin_client, "test")
        assert not re.search('[Dd]rain[^."]* blocked|blocks the drain', str(frame))
        sentences.append(read_sentence(frame["status"]))
        if not services.take_step(cluster.pk):
            break
    assert any(sentence.startswith("The drain turns to node a2.") for sentence in sentences)
    assert [sentence for sentence in sentences if sentence.startswith("Drained")] == sentences[-1:]


def test_a_failing_drain_names_a_workload_that_can_be_down(admin_client, tmp_path):
    cluster = import_objects(tmp_path, [*NODES, *PAIR, pod("bare", on="a2")])
    drain(admin_client)
    status = fetch_status(admin_client, "test")
    assert read_sentence(status) == "Started a drain of zone a. default/bare would be lost."
    assert "default/pair can be without a ready pod until a new one starts." in read_detail(status, "Edit 1")
    finish_run(cluster)
    assert list_causes(admin_client)["pair"] == "It can be without a ready pod until a new one starts."


@pytest.mark.sweep
@pytest.mark.parametrize("blocked", ["a1", "a2"])
def test_evict_anyway_finishes_all_nodes_of_a_drain_in_turn(admin_client, tmp_path, blocked):
    strict = [*running(deployment("strict", 1), blocked), budget("strict", maxUnavailable=0)]
    cluster = import_objects(tmp_path, [*NODES, *PAIR, *strict])
    drain(admin_client)
    assert "Drain blocked" in fetch_status(admin_client, "test")
    outcome = forecast_last(cluster).outcome
    assert (outcome.blocked_nodes, "not get to `a2`" in outcome.details) == ((blocked,), blocked == "a1")
    admin_client.post("/c/test/evict-anyway/", {"edit": read_log(cluster).last.first_seq})
    assert list_actions(cluster)[1:] == ["Drain 2 nodes, ignoring budgets"]
    assert not store.state_at(cluster.pk).pods["default/pair-1"].is_terminating
    assert "blocked" not in fetch_status(admin_client, "test")
    finish_run(cluster)
    assert {one.node_name for one in store.state_at(cluster.pk).pods.values()} == {"b1"}
    assert read_line(admin_client)[0].startswith("Drained 2 nodes, ignoring budgets.")


@pytest.mark.parametrize(("names", "subject"), [(["a1"], "a1"), (["a1", "a2"], "2 Nodes")])
def test_a_drain_of_cordoned_nodes_is_an_edit_even_if_it_evicts_nothing(admin_client, tmp_path, names, subject):
    cordoned = [node(name, "a", unschedulable=True) for name in ("a1", "a2")]
    cluster = import_objects(tmp_path, [*cordoned, NODES[2], *PAIR, budget("pair", maxUnavailable=0)])
    services.nodes_drain(cluster.pk, names)
    assert list_actions(cluster) == [f"Drain {subject}"]
    assert undoable(cluster.pk).text == f"the drain of {' and '.join(names)}"
    assert forecast_last(cluster).outcome.blocked_nodes == ("a1",)
    assert "Evict anyway" in fetch_status(admin_client, "test")
