#!/usr/bin/env python
"""Compare the Queue page's main-thread time with the board's in another checkout: `scripts/measure_queue.py BASELINE`.

Starts `manage.py up` in both checkouts. In alternating rounds, each schedules the same pods at full speed while
Chromium watches. The figure is the CPU time of the page's main thread for each second of the run. The Queue page must
also lose no update: it must end at the last event, and the pods that travelled along Bind must add up to those bound.
Exits with status 1 if it loses one, or if the ratio of the medians is above 1.
"""

import argparse
import json
import os
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from statistics import median
from typing import Any, NamedTuple

from measure_run import ROOT, SHOWN, chromium, free_port, wait_for
from playwright.sync_api import sync_playwright

# Runs in either checkout. It prints a line when the cluster exists, waits for one, and prints the result of the run.
RUN = """
import json, sys, time, django
django.setup()
from scheduler.management.benchmark import WORKLOADS, Size
from scheduler.models import Pod
from scheduler.services import cluster_create, run_start
name, nodes, pods = sys.argv[1:]
cluster = cluster_create(name, list(WORKLOADS["simple"].manifests(Size(int(nodes), int(pods)))))
print(flush=True)
input()
run_start(cluster.pk, 0)
cluster.refresh_from_db()
while cluster.wanted == "running":
    time.sleep(0.05)
    cluster.refresh_from_db()
print(json.dumps([cluster.seq, Pod.objects.filter(cluster=cluster).exclude(node_name="").count()]), flush=True)
"""
COUNT_BINDS = """() => {
  window.binds = 0;
  new MutationObserver((changes) => {
    for (const token of changes.flatMap(({ addedNodes }) => [...addedNodes])) {
      if (token.dataset.along !== 'bind') continue;
      binds += 'many' in token.dataset ? Number(token.textContent.replace(/\\D/g, '')) : 1;
    }
  }).observe(document.querySelector('.qd-tokens'), { childList: true });
}"""


class Site(NamedTuple):
    checkout: Path
    url: str
    env: dict[str, str]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("baseline", type=Path, help="the checkout whose board is the baseline")
    parser.add_argument("--nodes", type=int, default=1_000)
    parser.add_argument("--pods", type=int, default=5_000)
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args()
    with serve(options.baseline) as old, serve(ROOT) as new, sync_playwright() as playwright:
        browser = chromium(playwright)
        rounds = [
            [measure_run(browser, site, path, f"run-{number}", options) for site, path in ((old, ""), (new, "queue/"))]
            for number in range(options.rounds)
        ]
        browser.close()
    board, queue = (median(times) for times in zip(*rounds, strict=True))
    print(f"Main thread, ms a second: board {board:.0f}, Queue page {queue:.0f}. Ratio: {queue / board:.2f}")
    if queue > board:
        sys.exit("The Queue page uses more main-thread time than the board.")


@contextmanager
def serve(checkout: Path) -> Iterator[Site]:
    """Run a checkout's `manage.py up` in a temporary directory for the duration of the block."""
    with tempfile.TemporaryDirectory(prefix="podium-measure-") as home, (Path(home) / "up.log").open("w") as log:
        port = free_port()
        unset = ("REDIS_URL", "DATABASE_URL", "HOST", "PORT")
        env = {name: value for name, value in os.environ.items() if name.removeprefix("PODIUM_") not in unset}
        env |= {"PODIUM_HOME": home, "PORT": str(port), "PYTHONPYCACHEPREFIX": f"{home}/bytecode"}
        env |= {"DJANGO_SETTINGS_MODULE": "config.settings", "SECRET_KEY": "measure"}
        up = subprocess.Popen([sys.executable, "manage.py", "up"], cwd=checkout, env=env, stdout=log, stderr=log)
        try:
            wait_for(f"http://127.0.0.1:{port}/healthz")
            yield Site(checkout, f"http://127.0.0.1:{port}", env)
        finally:
            up.send_signal(signal.SIGINT)
            up.wait(30)


def measure_run(browser: Any, site: Site, path: str, name: str, options: argparse.Namespace) -> float:
    """Schedule a new cluster's pods while the page `path` is open, and return its main-thread ms for each second."""
    command = [sys.executable, "-c", RUN, name, str(options.nodes), str(options.pods)]
    pipe = subprocess.PIPE
    with subprocess.Popen(command, cwd=site.checkout, env=site.env, stdin=pipe, stdout=pipe, text=True) as run:
        assert run.stdin is not None
        assert run.stdout is not None
        run.stdout.readline()
        page = browser.new_page(viewport={"width": 1440, "height": 900})
        page.goto(f"{site.url}/c/{name}/{path}")
        page.wait_for_selector("connection-chip [data-state=live]", state="attached")
        page.wait_for_timeout(2_000)
        if path:
            page.evaluate(COUNT_BINDS)
        session = page.context.new_cdp_session(page)
        session.send("Performance.enable", {"timeDomain": "threadTicks"})
        before, began = read_task_seconds(session), time.monotonic()
        print(file=run.stdin, flush=True)
        seq, bound = json.loads(run.stdout.readline())
        used, seconds = read_task_seconds(session) - before, time.monotonic() - began
    if path:
        page.wait_for_selector(f"queue-diagram[data-seq='{seq}']")
        if (binds := page.evaluate("binds")) != bound:
            sys.exit(f"The Queue page showed {binds:,} of {bound:,} bindings.")
    else:
        page.wait_for_function(SHOWN, arg=f"{seq:,}")
    page.close()
    print(f"{'Queue page' if path else 'board':10} {bound:,} pods in {seconds:4.1f} s, main thread {used:.2f} s")
    return 1000 * used / seconds


def read_task_seconds(session: Any) -> float:
    metrics = session.send("Performance.getMetrics")["metrics"]
    return float(next(metric["value"] for metric in metrics if metric["name"] == "TaskDuration"))


if __name__ == "__main__":
    main()
