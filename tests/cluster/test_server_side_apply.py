"""Server-side apply splits values as the OpenAPI of a real API server says, and answers sequences as that does."""

import json

import pytest

from dashboard.kube.resources import _list_known_resources
from scheduler.engine.objects.field_sets import choose_splitter
from scheduler.engine.objects.schema import find_struct
from tests.cluster.random_applies import find_difference
from tests.dashboard.kube.client import KubeClient
from tests.dashboard.roles import create_user
from tests.scheduler.builders import a_cluster

# The first is atomic only in version 1. The second has the name of a list in the metadata.
KNOWN_DIFFERENCES = {"HorizontalPodAutoscaler.spec.scaleTargetRef", "Namespace.spec.finalizers"}


def list_differences(definitions, schema, split, path):
    """Yield the path of each map or list below `schema` that `split` divides otherwise than the API server."""

    def resolve(part):
        return definitions[part["$ref"].rpartition("/")[2]] | part if "$ref" in part else part

    for name, field in schema.get("properties", {}).items():
        field, inner = resolve(field), {}
        if field.get("type") == "object":
            is_atomic = field.get("x-kubernetes-map-type") == "atomic"
            is_right, inner = is_atomic == (split({}, name) is None), {} if is_atomic else field
        elif keys := field.get("x-kubernetes-list-map-keys"):
            item = dict.fromkeys(keys, "a")
            is_right = split([item, *(item | {key: "b"} for key in keys)], name) is not None
            inner = resolve(field["items"])
        elif field.get("type") == "array":
            item = dict.fromkeys(resolve(field["items"]).get("properties", ()), "a") or "a"
            is_right = (field.get("x-kubernetes-list-type") == "set") == (split([item], name) is not None)
        else:
            continue
        yield from () if is_right else [f"{path}.{name}"]
        yield from list_differences(definitions, inner, split, f"{path}.{name}")


def test_each_list_and_map_is_split_as_the_schema_says(shared_plane):
    definitions = shared_plane.request("GET", "/openapi/v2")["definitions"]
    served = {(resource.api_version, resource.api_kind) for resource in _list_known_resources()}
    differences, checked = set(), set()
    for schema in definitions.values():
        for typed in schema.get("x-kubernetes-group-version-kind", ()):
            version, kind = f"{typed['group']}/{typed['version']}".removeprefix("/"), typed["kind"]
            if (version, kind) in served and find_struct(version, kind):
                split = choose_splitter({"apiVersion": version, "kind": kind})
                differences |= set(list_differences(definitions, schema, split, kind))
                checked.add(kind)
    assert {"Deployment", "Service"} <= checked
    assert differences == KNOWN_DIFFERENCES


@pytest.mark.django_db
def test_random_sequences_get_the_real_answers(control_plane):
    kube = KubeClient(create_user("ada", "admin"), a_cluster(nodes=1, pods=0, bound=0, name="lab"))

    def send_real(method, path, body, media_type):
        headers = {"Authorization": f"Bearer {control_plane.token}", "Content-Type": media_type}
        response = control_plane.http.request(method, f"/{path}", body=json.dumps(body), headers=headers)
        return response.status, response.json()

    def send_own(*request):
        response = kube.send(*request)
        return response.status_code, response.json()

    assert [text for seed in range(40) if (text := find_difference(seed, send_real, send_own))] == []
