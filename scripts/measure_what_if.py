"""Measure what-if commands, alone or beside those of another checkout, and how they grow and use several cores.

    python -m scripts.measure_what_if [OTHER_CHECKOUT] [--only outage-30 growth ...] [--runs 3]

The clusters come from busy_cluster.py, at 80%. Times are those of the whole command and its child processes, with
start-up and loading. The two sides of a ratio take turns, on one core unless the row is about cores. Needs Linux.
Exits with 1 if a target is missed, or if this checkout has another verdict or fewer seeds.
"""

import argparse
import json
import os
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Sequence
from functools import partial
from pathlib import Path
from statistics import median
from typing import NamedTuple

from scripts.busy_cluster import HOSTNAME, ZONE
from scripts.support import ROOT

OUTAGE, SURGE = ("outage", "--each", ZONE), ("drain", "--selector", HOSTNAME, "--surge", "1")
QUESTIONS: dict[str, tuple[int, tuple[str, ...]]] = {
    "outage-30": (30, OUTAGE),
    "outage-300": (300, OUTAGE),
    "scale-down": (300, ("scale-down",)),
    "drain": (300, SURGE),
    "apply": (30, ("apply", "--no-fixes")),
}
"""The number of nodes, and the question."""
MAX_SLOWDOWN, MAX_APPLY_SLOWDOWN = 1.2, 1.1
MAX_CPU_GROWTH, MAX_MEMORY_GROWTH = 12.0, 5.0
PARTS = (*QUESTIONS, "growth", "cores")


class Sample(NamedTuple):
    """One run of a command. `peak_mib` is that of its largest process."""

    wall_s: float
    cpu_s: float
    peak_mib: float
    verdict: str
    seeds: int


def write_cluster(directory: Path, nodes: int) -> Path:
    """Generate the cluster in another process, because a child's peak memory starts at that of this one."""
    path = directory / f"{nodes}.json"
    if not path.exists():
        with path.open("w") as file:
            subprocess.run([sys.executable, ROOT / "scripts/busy_cluster.py", str(nodes)], stdout=file, check=True)
    return path


def write_release(cluster: Path) -> Path:
    """It has the cluster's workloads as they are, so that no rollout hides the cost of judging them."""
    items = [item for item in json.loads(cluster.read_text())["items"] if item["kind"] in ("Deployment", "StatefulSet")]
    path = cluster.with_suffix(".release.json")
    path.write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": items}))
    return path


def ask(checkout: Path, cluster: Path, question: Sequence[str], *, all_cores: bool = False) -> Sample:
    """Run the checkout's command, with its own .venv if it has one."""
    python = own if (own := checkout / ".venv/bin/python").exists() else Path(sys.executable)
    command = [str(python), "manage.py", "what_if", *question, "-f", str(cluster), "-o", "json"]
    if question[0] == "outage":
        command.append("--no-fixes")
    pin = None if all_cores else partial(os.sched_setaffinity, 0, {max(os.sched_getaffinity(0))})
    with tempfile.TemporaryFile() as output, tempfile.TemporaryFile() as errors:
        started = time.perf_counter()
        with subprocess.Popen(command, cwd=checkout, stdout=output, stderr=errors, preexec_fn=pin) as process:
            _, status, usage = os.wait4(process.pid, 0)
        wall_s = time.perf_counter() - started
        output.seek(0)
        errors.seek(0)
        if os.waitstatus_to_exitcode(status) not in (0, 3):
            sys.exit(f"{question[0]} failed in {checkout}:\n{errors.read().decode()}")
        result = json.load(output)
    cpu_s = usage.ru_utime + usage.ru_stime
    return Sample(wall_s, cpu_s, usage.ru_maxrss / 1024, result["verdict"], len(result["seeds"]))


def take_turns(first: Callable[[], Sample], second: Callable[[], Sample], runs: int) -> list[tuple[Sample, Sample]]:
    return [(first(), second()) for _ in range(runs)]


def report_ratio(title: str, pairs: list[tuple[Sample, Sample]], field: str) -> float:
    """Print and return the median of the pairs' ratios."""
    values = [(getattr(first, field), getattr(second, field)) for first, second in pairs]
    ratios: list[float] = sorted(first / second for first, second in values)
    first, second = (median(side) for side in zip(*values, strict=True))
    spread = f"{ratios[0]:.2f} to {ratios[-1]:.2f}"
    print(f"{title}, {field}: {median(ratios):.2f} times ({spread}); {first:.1f} and {second:.1f}", flush=True)
    return median(ratios)


def _report_medians(title: str, samples: list[Sample]) -> None:
    cpu_s = median(sample.cpu_s for sample in samples)
    peak_mib = median(sample.peak_mib for sample in samples)
    print(f"{title}: {cpu_s:.1f} CPU s, {peak_mib:.0f} MiB; seeds: {samples[0].seeds}", flush=True)


def measure_part(part: str, other: Path | None, directory: Path, runs: int) -> bool:
    """Print the part's figures, and return whether it meets its target."""
    if part == "growth":
        large, small = (partial(ask, ROOT, write_cluster(directory, nodes), SURGE) for nodes in (500, 50))
        pairs = take_turns(large, small, runs)
        cpu, memory = (report_ratio("drain, 500 nodes / 50 nodes", pairs, field) for field in ("cpu_s", "peak_mib"))
        return cpu <= MAX_CPU_GROWTH and memory <= MAX_MEMORY_GROWTH
    if part == "cores":
        one = partial(ask, ROOT, write_cluster(directory, 30), OUTAGE)
        pairs = take_turns(one, partial(one, all_cores=True), runs)
        for field in ("wall_s", "cpu_s"):
            report_ratio(f"outage-30, 1 core / {len(os.sched_getaffinity(0))} cores", pairs, field)
        return True
    nodes, question = QUESTIONS[part]
    if part == "apply":
        question = (*question, "--manifest", str(write_release(write_cluster(directory, nodes))))
    if other is None:
        _report_medians(part, [ask(ROOT, write_cluster(directory, nodes), question) for _ in range(runs)])
        return True
    theirs, ours = (partial(ask, checkout, write_cluster(directory, nodes), question) for checkout in (other, ROOT))
    pairs = take_turns(ours, theirs, runs)
    slowdown = report_ratio(f"{part}, this / other", pairs, "cpu_s")
    new, old = pairs[0]
    print(f"  verdicts: {new.verdict} and {old.verdict}; seeds: {new.seeds} and {old.seeds}", flush=True)
    limit = MAX_APPLY_SLOWDOWN if part == "apply" else MAX_SLOWDOWN
    return slowdown <= limit and old.verdict == new.verdict and new.seeds >= old.seeds


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("other", nargs="?", type=Path, help="the checkout to compare with")
    parser.add_argument("--only", nargs="+", choices=PARTS, default=PARTS)
    parser.add_argument("--runs", type=int, default=3)
    options = parser.parse_args()
    other = options.other.resolve() if options.other else None
    with tempfile.TemporaryDirectory(prefix="podium-measure-") as name:
        os.environ.pop("PYTHONDONTWRITEBYTECODE", None)
        os.environ["PYTHONPYCACHEPREFIX"] = f"{name}/bytecode"
        for checkout in filter(None, (ROOT, other)):  # compiles the bytecode, as installing does
            ask(checkout, write_cluster(Path(name), 9), OUTAGE, all_cores=True)
        missed = [part for part in options.only if not measure_part(part, other, Path(name), options.runs)]
    if missed:
        print(f"Missed: {', '.join(missed)}")
    return int(bool(missed))


if __name__ == "__main__":
    sys.exit(main())
