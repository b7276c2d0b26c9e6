"""The rules of a HorizontalPodAutoscaler, with the errors of a real API server of 1.34.3."""

import pytest

from scheduler.engine.admission.writes import list_change_errors, list_manifest_errors

KIND = "HorizontalPodAutoscaler"
NO_GROUP = "apiVersion must specify API group"


def build_autoscaler(target_version="apps/v1", target_kind="Deployment", version="v2", **spec):
    target = {"apiVersion": target_version, "kind": target_kind, "name": "web"}
    spec = {"scaleTargetRef": target, "maxReplicas": 3, **spec}
    return {"apiVersion": f"autoscaling/{version}", "kind": KIND, "metadata": {"name": "web"}, "spec": spec}


def build_object_metric(version, **target):
    described = {"apiVersion": version, "kind": "Service", "name": "web"}
    source = {"describedObject": described, "metric": {"name": "hits"}, "target": {"type": "Value", **target}}
    return {"type": "Object", "object": source}


@pytest.mark.parametrize("version", ["v1", "v2"])
@pytest.mark.parametrize(
    ("target_version", "kind", "complaint"),
    [
        *((text, "Deployment", NO_GROUP) for text in (None, "v1", "apps", "/v1")),
        *(("a/b/c", kind, "unexpected GroupVersion string: a/b/c") for kind in ("Deployment", "ReplicationController")),
        *((text, "ReplicationController", "") for text in (None, "v1")),
        ("apps/", "Deployment", ""),
    ],
)
def test_a_target_needs_an_api_group(version, target_version, kind, complaint):
    expected = f'spec.scaleTargetRef.apiVersion: Invalid value: "{target_version or ""}": {complaint}'
    errors = list_manifest_errors(KIND, build_autoscaler(target_version, kind, version))
    assert list(map(str, errors)) == ([expected] if complaint else [])


def test_an_update_may_keep_a_target_without_a_group():
    assert not list_change_errors(KIND, build_autoscaler(None), build_autoscaler(None, maxReplicas=5))
    assert list_change_errors(KIND, build_autoscaler(), build_autoscaler(None))


CONTAINER = {"name": "foo", "container": "app", "target": {"type": "Utilization", "averageUtilization": 50}}


@pytest.mark.parametrize(
    ("spec", "path"),
    [
        ({"metrics": [build_object_metric("", value="1")]}, ""),
        ({"metrics": [build_object_metric("a/b/c", value="1")]}, "metrics[0].object.describedObject.apiVersion"),
        ({"metrics": [build_object_metric("v1")]}, "metrics[0].object.target.averageValue"),
        (
            {"metrics": [{"type": "ContainerResource", "containerResource": CONTAINER}]},
            "metrics[0].containerResource.name",
        ),
        ({"behavior": {"scaleUp": {}}}, ""),
        ({"behavior": {"scaleUp": {"policies": []}}}, "behavior.scaleUp.policies"),
    ],
)
def test_metrics_and_behavior_are_checked(spec, path):
    paths = {error.path for error in list_manifest_errors(KIND, build_autoscaler(**spec))}
    assert paths == ({f"spec.{path}"} if path else set())
