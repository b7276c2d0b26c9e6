"""Turns a deletion that another app's foreign key forbids into a refusal, which pages, commands and runs explain."""

from collections.abc import Iterable, Iterator
from contextlib import contextmanager

from django.db import IntegrityError, models

from scheduler.engine.errors import Refused


class DeletionRefused(Refused, IntegrityError):  # noqa: N818
    """Raised when a row of another app keeps a row of Podium from being deleted. Nothing was changed."""

    def __str__(self) -> str:
        return str(self.args[0])


class _Protected(DeletionRefused, models.ProtectedError):
    """Callers may catch Django's own error."""


class _Restricted(DeletionRefused, models.RestrictedError):
    """Callers may catch Django's own error."""


@contextmanager
def refuse_protected(deleted: Iterable[models.Model]) -> Iterator[None]:
    """Raise `DeletionRefused` for `PROTECT` and `RESTRICT`. The `deleted` rows are read only then."""
    try:
        yield
    except models.ProtectedError as error:
        raise _Protected(_describe_refusal(deleted, error.protected_objects), error.protected_objects) from None
    except models.RestrictedError as error:
        raise _Restricted(_describe_refusal(deleted, error.restricted_objects), error.restricted_objects) from None


@contextmanager
def refuse_dangling_keys() -> Iterator[None]:
    """Enclose a transaction. Only its commit finds a key with `DO_NOTHING`, or one of an app that is not installed."""
    try:
        yield
    except IntegrityError as error:
        if isinstance(error, Refused) or "foreign key constraint" not in str(error).lower():
            raise
        raise DeletionRefused(
            "Another app's table refers to a row that this would delete. "
            "Remove the reference, or run Podium with that app's settings."
        ) from error


def _describe_refusal(deleted: Iterable[models.Model], protectors: Iterable[models.Model]) -> str:
    """Name the protecting row by its ID alone, because the user may have no right to read it."""
    protector = min(protectors, key=lambda row: (row._meta.label, str(row.pk)))
    rows = list(deleted)
    suspects = [row for row in rows if _refers_to(protector, row)][:1] or rows
    subject = _name_row(suspects[0]) if len(suspects) == 1 else f"One of {len(rows):,} objects"
    return f"{subject} cannot be deleted, because {protector._meta.label} {protector.pk} protects it."


def _refers_to(protector: models.Model, row: models.Model) -> bool:
    keys = (field for field in protector._meta.concrete_fields if isinstance(field, models.ForeignKey))
    guards = (key for key in keys if key.remote_field.on_delete in (models.PROTECT, models.RESTRICT))
    return any(
        issubclass(key.remote_field.model, type(row)) and key.value_from_object(protector) == row.pk for key in guards
    )


def _name_row(row: models.Model) -> str:
    names_its_kind = hasattr(row, "kind")
    return str(row) if names_its_kind else f"{type(row).__name__} {row}"
