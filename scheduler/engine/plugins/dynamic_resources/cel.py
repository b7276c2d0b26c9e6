"""Evaluates device selectors with cel-python, within a cost limit. The library is slow to load: import this lazily."""

from __future__ import annotations

import json
import re
from collections.abc import Callable
from functools import lru_cache, partial
from typing import Any

from celpy import celtypes
from celpy.adapter import json_to_cel
from celpy.celparser import CELParseError, CELParser
from celpy.evaluation import Activation, CELEvalError, Evaluator

from scheduler.engine.errors import NotSimulated
from scheduler.engine.objects.resource import PublishedDevice
from scheduler.engine.plugins.dynamic_resources.cel_functions import (
    FUNCTIONS,
    OptionalValue,
    parse_quantity,
    parse_version,
)

MAX_LENGTH, MAX_DEPTH, MAX_COST = 10 * 1024, 120, 2000
_MACROS = {"has", "all", "exists", "exists_one", "map", "filter", "bind"}
_STANDARD = {"size", "contains", "startsWith", "endsWith", "matches", "int", "uint", "double", "dyn"}
_STRING = r"""(?:"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*')"""
_OPTIONAL_FIELD = re.compile(rf"{_STRING}|\.\?(\w+)")
_FIELD = re.compile(rf"device\.(?:driver|(?:attributes|capacity)\[{_STRING}\]\.\??(\w+)\b(?!\s*\())")
_MISSING_KEY = re.compile(r"no such member in mapping: '(.*)'")


def evaluate_selector(expression: str, device: PublishedDevice) -> bool | str:
    """Evaluate a CEL selector on a device. Return the result, or kube-scheduler's message for a runtime error.

    Raises NotSimulated.
    """
    used = compile_expression(expression)[1]
    fields = [
        {name: value for name, value in values.items() if used is None or name.partition("/")[2] in used}
        for values in (device.attributes, device.capacity)
    ]
    return _evaluate(
        expression, json.dumps([device.source.driver, bool(device.spec.allow_multiple_allocations), *fields])
    )


@lru_cache(maxsize=256)
def compile_expression(expression: str) -> tuple[Any, set[str] | None]:
    """Parse a CEL selector. Return its syntax tree and the device fields that it reads, or None if they are unknown.

    Devices that are equal in those fields share a cached result.
    """
    if len(expression) > MAX_LENGTH:
        raise NotSimulated(f"CEL selectors longer than {MAX_LENGTH:,} characters")
    text = _OPTIONAL_FIELD.sub(lambda match: f"._optional('{match[1]}')" if match[1] else match[0], expression)
    try:
        tree: Any = CELParser().parse(text)
    except CELParseError as error:
        raise NotSimulated(f"the syntax of CEL selector {expression[:80]!r}") from error
    level = [tree]
    for _ in range(MAX_DEPTH):
        level = [child for node in level for child in node.children if hasattr(child, "children")]
        calls = {str(one.children[one.data == "member_dot_arg"]) for one in level if one.data.endswith("_arg")}
        if unknown := calls - _MACROS - _STANDARD - FUNCTIONS.keys():
            raise NotSimulated(f"the CEL function {min(unknown)}()")
    if level:
        raise NotSimulated("deeply nested CEL selectors")
    fields = _FIELD.findall(expression)
    return tree, set(fields) if len(fields) == expression.count("device") else None


@lru_cache(maxsize=4096)
def _evaluate(expression: str, device: str) -> bool | str:
    evaluator = BoundedEvaluator(compile_expression(expression)[0], Activation(functions=OPERATIONS), [MAX_COST])
    try:
        result = evaluator.evaluate({"device": _build_device(*json.loads(device))})
    except NotSimulated:
        raise
    except Exception as error:  # the library lets Python's own errors through
        if error.args[:1] == ("no such key",):
            return f"no such key: {error.args[2][0]}"
        if error.args and (match := _MISSING_KEY.fullmatch(str(error.args[0]))):
            return f"no such key: {match[1]}"
        result = None
    if not isinstance(result, (bool, celtypes.BoolType)):
        raise NotSimulated(f"CEL selector {expression[:80]!r}, which does not evaluate to true or false")
    return bool(result)


class _Domains(celtypes.MapType):
    """A CEL map of a device's attributes or capacities by domain, which returns an empty map for an unknown domain."""

    def __missing__(self, key: str) -> celtypes.MapType:
        return celtypes.MapType()


def _build_device(driver: str, is_shared: bool, attributes: dict[str, Any], capacity: dict[str, Any]) -> Any:
    device: Any = json_to_cel({"driver": driver, "allowMultipleAllocations": is_shared})
    for field, values, convert in (("attributes", attributes, _read_attribute), ("capacity", capacity, parse_quantity)):
        domains = device[celtypes.StringType(field)] = _Domains()
        for qualified, value in values.items():
            domain, name = map(celtypes.StringType, qualified.split("/", 1))
            fields: Any = domains.setdefault(domain, celtypes.MapType())
            fields[name] = convert(value)
    return device


def _read_attribute(attribute: Any) -> Any:
    ((kind, value),) = attribute.items()
    return parse_version(value) if kind == "version" else json_to_cel(value)


class BoundedEvaluator(Evaluator):
    """A CEL evaluator that enforces a cost limit and supports the `cel.bind` macro.

    Each operand costs in proportion to its size. Nested evaluators share `budget`.
    """

    def __init__(self, ast: Any, activation: Activation, budget: list[int]) -> None:
        super().__init__(ast, activation)
        self.budget = budget

    def sub_evaluator(self, ast: Any) -> Evaluator:
        return BoundedEvaluator(ast, self.activation, self.budget)

    def member(self, tree: Any) -> Any:
        value = super().member(tree)
        self._charge(value)
        return value

    def member_dot_arg(self, tree: Any) -> Any:
        if tree.children[1] != "bind":
            return super().member_dot_arg(tree)
        variable, value, body = tree.children[2].children
        (name,) = variable.find_data("ident")
        try:
            return self.sub_evaluator(body).evaluate({str(name.children[0]): self.visit(value)})
        except CELEvalError as error:
            return error

    def _charge(self, value: Any) -> None:
        self.budget[0] -= 1 + (len(value) // 64 if isinstance(value, (str, bytes)) else 0)
        if self.budget[0] < 0:
            raise NotSimulated("CEL selectors above the cost limit")
        if isinstance(value, OptionalValue):
            self._charge(value.value)
        elif isinstance(value, (list, dict)) and not isinstance(value, _Domains):
            for item in value.values() if isinstance(value, dict) else value:
                self._charge(item)


def _call(function: Callable[..., Any], *arguments: Any) -> Any:
    for argument in arguments:
        if isinstance(argument, CELEvalError):
            return argument
    result = function(*arguments)
    return json_to_cel(result) if type(result) in (bool, int, float, str, list) else result


def _are_equal(left: Any, right: Any) -> bool:
    """Implement CEL's `==` as Kubernetes does: numbers compare by value, other scalars of different types differ."""
    if isinstance(left, (str, int, float)) and isinstance(right, (str, int, float)):
        return _unwrap(left) == _unwrap(right)
    if type(left) is not type(right):
        raise TypeError
    return bool(left == right)


def _unwrap(value: str | float) -> tuple[bool, str | float]:
    plain = str(value) if isinstance(value, str) else int(value) if isinstance(value, int) else float(value)
    return isinstance(value, (bool, celtypes.BoolType)), plain


def _combine(deciding: bool, left: Any, right: Any) -> Any:
    """Evaluate CEL's `||` (if `deciding` is True) or `&&` (if it is False).

    An operand equal to `deciding` decides the result even if the other is an error. Otherwise the first error is
    returned.
    """
    booleans = [bool(one) for one in (left, right) if isinstance(one, (bool, celtypes.BoolType))]
    if deciding in booleans or len(booleans) == 2:
        return celtypes.BoolType(deciding if deciding in booleans else not deciding)
    return next((one for one in (left, right) if isinstance(one, CELEvalError)), CELEvalError("no such overload"))


OPERATIONS: dict[str, Any] = {
    **{name: partial(_call, function) for name, function in FUNCTIONS.items()},
    "_==_": partial(_call, _are_equal),
    "_!=_": partial(_call, lambda left, right: not _are_equal(left, right)),
    "_||_": partial(_combine, True),
    "_&&_": partial(_combine, False),
}
