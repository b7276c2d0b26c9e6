"""Time a client's writes during a run that creates 100,000 pods: `python -m scripts.measure_busy_write`.

It annotates the Deployment as the pods pass each mark, and at the last one scales it down. Exits with status 1 if a
write is neither saved nor refused within ten seconds.
"""

import sqlite3
import sys
import time
from contextlib import closing
from functools import partial

from scripts.measure_kubectl import connect_client
from scripts.measure_loop.client import Board, Server, run_server, wait_until
from scripts.temporary import ROOT

_PODS, _MARKS, _MAX_SECONDS = 100_000, (5_000, 30_000, 60_000, 85_000), 10
_DEPLOYMENTS = "apis/apps/v1/namespaces/default/deployments"
_TEMPLATE = {"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [{"name": "web", "image": "web"}]}}
_SPEC = {"replicas": _PODS, "selector": {"matchLabels": {"app": "web"}}, "template": _TEMPLATE}


def _has_pods(server: Server, pods: int) -> bool:
    """Ask the database, so that the web process stays as far behind the run as it can be."""
    with closing(sqlite3.connect(next(server.home.glob("*.sqlite3")))) as database:
        return bool(database.execute("SELECT COUNT(*) >= ? FROM scheduler_pod", (pods,)).fetchone()[0])


def main() -> int:
    durations = []
    with run_server(ROOT) as server:
        http, root = connect_client(server, "lab")
        http.post(f"{root}/{_DEPLOYMENTS}", json={"metadata": {"name": "web"}, "spec": _SPEC}).raise_for_status()
        Board(server, "lab").send("run", speed=0, until="done")
        for mark in _MARKS:
            wait_until(partial(_has_pods, server, mark), 1)
            annotation = {"metadata": {"annotations": {"mark": str(mark)}}}
            patch = {"spec": {"replicas": 1}} if mark == _MARKS[-1] else annotation
            began, headers = time.monotonic(), {"Content-Type": "application/merge-patch+json"}
            status = http.patch(f"{root}/{_DEPLOYMENTS}/web", json=patch, headers=headers).status_code
            durations.append(time.monotonic() - began)
            print(f"At {mark:,} pods: {status} after {durations[-1]:.1f} s", flush=True)
    return int(max(durations) > _MAX_SECONDS)


if __name__ == "__main__":
    sys.exit(main())
