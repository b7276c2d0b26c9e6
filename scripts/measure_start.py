"""Measure `podium up` until it prints its link: `python -m scripts.measure_start [BASELINE]`.

A first start has an empty data directory, and a second start has that of the first. CPU is the sum of all processes.
The checkouts take turns, and the medians count. The clock needs idle cores.
"""

import argparse
import tempfile
import time
from collections import defaultdict
from contextlib import ExitStack
from pathlib import Path
from statistics import median

from scripts.support import ROOT
from scripts.support.checkouts import create_folder, prepare_checkout
from scripts.support.processes import stop_on_sigterm, wait_until
from scripts.support.server import start_server

_POLL_SECONDS = 0.01


def _measure_starts(checkout: Path, bytecode: Path) -> dict[str, float]:
    seconds = {}
    with tempfile.TemporaryDirectory(prefix="podium-up-") as home:
        for title in ("First start", "Second start"):
            began = time.monotonic()
            with start_server(checkout, home, {"PYTHONPYCACHEPREFIX": str(bytecode)}) as server:
                wait_until(server.has_printed_link, _POLL_SECONDS)
                seconds[f"{title}, clock"] = time.monotonic() - began
                server.processes = [server.up, *server.up.children(recursive=True)]
                ended = server.up.cpu_times()
                seconds[f"{title}, CPU"] = server.read_cpu() + ended.children_user + ended.children_system
    return seconds


@stop_on_sigterm()
def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("baseline", nargs="?", help="another checkout, or a git revision")
    parser.add_argument("--rounds", type=int, default=5)
    options = parser.parse_args()
    with ExitStack() as stack:
        checkouts = [ROOT, prepare_checkout(options.baseline, stack, parser)] if options.baseline else [ROOT]
        bytecode, figures = create_folder(stack), defaultdict[tuple[str, int], list[float]](list)
        for checkout in checkouts:
            titles = list(_measure_starts(checkout, bytecode))  # compiles the modules
        for _ in range(options.rounds):
            for index, checkout in enumerate(checkouts):
                for title, seconds in _measure_starts(checkout, bytecode).items():
                    figures[title, index].append(seconds)
    for title in titles:
        own, *others = (median(figures[title, index]) for index in range(len(checkouts)))
        print(f"{title:20}{own:8.2f} s", *(f"{other:8.2f} s{own / other:7.2f}" for other in others))


if __name__ == "__main__":
    main()
