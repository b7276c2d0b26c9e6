"""Keeps the names of earlier releases working after code has moved or was renamed. The table is `aliases.toml`."""

import re
import sys
from collections.abc import Sequence
from functools import cache, partial
from importlib import import_module
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from pathlib import Path
from types import ModuleType
from typing import Any

_FILE = Path(__file__).with_suffix(".toml")
_ROW = re.compile(r'\n"?([\w.]+)"? = "([^"]*)"')


@cache
def load_aliases() -> dict[str, dict[str, Any]]:
    """Return the whole table. Imports use `_read_section` instead, because parsing TOML would slow down every start."""
    import tomllib

    return tomllib.loads(_FILE.read_text("utf-8"))


@cache
def _split_sections() -> dict[str, str]:
    """Return the unparsed text of each section, by its header without the brackets."""
    sections = (section.partition("]") for section in _FILE.read_text("utf-8").split("\n[")[1:])
    return {header: rows for header, _, rows in sections}


@cache
def _read_section(header: str) -> dict[str, str]:
    """Return a section's rows, each written as `old = "new"`. A missing section has none."""
    return dict(_ROW.findall(_split_sections().get(header, "")))


def _resolve_name(module: str, name: str) -> Any:
    """Return the current object for an old name in `module`. It is installed as that module's `__getattr__`."""
    if not name.startswith("__"):
        modules = _read_section("modules")
        if target := _read_section(f'names."{module}"').get(name):
            new_module, _, new_name = target.partition(":")
            return getattr(import_module(new_module), new_name or name)
        if target := modules.get(module):
            value = getattr(import_module(target), name)
            # A submodule has an entry of its own, which the import system tries next.
            if not (isinstance(value, ModuleType) and f"{module}.{name}" in modules):
                return value
        elif f"{module}.{name}" in modules:  # a renamed submodule of a package that still exists
            return import_module(f"{module}.{name}")
    raise AttributeError(f"module {module!r} has no attribute {name!r}")


def _import_hidden_submodules(package: ModuleType) -> None:
    """Import each old submodule that is named like one of the package's old names, and keep that name's value.

    The first import of a submodule sets an attribute of its package, so a later one would replace a function.
    """
    for name in _read_section(f'names."{package.__name__}"'):
        if (submodule := f"{package.__name__}.{name}") in _read_section("modules"):
            own = {name: vars(package)[name]} if name in vars(package) else {}
            import_module(submodule)
            delattr(package, name)
            vars(package).update(own)


class _RenamedMember:
    """Forwards an old name of a method or property to the new one, also where a subclass overrides that.

    A name of the form `module:function` is that of a method which has left its class.
    """

    def __init__(self, name: str) -> None:
        self.name = name

    def __get__(self, instance: object, owner: type) -> Any:
        module, _, function = self.name.partition(":")
        if function:
            return getattr(import_module(module), function).__get__(instance, owner)
        return getattr(owner if instance is None else instance, self.name)


class _SourceLoader(SourceFileLoader):
    """Loads an existing module and adds aliases for the names and class members that were moved or renamed."""

    def exec_module(self, module: ModuleType) -> None:
        super().exec_module(module)
        vars(module).setdefault("__getattr__", partial(_resolve_name, module.__name__))
        _import_hidden_submodules(module)
        for old, new in _read_section(f'members."{module.__name__}"').items():
            class_name, _, member = old.partition(".")
            setattr(getattr(module, class_name), member, _RenamedMember(new))


class _AliasLoader(SourceFileLoader):
    """Loads a stand-in for a removed module, which resolves the module's old names to their new locations."""

    def exec_module(self, module: ModuleType) -> None:
        vars(module)["__getattr__"] = partial(_resolve_name, module.__name__)
        _import_hidden_submodules(module)


class _AliasFinder:
    def find_spec(self, name: str, path: Sequence[str] | None, target: ModuleType | None = None) -> ModuleSpec | None:
        if name in _read_section("modules"):
            return ModuleSpec(name, _AliasLoader(name, __file__), is_package=True)
        has_aliases = f'names."{name}"' in _split_sections() or f'members."{name}"' in _split_sections()
        if has_aliases and (spec := PathFinder.find_spec(name, path, target)) and spec.origin:
            spec.loader = _SourceLoader(name, spec.origin)
            return spec
        return None


def install_aliases() -> None:
    _split_sections()  # before the finder is active, in case reading the table imports something
    sys.meta_path.insert(0, _AliasFinder())
