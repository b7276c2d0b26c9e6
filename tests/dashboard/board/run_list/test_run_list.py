"""The list of what happened in a run."""

import json
from contextvars import Context
from itertools import count

import pytest

from dashboard.board.frames.changes import diff_frames
from dashboard.board.frames.presenters import FramePresenter
from dashboard.board.run_list import wording
from scheduler import services
from scheduler.analysis.lives.facts import Fact, Kind
from scheduler.analysis.lives.run_list import RunListEntry
from scheduler.manifests.scenarios.scenario import read_scenario
from scheduler.models import Cluster
from scheduler.selectors.lives import reading_lives
from scheduler.services.loading.imports import DEMOS
from scheduler.services.loading.retention import prune_history
from tests.dashboard.board.frames.fetching import fetch_frame, fetch_run_list, fetch_status_text
from tests.dashboard.board.inspector.builders import an_object, settle
from tests.dashboard.board.picture.drawing import build_workload
from tests.diagnosis.subset_cases import ADAPTIVE, FULL, NODES, build_united
from tests.scheduler.builders import a_claim, a_cluster, a_deployment, a_node, a_pod, a_storage_class, a_volume
from tests.scheduler.mirror.feed import Feed, bound, failing

pytestmark = [pytest.mark.django_db, pytest.mark.sqlite_only]


def fetch_list(client, name="demo", **query):
    return fetch_run_list(client, name, page="timeline", **query)


def read_entries(client, name="demo", **query):
    entries = fetch_list(client, name, **query)["entries"]
    return [f"{entry['text']} {entry['detail']}".replace("`", "").strip() for entry in entries]


def test_the_tour_is_thirteen_entries(admin_client):
    settle(DEMOS["tour"]())
    assert read_entries(admin_client, "tour") == [
        "checkout → node-a1",
        "mailer → node-a2",
        "report found no node 4 tries",
        "4 pods deleted",
        "report woken backoff ≤ 1s, 2s, 4s, 8s",
        "report → node-b3",
        "payments added",
        "payments preempts preview on node-c2",
        "payments woken",
        "payments → node-c2",
        "web added",
        "web splits 2 + 2 + 2",
        "web ×6 → 5 nodes",
    ]


def test_the_past_marks_the_latest_fact_and_words_only_what_has_happened(admin_client):
    cluster = a_cluster(2, 0, 0, "demo", more=[a_deployment(3)])
    settle(cluster)
    services.nodes_cordon(cluster.pk, ["node-0"])
    placed, edit = fetch_list(admin_client)["entries"]
    first = fetch_list(admin_client, at=placed["seq"])
    second = fetch_list(admin_client, at=first["entries"][0]["next_seq"])
    assert (second["current"], second["sentence"]) == (placed["id"], "2 pods of `web` went to 2 nodes.")
    assert [(entry["text"], entry["is_later"]) for entry in second["entries"]] == [
        ("`web ×3`", False),
        (edit["text"], True),
    ]
    assert read_entries(admin_client, at=first["entries"][0]["next_seq"], hide=1) == ["web ×2 → 2 nodes"]


def test_an_edit_begins_a_chapter_and_undo_takes_it_away(admin_client):
    cluster = a_cluster(1, 0, 0, "demo")
    for replicas in (1, 3):
        before_seq = services.objects_apply(cluster.pk, [a_deployment(replicas)]).first_seq - 1
        settle(cluster)
    services.objects_apply(cluster.pk, [{"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "inert"}}])
    first = ["Added default/web", "web → node-0"]
    assert read_entries(admin_client) == [*first, "Scaled default/web from 1 to 3", "web ×2 → node-0"]
    services.cluster_reset(cluster.pk, before_seq)
    assert read_entries(admin_client) == first


def test_an_edit_has_no_second_entry_for_its_own_writes(admin_client):
    cluster = a_cluster(1, 0, 1, "demo")
    services.objects_apply(cluster.pk, [a_node("b")])
    services.objects_delete(cluster.pk, [("Pod", "default", "run-0")])
    assert [entry["tone"] for entry in fetch_list(admin_client)["entries"]] == ["edit", "edit"]


@pytest.mark.sweep
@pytest.mark.parametrize(("workloads", "entries"), [(14, 14), (15, 1)])
def test_a_long_chapter_stops_telling_workloads_apart(admin_client, workloads, entries):
    settle(a_cluster(2, workloads, 0, "demo"))
    listed = fetch_list(admin_client)["entries"]
    assert (len(listed), sum(entry["count"] for entry in listed)) == (entries, workloads)


def test_a_frame_has_the_entries_around_its_event_and_a_push_only_those_that_changed(admin_client):
    cluster = a_cluster(1, 0, 0, "demo")
    seqs = [services.objects_apply(cluster.pk, [a_pod(f"p{number}", cpu="0")]).last_seq for number in range(40)]
    before = fetch_frame(admin_client, "demo", list=1)
    assert (before["run_list"]["earlier"], before["run_list"]["later"]) == (8, 0)
    past = fetch_list(admin_client, at=seqs[1])
    assert (past["earlier"], past["later"], past["entries"][1]["id"]) == (0, 8, past["current"])
    services.cycle_step(cluster.pk)
    after = fetch_frame(admin_client, "demo", list=1, playing=1)
    assert after["timeline"]["sentence"] == after["run_list"]["sentence"] != ""
    kept, added = diff_frames(before, after)["patches"]["run_list"]["patches"]["entries"]
    assert (kept, added["new"]["text"]) == ([1, 32], "`p0`")


def test_gates_claims_and_a_waiting_drain_have_entries(admin_client):
    volumes = [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]
    storage = [a_storage_class("disk"), a_volume("disk-1", "disk"), a_claim("data", "disk")]
    budget = an_object("policy/v1", "PodDisruptionBudget", minAvailable=1, selector={"matchLabels": {"app": "web"}})
    cluster = a_cluster(1, 0, 0, "demo", more=[*storage, budget, build_workload("web", 1)])
    settle(cluster)
    services.objects_apply(cluster.pk, [a_pod("db", volumes=volumes, schedulingGates=[{"name": "x"}])])
    services.objects_apply(cluster.pk, [a_pod("db", volumes=volumes)])
    settle(cluster)
    services.nodes_drain(cluster.pk, ["node-0"], force=True)
    entries = read_entries(admin_client)
    assert entries[2:7] == ["db gated", entries[3], "db ungated", "data bound to disk-1", "db → node-0"]
    assert entries[8:] == ["db evicted from node-0", "Drain waits for a budget on node-0"]


def test_a_mirror_has_a_chapter_for_each_five_minutes_and_says_where_its_pruned_log_begins(admin_client):
    feed = Feed()
    feed.schedule("first", "big")
    first_us = feed.at * 1_000_000
    feed.times = count(feed.at + 400)
    feed.put(failing(a_pod("huge", cpu="99")))
    tones = [entry["tone"] for entry in fetch_list(admin_client, "prod")["entries"]]
    assert tones.count("edit") == 2
    assert [entry for entry in read_entries(admin_client, "prod") if "first" in entry or "huge" in entry] == [
        "first → big",
        "huge not scheduled",
    ]
    assert fetch_list(admin_client, "prod")["since"] == ""
    assert prune_history(Cluster.objects.get().pk, first_us + 1_000_000)
    assert read_entries(admin_client, "prod")[1:] == ["huge not scheduled"]
    assert fetch_list(admin_client, "prod")["since"]


def test_the_overlapping_gaps_of_a_mirror_are_one_entry_with_their_duration(admin_client, monkeypatch):
    feed = Feed()
    since = feed.at
    with monkeypatch.context() as patch:
        patch.setattr("scheduler.mirror.writer.time.time", lambda: since + 10)
        feed.writer.mark_outage(since + 1)
    assert read_entries(admin_client, "prod")[1:] == ["Not observed for 9s"]
    feed.times = count(since + 20, 30)  # a pause that would begin another entry
    feed.relist("Pod", [bound(a_pod("first"), "big")], since=since)
    feed.relist("Pod", [], since=since + 5)
    assert [entry for entry in read_entries(admin_client, "prod") if "observed" in entry] == ["Not observed for 50s"]
    feed.relist("Pod", [bound(a_pod("second"), "big")], since=since + 60)
    assert [entry for entry in read_entries(admin_client, "prod") if "observed" in entry] == [
        "Not observed for 50s",
        "Not observed for 20s",
    ]


def test_an_edit_that_another_reader_folds_during_a_frame_has_its_entry(admin_client, monkeypatch):
    cluster, list_run = a_cluster(2, 1, 0, "demo"), FramePresenter.list_run

    def edit_and_fold():
        services.nodes_cordon(cluster.pk, ["node-1"])
        latest = Cluster.objects.get()
        with reading_lives(latest, latest.seq):
            pass

    with monkeypatch.context() as patch:
        patch.setattr(FramePresenter, "list_run", lambda self: Context().run(edit_and_fold) or list_run(self))
        fetch_list(admin_client)
    assert read_entries(admin_client) == ["Cordoned node-1"]


def test_bare_pods_that_leave_share_an_entry(admin_client):
    services.nodes_drain(a_cluster(1, 0, 3, "demo").pk, ["node-0"], force=True)
    assert read_entries(admin_client)[1:] == ["3 pods evicted from node-0"]


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("replicas", "told"),
    [
        (
            2,
            [
                "web ×1 evicted from node-0",
                "Drain waits for a budget on node-0",
                "web → spare",
                "web ×1 evicted from node-0",
                "web → spare",
            ],
        ),
        (9, ["web: 9 evicted, 9 placed 1 at a time", "Drain waits for a budget on node-0, meanwhile"]),
    ],
)
def test_evictions_that_a_budget_spreads_out_keep_their_turns(admin_client, replicas, told):
    budget = an_object("policy/v1", "PodDisruptionBudget", maxUnavailable=1, selector={"matchLabels": {"app": "web"}})
    cluster = a_cluster(1, 0, 0, "demo", more=[budget, build_workload("web", replicas, "100m")])
    settle(cluster)
    services.objects_apply(cluster.pk, [a_node("spare")])
    services.nodes_drain(cluster.pk, ["node-0"], ignore_budgets=False)
    settle(cluster)
    assert read_entries(admin_client)[3:] == told


def test_each_split_of_a_united_deployment_has_its_own_entry(admin_client):
    settle(a_cluster(0, 0, 0, "demo", more=[*NODES, FULL]))
    assert read_entries(admin_client) == [
        "ud splits a 2, b 2",
        "ud ×3 → 3 nodes",
        "ud found no node",
        "ud splits a 2, b 1",
        "b unschedulable 1 pod was Pending for more than 30s",
    ]


def test_no_entry_has_facts_from_both_sides_of_a_pause(admin_client):
    settle(
        a_cluster(0, 0, 0, "demo", more=[*NODES, build_united(a={"maxReplicas": 3}, cpu="2500m", topology=ADAPTIVE)])
    )
    assert [(entry["pause"], entry["text"]) for entry in fetch_list(admin_client)["entries"]][2:] == [
        ("", "`ud` found no node"),
        ("30s", "`ud` splits"),
        ("", "`a` unschedulable"),
        ("", "`ud` found no node"),
        ("30s", "`ud` splits"),
        ("", "`b` unschedulable"),
    ]


def test_a_victim_of_two_preemptors_counts_once():
    owner = ("Deployment", "default", "web")
    entry = RunListEntry(Fact(1, 0, Kind.PREEMPTS, "default/web-1", owner, "a", detail=("victim",)))
    entry.add(Fact(2, 0, Kind.PREEMPTS, "default/web-2", owner, "a", detail=("victim",)))
    assert [(tally.subjects, tally.victims) for tally in entry.tallies] == [(1, 1), (2, 1)]


def roll_out(kind, replicas, cpu="100m", **spec):
    workload = build_workload("web", replicas, "100m", kind)
    cluster = a_cluster(3, 0, 0, "demo", more=[workload | {"spec": workload["spec"] | spec}])
    settle(cluster)
    updated = build_workload("web", replicas, cpu, kind, terminationGracePeriodSeconds=5)
    services.objects_apply(cluster.pk, [updated | {"spec": updated["spec"] | spec}])
    settle(cluster)
    return cluster


def limit(surge, unavailable):
    return {"strategy": {"rollingUpdate": {"maxSurge": surge, "maxUnavailable": unavailable}}}


@pytest.mark.slow
@pytest.mark.sweep
@pytest.mark.parametrize(
    ("kind", "replicas", "spec", "told"),
    [
        ("Deployment", 10, limit(0, 1), "web ×10 replaced 1 at a time"),
        ("Deployment", 3, limit(1, 0), "web ×3 replaced 1 at a time"),
        ("Deployment", 4, {}, "web ×4 replaced up to 2 at a time"),
        ("Deployment", 2, limit("100%", 0), "web ×2 replaced all new pods first"),
        ("Deployment", 4, {"strategy": {"type": "Recreate"}}, "web ×4 replaced all at once"),
        ("Deployment", 1, {"strategy": {"type": "Recreate"}}, "web replaced old pod first"),
        ("DaemonSet", 3, {}, "web ×3 replaced 1 at a time"),
        ("StatefulSet", 3, {}, "web-2, 1, 0 replaced 1 at a time"),
        ("StatefulSet", 7, {}, "web-6 to web-0 replaced 1 at a time"),
    ],
)
def test_a_rollout_is_one_entry_that_says_how_it_went(admin_client, kind, replicas, spec, told):
    roll_out(kind, replicas, **spec)
    entries = fetch_list(admin_client)["entries"]
    assert read_entries(admin_client)[2:] == [told]
    assert sum(entry["count"] for entry in entries if entry["tone"] == "placed") == 2 * replicas


def read_causes(client):
    return {(one["ending"], one["cause"]) for one in fetch_frame(client, "demo")["stage"]["now"]["departures"]}


def test_old_pods_are_replaced_only_once_new_ones_have_nodes(admin_client):
    cluster = roll_out("Deployment", 4, cpu="9")
    assert "web rollout 0 new placed, 1 of 4 old deleted" in read_entries(admin_client)
    assert read_causes(admin_client) == {("deleted", "deleted for a rollout")}
    services.objects_apply(cluster.pk, [build_workload("web", 4, "200m")])
    settle(cluster)
    assert read_causes(admin_client) == {("deleted", "replaced in a rollout")}


def test_a_scale_down_is_no_rollout(admin_client):
    cluster = roll_out("Deployment", 4)
    services.objects_apply(cluster.pk, [build_workload("web", 2, "100m", terminationGracePeriodSeconds=5)])
    settle(cluster)
    assert read_entries(admin_client)[-1].startswith("web ×2 deleted from ")
    assert [cause.partition(" by")[0] for _, cause in read_causes(admin_client)] == ["scaled down"]


def test_the_pods_of_a_deleted_node_are_not_evicted(admin_client):
    cluster = a_cluster(2, 0, 0, "demo", more=[build_workload("web", 2), a_pod("solo", nodeName="node-0")])
    settle(cluster)
    services.objects_delete(cluster.pk, [("Node", "", "node-0")])
    for _ in ("forecast", "result"):
        frame = admin_client.get("/c/demo/late-frame.json?list=1").json()["frame"]
        assert "evict" not in str([frame["table"], frame["run_list"], frame["stage"].get("now")]).lower()
        settle(cluster)
    assert [line["place"] for line in frame["table"]["lines"]] == ["worse", "changed"]


def test_a_scenario_leaves_the_pods_of_a_deleted_node_to_the_garbage_collector(admin_client):
    cluster = a_cluster(2, 0, 0, "demo", more=[a_pod(name, nodeName="node-0") for name in "ab"])
    step = {"at": "10s", "action": "delete", "object": {"kind": "Node", "metadata": {"name": "node-0"}}}
    services.scenario_load(cluster.pk, read_scenario("loss.json", json.dumps([step])))
    services.take_step(cluster.pk)
    assert "in 50s: The garbage collector deletes 2 pods of a deleted node" in fetch_status_text(admin_client, "demo")
    assert "deletes such a pod within a minute" in admin_client.get("/c/demo/problems/").text
    settle(cluster)
    assert read_entries(admin_client)[-2:] == ["node-0 deleted", "2 pods deleted from node-0"]


def test_each_kind_of_fact_has_a_wording_and_one_without_does_not_fail(monkeypatch):
    assert set(Kind) - wording._DESCRIBERS.keys() == {Kind.EDIT, Kind.PERIOD}  # these are headings
    monkeypatch.delitem(wording._DESCRIBERS, Kind.NODE_REQUESTED)
    assert (
        wording.describe_tally(RunListEntry(Fact(1, 0, Kind.NODE_REQUESTED, "a")).tallies[0]).text == "Node requested"
    )


@pytest.mark.parametrize(("seconds", "detail"), [(10, "2 tries"), (7200, "2 tries over 120m")])
def test_slow_repeats_say_how_long_they_took(seconds, detail):
    entry = RunListEntry(Fact(1, 0, Kind.EDIT))
    entry.add(Fact(2, seconds * 1_000_000, Kind.EDIT))
    assert wording._count_repeats(entry.tallies[-1], "try", "tries") == detail
