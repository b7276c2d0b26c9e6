"""Stop seeded runs at random moments, diagnose a dump of each, and compare the answers with what the run does next.

    python -m scripts.check_moments [MOMENTS] [--first SEED]

A pod that gets a node must not have been told to change, and one that gets none must not have been called fine.
A hedged answer may be wrong by chance: if the run ends otherwise with other ties, backoffs or orders of the queue.
A release's first line must count the pods that the run adds, replaces and removes.
"""

import argparse
import os
import sys
import tempfile
from collections import Counter
from pathlib import Path

import django


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("moments", type=int, nargs="?", default=1_000)
    parser.add_argument("--first", type=int, default=0, help="the first seed")
    options = parser.parse_args()
    os.environ.setdefault("DJANGO_SETTINGS_MODULE", "config.settings")
    django.setup()
    from tests.agreement.moment_check import check_moment  # needs Django's settings

    totals, kinds = Counter[str](), Counter[str]()
    with tempfile.TemporaryDirectory() as folder:
        for seed in range(options.first, options.first + options.moments):
            result = check_moment(seed, Path(folder))
            totals.update(result.totals)
            totals["moments that disagree"] += bool(result.faults)
            for kind, details in result.faults:
                kinds[kind] += 1
                print(seed, kind, details, sep=" | ")
    print(", ".join(f"{name}: {number:,}" for name, number in totals.items()))
    for kind, number in kinds.most_common():
        print(f"{number:6,}  {kind}")
    return int(bool(kinds))


if __name__ == "__main__":
    sys.exit(main())
