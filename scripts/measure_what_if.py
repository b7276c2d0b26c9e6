"""Measure what-if analyses against the time of scheduling all of the cluster's pods once.

    python -m scripts.measure_what_if [--nodes 1000] [--pods 20000] [--load 0.5] [--rounds 3] [--profile QUESTION]

The cluster has three zones, and Deployments of 20 replicas in four sizes. Each is spread over zones as a preference,
and every fourth has a disruption budget. Times are CPU seconds of this process. Exits with 1 if a target is missed.
"""

import argparse
import cProfile
import gc
import pstats
import statistics
import sys
import time
from typing import Any

import msgspec

from config.cli import GC_THRESHOLD
from scheduler.engine.analysis.what_if.analysis import Analysis
from scheduler.engine.analysis.what_if.question import Question
from scheduler.engine.simulation.batch import load_simulation
from scheduler.engine.simulation.driver import Driver
from scheduler.engine.simulation.simulation import Simulation
from tests.engine.what_if.manifests import ZONE, budget, deployment, node, running, spread

REPLICAS, NAMESPACES, NODE_CPU = 20, 20, 16
SIZES = (0.4, 0.8, 1.2, 1.6)
TARGETS = {"outage": (Question("outage", each=ZONE), 2.0), "scale-down": (Question("scale-down"), 5.0)}
READY = {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}


def build_objects(nodes: int, pods: int, load: float) -> list[dict[str, Any]]:
    objects = [node(f"node-{number}", f"zone-{number % 3}", NODE_CPU, "64Gi") for number in range(nodes)]
    for number in range(pods // REPLICAS):
        name, milli_cpu = f"app-{number}", round(SIZES[number % len(SIZES)] * load * NODE_CPU * nodes / pods * 1000)
        rules = spread(name, whenUnsatisfiable="ScheduleAnyway")
        own = running(deployment(name, REPLICAS, f"{milli_cpu}m", memory="512Mi", **rules), *[""] * REPLICAS)
        for one in [*own, *[budget(name, maxUnavailable="25%")] * (number % 4 == 0)]:
            one["metadata"]["namespace"] = f"team-{number % NAMESPACES}"
            objects.append(one)
    return objects


def schedule_once(objects: list[dict[str, Any]]) -> tuple[float, Simulation]:
    """Return the time of scheduling alone, and the cluster as it would be imported afterwards."""
    simulation = load_simulation(objects, {})
    gc.freeze()  # as the command does after loading
    started = time.process_time()
    Driver(simulation).run_until()
    seconds = time.process_time() - started
    for one in (one for one in objects if one["kind"] == "Pod"):
        on = simulation.pods["{namespace}/{name}".format(**one["metadata"])].node_name
        assert on, "the pods do not fit; lower --load"
        one["spec"]["nodeName"], one["status"] = on, READY
    return seconds, load_simulation(msgspec.json.decode(msgspec.json.encode(objects)), {})


def measure(simulation: Simulation, name: str, once: float) -> float:
    started = time.process_time()
    result = Analysis(simulation, TARGETS[name][0]).answer()
    seconds = time.process_time() - started
    print(
        f"{name}: {seconds:.1f} s / {once:.1f} s = {seconds / once:.2f}. {result.verdict}: {result.summary}", flush=True
    )
    return seconds / once


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--nodes", type=int, default=1_000)
    parser.add_argument("--pods", type=int, default=20_000)
    parser.add_argument("--load", type=float, default=0.5, help="share of the CPU that is requested")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--profile", choices=TARGETS, help="profile this question instead")
    options = parser.parse_args()
    gc.set_threshold(GC_THRESHOLD)
    once, simulation = schedule_once(build_objects(options.nodes, options.pods, options.load))
    print(f"Scheduling {len(simulation.pods):,} pods on {options.nodes:,} nodes once: {once:.1f} s", flush=True)
    gc.freeze()
    if options.profile:
        with cProfile.Profile() as profile:
            Analysis(simulation, TARGETS[options.profile][0]).answer()
        pstats.Stats(profile).sort_stats("cumulative").print_stats(70)
        return 0
    rounds = []
    for number in range(options.rounds):
        if number:
            once, simulation = schedule_once(build_objects(options.nodes, options.pods, options.load))
            gc.freeze()
        rounds.append({name: measure(simulation, name, once) for name in TARGETS})
    missed = False
    for name, (_, target) in TARGETS.items():
        ratio = statistics.median(one[name] for one in rounds)
        missed |= ratio > target
        print(f"{name}: median {ratio:.2f} times (target {target:g})")
    return int(missed)


if __name__ == "__main__":
    sys.exit(main())
