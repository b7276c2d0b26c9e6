"""The OpenAPI v3 document of a group version, and the schemas that `kubectl explain` prints."""

from dashboard.kube.resources import Resource
from scheduler.engine.objects.base import Manifest
from scheduler.engine.objects.schema import Field, Struct, find_struct

_REFERENCE = "#/components/schemas/"
_TYPES = {"string": "string", "bytes": "string", "bool": "boolean", "int32": "integer", "int64": "integer"}
_NAMED_TYPES = {"time": "Time", "microtime": "MicroTime", "quantity": "Quantity", "amount": "IntOrString"}
_STRING = {"type": "string"}


def build_openapi(root: str, resources: list[Resource], schemas: Manifest) -> Manifest:
    """It tells kubectl that the server validates fields. It offers no kind of patch, so kubectl uses its own types."""
    paths = {
        f"/{root}/{resource.plural}/{{name}}": {
            "patch": {
                "parameters": [{"name": "fieldValidation", "in": "query"}],
                "requestBody": {"content": {}},
                "x-kubernetes-group-version-kind": _identify_kind(resource),
            }
        }
        for resource in resources
    }
    info = {"title": "Podium", "version": root.rpartition("/")[2]}
    return {"openapi": "3.0.0", "info": info, "components": {"schemas": schemas}, "paths": paths}


def build_schemas(resources: list[Resource]) -> Manifest:
    """Return the schemas of those of the resources that are built in, and of all the types that they hold."""
    schemas: Manifest = {}
    for resource in resources:
        if struct := find_struct(resource.api_version, resource.api_kind):
            schemas[_add_struct(schemas, struct)]["x-kubernetes-group-version-kind"] = [_identify_kind(resource)]
    return schemas


def _identify_kind(resource: Resource) -> Manifest:
    return {"group": resource.group, "version": resource.api_version.rpartition("/")[2], "kind": resource.api_kind}


def _add_struct(schemas: Manifest, struct: Struct) -> str:
    """Return the name of its schema."""
    name = f"{struct.package}.{struct.name}"
    if name not in schemas:
        properties = {member.name: _describe_field(schemas, member) for member in struct.by_name.values()}
        is_kind = "metadata" in properties and not struct.name.endswith(("TemplateSpec", "VolumeClaimTemplate"))
        properties |= dict.fromkeys(("apiVersion", "kind") if is_kind else (), _STRING)
        required = [member.name for member in struct.by_name.values() if member.is_required]
        schemas[name] = {"type": "object", "properties": properties, "required": required}
    return name


def _describe_field(schemas: Manifest, member: Field) -> Manifest:
    value = _describe_value(schemas, member)
    if member.container == "%":
        return {"type": "object", "additionalProperties": value}
    return {"type": "array", "items": value} if member.container else value


def _describe_value(schemas: Manifest, member: Field) -> Manifest:
    if member.scalar in _TYPES:
        return {"type": _TYPES[member.scalar]}
    if member.scalar == "raw" and member.container == "%":
        return {"type": "array", "items": _STRING}
    if member.struct:
        name = _add_struct(schemas, member.struct)
    else:
        name = _NAMED_TYPES.get(member.scalar) or ("FieldsV1" if member.name == "fieldsV1" else "RawExtension")
        schemas[name] = {"type": "object"} if member.scalar == "raw" else _STRING if "time" in member.scalar else {}
    return {"allOf": [{"$ref": _REFERENCE + name}]}
