"""Reads a manifest as Go does, so that a rule can rely on types, and a field is present only if Go sees it as set."""

from functools import cache
from typing import Any, NamedTuple

from scheduler.engine.errors import Invalid
from scheduler.engine.objects.base import Manifest
from scheduler.engine.objects.schema import ZEROS, Field, Struct, has_type
from scheduler.engine.values import quantity

_INTEGERS = {
    **dict.fromkeys(("int32", "amount"), range(-(2**31), 2**31)),
    "int64": range(-(2**63), 2**63),
}
_SET_WHEN_EMPTY = {("HPAScalingRules", "policies"), ("ResourceRequirements", "claims")}  # an empty list is not none
_TYPE_NAMES = {
    "": "an object", "amount": "an integer or a string", "bool": "true or false", "int32": "an integer",
    "int64": "an integer", "quantity": "a quantity",
}  # fmt: skip


class _Part(NamedTuple):
    path: str
    struct: Struct
    value: Manifest


def list_parts(value: Manifest, struct: Struct) -> list[_Part]:
    """Return a copy of the value, and then each struct in it. Raises `Invalid` for a value of a wrong type.

    A struct that is no pointer is always present, except an object's status. Unknown fields stay as they are.
    """
    parts: list[_Part] = []
    _decode_struct(value, struct, "", parts)
    return parts


def _decode_struct(value: Manifest, struct: Struct, path: str, parts: list[_Part]) -> Manifest:
    decoded: Manifest = {}
    parts.append(_Part(path, struct, decoded))
    implied = _list_implied_fields(struct)
    for name, content in (implied | value).items():
        member = struct.by_name.get(name)
        if content is None and name not in implied:
            continue
        if member is None:
            decoded[name] = content
        elif name != "status" or not member.struct:
            content = _decode_field(content, member, f"{path}.{name}" if path else name, parts)
            if content or member.is_pointer or name in implied or (struct.name, name) in _SET_WHEN_EMPTY:
                decoded[name] = content
    return decoded


@cache
def _list_implied_fields(struct: Struct) -> Manifest:
    members = struct.by_name.values()
    return {member.name: None for member in members if member.struct and not (member.is_pointer or member.container)}


def _decode_field(content: Any, member: Field, path: str, parts: list[_Part]) -> Any:
    if member.container == "[]":
        if not isinstance(content, list | tuple):
            raise Invalid("expected a list", path)
        return [_decode_value(item, member, f"{path}[{index}]", parts) for index, item in enumerate(content)]
    if member.container == "%":
        if not isinstance(content, dict):
            raise Invalid("expected an object", path)
        return {key: _decode_value(item, member, f"{path}[{key}]", parts) for key, item in content.items()}
    return _decode_value(content, member, path, parts)


def _decode_value(value: Any, member: Field, path: str, parts: list[_Part]) -> Any:
    if value is None:
        value = {} if member.struct else ZEROS.get(member.scalar, "")
    elif isinstance(value, float) and value.is_integer():  # clients send YAML's 1.0 as 1
        value = int(value)
    if not has_type(value, member):
        raise Invalid(f"expected {_TYPE_NAMES.get(member.scalar, 'a string')}", path)
    if member.struct:
        return _decode_struct(value, member.struct, path, parts)
    if member.scalar == "quantity":
        return _decode_quantity(value, path)
    if isinstance(value, int) and member.scalar in _INTEGERS and value not in _INTEGERS[member.scalar]:
        raise Invalid("the number is too large for this field", path)
    return value


def _decode_quantity(value: Any, path: str) -> Any:
    amount = value.strip() if isinstance(value, str) else value
    try:
        quantity.parse(amount)
    except Invalid as error:
        raise Invalid(error.message, path) from None
    return amount
