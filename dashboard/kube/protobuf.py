"""Reads a request in Kubernetes' protobuf encoding, which `kubectl create deployment` and the like send."""

from base64 import b64encode
from collections.abc import Iterator
from typing import Any

import msgspec

from dashboard.kube.errors import StatusError
from scheduler.engine.clock import SECOND_US, to_rfc3339
from scheduler.engine.objects.base import Manifest
from scheduler.engine.objects.schema import Field, Struct, find_struct, format_micro_time

PREFIX = b"k8s\0"
_MAX_FIELDS, _MAX_NAME_LENGTH = 200_000, 200
_VARINT, _BYTES = 0, 2
_NUMBERS = ("bool", "int32", "int64")
_Value = int | bytes


def decode_protobuf(body: bytes) -> Manifest:
    """Return the object as its JSON would be. A kind that is not in the schema is refused."""
    try:
        return _Decoder().decode_envelope(body.removeprefix(PREFIX))
    except (ValueError, OverflowError, OSError, RecursionError) as error:
        raise StatusError(400, "the request body is not valid protobuf") from error


class _Decoder:
    def __init__(self) -> None:
        self._fields = 0

    def decode_envelope(self, data: bytes) -> Manifest:
        envelope = dict(self._iterate_fields(data))
        names = dict(self._iterate_fields(envelope.get(1, b"")))
        api_version, kind = (_require_bytes(names.get(number, b"")).decode() for number in (1, 2))
        struct = find_struct(api_version, kind)
        if struct is None:
            name = f"{api_version} {kind}"[:_MAX_NAME_LENGTH]
            raise StatusError(415, f"Podium has no protobuf schema for {name!r}. Send JSON instead.")
        return {"apiVersion": api_version, "kind": kind, **self._decode_struct(envelope.get(2, b""), struct)}

    def _iterate_fields(self, value: _Value) -> Iterator[tuple[int, _Value]]:
        data, at = _require_bytes(value), 0
        while at < len(data):
            self._fields += 1
            if self._fields > _MAX_FIELDS:
                raise StatusError(413, f"the request has more than {_MAX_FIELDS:,} fields")
            tag, at = _read_varint(data, at)
            number, at = _read_varint(data, at)
            if tag & 7 == _VARINT:
                yield tag >> 3, number
            elif tag & 7 == _BYTES and 0 <= number <= len(data) - at:
                yield tag >> 3, data[at : at + number]
                at += number
            else:
                raise ValueError("unknown wire type, or a length past the end")

    def _decode_struct(self, data: _Value, struct: Struct) -> Manifest:
        """Go sends every field that is not a pointer, so empty ones are dropped as its JSON would drop them."""
        decoded: Manifest = {}
        for number, value in self._iterate_fields(data):
            member = struct.by_number.get(number)
            if member is None:
                if value:
                    raise StatusError(415, f"Podium does not know field {number} of {struct.name}. Send JSON instead.")
            elif member.container == "[]":
                decoded.setdefault(member.name, []).append(self._decode_value(value, member))
            elif member.container == "%":
                entry = dict(self._iterate_fields(value))
                key = _require_bytes(entry.get(1, b"")).decode()
                decoded.setdefault(member.name, {})[key] = self._decode_value(entry.get(2, b""), member)
            elif not member.name:
                decoded |= self._decode_value(value, member)
            elif (content := self._decode_value(value, member)) or _keeps_empty(member, content):
                decoded[member.name] = content
        return decoded

    def _decode_value(self, value: _Value, member: Field) -> Any:
        if member.struct:
            return self._decode_struct(value, member.struct)
        if member.scalar in _NUMBERS:
            return bool(_require_number(value)) if member.scalar == "bool" else _require_number(value)
        if member.scalar == "string":
            return _require_bytes(value).decode()
        if member.scalar == "bytes":
            return b64encode(_require_bytes(value)).decode()
        return self._decode_wrapped(dict(self._iterate_fields(value)), member.scalar)

    def _decode_wrapped(self, parts: dict[int, _Value], scalar: str) -> Any:
        """Decode a type that is a message on the wire, and one value in JSON."""
        if scalar == "amount":
            return _require_bytes(parts.get(3, b"")).decode() if parts.get(1) else _require_number(parts.get(2, 0))
        if 1 not in parts:
            return None
        if scalar == "time":
            return to_rfc3339(_require_number(parts[1]) * SECOND_US)
        if scalar == "microtime":
            return format_micro_time(_require_number(parts[1]) * SECOND_US + _require_number(parts.get(2, 0)) // 1_000)
        content = _require_bytes(parts[1])
        return content.decode() if scalar == "quantity" else msgspec.json.decode(content)


def _keeps_empty(member: Field, content: Any) -> bool:
    return content is not None and (member.is_pointer or (member.is_always_written and content not in ("", {})))


def _read_varint(data: bytes, at: int) -> tuple[int, int]:
    """Return a signed 64-bit number, and the position after it."""
    number = 0
    for place, byte in enumerate(data[at : at + 10]):
        number |= (byte & 127) << 7 * place
        if byte < 128:
            return (number + 2**63) % 2**64 - 2**63, at + place + 1
    raise ValueError("a number does not end")


def _require_bytes(value: _Value) -> bytes:
    if not isinstance(value, bytes):
        raise ValueError("a number where bytes are expected")
    return value


def _require_number(value: _Value) -> int:
    if not isinstance(value, int):
        raise ValueError("bytes where a number is expected")
    return value
