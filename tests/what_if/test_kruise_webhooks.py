"""A release fails if OpenKruise's webhooks refuse it. Source: kruise 07169cfac pkg/webhook."""

import pytest

from scheduler.engine.objects import merge_patch
from scheduler.engine.validation import validate
from scheduler.engine.validation.creation import validate_new_object
from tests.what_if.asking import ask
from tests.what_if.manifests import node, running, workload

ALPHA, BETA, STATEFUL = ("CloneSet", "v1alpha1"), ("CloneSet", "v1beta1"), ("AdvancedStatefulSet", "v1beta1")
PARALLEL = {"podManagementPolicy": "Parallel"}
WEIGHT = {"weight": 5, "matchSelector": {"matchLabels": {"a": "b"}}}


def build(kind, version, spec):
    manifest = workload(kind.removeprefix("Advanced"), "web", 3)
    return merge_patch(manifest, {"apiVersion": f"apps.kruise.io/{version}", "spec": spec})


def flat(**fields):
    return {"updateStrategy": fields}


def nested(**fields):
    return flat(rollingUpdate=fields)


def pod(**fields):
    return {"template": {"spec": fields}}


CASES = [
    (ALPHA, flat(type="RollingUpdate"), "type"),
    (ALPHA, flat(type="OnDelete"), "type"),
    (ALPHA, flat(type="InPlaceIfPossible", partition="12.5%", maxUnavailable=0, maxSurge="1%"), ""),
    (ALPHA, flat(maxUnavailable="1"), "maxUnavailable"),
    (ALPHA, flat(maxUnavailable="00%"), "maxUnavailable"),
    (ALPHA, flat(maxUnavailable=0) | {"replicas": 0}, ""),
    (ALPHA, flat(partition="-50%"), "partition"),
    (ALPHA, flat(type="InPlaceOnly", maxSurge="1%"), "maxSurge"),
    (ALPHA, flat(scatterStrategy=[{"key": "a"}, {"key": "a"}]), "scatterStrategy[1]"),
    (ALPHA, flat(priorityStrategy={"weightPriority": [WEIGHT]}), ""),
    (ALPHA, flat(priorityStrategy={"weightPriority": [WEIGHT | {"weight": 101}]}), "weight"),
    (ALPHA, flat(priorityStrategy={"weightPriority": [WEIGHT], "orderPriority": [{"orderedKey": "a"}]}), "Strategy"),
    (ALPHA, {"scaleStrategy": {"podsToDelete": ["a", "a"]}}, "podsToDelete[1]"),
    (ALPHA, {"progressDeadlineSeconds": 5, "minReadySeconds": 5}, "progressDeadlineSeconds"),
    (ALPHA, pod(restartPolicy="Never"), "restartPolicy"),
    (BETA, {"progressDeadlineSeconds": 5, "minReadySeconds": 5}, ""),
    (BETA, flat(type="InPlaceIfPossible"), "type"),
    (BETA, flat(type="OnDelete"), ""),
    (BETA, nested(maxSurge="one"), "maxSurge"),
    (BETA, nested(inPlaceUpdateStrategy={"imagePreDownloadParallelism": "50%"}), "Parallelism"),
    (BETA, pod(activeDeadlineSeconds=5), "activeDeadlineSeconds"),
    (BETA, pod(dnsPolicy="None"), "dnsConfig"),
    (STATEFUL, flat(type="OnDelete", rollingUpdate={}), "rollingUpdate"),
    (STATEFUL, flat(type="OnDelete"), ""),
    (STATEFUL, nested(minReadySeconds=301), "minReadySeconds"),
    (STATEFUL, nested(minReadySeconds=300), ""),
    (STATEFUL, nested(unorderedUpdate={}), "unorderedUpdate"),
    (STATEFUL, nested(unorderedUpdate={}, maxUnavailable="200%") | PARALLEL, ""),
    (STATEFUL, nested(maxUnavailable=0) | {"replicas": 0}, "maxUnavailable"),
    (STATEFUL, nested(partition="50%"), "partition"),
    (STATEFUL, {"scaleStrategy": {"maxUnavailable": 2}}, "scaleStrategy.maxUnavailable"),
    (STATEFUL, {"scaleStrategy": {"maxUnavailable": 2}} | PARALLEL, ""),
    (STATEFUL, {"reserveOrdinals": [0, "2-3", "5-4"]}, "reserveOrdinals[2]"),
    (STATEFUL, {"persistentVolumeClaimRetentionPolicy": {"whenScaled": "delete"}}, "whenScaled"),
    (("AdvancedStatefulSet", "v1alpha1"), pod(restartPolicy="OnFailure"), "restartPolicy"),
]


@pytest.mark.parametrize(("target", "spec", "field"), CASES)
def test_the_refused_field_is_named_and_an_import_accepts_it(target, spec, field):
    manifest = build(*target, spec)
    assert [error.path.endswith(field) for error in validate_new_object(target[0], manifest)] == [True] * bool(field)
    assert validate(target[0], manifest) == []


@pytest.mark.parametrize(
    ("old", "new", "verdict"),
    [
        (build(*ALPHA, {}), build(*ALPHA, flat(type="RollingUpdate")), "fails"),
        (build(*BETA, flat(type="RollingUpdate")), build(*ALPHA, flat(type="RollingUpdate")), "fails"),
        (build(*BETA, flat(type="RollingUpdate", rollingUpdate={"maxSurge": 1})), build(*ALPHA, {}), "ok"),
        (build(*ALPHA, flat(type="ReCreate")), build(*BETA, {}), "ok"),
    ],
)
def test_an_update_is_judged_in_the_version_of_the_release(old, new, verdict):
    applied = {"kubectl.kubernetes.io/last-applied-configuration": '{"spec": {"replicas": 3}}'}
    live = running(merge_patch(old, {"metadata": {"annotations": applied}}), "n1", "n1", "n1")
    assert ask([node("n1"), *live], "apply", [new]).verdict == verdict


@pytest.mark.parametrize(
    ("stored", "sent", "name", "verdict"),
    [
        (ALPHA, ALPHA, "web-0", "ok"),
        (ALPHA, ALPHA, "absent", "fails"),
        (ALPHA, ALPHA, "other-0", "fails"),
        (BETA, ALPHA, "absent", "fails"),
        (ALPHA, BETA, "absent", "ok"),
        (BETA, BETA, "absent", "ok"),
    ],
)
def test_only_v1alpha1_must_name_its_own_pods_to_delete(stored, sent, name, verdict):
    objects = [
        node("a", cpu=9),
        *running(build(*stored, {}), *"aaa"),
        *running(workload("StatefulSet", "other", 1), "a"),
    ]
    assert ask(objects, "apply", [build(*sent, {"scaleStrategy": {"podsToDelete": [name]}})]).verdict == verdict


def test_a_pod_to_delete_that_the_input_omits_is_unknown():
    served = {"uid": "0a1b2c3d-0000-4000-8000-000000000000", "creationTimestamp": "2026-01-01T00:00:00Z"}
    objects = [node("a"), merge_patch(build(*ALPHA, {}), {"metadata": served})]
    result = ask(objects, "apply", [build(*ALPHA, {"scaleStrategy": {"podsToDelete": ["web-x7k2p"]}})])
    assert result.verdict == "unknown"
    assert any("web-x7k2p" in text for text in result.unknowns)
