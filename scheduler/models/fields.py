"""A model field that stores JSON as text, because PostgreSQL's jsonb loses key order and rejects NUL characters."""

from typing import TYPE_CHECKING, Any

import msgspec
from django.core.exceptions import ValidationError
from django.db import models

from scheduler.models.lookups import register_json_lookups

if TYPE_CHECKING:  # Django's class is not subscriptable at runtime
    TextField = models.TextField[Any, Any]
else:
    TextField = models.TextField


class OrderedJSONField(TextField):
    """A field that stores any JSON value as text and preserves its key order. It does not support key lookups."""

    _pyi_private_set_type: Any
    _pyi_private_get_type: Any

    def from_db_value(self, value: str | None, expression: Any, connection: Any) -> Any:
        return None if value is None else msgspec.json.decode(value)

    def to_python(self, value: Any) -> Any:
        try:
            return msgspec.json.decode(value) if isinstance(value, str) else value
        except msgspec.DecodeError as error:
            raise ValidationError(f"Enter valid JSON: {error}", code="invalid") from None

    def get_prep_value(self, value: Any) -> str | None:
        return None if value is None else msgspec.json.encode(value).decode()

    def value_to_string(self, obj: models.Model) -> str:
        return msgspec.json.encode(self.value_from_object(obj)).decode()


register_json_lookups(OrderedJSONField)
