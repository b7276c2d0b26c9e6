"""Compare Podium's answers to seeded expressions of admission policies with those of a real API server."""

import argparse
import sys
import tempfile
from pathlib import Path

from scripts.support.processes import stop_on_sigterm
from tests.cluster.control_plane import ControlPlane
from tests.cluster.random_policies import compare_policies


@stop_on_sigterm()
def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binaries", type=Path, help="directory with etcd and the server binaries")
    parser.add_argument("--seed", type=int, default=0, help="the first seed")
    parser.add_argument("--count", type=int, default=200, help="the number of objects")
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder, ControlPlane(arguments.binaries.absolute(), Path(folder), 0) as plane:
        plane.start_api_server(disabled_admission="")
        outcomes = compare_policies(plane, range(arguments.seed, arguments.seed + arguments.count))
    for outcome, number in outcomes.most_common():
        print(f"{number:6} {outcome}")
    return bool(outcomes.keys() - {"equal", "unknown"})


if __name__ == "__main__":
    sys.exit(main())
