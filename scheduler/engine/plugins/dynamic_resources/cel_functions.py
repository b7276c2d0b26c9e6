"""The functions that Kubernetes adds to CEL, on plain Python values: quantities, versions, strings and optionals."""

from __future__ import annotations

import re
from collections.abc import Callable
from dataclasses import dataclass
from fractions import Fraction
from typing import Any

from scheduler.engine.errors import Invalid
from scheduler.engine.values import quantity

_NUMBER = "(0|[1-9][0-9]{0,18})"
_SEMVER = re.compile(rf"{_NUMBER}\.{_NUMBER}\.{_NUMBER}(?:-([0-9A-Za-z.-]+))?(?:\+[0-9A-Za-z.-]+)?")


@dataclass(frozen=True)
class Quantity:
    rank: Fraction


@dataclass(frozen=True)
class Version:
    rank: tuple[Any, ...]


@dataclass(frozen=True)
class OptionalValue:
    value: Any


def parse_quantity(text: object) -> Quantity:
    return Quantity(quantity.parse(str(text)))


def parse_version(text: str) -> Version:
    if (match := _SEMVER.fullmatch(text)) is None:
        raise Invalid("not a semantic version")
    pre_release = [(0, int(one)) if one.isdigit() else (1, one) for one in match[4].split(".")] if match[4] else []
    return Version((int(match[1]), int(match[2]), int(match[3]), not pre_release, *pre_release))


def _can_parse(parse: Callable[[str], object], text: str) -> bool:
    try:
        parse(text)
    except Invalid:
        return False
    return True


def _compare(left: Any, right: Any) -> int:
    return int(left.rank > right.rank) - int(left.rank < right.rank)


def _get_amount(value: Any) -> Fraction:
    return Fraction(int(value) if isinstance(value, int) else value.rank)


FUNCTIONS: dict[str, Callable[..., Any]] = {
    "quantity": parse_quantity,
    "semver": parse_version,
    "isQuantity": lambda text: _can_parse(parse_quantity, text),
    "isSemver": lambda text: _can_parse(parse_version, text),
    "compareTo": _compare,
    "isGreaterThan": lambda left, right: _compare(left, right) > 0,
    "isLessThan": lambda left, right: _compare(left, right) < 0,
    "add": lambda left, right: Quantity(left.rank + _get_amount(right)),
    "sub": lambda left, right: Quantity(left.rank - _get_amount(right)),
    "sign": lambda one: _compare(one, Quantity(Fraction(0))),
    "isInteger": lambda one: one.rank.denominator == 1 and abs(one.rank) < 2**63,
    "asInteger": lambda one: int(str(one.rank)),  # fails for a fraction
    "asApproximateFloat": lambda one: float(one.rank),
    "major": lambda one: one.rank[0],
    "minor": lambda one: one.rank[1],
    "patch": lambda one: one.rank[2],
    "lowerAscii": lambda text: text.encode().lower().decode(),
    "upperAscii": lambda text: text.encode().upper().decode(),
    "trim": str.strip,
    "split": lambda text, separator: text.split(separator),
    "_optional": lambda fields, name: OptionalValue(dict.get(fields, name)),
    "hasValue": lambda one: one.value is not None,
    "orValue": lambda one, default: default if one.value is None else one.value,
}
