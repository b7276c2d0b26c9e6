#!/usr/bin/env python
"""Measure a step through Celery, from the command to the committed decision.

    scripts/measure_step.py [NODES…] [--baseline OTHER_CHECKOUT] [--steps 30]

Each checkout gets a temporary directory with SQLite, the embedded Redis and a worker with two processes. Every node is
scored (percentageOfNodesToScore 100). This checkout splits a step as configured, and the baseline into four ranges.
The two take turns step by step. Exits with 1 if this checkout takes more than three times as long as the baseline.
"""

import argparse
import json
import os
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from statistics import median
from typing import NamedTuple

from temporary import ROOT, temporary_site

STEPS = 30
WARM_UP = 3
_MAX_RATIO = 3.0
_PAUSE_SECONDS = 0.02  # lets a worker acknowledge its last tasks before the other checkout's turn


class _Sample(NamedTuple):
    ms: float
    executor: str
    map_tasks: int
    phases: dict[str, float]


def main(sizes: list[int], baseline: Path | None = None, steps: int = STEPS) -> int:
    print("checkout  nodes  map tasks  executor    median ms  p95 ms   median ms by phase")
    ratios = [measure(nodes, baseline, steps) for nodes in sizes]
    return int(max(ratios) > _MAX_RATIO)


def measure(nodes: int, baseline: Path | None = None, steps: int = STEPS) -> float:
    """Print each checkout's times, and return the ratio of this one's median to the baseline's, or 1 without one."""
    with ExitStack() as stack:
        sides = {"this": stack.enter_context(_start_side(ROOT, nodes, steps, {}))}
        if baseline:
            four_ranges = {"PODIUM_MAP_RANGES": "4", "PODIUM_RANGE_SIZE": "0"}
            sides["baseline"] = stack.enter_context(_start_side(baseline.resolve(), nodes, steps, four_ranges))
        turns = [[step() for step in sides.values()] for _ in range(WARM_UP + steps)][WARM_UP:]
    medians = [_print_row(name, nodes, [turn[at] for turn in turns]) for at, name in enumerate(sides)]
    ratio = medians[0] / medians[-1]
    if baseline:
        print(f"this / baseline: {ratio:.2f} times")
    return ratio


def _print_row(name: str, nodes: int, samples: list[_Sample]) -> float:
    """Print one checkout's figures, and return its median time."""
    times = sorted(sample.ms for sample in samples)
    executors = "+".join(sorted({sample.executor for sample in samples}))
    phases = ", ".join(f"{phase} {median(one.phases[phase] for one in samples):.1f}" for phase in samples[0].phases)
    print(
        f"{name:8}  {nodes:5}  {samples[0].map_tasks:9}  {executors:10}  {median(times):9.1f}  "
        f"{times[int(len(times) * 0.95)]:6.1f}   {phases}"
    )
    return median(times)


@contextmanager
def _start_side(checkout: Path, nodes: int, steps: int, variables: dict[str, str]) -> Iterator[Callable[[], _Sample]]:
    """Run `_serve_steps` on the checkout's code, with its own .venv if it has one. Yield a function that steps it."""
    python = own if (own := checkout / ".venv/bin/python").exists() else Path(sys.executable)
    command = [str(python), __file__, str(nodes), f"--steps={steps}", f"--serve={checkout}"]
    pipe = subprocess.PIPE
    with subprocess.Popen(command, stdin=pipe, stdout=pipe, text=True, env=os.environ | variables) as process:

        def step() -> _Sample:
            assert process.stdin is not None
            assert process.stdout is not None
            time.sleep(_PAUSE_SECONDS)
            print(file=process.stdin, flush=True)
            return _Sample(*json.loads(process.stdout.readline() or sys.exit(f"A step failed in {checkout}.")))

        yield step


def _serve_steps(checkout: Path, nodes: int, steps: int) -> None:
    """Step a new cluster once for each line of standard input, and print each step's `_Sample` as JSON."""
    with temporary_site(checkout), ExitStack() as stack:
        from django.conf import settings

        from scheduler.management.embedded import server_command, wait_for_redis

        def start(command: list[str]) -> None:
            stack.callback(stack.enter_context(subprocess.Popen(command, cwd=checkout, stdout=sys.stderr)).terminate)

        start(server_command(settings.REDIS_SOCKET))
        assert not wait_for_redis(settings.REDIS_URL, 10)
        start([sys.executable, "manage.py", "worker"])
        cluster_id = _create_cluster(nodes, WARM_UP + steps)
        wait_for_worker()
        for _ in sys.stdin:
            print(json.dumps(_time_step(cluster_id, nodes)), flush=True)


def wait_for_worker() -> None:
    from scheduler.execution import alive

    deadline = time.monotonic() + 120
    while not alive("worker"):
        assert time.monotonic() < deadline, "the worker did not start"
        time.sleep(0.05)


def _create_cluster(nodes: int, pods: int) -> int:
    from scheduler.services import cluster_create

    configuration = {
        "apiVersion": "kubescheduler.config.k8s.io/v1",
        "kind": "KubeSchedulerConfiguration",
        "percentageOfNodesToScore": 100,
    }
    manifests = [node_manifest(i) for i in range(nodes)] + [pod_manifest(i) for i in range(pods)]
    return cluster_create(f"measure-{nodes}", manifests, configuration=configuration).pk


def _time_step(cluster_id: int, nodes: int) -> _Sample:
    from scheduler.execution import load_report
    from scheduler.services import cycle_step

    began = time.perf_counter()
    stepped = cycle_step(cluster_id)
    ms = (time.perf_counter() - began) * 1000
    assert stepped is not None
    assert stepped.decision is not None
    assert stepped.decision.feasible == nodes, stepped.decision
    report = load_report(cluster_id, stepped.number)
    assert report is not None
    assert not report["note"], report["note"]
    return _Sample(ms, report["executor"], sum(task["kind"] == "map" for task in report["tasks"]), report["phases"])


def node_manifest(index: int) -> dict:
    name = f"node-{index:05}"
    labels = {"kubernetes.io/hostname": name, "topology.kubernetes.io/zone": f"zone-{index % 5}"}
    capacity = {"cpu": "16", "memory": "64Gi", "pods": "110"}
    return {
        "apiVersion": "v1",
        "kind": "Node",
        "metadata": {"name": name, "labels": labels},
        "status": {"capacity": capacity, "allocatable": capacity},
    }


def pod_manifest(index: int) -> dict:
    requests = {"cpu": "100m", "memory": "128Mi"}
    container = {"name": "c", "image": "registry.example/app:1", "resources": {"requests": requests}}
    return {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": f"pod-{index}", "namespace": "default"},
        "spec": {"containers": [container]},
    }


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("nodes", type=int, nargs="*", default=[1000, 5000])
    parser.add_argument("--baseline", type=Path, metavar="OTHER_CHECKOUT", help="the checkout to compare with")
    parser.add_argument("--steps", type=int, default=STEPS)
    parser.add_argument("--serve", type=Path, help=argparse.SUPPRESS)
    options = parser.parse_args()
    if options.serve:
        _serve_steps(options.serve, options.nodes[0], options.steps)
    else:
        sys.exit(main(options.nodes, options.baseline, options.steps))
