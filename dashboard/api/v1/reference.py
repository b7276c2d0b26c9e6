"""The reference page, rendered on the server from the OpenAPI document, so that it needs no script or inline style."""

import json
from collections.abc import Iterator
from typing import Any, NamedTuple

from django.http import HttpRequest, HttpResponse

from dashboard.api.v1.errors import STATUSES
from dashboard.api.v1.examples import format_curl
from dashboard.common.views import show

Json = dict[str, Any]
_LIMITS = {"minimum": "Minimum", "maximum": "Maximum", "maxLength": "Maximum length", "maxItems": "Maximum items"}
_LARGEST_SHOWN = 10**9


class Type(NamedTuple):
    """A type as shown in the API reference. `schema` is the name of the schema to link to, or empty."""

    text: str
    schema: str = ""


class Field(NamedTuple):
    name: str
    place: str
    type: Type
    required: bool
    description: str


def render_reference(request: HttpRequest, document: Json) -> HttpResponse:
    schemas, groups = document["components"]["schemas"], dict[str, list[Json]]()
    for path, operations in document["paths"].items():
        for method, operation in operations.items():
            described = _describe_operation(operation, schemas)
            example = format_curl(described["id"], method.upper(), request.build_absolute_uri("/").rstrip("/"), path)
            described |= {"method": method.upper(), "path": path, "example": example}
            groups.setdefault(operation["tags"][0], []).append(described)
    types = ["Error", *(operation["result"].schema for group in groups.values() for operation in group)]
    tables: dict[str, list[Field]] = {}
    for name in types:  # grows with the schemas that these refer to
        if name and name not in tables:
            tables[name] = list(_list_fields(schemas[name], "", schemas))
            types += [field.type.schema for field in tables[name]]
    return show(request, "api/reference.html", "api", groups=groups, schemas=sorted(tables.items()), errors=STATUSES)


def _describe_operation(operation: Json, schemas: Json) -> Json:
    fields = [
        _build_field(one["name"], one["in"], one["schema"], one["required"], schemas) for one in operation["parameters"]
    ]
    content = operation.get("requestBody", {}).get("content", {})
    for body in content.values():
        fields += _list_fields(_resolve(body["schema"], schemas), "body", schemas)
    status, response = next(iter(operation["responses"].items()))
    result = response.get("content", {}).get("application/json")
    return {
        "id": operation["operationId"],
        "summary": operation["summary"],
        "paragraphs": operation["description"].split("\n\n"),
        "fields": fields,
        "media_types": list(content),
        "status": status,
        "result": _describe_type(result["schema"], schemas) if result else Type("no body"),
    }


def _resolve(schema: Json, schemas: Json) -> Json:
    return schemas[schema["$ref"].rpartition("/")[2]] if "$ref" in schema else schema


def _list_fields(schema: Json, place: str, schemas: Json) -> Iterator[Field]:
    for name, inner in schema.get("properties", {}).items():
        yield _build_field(name, place, inner, name in schema.get("required", ()), schemas)


def _build_field(name: str, place: str, schema: Json, required: bool, schemas: Json) -> Field:
    own = {**schema.get("anyOf", [{}])[0], **schema}
    notes = [
        f"{label}: {own[key]:,.0f}." for key, label in _LIMITS.items() if own.get(key, _LARGEST_SHOWN) < _LARGEST_SHOWN
    ]
    if own.get("default") not in (None, "", []):
        notes.append(f"Default: `{json.dumps(own['default'])}`.")
    description = " ".join(filter(None, (own.get("description"), *notes)))
    return Field(name, place, _describe_type(schema, schemas), required, description)


def _describe_type(schema: Json, schemas: Json) -> Type:
    resolved = _resolve(schema, schemas)
    if "enum" in resolved or "const" in resolved:
        return Type(" | ".join(map(json.dumps, resolved.get("enum") or [resolved["const"]])))
    if "$ref" in schema:
        name = schema["$ref"].rpartition("/")[2]
        return Type(name, name)
    if "anyOf" in schema:
        options = [_describe_type(option, schemas) for option in schema["anyOf"]]
        return Type(" | ".join(option.text for option in options), options[0].schema)
    if schema.get("type") == "array":
        item = _describe_type(schema["items"], schemas)
        return Type(f"{item.text}[]", item.schema)
    return Type("file" if schema.get("format") == "binary" else schema.get("format") or schema.get("type", "any"))
