"""Why a pod was, or was not, retried: every event that could concern it, with each plugin's answer."""

import pytest
from django.test import Client

from dashboard.pods.presenters.retries import build_retry_history
from dashboard.pods.schemas import PodStory
from scheduler import services
from scheduler.engine.settings import CLASSIC
from scheduler.models import Event
from tests.dashboard.shapes import faults
from tests.scheduler.builders import a_claim, a_cluster, a_node, a_pod, a_storage_class, store_unchecked

pytestmark = pytest.mark.django_db
KEY = "default/big"


def refused(**options):
    """`big` was refused by every node, once."""
    cluster = a_cluster(nodes=2, pods=0, bound=1, name="demo", more=[a_pod("big", cpu="8", priority=9)], **options)
    services.cycle_step(cluster.pk)
    cluster.refresh_from_db()
    return cluster


def apply(cluster, *manifests):
    store_unchecked(cluster.pk, list(manifests), actor="mira")
    cluster.refresh_from_db()


def newest(cluster, **options):
    told = build_retry_history(cluster, KEY, cluster.seq, **options)
    assert faults(told, PodStory) == []
    return told["events"][0]


def test_a_node_that_is_too_small_leaves_the_pod_where_it_is():
    cluster = refused()
    apply(cluster, a_node("worker-3", cpu="4"))
    event = newest(cluster)
    assert (event["what"], event["place"], event["moved"], event["outcome"]) == (
        "Node worker-3 added",
        "unschedulable",
        "",
        "stayed",
    )
    assert [(one["plugin"], one["verdict"]) for one in event["answers"]] == [("NodeResourcesFit", "skip")]
    assert event["answers"][0]["because"] == (
        "node worker-3 is too small: it has 4 cpu allocatable, the pod requests 8 cpu"
    )
    assert event["conclusion"].startswith(
        "Not retried: `NodeResourcesFit`, which rejected it, returned QueueSkip. The pod stayed in Unschedulable."
    )


def test_a_node_with_room_brings_it_to_backoff_and_the_story_says_until_when():
    cluster = refused()
    apply(cluster, a_node("worker-4", cpu="16"))
    event = newest(cluster)
    assert (event["moved"], event["outcome"]) == ("backoff", "moved")
    assert event["conclusion"] == (
        "`NodeResourcesFit` returned Queue, so it was requeued to BackoffQ, with backoff until 00:00:02.000."
        " It can be popped earlier if ActiveQ is empty."
    )
    move = Event.objects.get(cluster=cluster, object_key=f"Pod/{KEY}", cause="NodeAdd")
    assert move.target == event["moved"]


def test_at_a_change_of_taints_whoever_hears_of_new_nodes_is_retried_unasked():
    shut = {**a_node("node-9"), "spec": {"unschedulable": True}}
    cluster = a_cluster(nodes=1, pods=0, bound=0, more=[shut, a_pod("big", cpu="8")])
    services.cycle_step(cluster.pk)
    apply(cluster, {**shut, "spec": {"taints": [{"key": "k", "effect": "NoSchedule"}]}})
    event = newest(cluster)
    (told,) = [one for one in event["answers"] if one["plugin"] == "NodeResourcesFit"]  # of two such events, once
    assert (told["event"], told["verdict"]) == ("NodeUpdateNodeTaint", "queue")
    assert told["because"].startswith("no hint runs: plugins registered for new nodes are retried")
    assert event["conclusion"].startswith(
        "`NodeResourcesFit` rejected it and is registered for new nodes, which includes taint changes, so it was"
    )


def test_in_backoff_nobody_is_asked():
    cluster = refused()
    apply(cluster, a_node("worker-4", cpu="16"))
    apply(cluster, a_node("worker-5", cpu="16"))
    event = newest(cluster)
    assert (event["what"], event["outcome"], event["answers"]) == ("Node worker-5 added", "not_asked", [])
    assert event["conclusion"].startswith("The pod was in BackoffQ, which events do not affect.")


def test_in_active_q_it_only_waits_for_its_turn():
    cluster = a_cluster(nodes=1, pods=0, bound=0, more=[a_pod("first", priority=10), a_pod("big", priority=9)])
    apply(cluster, a_node("worker-3"))
    assert newest(cluster)["conclusion"] == (
        "The pod was already in ActiveQ, 1 pod ahead of it. Events do not change the order."
    )


def test_a_deleted_pod_and_a_bound_pod_are_events_too():
    cluster = refused()
    services.objects_delete(cluster.pk, [("Pod", "default", "run-0")], actor="mira", grace_period_seconds=0)
    apply(cluster, a_pod("tiny", cpu="100m", priority=99))
    cluster.refresh_from_db()
    services.cycle_step(cluster.pk)
    services.cycle_step(cluster.pk)
    cluster.refresh_from_db()
    told = {event["what"]: event for event in build_retry_history(cluster, KEY, cluster.seq)["events"]}
    assert told["Pod default/run-0 deleted"]["moved"] == "backoff"
    bound = next(what for what in told if what.startswith("Pod default/tiny scheduled to node-"))
    assert told[bound]["outcome"] == "not_asked"


def test_a_gate_that_does_not_listen_keeps_the_pod():
    gates = [{"name": "example.org/hold"}]
    cluster = a_cluster(nodes=1, pods=0, bound=0, more=[a_pod("big", schedulingGates=gates)])
    apply(cluster, a_node("worker-3"))
    event = newest(cluster)
    assert event["answers"][0]["verdict"] == "deaf"
    assert event["conclusion"] == ("Not retried: still blocked by example.org/hold.")


def test_removing_the_gate_is_what_wakes_it():
    cluster = a_cluster(nodes=1, pods=0, bound=0, more=[a_pod("big", schedulingGates=[{"name": "g"}])])
    apply(cluster, a_pod("big"))
    event = newest(cluster)
    assert event["moved"] == "active"
    assert [one["because"] for one in event["answers"]][:1] == ["all of the pod's scheduling gates were removed"]


def test_the_classic_scheduler_retries_at_any_event():
    cluster = refused(settings=CLASSIC)
    apply(cluster, a_node("tiny", cpu="1"))
    event = newest(cluster)
    assert event["moved"] == "backoff"
    assert "queueing hints are disabled" in event["answers"][0]["because"]


def test_any_event_of_the_log_can_be_asked_about():
    cluster = refused()
    told = build_retry_history(cluster, KEY, cluster.seq, chosen=2)
    assert told["events"][-1]["seq"] == 2
    assert told["events"][-1]["conclusion"] == "The pod did not exist at this event."


def test_in_the_past_later_events_are_not_told():
    cluster = refused()
    before = cluster.seq
    apply(cluster, a_node("worker-3", cpu="4"))
    assert build_retry_history(cluster, KEY, before)["events"] == []


def test_the_address_and_the_page():
    cluster = refused()
    apply(cluster, a_node("worker-3", cpu="4"))
    browser = Client(SERVER_NAME="localhost")
    told = browser.get(f"/c/demo/pods/{KEY}/story.json?event=2").json()
    assert faults(told, PodStory) == []
    assert 2 in {event["seq"] for event in told["events"]}
    assert f'data-url="/c/demo/pods/{KEY}/story.json"' in browser.get(f"/c/demo/pods/{KEY}/").content.decode()
    assert browser.get(f"/c/demo/pods/{KEY}/story.json?event=x").status_code == 404


def test_the_first_event_has_no_state_before_it(admin_client):
    cluster = a_cluster()
    told = admin_client.get(f"/c/{cluster.name}/pods/{KEY}/story.json", {"event": 1})
    assert (told.status_code, told.json()["events"]) == (200, [])


def test_the_flush_is_told_before_it_comes_and_once_it_came():
    cluster = refused()
    told = build_retry_history(cluster, KEY, cluster.seq)
    assert (told["events"], told["flush_us"]) == ([], cluster.start_us + 330_000_000)
    services.clock_advance(cluster.pk, cluster.start_us + 340_000_000)
    cluster.refresh_from_db()
    event = newest(cluster)
    assert (event["what"], event["cause"], event["place"], event["moved"], event["outcome"], event["answers"]) == (
        "Periodic flush",
        "UnschedulableTimeout",
        "unschedulable",
        "active",
        "moved",
        [],
    )
    assert event["conclusion"] == (
        "The pod was Unschedulable for more than 5m. The periodic flush (every 30s) retries such pods "
        "regardless of hints. It moved to ActiveQ."
    )
    assert event["means"] == "max time in the unschedulable queue reached"
    assert build_retry_history(cluster, KEY, cluster.seq)["flush_us"] is None


def test_the_end_of_a_backoff_is_told():
    cluster = refused()
    apply(cluster, a_node("worker-4", cpu="16"), a_pod("late", cpu="100m"))
    services.clock_advance(cluster.pk, cluster.start_us + 3_000_000)
    cluster.refresh_from_db()
    event = newest(cluster)
    assert (event["what"], event["moved"]) == ("Backoff expired", "active")
    assert event["conclusion"] == "Its backoff expired at 00:00:02.000. It moved to ActiveQ."


def test_a_retry_before_the_backoff_ended_is_told_as_that():
    cluster = refused()
    apply(cluster, a_node("worker-4", cpu="16"))
    services.cycle_step(cluster.pk)
    cluster.refresh_from_db()
    event = newest(cluster)
    assert (event["what"], event["moved"], event["means"]) == (
        "Popped early from BackoffQ",
        "in_flight",
        "popped early because ActiveQ was empty",
    )
    assert event["conclusion"].startswith(
        "ActiveQ was empty, so the pod was popped from BackoffQ before its backoff expired"
    )


def test_a_retry_that_somebody_asked_for_is_told_as_that():
    cluster = refused()
    services.pods_activate(cluster.pk, [KEY], "mira")
    cluster.refresh_from_db()
    event = newest(cluster)
    assert (event["what"], event["cause"], event["moved"]) == ("Retry requested", "ForceActivate", "active")


def test_a_binding_and_not_the_claim_that_it_writes_is_what_wakes():
    term = {"topologyKey": "kubernetes.io/hostname", "labelSelector": {"matchLabels": {"app": "db"}}}
    big = a_pod("big", priority=9, affinity={"podAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}})
    db = a_pod("db", volumes=[{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}])
    cluster = a_cluster(nodes=1, pods=0, bound=0, more=[a_storage_class("late"), a_claim("data", "late"), big, db])
    for _ in range(2):
        services.cycle_step(cluster.pk)
    cluster.refresh_from_db()
    moved = {one["what"]: one["moved"] for one in build_retry_history(cluster, KEY, cluster.seq)["events"]}
    assert moved["Pod default/db scheduled to node-0"] == "backoff"
    assert moved["PersistentVolumeClaim default/data changed"] == ""


@pytest.mark.parametrize(("priority", "cause"), [(9, "AssignedPodDelete"), (8, "")])
def test_a_fulfilled_nomination_is_answered_for_pods_of_at_most_its_priority(priority, cause):
    cluster = refused()
    apply(cluster, a_pod("vip", priority=priority) | {"status": {"nominatedNodeName": "node-1"}})
    services.cycle_step(cluster.pk)
    cluster.refresh_from_db()
    event = newest(cluster)
    assert event["cause"] == cause
    assert "".join(one["event"] for one in event["answers"] if one["verdict"] == "queue") == cause
