"""Measure the Kubernetes API at 100 and 1,000 nodes: `python -m scripts.measure_kubectl`.

A figure is the median CPU seconds of all server processes, as in `measure_loop`. Exits with status 1 if one costs more
than three times as much on the larger cluster. With `--baseline CHECKOUT`, it compares with that checkout instead,
which needs kubectl on PATH. `--writes` then compares only the writes of objects with many fields, taking turns.
`--discovery` times a first command with many CustomResourceDefinitions, and compares a plain one with any baseline.
"""

import argparse
import os
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from functools import partial
from itertools import count, islice
from pathlib import Path
from statistics import median

import requests

if not __package__:  # run by its path
    sys.path[0] = str(Path(__file__).resolve().parents[1])

from scheduler.engine.state.definitions import MAX_DEFINITIONS
from scripts.measure_loop.clusters import make_cluster
from scripts.support import ROOT
from scripts.support.client import Board
from scripts.support.server import Server, connect_client, run_server
from tests.cluster.random_writes import OBJECTS, locate_kind, locate_object, name_object

_NODES, _ROUNDS, _WATCHES, _MAX_GROWTH = (100, 1_000), 9, 10, 3
_SETTLE_SECONDS = 0.5  # the watches answer after the step has
_MAX_RATIOS = {"First kubectl command": 0.2, "Patch after 500 patches": 0.85, "Read after 500 patches": 0.85}
_MAX_WRITE_RATIO = 1.1
_MANY_DEFINITIONS, _MAX_DISCOVERY_RATIO, _MAX_DISCOVERY_SECONDS = 200, 1.05, 1
_PODS = "api/v1/namespaces/bench/pods"
_DEPLOYMENTS = "apis/apps/v1/namespaces/default/deployments"


def _measure(server: Server, action: Callable[[], object]) -> float:
    costs = []
    for _ in range(_ROUNDS):
        before = server.read_cpu()
        action()
        time.sleep(_SETTLE_SECONDS)
        costs.append(server.read_cpu() - before)
    return median(costs)


def _measure_cluster(server: Server, nodes: int) -> Iterator[tuple[str, float]]:
    name = f"nodes-{nodes}"
    server.run_command("import_cluster", name, file=list(make_cluster(nodes)))
    (http, root), step = connect_client(server, name), partial(Board(server, name).send, "next")
    pod = {"metadata": {"generateName": "new-"}, "spec": {"containers": [{"name": "app", "image": "app"}]}}

    def create_pod() -> None:
        http.post(f"{root}/{_PODS}", json=pod).raise_for_status()

    http.post(f"{root}/api/v1/namespaces", json={"metadata": {"name": "bench"}}).raise_for_status()
    for _ in range(4 * _ROUNDS):
        create_pod()
    server.calibrate()
    yield "List one namespace", _measure(server, lambda: http.get(f"{root}/{_PODS}").raise_for_status())
    yield "Write", _measure(server, create_pod)
    yield "Step", _measure(server, step)
    version = http.get(f"{root}/{_PODS}?limit=1").json()["metadata"]["resourceVersion"]
    with ExitStack() as watches:
        for _ in range(_WATCHES):
            response = http.get(f"{root}/api/v1/pods?watch=1&resourceVersion={version}", stream=True)
            watches.enter_context(response).raise_for_status()
        yield "Step with ten watches of all pods", _measure(server, step)


def _prepare_first_command(server: Server) -> Callable[[], None]:
    """kubectl keeps its discovery in the home directory, so each round has a new one."""
    server.run_command("demo", "first", "--lab")
    (kubeconfig := server.home / "kubeconfig").write_text(server.run_command("kubeconfig", "first"))

    def run_kubectl() -> None:
        with tempfile.TemporaryDirectory() as home:
            env = {"PATH": os.environ["PATH"], "HOME": home, "KUBECONFIG": str(kubeconfig)}
            subprocess.run(["kubectl", "get", "nodes"], env=env, capture_output=True, check=True)

    run_kubectl()
    server.calibrate()
    return run_kubectl


def _add_definition(http: requests.Session, root: str, number: int) -> None:
    """Add one with an object. Its schema has 150 kB, as that of cert-manager's Issuer does."""
    group, plural = f"group{number // 5}.example.com", f"kind{number}s"
    fields = {f"field{index}": {"type": "string", "description": "word " * 50} for index in range(500)}
    schema = {"openAPIV3Schema": {"type": "object", "properties": fields}}
    version = {"name": "v1", "served": True, "storage": True, "schema": schema}
    spec = {"group": group, "scope": "Cluster", "names": {"kind": f"Kind{number}", "plural": plural}}
    definition = {"metadata": {"name": f"{plural}.{group}"}, "spec": spec | {"versions": [version]}}
    http.post(f"{root}/apis/apiextensions.k8s.io/v1/customresourcedefinitions", json=definition).raise_for_status()
    http.post(f"{root}/apis/{group}/v1/{plural}", json={"metadata": {"name": "one"}}).raise_for_status()


def _measure_discovery(baseline: Path | None) -> int:
    is_slower = False
    with run_server(ROOT) as server:
        run_new = _prepare_first_command(server)
        if baseline:
            with run_server(baseline) as old_server:
                run_old = _prepare_first_command(old_server)
                ratio = median(_measure(server, run_new) / _measure(old_server, run_old) for _ in range(_ROUNDS))
            print(f"First kubectl command {ratio:.2f}×")
            is_slower = ratio > _MAX_DISCOVERY_RATIO
        (http, root), costs = connect_client(server, "first"), []
        for number in range(1, MAX_DEFINITIONS + 1):
            _add_definition(http, root, number)
            if number in (_MANY_DEFINITIONS, MAX_DEFINITIONS):
                costs.append(_measure(server, run_new))
                print(f"With {number} definitions {costs[-1]:.3f}")
    return int(is_slower or max(costs) > _MAX_DISCOVERY_SECONDS)


def _measure_long_history(server: Server) -> Iterator[tuple[str, float]]:
    """Each patch of the Deployment makes a generation."""
    server.run_command("demo", "patched", "--lab")
    (http, root), numbers = connect_client(server, "patched"), count()
    template = {"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [{"name": "app", "image": "app"}]}}
    spec = {"replicas": 0, "selector": {"matchLabels": {"app": "web"}}, "template": template}
    http.post(f"{root}/{_DEPLOYMENTS}", json={"metadata": {"name": "web"}, "spec": spec}).raise_for_status()
    url, headers = f"{root}/{_DEPLOYMENTS}/web", {"Content-Type": "application/merge-patch+json"}

    def patch() -> None:
        http.patch(url, json={"spec": {"minReadySeconds": next(numbers) % 2}}, headers=headers).raise_for_status()

    for _ in range(500):
        patch()
    server.calibrate()
    yield "Patch after 500 patches", _measure(server, patch)
    yield "Read after 500 patches", _measure(server, lambda: http.get(url).raise_for_status())


def _measure_checkout(checkout: Path) -> dict[str, float]:
    with run_server(checkout) as server:
        first_cost = _measure(server, _prepare_first_command(server))
        return {"First kubectl command": first_cost, **dict(_measure_long_history(server))}


def _compare_checkouts(baseline: Path) -> int:
    old, new = _measure_checkout(baseline), _measure_checkout(ROOT)
    for name, figure in old.items():
        print(f"{name:34} {figure:6.3f} {new[name]:6.3f} {new[name] / figure:5.2f}×")
    return int(any(new[name] > _MAX_RATIOS[name] * figure for name, figure in old.items()))


def _measure_writes(server: Server) -> Iterator[tuple[float, float]]:
    """Yield, round after round, the cost of creating one object of each kind, and that of patching them."""
    server.run_command("import_cluster", "writes", file=OBJECTS["cluster"])
    (http, root), headers = connect_client(server, "writes"), {"Content-Type": "application/merge-patch+json"}
    examples = {manifest["kind"]: manifest for manifest in reversed(OBJECTS["written"])}
    server.calibrate()
    for number in count():
        manifests = [name_object(manifest, f"round-{number}") for manifest in examples.values()]
        started = server.read_cpu()
        for manifest in manifests:
            if manifest["kind"] == "Service":
                manifest["spec"]["clusterIP"] = f"10.96.1.{number}"
            http.post(root + locate_kind(manifest), json=manifest).raise_for_status()
        created = server.read_cpu()
        for manifest in manifests:
            patch = {"metadata": {"labels": {"patched": "yes"}}}
            http.patch(root + locate_object(manifest), json=patch, headers=headers).raise_for_status()
        yield created - started, server.read_cpu() - created


def _compare_writes(baseline: Path) -> int:
    with run_server(baseline) as old_server, run_server(ROOT) as new_server:
        turns = zip(_measure_writes(old_server), _measure_writes(new_server), strict=True)
        rounds = list(islice(turns, 1, 2 * _ROUNDS))  # the first loads the code
    creating, patching = (median(new[part] / old[part] for old, new in rounds) for part in (0, 1))
    print(f"Create {creating:.2f}×, patch {patching:.2f}×")
    return int(max(creating, patching) > _MAX_WRITE_RATIO)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--baseline", type=Path, help="a checkout of 0.4.0 to compare with")
    parser.add_argument("--writes", action="store_true", help="compare only writes, with a baseline of any release")
    parser.add_argument("--discovery", action="store_true", help="measure only discovery, with or without a baseline")
    options = parser.parse_args()
    if options.discovery:
        return _measure_discovery(options.baseline.resolve() if options.baseline else None)
    if options.baseline:
        compare = _compare_writes if options.writes else _compare_checkouts
        return compare(options.baseline.resolve())
    with run_server(ROOT) as server:
        small, large = (dict(_measure_cluster(server, nodes)) for nodes in _NODES)
    for action, cost in small.items():
        print(f"{action:34} {cost:6.3f} {large[action]:6.3f} {large[action] / cost:5.2f}×")
    return int(any(large[action] > _MAX_GROWTH * cost for action, cost in small.items()))


if __name__ == "__main__":
    sys.exit(main())
