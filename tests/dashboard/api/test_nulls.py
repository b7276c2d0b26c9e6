"""A null in an applied manifest does what it does with `kubectl apply` 1.34.3."""

import pytest

from scheduler import services
from scheduler.engine.objects import merge_patch
from scheduler.engine.objects.field_sets import LAST_APPLIED
from scheduler.services.resources.objects import manifest_of
from tests.dashboard.kube.client import build_deployment

OBJECTS = "/clusters/demo/objects"


@pytest.fixture(params=["REST", "Python"])
def apply(request, api, cluster):
    def apply_manifest(manifest):
        if request.param == "Python":
            services.objects_apply(cluster.pk, [manifest])
        else:
            assert (response := api.send(OBJECTS, manifest)).status_code == 200, response.content
        namespace = "" if manifest["kind"] == "Node" else "default"
        return manifest_of(cluster.pk, (manifest["kind"], namespace, manifest["metadata"]["name"]))

    return apply_manifest


def build_web(value, **metadata):
    web = build_deployment("web", resources={"limits": {"cpu": value, "memory": None}})
    web["metadata"] |= {"labels": {"a": value, "b": "x", "c": None}, "annotations": {"a": value}, **metadata}
    web["spec"]["minReadySeconds"] = value and 4
    web["spec"]["template"]["spec"]["nodeSelector"] = {"a": value, "c": None}
    return web


def read_fields(web):
    spec = web["spec"]["template"]["spec"]
    limits = spec["containers"][0]["resources"]["limits"]
    return web["metadata"]["labels"], web["spec"].get("minReadySeconds"), spec["nodeSelector"], limits


def test_a_null_sets_nothing_and_removes_a_stored_value(apply):
    assert read_fields(apply(build_web("1"))) == ({"a": "1", "b": "x"}, 4, {"a": "1"}, {"cpu": "1"})
    assert read_fields(apply(build_web(None))) == ({"b": "x"}, None, {}, {})


def test_a_null_annotation_is_empty_and_null_annotations_are_omitted(apply, cluster):
    assert apply(build_web(None))["metadata"]["annotations"]["a"] == ""
    note = {"metadata": {"annotations": {"own": "x"}}}
    services.objects_change(cluster.pk, [("Deployment", "default", "web")], lambda web: merge_patch(web, note))
    metadata = apply(build_web("1", labels=None, annotations=None))["metadata"]
    assert ("labels" in metadata, metadata["annotations"].keys() - {LAST_APPLIED}) == (False, {"own"})


def test_a_null_removes_what_others_have_set_but_nothing_of_the_server(apply, cluster):
    services.nodes_cordon(cluster.pk, ["node-0"])
    before = manifest_of(cluster.pk, ("Node", "", "node-0"))
    metadata = {"name": "node-0", "creationTimestamp": None, "labels": {"topology.kubernetes.io/zone": None}}
    spec = {"unschedulable": None, "taints": None}
    node = apply({"apiVersion": "v1", "kind": "Node", "metadata": metadata, "spec": spec, "status": None})
    assert (node["metadata"]["labels"], node["spec"]) == ({"kubernetes.io/hostname": "node-0"}, {})
    assert node["status"] == before["status"]
    assert node["metadata"]["creationTimestamp"] == before["metadata"]["creationTimestamp"]
