"""Measure the memory of watches of all pods: `python -m scripts.measure_watches [--baseline CHECKOUT]`.

Exits with status 1 if the allowed number, opened at once at 3,000 pods, takes the web process above 1 GiB, or if an
idle one at 2,000 pods takes more than 0.35 of the memory that it does in the baseline.
"""

import argparse
import sys
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from itertools import islice
from pathlib import Path

if not __package__:  # run by its path
    sys.path[0] = str(Path(__file__).resolve().parents[1])

from scripts.measure_loop.clusters import make_cluster
from scripts.support import ROOT
from scripts.support.processes import read_command_name
from scripts.support.server import Server, connect_client, run_server

_IDLE_WATCHES, _ALLOWED_WATCHES, _MAX_RATIO, _MAX_BYTES = 20, 100, 0.35, 1 << 30
_PODS_PER_NODE, _SETTLE_SECONDS = 20, 3


class _Watches(ExitStack):
    """Watches of all the pods of a new cluster, which end with the `with` block."""

    def __init__(self, server: Server, pods: int) -> None:
        super().__init__()
        server.run_command("import_cluster", "watched", file=list(make_cluster(pods // _PODS_PER_NODE)))
        self._http, root = connect_client(server, "watched")
        self._address = f"{root}/api/v1/pods"
        self._pods = len(self._http.get(self._address).json()["items"])
        self._lines: list[Iterator[bytes]] = []  # a reader that is dropped closes its connection
        self.web = next(process for process in server.up.children() if read_command_name(process.pid) == "web")

    def open(self) -> None:
        """Open one, and read its first list."""
        response = self.enter_context(self._http.get(f"{self._address}?watch=1", stream=True))
        response.raise_for_status()
        self._lines.append(lines := response.iter_lines(1 << 16))
        if sum(1 for _ in islice(lines, self._pods)) != self._pods:
            raise RuntimeError("A watch ended before its first list did.")

    def read_memory(self) -> int:
        time.sleep(_SETTLE_SECONDS)
        return int(self.web.memory_info().rss)


def _measure_idle(checkout: Path) -> float:
    with run_server(checkout) as server, _Watches(server, 2_000) as watches:
        watches.open()
        before = watches.read_memory()
        for _ in range(_IDLE_WATCHES):
            watches.open()
        return (watches.read_memory() - before) / _IDLE_WATCHES


def _measure_peak() -> int:
    with run_server(ROOT) as server, _Watches(server, 3_000) as watches, ThreadPoolExecutor(_ALLOWED_WATCHES) as pool:
        for opening in [pool.submit(watches.open) for _ in range(_ALLOWED_WATCHES)]:
            opening.result()
        status = Path(f"/proc/{watches.web.pid}/status").read_text()
        return int(status.partition("VmHWM:")[2].split()[0]) << 10


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--baseline", type=Path, help="a checkout to compare an idle watch with")
    baseline, idle, ratio = parser.parse_args().baseline, _measure_idle(ROOT), 0.0
    print(f"An idle watch at 2,000 pods: {idle / 1e6:.2f} MB", flush=True)
    if baseline:
        earlier = _measure_idle(baseline.resolve())
        ratio = idle / earlier
        print(f"Against the baseline's {earlier / 1e6:.2f} MB: {ratio:.2f}", flush=True)
    peak = _measure_peak()
    print(f"The web process with {_ALLOWED_WATCHES} watches at 3,000 pods: at most {peak / 1e6:.0f} MB")
    return int(ratio > _MAX_RATIO or peak > _MAX_BYTES)


if __name__ == "__main__":
    sys.exit(main())
