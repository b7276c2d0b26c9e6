"""The watcher against a small API server. tests/cluster has the same faults against a real one."""

# ruff: noqa: F811
import threading
from argparse import ArgumentTypeError
from datetime import timedelta

import pytest
from django.db import OperationalError

from scheduler import services, store
from scheduler.management import managed_mirrors
from scheduler.management.commands.watch import parse_retention
from scheduler.manifests.live.kubeconfig import context_of
from scheduler.manifests.live.node_groups import STATUS_PATH
from scheduler.mirror import writer
from scheduler.mirror.watcher import Watcher
from scheduler.models import Cluster, Event, Pod
from scheduler.models.mirror import Mirror
from scheduler.services.resources.autoscaling import change_autoscaling
from scheduler.services.resources.mirrors import create_mirror, set_retention
from tests.autoscaler_inputs import a_group_status
from tests.manifests.api_server import PODS, api  # noqa: F401
from tests.manifests.custom_kinds import SECRET, refer, serve
from tests.scheduler.builders import a_cluster, a_pod
from tests.scheduler.commands import run
from tests.scheduler.mirror.running import wait_until, watching
from tests.scheduler.other_process import database_url

NAMESPACES = "/api/v1/namespaces"


@pytest.fixture
def mirror(api, transactional_db):
    api.lists[NAMESPACES] = [{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "kube-system", "uid": "1"}}]
    return create_mirror("prod", "prod")


def add_pod(api, name):
    api.put(PODS, a_pod(name), "ADDED")
    wait_until(Pod.objects.filter(name=name).exists)


def list_gaps():
    return [one.get("relisted") for one in Event.objects.filter(kind="GapObserved").values_list("payload", flat=True)]


@pytest.mark.slow
def test_it_resumes_without_a_list_and_lists_again_only_after_a_410(api, mirror, monkeypatch):
    with watching(api, mirror) as lines:
        wait_until(lambda: "In sync." in lines)
        assert store.find_creation_seq(mirror.pk) == Cluster.objects.get().seq
        api.once[PODS, 0], api.retry_after = [429, 500], "0"
        api.end_watches()
        add_pod(api, "after-429")
    assert Mirror.objects.get().is_stale
    failures, write = [OperationalError("disk full")], writer.write_observed

    def fail_once(*arguments):
        if failures:
            raise failures.pop()
        return write(*arguments)

    monkeypatch.setattr(writer, "write_observed", fail_once)
    with watching(api, mirror) as lines:
        add_pod(api, "after-restart")
        assert list_gaps() == []
        assert "disk full" in lines[0]
        api.lists[PODS], api.version, api.oldest = api.lists[PODS][1:], 50, 50
        api.end_watches()
        wait_until(lambda: Pod.objects.count() == 6 and len(list_gaps()) == 2)
        assert sorted(list_gaps()) == ["nodes", "pods"]
        assert Event.objects.filter(kind="ObjectAdded", object_key__startswith="Pod/").count() == 7
        set_retention(mirror.pk, timedelta(seconds=1))
        wait_until(lambda: store.pruned_seq(mirror.pk))
        services.cluster_delete(mirror.pk)
        wait_until(lambda: "The mirror was deleted." in lines)
    assert {path for path in api.asked if "secret" in path or "configmap" in path} == {STATUS_PATH}


@pytest.mark.slow
@pytest.mark.sqlite_only
def test_it_follows_the_autoscalers_status_but_not_its_clock_and_keeps_declared_sizes(api, mirror, monkeypatch):
    def list_maximums():
        with store.reading(mirror.pk) as state:
            return [group.max_size for group in state.settings.get_autoscaling().node_groups]

    def is_unread():
        with store.reading(mirror.pk) as state:
            return state.settings.get_coverage().lacks_autoscaler_status

    def publish(status, code=None):
        api.documents[STATUS_PATH], api.statuses[STATUS_PATH, 0], asked = status, code, api.asked.count(STATUS_PATH)
        wait_until(lambda: api.asked.count(STATUS_PATH) > asked + 6)

    monkeypatch.setattr("scheduler.mirror.source._STATUS_SECONDS", 0.02)
    monkeypatch.setattr("scheduler.mirror.session.REPORT_SECONDS", 0.02)
    api.documents[STATUS_PATH], changes = a_group_status(), Event.objects.filter(kind="NodeGroupsObserved")
    with watching(api, mirror):
        wait_until(lambda: list_maximums() == [5])
        before = changes.count()
        publish(a_group_status(time="later"))
        publish({}, 500)
        publish(a_group_status(7))
        wait_until(lambda: list_maximums() == [7])
        assert changes.count() == before + 1
        change_autoscaling(mirror.pk, node_groups=["main:1:9"])
        publish(a_group_status(8))
        publish(a_group_status(name="other"))
        wait_until(lambda: list_maximums() == [9, 5])
        publish({}, 404)
        wait_until(lambda: list_maximums() == [9])
        assert not is_unread()
        publish({}, 403)
        wait_until(is_unread)


@pytest.mark.slow
def test_forbidden_resources_are_named_and_a_second_watcher_takes_over(api, mirror):
    api.statuses["/apis/batch/v1/jobs", 0] = 403
    with watching(api, mirror) as first:
        wait_until(lambda: "In sync." in first)
        assert "jobs.batch" in Mirror.objects.get().warnings[0]
        with watching(api, mirror):
            wait_until(lambda: "Standing by" in first[-1])
            add_pod(api, "second")
        add_pod(api, "first-again")
        api.statuses[PODS, 0] = 403
        api.end_watches()
        wait_until(lambda: "cannot watch pods" in Mirror.objects.get().error)


@pytest.mark.slow
def test_custom_resources_are_mirrored_reduced_and_their_failures_are_only_recorded(api, mirror):
    serve(api, "scheduling.volcano.sh/v1beta1", "PodGroup", "gang")
    serve(api, "scheduling.x-k8s.io/v1alpha1", "PodGroup", "gang")
    serve(api, "ray.io/v1", "RayCluster")
    serve(api, "ray.io/v1", "RayJob")
    serve(api, "db.example.com/v1", "Database", "db", status={"message": f"postgres://u:{SECRET}@db is down"})
    api.statuses = {("/apis/ray.io/v1/rayclusters", 0): 403, ("/apis/ray.io/v1/rayjobs", 0): 400}
    api.lists[PODS][0]["metadata"]["ownerReferences"] = [refer("db.example.com/v1", "Database", "db")]
    unread = {"forbidden": ["rayclusters.ray.io"], "failed": ["rayjobs.ray.io"]}

    def list_kinds():
        objects = store.state_at(mirror.pk).cluster.objects
        return {kind for kind in objects if objects[kind]} - {"Pod", "Node", "Namespace"}

    def has_recorded_failures():
        custom = store.state_at(mirror.pk).settings.get_coverage().custom
        return custom and custom.group_unread() == unread

    with watching(api, mirror):
        wait_until(has_recorded_failures)
        assert list_kinds() == {"PodGroup", "PodGroup.scheduling.x-k8s.io", "Database"}
        path = "/apis/scheduling.volcano.sh/v1beta1/podgroups"
        api.put(path, api.lists[path][0], "DELETED")
        wait_until(lambda: "PodGroup" not in list_kinds())
        status = Mirror.objects.get()
        assert (status.is_stale, status.error, status.warnings) == (False, "", [])
    assert SECRET not in str(list(Event.objects.values_list("payload")))
    api.statuses["/apis", 0] = 400
    with watching(api, mirror):
        wait_until(lambda: store.state_at(mirror.pk).settings.get_coverage().custom.discovery == "failed")
        add_pod(api, "after-discovery")
        assert list_kinds() == {"PodGroup.scheduling.x-k8s.io", "Database"}
    del api.statuses["/apis", 0]
    api.documents["/apis"]["groups"].pop()
    with watching(api, mirror):
        wait_until(lambda: list_kinds() == {"PodGroup.scheduling.x-k8s.io"})


def test_a_mirror_is_not_continued_from_another_cluster(api, mirror, capsys):
    Mirror.objects.update(source_uid="2")
    ran = run(capsys, "watch", "prod", "--kubeconfig", api.kubeconfig)
    assert (ran.status, "another cluster" in ran.err, Pod.objects.count()) == (1, True, 0)


@pytest.mark.parametrize(
    ("name", "words"), [("taken", "not a mirror"), ("Bad", "lower-case"), ("new", "cannot list pods")]
)
def test_a_watch_that_cannot_start_creates_nothing(api, db, capsys, name, words):
    Cluster.objects.filter(pk=a_cluster().pk).update(name="taken")
    api.statuses[PODS, 0] = 403
    ran = run(capsys, "watch", name, "--kubeconfig", api.kubeconfig)
    assert (ran.status, words in ran.err, Cluster.objects.count()) == (1, True, 1)


@pytest.mark.slow
def test_the_runner_watches_mirrors_of_the_import_page(api, transactional_db, monkeypatch):
    monkeypatch.setenv("DATABASE_URL", database_url())
    monkeypatch.setenv("PODIUM_KUBECONFIG", str(api.kubeconfig))
    create_mirror("prod", "prod", managed=True)
    stop = threading.Event()
    thread = threading.Thread(target=managed_mirrors.supervise_mirrors, args=[stop, print])
    thread.start()
    try:
        wait_until(lambda: not Mirror.objects.get().is_stale)
    finally:
        stop.set()
        thread.join()
    assert (Pod.objects.count(), Mirror.objects.get().holder) == (5, "")


@pytest.mark.parametrize(
    ("text", "hours"), [("7d", 168), ("1d12h", 36), ("30m", 0.5), ("7", None), ("0d", None), ("9999d", None)]
)
def test_retention_is_a_duration(text, hours):
    if hours is None:
        with pytest.raises(ArgumentTypeError):
            parse_retention(text)
    else:
        assert parse_retention(text) == timedelta(hours=hours)


def test_the_pause_between_failed_logins_doubles_up_to_a_limit(api, mirror, monkeypatch):
    api.configure(user={"exec": {"apiVersion": "client.authentication.k8s.io/v1", "command": "false"}})
    watcher, pauses = Watcher(mirror.pk, context_of(str(api.kubeconfig)), lambda line: None), []

    def record(seconds):
        pauses.append(seconds)
        if len(pauses) == 7:
            watcher.stop()

    monkeypatch.setattr(watcher.stopping, "wait", record)
    watcher.run()
    assert pauses == [1, 2, 4, 8, 16, 30, 30]


@pytest.mark.slow
@pytest.mark.sqlite_only
@pytest.mark.parametrize("error", [LookupError, TypeError])
def test_a_mirror_that_is_deleted_while_it_is_pruned_ends_quietly(api, mirror, monkeypatch, caplog, error):
    def delete_mirror(*arguments):
        services.cluster_delete(mirror.pk)
        raise error

    monkeypatch.setattr("scheduler.mirror.session.REPORT_SECONDS", 0.02)
    with watching(api, mirror) as lines:
        wait_until(lambda: "In sync." in lines)
        monkeypatch.setattr("scheduler.mirror.session.prune_history", delete_mirror)
        set_retention(mirror.pk, timedelta(seconds=1))
        wait_until(lambda: "The mirror was deleted." in lines)
    assert "Cannot prune" not in caplog.text
