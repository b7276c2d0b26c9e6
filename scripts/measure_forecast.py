#!/usr/bin/env python
"""Compare the CPU of forecasts and of Run with that in another checkout: `measure_forecast.py BASELINE`.

In alternating rounds, each checkout imports the production test cluster. It makes each edit, forecasts it, runs it and
undoes it. The first edit also pays for examining the snapshot. Exits with status 1 if all forecasts together, or all
runs, take more than 1.05 times the baseline's CPU.
"""

import argparse
import gc
import json
import subprocess
import sys
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path
from statistics import median

from temporary import ROOT, temporary_site

_DUMP = ROOT / "tests" / "data" / "production-cluster.json.gz"
_NODE, _WORKLOAD = "ip-10-0-3-48.ec2.internal", ("Deployment", "shop", "orders")  # it has no autoscaler
_MAX_RATIO = 1.05


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("baseline", type=Path, help="the checkout to compare with")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--child", action="store_true", help=argparse.SUPPRESS)
    options = parser.parse_args()
    if options.child:
        with temporary_site(options.baseline):
            print(json.dumps(_measure_edits()))
        return
    rounds = [(_run_child(options.baseline.resolve()), _run_child(ROOT)) for _ in range(options.rounds)]
    ratios = {}
    for name in rounds[0][0]:
        old, new = (median(seconds[name] for seconds in side) for side in zip(*rounds, strict=True))
        ratios[name] = median(ours[name] / theirs[name] for theirs, ours in rounds)
        print(f"{name}: {old:.2f} s in the baseline, {new:.2f} s here. Ratio: {ratios[name]:.2f}")
    if max(ratios["all forecasts"], ratios["all runs"]) > _MAX_RATIO:
        sys.exit(f"This checkout takes more than {_MAX_RATIO} times the baseline's CPU.")


def _run_child(checkout: Path) -> dict[str, float]:
    command = [sys.executable, str(Path(__file__).resolve()), str(checkout), "--child"]
    return dict(json.loads(subprocess.run(command, check=True, stdout=subprocess.PIPE, cwd=checkout).stdout))


def _measure_cpu(work: Callable[[], object]) -> float:
    gc.collect()  # or a full collection, which takes as long as a small edit, falls on one of them
    began = time.process_time()
    work()
    return time.process_time() - began


def _measure_edits() -> dict[str, float]:
    from scheduler import services
    from scheduler.manifests.sources import Source
    from scheduler.models.edit import Edit
    from scheduler.runner.run import Run
    from scheduler.services.draws import use_keyed_draws
    from scheduler.services.forecasts import get_forecast
    from scheduler.services.imports import cluster_import
    from scheduler.services.runs import run_to_end
    from scheduler.services.workloads import workloads_scale

    def finish_run() -> None:
        run_to_end(cluster.pk)
        run = Run(cluster.pk, "benchmark")
        while run.advance():
            pass

    cluster = cluster_import("production", [Source(_DUMP.name, _DUMP)]).cluster
    use_keyed_draws(cluster.pk, "")
    edits: dict[str, Callable[[], services.Committed]] = {
        "cordon": lambda: services.nodes_cordon(cluster.pk, [_NODE]),
        "scale to 12": lambda: workloads_scale(cluster.pk, [_WORKLOAD], 12),
        "scale to 200": lambda: workloads_scale(cluster.pk, [_WORKLOAD], 200),
        "drain": lambda: services.nodes_drain(cluster.pk, [_NODE], graceful=True),
        "delete a workload": lambda: services.object_delete(cluster.pk, *_WORKLOAD),
    }
    forecasts, runs = {}, {}
    for name, make_edit in edits.items():
        edit = Edit.objects.get(last_seq=make_edit().last_seq)
        forecasts[f"forecast: {name}"] = _measure_cpu(partial(get_forecast, cluster, [edit]))
        runs[f"Run: {name}"] = _measure_cpu(finish_run)
        services.cluster_reset(cluster.pk, edit.first_seq - 1)
    return forecasts | runs | {"all forecasts": sum(forecasts.values()), "all runs": sum(runs.values())}


if __name__ == "__main__":
    main()
