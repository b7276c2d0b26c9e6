"""Measure what a Step and a kubectl write cost the server: `python -m scripts.measure_actions --baseline CHECKOUT`.

Each checkout runs `podium up` with `lab`. Chromium shows its board, and `kubectl get pods -w` is open. The two take
turns. A figure is the median CPU seconds of all server processes, less idle use, until the board asks for nothing more.
Exits with status 1 if a ratio to the baseline, a checkout of 0.4.0, is over its limit. Needs kubectl on PATH.
"""

import argparse
import os
import subprocess
import sys
import time
from collections import defaultdict
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from statistics import median

from playwright.sync_api import Browser, Page, sync_playwright

from scripts.measure_loop.client import Server, run_server
from scripts.team import find_program
from scripts.temporary import ROOT

_MAX_RATIOS = {"Step": 0.75, "Paused write": 0.75, "Live write": 0.9}
_WARM_UP, _STEPS = 1, 3
_QUIET_SECONDS, _PATIENCE_SECONDS = 1.2, 120
_IS_BUSY = "() => Boolean(document.querySelector('status-line[data-running], [aria-busy=true]'))"


class _Seat:
    """One user's board and terminal."""

    def __init__(self, server: Server, page: Page) -> None:
        self.server, self._page, self._replicas = server, page, 2
        self._open_requests, self._active_at = 0, 0.0
        page.on("request", lambda _: self._note_activity(1))
        page.on("requestfinished", lambda _: self._note_activity(-1))
        page.on("requestfailed", lambda _: self._note_activity(-1))
        page.on("websocket", lambda socket: socket.on("framereceived", lambda _: self._note_activity(0)))

    def _note_activity(self, opened_requests: int) -> None:
        self._open_requests += opened_requests
        self._active_at = time.monotonic()

    def start_kubectl(self, *arguments: str) -> "subprocess.Popen[bytes]":
        home = self.server.home
        env = {"PATH": os.environ["PATH"], "HOME": str(home), "KUBECONFIG": str(home / "kubeconfig")}
        return subprocess.Popen(["kubectl", *arguments], env=env, stdout=subprocess.DEVNULL)

    def write(self, *arguments: str) -> None:
        if self.start_kubectl(*arguments).wait():
            raise RuntimeError(f"kubectl {' '.join(arguments)} failed.")

    def scale_up(self, context: str) -> None:
        self._replicas += 2
        self.write(f"--context={context}", "scale", "deployment", "web", f"--replicas={self._replicas}")

    def step(self) -> None:
        self._page.keyboard.press("s")

    def wait_for_rest(self) -> None:
        began = self._active_at = time.monotonic()
        while self._open_requests or time.monotonic() - self._active_at < _QUIET_SECONDS:
            if time.monotonic() - began > _PATIENCE_SECONDS:
                raise TimeoutError("The board did not come to rest.")
            self._page.wait_for_timeout(100)
            if self._page.evaluate(_IS_BUSY):
                self._note_activity(0)

    def measure(self, action: Callable[["_Seat"], None]) -> float:
        before = self.server.read_cpu()
        action(self)
        self.wait_for_rest()
        return self.server.read_cpu() - before


_ROUND: list[tuple[str, Callable[[_Seat], None]]] = [
    ("Paused write", lambda seat: seat.scale_up("podium-bench-paused")),
    *[("Step", _Seat.step)] * _STEPS,
    ("Live write", lambda seat: seat.scale_up("podium-bench")),
]


@contextmanager
def _take_seat(checkout: Path, browser: Browser) -> Iterator[_Seat]:
    with run_server(checkout) as server, browser.new_context(viewport={"width": 1440, "height": 900}) as context:
        server.run_command("demo", "bench", "--lab")
        (server.home / "kubeconfig").write_text(server.run_command("kubeconfig", "bench"))
        cookies = server.http.cookies.items()
        context.add_cookies([{"name": name, "value": value, "url": server.site} for name, value in cookies])
        page = context.new_page()
        seat = _Seat(server, page)
        page.goto(f"{server.site}/c/bench/")
        seat.write("create", "deployment", "web", "--image=nginx", "--replicas=2")
        with seat.start_kubectl("get", "pods", "-w") as watch:
            try:
                seat.wait_for_rest()
                server.calibrate()
                yield seat
            finally:
                watch.terminate()


def measure_checkouts(checkouts: list[Path], rounds: int) -> list[dict[str, float]]:
    with sync_playwright() as playwright, ExitStack() as stack:
        browser = stack.enter_context(playwright.chromium.launch(executable_path=find_program("chromium")))
        seats = [stack.enter_context(_take_seat(checkout, browser)) for checkout in checkouts]
        costs: list[dict[str, list[float]]] = [defaultdict(list) for _ in seats]
        for number in range(_WARM_UP + rounds):
            for name, action in _ROUND:
                for seat, samples in zip(seats, costs, strict=True):
                    seconds = seat.measure(action)
                    if number >= _WARM_UP:
                        samples[name].append(seconds)
    return [{name: median(seconds) for name, seconds in samples.items()} for samples in costs]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--baseline", type=Path, required=True, help="a checkout of 0.4.0 to compare with")
    parser.add_argument("--rounds", type=int, default=9)
    options = parser.parse_args()
    old, new = measure_checkouts([options.baseline.resolve(), ROOT], options.rounds)
    for name, seconds in old.items():
        print(f"{name:14} {seconds:6.3f} {new[name]:6.3f} {new[name] / seconds:5.2f}×")
    return int(any(new[name] > _MAX_RATIOS[name] * seconds for name, seconds in old.items()))


if __name__ == "__main__":
    sys.exit(main())
