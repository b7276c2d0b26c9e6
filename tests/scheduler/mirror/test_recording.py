"""What a mirror stores of the changes that it sees."""

import random
from collections import Counter
from importlib import import_module

import pytest

from scheduler import services, store
from scheduler.analysis.room.agreement import Agreement
from scheduler.engine.commands import AdvanceToNextTimer
from scheduler.engine.objects import decode
from scheduler.manifests.exports.export import cluster_objects
from scheduler.mirror.inbox import Inbox, Received
from scheduler.models import Checkpoint, Event, Node, Pod
from scheduler.models.mirror import Mirror
from scheduler.selectors.mirrors import count_pending_pods, get_agreement, list_bindings, list_gaps
from scheduler.services.edits.log_faults import find_first_contradiction
from scheduler.services.loading.retention import prune_history
from scheduler.services.resources import mirrors
from scheduler.services.writing import projection
from scheduler.services.writing.commit import ReadOnly
from scheduler.services.writing.past import objects_at
from tests.scheduler.builders import a_cluster, a_node, a_pod
from tests.scheduler.mirror.feed import NO_CPU, RESOURCES, Feed, bound, change_randomly, failing
from tests.sensitive import CANARY, build_pod

pytestmark = [pytest.mark.django_db, pytest.mark.above_the_store]


@pytest.fixture
def feed():
    return Feed()


def an_event(name, pod, message=NO_CPU, source="default-scheduler", time="2026-01-01T00:00:00Z"):
    about = {"kind": "Pod", "namespace": "default", "name": pod}
    fields = {"reason": "FailedScheduling", "message": message, "reportingComponent": source, "eventTime": time}
    return {"kind": "Event", "metadata": {"name": name}, "involvedObject": about, **fields}


def test_heartbeats_store_nothing_but_move_the_position(feed):
    def beat(time, ready="True", version="v1.34.1"):
        node = a_node("big", cpu="8")
        node["metadata"] |= {"resourceVersion": time, "managedFields": [{"time": time}]}
        conditions = [{"type": "Ready", "status": ready, "lastHeartbeatTime": time}]
        node["status"] |= {"conditions": conditions, "nodeInfo": {"kubeletVersion": version}}
        before = feed.cluster.seq
        feed.put(node)
        return feed.list_kinds(before)

    beat("1")
    assert beat("2") == []
    assert Mirror.objects.get().cursors["nodes"][1] == str(feed.at)
    assert beat("3", "False") == beat("4", "False", "v1.35.0") == ["ObjectUpdated"]


def test_sensitive_values_are_dropped(feed):
    feed.put(build_pod())
    assert Pod.objects.exists()
    assert CANARY not in str([*Event.objects.values(), *Pod.objects.values()])


def test_a_binding_is_on_the_real_clock_and_does_not_start_the_pod(feed):
    feed.schedule("web", "big")
    assert list_bindings(feed.cluster)[0].at_us == feed.at * 10**6
    assert Pod.objects.values_list("node_name", "phase").get() == ("big", "Pending")
    feed.put(bound(a_pod("web"), "big", "Succeeded"))
    assert Node.objects.get(name="big").pod_count == 0
    feed.check()


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("node", "spec", "verdict", "rank", "reasons"),
    [
        ("big", {}, "best", 1, ()),
        ("small", {}, "lower", 3, ("profile",)),
        ("small", {"cpu": "3"}, "rejected", 0, ("profile",)),
        ("absent", {}, "rejected", 0, ("profile",)),
        ("big", {"schedulerName": "other"}, "best", 1, ("scheduler",)),
    ],
)
def test_a_binding_is_compared_with_the_state_just_before_it(feed, node, spec, verdict, rank, reasons):
    feed.schedule("web", node, **spec)
    [binding] = list_bindings(feed.cluster)
    assert (binding.node, binding.observation.verdict, binding.observation.rank) == (node, verdict, rank)
    assert binding.observation.reasons == reasons
    assert get_agreement(feed.cluster).compared == ("scheduler" not in reasons)
    feed.check()


def test_concurrent_bindings_are_a_likely_reason(feed):
    feed.put(a_pod("a"), a_pod("b"))
    feed.put(bound(a_pod("a"), "mid"), bound(a_pod("b"), "mid"))
    assert [one.observation.reasons[0] for one in list_bindings(feed.cluster)] == ["concurrent"] * 2


def test_above_100_nodes_all_are_scored_and_sampling_is_a_likely_reason():
    feed = Feed(nodes=[a_node(f"n{number:03}", cpu="64" if number == 119 else "4") for number in range(120)])
    feed.schedule("web", "n000", cpu="2")
    observation = list_bindings(feed.cluster)[0].observation
    assert (observation.rank, observation.reasons[0]) == (2, "sampling")


def test_a_preset_that_explains_the_bindings_is_suggested_until_it_is_configured(feed):
    for number in range(10):
        assert get_agreement(feed.cluster).suggest_preset() == ""
        feed.schedule(f"web-{number}", "small", cpu="100m", memory="800Mi")
    assert "MostAllocated explains 10 of 10" in get_agreement(feed.cluster).suggest_preset()
    plugin = {"name": "NodeResourcesFit", "args": {"scoringStrategy": {"type": "MostAllocated"}}}
    head = {"apiVersion": "kubescheduler.config.k8s.io/v1", "kind": "KubeSchedulerConfiguration"}
    feed.writer.configure("", {**head, "profiles": [{"pluginConfig": [plugin]}]})
    feed.schedule("next", "small", cpu="100m", memory="800Mi")
    assert get_agreement(feed.cluster).rate == 1


@pytest.mark.parametrize(("agreed", "is_suggested"), [(8, True), (9, False)])
def test_a_preset_is_suggested_only_if_it_explains_a_fifth_more(agreed, is_suggested):
    agreement = Agreement(compared=10, agreed=agreed, presets=Counter(MostAllocated=10))
    assert bool(agreement.suggest_preset()) == is_suggested


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("changes", "queue", "cause"),
    [
        ([], "active", "not_attempted"),
        ([failing(a_pod("web"))], "unschedulable", "insufficient_cpu"),
        ([an_event("e", "web")], "unschedulable", "insufficient_cpu"),
        ([an_event("e", "web", source="karpenter")], "active", "not_attempted"),
        ([an_event("e", "web"), failing(a_pod("web"))], "unschedulable", "insufficient_cpu"),
        ([failing(a_pod("web"), "0/3 nodes are available: 3 too loud.")], "unschedulable", "other"),
        ([failing(a_pod("web"), "binding rejected", "SchedulerError")], "error_backoff", "scheduler_error"),
        ([a_pod("web", schedulingGates=[{"name": "wait"}])], "gated", "gated"),
        ([a_pod("web", schedulingGates=[{"name": "wait"}]), a_pod("web")], "active", "not_attempted"),
        ([a_pod("web", schedulerName="other")], "", "other_scheduler"),
    ],
)
def test_the_queue_is_inferred_from_conditions_and_events(feed, changes, queue, cause):
    feed.put(a_pod("web"), *changes)
    assert Pod.objects.get().queue == queue
    assert count_pending_pods(feed.cluster) == {cause: 1}
    assert feed.list_kinds().count("CycleFinished") <= 1
    feed.check()


def test_an_event_stays_until_its_last_repetition_expires(feed):
    old, new = an_event("a", "web", "old"), an_event("b", "web", "new", time="2026-01-01T01:00:00Z")
    feed.put(new, old)
    feed.put(old, is_deleted=True)
    assert [one["message"] for one in cluster_objects(feed.cluster) if one["kind"] == "Event"] == ["new"]
    feed.put(new, is_deleted=True)
    assert not store.state_at(feed.pk).objects("Event")


def test_a_relist_stores_only_the_differences_after_a_gap(feed):
    def with_uid(name, uid):
        pod = bound(a_pod(name), "big")
        return {**pod, "metadata": {**pod["metadata"], "uid": uid}}

    feed.put(with_uid("same", "1"), with_uid("replaced", "2"), with_uid("gone", "3"), a_pod("late"))
    before = feed.cluster.seq
    feed.relist("Pod", [with_uid("same", "1"), with_uid("replaced", "4"), bound(a_pod("late"), "small")])
    assert feed.list_kinds(before) == [
        "GapObserved", "ObjectDeleted", "ObjectAdded",
        "CycleStarted", "CycleFinished", "ObjectPatched", "ObjectDeleted",
    ]  # fmt: skip
    assert [gap.relisted for gap in list_gaps(feed.cluster, 9)] == ["pods"]
    assert (get_agreement(feed.cluster).compared, get_agreement(feed.cluster).skipped) == (0, 1)
    feed.check()


def test_an_unreadable_object_is_skipped_and_the_others_are_stored(feed):
    feed.put(a_pod("a"), a_pod("bad", priority="high"), a_pod("b"))
    assert list(Pod.objects.values_list("name", flat=True)) == ["a", "b"]
    assert feed.writer.skipped == {("Pod", "default", "bad")}
    assert Mirror.objects.get().cursors["pods"][1] == str(feed.at)
    feed.check()


def test_a_displaced_watcher_stores_nothing(feed):
    before = feed.cluster.seq
    mirrors.take_over(feed.pk, "other")
    with pytest.raises(mirrors.Displaced):
        feed.put(a_pod("web"))
    assert (feed.cluster.seq, Pod.objects.count()) == (before, 0)


def test_a_change_that_was_overtaken_on_another_connection_comes_first():
    inbox = Inbox()
    for kind, order, at in (("Pod", 8, 1.0), ("Node", 7, 3.0), ("Pod", 9, 3.0)):
        inbox.put(Received(RESOURCES[kind], None, order=order, at=at), lambda: None)
    assert [one.order for one in inbox.take(2.0)] == [7, 8]


@pytest.mark.sweep
@pytest.mark.parametrize(
    "change",
    [
        services.cycle_step,
        services.cycle_step_phase,
        services.run_start,
        services.event_step,
        lambda pk: services.execute(pk, AdvanceToNextTimer()),
        lambda pk: services.nodes_cordon(pk, ["big"]),
        lambda pk: services.cluster_reset(pk, 4),
        lambda pk: services.objects_apply(pk, [a_pod("new")]),
    ],
)
def test_a_mirror_is_read_only_and_its_branch_is_not(feed, change):
    feed.put(a_pod("web"))
    before = feed.cluster.seq
    with pytest.raises(ReadOnly):
        change(feed.pk)
    change(services.cluster_branch(feed.pk).pk)
    assert (feed.cluster.seq, feed.cluster.wanted) == (before, "paused")


def test_in_a_branch_a_new_node_wakes_a_pod_that_really_failed(feed):
    feed.put(failing(a_pod("huge", cpu="20")))
    branch = services.cluster_branch(feed.pk)
    services.objects_apply(branch.pk, [a_node("new", cpu="32")])
    services.cycle_step(branch.pk)
    assert Pod.objects.get(cluster=branch).node_name == "new"


def describe(state):
    queue = {one.key: (one.place, one.entry) for one in state.queue}
    return dict(state.pods), queue, state.messages, state.tally.dump(), state.last_cycle, dict(state.nominated_pods())


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(3))
def test_pruning_keeps_every_later_state_and_touches_no_other_cluster(feed, seed):
    rng, pods, other = random.Random(seed), {}, a_cluster()
    change_randomly(feed, rng, pods, 12)
    branch = services.cluster_branch(feed.pk)
    untouched = list(Event.objects.exclude(cluster=feed.pk).values())
    for _ in range(2):
        store.restore(*store.borrow(feed.pk))  # another process still holds this state
        change_randomly(feed, rng, pods, 3)
        cutoff, oldest = feed.at * 10**6, feed.cluster.seq
        then = describe(store.state_at(feed.pk))
        change_randomly(feed, rng, pods, 3)
        now = describe(store.state_at(feed.pk))
        assert prune_history(other.pk, cutoff) == prune_history(branch.pk, cutoff) == 0
        assert prune_history(feed.pk, cutoff) == oldest
        assert store.first_seq(feed.pk) > 1
        assert describe(store.borrow(feed.pk, oldest)[1]) == then
        with pytest.raises(store.Pruned):
            services.cluster_branch(feed.pk, oldest - 1)
        feed.check()
    assert now[0] == {f"default/{name}": decode("Pod", pod) for name, pod in pods.items()}
    assert list(Event.objects.exclude(cluster=feed.pk).values()) == untouched
    Checkpoint.objects.update(format=0)  # as after an upgrade
    store.forget()
    assert describe(store.state_at(feed.pk)) == now
    for pk in (branch.pk, services.cluster_branch(feed.pk).pk):
        services.objects_apply(pk, [a_pod("new")])
        services.undo(pk)
        assert projection.differences(pk) == []
        assert find_first_contradiction(pk) is None


@pytest.mark.slow
def test_a_long_history_is_neither_copied_nor_read_whole(feed, monkeypatch):
    change_randomly(feed, random.Random(1), {}, 15)
    monkeypatch.setattr("scheduler.services.loading.retention.BRANCH_EVENTS", 20)
    monkeypatch.setattr(import_module("scheduler.services.writing.projection.rebuild"), "EVENTS_PER_OBJECT", 0)
    cluster, branch = feed.cluster, services.cluster_branch(feed.pk)
    assert Event.objects.filter(cluster=branch).count() < 60 < cluster.seq
    assert projection.differences(branch.pk) == []
    assert describe(store.state_at(branch.pk)) == describe(store.state_at(feed.pk))
    for objects in (cluster_objects(branch), objects_at(feed.pk, cluster.seq)):
        assert sorted(map(str, objects)) == sorted(map(str, cluster_objects(cluster)))
