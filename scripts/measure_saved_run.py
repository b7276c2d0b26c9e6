#!/usr/bin/env python
"""Measure saved runs: `scripts/measure_saved_run.py`.

It saves 50 and 500 cycles on 60 nodes, and 5 and 50 on 1,000, and compares their CPU and bytes, also without the part
that every file has. In Chromium it steps through the tour, in turn in its file and on the server, and steps another
cluster while the server saves a run. Exits with status 1 if the tour's file has 2 MB, if a Step in it is slower, or if
ten times the steps cost over twelve times as much.
"""

import os
import sys
import time
from pathlib import Path
from statistics import median

from playwright.sync_api import Page, sync_playwright

if not __package__:  # run by its path
    sys.path[0] = str(Path(__file__).resolve().parents[1])

from scripts.measure_loop.clusters import make_empty_cluster
from scripts.support import ROOT
from scripts.support.browser import create_page, launch_chromium
from scripts.support.server import run_server
from scripts.support.temporary import temporary_site

_RUNS = {60: 500, 1_000: 50}
_MAX_BYTES, _MAX_GROWTH, _TOUR_STEPS = 2_000_000, 12, 28
_STEP = """async () => {
  const line = document.querySelector('status-line');
  const seq = line.store.state.cluster.seq;
  const began = performance.now();
  document.body.dispatchEvent(new KeyboardEvent('keydown', { key: 's', bubbles: true }));
  while (line.store.state.cluster.seq === seq || line.ariaBusy === 'true') {
    if (performance.now() - began > 30000) throw new Error('no step within 30 seconds');
    await new Promise(requestAnimationFrame);
  }
  const ms = performance.now() - began;
  await new Promise((done) => setTimeout(done, 400));
  return ms;
}"""
_SAVE = "() => { fetch('/c/nodes-60/save-run/file/').then((response) => response.blob()); }"


def main() -> int:
    with temporary_site():
        growths = [_measure_growth(nodes, steps) for nodes, steps in _RUNS.items()]
        tour = Path(os.environ["PODIUM_HOME"], "tour.html")
        tour.write_bytes(_save_tour())
        size = tour.stat().st_size
        print(f"The tour: {size:,} bytes")
        slowdown = _compare_steps(tour)
    return int(max(growths) > _MAX_GROWTH or size >= _MAX_BYTES or slowdown > 1)


def _save(name: str, first: int | None = None, last: int | None = None) -> bytes:
    from dashboard.saved_runs.document import FileOptions, write_pieces
    from dashboard.saved_runs.extent import choose_extent
    from scheduler.models import Cluster

    return b"".join(write_pieces(choose_extent(Cluster.objects.get(name=name), first, last), FileOptions(name)))


def _measure_growth(nodes: int, steps: int) -> float:
    """Print the figures, and return the larger growth of the whole file's CPU and bytes."""
    from scheduler.models import Event

    name = f"nodes-{nodes}"
    _create_cluster(name, steps, nodes)
    starts = Event.objects.filter(cluster__name=name, kind="CycleStarted").order_by("seq")
    seqs = list(starts.values_list("seq", flat=True))
    costs = []
    for count in (1, 1, steps // 10, steps):  # the first warms up
        began = time.process_time()
        size = len(_save(name, seqs[0] - 1, seqs[count - 1]))
        costs.append((time.process_time() - began, size))
    _, least, short, long = costs
    print(f"{steps} steps on {nodes:,} nodes: {long[0]:.0f} s of CPU, {long[1]:,} bytes")
    for label, at_one, at_tenth, at_all in zip(("CPU", "bytes"), least, short, long, strict=True):
        marginal = (at_all - at_one) / (steps - 1) / ((at_tenth - at_one) / (steps // 10 - 1))
        print(f"  {label}: {at_all / at_tenth:.1f} times that of a tenth; each further step {marginal:.2f} times")
    return max(long[0] / short[0], long[1] / short[1])


def _save_tour() -> bytes:
    from scheduler import services
    from scheduler.services.loading.imports import DEMOS

    tour = DEMOS["tour"]()
    for _ in range(_TOUR_STEPS + 1):
        services.take_step(tour.pk)
    return _save(tour.name)


def _open(page: Page, url: str) -> Page:
    page.goto(url)
    page.wait_for_selector("run-lanes[aria-busy=false]")
    return page


def _compare_steps(tour: Path) -> float:
    settings = {name: os.environ[name] for name in ("PODIUM_HOME", "SECRET_KEY")}
    with run_server(ROOT, settings) as server, sync_playwright() as playwright:
        address, served = server.site, create_page(launch_chromium(playwright), server)
        start = served.request.get(f"{address}/c/tour/position.json?to=restart").json()["at"]
        saved = launch_chromium(playwright).new_page(viewport=served.viewport_size)  # a second tab would be throttled
        pages = (_open(saved, tour.as_uri()), _open(served, f"{address}/c/tour/?at={start}"))
        turns = [[page.evaluate(_STEP) for page in pages] for _ in range(_TOUR_STEPS)]
        in_file, on_server = map(median, zip(*turns, strict=True))
        print(f"A Step: {in_file:.0f} ms in the file, {on_server:.0f} ms on the server: {in_file / on_server:.2f}")
        _open(served, f"{address}/c/nodes-1000/")
        alone = median(served.evaluate(_STEP) for _ in range(15))
        served.evaluate(_SAVE)
        beside = median(served.evaluate(_STEP) for _ in range(15))
        print(f"A new Step: {alone:.0f} ms alone, {beside:.0f} ms while a run is saved: {beside / alone:.2f}")
        served.close()
    return float(in_file / on_server)


def _create_cluster(name: str, cycles: int, nodes: int) -> None:
    from scheduler import services, store
    from scheduler.engine.commands import Schedule

    cluster = services.cluster_create(name, make_empty_cluster(nodes, cycles))
    while not store.state_at(cluster.pk).can_schedule:
        services.take_step(cluster.pk)
    services.execute(cluster.pk, *[Schedule()] * cycles)


if __name__ == "__main__":
    sys.exit(main())
