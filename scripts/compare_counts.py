"""Change seeded clusters on a real control plane, and compare Podium's replica counts with the controllers' statuses.

    python -m scripts.compare_counts BIN_DIR [--first 0] [--count 12]

BIN_DIR holds etcd, kubectl and the Kubernetes servers. The changes lose, delete or taint a node, or scale up. Podium
counts a dump taken afterwards, and also foresees each outage from a dump taken before. Exits with 1 on a difference.
"""

import argparse
import sys
import tempfile
from pathlib import Path

from scripts.support.processes import stop_on_sigterm
from tests.cluster.count_check import check_counts
from tests.cluster.what_if_check import LivelyPlane


@stop_on_sigterm()
def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("binaries", type=Path)
    parser.add_argument("--first", type=int, default=0, help="the first seed")
    parser.add_argument("--count", type=int, default=12)
    options = parser.parse_args()
    total = wrong = 0
    with tempfile.TemporaryDirectory() as directory, LivelyPlane(options.binaries.absolute(), Path(directory)) as plane:
        plane.start()
        for seed in range(options.first, options.first + options.count):
            change, compared, differences = check_counts(plane, seed)
            print(f"{seed} {change}: {compared - len(differences)} of {compared} equal", flush=True)
            for source, key, ours, real in differences:
                print(f"    {' '.join(key)}: {ours} in Podium's {source}, {real} in the cluster", flush=True)
            total += compared
            wrong += len(differences)
    print(f"{total - wrong} of {total} counts are equal.")
    return int(bool(wrong))


if __name__ == "__main__":
    sys.exit(main())
