"""The table of operators: `table.yaml`, and the entries that a user adds to it. See docs/reference/formats.md."""

import re
from collections.abc import Iterator
from functools import cache
from importlib.resources import files
from typing import Any, Literal, get_args

import msgspec
import yaml

from scheduler.engine.errors import Invalid
from scheduler.engine.operators.expressions import Field, list_fields
from scheduler.engine.parsing.yaml_parser import load_yaml

EXPECTED_TABLE = "expected a list of entries, each with `group` and `kinds`"
WorkloadKind = Literal["Deployment", "StatefulSet", "DaemonSet", "Job"]
_UpdateType = Literal["RollingUpdate", "Recreate", "BlueGreen", "OnDelete", "Unknown"]
_Replacement = Literal["SameName", "NewName"]
Count = int | str
Call = dict[str, Any]  # of a function, or a mapping with expressions in it
_EXPRESSIONS = ("template", "replicas", "minReplicas", "maxReplicas", "perReplica")


class _Entry(msgspec.Struct, frozen=True, rename="camel", forbid_unknown_fields=True, omit_defaults=True):
    pass


class _Conditional(_Entry, frozen=True):
    each: str = ""
    when: list[str] = []
    unless: list[str] = []


class Update(_Conditional, frozen=True, kw_only=True):
    type: _UpdateType
    max_surge: Count | None = None
    max_unavailable: Count | None = None
    steps: list[Count | Call] = []


class Gap(_Conditional, frozen=True, kw_only=True):
    name: str


class Pods(_Conditional, frozen=True):
    """One group of equal pods. Its values are expressions."""

    name: str = "{metadata.name}"
    kind: WorkloadKind = "Deployment"
    replicas: Count | Call = "$spec.replicas | 1"
    min_replicas: Count = 0
    max_replicas: Count | None = None
    per_replica: Count | Call = 1
    per_replica_offset: int = 0
    is_autoscaled: bool = msgspec.field(default=False, name="autoscaled")
    template: str | Call = ""
    pod: dict[str, Any] = {}
    labels: dict[str, str | Call] = {}
    more_labels: list[str | Call] = []
    claims: list[str | dict[str, Any]] = []
    update: list[Update] = []
    gaps: list[Gap] = []
    node_requirements: list[Call] = []
    version_label: str = ""
    depends_on: list[Call] = []


class Related(_Entry, frozen=True):
    kind: str
    name: str


class Switchover(_Entry, frozen=True):
    label: str
    primary: str
    replica: str


class Scales(_Entry, frozen=True):
    name: str
    kind: str = "Deployment"
    min_replicas: Count = 0
    max_replicas: Count | None = None


class Operator(_Entry, frozen=True):
    """What the operator of some kinds in one API group does."""

    group: str
    kinds: list[str]
    source: str = ""
    pods: list[Pods] | None = None
    related: Related | None = None
    unsimulated: list[str] = []
    is_exact: bool = msgspec.field(default=False, name="exact")
    is_restricted: bool = msgspec.field(default=False, name="restricted")
    replaces: _Replacement | None = None
    switchover: Switchover | None = None
    scales: Scales | None = None
    label_prefixes: list[str] = []
    render_with: str = ""
    pod_list: str = ""

    def list_fields(self) -> Iterator[Field]:
        """Yield the fields of a resource that this entry reads. Raises Invalid for a malformed expression."""
        groups = [build_entry(pods) for pods in self.pods or ()]
        yield from list_fields(self.label_prefixes)
        yield from list_fields({"each": self.pod_list})
        yield from list_fields([groups, *msgspec.to_builtins([self.related, self.scales]), {"when": self.unsimulated}])


_SCHEMAS: dict[str, type[_Entry]] = {
    "": Operator, "pods": Pods, "update": Update, "gaps": Gap, "related": Related, "switchover": Switchover,
    "scales": Scales,
}  # fmt: skip
_CHOICES = {"kind": WorkloadKind, "type": _UpdateType, "replaces": _Replacement}
_TYPE_NAMES = {
    "str": "a string", "int": "an integer", "float": "a number", "bool": "true or false", "array": "a list",
    "object": "a map",
}  # fmt: skip
_added: dict[tuple[str, str], Operator] = {}


def build_entry(pods: Pods) -> dict[str, Any]:
    """Return the group as data to render, with the defaults that are expressions."""
    return {"name": pods.name, "replicas": pods.replicas, **msgspec.to_builtins(pods)}


def parse_table(text: str) -> list[Operator]:
    """Parse a YAML list of entries. Raises Invalid, with the path of the wrong field."""
    try:
        documents = load_yaml(text)
    except yaml.YAMLError as error:
        raise Invalid(" ".join(str(error).split())) from None
    if not documents:
        raise Invalid(f"is empty, {EXPECTED_TABLE}")
    return [operator for document in documents for operator in convert_table(document)]


def convert_table(document: Any) -> list[Operator]:
    """Convert a list of entries, or one entry. Raises Invalid, with the path of the wrong field."""
    if isinstance(document, dict):
        return [_convert_operator(document)]
    if not isinstance(document, list):
        raise Invalid(EXPECTED_TABLE)
    operators = []
    for number, entry in enumerate(document):
        try:
            operators.append(_convert_operator(entry))
        except Invalid as error:
            raise error.prefix_path(f"[{number}]") from None
    return operators


def _convert_operator(given: Any) -> Operator:
    entry = _wrap_single_values(given, ("kinds", "unsimulated"))
    try:
        operator = msgspec.convert(entry, Operator)
    except msgspec.ValidationError as error:
        raise _reword_error(error) from None
    try:
        list(operator.list_fields())
    except Invalid as error:
        parts = {key: entry[key] for key in ("pods", "related", "scales", "labelPrefixes") if key in entry}
        if operator.pod_list:
            parts["podList"] = f"${operator.pod_list}"
        raise Invalid(error.message, _find_bad_expression(parts).lstrip(".") or "unsimulated") from None
    for index, pods in enumerate(operator.pods or ()):
        _check_pods(pods, f"pods[{index}]")
    return operator


def _wrap_single_values(value: Any, keys: tuple[str, ...] = ("when", "unless")) -> Any:
    """Put a list around each string that stands for a list of one: at `keys`, and at any condition further down."""
    if isinstance(value, list):
        return list(map(_wrap_single_values, value))
    if not isinstance(value, dict):
        return value
    return {
        key: [inner] if key in keys and isinstance(inner, str) else _wrap_single_values(inner)
        for key, inner in value.items()
    }


def _find_bad_expression(value: Any) -> str:
    """Return the path of the innermost part that `list_fields` refuses, or ""."""
    if isinstance(value, dict):
        parts = [(f".{key}" if key.isidentifier() else f"[{key}]", {key: inner}, inner) for key, inner in value.items()]
    else:
        parts = [(f"[{index}]", inner, inner) for index, inner in enumerate(value if isinstance(value, list) else ())]
    for step, part, inner in parts:
        try:
            list(list_fields(part))
        except Invalid:
            return step + _find_bad_expression(inner)
    return ""


def _reword_error(error: msgspec.ValidationError) -> Invalid:
    message, _, place = str(error).partition(" - at `$")
    path = place.removesuffix("`").lstrip(".")
    name, quoted = path.rpartition(".")[2].partition("[")[0], message.partition("`")[2].removesuffix("`")
    if message.startswith("Object contains unknown"):
        known = ", ".join(_SCHEMAS[name].__struct_encode_fields__)
        return Invalid(f"unknown field, expected one of {known}", f"{path}.{quoted[:100]}".lstrip("."))
    if message.startswith("Object missing"):
        return Invalid(f"needs `{quoted}`", path)
    if message.startswith("Invalid enum"):
        return Invalid(f"must be one of {', '.join(get_args(_CHOICES[name]))}", path)
    return Invalid(re.sub(r"`([^`]*)`", _name_types, message.replace("Expected", "expected")), path)


def _name_types(match: re.Match[str]) -> str:
    return " or ".join([_TYPE_NAMES.get(name, name) for name in match[1].split(" | ") if name != "null"] or ["nothing"])


def _check_pods(pods: Pods, path: str) -> None:
    if not pods.template and "containers" not in pods.pod:
        raise Invalid("needs `template` or `pod.containers`", path)
    for name, value in build_entry(pods).items():
        if name in _EXPRESSIONS and isinstance(value, str) and not value.startswith("$"):
            raise Invalid("must start with $, as in $spec.replicas", f"{path}.{name}")


def list_added_operators() -> list[Operator]:
    return list(_added.values())


def set_added_operators(operators: list[Operator]) -> list[Operator]:
    """Set the user's entries, which take precedence over the shipped ones in this process. Return the previous ones."""
    previous = list_added_operators()
    _added.clear()
    _added.update(_index(operators))
    return previous


def find_operator(api_version: str, kind: str) -> Operator | None:
    if "." not in api_version:  # as for most pods' controllers
        return None
    key = api_version.rpartition("/")[0], kind.partition(".")[0]
    return _added.get(key) or _load_shipped().get(key)


@cache
def _load_shipped() -> dict[tuple[str, str], Operator]:
    return _index(parse_table(files(__package__).joinpath("table.yaml").read_text("utf-8")))


def _index(operators: list[Operator]) -> dict[tuple[str, str], Operator]:
    return {(operator.group, kind): operator for operator in operators for kind in operator.kinds}
