"""Check `podium watch` against a real control plane.

    python -m scripts.check_mirror BIN_DIR faults [--changes 5000]      the mirror equals a fresh list
    python -m scripts.check_mirror BIN_DIR agreement [--nodes 60] [--pods 600] [--most-allocated]
    python -m scripts.check_mirror BIN_DIR load [--nodes 1000] [--pods 10000]

BIN_DIR holds etcd, kubectl and the Kubernetes servers. `load` lets the scheduler bind a backlog of pods at its default
rate limit, then replaces each pod, and reports lag, memory and bytes stored. It needs Linux.
"""

import argparse
import json
import os
import random
import sys
import tempfile
import threading
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

import numpy as np

from scripts.support.processes import stop_on_sigterm
from scripts.support.temporary import temporary_site
from tests.cluster.control_plane import ControlPlane

BACKLOG = 300  # pending pods, so that the scheduler never waits for the script
MOST_ALLOCATED = {"name": "NodeResourcesFit", "args": {"scoringStrategy": {"type": "MostAllocated"}}}


def check_faults(plane: ControlPlane, options: argparse.Namespace) -> bool:
    from tests.cluster import mirror_check

    plane.start_controllers()
    plane.start_scheduler()
    problems, figures = mirror_check.check_faults(plane, os.environ, options.changes, rounds=3, seed=options.seed)
    print(*problems[:20], json.dumps({**figures, "problems": len(problems)}, indent=2), sep="\n")
    return not problems


def check_agreement(plane: ControlPlane, options: argparse.Namespace) -> bool:
    from tests.cluster import mirror_check

    plane.start_scheduler({"profiles": [{"pluginConfig": [MOST_ALLOCATED]}]} if options.most_allocated else None)
    nodes, pods = options.nodes or 60, options.pods or 600
    agreement, different = mirror_check.check_agreement(plane, os.environ, nodes, pods, seed=options.seed)
    print(*different[:10], agreement, agreement.suggest_preset(), sep="\n")
    return "preset MostAllocated" in agreement.suggest_preset() if options.most_allocated else agreement.rate == 1


class Load:
    """Times each binding twice: when an independent watch sees it, and when it can be read from the database."""

    def __init__(self, plane: ControlPlane, cluster_id: int, pid: int) -> None:
        self.plane, self.cluster_id, self.pid = plane, cluster_id, pid
        self.bound: dict[str, float] = {}
        self.stored: dict[str, float] = {}
        self.changes = 0
        self.stopping = threading.Event()

    def watch_pods(self) -> None:
        version = self.plane.request("GET", "/api/v1/pods?limit=1")["metadata"]["resourceVersion"]
        headers = {"Authorization": f"Bearer {self.plane.token}"}
        while not self.stopping.is_set():
            path = f"/api/v1/pods?watch=true&timeoutSeconds=5&resourceVersion={version}"
            for line in self.plane.http.request("GET", path, headers=headers, preload_content=False):
                pod = json.loads(line)["object"]
                version, self.changes = pod["metadata"]["resourceVersion"], self.changes + 1
                if pod["spec"].get("nodeName"):
                    self.bound.setdefault(pod["metadata"]["name"], time.time())

    def poll_database(self) -> None:
        from scheduler.models import Event

        seq, events = 0, Event.objects.filter(cluster=self.cluster_id, kind="CycleFinished", outcome="bound")
        while not self.stopping.wait(0.05):
            rows, now = list(events.filter(seq__gt=seq).order_by("seq").values_list("seq", "object_key")), time.time()
            self.stored.update({key.rpartition("/")[2]: now for _, key in rows})
            seq = rows[-1][0] if rows else seq

    def wait_for_bindings(self, number: int) -> None:
        while len(self.bound) < number:
            time.sleep(0.02)

    def measure(self, numbers: range, step: Callable[[int], None]) -> dict[str, Any]:
        """Call `step` for each pod, wait until its binding is stored, and return the figures of this phase."""
        began, cpu, size, changes, memory = time.time(), self.read_usage()[1], measure_database(), self.changes, []
        for number in numbers:
            step(number)
            if (number + 1) % (len(numbers) // 5) == 0:
                memory.append(self.read_usage()[0])
                print(f"{len(self.bound):,} pods bound, {len(self.stored):,} stored, {memory[-1]} MiB", flush=True)
        self.plane.wait_until(lambda: len(self.stored) == len(self.bound) == numbers.stop)
        bound, stored = (np.array([times[f"pod-{one}"] for one in numbers]) for times in (self.bound, self.stored))
        return {
            "bindings a second": round(len(numbers) / np.ptp(bound), 1),
            "lag in seconds": {f"p{one}": round(np.percentile(stored - bound, one), 2) for one in (50, 95, 100)},
            "watcher's share of a core": round((self.read_usage()[1] - cpu) / (time.time() - began), 2),
            "MiB": memory,
            "bytes per change": round((measure_database() - size) / (self.changes - changes)),
            "load average": round(os.getloadavg()[1], 1),
        }

    def read_usage(self) -> tuple[int, float]:
        """Return the watcher's resident MiB and CPU seconds."""
        fields = Path(f"/proc/{self.pid}/stat").read_text().split()
        return int(fields[23]) * os.sysconf("SC_PAGESIZE") >> 20, sum(map(int, fields[13:15])) / os.sysconf(
            "SC_CLK_TCK"
        )


def measure_database() -> int:
    from django.db import connection

    with connection.cursor() as cursor:
        cursor.execute("SELECT page_count * page_size FROM pragma_page_count(), pragma_page_size()")
        return int(cursor.fetchone()[0])


def check_load(plane: ControlPlane, options: argparse.Namespace) -> bool:
    from scheduler.selectors.mirrors import get_agreement
    from tests.cluster.mirror_check import NODES, PODS, Watch, build_node, build_pod, compare_with_list

    rng, nodes, pods = random.Random(options.seed), options.nodes or 1_000, options.pods or 10_000
    for number in range(nodes):
        plane.request("POST", NODES, build_node(rng, f"node-{number}"))
    with Watch(plane, "load", os.environ) as watch:
        load = Load(plane, watch.cluster.pk, watch.process.pid)
        threads = [threading.Thread(target=target, daemon=True) for target in (load.watch_pods, load.poll_database)]
        for thread in threads:
            thread.start()
        for number in range(pods):
            plane.request("POST", PODS, build_pod(rng, f"pod-{number}"))
        plane.start_scheduler(rate_limited=True)
        figures = {"binding": load.measure(range(pods), lambda number: load.wait_for_bindings(number + 1))}

        def replace_pod(number: int) -> None:
            load.wait_for_bindings(number - BACKLOG)
            plane.request("POST", PODS, build_pod(rng, f"pod-{number}"))
            plane.request("DELETE", f"{PODS}/pod-{number - pods}", {"gracePeriodSeconds": 0})

        figures["replacing"] = load.measure(range(pods, 2 * pods), replace_pod)
        load.stopping.set()
        for thread in threads:
            thread.join()
        watch.wait_until_current()
        problems = list(compare_with_list(plane, watch.cluster))
        figures["end"] = {
            "bytes per change, over the whole run": round(measure_database() / (load.changes + nodes)),
            "agreement": repr(get_agreement(watch.cluster)),
            "differences from a fresh list": len(problems),
        }
    print(json.dumps(figures, indent=2))
    return not problems


@stop_on_sigterm()
def main() -> int:
    checks = {"faults": check_faults, "agreement": check_agreement, "load": check_load}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("binaries", type=Path)
    parser.add_argument("check", choices=checks)
    parser.add_argument("--changes", type=int, default=5_000)
    parser.add_argument("--nodes", type=int)
    parser.add_argument("--pods", type=int)
    parser.add_argument("--most-allocated", action="store_true", help="give the real scheduler another profile")
    parser.add_argument("--seed", type=int, default=1)
    options = parser.parse_args()
    with (
        temporary_site(),
        tempfile.TemporaryDirectory() as directory,
        ControlPlane(options.binaries.absolute(), Path(directory)) as plane,
    ):
        plane.start_api_server()
        return 0 if checks[options.check](plane, options) else 1


if __name__ == "__main__":
    sys.exit(main())
