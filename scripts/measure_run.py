#!/usr/bin/env python
"""Measure a full-speed run with a browser watching: `scripts/measure_run.py [--nodes N] [--pods M] …`.

Starts `manage.py up` in a temporary directory (web, runner, worker, broker) with SQLite or a temporary PostgreSQL, and
opens the board in headless Chromium. The run is timed from its start to the last binding in the database. The script
then times random cycle and pod pages, and the board as it was 10,000 events earlier.

`frames` counts the updates that each browser took. `frame_ms` has the mean, p95 and longest time between the first
browser's animation frames. To compare two versions, run it again with `--checkout DIR`.
"""

import argparse
import json
import os
import random
import re
import subprocess
import sys
import time
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from itertools import pairwise
from pathlib import Path
from statistics import mean, quantiles
from typing import Any

if not __package__:  # run by its path
    sys.path[0] = str(Path(__file__).resolve().parents[1])

from scripts.openb import manifests
from scripts.support import ROOT
from scripts.support.browser import create_context, create_page, launch_chromium
from scripts.support.processes import read_command_name, stop_on_sigterm
from scripts.support.server import Server, run_server
from scripts.support.temporary import use_settings

CLUSTER = "measured"
LOOK_MS, BACK, FRESH = 50, 10_000, 5
COUNT_FRAMES = """
  window.framesSeen = 0;
  const Socket = window.WebSocket;
  window.WebSocket = class extends Socket {
    constructor(...given) { super(...given); this.addEventListener('message', () => { window.framesSeen += 1; }); }
  };
"""
TIME_FRAMES = """() => {
  window.frameTimes = [];
  const note = (time) => { frameTimes.push(time); requestAnimationFrame(note); };
  requestAnimationFrame(note);
}"""


@stop_on_sigterm()
def main() -> None:
    options = arguments()
    checkout = options.checkout.resolve()
    with database(options.database) as address, run_server(checkout, address) as server:
        use_settings(server.env | address, checkout)
        given = {"database": options.database, "load": round(os.getloadavg()[0], 1)}  # of others, before it begins
        result = given | measured(options, server)
    print(json.dumps(result))


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--nodes", type=int, default=1_000)
    parser.add_argument("--pods", type=int, default=10_000)
    parser.add_argument("--workload", default="simple", help="one of manage.py benchmark's")
    parser.add_argument("--openb", action="store_true", help="the openb trace in PODIUM_DATA_DIR instead")
    parser.add_argument("--database", choices=("sqlite", "postgres"), default="sqlite")
    parser.add_argument("--pages", type=int, default=30, help="of cycles, and of pods, to open afterwards")
    parser.add_argument("--watchers", type=int, default=1, help="browsers on the board (0 = none)")
    parser.add_argument("--speed", type=float, default=0, help="virtual seconds a second (0 = full speed)")
    parser.add_argument("--checkout", type=Path, default=ROOT, metavar="DIR", help="measure another checkout")
    parser.add_argument("--run-only", action="store_true", help="open no pages afterwards")
    return parser.parse_args()


# --- what it runs on --------------------------------------------------------------------------------------------------


@contextmanager
def database(kind: str) -> Iterator[dict[str, str]]:
    """Yield the environment variables that select a temporary SQLite or PostgreSQL database, the latter with fsync."""
    if kind == "sqlite":
        yield {}
        return
    script = "source scripts/postgres.sh; trap stop_postgres EXIT; start_postgres >&2; echo $TEST_POSTGRES_URL; read"
    shell = subprocess.Popen(
        ["bash", "-c", script],
        cwd=ROOT,
        env={**os.environ, "POSTGRES_FSYNC": "on"},
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        text=True,
    )
    assert shell.stdout is not None
    try:
        yield {"PODIUM_DATABASE_URL": shell.stdout.readline().strip()}
    finally:
        shell.communicate("\n")


# --- what is measured -------------------------------------------------------------------------------------------------


def measured(options: argparse.Namespace, server: Server) -> dict[str, Any]:
    from playwright.sync_api import sync_playwright

    os.environ["DJANGO_ALLOW_ASYNC_UNSAFE"] = "true"  # Playwright's synchronous interface runs an event loop here
    cluster_id, up = make_cluster(options), server.up.pid
    with sync_playwright() as playwright:
        launch = partial(launch_chromium, playwright)
        browser = launch()
        pages = [watch(browser, server) for _ in range(options.watchers)]
        before = cpu_seconds(up)
        result = run(cluster_id, pages, options.speed)
        used = {name: round(seconds - before[name], 1) for name, seconds in cpu_seconds(up).items()}
        result |= {"cpu_seconds": used, "rss_mib": memory(up)}
        if not options.run_only:
            context = pages[0].context if pages else create_context(browser, server)
            result |= opened(context.new_page(), server.site, cluster_id, options.pages)
            result |= first_cycle_page(launch, server, cluster_id)
            result |= {"rss_mib_after_pages": memory(up)}
        browser.close()
    return result


def make_cluster(options: argparse.Namespace) -> int:
    import django

    django.setup()
    from scheduler import store
    from scheduler.management.benchmark import WORKLOADS, Size
    from scheduler.services import cluster_create

    if options.openb:
        made = list(manifests(Path(os.environ["PODIUM_DATA_DIR"]) / "openb"))
    else:
        made = list(WORKLOADS[options.workload].manifests(Size(options.nodes, options.pods)))
    cluster = cluster_create(CLUSTER, made)
    store.forget()
    return int(cluster.pk)


def watch(browser: Any, server: Server, script: str = "") -> Any:
    page = create_context(browser, server).new_page()
    page.add_init_script(COUNT_FRAMES + script)
    page.goto(f"{server.site}/c/{CLUSTER}/")
    page.wait_for_selector("connection-chip [data-state=live]", state="attached")
    page.wait_for_timeout(1_000)
    return page


def run(cluster_id: int, pages: list[Any], speed: float) -> dict[str, Any]:
    """Run the cluster and return its figures, timed to the last stored event to within `LOOK_MS`."""
    from scheduler.models import Cluster, Event, Pod
    from scheduler.services import run_start

    row = Cluster.objects.filter(pk=cluster_id)
    frames = [page.evaluate("window.framesSeen") for page in pages]
    if pages:
        pages[0].wait_for_function("() => window.Plotly !== undefined")
        pages[0].evaluate(TIME_FRAMES)
    first, began = row.values_list("seq", flat=True).get(), time.monotonic()
    last, changed, running = first, began, True
    run_start(cluster_id, speed, "idle" if speed else "")  # a paced run would otherwise go on
    while running:
        pages[0].wait_for_timeout(LOOK_MS) if pages else time.sleep(LOOK_MS / 1000)
        seq, wanted = row.values_list("seq", "wanted").get()
        if seq != last:
            last, changed = seq, time.monotonic()
        running = wanted == Cluster.Wanted.RUNNING
    seconds, pods = changed - began, Pod.objects.filter(cluster=cluster_id)
    for page in pages:
        page.wait_for_function(SHOWN, arg=last)
    painted = time.monotonic()
    bound = pods.exclude(node_name="").count()
    return {
        "nodes": row.get().node_set.count(),
        "pods": pods.count(),
        "bound": bound,
        "attempts": Event.objects.filter(cluster=cluster_id, kind="CycleFinished").count(),
        "events": last - first,
        "seconds": round(seconds, 2),
        "pods_per_second": round(bound / seconds),
        "frames": [page.evaluate("window.framesSeen") - before for page, before in zip(pages, frames, strict=True)],
        "painted_after_ms": round((painted - changed) * 1000) if pages else None,
        "frame_ms": summarize_frames(pages[0].evaluate("frameTimes")) if pages else None,
    }


def summarize_frames(times: list[float]) -> dict[str, float]:
    gaps = sorted(later - earlier for earlier, later in pairwise(times))
    return {"mean": round(mean(gaps), 1), "p95": round(gaps[len(gaps) * 95 // 100], 1), "max": round(gaps[-1], 1)}


# Nothing of what it shows is in the browser's caches yet, Plotly's code is not compiled.
FIRST_PICTURE = """
  const look = () => requestAnimationFrame(() => {
    const there = document.querySelector('.rows-score, .mr-score, canvas.plot-sketch'); // also of older checkouts
    if (there) requestAnimationFrame(() => { window.firstPictureMs = performance.now(); });
    else look();
  });
  look();
"""
SHOWN = "count => document.querySelector('cluster-clock').dataset.seq >= count"


def opened(page: Any, site: str, cluster_id: int, count: int) -> dict[str, Any]:
    """Load random cycle and pod pages, past states and the board, and return the p50 and p95 load times in ms."""
    from scheduler.models import Cluster, Pod

    cluster, draw = Cluster.objects.get(pk=cluster_id), random.Random(1)
    numbers = draw.sample(range(1, cluster.cycle + 1), min(count, cluster.cycle))
    keys = list(Pod.objects.filter(cluster=cluster).order_by("pk").values_list("namespace", "name"))
    back = min(BACK, cluster.seq // 2)
    return {
        "cycle_page_ms": loads(page, [f"{site}/c/{CLUSTER}/cycles/{number}/" for number in numbers]),
        "pod_page_ms": loads(
            page, [f"{site}/c/{CLUSTER}/pods/{'/'.join(key)}/" for key in draw.sample(keys, min(count, len(keys)))]
        ),
        "back_ms": loads(page, [f"{site}/c/{CLUSTER}/frame.json?at={cluster.seq - back - at * 13}" for at in range(3)]),
        "head_ms": loads(page, [f"{site}/c/{CLUSTER}/"]),
    }


def first_cycle_page(launch: Callable[[], Any], server: Server, cluster_id: int) -> dict[str, list[int]]:
    """Open a cycle page in several new browsers. Return the ms until each one's load event and first heatmap."""
    from scheduler.models import Cluster

    last = Cluster.objects.get(pk=cluster_id).cycle
    found: dict[str, list[int]] = {"first_page_loaded_ms": [], "first_heatmap_ms": []}
    for at in range(FRESH):
        browser = launch()
        page = create_page(browser, server)
        page.add_init_script(FIRST_PICTURE)
        began = time.perf_counter()
        page.goto(f"{server.site}/c/{CLUSTER}/cycles/{last * (at + 1) // (FRESH + 1)}/")
        found["first_page_loaded_ms"].append(round((time.perf_counter() - began) * 1000))
        page.wait_for_function("window.firstPictureMs")
        found["first_heatmap_ms"].append(page.evaluate("Math.round(window.firstPictureMs)"))
        browser.close()
    return found


def loads(page: Any, addresses: list[str]) -> dict[str, int]:
    times = []
    for address in addresses:
        began = time.perf_counter()
        answer = page.goto(address)
        times.append((time.perf_counter() - began) * 1000)
        assert answer.status == 200, (address, answer.status)
        page.wait_for_load_state("networkidle")  # Plotly comes after the load event: nobody leaves before that
    times = times if len(times) > 1 else times * 2
    shares = quantiles(times, n=100, method="inclusive")
    return {"p50": round(shares[49]), "p95": round(shares[94]), "max": round(max(times))}


def memory(up: int) -> dict[str, list[int]]:
    """Return the current and peak resident MiB of the processes below pid `up`, summed by `manage.py` command."""
    found: dict[str, list[int]] = {}
    for name, process in processes(up):
        status, sizes = (process / "status").read_text(), found.setdefault(name, [0, 0])
        for place, word in enumerate(("VmRSS", "VmHWM")):
            sizes[place] += int(re.search(rf"{word}:\s+(\d+)", status)[1]) // 1024  # type: ignore[index]
    return found


def cpu_seconds(up: int) -> Counter[str]:
    """Return the user and system CPU seconds of the processes below pid `up`, summed by `manage.py` command."""
    used: Counter[str] = Counter()
    for name, process in processes(up):
        fields = (process / "stat").read_text().rpartition(")")[2].split()
        used[name] += (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")  # type: ignore[assignment]
    return used


def processes(up: int) -> Iterator[tuple[str, Path]]:
    """Yield the command (web, runner or worker) and the /proc directory of each `manage.py` process below pid `up`."""
    for process in descendants(up):
        if name := read_command_name(process):
            yield name, Path(f"/proc/{process}")


def descendants(process: int) -> Iterator[int]:
    for child in Path(f"/proc/{process}/task").glob("*/children"):
        for one in map(int, child.read_text().split()):
            yield one
            yield from descendants(one)


if __name__ == "__main__":
    main()
