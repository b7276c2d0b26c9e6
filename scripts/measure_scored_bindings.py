"""Measure what scores add to a Binding at 200 nodes: `python -m scripts.measure_scored_bindings [--baseline CHECKOUT]`.

It prints the CPU of all Podium's processes for each Binding, with a board that shows every cycle, as the median of
alternating rounds. Exits with status 1 if scores cost more than 1.5 times a plain Binding, or that more than 1.05 times
the baseline's.
"""

import argparse
import json
import random
import sys
from contextlib import ExitStack
from itertools import count
from pathlib import Path
from statistics import median

from scheduler.engine.objects.result_annotations import FINAL_SCORES
from scripts.measure_own_scheduler import build_deployment, build_node
from scripts.support import ROOT
from scripts.support.client import Board
from scripts.support.processes import wait_until
from scripts.support.server import Server, connect_client, run_server

_NODES, _ROUNDS, _BINDINGS = 200, 20, 10
_MAX_SCORED, _MAX_PLAIN = 1.5, 1.05
_PLUGINS = (
    "TaintToleration", "NodeAffinity", "NodeResourcesFit", "VolumeBinding", "PodTopologySpread", "InterPodAffinity",
    "NodeResourcesBalancedAllocation", "ImageLocality",
)  # fmt: skip


class _Scheduler:
    """Binds new pods to a cluster's nodes in turn."""

    def __init__(self, server: Server, stack: ExitStack, *, reports_scores: bool) -> None:
        nodes = list(map(build_node, range(_NODES)))
        server.run_command("import_cluster", "scored", "--controllers", file=nodes)
        self.board, self._reports_scores = Board(server, "scored"), reports_scores
        self._tab = stack.enter_context(self.board.open_tab())
        self._http, paused = connect_client(server, "scored")
        self._pods = f"{paused.removesuffix('paused')}scheduler/api/v1/namespaces/default/pods"
        self._nodes, self._numbers = [node["metadata"]["name"] for node in nodes], count()

    def measure_round(self) -> float:
        numbers = [next(self._numbers) for _ in range(_BINDINGS)]
        spec = build_deployment(0, 0)["spec"]["template"]["spec"]
        for number in numbers:
            self._post(self._pods, {"metadata": {"name": f"pod-{number}"}, "spec": spec})
        before = self.board.server.read_cpu()
        for number in numbers:
            metadata = {"name": f"pod-{number}", "annotations": self._build_annotations(number)}
            target = {"name": self._nodes[number % _NODES]}
            self._post(f"{self._pods}/pod-{number}/binding", {"metadata": metadata, "target": target})
        return (self.board.server.read_cpu() - before) / _BINDINGS

    def _build_annotations(self, seed: int) -> dict[str, str]:
        draw = random.Random(seed)
        scores = {node: {plugin: str(draw.randrange(101)) for plugin in _PLUGINS} for node in self._nodes}
        return {FINAL_SCORES: json.dumps(scores)} if self._reports_scores else {}

    def _post(self, url: str, body: object) -> None:
        seq = self._tab.cluster["seq"]
        self._http.post(url, json=body).raise_for_status()
        wait_until(lambda: self._tab.is_settled(seq + 1), 0.01)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--baseline", type=Path, help="a checkout of 0.6.0 or later, to compare plain Bindings with")
    baseline = parser.parse_args().baseline
    checkouts = {"scored": ROOT, "plain": ROOT} | ({"baseline": baseline.resolve()} if baseline else {})
    with ExitStack() as stack:
        schedulers = {}
        for name, checkout in checkouts.items():
            server = stack.enter_context(run_server(checkout))
            schedulers[name] = _Scheduler(server, stack, reports_scores=name == "scored")
            server.calibrate()
        rounds = [{name: scheduler.measure_round() for name, scheduler in schedulers.items()} for _ in range(_ROUNDS)]
    for name in checkouts:
        print(f"{name}: {median(seconds[name] for seconds in rounds):.3f} CPU s")
    scored = median(seconds["scored"] / seconds["plain"] for seconds in rounds)
    plain = median(seconds["plain"] / seconds["baseline"] for seconds in rounds) if baseline else 0
    print(f"scored ÷ plain: {scored:.2f}" + (f"; plain ÷ baseline: {plain:.2f}" if baseline else ""))
    return int(scored > _MAX_SCORED or plain > _MAX_PLAIN)


if __name__ == "__main__":
    sys.exit(main())
