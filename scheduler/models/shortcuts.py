"""Properties of a model that leave their names free for queries."""

from typing import TYPE_CHECKING, Any

from django.db import models
from django.utils.functional import cached_property

if TYPE_CHECKING:
    shortcut = property
else:

    class shortcut(cached_property):  # noqa: N801
        """A property that gives way to the value of `annotate()` or `Prefetch(to_attr=…)`.

        It caches nothing. Django takes any other kind of property for a finished prefetch.
        """

        def __get__(self, instance: Any, cls: Any = None) -> Any:
            if instance is None:
                return self
            values = vars(instance)
            return values[self.name] if self.name in values else self.func(instance)

        def __set__(self, instance: Any, value: Any) -> None:
            if isinstance(value, models.Model):
                raise AttributeError(f"{self.name} cannot be assigned, because save() would not write it.")
            vars(instance)[self.name] = value

        def __delete__(self, instance: Any) -> None:
            vars(instance).pop(self.name, None)
