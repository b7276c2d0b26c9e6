"""Postpones imports and the compiling of patterns until their first use, so that commands start quickly."""

import builtins
import re
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import cache, partial
from importlib import import_module
from threading import Event, Lock
from types import SimpleNamespace
from typing import Any, AnyStr, cast

_lock = Lock()
_is_deferring = Event()


def start_deferring() -> None:
    """Turn `defer_imports` on, for a short command. A server, or a program that imports Podium, gets no stand-ins."""
    _is_deferring.set()


@contextmanager
def defer_imports(namespace: dict[str, Any]) -> Iterator[None]:
    """Let the block's `from MODULE import NAME` statements give stand-ins. `namespace` is the caller's `globals()`.

    A stand-in can only be called, so a class is good for no more than its constructor and postponed annotations.
    """
    if not _is_deferring.is_set():
        yield
        return

    def import_or_defer(*arguments: Any, **options: Any) -> object:
        if len(arguments) < 4 or arguments[1] is not namespace:  # another thread's import
            return original(*arguments, **options)
        module, _, _, names = arguments[:4]
        return SimpleNamespace(**{name: _build_stand_in(module, name) for name in names})

    with _lock:
        original: Callable[..., object] = builtins.__import__
        vars(builtins)["__import__"] = import_or_defer
        try:
            yield
        finally:
            vars(builtins)["__import__"] = original


def _build_stand_in(module: str, name: str) -> Callable[..., Any]:
    load = cache(partial(import_module, module))

    def call(*arguments: Any, **options: Any) -> Any:
        return getattr(load(), name)(*arguments, **options)

    return call


def defer_pattern(pattern: AnyStr, flags: int = 0) -> re.Pattern[AnyStr]:
    """Return a stand-in with the attributes of `re.compile(pattern, flags)`. The functions of `re` do not take it."""
    return cast("re.Pattern[AnyStr]", _DeferredPattern(pattern, flags))


class _DeferredPattern:
    def __init__(self, pattern: str | bytes, flags: int) -> None:
        self.pattern, self._flags = pattern, flags

    def __getattr__(self, name: str) -> Any:
        attribute = getattr(re.compile(self.pattern, self._flags), name)
        setattr(self, name, attribute)
        return attribute
