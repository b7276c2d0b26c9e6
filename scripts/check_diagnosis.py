"""Break a healthy cluster on a real control plane in many ways, and check what `podium diagnose` says about its dump.

    python -m scripts.check_diagnosis BIN_DIR [CASE ...] [--seed N] [--keep DIR]

Every breakage must give a problem, and no healthy or repaired state may give one. The script also counts the problems
that name the broken object, and runs the commands of each first remedy.

Podium judges age by the times in its input. Instead of waiting, the script moves the dump's `read_at` an hour forward,
and counts separately what is found without that. Healthy states at rest are judged at both times.

BIN_DIR holds etcd, kubectl and the Kubernetes servers. The cases are in tests/cluster/breakages.py.
"""

import argparse
import os
import random
import sys
import tempfile
from concurrent.futures import ProcessPoolExecutor
from functools import partial
from pathlib import Path

import django

from scripts.support.processes import stop_on_sigterm
from tests.cluster.breakages import BREAKAGES, HEALTHY_STATES
from tests.cluster.diagnosis_check import Result, check_breakage, check_healthy_state
from tests.cluster.failing_plane import FailingPlane
from tests.cluster.healthy_cluster import Cluster

PORTS_PER_PLANE = 4


def format_result(result: Result) -> str:
    if result.case in HEALTHY_STATES:
        verdict = "healthy"
    else:
        verdict = "named" if result.is_named else "NOT NAMED" if result.is_found else "MISSED"
        verdict += ", at once" if result.is_found_at_once else ""
    lines = [*result.problems, *(f"FALSE ALARM: {alarm}" for alarm in result.alarms)]
    if result.remedy_failure:
        lines.append(f"REMEDY FAILED: {result.remedy}: {result.remedy_failure}")
    elif result.remedy:
        lines.append(f"remedy worked: {result.remedy}")
    if result.error:
        lines.append(f"NOT COMPLETED: {result.error}")
    return "\n    ".join([f"{result.case}: {verdict}", *lines])


def check_share(options: argparse.Namespace, cases: list[str], number: int) -> list[Result]:
    """Check the cases of job `number` on a control plane of their own."""
    results, port = [], options.port and options.port + number * PORTS_PER_PLANE
    with (
        tempfile.TemporaryDirectory() as directory,
        FailingPlane(options.binaries.absolute(), Path(directory), port) as plane,
    ):
        os.environ |= {"DJANGO_SETTINGS_MODULE": "config.settings", "_PODIUM_OFFLINE": "True"}
        django.setup()
        plane.start()
        cluster = Cluster(plane, options.seed, spare_port=port and port + PORTS_PER_PLANE - 1)
        cluster.build()
        for case in cases[number :: options.jobs]:
            plane.recover()
            cluster.wait_until_healthy()
            check = check_breakage if case in BREAKAGES else check_healthy_state
            results.append(check(cluster, case, options.keep or Path(directory)))
            print(format_result(results[-1]), flush=True)
    return results


def print_totals(results: list[Result]) -> None:
    broken = [result for result in results if result.case in BREAKAGES]
    remedied = [result for result in broken if result.remedy]
    completed = [result for result in results if not result.error]
    totals = {
        "Breakages found with read_at moved an hour forward": [result.is_found for result in broken],
        "Breakages found at once": [result.is_found_at_once for result in broken],
        "Breakages whose chain or evidence names the broken object": [result.is_named for result in broken],
        "First remedies whose commands restored the cluster without harm": [
            not result.remedy_failure for result in remedied
        ],
        "Healthy and repaired states without an alarm": [not result.alarms for result in completed],
        "Cases completed": [not result.error for result in results],
    }
    for title, outcomes in totals.items():
        print(f"{title}: {sum(outcomes)} of {len(outcomes)}")


@stop_on_sigterm()
def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("binaries", type=Path)
    parser.add_argument("only", nargs="*")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--keep", type=Path, metavar="DIR", help="save every dump here")
    parser.add_argument("--jobs", type=int, default=1, help="number of control planes")
    parser.add_argument("--port", type=int, default=0, help="first of four ports per job (default: free ports)")
    options = parser.parse_args()
    cases = options.only or [*BREAKAGES, *HEALTHY_STATES]
    if unknown := set(cases) - {*BREAKAGES, *HEALTHY_STATES}:
        parser.error(f"no such case: {', '.join(sorted(unknown))}")
    if options.keep:
        options.keep.mkdir(parents=True, exist_ok=True)
    random.Random(options.seed).shuffle(cases)
    with ProcessPoolExecutor(options.jobs) as pool:
        shares = pool.map(partial(check_share, options, cases), range(options.jobs))
        results = [result for share in shares for result in share]
    print_totals(results)
    return int(
        any(result.error or result.alarms or (result.case in BREAKAGES and not result.is_found) for result in results)
    )


if __name__ == "__main__":
    sys.exit(main())
