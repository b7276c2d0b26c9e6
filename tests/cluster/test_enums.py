"""The allowed values in Podium's OpenAPI documents are those of a real API server."""

from dashboard.kube.openapi import build_openapi_v2
from dashboard.kube.resources import _list_known_resources


def read_enums(definitions, names):
    return {
        (name, field): values
        for name in names
        for field, schema in definitions[name].get("properties", {}).items()
        if (values := (schema.get("items") or schema.get("additionalProperties") or schema).get("enum"))
    }


def test_each_field_has_the_real_values(shared_plane):
    real = shared_plane.request("GET", "/openapi/v2")["definitions"]
    own = build_openapi_v2(_list_known_resources())["definitions"]
    shared = real.keys() & own.keys()
    assert "io.k8s.api.core.v1.Toleration" in shared
    assert read_enums(own, shared) == read_enums(real, shared)
