"""The form in which a struct's rules are written, and the checks that several structs share."""

import re
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from ipaddress import ip_address, ip_network
from typing import Any

from scheduler.engine.errors import Invalid
from scheduler.engine.objects import Quantity
from scheduler.engine.objects.base import Manifest
from scheduler.engine.validation.rules import MAX_INT32, duplicate, forbidden, in_range, invalid_value, required
from scheduler.engine.values import quantity, syntax

Complaints = Sequence[str]
_FieldRule = tuple[str, ...] | range | Callable[[Any], Complaints]
PORTS, USER_IDS = range(1, 65_536), range(MAX_INT32 + 1)
PROTOCOLS = ("SCTP", "TCP", "UDP")
_PORT_NAME = re.compile(r"(?=.*[a-z])(?=.{1,15}$)[a-z0-9]+(-[a-z0-9]+)*")
_PERCENTAGE = re.compile(r"[0-9]{1,9}%")


class Rules:
    """What one struct must satisfy. `checks` get all of it, and `needs` names its required fields.

    Each other keyword is a field, with its supported values, its range, or a function that returns complaints. That
    rule applies only if the field is set, and to each item of a list.
    """

    def __init__(self, *checks: Callable[[Manifest], Iterable[Invalid]], needs: str = "", **fields: _FieldRule) -> None:
        self._checks, self._needs, self._fields = checks, needs.split(), fields

    def validate(self, struct: Manifest) -> Iterator[Invalid]:
        yield from (required(name) for name in self._needs if name not in struct)
        for name, value in struct.items():
            rule = self._fields.get(name)
            if rule and isinstance(value, list):
                for index, item in enumerate(value):
                    yield from _apply_rule(f"{name}[{index}]", item, rule)
            elif rule:
                yield from _apply_rule(name, value, rule)
        for check in self._checks:
            yield from check(struct)


def _apply_rule(path: str, value: Any, rule: _FieldRule) -> Iterable[Invalid]:
    if isinstance(rule, range):
        return in_range(path, value, rule[0], rule[-1])
    if isinstance(rule, tuple):
        return () if value in rule else [Invalid(syntax.format_unsupported(value, rule), path)]
    return [invalid_value(path, value, complaint) for complaint in rule(value)]


def require_one(present: Collection[str], noun: str) -> Iterator[Invalid]:
    """Yield an error unless exactly one of some alternative fields is `present`."""
    if not present:
        yield required("", f"must specify a {noun}")
    elif len(present) > 1:
        yield forbidden(max(present), f"may not specify more than 1 {noun}")


def forbid_fields(struct: Manifest, names: Iterable[str], detail: str) -> Iterator[Invalid]:
    return (forbidden(name, detail) for name in names if name in struct)


def require_distinct(struct: Manifest, name: str, key: str) -> Iterator[Invalid]:
    """Yield an error for each item of the list `name` that repeats another's `key`."""
    seen = set()
    for index, item in enumerate(struct.get(name, ())):
        if key in item and item[key] in seen:
            yield duplicate(f"{name}[{index}].{key}", item[key])
        seen.add(item.get(key))


def limit_items(struct: Manifest, name: str, most: int) -> Iterator[Invalid]:
    if (length := len(struct.get(name, ()))) > most:
        yield Invalid(f"Too many: {length}: must have at most {most} items", name)


def nest_errors(path: str, errors: Iterable[Invalid]) -> Iterator[Invalid]:
    return (error.prefix_path(path) for error in errors)


def check_not_negative(amount: Quantity) -> Complaints:
    return ["must be greater than or equal to 0"] if quantity.parse(amount) < 0 else []


def check_positive(amount: Quantity) -> Complaints:
    return ["must be greater than zero"] if quantity.parse(amount) <= 0 else []


def check_amount(amount: int | str) -> Complaints:
    """Check a number of pods, or a percentage of any size."""
    if isinstance(amount, int):
        return check_not_negative(amount)
    return [] if _PERCENTAGE.fullmatch(amount) else ["must be an integer or a percentage, such as '5%'"]


def check_share(amount: int | str) -> Complaints:
    """Check a number of pods, or a percentage of at most all."""
    if complaints := check_amount(amount):
        return complaints
    return ["must not be greater than 100%"] if isinstance(amount, str) and int(amount[:-1]) > 100 else []


def check_port(port: int | str) -> Complaints:
    """Check a port's number or name."""
    if isinstance(port, int):
        return [] if port in PORTS else ["must be between 1 and 65535, inclusive"]
    complaint = "must be at most 15 of a-z, 0-9 and inner hyphens, with at least one letter"
    return [] if _PORT_NAME.fullmatch(port) else [complaint]


def check_no_backsteps(path: str) -> Complaints:
    return ["must not contain '..'"] if ".." in path.split("/") else []


def check_relative_path(path: str) -> Complaints:
    return ["must be a relative path"] if path.startswith("/") else check_no_backsteps(path)


def check_optional_name(name: str) -> Complaints:
    return syntax.check_dns_subdomain(name) if name else []


def check_name_prefix(prefix: str, rule: Callable[[str], Complaints] = syntax.check_dns_subdomain) -> Complaints:
    return rule(re.sub(r".-$", "a", prefix))


def check_ip(text: str) -> Complaints:
    return [] if find_ip_family(text) else ["must be a valid IP address"]


def check_cidr(text: str) -> Complaints:
    complaints = ["must be a valid CIDR value, such as 10.9.8.0/24"]
    try:
        ip_network(drop_leading_zeros(text.strip()), strict=False)
    except ValueError:
        return complaints
    return [] if "/" in text else complaints


def find_ip_family(text: str) -> str:
    """Return "IPv4", "IPv6", or "" if the text is no address."""
    try:
        return f"IPv{ip_address(drop_leading_zeros(text)).version}"
    except ValueError:
        return ""


def drop_leading_zeros(address: str) -> str:
    """Kubernetes reads `010.0.0.1`, which Python refuses."""
    return re.sub(r"\b0+(?=[0-9])", "", address)
