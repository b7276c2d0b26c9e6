"""Images that a namespace says do not start."""

import pytest

from scheduler.engine.commands import CreateObject, UpdateObject
from scheduler.engine.controllers.image_pulls import FAILING_IMAGES
from scheduler.engine.objects import merge_patch
from scheduler.engine.objects.pod_status import format_status
from scheduler.engine.simulation.codec.codec import encode_checkpoint
from tests.engine.workload_world import World, a_template, a_workload, patch_node


def build_namespace(images, name="default"):
    return {"metadata": {"name": name, "annotations": {FAILING_IMAGES: images}}}


def build_pod(image, annotations=None, **spec):
    metadata = {"name": "a", "namespace": "default", "annotations": annotations or {}}
    return {"metadata": metadata, "spec": a_template(image)["spec"] | spec}


def settle(world, seconds=5):
    world.run(seconds)
    assert encode_checkpoint(world.folded()) == world.checkpoint()
    return sorted(map(format_status, world.pods))


@pytest.fixture
def world():
    world = World(nodes=1, grace_periods=False)
    world.add("Namespace", build_namespace(" app:2,\r\nbusybox ,"))
    world.add("Namespace", build_namespace("app:1", "other"))
    return world


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("pod", "status"),
    [
        (build_pod("app:2"), "ImagePullBackOff"),
        (build_pod("app:2", nodeName="n0"), "ImagePullBackOff"),
        (build_pod("docker.io/library/busybox:latest"), "ImagePullBackOff"),
        (build_pod("app:1", initContainers=[{"name": "init", "image": "app:2"}]), "Init:ImagePullBackOff"),
        (build_pod("app:2", initContainers=[{"name": "init", "image": "app:1"}]), "ImagePullBackOff"),
        *((build_pod(image), "Running") for image in ("app:1", "app:22", "busybox:1", "example.com/app:2", "broken")),
    ],
)
def test_only_a_listed_image_fails_and_only_while_it_is_listed(world, pod, status):
    world.do(CreateObject("Pod", pod))
    assert (settle(world), world.pods[0].node_name) == ([status], "n0")
    world.update("Namespace", build_namespace("app:2 busybox app:1"))
    assert settle(world) == [status]
    world.update("Namespace", build_namespace(""))
    assert settle(world) == ["Running"]


def test_a_pod_follows_changes_of_its_image(world):
    world.add("Pod", build_pod("app:2"))
    settle(world)
    for image, status in (("app:1", "Running"), ("app:2", "ImagePullBackOff"), ("app:3", "Running")):
        stored = world.simulation.get_manifest(("Pod", "default", "a"))
        world.do(UpdateObject("Pod", merge_patch(stored, build_pod(image))))
        assert settle(world) == [status]


def test_a_duration_counts_from_the_start(world):
    world.add("Pod", build_pod("app:2", {"podium.dev/duration": "8s"}))
    assert settle(world, 20) == ["ImagePullBackOff"]
    world.update("Namespace", build_namespace(""))
    assert [settle(world), settle(world)] == [["Running"], []]


def test_a_node_that_is_down_pulls_nothing(world):
    world.add("Pod", build_pod("app:2"))
    settle(world)
    patch_node(world, "n0", status={"conditions": [{"type": "Ready", "status": "Unknown"}]})
    world.update("Namespace", build_namespace(""))
    assert settle(world) == ["ImagePullBackOff"]
    patch_node(world, "n0", status={"conditions": [{"type": "Ready", "status": "True"}]})
    assert settle(world) == ["Running"]


def test_an_update_in_place_stops_and_can_be_taken_back(world):
    strategy = {"type": "InPlaceIfPossible", "maxUnavailable": 1}
    world.add("CloneSet", a_workload("CloneSet", 2, updateStrategy=strategy))
    settle(world)
    names = world.names()
    for image, status in (("app:2", "ImagePullBackOff"), ("app:1", "Running")):
        world.update("CloneSet", a_workload("CloneSet", 2, template=a_template(image), updateStrategy=strategy))
        assert (settle(world), world.names()) == ([status, "Running"], names)
