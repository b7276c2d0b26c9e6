"""Run the commands of every kind of suggested fix on a real control plane, and check the result.

All replicas must run, divided among the nodes as in the trial.
Other workloads are then restarted, and one that loses pods needs a high risk.

    python -m scripts.check_fixes BIN_DIR [CASE_OR_KIND ...]

BIN_DIR holds etcd, kubectl and the Kubernetes servers. The cases are in tests/fixes/fix_cases.py.
"""

import argparse
import sys
import tempfile
from collections import Counter
from pathlib import Path

from scripts.support.processes import stop_on_sigterm
from tests.cluster.control_plane import ApiError, ControlPlane
from tests.cluster.fix_check import check_fix
from tests.fixes.fix_cases import CASES, HARMFUL, PLACED


@stop_on_sigterm()
def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("binaries", type=Path)
    parser.add_argument("only", nargs="*")
    options = parser.parse_args()
    checks = [(case, kind) for case, (_, kinds) in (CASES | HARMFUL | PLACED).items() for kind in kinds.split()]
    if options.only and not (checks := [one for one in checks if set(one) & set(options.only)]):
        parser.error("no such case or kind")
    counts = Counter[str]()
    with (
        tempfile.TemporaryDirectory() as directory,
        ControlPlane(options.binaries.absolute(), Path(directory)) as plane,
    ):
        plane.start_api_server()
        plane.start_controllers()
        plane.start_scheduler()
        plane.start_kubelet()
        for case, kind in checks:
            try:
                fix = check_fix(plane, case, kind)
                outcome, detail = "worked" if fix.commands else "worked without commands", fix.fix.title
            except (AssertionError, ApiError) as error:
                outcome, detail = "FAILED", str(error)
            counts[outcome] += 1
            print(f"{outcome}: {case}, {kind}: {detail}", flush=True)
    kinds = {part for _, kind in checks for part in kind.split("+")}
    print(f"{len(checks)} fixes of {len(kinds)} kinds:", ", ".join(f"{count} {name}" for name, count in counts.items()))
    return int("FAILED" in counts)


if __name__ == "__main__":
    sys.exit(main())
