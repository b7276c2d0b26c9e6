"""Compare the CPU of `simulate` for 200 preemptors with another checkout: `python -m scripts.measure_preemption OTHER`.

They take turns for three rounds. Exits with status 1 if the ratio of the medians is above 0.5.
"""

import argparse
import json
import os
import subprocess
import sys
from pathlib import Path
from statistics import median

from scripts.measure_loop.clusters import make_preemptors
from scripts.temporary import ROOT

_MAX_RATIO = 0.5


def _measure_simulation(checkout: Path, dump: bytes) -> float:
    command, before = [sys.executable, "manage.py", "simulate", "-f", "-"], os.times()
    subprocess.run(command, cwd=checkout, input=dump, capture_output=True, check=True)
    after = os.times()
    return after.children_user + after.children_system - before.children_user - before.children_system


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("other", type=Path, help="the checkout to compare with")
    checkouts, dump = (parser.parse_args().other, ROOT), json.dumps(list(make_preemptors(200))).encode()
    rounds = [[_measure_simulation(checkout, dump) for checkout in checkouts] for _ in range(3)]
    old, new = map(median, zip(*rounds, strict=True))
    print(f"{new:.2f} s against {old:.2f} s. Ratio: {new / old:.2f}")
    return int(new / old > _MAX_RATIO)


if __name__ == "__main__":
    sys.exit(main())
