"""Makes Podium's own imports lazy, for the commands that use a small part of it and end."""

import sys
from collections.abc import Iterator
from contextlib import contextmanager

_PLUGINS = "scheduler.engine.plugins."


@contextmanager
def defer_imports() -> Iterator[None]:
    """Let the modules that the block loads import each name at its first use."""
    mode, previous_filter = sys.get_lazy_imports(), sys.get_lazy_imports_filter()
    sys.set_lazy_imports_filter(_may_defer)
    sys.set_lazy_imports("all")
    try:
        yield
    finally:
        sys.set_lazy_imports(mode)
        sys.set_lazy_imports_filter(previous_filter)


def _may_defer(importer: str | None, imported: str, names: tuple[str, ...] | None) -> bool:
    """Return whether the module `importer` may import lazily.

    A plugin may not, so that a broken one is reported when it is loaded. Nor may a package: it registers models and
    plugins, and a submodule that is loaded later would replace a function of the same name.
    """
    if not importer or not importer.startswith(("scheduler.", "dashboard.")) or importer.startswith(_PLUGINS):
        return False
    return not hasattr(sys.modules[importer], "__path__")
