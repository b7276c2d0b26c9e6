"""Compare the updates that what-if predicts with real kubectl and Helm: python -m scripts.check_updates BIN_DIR."""

import argparse
import sys
import tempfile
from collections import Counter
from pathlib import Path

from scripts.support.processes import stop_on_sigterm
from tests.cluster.control_plane import ControlPlane
from tests.cluster.update_check import check_update


@stop_on_sigterm()
def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binaries", type=Path, help="directory with etcd, kubectl, helm and the server binaries")
    parser.add_argument("--first", type=int, default=0, help="the first seed")
    parser.add_argument("--count", type=int, default=200)
    arguments = parser.parse_args()
    wrong, outcomes = 0, Counter[str]()
    with tempfile.TemporaryDirectory() as folder, ControlPlane(arguments.binaries.absolute(), Path(folder)) as plane:
        plane.start_api_server()
        for seed in range(arguments.first, arguments.first + arguments.count):
            outcome, difference = check_update(plane, seed)
            outcomes[outcome] += 1
            if difference:
                wrong += 1
                print(difference, flush=True)
    print(f"{arguments.count - wrong} of {arguments.count} updates were predicted exactly: {dict(outcomes)}.")
    return bool(wrong)


if __name__ == "__main__":
    sys.exit(main())
