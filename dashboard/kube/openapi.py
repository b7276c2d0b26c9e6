"""The OpenAPI documents: v3 for a group version, with the schemas of `kubectl explain`, and v2 for all of them."""

import json
from functools import cache
from pathlib import Path

from dashboard.kube.resources import Resource
from scheduler.engine.objects.base import Manifest
from scheduler.engine.objects.schema import Field, Struct, find_struct

_KINDS = "x-kubernetes-group-version-kind"
_STRING, _OBJECT, _TIME = {"type": "string"}, {"type": "object"}, {"type": "string", "format": "date-time"}
_TYPES = {
    "string": _STRING,
    "bytes": _STRING | {"format": "byte"},
    "bool": {"type": "boolean"},
    **{name: {"type": "integer", "format": name} for name in ("int32", "int64")},
}
_NAMED_TYPES = {
    "time": ("apis.meta.v1.Time", _TIME),
    "microtime": ("apis.meta.v1.MicroTime", _TIME),
    "quantity": ("api.resource.Quantity", _STRING),
    "amount": ("util.intstr.IntOrString", _STRING | {"format": "int-or-string"}),
    "raw": ("runtime.RawExtension", _OBJECT),
    "fieldsV1": ("apis.meta.v1.FieldsV1", _OBJECT),
}
_MACHINERY = "io.k8s.apimachinery.pkg"


def build_openapi(root: str, resources: list[Resource], schemas: Manifest) -> Manifest:
    """It tells kubectl that the server validates fields. It offers no kind of patch, so kubectl uses its own types."""
    paths = {
        f"/{root}/{resource.plural}/{{name}}": {
            "patch": {
                "parameters": [{"name": "fieldValidation", "in": "query"}],
                "requestBody": {"content": {}},
                _KINDS: _identify_kind(resource),
            }
        }
        for resource in resources
    }
    info = {"title": "Podium", "version": root.rpartition("/")[2]}
    return {"openapi": "3.0.0", "info": info, "components": {"schemas": schemas}, "paths": paths}


def build_schemas(resources: list[Resource]) -> Manifest:
    """Return the schemas of those of the resources that are built in, and of all the types that they hold."""
    return _Schemas(resources).by_name


def build_openapi_v2(resources: list[Resource]) -> Manifest:
    """It has no paths. Of a kind whose fields Podium does not know, only the metadata is typed."""
    definitions = _Definitions(resources)
    metadata = definitions.refer(f"{_MACHINERY}.apis.meta.v1.ObjectMeta")
    fields = {"apiVersion": _STRING, "kind": _STRING, "metadata": metadata, "spec": _OBJECT, "status": _OBJECT}
    for resource in resources:
        if not find_struct(resource.api_version, resource.api_kind):
            kind = _identify_kind(resource)
            name = ".".join([*reversed(resource.group.split(".")), kind["version"], kind["kind"]])
            definitions.by_name.setdefault(name, _OBJECT | {"properties": fields, _KINDS: [kind]})
    info = {"title": "Podium", "version": "unversioned"}
    return {"swagger": "2.0", "info": info, "paths": {}, "definitions": definitions.by_name}


def _identify_kind(resource: Resource) -> Manifest:
    return {"group": resource.group, "version": resource.api_version.rpartition("/")[2], "kind": resource.api_kind}


@cache
def _load_enums() -> dict[str, list[str]]:
    """Return the fields' allowed values, as a 1.34.3 API server lists them. `make test-cluster` compares the two."""
    return dict(json.loads(Path(__file__).with_name("enums.json").read_bytes()))


class _Schemas:
    """The schemas of built-in resources and of the types that they hold, as OpenAPI v3 has them."""

    def __init__(self, resources: list[Resource]) -> None:
        self.by_name: Manifest = {}
        for resource in resources:
            if struct := find_struct(resource.api_version, resource.api_kind):
                self.by_name[self._add_struct(struct)][_KINDS] = [_identify_kind(resource)]

    def refer(self, name: str) -> Manifest:
        return {"allOf": [{"$ref": f"#/components/schemas/{name}"}]}

    def _name_struct(self, struct: Struct) -> str:
        return f"{struct.package}.{struct.name}"

    def _describe_named(self, scalar: str) -> tuple[str, Manifest]:
        path, schema = _NAMED_TYPES[scalar]
        may_be_number = scalar in ("quantity", "amount")
        return path.rpartition(".")[2], {} if may_be_number else schema

    def _add_struct(self, struct: Struct) -> str:
        """Return the name of its schema."""
        name = self._name_struct(struct)
        if name not in self.by_name:
            properties = {member.name: self._describe_field(struct, member) for member in struct.by_name.values()}
            is_kind = "metadata" in properties and not struct.name.endswith(("TemplateSpec", "VolumeClaimTemplate"))
            properties |= dict.fromkeys(("apiVersion", "kind") if is_kind else (), _STRING)
            required = [member.name for member in struct.by_name.values() if member.is_required]
            self.by_name[name] = _OBJECT | {"properties": properties, "required": required}
        return name

    def _describe_field(self, struct: Struct, member: Field) -> Manifest:
        value = self._describe_value(member)
        if allowed := _load_enums().get(f"{struct.package}.{struct.name}.{member.name}"):
            value = value | {"enum": allowed}
        if member.container == "%":
            return {"type": "object", "additionalProperties": value}
        return {"type": "array", "items": value} if member.container else value

    def _describe_value(self, member: Field) -> Manifest:
        if member.scalar in _TYPES:
            return _TYPES[member.scalar]
        if member.scalar == "raw" and member.container == "%":
            return {"type": "array", "items": _STRING}
        if member.struct:
            return self.refer(self._add_struct(member.struct))
        name, schema = self._describe_named("fieldsV1" if member.name == "fieldsV1" else member.scalar)
        self.by_name[name] = schema
        return self.refer(name)


class _Definitions(_Schemas):
    """The same for OpenAPI v2, whose clients look types up by the names that Kubernetes gives them."""

    def refer(self, name: str) -> Manifest:
        return {"$ref": f"#/definitions/{name}"}

    def _name_struct(self, struct: Struct) -> str:
        package, _, version = struct.package.partition("-")
        root = f"{_MACHINERY}.apis" if package == "meta" else "io.k8s.api"
        return f"{root}.{package}.{version or 'v1'}.{struct.name}"

    def _describe_named(self, scalar: str) -> tuple[str, Manifest]:
        path, schema = _NAMED_TYPES[scalar]
        return f"{_MACHINERY}.{path}", schema
