"""The table of operators: `table.yaml`, and the entries that a user adds to it. docs/operators.md is its manual."""

from collections.abc import Iterator
from functools import cache
from importlib.resources import files
from typing import Any, Literal

import msgspec

from scheduler.engine.errors import Invalid
from scheduler.engine.operators.expressions import Field, list_fields

WorkloadKind = Literal["Deployment", "StatefulSet", "DaemonSet", "Job"]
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
    type: Literal["RollingUpdate", "Recreate", "BlueGreen", "Unknown"]
    max_surge: Count | None = None
    max_unavailable: Count | None = None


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
    replaces: Literal["SameName", "NewName"] | None = None
    switchover: Switchover | None = None
    scales: Scales | None = None

    def list_fields(self) -> Iterator[Field]:
        """Yield the fields of a resource that this entry reads. Raises Invalid for a malformed expression."""
        groups = [build_entry(pods) for pods in self.pods or ()]
        yield from list_fields([groups, *msgspec.to_builtins([self.related, self.scales]), {"when": self.unsimulated}])


_added: dict[tuple[str, str], Operator] = {}


def build_entry(pods: Pods) -> dict[str, Any]:
    """Return the group as data to render, with the defaults that are expressions."""
    return {"name": pods.name, "replicas": pods.replicas, **msgspec.to_builtins(pods)}


def parse_table(text: bytes) -> list[Operator]:
    """Parse a YAML list of entries. Raises Invalid, with the path of the wrong field."""
    try:
        operators = msgspec.yaml.decode(text, type=list[Operator])
    except (msgspec.DecodeError, RecursionError) as error:
        message, _, path = " ".join(str(error).split()).partition(" - at `$")
        raise Invalid(message, path.rstrip("`")) from None
    for number, operator in enumerate(operators):
        try:
            list(operator.list_fields())
        except (Invalid, RecursionError) as error:
            raise Invalid(str(error), f"[{number}]") from None
        for index, pods in enumerate(operator.pods or ()):
            _check_pods(pods, f"[{number}].pods[{index}]")
    return operators


def _check_pods(pods: Pods, path: str) -> None:
    if not pods.template and "containers" not in pods.pod:
        raise Invalid("needs `template` or `pod.containers`", path)
    for name, value in build_entry(pods).items():
        if name in _EXPRESSIONS and isinstance(value, str) and not value.startswith("$"):
            raise Invalid("must start with $, as in $spec.replicas", f"{path}.{name}")


def set_added_operators(operators: list[Operator]) -> list[Operator]:
    """Set the user's entries, which take precedence over the shipped ones in this process. Return the previous ones."""
    previous = list(_added.values())
    _added.clear()
    _added.update(_index(operators))
    return previous


def find_operator(api_version: str, kind: str) -> Operator | None:
    group = api_version.rpartition("/")[0]
    key = group, kind.partition(".")[0]
    return (_added.get(key) or _load_shipped().get(key)) if "." in group else None


@cache
def _load_shipped() -> dict[tuple[str, str], Operator]:
    return _index(parse_table(files(__package__).joinpath("table.yaml").read_bytes()))


def _index(operators: list[Operator]) -> dict[tuple[str, str], Operator]:
    return {(operator.group, kind): operator for operator in operators for kind in operator.kinds}
