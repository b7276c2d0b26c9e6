"""Protobuf, patches and the limits of a request's body."""

import os
import random
from base64 import b64decode

import pytest

from dashboard.kube.bodies import _MAX_BODY_BYTES, _MAX_DEPTH
from dashboard.kube.errors import StatusError
from dashboard.kube.protobuf import decode_protobuf
from scheduler.services.resources.objects import objects_apply
from tests.dashboard.kube.client import DEPLOYMENTS, PODS, KubeClient, build_deployment, build_pod
from tests.dashboard.roles import create_user

CREATE_DEPLOYMENT = b64decode(
    "azhzAAoVCgdhcHBzL3YxEgpEZXBsb3ltZW50ErgBCh8KA3dlYhIAGgAiACoAMgA4AEIAWgoKA2FwcBIDd2ViEoYBCAASDAoKCgNhcHASA3dlYhps"
    "ChwKABIAGgAiACoAMgA4AEIAWgoKA2FwcBIDd2ViEkwSLgoFbmdpbngSBW5naW54KgAyCgoAEAAYUCIAKgBCAGoAcgCAAQCIAQCQAQCiAQAaADIA"
    "QgBKAFIAWABgAGgAggEAigEAmgEAwgEAIgIKACgAOAAaDAgAEAAYACAAKAA4ABoAIgA="
)
"""What kubectl 1.34.3 sends for `create deployment web --image=nginx --replicas=0 --port=80`."""
ROUNDS = 3_000 if os.environ.get("TEST_FULL") else 40
VALUES = [None, True, -1, 2**70, 0.5, "", "a\0", "\N{SNOWMAN}" * 300, [], [None], [[1]], {}, {"": None}, {"a": {}}]


def test_protobuf_is_read_as_its_json():
    container = {"name": "nginx", "image": "nginx", "ports": [{"containerPort": 80}]}
    assert decode_protobuf(CREATE_DEPLOYMENT) == {
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {"name": "web", "labels": {"app": "web"}},
        "spec": {
            "replicas": 0,
            "selector": {"matchLabels": {"app": "web"}},
            "template": {"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [container]}},
        },
    }


def test_an_unknown_protobuf_field_is_refused():
    with pytest.raises(StatusError, match="field 15 of Pod"):
        decode_protobuf(b"k8s\0\x0a\x09\x0a\x02v1\x12\x03Pod\x12\x02\x78\x01")


def test_protobuf_without_a_schema_is_refused(kube):
    body = b"k8s\0\x0a\x23\x0a\x17apps.kruise.io/v1alpha1\x12\x08CloneSet\x12\x07\x0a\x05\x0a\x03web"
    path = "apis/apps.kruise.io/v1alpha1/namespaces/default/clonesets"
    response = kube.send("POST", path, body, "application/vnd.kubernetes.protobuf")
    assert (response.status_code, kube.get(path)["items"]) == (415, [])
    assert response.json()["message"].endswith("'apps.kruise.io/v1alpha1 CloneSet'. Send JSON instead.")


def test_a_kind_that_is_not_stored_is_still_read_from_protobuf():
    body = b"k8s\0\x0a\x0c\x0a\x02v1\x12\x06Secret\x12\x0d\x0a\x03\x0a\x01s\x12\x06\x0a\x01k\x12\x01v"
    secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "s"}, "data": {"k": "dg=="}}
    assert decode_protobuf(body) == secret


def test_damaged_protobuf_is_read_or_refused():
    draws, outcomes = random.Random(1), set()
    for _ in range(4_000):
        body = bytearray(CREATE_DEPLOYMENT)
        for _ in range(draws.randint(1, 4)):
            at = draws.randrange(4, len(body) + 1)
            body[at : at + draws.choice((0, 1, 1, 1, 9))] = draws.randbytes(draws.choice((0, 1, 1, 1, 12)))
        try:
            outcomes.add(type(decode_protobuf(bytes(body))))
        except StatusError as error:
            outcomes.add(error.code)
    assert outcomes == {dict, 400, 415}


def damage(value, draws):
    """Return a copy in which one value, at any depth, is another."""
    if not isinstance(value, dict | list) or not value or draws.random() < 0.15:
        return draws.choice(VALUES)
    copy = value.copy()
    place = draws.choice(list(value) if isinstance(value, dict) else range(len(value)))
    copy[place] = damage(value[place], draws)
    return copy


@pytest.mark.slow
def test_a_value_of_any_type_anywhere_gets_an_answer(kube):
    draws = random.Random(2)
    for path, manifest in ((PODS, build_pod("web")), (DEPLOYMENTS, build_deployment("web"))):
        seen = kube.create(path, manifest)
        del seen["metadata"]["resourceVersion"]
        for _ in range(ROUNDS):
            body = damage(seen, draws)
            assert kube.send("POST", f"{path}?dryRun=All", body).status_code < 500
            assert kube.patch(f"{path}/web", body, draws.choice(("merge", "strategic-merge"))).status_code < 500
        assert kube.print_table(path)


@pytest.mark.parametrize("field", ["containers", "initContainers"])
def test_a_null_container_is_invalid(kube, field):
    pod = build_pod("web")
    pod["spec"][field] = [None]
    assert kube.send("POST", PODS, pod).status_code == 422


def build_variable(name, value):
    return {"spec": {"template": {"spec": {"containers": [{"name": "app", "env": [{"name": name, "value": value}]}]}}}}


@pytest.mark.slow
@pytest.mark.parametrize(("role", "character"), [("admin", "\\"), ("operator", "a")])
def test_patches_cannot_grow_an_object_past_the_limit_even_if_its_values_are_masked(cluster, role, character):
    kube, path = KubeClient(create_user("ada", role), cluster), f"{DEPLOYMENTS}/web"
    kube.create(DEPLOYMENTS, build_deployment("web"))
    assert [kube.patch(path, build_variable(name, character * 2**20)).status_code for name in "AB"] == [200, 413]


@pytest.mark.slow
def test_a_large_object_cannot_be_created_but_a_stored_one_can_be_changed(kube):
    large = build_deployment("web", env=[{"name": name, "value": "a" * (1 << 20)} for name in "AB"])
    assert kube.send("POST", DEPLOYMENTS, large).status_code == 413
    large["spec"]["template"]["spec"]["containers"][0]["args"] = ["a" * (2 << 20)]
    objects_apply(kube.cluster.pk, [large])
    scaling = [{"op": "replace", "path": "/spec/replicas", "value": 1}]
    assert kube.patch(f"{DEPLOYMENTS}/web", scaling, "json").status_code == 200


NEST_ONCE = [
    {"op": "add", "path": "/y", "value": {}},
    {"op": "move", "from": "/z", "path": "/y/z"},
    {"op": "move", "from": "/y", "path": "/z"},
]
NESTING = [{"op": "add", "path": "/z", "value": {}}, *NEST_ONCE * 3_000]


def nest(depth):
    return {"a": nest(depth - 1)} if depth else 1


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("body", "form", "code"),
    [
        (b" " * (_MAX_BODY_BYTES + 1), "merge", 413),
        (b"[" * 100_000, "merge", 400),
        (b"{", "merge", 400),
        (nest(_MAX_DEPTH + 1), "merge", 400),
        ([{"op": "copy", "from": "/spec", "path": f"/spec/x{number}"} for number in range(60)], "json", 413),
        ([{"op": "remove", "path": "/spec/none"}], "json", 422),
        ([*NESTING, {"op": "copy", "from": "/z", "path": "/y"}], "json", 400),
        ([*NESTING, {"op": "test", "path": "/z", "value": 1}], "json", 400),
        (NESTING, "json", 400),
        ([7], "json", 422),
        ({}, "json", 400),
        ({}, "apply", 415),
    ],
    ids=range(12),
)
def test_a_body_past_a_limit_is_refused(kube, body, form, code):
    kube.create(PODS, build_pod("web"))
    assert kube.patch(f"{PODS}/web", body, form).json()["code"] == code
