#!/usr/bin/env python
"""Take backups while another process runs a cluster, restore each one, and compare it with the original.

    .venv/bin/python scripts/check_backup.py
    source scripts/postgres.sh && start_postgres && .venv/bin/python scripts/check_backup.py --postgres

A restored cluster must have the original's events and objects up to its last event, and tables that match its log.
Run to the end, it must place every pod where the original did. With --postgres, the commands of
docs/operate/deploy.md are used on new databases of the server in TEST_POSTGRES_URL.
"""

import argparse
import hashlib
import json
import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path

if not __package__:  # run by its path
    sys.path[0] = str(Path(__file__).resolve().parents[1])

from scripts.support import ROOT
from scripts.support.processes import stop_on_sigterm

PODIUM = [sys.executable, str(ROOT / "manage.py")]
CLUSTER = "busy"
READ_STATE = f"""
import json
from scheduler.models import Cluster
cluster = Cluster.objects.get(name="{CLUSTER}")
events = cluster.events.order_by("seq").values_list("seq", "at_us", "kind", "payload")
print(json.dumps([list(events), dict(cluster.pod_set.values_list("name", "node_name"))]))
"""
WAIT_FOR_RUN = """
import time
from scheduler.models import Cluster
for _ in range(600):
    if Cluster.objects.get().cycle >= 100:
        break
    time.sleep(0.1)
"""


class Installation:
    def __init__(self, home: Path, postgres: bool) -> None:
        self.environment = {name: value for name, value in os.environ.items() if not name.endswith("_URL")}
        self.environment["PODIUM_HOME"], self.url = str(home), ""
        if postgres:
            server, name = os.environ["TEST_POSTGRES_URL"], f"backup_{os.getpid()}_{home.name}"
            subprocess.run(["createdb", "--maintenance-db", server, name], check=True)
            self.url = self.environment["DATABASE_URL"] = server.replace("/postgres?", f"/{name}?")

    def run(self, *arguments: object) -> bytes:
        return subprocess.check_output([*PODIUM, *map(str, arguments)], env=self.environment)

    def back_up(self, file: Path) -> None:
        if self.url:
            subprocess.run(["pg_dump", "--format=custom", "--file", file, self.url], check=True)
        else:
            self.run("backup", file)

    def restore(self, file: Path) -> None:
        if self.url:
            subprocess.run(["pg_restore", "--single-transaction", "--no-owner", "--dbname", self.url, file], check=True)
        else:
            self.run("restore", file)

    def read_state(self) -> tuple[list[object], dict[str, str]]:
        """Return the events, and the node of each pod."""
        events, nodes = json.loads(self.run("shell", "--no-imports", "--command", READ_STATE))
        return events, nodes

    def hash_objects(self, *options: object) -> str:
        objects = json.loads(self.run("export_cluster", CLUSTER, "-o", "json", *options))["items"]
        return hashlib.sha256("".join(sorted(map(json.dumps, objects))).encode()).hexdigest()


def write_cluster(file: Path, nodes: int, pods: int) -> None:
    status = {"allocatable": {"cpu": "64", "memory": "256Gi", "pods": "110"}}
    spec = {"containers": [{"name": "main", "image": "main", "resources": {"requests": {"cpu": "100m"}}}]}
    items = [{"kind": "Node", "metadata": {"name": f"node-{one}"}, "status": status} for one in range(nodes)]
    items += [{"kind": "Pod", "metadata": {"name": f"pod-{one}"}, "spec": spec} for one in range(pods)]
    file.write_text(json.dumps({"kind": "List", "items": [{"apiVersion": "v1", **one} for one in items]}))


def take_backups(original: Installation, directory: Path, count: int) -> list[Path]:
    files = [directory / f"backup{number}" for number in range(count)]
    with subprocess.Popen([*PODIUM, "run", CLUSTER, "--until", "idle"], env=original.environment) as run:
        original.run("shell", "--no-imports", "--command", WAIT_FOR_RUN)
        for file in files:
            started = time.monotonic()
            original.back_up(file)
            print(f"{file.name}: {file.stat().st_size / 1e6:.1f} MB in {time.monotonic() - started:.1f} s", flush=True)
    assert run.returncode == 0, "the run failed"
    return files


@stop_on_sigterm()
def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--postgres", action="store_true")
    parser.add_argument("--pods", type=int, default=10_000)
    parser.add_argument("--backups", type=int, default=3)
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="podium-backup-") as name:
        directory = Path(name)
        original = Installation(directory / "original", options.postgres)
        write_cluster(directory / "cluster.json", options.pods // 50 + 1, options.pods)
        original.run("import_cluster", CLUSTER, "-f", directory / "cluster.json")
        files = take_backups(original, directory, options.backups)
        events, placement = original.read_state()
        during_run = 0
        for file in files:
            restored = Installation(directory / f"{file.name}_home", options.postgres)
            restored.restore(file)
            own_events, own_placement = restored.read_state()
            assert own_events == events[: len(own_events)], "the events differ"
            assert restored.hash_objects() == original.hash_objects("--at", len(own_events)), "the objects differ"
            restored.run("rebuild", CLUSTER, "--check")
            restored.run("run", CLUSTER, "--until", "idle")
            assert restored.read_state()[1] == placement, "the continued run ends differently"
            bound = sum(map(bool, own_placement.values()))
            during_run += 0 < bound < options.pods
            print(f"{file.name}: equal at event {len(own_events):,} of {len(events):,}, with {bound:,} pods bound")
        assert during_run, "no backup was taken during the run; raise --pods"
        print(f"ok: {len(files)} of {len(files)} restored equal, {during_run} taken during the run")


if __name__ == "__main__":
    main()
