"""Lookups on the text columns that hold structured values. Django would search for the `str()` of a dictionary."""

from collections.abc import Mapping
from typing import Any

from django.core.exceptions import EmptyResultSet, FullResultSet
from django.db import models
from django.db.models import lookups
from django.db.models.functions import StrIndex

from scheduler.engine.errors import Invalid


class _TextOnly(models.Lookup):
    def get_prep_lookup(self) -> Any:
        if isinstance(self.rhs, Mapping | list | tuple | set):
            name = f"{self.lhs.output_field.name}__{self.lookup_name}"
            raise Invalid(f"searches text, so it cannot take a {type(self.rhs).__name__}", name)
        return super().get_prep_lookup()


class _TextContains(_TextOnly, lookups.Contains):
    pass


class _TextIContains(_TextOnly, lookups.IContains):
    pass


class _TextExact(_TextOnly, lookups.Exact):
    pass


class _LabelsContain(_TextContains):
    """With a dictionary, matches the objects that have all of its labels."""

    def get_prep_lookup(self) -> Any:
        if not isinstance(self.rhs, Mapping):
            return super().get_prep_lookup()
        if not all(isinstance(text, str) for label in self.rhs.items() for text in label):
            raise Invalid("keys and values must be strings", "labels__contains")
        return dict(self.rhs)

    def as_sql(self, compiler: Any, connection: Any) -> Any:
        if not isinstance(self.rhs, dict):
            return super().as_sql(compiler, connection)
        labels = [f"{key}={value}" for key, value in self.rhs.items()]
        if not labels:
            raise FullResultSet
        if any("," in label for label in labels):  # no label has one, and it would match two
            raise EmptyResultSet
        # SQLite's LIKE would ignore case.
        positions = [StrIndex(self.lhs, models.Value(f",{label},")) for label in labels]
        conditions = [compiler.compile(lookups.GreaterThan(position, 0)) for position in positions]
        sql = " AND ".join(text for text, _ in conditions)
        return f"({sql})", [value for _, values in conditions for value in values]


def register_json_lookups(field: Any) -> None:
    for lookup in (_TextContains, _TextIContains):
        field.register_lookup(lookup)


def register_label_lookups(field: Any) -> None:
    for lookup in (_LabelsContain, _TextIContains, _TextExact):
        field.register_lookup(lookup)
