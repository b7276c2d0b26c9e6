"""Earlier releases postponed imports and patterns with these functions. Now nothing is postponed."""

import re
from contextlib import AbstractContextManager, nullcontext
from typing import Any, AnyStr


def start_deferring() -> None:
    pass


def defer_imports(namespace: dict[str, Any]) -> AbstractContextManager[None]:
    return nullcontext()


def defer_pattern(pattern: AnyStr, flags: int = 0) -> re.Pattern[AnyStr]:
    return re.compile(pattern, flags)
