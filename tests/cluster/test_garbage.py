"""The garbage collector and the retention of claims, compared with the real ones after each step."""

import time
from contextlib import suppress

from scheduler.engine.objects import get_kind, merge_patch
from tests.engine.garbage_cases import CASES, SHOWN_KINDS, build_references, describe_objects, describe_world, play_step
from tests.engine.workload_world import World
from tests.what_if.manifests import node


def get_collection(kind, namespace=""):
    row = get_kind(kind)
    scope = f"/namespaces/{namespace}" if namespace and row.is_namespaced else ""
    return f"/{'apis' if row.group else 'api'}/{row.api_version}{scope}/{row.plural}"


def get_path(manifest, namespace):
    return f"{get_collection(manifest['kind'], namespace)}/{manifest['metadata']['name']}"


def send_step(plane, namespace, step):
    path = get_path(step.manifest, namespace)
    if step.action == "add":
        references = build_references(
            step, lambda owner: plane.request("GET", get_path(owner, namespace))["metadata"]["uid"]
        )
        manifest = merge_patch(step.manifest, {"metadata": {"namespace": None, "ownerReferences": references}})
        plane.request("POST", path.rpartition("/")[0], manifest)
    elif step.action == "change":
        plane.request("PATCH", path, {"spec": step.manifest["spec"]})
    else:
        plane.request("DELETE", path, {"propagationPolicy": "Background"})


def describe_namespaces(plane, namespaces):
    metadata = [
        item["metadata"] for kind in SHOWN_KINDS for item in plane.request("GET", get_collection(kind))["items"]
    ]
    return {name: describe_objects(item for item in metadata if item["namespace"] == name) for name in namespaces}


def test_the_same_objects_are_left_after_each_step(running_cluster):
    plane = running_cluster
    plane.apply(node("n0"))
    stories = {f"case-{number}": steps for number, (steps, _) in enumerate(CASES.values())}
    worlds = {namespace: World(1, grace_periods=True) for namespace in stories}
    for namespace in stories:
        plane.request("POST", "/api/v1/namespaces", {"metadata": {"name": namespace}})
    for number in range(max(map(len, stories.values()))):
        for namespace, steps in stories.items():
            if number < len(steps):
                send_step(plane, namespace, steps[number])
                play_step(worlds[namespace], steps[number])
                worlds[namespace].run(100)
        simulated = {namespace: describe_world(world) for namespace, world in worlds.items()}
        with suppress(AssertionError):  # the comparison below shows the difference
            plane.wait_until(lambda simulated=simulated: describe_namespaces(plane, stories) == simulated)
        time.sleep(1)  # what stays must not be about to go
        assert describe_namespaces(plane, stories) == simulated, number
