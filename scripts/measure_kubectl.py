"""Measure the Kubernetes API at 100 and 1,000 nodes: `python -m scripts.measure_kubectl`.

A figure is the median CPU seconds of all server processes, as in `measure_loop`. Exits with status 1 if one costs more
than three times as much on the larger cluster.
"""

import json
import subprocess
import sys
import time
from base64 import b64decode
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from functools import partial
from statistics import median

import requests

from scripts.measure_loop.client import Board, Server, run_server
from scripts.measure_loop.clusters import make_cluster
from scripts.temporary import ROOT

_NODES, _ROUNDS, _WATCHES, _MAX_GROWTH = (100, 1_000), 9, 10, 3
_SETTLE_SECONDS = 0.5  # the watches answer after the step has
_PODS = "api/v1/namespaces/bench/pods"


def connect_client(server: Server, name: str) -> tuple[requests.Session, str]:
    command = [sys.executable, "manage.py", "kubeconfig", name]
    config = json.loads(subprocess.run(command, cwd=ROOT, env=server.env, capture_output=True, check=True).stdout)
    paused, authority, http = config["clusters"][1]["cluster"], server.home / "authority.pem", requests.Session()
    authority.write_bytes(b64decode(paused["certificate-authority-data"]))
    http.trust_env, http.verify = False, str(authority)
    http.headers["Authorization"] = f"Bearer {config['users'][0]['user']['token']}"
    return http, paused["server"]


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


def main() -> int:
    with run_server(ROOT) as server:
        small, large = (dict(_measure_cluster(server, nodes)) for nodes in _NODES)
    for action, cost in small.items():
        print(f"{action:34} {cost:6.3f} {large[action]:6.3f} {large[action] / cost:5.2f}×")
    return int(any(large[action] > _MAX_GROWTH * cost for action, cost in small.items()))


if __name__ == "__main__":
    sys.exit(main())
