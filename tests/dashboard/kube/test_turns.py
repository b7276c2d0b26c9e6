"""A scheduler's watch gets one new pod at a time, and its other watches sleep through what does not concern them."""

from functools import partial

import pytest

from dashboard.kube import turns, watching
from scheduler.models import Cluster
from scheduler.services.resources.clusters import cluster_reset
from scheduler.services.writing import notifications
from tests.dashboard.kube.client import DEPLOYMENTS, PODS, build_pod, require_success
from tests.dashboard.kube.own_scheduler import bind, build_own_deployment, build_own_pod, fail, list_waiting
from tests.dashboard.kube.watches import Watch, get_version, run_watching, summarize, switch_controllers, watch

pytestmark = [
    pytest.mark.django_db(transaction=True),
    pytest.mark.sqlite_only,
    pytest.mark.usefixtures("prompt_watches"),
]


def do_nothing():
    pass


@pytest.mark.slow
@pytest.mark.parametrize("lists_first", [True, False])
def test_the_next_pod_follows_a_binding_or_a_failure_by_priority(kube, mine, lists_first):
    kube.create("apis/scheduling.k8s.io/v1/priorityclasses", {"metadata": {"name": "high"}, "value": 9})
    for pod in (*map(build_own_pod, "cba"), build_own_pod("urgent", priorityClassName="high"), build_pod("podiums")):
        kube.create(PODS, pod)
    listed = mine.get(f"{PODS}?resourceVersion=0&limit=2")
    assert [pod["metadata"]["name"] for pod in listed["items"]] == ["podiums"]
    assert len(mine.get(PODS)["items"]) == 5  # for a script that only polls
    batches = watch(
        mine,
        PODS,
        f"resourceVersion={get_version(listed)}" * lists_first,
        do_nothing,
        partial(bind, mine, "urgent", "node-0"),
        partial(fail, mine, "c", "no"),
        partial(bind, kube, "a", "node-0"),
    )
    assert [list(dict.fromkeys(summarize(batch))) for batch in batches] == [
        [("ADDED", "podiums")] * (not lists_first) + [("ADDED", "urgent")],
        [],
        [("MODIFIED", "urgent"), ("ADDED", "c")],
        [("MODIFIED", "c"), ("ADDED", "b")],
        [("ADDED", "a")],
    ]
    versions = [int(get_version(event["object"])) for batch in batches for event in batch]
    assert versions == sorted(set(versions))


def test_a_watch_that_still_holds_a_pod_gets_its_failure_as_an_update(kube, mine):
    for name in "ab":
        kube.create(PODS, build_own_pod(name))
    events = watch(mine, PODS, "", partial(fail, mine, "b", "no"))[1]
    assert summarize(events)[:2] == [("ADDED", "b"), ("MODIFIED", "b")]
    assert int(get_version(events[0]["object"])) < int(get_version(events[1]["object"]))


def test_a_scheduler_that_lets_a_turn_pass_delays_only_its_own_pods(kube, mine, monkeypatch):
    clock = [0]
    monkeypatch.setattr(turns, "monotonic", lambda: clock[0])
    for name in ("x", "y", "z"):
        kube.create(PODS, build_own_pod(name, schedulerName="absent"))
    kube.create(PODS, build_own_pod("a"))
    batches = watch(mine, PODS, "", partial(clock.insert, 0, 4), partial(clock.insert, 0, 5))
    assert list(map(summarize, batches)) == [[("ADDED", "x")], [], [("ADDED", "y"), ("ADDED", "a")]]


@pytest.mark.slow
def test_a_watch_resumes_from_a_turn_and_loses_no_pod(kube, mine):
    for name in "abc":
        kube.create(PODS, build_own_pod(name))
    (given,) = watch(mine, PODS)[0]
    version = get_version(given["object"])
    require_success(mine.patch(f"{PODS}/a", {"metadata": {"resourceVersion": version, "labels": {"seen": "yes"}}}))
    bind(mine, "a", "node-0")
    require_success(kube.send("DELETE", f"{PODS}/b"))
    resumed = watch(mine, PODS, f"resourceVersion={version}")[0]
    assert summarize(resumed) == [("ADDED", "a"), ("DELETED", "b"), ("ADDED", "c")]


@pytest.mark.slow
@pytest.mark.parametrize("context", ["kube", "mine"])
def test_a_pod_that_an_undo_takes_off_its_node_is_deleted_and_added(kube, request, context):
    kube.create(PODS, build_own_pod("a"))
    before = Cluster.objects.get().seq
    bind(kube, "a", "node-0")
    batches = watch(request.getfixturevalue(context), PODS, "", partial(cluster_reset, kube.cluster.pk, before))
    assert summarize(batches[1]) == [("DELETED", "a"), ("ADDED", "a")]


@pytest.mark.slow
def test_news_wakes_only_the_watches_that_it_can_concern(kube, mine, monkeypatch):
    switch_controllers(kube.cluster.pk, True)
    kube.create(DEPLOYMENTS, build_own_deployment("web", 1))
    kube.run()
    messages, paths = [], {"nodes": "api/v1/nodes", "pods": PODS, "sets": "apis/apps/v1/replicasets"}
    paths["budgets"] = "apis/policy/v1/poddisruptionbudgets"
    monkeypatch.setattr(notifications, "send", lambda _, message: messages.append(message))

    def list_woken(client, change):
        before, opened = set(watching._open_watches), []
        for name, path in paths.items():
            (stream := Watch(client, path)).read()
            (state,) = set(watching._open_watches) - before
            opened.append((name, stream, state))
            before.add(state)
        quiet_seq = Cluster.objects.get().seq
        messages.clear()
        change()
        news = [message for message in messages if message["type"] == "news"]
        assert opened[0][2]._is_concerned(news[0], quiet_seq - 1)  # it has missed a message
        woken = [
            name
            for name, _, state in opened
            if any(state._is_concerned(message, message.get("summary", {}).get("after", 0)) for message in news)
        ]
        changed = [name for name, stream, _ in opened if stream.read()]
        for _, stream, _ in opened:
            stream.close()
        return woken, changed

    start, binding = Cluster.objects.get().seq, partial(bind, mine, *list_waiting(kube), "node-0")
    assert run_watching(list_woken, kube, binding) == (["pods", "sets"], ["pods"])
    assert run_watching(list_woken, mine, kube.run) == (["pods"], ["pods", "sets"])  # statuses wait for the next poll
    assert run_watching(list_woken, mine, partial(cluster_reset, kube.cluster.pk, start))[0] == list(paths)
