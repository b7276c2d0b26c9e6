"""Events that clients write, through either API. The errors are those of a real API server."""

import json
import time

import pytest
from kubernetes.client import ApiClient

from scheduler.models import Cluster, Event
from scheduler.models.edit import Edit
from scheduler.models.mirror import Mirror
from scheduler.models.unlogged import UnloggedWrite
from scheduler.services.clients import unlogged
from scheduler.services.edits.undo import undoables
from scheduler.services.resources.clusters import cluster_reset
from tests.dashboard.kube.client import (
    EVENTS,
    NEWER_EVENTS,
    PODS,
    KubeClient,
    build_deployment,
    build_event,
    build_pod,
    require_success,
)
from tests.dashboard.kube.watches import Informer, get_version, run_watching, summarize, watch
from tests.dashboard.roles import create_user

REPORT = {"apiVersion": "v1", "kind": "Pod", "namespace": "default", "name": "report"}
OLDER = {"metadata": {"name": "old"}, "involvedObject": REPORT, "reason": "Seen", "source": {"component": "eye"}}
OLDER |= {"count": 3, "lastTimestamp": "2026-01-01T01:00:00+01:00"}
watches = pytest.mark.usefixtures("prompt_watches", "transactional_db")


def list_names(kube, path):
    return [event["metadata"]["name"] for event in kube.get(path)["items"]]


def encode(*fields):
    """Return protobuf for pairs of a number and a text, a number or a list of further pairs."""

    def encode_number(number):
        return bytes([number & 127 | 128]) + encode_number(number >> 7) if number > 127 else bytes([number])

    data = b""
    for number, value in fields:
        if isinstance(value, int):
            data += encode_number(number << 3) + encode_number(value)
        else:
            content = value.encode() if isinstance(value, str) else encode(*value)
            data += encode_number(number << 3 | 2) + encode_number(len(content)) + content
    return data


def test_both_apis_show_the_same_events(kube):
    created = kube.create(NEWER_EVENTS, build_event("new"))
    assert (
        created
        == kube.get(f"{NEWER_EVENTS}/new")
        == build_event("new")
        | {
            "metadata": created["metadata"],
            "deprecatedSource": {},
        }
    )
    core = kube.get(f"{EVENTS}/new")
    assert (core["involvedObject"], core["message"], core["reportingComponent"]) == (REPORT, created["note"], "other")
    kube.create(EVENTS, OLDER)
    newer = kube.get(f"{NEWER_EVENTS}/old")
    assert (newer["deprecatedCount"], newer["deprecatedLastTimestamp"]) == (3, "2026-01-01T00:00:00Z")
    for path in (EVENTS, NEWER_EVENTS):
        rows = [(row["Object"], row["Source"], row["Count"], row["Last Seen"][0]) for row in kube.print_table(path)]
        assert [row[:3] for row in rows] == [("pod/report", "other, other-1", 1), ("pod/report", "eye", 3)]
        assert "<" not in [row[3] for row in rows]


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("path", "version", "numbers"),
    [(EVENTS, "v1", (10, 14, 15, 12, 3, 2, 4, 9)), (NEWER_EVENTS, "events.k8s.io/v1", (2, 4, 5, 6, 7, 8, 10, 11))],
)
def test_protobuf_loses_nothing_and_the_python_client_lists_it(kube, path, version, numbers):
    time, about = [(1, 1767225600), (2, 120_000_000)], [(1, "Pod"), (2, "default"), (3, "report"), (5, "v1")]
    values = time, "other", "other-1", "Scheduling", "FailedScheduling", about, "no node is cold enough", "Warning"
    body = encode((1, [(1, version), (2, "Event")]), (2, [(1, [(1, "new")]), *zip(numbers, values, strict=True)]))
    require_success(kube.send("POST", path, b"k8s\0" + body, "application/vnd.kubernetes.protobuf"))
    assert kube.get(f"{NEWER_EVENTS}/new") | {"metadata": {"name": "new"}} == build_event("new") | {
        "deprecatedSource": {}
    }
    kube.create(PODS, build_pod("web"))
    kube.run()
    model = "CoreV1EventList" if version == "v1" else "EventsV1EventList"
    listed = ApiClient().deserialize(json.dumps(kube.get(path)), model, "application/json")
    assert [event.reason for event in listed.items] == ["FailedScheduling", "Scheduled"]


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("path", "selector", "names"),
    [
        (EVENTS, "involvedObject.name=report", ["new", "old"]),
        (EVENTS, "involvedObject.name=report%00", []),
        (EVENTS, "source=other", ["new"]),
        (EVENTS, "reportingComponent!=other", ["old"]),
        (EVENTS, "regarding.name=report", None),
        (NEWER_EVENTS, "regarding.kind=Pod,reason=Seen", ["old"]),
        (NEWER_EVENTS, "reportingController=other", ["new"]),
        *(
            (NEWER_EVENTS, f"{field}=a", None)
            for field in ("involvedObject.name", "source", "deprecatedSource", "note")
        ),
    ],
)
def test_each_api_has_its_own_field_selectors(kube, path, selector, names):
    kube.create(NEWER_EVENTS, build_event("new"))
    kube.create(EVENTS, OLDER)
    if names is not None:
        assert list_names(kube, f"{path}?fieldSelector={selector}") == names
    else:
        message = kube.send("GET", f"{path}?fieldSelector={selector}").json()["message"]
        assert message == f"field label not supported: {selector.partition('=')[0]}"


@pytest.mark.slow
def test_a_bad_event_is_refused(kube):
    for change, code, words in [
        ({"eventTime": None}, 422, "eventTime: Required value"),
        ({"eventTime": "2026-01-01T00:00:00Z"}, 400, 'as "2006-01-02T15:04:05.000000Z07:00"'),
        ({"deprecatedLastTimestamp": "soon"}, 400, 'parsing time "soon"'),
        ({"deprecatedCount": 2**31}, 400, "int32"),
        ({"deprecatedCount": 1}, 422, 'count: Invalid value: "": needs to be unset'),
        ({"type": "Odd"}, 422, "has invalid value: Odd"),
        ({"note": "x" * 1025}, 422, "can have at most 1024 characters"),
        ({"action": ""}, 422, "action: Required value"),
        ({"series": {"count": 1}}, 422, "should be at least 2"),
        ({"metadata": {}}, 422, "name or generateName is required"),
        ({"metadata": {"name": "A:b"}}, 422, "RFC 1123 subdomain"),
        ({"metadata": {"name": "big", "annotations": {"a": "x" * 17_000}}}, 413, "limit is 16384 for each Event"),
    ]:
        response = kube.send("POST", NEWER_EVENTS, build_event("new") | change)
        assert (response.status_code, words in response.json()["message"]) == (code, True), response.content
    assert kube.send("POST", NEWER_EVENTS.replace("default", "absent"), build_event("new")).status_code == 404
    assert kube.send("POST", EVENTS, OLDER | {"involvedObject": {"namespace": "other"}}).status_code == 422
    assert kube.send("POST", EVENTS, OLDER | {"metadata": {"name": "a\0"}}).status_code == 422
    assert not UnloggedWrite.objects.exists()


@pytest.mark.slow
def test_a_series_goes_on_but_the_newer_api_changes_nothing_else(kube):
    path, first = f"{NEWER_EVENTS}/new", kube.create(NEWER_EVENTS, build_event("new"))
    series = {"count": 2, "lastObservedTime": "2026-01-01T00:00:05.000000Z"}
    second = require_success(kube.patch(path, {"series": series}))
    assert second == require_success(kube.patch(path, {"series": series})) == kube.get(path)
    assert (second["series"], second["metadata"]["uid"]) == (series, first["metadata"]["uid"])
    assert kube.patch(path, {"note": "other"}).json()["message"].endswith("field is immutable")
    assert (
        kube.send("PUT", path, first).status_code
        == kube.send("POST", NEWER_EVENTS, build_event("new")).status_code
        == 409
    )
    assert kube.send("DELETE", path, {"preconditions": {"uid": "other"}}).status_code == 409
    assert require_success(kube.send("PUT", path, build_event("new", labels={"a": "b"})))["metadata"]["labels"]
    assert require_success(kube.patch(f"{EVENTS}/new", {"message": "other"}))["message"] == "other"


@pytest.mark.slow
def test_an_event_of_the_log_can_be_put_back_although_its_times_have_moved(kube, monkeypatch):
    kube.create(PODS, build_pod("web"))
    kube.run()
    (event,) = kube.get(NEWER_EVENTS)["items"]
    path, later_ns = f"{NEWER_EVENTS}/{event['metadata']['name']}", time.time_ns() + 5 * 10**9
    monkeypatch.setattr(time, "time_ns", lambda: later_ns)
    assert kube.get(path)["eventTime"] != event["eventTime"]
    assert require_success(kube.send("PUT", path, event))["metadata"] == kube.get(path)["metadata"]
    assert not UnloggedWrite.objects.exists()
    assert kube.send("PUT", path, event | {"note": "other"}).status_code == 422
    assert kube.patch(path, {"eventTime": event["eventTime"]}).status_code == 422
    event["metadata"]["labels"] = {"a": "b"}
    written = require_success(kube.send("PUT", path, event))
    assert written["metadata"]["labels"] == {"a": "b"}
    assert kube.send("PUT", path, written | {"eventTime": event["eventTime"]}).status_code == 422


def test_a_dry_run_a_viewer_and_a_mirrors_client_write_nothing(kube):
    kube.create(EVENTS, OLDER)
    viewer = KubeClient(create_user("vera", "viewer"), kube.cluster)

    def write(client, query=""):
        created = client.send("POST", NEWER_EVENTS + query, build_event("new"))
        patched = client.patch(f"{EVENTS}/old{query}", {"count": 4})
        return [response.status_code for response in (created, patched, client.send("DELETE", f"{EVENTS}/old{query}"))]

    assert (write(kube, "?dryRun=All"), write(viewer)) == ([201, 200, 200], [403] * 3)
    Mirror.objects.create(cluster=kube.cluster)
    assert (write(kube), UnloggedWrite.objects.count()) == ([405] * 3, 1)


@pytest.mark.slow
def test_writing_an_event_is_no_edit_and_no_undo_takes_it_back(cluster):
    kube = KubeClient(create_user("ada", "admin"), cluster, "live")

    def read_traces():
        row = Cluster.objects.values().get(pk=cluster.pk)
        return row, Event.objects.count(), Edit.objects.count(), undoables(cluster.pk, 5)

    before = read_traces()
    kube.create(NEWER_EVENTS, build_event("new"))
    kube.create(EVENTS, OLDER)
    require_success(kube.patch(f"{EVENTS}/old", {"count": 4}))
    require_success(kube.send("DELETE", f"{EVENTS}/old"))
    assert read_traces() == before
    KubeClient(create_user("bob", "admin"), cluster).create(PODS, build_pod("web"))
    cluster_reset(cluster.pk, before[0]["seq"])
    assert list_names(kube, EVENTS) == ["new"]


@pytest.mark.slow
def test_a_deleted_event_of_the_log_is_back_when_it_repeats(kube):
    kube.create("apis/apps/v1/namespaces/default/statefulsets", build_deployment("db", 1) | {"kind": "StatefulSet"})
    kube.run()
    require_success(kube.send("DELETE", EVENTS))
    assert list_names(kube, EVENTS) == []
    require_success(kube.send("DELETE", f"{PODS}/db-0"))
    kube.run()
    counts = [(event["reason"], event["count"]) for event in kube.get(EVENTS)["items"]]
    assert counts == [("Scheduled", 1), ("SuccessfulCreate", 2)]


def test_the_pages_of_a_list_have_no_later_write(kube):
    for name in "abc":
        kube.create(NEWER_EVENTS, build_event(name))
    token = kube.get(f"{EVENTS}?limit=1")["metadata"]["continue"]
    kube.create(NEWER_EVENTS, build_event("d"))
    require_success(kube.send("DELETE", f"{EVENTS}/b"))
    assert list_names(kube, f"{EVENTS}?continue={token}") == ["b", "c"]


@pytest.mark.slow
@watches
def test_a_watch_has_each_write_in_its_place_among_the_logs_events(kube):
    version = get_version(kube.get(EVENTS))
    kube.create(NEWER_EVENTS, build_event("new"))
    kube.create(PODS, build_pod("web"))
    kube.run()
    require_success(kube.send("DELETE", f"{EVENTS}/new"))
    kube.create(NEWER_EVENTS, build_event("new"))
    (events,) = watch(kube, NEWER_EVENTS, f"resourceVersion={version}")
    changes = [(change, name[:3]) for change, name in summarize(events)]
    assert changes == [("ADDED", "new"), ("ADDED", "web"), ("DELETED", "new"), ("ADDED", "new")]
    assert events[-1]["object"] == kube.get(f"{NEWER_EVENTS}/new")
    for place, event in enumerate(events):
        (rest,) = watch(kube, EVENTS, f"resourceVersion={get_version(event['object'])}")
        assert summarize(rest) == summarize(events[place + 1 :])


@pytest.mark.slow
@watches
def test_endless_writes_stay_bounded_and_a_watch_sees_the_oldest_go(kube, monkeypatch):
    monkeypatch.setattr(unlogged, "IN_EFFECT", 3)
    version = get_version(kube.get(EVENTS))

    def write_without_end():
        informer = Informer(kube, EVENTS)
        for number in range(8):
            kube.create(NEWER_EVENTS, build_event(f"event-{number}"))
            informer.apply(informer.watch.read()[:1])
            informer.reconnect()
            informer.apply(informer.watch.read())
            assert informer.objects == informer.list()[0]
        informer.watch.close()

    run_watching(write_without_end)
    assert (list_names(kube, EVENTS), UnloggedWrite.objects.count()) == (["event-5", "event-6", "event-7"], 6)
    ((error,),) = watch(kube, EVENTS, f"resourceVersion={version}")
    assert error["object"]["code"] == 410
