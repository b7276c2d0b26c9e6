"""The API server's rules for each struct of `objects/schema.txt`, wherever in a manifest it occurs.

They leave out what `validation.validate` checks, and fields whose feature gate is off by default. No error quotes a
sensitive value. Source: the behavior of kubernetes v1.34, with which `scripts/compare_writes.py` compares them.
"""

from scheduler.engine.errors import Invalid
from scheduler.engine.objects.base import Manifest
from scheduler.engine.objects.schema import Struct
from scheduler.engine.validation.structs import (
    containers,
    devices,
    jobs,
    others,
    pods,
    services,
    storage,
    volumes,
    workloads,
)
from scheduler.engine.validation.structs.decoding import list_parts

_MODULES = (containers, devices, jobs, others, pods, services, storage, volumes, workloads)
_RULES = {name: rules for module in _MODULES for name, rules in module.RULES.items()}


def validate_struct(value: Manifest, struct: Struct) -> list[Invalid]:
    """Return the errors of a value and of every struct in it, or else only the first value of a wrong type."""
    try:
        parts = list_parts(value, struct)
    except Invalid as error:
        return [error]
    return [
        error.prefix_path(part.path) if part.path else error
        for part in parts
        if (rules := _RULES.get(part.struct.name))
        for error in rules.validate(part.value)
    ]
