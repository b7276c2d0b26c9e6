"""An object that is known not to exist is to be created. One that the input omits, or that exists by now, is not."""

from uuid import uuid4

import pytest

from tests.diagnosis.objects import MOUNT, build, condition, merge, node, unschedulable, waiting, workload

NO_CLASS = 'pods "web-" is forbidden: no PriorityClass with name high was found'


def build_listed(api_version, kind, name, **parts):
    return merge(build(api_version, kind, name, **parts), metadata={"uid": str(uuid4())})


def build_refused(message):
    return workload("ReplicaSet", status={"conditions": [condition("ReplicaFailure", "True", "FailedCreate", message)]})


@pytest.mark.parametrize(
    ("manifest", "advice"),
    [
        (build_refused(NO_CLASS), "Create the PriorityClass, or correct priorityClassName."),
        (build_refused('pods "web-" is forbidden: serviceaccount "app" not found'), "Create the ServiceAccount in"),
        (waiting("CreateContainerConfigError", 'secret "db" not found'), "Create Secret db in the pod's namespace, or"),
    ],
)
def test_an_object_that_the_cluster_reports_missing_is_to_be_created(answer, manifest, advice):
    assert f"Next: {advice}" in answer([node(), manifest], "diagnose")


def test_an_object_that_exists_by_now_is_not_to_be_created(answer):
    created = build("scheduling.k8s.io/v1", "PriorityClass", "high", namespace="") | {"value": 1}
    text = answer([node(), build_refused(NO_CLASS), created], "diagnose")
    assert "exists now" in text
    assert "Create" not in text


@pytest.mark.parametrize("spec", [{"priorityClassName": "high"}, {"runtimeClassName": "vm"}])
def test_a_class_that_the_input_omits_is_not_to_be_created(answer, spec):
    real = merge(node(), metadata={"uid": str(uuid4())})
    text = answer([real, workload("Deployment", pod_spec=spec)], "diagnose")
    assert "Create" not in text
    assert "does not exist" not in text


@pytest.mark.parametrize("is_listed", [True, False])
@pytest.mark.parametrize(
    ("api_version", "kind", "spec"),
    [
        ("v1", "PersistentVolumeClaim", MOUNT),
        ("resource.k8s.io/v1", "ResourceClaim", {"resourceClaims": [{"name": "a", "resourceClaimName": "gpu"}]}),
        (
            "resource.k8s.io/v1",
            "ResourceClaimTemplate",
            {"resourceClaims": [{"name": "a", "resourceClaimTemplateName": "gpu"}]},
        ),
    ],
)
def test_a_claim_is_to_be_created_only_if_its_kind_is_listed(answer, api_version, kind, spec, is_listed):
    others = [build_listed(api_version, kind, "other", spec={})] * is_listed
    user = waiting("ContainerCreating", **spec) if spec is MOUNT else unschedulable(**spec)
    assert ("Next: Create " in answer([node(), user, *others], "explain web")) == is_listed
