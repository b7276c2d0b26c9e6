"""Time a real kube-scheduler and Podium on the same mixed cluster, and print the ratio of their rates.

    python -m scripts.side_by_side BIN_DIR [--nodes 2000 --bound 6000 --pending 2000 --runs 3] [--baseline CHECKOUT]

All pods are pending before the real scheduler starts, and it is timed from its first binding to its last. With
`--baseline`, the engine of another checkout is timed in the same runs.
"""

import argparse
import json
import random
import re
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime
from pathlib import Path

from scheduler.engine.config import DEFAULT_DOCUMENT
from scheduler.engine.objects.base import Manifest
from scheduler.engine.simulation.batch import load_simulation
from scheduler.engine.simulation.driver import Driver
from scripts.support.processes import stop_on_sigterm, wait_until
from tests.cluster.control_plane import ControlPlane
from tests.cluster.differential import delete, get_collection
from tests.cluster.random_objects import HOST, PREFERRED, REQUIRED, ZONE, make, term

PERCENTAGES_BY_SHAPES = {50: (100,), 1000: (100, 0)}
TIME_ENGINE = """
import json, pathlib, sys
from scripts.side_by_side import time_engine
print(time_engine(pathlib.Path(sys.argv[1]), json.loads(sys.argv[2])))
"""


def generate_node(rng: random.Random, number: int) -> Manifest:
    name, cpu = f"node-{number:05}", rng.choice((8, 16, 32, 64))
    (effect,) = rng.choices((None, "PreferNoSchedule", "NoSchedule"), (85, 10, 5))
    resources = {"cpu": str(cpu), "memory": f"{cpu * rng.choice((2, 4, 8))}Gi", "pods": "110"}
    labels = {HOST: name, ZONE: "abc"[number % 3], "disk": rng.choice(("ssd", "hdd"))}
    spec = {"taints": [{"key": "special", "effect": effect}] if effect else []}
    return make("Node", name, labels=labels, spec=spec, status={"capacity": resources, "allocatable": resources})


def generate_shape(rng: random.Random, number: int) -> Manifest:
    """Generate a pod template. By `number`, it is plain or has node affinity, topology spread or anti-affinity."""
    labels = {"app": f"app-{number}"}
    by_zone, by_host = ({"topologyKey": key, "labelSelector": {"matchLabels": labels}} for key in (ZONE, HOST))
    zones = {"nodeSelectorTerms": [term(ZONE, "In", *rng.sample("abc", 2))]}
    ssd = {"weight": rng.randint(1, 100), "preference": term("disk", "In", "ssd")}
    hard, soft = (
        {"maxSkew": 2, "whenUnsatisfiable": "DoNotSchedule"},
        {"maxSkew": 1, "whenUnsatisfiable": "ScheduleAnyway"},
    )
    rules: list[Manifest] = [
        {},
        {"affinity": {"nodeAffinity": {REQUIRED: zones, PREFERRED: [ssd]}}},
        {"topologySpreadConstraints": [by_zone | hard, by_host | soft]},
        {"affinity": {"podAntiAffinity": {REQUIRED: [by_host]}}},
    ]
    requests = {"cpu": f"{rng.randint(50, 900)}m", "memory": f"{rng.randint(64, 2000)}Mi"}
    container = {"name": "main", "image": "app:1", "resources": {"requests": requests}}
    return {"labels": labels, "spec": {"containers": [container], **rules[number % len(rules)]}}


def generate_cluster(options: argparse.Namespace, shape_count: int) -> tuple[list[Manifest], list[Manifest]]:
    """Return the nodes with their pods, and the pending pods."""
    rng = random.Random(1)
    nodes = [generate_node(rng, number) for number in range(options.nodes)]
    shapes = [generate_shape(rng, number) for number in range(shape_count)]
    bound = [make("Pod", f"bound-{number}", **rng.choice(shapes)) for number in range(options.bound)]
    hosts = rng.choices(nodes, [int(node["status"]["capacity"]["cpu"]) for node in nodes], k=len(bound))
    for pod, host in zip(bound, hosts, strict=True):
        pod["spec"] = pod["spec"] | {"nodeName": host["metadata"]["name"]}
    order = rng.sample(range(options.pending), options.pending)
    return nodes + bound, [
        make("Pod", f"pending-{index:06}", **shapes[number % shape_count]) for index, number in enumerate(order)
    ]


def create(plane: ControlPlane, manifest: Manifest) -> None:
    plane.request("POST", get_collection(manifest), manifest)


def send_all(plane: ControlPlane, send: Callable[[ControlPlane, Manifest], None], manifests: list[Manifest]) -> None:
    with ThreadPoolExecutor(8) as pool:
        list(pool.map(lambda manifest: send(plane, manifest), manifests))


def time_real_scheduler(plane: ControlPlane, pending: list[Manifest], configuration: Manifest) -> float:
    send_all(plane, create, pending)
    log = plane.directory / "kube-scheduler.log"
    log.unlink(missing_ok=True)
    plane.start_scheduler(configuration, verbosity=2)

    def read_times() -> list[str]:
        return re.findall(r"(?m)^I\d+ (\S+) .*Successfully bound", log.read_text())

    wait_until(
        lambda: len(read_times()) >= len(pending),
        1,
        describe=lambda: f"{len(pending)} bindings, not {len(read_times())}",
    )
    times = read_times()
    plane.stop("kube-scheduler")
    send_all(plane, delete, pending)
    first, last = (datetime.strptime(text, "%H:%M:%S.%f") for text in (times[0], times[-1]))
    return (last - first).total_seconds() % 86_400


def time_engine(file: Path, configuration: Manifest) -> float:
    simulation = load_simulation(json.loads(file.read_text())["items"], configuration, seed=1)
    simulation.cluster.snapshot()
    start = time.perf_counter()
    Driver(simulation).run_until()
    seconds = time.perf_counter() - start
    assert not len(simulation.queue), "Podium left pods pending"
    return seconds


def time_checkout(checkout: Path, file: Path, configuration: Manifest) -> float:
    """Return the seconds of a checkout's engine, in a fresh process."""
    command = [sys.executable, "-c", TIME_ENGINE, str(file), json.dumps(configuration)]
    return float(subprocess.run(command, cwd=checkout, check=True, stdout=subprocess.PIPE).stdout)


def time_podium(file: Path, configuration: Manifest) -> tuple[float, float]:
    """Return the seconds of the engine and of the whole `simulate` command, each in a fresh process."""
    engine = time_checkout(Path(), file, configuration)
    config = file.with_name("config.json")
    config.write_text(json.dumps(configuration))
    start = time.perf_counter()
    command = [sys.executable, "manage.py", "simulate", "-f", str(file), "--config", str(config)]
    subprocess.run(command, check=True, capture_output=True)
    return engine, time.perf_counter() - start


@stop_on_sigterm()
def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("binaries", type=Path)
    for name, default in (("nodes", 2000), ("bound", 6000), ("pending", 2000), ("runs", 3)):
        parser.add_argument(f"--{name}", type=int, default=default)
    parser.add_argument("--baseline", type=Path, metavar="CHECKOUT")
    options = parser.parse_args()
    heads = ["Shapes", "Nodes scored", "kube-scheduler, pods/s", "Engine", "Whole `simulate` command"]
    heads += ["Baseline's engine"] if options.baseline else []
    print("|", *(f"{head} |" for head in heads))
    print("|---" * len(heads) + "|")
    for shapes, percentages in PERCENTAGES_BY_SHAPES.items():
        existing, pending = generate_cluster(options, shapes)
        with tempfile.TemporaryDirectory() as directory, ControlPlane(options.binaries, Path(directory)) as plane:
            file = Path(directory, "cluster.json")
            file.write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": existing + pending}))
            plane.start_api_server()
            send_all(plane, create, existing)
            for percentage in percentages:
                configuration, runs = DEFAULT_DOCUMENT | {"percentageOfNodesToScore": percentage}, []
                for _ in range(options.runs):
                    real = time_real_scheduler(plane, pending, configuration)
                    times = [*time_podium(file, configuration)]
                    times += [time_checkout(options.baseline, file, configuration)] if options.baseline else []
                    runs.append((len(pending) / real, *(real / seconds for seconds in times)))
                    print(*(f"{figure:.1f}" for figure in runs[-1]), file=sys.stderr)
                scored = "all" if percentage else "default sample"
                rate, *ratios = map(statistics.median, zip(*runs, strict=True))
                print(f"| {shapes:,} | {scored} | {rate:.0f} |", *(f"{ratio:.1f}× |" for ratio in ratios), flush=True)


if __name__ == "__main__":
    main()
