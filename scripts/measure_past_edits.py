#!/usr/bin/env python
"""Measure what edits in the past add to a cluster with a scenario: `measure_past_edits.py [BASELINE]`.

It loads a trace of 900 rows into two clusters, and cordons a node at the start of one 100 times. Then it compares the
CPU time of their boards, in alternating rounds. With BASELINE, that checkout stores the clusters, and this one migrates
them. Exits with status 1 if the ratio of the medians is above 2, or an edit of this checkout adds 50 kB.
"""

import argparse
import subprocess
import sys
import tempfile
import time
from functools import partial
from io import StringIO
from pathlib import Path
from statistics import mean, median

from temporary import ROOT, temporary_site

_ROWS, _EDITS, _ROUNDS = 900, 100, 21
_MAX_RATIO, _MAX_BYTES = 2, 50_000


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("baseline", type=Path, nargs="?", help="the checkout that stores the clusters")
    parser.add_argument("--copy-to", type=Path, help=argparse.SUPPRESS)
    options = parser.parse_args()
    with temporary_site(options.baseline if options.copy_to else ROOT):
        from django.db import connection

        if options.copy_to:
            _store_clusters()
            connection.cursor().execute("VACUUM INTO %s", [str(options.copy_to)])
            return
        sizes = []
        if options.baseline:
            _migrate_clusters(options.baseline.resolve())
        else:
            sizes = _store_clusters()
            print(f"An edit adds {mean(sizes) / 1000:.0f} kB on average, and at most {max(sizes) / 1000:.1f} kB.")
        ratio = _compare_boards()
    if ratio > _MAX_RATIO or max(sizes, default=0) >= _MAX_BYTES:
        sys.exit("A limit is exceeded.")


def _store_clusters() -> list[int]:
    """Return the bytes that each edit adds to the database."""
    from django.core.management import call_command

    from scheduler import services, store
    from scheduler.models import Cluster, Node
    from scheduler.services.reruns import edit_at

    rows = [f"p{number},{number * 2},20,500m,1Gi,w{number % 20}\n" for number in range(_ROWS)]
    for name in ("none", "many"):
        cluster = Cluster.objects.create(name=name)
        for node in "abc":
            Node.objects.create(cluster=cluster, name=node, milli_cpu=4000, memory=2**34)
        start = store.identity_of(cluster.pk)[1]
        with tempfile.TemporaryDirectory() as folder:
            trace = Path(folder, "trace.csv")
            trace.write_text("name,arrival,duration,cpu,memory,workload\n" + "".join(rows))
            call_command("scenario", name, "-f", str(trace), stdout=StringIO())
    sizes = []
    for _ in range(_EDITS):
        before = _measure_database()
        edit_at(cluster.pk, start, store.identity_of(cluster.pk)[1], partial(services.nodes_cordon, cluster.pk, ["a"]))
        sizes.append(_measure_database() - before)
    return sizes


def _measure_database() -> int:
    """Return the bytes in use, with the indexes."""
    from django.db import connection

    with connection.cursor() as cursor:
        cursor.execute("SELECT SUM(pgsize - unused) FROM dbstat")
        return int(cursor.fetchone()[0])


def _migrate_clusters(baseline: Path) -> None:
    from django.core.management import call_command
    from django.db import connection

    connection.close()
    database = Path(connection.settings_dict["NAME"])
    database.unlink()
    command = [sys.executable, str(Path(__file__).resolve()), str(baseline), "--copy-to", str(database)]
    subprocess.run(command, check=True, cwd=baseline)
    before, began = _measure_database(), time.process_time()
    call_command("migrate", verbosity=0)
    seconds = time.process_time() - began
    print(f"Migrating takes {seconds:.1f} s, and leaves {_measure_database() / 1e6:.0f} of {before / 1e6:.0f} MB.")


def _compare_boards() -> float:
    from django.conf import settings
    from django.contrib.auth.models import User
    from django.test import Client

    settings.STORAGES["staticfiles"] = {"BACKEND": "django.contrib.staticfiles.storage.StaticFilesStorage"}
    client = Client(SERVER_NAME="localhost")
    client.force_login(User.objects.create_superuser("measure"))

    def time_board(name: str) -> float:
        began = time.process_time()
        if client.get(f"/c/{name}/").status_code != 200:
            sys.exit(f"The board of {name} does not open.")
        return 1000 * (time.process_time() - began)

    rounds = [(time_board("none"), time_board("many")) for _ in range(_ROUNDS)]
    none, many = map(median, zip(*rounds, strict=True))
    print(f"The board takes {none:.0f} ms after no edit, and {many:.0f} ms after {_EDITS}. Ratio: {many / none:.2f}")
    return float(many / none)


if __name__ == "__main__":
    main()
