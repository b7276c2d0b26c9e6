"""Compare the CPU of Workloads, Problems and a forecast with that in another checkout.

    python scripts/measure_counts.py BASELINE [--nodes 1000] [--rounds 5]

In alternating rounds, each checkout creates a generated cluster, opens the two pages, loses five nodes, forecasts
that, and opens the pages again. Exits with status 1 if one of the three takes over 1.1 times the baseline's CPU.
"""

import argparse
import gc
import json
import subprocess
import sys
import time
from collections import defaultdict
from collections.abc import Callable
from pathlib import Path
from statistics import median

from temporary import ROOT, temporary_site

_MAX_RATIO = 1.1
_LOST = {"status": {"conditions": [{"type": "Ready", "status": "Unknown"}]}}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("baseline", type=Path, help="the checkout to compare with")
    parser.add_argument("--nodes", type=int, default=1000)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--child", action="store_true", help=argparse.SUPPRESS)
    options = parser.parse_args()
    if options.child:
        with temporary_site(options.baseline):
            print(json.dumps(_measure_pages(options.nodes)))
        return
    checkouts = options.baseline.resolve(), ROOT
    rounds = [[_run_child(checkout, options.nodes) for checkout in checkouts] for _ in range(options.rounds)]
    ratios = []
    for name in rounds[0][0]:
        old, new = (median(seconds[name] for seconds in side) for side in zip(*rounds, strict=True))
        ratios.append(median(ours[name] / theirs[name] for theirs, ours in rounds))
        print(f"{name}: {old:.2f} s in the baseline, {new:.2f} s here. Ratio: {ratios[-1]:.2f}")
    if max(ratios) > _MAX_RATIO:
        sys.exit(f"This checkout takes more than {_MAX_RATIO} times the baseline's CPU.")


def _run_child(checkout: Path, nodes: int) -> dict[str, float]:
    command = [sys.executable, str(Path(__file__).resolve()), str(checkout), "--child", f"--nodes={nodes}"]
    return dict(json.loads(subprocess.run(command, check=True, stdout=subprocess.PIPE, cwd=checkout).stdout))


def _measure_pages(nodes: int) -> dict[str, float]:
    from django.conf import settings
    from django.contrib.auth.models import User
    from django.test import Client

    from scheduler import services
    from scheduler.engine.objects import merge_patch
    from scheduler.engine.settings import Settings
    from scheduler.services import forecasts
    from scripts.measure_loop.clusters import make_cluster

    settings.STORAGES["staticfiles"] = {"BACKEND": "django.contrib.staticfiles.storage.StaticFilesStorage"}
    client = Client(SERVER_NAME="localhost")
    client.force_login(User.objects.create_superuser("admin"))
    cluster = services.cluster_create("large", list(make_cluster(nodes)), settings=Settings(grace_periods=True))
    seconds: defaultdict[str, float] = defaultdict(float)

    def measure(name: str, action: Callable[[], object]) -> None:
        gc.collect()
        start = time.process_time()
        action()
        seconds[name] += time.process_time() - start

    def open_page(page: str) -> None:
        if (status := client.get(f"/c/large/{page}/").status_code) != 200:
            sys.exit(f"The page {page} answered {status}.")

    def open_pages() -> None:
        measure("Workloads", lambda: open_page("workloads"))
        measure("Problems", lambda: open_page("problems"))

    open_page("nodes")  # loads the state and the templates
    open_pages()
    lost = [("Node", "", f"node-{number:04}") for number in range(10, 15)]
    services.objects_change(cluster.pk, lost, lambda manifest: merge_patch(manifest, _LOST))
    cluster.refresh_from_db()
    measure("Forecast", lambda: forecasts.get_forecast(cluster, list(cluster.edits.all())))
    open_pages()
    return dict(seconds)


if __name__ == "__main__":
    main()
