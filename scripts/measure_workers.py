"""Compare the CPU of all server processes with another checkout's: `python -m scripts.measure_workers BASELINE`.

Both run `podium up` with the same busy clusters, and take turns. A figure is the median of CPU ms, less idle use:

- Step: one cycle on the workers, with the board's websocket and the requests that follow a step.
- Import: `podium import-cluster` of 100 nodes.
- Run: 500 pods at full speed on those nodes.

Exits with status 1 if a ratio exceeds its limit.
"""

import argparse
import resource
import sys
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path
from statistics import median
from typing import TypeVar

from scripts.busy_cluster import build_cluster
from scripts.measure_loop.client import Board, Server, run_server
from scripts.measure_loop.clusters import make_pod
from scripts.temporary import ROOT

_Side = TypeVar("_Side")
_STEP_LIMIT, _BULK_LIMIT = 1.3, 1.1
_STEP_ROUNDS, _BULK_ROUNDS = 16, 6  # the first of each only fills caches
_REQUESTED_PERCENT = 30  # of cpu, so that the new pods fit on the nodes


def _import_cluster(server: Server, name: str, nodes: int, pending: int) -> float:
    """Return the command's CPU seconds."""
    objects = [*build_cluster(nodes, _REQUESTED_PERCENT), *(make_pod(f"new-{number}") for number in range(pending))]
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    server.run_command("import-cluster", name, file={"kind": "List", "items": objects})
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime


def _measure_step(board: Board, turn: int) -> float:
    before = board.server.read_cpu()
    board.change("step")
    if board.seen["executor"] != "celery":
        raise RuntimeError("The step did not use the workers.")
    return board.server.read_cpu() - before


def _measure_import(server: Server, turn: int) -> float:
    return _import_cluster(server, f"run-{turn}", nodes=100, pending=500)


def _measure_run(server: Server, turn: int) -> float:
    board = Board(server, f"run-{turn}")
    with board.listen():
        before = server.read_cpu()
        board.run()
        return server.read_cpu() - before


def _compare(title: str, measure: Callable[[_Side, int], float], sides: list[_Side], rounds: int) -> float:
    """Print a row, and return the median of the rounds' ratios."""
    _, *pairs = ([measure(side, turn) for side in sides] for turn in range(rounds))
    ours, theirs = (1000 * median(samples) for samples in zip(*pairs, strict=True))
    ratio = median(new / old for new, old in pairs)
    print(f"{title:18} {ours:7.0f} {theirs:9.0f} {ratio:6.2f}", flush=True)
    return ratio


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("baseline", type=Path)
    baseline = parser.parse_args().baseline.resolve()
    missed = False
    with ExitStack() as stack:
        servers = [stack.enter_context(run_server(root)) for root in (ROOT, baseline)]
        print(f"{'':18}  CPU ms  baseline  ratio")
        missed |= _compare("Import", _measure_import, servers, _BULK_ROUNDS) > _BULK_LIMIT
        for server in servers:
            server.calibrate()
        missed |= _compare("Run", _measure_run, servers, _BULK_ROUNDS) > _BULK_LIMIT
        for nodes in (8, 100):
            boards = [Board(server, f"step-{nodes}") for server in servers]
            for board in boards:
                _import_cluster(board.server, board.name, nodes, pending=_STEP_ROUNDS)
            with boards[0].listen(), boards[1].listen():
                missed |= _compare(f"Step, {nodes} nodes", _measure_step, boards, _STEP_ROUNDS) > _STEP_LIMIT
    return int(missed)


if __name__ == "__main__":
    sys.exit(main())
