#!/usr/bin/env python
"""Compare the CPU of an edit's forecast with that of its run in another checkout: `measure_forecast.py BASELINE`.

In alternating rounds, each checkout imports the production test cluster, makes each edit and undoes it. The first edit
also pays for examining the snapshot. Exits with status 1 if a ratio of the medians is above 1.5.
"""

import argparse
import gc
import json
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path
from statistics import median

from temporary import ROOT, temporary_site

_DUMP = ROOT / "tests" / "data" / "production-cluster.json.gz"
_NODE, _WORKLOAD = "ip-10-0-3-48.ec2.internal", ("Deployment", "shop", "catalog")
_MAX_RATIO = 1.5


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("baseline", type=Path, help="the checkout to compare with")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--child", action="store_true", help=argparse.SUPPRESS)
    options = parser.parse_args()
    if options.child:
        with temporary_site(options.baseline):
            print(json.dumps(_measure_edits(forecasts=options.baseline == ROOT)))
        return
    rounds = [(_run_child(options.baseline.resolve()), _run_child(ROOT)) for _ in range(options.rounds)]
    ratios = []
    for name in rounds[0][0]:
        old, new = (median(seconds[name] for seconds in side) for side in zip(*rounds, strict=True))
        ratios.append(new / old)
        print(f"{name}: run {old:.2f} s, forecast {new:.2f} s. Ratio: {new / old:.2f}")
    if max(ratios) > _MAX_RATIO:
        sys.exit(f"A forecast takes more than {_MAX_RATIO} times the CPU of the baseline's run.")


def _run_child(checkout: Path) -> dict[str, float]:
    command = [sys.executable, str(Path(__file__).resolve()), str(checkout), "--child"]
    return dict(json.loads(subprocess.run(command, check=True, stdout=subprocess.PIPE, cwd=checkout).stdout))


def _measure_edits(*, forecasts: bool) -> dict[str, float]:
    from scheduler import services
    from scheduler.manifests.sources import Source
    from scheduler.models.edit import Edit
    from scheduler.services.edit_runs import settle_edit
    from scheduler.services.imports import cluster_import
    from scheduler.services.workloads import workloads_scale

    cluster = cluster_import("production", [Source(_DUMP.name, _DUMP)]).cluster
    if forecasts:
        from scheduler.services.draws import use_keyed_draws
        from scheduler.services.forecasts import get_forecast

        use_keyed_draws(cluster.pk, "")
    edits: dict[str, Callable[[], services.Committed]] = {
        "cordon": lambda: services.nodes_cordon(cluster.pk, [_NODE]),
        "scale to 12": lambda: workloads_scale(cluster.pk, [_WORKLOAD], 12),
        "scale to 200": lambda: workloads_scale(cluster.pk, [_WORKLOAD], 200),
        "drain": lambda: services.nodes_drain(cluster.pk, [_NODE], graceful=True),
        "delete a workload": lambda: services.object_delete(cluster.pk, *_WORKLOAD),
    }
    seconds = {}
    for name, make_edit in edits.items():
        edit = Edit.objects.get(last_seq=make_edit().last_seq)
        gc.collect()  # or a full collection, which takes as long as a small edit, falls on one of them
        began = time.process_time()
        if forecasts:
            get_forecast(cluster, [edit])
        else:
            settle_edit(cluster.pk, edit.last_seq)
        seconds[name] = time.process_time() - began
        services.cluster_reset(cluster.pk, edit.first_seq - 1)
    return seconds


if __name__ == "__main__":
    main()
