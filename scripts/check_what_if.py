"""Carry out seeded what-if questions on a real control plane, and compare the outcomes with Podium's verdicts.

    python -m scripts.check_what_if BIN_DIR [--first 0] [--count 40]

BIN_DIR holds etcd, kubectl and the Kubernetes servers. Each question takes about half a minute. Exits with 1 on a false
`ok`, on a difference that Podium's result does not explain, or if the real outcomes are all the same.
"""

import argparse
import sys
import tempfile
from collections import Counter
from pathlib import Path

from scripts.support.processes import stop_on_sigterm
from tests.cluster.what_if_check import LivelyPlane, check_question


@stop_on_sigterm()
def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("binaries", type=Path)
    parser.add_argument("--first", type=int, default=0, help="the first seed")
    parser.add_argument("--count", type=int, default=40)
    options = parser.parse_args()
    found = []
    with tempfile.TemporaryDirectory() as directory, LivelyPlane(options.binaries.absolute(), Path(directory)) as plane:
        plane.start()
        for seed in range(options.first, options.first + options.count):
            found.append(one := check_question(plane, seed))
            print(f"{seed} {one.question}: Podium {one.podium}, real {one.real}. {one.summary}", flush=True)
            if one.podium != one.real:
                print(f"    {'FALSE OK' if one.is_false_ok else one.explanation or 'UNEXPLAINED'}", flush=True)
    for (kind, podium, real), number in sorted(
        Counter((one.question.split()[0], one.podium, one.real) for one in found).items()
    ):
        print(f"{kind}: Podium {podium}, real {real}: {number}")
    false, unexplained = sum(one.is_false_ok for one in found), sum(one.is_unexplained for one in found)
    equal = sum(one.podium == one.real for one in found)
    print(f"{len(found)} questions: {equal} equal, {false} false ok, {unexplained} unexplained.")
    return int(bool(false or unexplained) or (len(found) >= 30 and len({one.real for one in found}) < 2))


if __name__ == "__main__":
    sys.exit(main())
