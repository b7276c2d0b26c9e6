#!/usr/bin/env python
"""Measure what the lanes add to a Step, after 300 and 3,000 cycles: `scripts/measure_lanes.py [--nodes 100] [--bare]`.

Uses Chromium and `manage.py up` in a temporary directory. The pods belong to ten Deployments, or with `--bare` to none.
Steps take turns with and without the lanes. Time runs from the key until the status line is current. CPU is that of all
server and browser processes until the lanes are current too. Exits with status 1 if the lanes add more than a tenth to
either, or if their bytes or a Step's CPU more than double.
"""

import argparse
import os
import signal
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from statistics import mean, median
from typing import Any, NamedTuple

import psutil
from measure_run import chromium, free_port, wait_for
from measure_step import node_manifest, pod_manifest
from playwright.sync_api import Page, Playwright, sync_playwright
from temporary import ROOT, temporary_site

_CYCLES, _WORKLOADS = (300, 3_000), 10
_STEPS, _WARM_UP = 40, 5
_PASSWORD = "only-to-measure-1"
_STEP = """async (hasLanes) => {
  const [lanes, bar] = ['run-lanes', 'status-line, step-bar'].map((name) => document.querySelector(name));
  const sleep = (ms) => new Promise((done) => setTimeout(done, ms));
  const seq = lanes.store.state.cluster.seq;
  const settle = (element) => new Promise((done) => {
    const check = () => lanes.store.state.cluster.seq > seq && element.ariaBusy === 'false' && done(watch.disconnect());
    const watch = new MutationObserver(check);
    watch.observe(element, { attributeFilter: ['aria-busy'] });
  });
  lanes.loaded = lanes.identifyRequest();
  lanes.isLoading = !hasLanes;
  const [began, drawn] = [performance.now(), hasLanes && settle(lanes)];
  lanes.stepper.step();
  await settle(bar);
  const ms = performance.now() - began;
  await Promise.all([sleep(500), drawn]);
  return ms;
}"""


class _Sample(NamedTuple):
    ms: float
    server_ms: float
    cpu_ms: float


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--nodes", type=int, default=100)
    parser.add_argument("--bare", action="store_true")
    options = parser.parse_args()
    with temporary_site():
        for cycles in _CYCLES:
            create_cluster(cycles, options.nodes, is_bare=options.bare)
        with serve() as (address, server), sync_playwright() as playwright:
            page = log_in(playwright, address)
            short, long = (_measure(page, f"{address}/c/after-{cycles}/", server) for cycles in _CYCLES)
    bytes_growth, cpu_growth = long[0] / short[0], long[1] / short[1]
    print(f"Growth: bytes {bytes_growth:.2f}, a Step's CPU {cpu_growth:.2f}")
    return int(max(bytes_growth, cpu_growth) > 2 or max(short[2], long[2]) > 1.1)


def log_in(playwright: Playwright, address: str) -> Page:
    page = chromium(playwright).new_page(viewport={"width": 1440, "height": 900})
    page.goto(f"{address}/login/")
    page.fill("[name=username]", "admin")
    page.fill("[name=password]", _PASSWORD)
    with page.expect_navigation():
        page.press("[name=password]", "Enter")
    return page


def create_cluster(cycles: int, nodes: int, *, is_bare: bool, name: str = "") -> None:
    from scheduler import services, store
    from scheduler.engine.commands import Schedule

    pods = cycles + 2 * (_STEPS + _WARM_UP) + _WORKLOADS
    manifests = [node_manifest(index) for index in range(nodes)]
    if is_bare:
        manifests += map(pod_manifest, range(pods))
    else:
        manifests += (_build_deployment(f"app-{index}", pods // _WORKLOADS) for index in range(_WORKLOADS))
    cluster = services.cluster_create(name or f"after-{cycles}", manifests)
    while not store.state_at(cluster.pk).can_schedule:
        services.take_step(cluster.pk)
    services.execute(cluster.pk, *[Schedule()] * cycles)


def _build_deployment(name: str, replicas: int) -> dict[str, Any]:
    template = {"metadata": {"labels": {"app": name}}, "spec": pod_manifest(0)["spec"]}
    spec = {"replicas": replicas, "selector": {"matchLabels": {"app": name}}, "template": template}
    return {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name}, "spec": spec}


@contextmanager
def serve() -> Iterator[tuple[str, psutil.Process]]:
    port = free_port()
    env = os.environ | {"HOST": "127.0.0.1", "PORT": str(port), "PODIUM_ADMIN_PASSWORD": _PASSWORD}
    with subprocess.Popen([sys.executable, "manage.py", "up"], cwd=ROOT, env=env, stdout=subprocess.DEVNULL) as podium:
        try:
            wait_for(f"http://127.0.0.1:{port}/healthz")
            yield f"http://127.0.0.1:{port}", psutil.Process(podium.pid)
        finally:
            podium.send_signal(signal.SIGINT)


def _measure(page: Page, board: str, server: psutil.Process) -> tuple[int, float, float]:
    """Print the figures, and return the lanes' bytes, a Step's CPU, and the larger of the two ratios."""
    page.goto(board)
    page.wait_for_selector("connection-chip [data-state=live]", state="attached")
    for selector in (
        "run-lanes[aria-busy=false]",
        ":is(status-line, step-bar)[aria-busy=false]",
    ):
        page.wait_for_selector(selector)
    size = len(page.request.get(f"{board}run.json").body())
    turns = [[_step(page, server, has_lanes) for has_lanes in (False, True)] for _ in range(_WARM_UP + _STEPS)]
    without, drawn = map(_average, zip(*turns[_WARM_UP:], strict=True))
    print(f"{board}: {size:,} bytes")
    for label, before, after in zip(("time", "server CPU", "all CPU"), without, drawn, strict=True):
        print(f"  {label:10} {before:4.0f} ms without lanes, {after:4.0f} ms with them: {after / before:.2f}")
    return size, drawn.cpu_ms, max(drawn.ms / without.ms, drawn.cpu_ms / without.cpu_ms)


def _average(samples: tuple[_Sample, ...]) -> _Sample:
    times, server_times, cpu_times = zip(*samples, strict=True)
    return _Sample(median(times), mean(server_times), mean(cpu_times))  # CPU is counted in ticks of 10 ms


def _step(page: Page, server: psutil.Process, has_lanes: bool) -> _Sample:
    server_ms, cpu_ms = _read_cpu_ms(server), _read_cpu_ms(psutil.Process())
    ms = page.evaluate(_STEP, has_lanes)
    return _Sample(ms, _read_cpu_ms(server) - server_ms, _read_cpu_ms(psutil.Process()) - cpu_ms)


def _read_cpu_ms(parent: psutil.Process) -> float:
    seconds = 0.0
    for process in parent.children(recursive=True):
        with suppress(psutil.NoSuchProcess):
            seconds += sum(process.cpu_times()[:2])
    return 1000 * seconds


if __name__ == "__main__":
    sys.exit(main())
