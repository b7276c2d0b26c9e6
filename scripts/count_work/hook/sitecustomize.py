"""Counts each function's calls into files, which `scripts.count_work.meter` reads while the process runs.

Python imports this at its start if the folder is on PYTHONPATH. In COUNT_WORK_FOLDER, PID.counts is an array of 64-bit
counters, and PID.names has the role of the process, and then a line for each counter in use.
A counter without a module has the queries of one caller.
"""

import itertools
import mmap
import os
import sys
import threading
from pathlib import Path
from types import CodeType, FrameType

_COUNTER_BYTES = 8 * 200_000  # several times as many functions as the web process calls
_QUERY_FUNCTIONS = ("CursorWrapper.execute", "CursorWrapper.executemany")
_CALLERS = 3  # the innermost is mostly a function of the store, which many others call


def _name_callers(frame: FrameType | None) -> str:
    """Return Podium's innermost functions on the stack."""
    names: list[str] = []
    while frame and len(names) < _CALLERS:
        module = frame.f_globals.get("__name__", "")
        if module.startswith(("config.", "dashboard.", "scheduler.")) and module != "scheduler.store.queries":
            names.append(f"{module.rpartition('.')[2]}.{frame.f_code.co_name}")
        frame = frame.f_back
    return " < ".join(names) or "Django"


def _start_counting() -> None:
    sys.settrace(None)  # a forked process must not count into its parent's file
    stem = Path(os.environ["COUNT_WORK_FOLDER"], str(os.getpid()))
    with stem.with_suffix(".counts").open("w+b") as file:
        file.truncate(_COUNTER_BYTES)
        counts = memoryview(mmap.mmap(file.fileno(), 0)).cast("q")
    names = stem.with_suffix(".names").open("wb", buffering=0)
    names.write(f"{_get_role()}\n".encode())
    free_slots = itertools.count()
    slots: dict[int, int] = {}  # by id(), because hashing code is slow
    kept: list[CodeType] = []  # so that no id is reused
    query_slots: set[int] = set()
    caller_slots: dict[str, int] = {}

    def count_query(callers: str) -> None:
        if callers not in caller_slots:
            caller_slots[callers] = next(free_slots)
            names.write(f"{caller_slots[callers]}\t\t{callers}\n".encode())
        counts[caller_slots[callers]] += 1

    def count_call(frame: FrameType, event: str, argument: object) -> None:
        code = frame.f_code
        slot = slots.get(id(code))
        if slot is None:
            slot = slots[id(code)] = next(free_slots)
            kept.append(code)
            names.write(f"{slot}\t{frame.f_globals.get('__name__')}\t{code.co_qualname}\n".encode())
            if code.co_qualname in _QUERY_FUNCTIONS:
                query_slots.add(slot)
        counts[slot] += 1
        if slot in query_slots:
            count_query(_name_callers(frame))

    threading.settrace(count_call)
    sys.settrace(count_call)


def _get_role() -> str:
    return sys.argv[1] if len(sys.argv) > 1 else "python"


def _count_after_fork(*_: object) -> None:
    """Start counting as soon as the process has its role, which a fork of `up` takes later."""
    if _get_role() == "up":
        sys.settrace(_count_after_fork)
    else:
        _start_counting()


if _get_role() != "up":  # it only supervises, and counting would slow its migrations
    _start_counting()
os.register_at_fork(after_in_child=_count_after_fork)
