#!/usr/bin/env python
"""Measure the time from Step to a painted heatmap, and the board's first paint: `scripts/measure_screen.py [NODES…]`.

Uses Chromium and `manage.py up` in a temporary directory (SQLite, embedded broker, workers, uvicorn). Every node is
scored (percentageOfNodesToScore 100), with the map tasks of a step and one reduce task per plugin.

Three times are reported for each step. Painted: the heatmap is in the document, and two animation frames have begun
since. Shown: the browser reports that it reached the screen (Element Timing). Whole board: the queues, nodes and
timeline are painted too. Exits with status 1 if the first time misses its target.

It also reports the longest task of a first visit to a page with a chart, with the whole of plotly.js and as served.
"""

import os
import signal
import subprocess
import sys
import tempfile
from collections.abc import Sequence
from pathlib import Path
from statistics import median, quantiles
from typing import Any

import plotly
from measure_run import chromium, free_port, wait_for

ROOT = Path(__file__).resolve().parents[1]
STEPS, WARM_UP, LOADS = 30, 3, 10
PASSWORD = "only-to-measure-1"
TARGETS = {1_000: 150, 5_000: 300}

STEP = """async () => {
  const find = (one) => document.querySelector(one);
  const [plot, head, lane] = ['.matrix-plot', 'cycle-head', '[data-lane=active]'].map(find);
  const image = () => plot.querySelector('.heatmaplayer image')?.getAttribute('href');
  const title = () => head.querySelector('h2')?.textContent;
  const next = () => lane.querySelector('[data-key]').dataset.key;
  const changed = (...readings) => new Promise((done, fail) => {
    const before = readings.map((read) => read());
    const watch = new MutationObserver(() => {
      if (readings.every((read, at) => read() && read() !== before[at])) done(watch.disconnect());
    });
    watch.observe(document.body, { subtree: true, childList: true, characterData: true, attributeFilter: ['href'] });
    setTimeout(() => fail(new Error('nothing new within ten seconds')), 10000);
  });
  const frame = () => new Promise(requestAnimationFrame);
  const painted = () => frame().then(frame).then(() => performance.now());
  const shown = () => new Promise((done) => {
    const dot = document.createElement('p');
    dot.setAttribute('elementtiming', 'step');
    dot.style.position = 'absolute';
    dot.append('.');
    head.append(dot);
    new PerformanceObserver((told, watch) => {
      watch.disconnect();
      dot.remove();
      done(told.getEntries()[0].renderTime);
    }).observe({ type: 'element' });
  });
  const drawn = changed(title, image);
  const ends = [drawn.then(painted), drawn.then(shown), changed(title, image, next).then(painted)];
  const began = performance.now();
  document.querySelector('run-controls [data-command=step]').click();
  return (await Promise.all(ends)).map((end) => end - began);
}"""

# Useful: cards in the queues and nodes in the cluster pane.
USEFUL = """
  (function look() {
    const ready = document.querySelector('.pod-card[data-key]') && document.querySelector('node-grid a');
    if (!ready) return requestAnimationFrame(look);
    requestAnimationFrame(() => requestAnimationFrame(() => { window.usefulAt = performance.now(); }));
  })();
"""

WAIT = """() => new Promise((done) => {
  const look = () => (window.usefulAt ? done(window.usefulAt) : setTimeout(look, 10));
  look();
})"""

LONG_TASKS = """
  window.longest = 0;
  new PerformanceObserver((tasks) => {
    longest = Math.max(longest, ...tasks.getEntries().map((task) => task.duration));
  }).observe({ type: 'longtask', buffered: true });
"""
WHOLE_PLOTLY = Path(plotly.__file__).parent / "package_data" / "plotly.min.js"
FIRST_VISITS = {"workload": "/c/autoscaled/workloads/Deployment/batch/render/", "board": "/c/measure-{nodes}/"}


def main(sizes: list[int]) -> None:
    with tempfile.TemporaryDirectory(prefix="podium-measure-") as home:
        port = free_port()
        address = f"http://127.0.0.1:{port}"
        os.environ |= {"PODIUM_HOME": home, "PORT": str(port), "PODIUM_ADMIN_PASSWORD": PASSWORD}
        os.environ |= {"DJANGO_SETTINGS_MODULE": "config.settings", "SECRET_KEY": "measure"}
        for name in ("REDIS_URL", "DATABASE_URL", "HOST"):
            os.environ.pop(name, None)
            os.environ.pop(f"PODIUM_{name}", None)
        log = (Path(home) / "up.log").open("w")
        podium = subprocess.Popen([sys.executable, "manage.py", "up"], cwd=ROOT, stdout=log, stderr=log)
        try:
            wait_for(address + "/healthz")
            for nodes in sizes:
                make_cluster(nodes)
            in_browser(address, sizes)
        finally:
            podium.send_signal(signal.SIGINT)
            podium.wait(30)
            log.close()


def make_cluster(nodes: int) -> None:
    sys.path.insert(0, str(ROOT))
    import django

    django.setup()
    from scheduler.services import cluster_create

    configuration = {
        "apiVersion": "kubescheduler.config.k8s.io/v1",
        "kind": "KubeSchedulerConfiguration",
        "percentageOfNodesToScore": 100,
    }
    manifests = [node_manifest(i) for i in range(nodes)]
    manifests += [pod_manifest(f"run-{i}", i, node=f"node-{i % nodes:05d}") for i in range(nodes * 5)]
    manifests += [pod_manifest(f"web-{i}", i) for i in range(STEPS + WARM_UP + 50)]
    cluster_create(f"measure-{nodes}", manifests, configuration=configuration)


def node_manifest(i: int) -> dict[str, Any]:
    labels = {"topology.kubernetes.io/zone": f"zone-{i % 5}", "kubernetes.io/hostname": f"node-{i:05d}"}
    allocatable = {"cpu": str(8 + i % 3 * 4), "memory": f"{32 + i % 2 * 32}Gi", "pods": "110"}
    metadata = {"name": f"node-{i:05d}", "labels": labels}
    return {"apiVersion": "v1", "kind": "Node", "metadata": metadata, "status": {"allocatable": allocatable}}


def pod_manifest(name: str, i: int, node: str = "") -> dict[str, Any]:
    requests = {"cpu": f"{100 + i % 7 * 50}m", "memory": f"{128 + i % 5 * 128}Mi"}
    spec: dict[str, Any] = {"containers": [{"name": "main", "image": "img:1", "resources": {"requests": requests}}]}
    if node:
        spec["nodeName"] = node
    metadata = {"name": name, "namespace": "default", "labels": {"app": f"app-{i % 20}"}}
    return {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec}


def in_browser(address: str, sizes: list[int]) -> None:
    from playwright.sync_api import sync_playwright

    with sync_playwright() as playwright:
        browser = chromium(playwright)
        print("ms      painted    shown      whole board  first useful paint")
        print("nodes   p50  p95   p50  p95   p50  p95     cold  p50")
        missed = []
        for nodes in sizes:
            loads = first_paints(browser, f"{address}/c/measure-{nodes}/")
            steps = list(zip(*step_times(browser, address, nodes), strict=True))
            told = "  ".join(f"{percentile(times, 50):4.0f} {percentile(times, 95):4.0f}" for times in steps)
            print(f"{nodes:5}  {told}     {loads[0]:4.0f} {percentile(loads[1:], 50):4.0f}")
            if nodes in TARGETS and percentile(steps[0], 95) > TARGETS[nodes]:
                missed.append(f"At {nodes} nodes p95 is above {TARGETS[nodes]} ms.")
        browser.close()
        print("longest task of a first visit, ms: whole plotly.js, as served")
        for name, path in FIRST_VISITS.items():
            url = address + path.format(nodes=sizes[0])
            rounds = [[measure_longest_task(playwright, url, is_whole) for is_whole in (True, False)] for _ in range(5)]
            print(f"{name:9}", *(f"{median(times):5.0f}" for times in zip(*rounds, strict=True)))
    if missed:
        sys.exit(" ".join(missed))


def measure_longest_task(playwright: Any, address: str, is_whole: bool) -> float:
    """Open a page in a new browser, and return the ms of its longest task until Plotly has drawn."""
    browser = chromium(playwright)
    page = browser.new_page(viewport={"width": 1440, "height": 900})
    page.add_init_script(LONG_TASKS)
    if is_whole:
        page.route("**/plotly.min*", lambda route: route.fulfill(path=WHOLE_PLOTLY))
    page.goto(address)
    page.wait_for_selector(".js-plotly-plot .main-svg")
    page.wait_for_timeout(500)
    longest: float = page.evaluate("longest")
    browser.close()
    return longest


def first_paints(browser: Any, address: str) -> list[float]:
    """Load a page repeatedly, first with an empty cache, and return the ms until each load's first useful paint."""
    context = browser.new_context(viewport={"width": 1440, "height": 900})
    times = []
    for _ in range(LOADS + 1):
        page = context.new_page()
        page.add_init_script(USEFUL)
        page.goto(address)
        times.append(page.evaluate(WAIT))
        page.close()
    context.close()
    return times


def step_times(browser: Any, address: str, nodes: int) -> list[list[float]]:
    page = browser.new_context(viewport={"width": 1440, "height": 900}).new_page()
    page.goto(f"{address}/login/?next=/c/measure-{nodes}/")
    page.fill("[name=username]", "admin")
    page.fill("[name=password]", PASSWORD)
    page.locator("form").get_by_role("button", name="Log in").click()
    page.wait_for_selector("connection-chip [data-state=live]")
    times = []
    for _ in range(STEPS + WARM_UP):
        times.append(page.evaluate(STEP))
        page.wait_for_timeout(400)
    executor = page.evaluate(
        f"fetch('/c/measure-{nodes}/state.json').then(r => r.json()).then(s => s.cluster.executor)"
    )
    assert executor == "celery", f"map and reduce ran {executor}"
    page.context.close()
    return times[WARM_UP:]


def percentile(times: Sequence[float], share: int) -> float:
    return quantiles(times, n=100, method="inclusive")[share - 1]


if __name__ == "__main__":
    main([int(argument) for argument in sys.argv[1:]] or [1_000, 5_000])
