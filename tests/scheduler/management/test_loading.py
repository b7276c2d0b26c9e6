"""The shortcuts of the commands that read files give the same results as the plain way."""

import subprocess
import sys

import msgspec
import pytest
from django.conf import settings

from scheduler.engine.cluster.pod_info import PodInfo, PodUsage
from scheduler.engine.cluster.state import ClusterState
from scheduler.engine.objects import decode
from scheduler.management.offline import read


def build(kind, name, namespace=None, **fields):
    return {"apiVersion": "v1", "kind": kind, "metadata": {"name": name, "namespace": namespace}, **fields}


@pytest.fixture
def file(tmp_path):
    spec = {"containers": [{"name": "main", "image": "web", "resources": {"limits": {"memory": None}}}]}
    items = [
        build("Pod", "new", "shop", spec=spec),
        build("Pod", "old", spec=spec, status={"startTime": "2026-01-02T03:04:05Z", "phase": None}),
        build("LimitRange", "limits", "shop", spec={"limits": [{"type": "Container", "default": {"cpu": "1"}}]}),
        build("Node", "a", status={"capacity": {"cpu": "4", "pods": "10"}}),
    ]
    (tmp_path / "cluster.json").write_bytes(msgspec.json.encode(items))
    return str(tmp_path / "cluster.json")


def test_lazy_input_equals_a_list(file):
    lazy, plain = read([file], None, lazy=True), read([file], None)
    assert list(lazy.admit_objects()) == plain.admit_objects()
    assert list(lazy.manifests) == plain.manifests
    assert lazy.list_unapplied() == plain.list_unapplied() == [("Pod", "shop", "new")]
    assert (lazy.find_start_us(), lazy.notes) == (plain.find_start_us(), plain.notes)


@pytest.mark.slow
def test_django_is_set_up_only_when_needed(file):
    code = """
import sys
from config.cli import run_command
for name in ("explain", "simulate", "diagnose"):
    run_command(["podium", name, "-f", sys.argv[1]])
assert not {"celery", "django.contrib.admin", "django.db.models", "redis", "rich"} & sys.modules.keys()
run_command(["podium", "diagnose", "-f", sys.argv[1], "-o", "html"])
"""
    done = subprocess.run([sys.executable, "-c", code, file], cwd=settings.BASE_DIR, capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
    assert "<main>" in done.stdout


def test_namespace_index_follows_writes_and_is_not_shared_with_forks():
    state = ClusterState()
    first, second = (state.add("Pod", decode("Pod", build("Pod", name))) for name in "ab")
    assert state.list_namespace("Pod", "default") == [first, second]
    fork = state.fork()
    assert fork.list_namespace("Pod", "shop") == []
    fork.delete("Pod", "", "a")
    third = fork.add("Pod", decode("Pod", build("Pod", "c", "shop")))
    assert [fork.list_namespace("Pod", name) for name in ("default", "shop")] == [[second], [third]]
    assert state.list_namespace("Pod", "default") == [first, second]


def test_a_glance_is_shared_until_the_next_write():
    state = ClusterState()
    held = state.peek_snapshot()
    assert state.peek_snapshot() is held
    state.add("Node", decode("Node", build("Node", "a")))
    assert state.peek_snapshot().names == ["a"]


def test_image_columns_follow_node_updates():
    state = ClusterState()
    for image in ("old", "new"):
        state.add("Node", decode("Node", build("Node", "a", status={"images": [{"names": [image]}]})))
        assert state.snapshot().columns["image", image].tolist() == [True]


@pytest.mark.parametrize("running", [None, {}, {"requests": {"cpu": "1"}}, {"requests": {"cpu": "2"}}])
@pytest.mark.parametrize("allocated", [None, {"cpu": "1"}, {"cpu": "3"}])
def test_shared_requests_equal_those_of_the_pod(running, allocated):
    spec = {"containers": [{"name": "main", "resources": {"requests": {"cpu": "1"}}}]}
    status = {
        "containerStatuses": [{"name": "main", "resources": running, "allocatedResources": allocated}],
        "conditions": [{"type": "PodResizePending", "reason": "Infeasible"}],
    }
    pod = decode("Pod", build("Pod", "a", spec=spec, status=status))
    assert PodInfo(pod).placed.by_column == PodUsage(pod).by_column
