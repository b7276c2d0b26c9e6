"""Compare the board's speed with another checkout's: `python -m scripts.measure_board BASELINE [NODES…]`.

Both serve the same busy clusters to one Chromium, and take turns. A figure is the median of wall-clock ms:

- Warm board: from the start of a repeated visit until the nodes are painted.
- Step: from the key until the last change to the board's main area is painted. Each round scales a Deployment
  by one, and steps through its reconcile and its cycle.
- Frame: the mean time between animation frames in a run of ten steps a second.
- Selection: from a click until the selection is painted, and until the dock has its buttons. It has no baseline.

Exits with status 1 if a figure exceeds 1.15 times the baseline's, or if a selection takes over 100 ms to show.
"""

import argparse
import shutil
import sys
from collections import defaultdict
from contextlib import ExitStack
from pathlib import Path
from statistics import median

from playwright.sync_api import Browser, sync_playwright

from scripts.busy_cluster import build_cluster
from scripts.measure_loop.client import Board, Server, run_server
from scripts.temporary import ROOT

_MAX_RATIO = 1.15
_MAX_SELECTION_MS = 100  # a slower answer no longer feels immediate
_ROUNDS = 11
_WARM_UP = 2  # rounds, which fill the caches and start the controllers
_RUNS = 3
_RUN_PODS = 25  # more than a run of two seconds schedules
_REQUESTED_PERCENT = 60  # of cpu, which leaves room for the new pods
_MAX_ROWS = 24
_MAX_CARDS = 48

_TOOLS = """
  window.painted = () => new Promise((done) => requestAnimationFrame(() => setTimeout(() => done(performance.now()))));
  window.appears = async (selector) => {
    while (!document.querySelector(selector)) await new Promise(requestAnimationFrame);
    return new Promise((done) => setTimeout(() => done(performance.now())));
  };
  window.rests = async () => {
    for (let calm = 0; calm < 6; calm += 1) {
      await new Promise((done) => setTimeout(done, 100));
      const busy = [...document.querySelectorAll('[aria-busy=true], [data-loading], [data-running]')];
      if (busy.some((part) => part.checkVisibility())) calm = 0;
    }
  };
"""
_STEP = """async () => {
  let last;
  const watch = new MutationObserver(() => (last = painted()));
  watch.observe(document.querySelector('.board-main'), { subtree: true, childList: true, characterData: true });
  const began = performance.now();
  document.body.dispatchEvent(new KeyboardEvent('keydown', { key: 's', bubbles: true }));
  while (!last) await rests();
  await rests();
  watch.disconnect();
  return [Boolean(document.querySelector('node-rows[data-cycle]')), (await last) - began];
}"""
_SELECT = """async (selector) => {
  const began = performance.now();
  document.querySelector(selector).click();
  const ends = await Promise.all([appears('.board [aria-selected=true]'), appears('selection-dock [data-edit]')]);
  return ends.map((end) => end - began);
}"""
_FRAMES = """async () => {
  const frame = () => new Promise(requestAnimationFrame);
  const began = await frame();
  let [now, frames] = [began, 0];
  for (; now - began < 2000; frames += 1) now = await frame();
  return (now - began) / frames;
}"""


def _locate_nodes(nodes: int) -> str:
    """Return a selector for the drawn nodes, in the picture or as 0.5.0 drew them."""
    if nodes <= _MAX_ROWS:
        return ".wall-node, .rows-node"
    return ".wall-node, .zone [data-node]" if nodes <= _MAX_CARDS else ".wall-node, cluster-overview td svg"


class _Side:
    """One checkout's board of one cluster."""

    def __init__(self, browser: Browser, server: Server, nodes: int) -> None:
        objects = build_cluster(nodes, _REQUESTED_PERCENT)
        server.run_command("import-cluster", f"busy-{nodes}", file={"kind": "List", "items": objects})
        deployments = (one for one in objects if one["kind"] == "Deployment")
        self._deployment = next(one for one in deployments if "affinity" not in one["spec"]["template"]["spec"])
        self._board = Board(server, f"busy-{nodes}")
        self.samples = defaultdict[str, list[float]](list)
        self.page = browser.new_page(viewport={"width": 1440, "height": 900})
        self.page.context.add_cookies(
            [{"name": name, "value": value, "url": server.site} for name, value in server.http.cookies.items()]
        )
        self.page.add_init_script(f"{_TOOLS} window.drawn = appears({_locate_nodes(nodes)!r});")

    def measure_load(self) -> None:
        self.page.goto(self._board.server.site + self._board.base)
        self.samples["Warm board"].append(self.page.evaluate("drawn"))
        self.page.evaluate("rests()")

    def measure_selection(self, place: int) -> None:
        shown, filled = self.page.evaluate(_SELECT, f".workload-index li:nth-child({place + 1})")
        self.samples["Selection shown"].append(shown)
        self.samples["Dock filled"].append(filled)
        self.page.evaluate("rests()")
        self.page.keyboard.press("Escape")
        self.page.evaluate("rests()")

    def measure_steps(self) -> None:
        self._scale_up(1)
        is_cycle = False
        while not is_cycle:
            is_cycle, milliseconds = self.page.evaluate(_STEP)
            self.samples["Step to a cycle" if is_cycle else "Other step"].append(milliseconds)

    def measure_frames(self) -> None:
        self._scale_up(_RUN_PODS)
        self._board.send("run", until="done", steps_per_second=10)
        self.samples["Frame in a run"].append(self.page.evaluate(_FRAMES))
        self._board.send("pause")
        self.page.evaluate("rests()")

    def _scale_up(self, more: int) -> None:
        metadata, spec = self._deployment["metadata"], self._deployment["spec"]
        spec["replicas"] += more
        path = f"{self._board.base}workloads/Deployment/{metadata['namespace']}/{metadata['name']}/scale/"
        self._board.post(path, data={"replicas": spec["replicas"]})
        self.page.evaluate("rests()")


def _play(ours: _Side, baseline: _Side) -> None:
    for _ in range(_WARM_UP + _ROUNDS):
        ours.measure_load()
        baseline.measure_load()
    for place in range(_WARM_UP + _ROUNDS):
        ours.measure_selection(place % 5)  # the smallest cluster has few workloads
    for _ in range(_WARM_UP + _ROUNDS):
        ours.measure_steps()
        baseline.measure_steps()
    for _ in range(_RUNS):
        ours.measure_frames()
        baseline.measure_frames()


def _report(ours: _Side, baseline: _Side) -> int:
    """Print the figures, and return how many miss their limit."""
    missed = 0
    for name, samples in ours.samples.items():
        figure = median(samples[-_ROUNDS:])
        line = f"  {name:16}{figure:7.1f}"
        is_missed = name == "Selection shown" and figure > _MAX_SELECTION_MS
        if name in baseline.samples:
            earlier = median(baseline.samples[name][-_ROUNDS:])
            line += f"{earlier:9.1f}{figure / earlier:7.2f}"
            is_missed = figure > _MAX_RATIO * earlier
        print(f"{line}  MISSED" if is_missed else line, flush=True)
        missed += is_missed
    return missed


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("baseline", type=Path)
    parser.add_argument("nodes", nargs="*", type=int, default=[8, 30, 1_000])
    options = parser.parse_args()
    missed = 0
    with ExitStack() as stack:
        servers = [stack.enter_context(run_server(root)) for root in (ROOT, options.baseline.resolve())]
        executable = shutil.which("chromium-headless-shell") or shutil.which("chromium")
        browser = stack.enter_context(sync_playwright()).chromium.launch(executable_path=executable)
        for nodes in options.nodes:
            sides = [_Side(browser, server, nodes) for server in servers]
            _play(*sides)
            print(f"{f'{nodes:,} nodes':18}     ms baseline  ratio")
            missed += _report(*sides)
            for side in sides:
                side.page.close()
    return int(missed > 0)


if __name__ == "__main__":
    sys.exit(main())
