"""Let the real kube-scheduler bind 200 pods, with the board open: `python -m scripts.measure_own_scheduler`.

It prints the CPU seconds of all Podium's processes for each binding, at 20 and at 200 nodes, and how many bindings
were among Podium's best. It needs Chromium, and kube-scheduler on PATH. Exits with status 1 if a binding is not among
the best, or costs more than 1.5 times as much on the larger cluster.

With `--scores`, it also pipes the scheduler's log through `report_scores.py`, and counts the cycles in which every node
has Podium's total. All must. `scripts.measure_scored_bindings` has the cost of scores on the Binding itself.
"""

import argparse
import re
import shutil
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import IO, Any, NamedTuple

from playwright.sync_api import Browser, sync_playwright

from scripts.support import ROOT
from scripts.support.browser import create_page, launch_chromium
from scripts.support.processes import wait_until
from scripts.support.server import Server, connect_client, run_server

_NODES, _DEPLOYMENTS, _MAX_GROWTH = (20, 200), 8, 1.5
_CONFIGURATION = ROOT / "docs/examples/kube-scheduler.yaml"
_SETTLE_SECONDS = 2  # the last pod becomes ready, and the board shows it


class _Result(NamedTuple):
    cpu_seconds: float
    seconds: float
    best: int
    equal_totals: int


def build_node(number: int) -> dict[str, Any]:
    name, cores = f"node-{number:03}", (8, 16, 12, 32)[number % 4]
    labels = {"kubernetes.io/hostname": name, "topology.kubernetes.io/zone": f"zone-{number % 3}"}
    amounts = {"cpu": str(cores), "memory": f"{cores * (2, 4, 3)[number % 3]}Gi", "pods": "110"}
    status = {"capacity": amounts, "allocatable": amounts, "conditions": [{"type": "Ready", "status": "True"}]}
    return {"apiVersion": "v1", "kind": "Node", "metadata": {"name": name, "labels": labels}, "status": status}


def build_deployment(number: int, replicas: int) -> dict[str, Any]:
    labels, requests = {"app": f"app-{number}"}, {"cpu": f"{100 * (number + 1)}m", "memory": f"{900 - 90 * number}Mi"}
    spec = {
        "schedulerName": "mine",
        "containers": [{"name": "app", "image": "app", "resources": {"requests": requests}}],
    }
    template = {"metadata": {"labels": labels}, "spec": spec}
    return {
        "metadata": {"name": labels["app"]},
        "spec": {"replicas": replicas, "selector": {"matchLabels": labels}, "template": template},
    }


@contextmanager
def run_kube_scheduler(
    program: str | Path, configuration: Path, directory: Path, *, reports_scores: bool = False
) -> Iterator[Path]:
    """Yield its log, once it has read the cluster. `directory` has the kubeconfig that the configuration names."""
    log = directory / "kube-scheduler.log"
    command = [program, "--config", configuration, "--secure-port", "0", "-v=2"]
    with ExitStack() as stack:
        output: IO[Any] | None = stack.enter_context(log.open("w"))
        if reports_scores:
            script = [sys.executable, str(_CONFIGURATION.with_name("report_scores.py")), "scheduler.json"]
            reporter = subprocess.Popen(script, cwd=directory, env={}, stdin=subprocess.PIPE, stdout=output)
            output = stack.enter_context(reporter).stdin
            command.append("--vmodule=schedule_one=10")
        process = stack.enter_context(subprocess.Popen(command, cwd=directory, env={}, stderr=output))
        try:
            wait_until(lambda: process.poll() is not None or 'type="*v1.Pod"' in log.read_text())
            if process.poll() is not None:
                raise RuntimeError(f"kube-scheduler ended:\n{log.read_text()}")
            yield log
        finally:
            process.kill()


def _measure_cluster(
    server: Server, browser: Browser, program: str, nodes: int, pods: int, *, reports_scores: bool = False
) -> _Result:
    name = f"nodes-{nodes}"
    (profiles := server.home / "profiles.yaml").write_text(
        _CONFIGURATION.read_text().replace("mine", "default-scheduler")
    )
    options = "--controllers", "--keyed-draws", "--config", str(profiles)
    server.run_command("import_cluster", name, *options, file=list(map(build_node, range(nodes))))
    (server.home / "scheduler.json").write_text(server.run_command("kubeconfig", name, "--scheduler"))
    http, paused = connect_client(server, name)
    deployments = f"{paused.removesuffix('paused')}live/apis/apps/v1/namespaces/default/deployments"
    scheduler = run_kube_scheduler(program, _CONFIGURATION, server.home, reports_scores=reports_scores)
    with create_page(browser, server) as page, scheduler as log:
        page.goto(f"{server.site}/c/{name}/")
        server.calibrate()
        before, began = server.read_cpu(), time.monotonic()
        for number in range(_DEPLOYMENTS):
            http.post(deployments, json=build_deployment(number, pods // _DEPLOYMENTS)).raise_for_status()
        wait_until(lambda: log.read_text().count("Successfully bound pod") >= pods, 0.5)
        if reports_scores:
            wait_until(lambda: '"reported"' in server.request("GET", f"/c/{name}/cycles/{pods}.json").text, 1)
        seconds = time.monotonic() - began
        time.sleep(_SETTLE_SECONDS)
        cpu_seconds = server.read_cpu() - before
    best = re.search(r"best nodes for (\d+) of", server.request("GET", f"/c/{name}/profiles/").text)
    equal = sum(_has_equal_totals(server, name, number + 1) for number in range(pods)) if reports_scores else 0
    return _Result(cpu_seconds / pods, seconds / pods, int(best[1]) if best else 0, equal)


def _has_equal_totals(server: Server, name: str, number: int) -> bool:
    cycle = server.request("GET", f"/c/{name}/cycles/{number}.json").json()
    address = f"/c/{name}/pods/{cycle['pod']}/cycles/{number}/node-rows.json?group=passed"
    if not (reported := server.request("GET", address).json().get("reported")):
        return False
    ours, theirs = (
        dict(zip(rows["names"], rows["totals"], strict=True)) for rows in (cycle["rows"], reported["scores"])
    )
    return ours == theirs


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--baseline", type=Path, help="another checkout that serves a scheduler, to compare with")
    parser.add_argument("--pods", type=int, default=200, help="a multiple of 8 (default: %(default)s)")
    parser.add_argument("--scores", action="store_true", help="also compare the totals in its log with Podium's")
    options = parser.parse_args()
    if not (program := shutil.which("kube-scheduler")):
        parser.error("kube-scheduler is not on PATH")
    if options.pods <= 0 or options.pods % _DEPLOYMENTS:
        parser.error(f"--pods must be a positive multiple of {_DEPLOYMENTS}")
    results, has_other_totals = [], False
    with (
        sync_playwright() as playwright,
        launch_chromium(playwright) as browser,
    ):
        for nodes in _NODES:
            with run_server(ROOT) as server:
                results.append(result := _measure_cluster(server, browser, program, nodes, options.pods))
            figures = f"{result.cpu_seconds:.3f} CPU s and {result.seconds:.3f} s for each"
            print(f"{nodes} nodes: {result.best} of {options.pods} bindings among the best, {figures}", flush=True)
            if options.scores:
                with run_server(ROOT) as server:
                    scored = _measure_cluster(server, browser, program, nodes, options.pods, reports_scores=True)
                cost = f"{scored.cpu_seconds / result.cpu_seconds:.2f}× the CPU"
                print(f"  with scores: Podium's totals in {scored.equal_totals} of {options.pods}, {cost}", flush=True)
                has_other_totals |= scored.equal_totals < options.pods
            if options.baseline:
                with run_server(options.baseline.resolve()) as server:
                    old = _measure_cluster(server, browser, program, nodes, options.pods)
                print(
                    f"  baseline: {old.cpu_seconds:.3f} CPU s, {result.cpu_seconds / old.cpu_seconds:.2f}×", flush=True
                )
    small, large = results
    print(f"Growth: {large.cpu_seconds / small.cpu_seconds:.2f}×")
    differs = has_other_totals or min(small.best, large.best) < options.pods
    return int(differs or large.cpu_seconds > _MAX_GROWTH * small.cpu_seconds)


if __name__ == "__main__":
    sys.exit(main())
