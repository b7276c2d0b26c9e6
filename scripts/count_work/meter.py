"""Reads the counters of hook/sitecustomize.py, and subtracts idle work."""

import re
import time
from collections import Counter, defaultdict
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import NamedTuple

import numpy as np
import psutil

from scripts.support.processes import wait_until

_IDLE_PERIOD_SECONDS = 2.0  # of the polls and heartbeats
_IDLE_SECONDS = 6.0  # also a multiple of the runner's period of 3 s
_QUIET_SECONDS = 0.5
_MAX_QUIET_CALLS = 15_000  # twice the most that an idle server makes in that time, and far below a busy process's calls

# The start of a module's name, and the ends of functions' names. None is a coroutine, which counts at each resumption.
_MARKERS = {
    "Queries": [("django.db.backends.utils", ("CursorWrapper.execute", "CursorWrapper.executemany"))],
    "Requests": [("uvicorn.protocols.http.", ("RequestResponseCycle.__init__",))],
    "New DB": [("django.db.backends.base.base", ("BaseDatabaseWrapper.connect",))],
    # Only the asynchronous Redis client opens asyncio streams.
    "New Redis": [("redis.connection", ("Connection._connect",)), ("asyncio.streams", ("StreamWriter.__init__",))],
}
COLUMNS = ("Calls", *_MARKERS, "Map tasks", "Board kB", "CPU ms", "Peak MiB", "All MiB")


class Function(NamedTuple):
    """Without a `module`, it stands for the queries of the callers in `name`."""

    process: str
    module: str
    name: str


@dataclass(frozen=True)
class Work:
    calls: dict[Function, float]
    cpu_seconds: float
    seconds: float
    peak_mib: dict[str, float] = field(default_factory=dict)  # by kind of process, since its start
    sent_bytes: int = 0  # to an imitated board; only a finished measurement has them

    def subtract(self, other: Work) -> Work:
        functions = self.calls.keys() | other.calls.keys()
        calls = {one: self.calls.get(one, 0) - other.calls.get(one, 0) for one in functions}
        return Work(calls, self.cpu_seconds - other.cpu_seconds, self.seconds - other.seconds, self.peak_mib)

    def subtract_idle(self, idle: Work) -> Work:
        return self.subtract(idle.scale(self.seconds / idle.seconds))

    def scale(self, factor: float) -> Work:
        calls = {function: count * factor for function, count in self.calls.items()}
        return Work(calls, self.cpu_seconds * factor, self.seconds * factor, self.peak_mib)

    def add(self, other: Work) -> Work:
        return self.subtract(other.scale(-1))

    def select_calls(self, process: str) -> Work:
        calls = {function: count for function, count in self.calls.items() if function.process == process}
        return Work(calls, self.cpu_seconds, self.seconds, self.peak_mib)

    def summarize(self) -> dict[str, float]:
        """Return a figure for each of `COLUMNS`."""
        marked = {title: sum(self._count_calls(*one) for one in markers) for title, markers in _MARKERS.items()}
        # The sender calls a function of the same name, with which Celery checks the arguments.
        marked["Map tasks"] = self.select_calls("worker")._count_calls(
            "scheduler.execution.tasks", ("map_range", "map_whole")
        )
        memory = {"Peak MiB": self.peak_mib.get(self._find_busiest(), 0), "All MiB": sum(self.peak_mib.values())}
        calls = sum(count for function, count in self.calls.items() if function.module)
        return {
            "Calls": calls,
            **marked,
            "Board kB": self.sent_bytes / 1000,
            "CPU ms": 1000 * self.cpu_seconds,
            **memory,
        }

    def _find_busiest(self) -> str:
        totals = Counter[str]()
        for function, count in self.calls.items():
            totals[function.process] += count
        return max(totals, key=totals.__getitem__, default="")

    def _count_calls(self, module: str, names: tuple[str, ...]) -> float:
        return sum(n for one, n in self.calls.items() if one.module.startswith(module) and one.name.endswith(names))


def read_peak_mib(pid: int) -> float:
    """Return 0 for a process that has ended, and outside Linux."""
    with suppress(OSError):
        if found := re.search(r"VmHWM:\s+(\d+)", Path(f"/proc/{pid}/status").read_text()):
            return int(found[1]) / 1024
    return 0


class Meter:
    """Counts the work of the Python processes that have `env` in their environment."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder
        self._cpu_seconds: dict[int, float] = {}  # a process that has ended keeps its last reading
        hook = Path(__file__).with_name("hook")
        self.env = {"PYTHONPATH": str(hook), "PYTHONHASHSEED": "0", "COUNT_WORK_FOLDER": str(folder)}

    def read(self) -> Work:
        """Return all work so far."""
        now, counters = time.monotonic(), self._copy_counters()
        for pid in counters:
            with suppress(psutil.NoSuchProcess):
                times = psutil.Process(pid).cpu_times()
                self._cpu_seconds[pid] = times.user + times.system
        calls, peak_mib = defaultdict[Function, float](float), defaultdict[str, float](float)
        for pid, counts in counters.items():
            lines = (self._folder / f"{pid}.names").read_text().split("\n")
            peak_mib[lines[0]] += read_peak_mib(pid)
            for line in lines[1:-1]:  # the last is empty, or being written
                slot, module, name = line.split("\t")
                calls[Function(lines[0], module, name)] += int(counts[int(slot)])
        return Work(calls, sum(self._cpu_seconds.values()), now, peak_mib)

    def _copy_counters(self) -> dict[int, np.ndarray]:
        files = self._folder.glob("*.names")
        return {int(file.stem): np.fromfile(file.with_suffix(".counts"), np.int64) for file in files}

    def _sum_calls(self) -> int:
        return sum(int(counts.sum()) for counts in self._copy_counters().values())

    def wait_for_quiet(self, was_client_busy: Callable[[], bool] = lambda: False) -> None:
        """`was_client_busy` answers for the time since it was last called."""

        def is_quiet() -> bool:
            before = self._sum_calls()
            time.sleep(_QUIET_SECONDS)
            return not was_client_busy() and self._sum_calls() - before < _MAX_QUIET_CALLS

        wait_until(is_quiet, 0)

    def measure(self, act: Callable[[], object]) -> Work:
        """Return the work that an action causes. Both intervals are whole periods of the polls."""
        self.wait_for_quiet()
        start = self.read()
        time.sleep(max(0, start.seconds + _IDLE_SECONDS - time.monotonic()))
        before = self.read()
        act()
        self.wait_for_quiet()
        time.sleep((before.seconds - time.monotonic()) % _IDLE_PERIOD_SECONDS)
        return self.read().subtract(before).subtract_idle(before.subtract(start))


_GROUPS: dict[str, Callable[[Function], str]] = {
    "Calls by process": lambda one: one.module and one.process,
    "Calls by package": lambda one: ".".join(one.module.split(".")[:2]),
    "Calls by module": lambda one: one.module and f"{one.process}: {one.module}",
    "Calls by function": lambda one: one.module and f"{one.process}: {one.module}.{one.name}",
    "Queries by caller": lambda one: "" if one.module else f"{one.process}: {one.name}",
}


def print_top(works: list[Work], limit: int) -> None:
    """Print where the first work's calls and queries went, and beside them those of the baseline, if there is one."""
    for title, name_group in _GROUPS.items():
        totals = [Counter[str]() for _ in works]
        for work, total in zip(works, totals, strict=True):
            for function, count in work.calls.items():
                if group := name_group(function):
                    total[group] += count
        print(f"  {title}" + (", and the baseline's" if len(works) > 1 else ""))
        for group, _ in (+totals[0]).most_common(limit):
            print(*(f"{total[group]:z12,.1f}" for total in totals), f" {group}", flush=True)
