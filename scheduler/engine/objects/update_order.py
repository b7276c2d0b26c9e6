"""The fields of an OpenKruise update strategy that order pods by their labels."""

from scheduler.engine.objects.base import Value
from scheduler.engine.objects.selectors import LabelSelector


class Weight(Value, frozen=True):
    weight: int = 0
    match_selector: LabelSelector = LabelSelector()


class OrderedKey(Value, frozen=True):
    ordered_key: str = ""


class Priority(Value, frozen=True):
    weight_priority: tuple[Weight, ...] = ()
    order_priority: tuple[OrderedKey, ...] = ()


class UnorderedUpdate(Value, frozen=True):
    priority_strategy: Priority = Priority()


class ScatterTerm(Value, frozen=True):
    key: str = ""
    value: str = ""
