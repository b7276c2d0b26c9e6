#!/usr/bin/env python
"""Compare the time of a pod's page in a long queue with another checkout's: `scripts/measure_pod_page.py BASELINE`.

In alternating rounds, each checkout stores 100 nodes and 5,000 pending pods of ten sizes that all fit, and renders
the pages of pods from the 2,500th on. The figure is a page's CPU time. Exits with status 1 if the ratio of the medians
is above 2.
"""

import argparse
import json
import subprocess
import sys
import time
from pathlib import Path
from statistics import median
from typing import Any

from temporary import ROOT, temporary_site

NODES, PODS, PAGES = 100, 5_000, 15
MAX_RATIO = 2


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("baseline", type=Path, help="the checkout to compare with")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--child", action="store_true", help=argparse.SUPPRESS)
    options = parser.parse_args()
    if options.child:
        print(json.dumps(measure_pages(options.baseline)))
        return
    rounds = [[*run_child(options.baseline.resolve()), *run_child(ROOT)] for _ in range(options.rounds)]
    old, _, _, new, dry_run, later = (median(times) for times in zip(*rounds, strict=True))
    print(f"A pod's page: baseline {old:.0f} ms, this checkout {new:.0f} ms. Ratio: {new / old:.2f}")
    print(f"The dry run, loaded afterwards: {dry_run:.0f} ms. Pages after it: {later:.0f} ms")
    if new > MAX_RATIO * old:
        sys.exit(f"The page takes more than {MAX_RATIO} times as long as the baseline's.")


def run_child(checkout: Path) -> list[float]:
    command = [sys.executable, str(Path(__file__).resolve()), str(checkout), "--child"]
    return list(json.loads(subprocess.run(command, check=True, stdout=subprocess.PIPE, cwd=checkout).stdout))


def measure_pages(checkout: Path) -> list[float]:
    """Return the ms of a page before the dry run, of a page that waits for it, and of a page after it."""
    with temporary_site(checkout):
        from django.conf import settings
        from django.test import Client

        from scheduler.services import cluster_create

        settings.STORAGES["staticfiles"] = {"BACKEND": "django.contrib.staticfiles.storage.StaticFilesStorage"}
        settings.STATIC_ROOT.mkdir(parents=True, exist_ok=True)
        cluster_create("queue", build_manifests())
        client = Client(SERVER_NAME="localhost")

        def time_page(number: int, query: str = "") -> float:
            began = time.process_time()
            response = client.get(f"/c/queue/pods/default/pod-{number:04}/{query}")
            if response.status_code != 200:
                sys.exit(f"The page of pod {number} answered {response.status_code}.")
            return 1000 * (time.process_time() - began)

        time_page(0)  # loads the state and the templates
        before = median(time_page(PODS // 2 + number) for number in range(PAGES))
        dry_run = time_page(PODS // 2, "?wait=1")
        return [before, dry_run, median(time_page(PODS // 2 + PAGES + number) for number in range(PAGES))]


def build_manifests() -> list[dict[str, Any]]:
    room = {"allocatable": {"cpu": "64", "memory": "256Gi", "pods": "110"}}
    manifests: list[dict[str, Any]] = [
        {"apiVersion": "v1", "kind": "Node", "metadata": {"name": f"node-{number:03}"}, "status": room}
        for number in range(NODES)
    ]
    for number in range(PODS):
        requests = {"cpu": f"{100 + number % 10 * 50}m", "memory": "128Mi"}
        spec = {"containers": [{"name": "app", "image": "app", "resources": {"requests": requests}}]}
        manifests.append({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": f"pod-{number:04}"}, "spec": spec})
    return manifests


if __name__ == "__main__":
    main()
