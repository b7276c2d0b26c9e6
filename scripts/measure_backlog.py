"""Measures a trace whose unequal pods nearly all wait: `python -m scripts.measure_backlog CHECKOUT`.

It takes the CPU of whole commands, in alternating rounds, and that of one row as their start-up.
Exits with status 1 if the two checkouts' metrics differ.
"""

import argparse
import json
import os
import subprocess
import sys
import tempfile
from pathlib import Path
from statistics import median
from typing import Any

_ROOT = Path(__file__).resolve().parent.parent
_PODIUM = (sys.executable, "-c", "from config.cli import main; main()")
_COMPARE = ("what-if", "profile", "--to", "bin-packing", "--seeds", "1", "--jobs", "1", "-o", "json")
_NODES = "sn,cpu_milli,memory_mib,gpu,model\nn1,4000,16384,0,\nn2,4000,16384,1,T4\n"


def _play_backlog(checkout: Path, rows: int) -> tuple[float, list[Any]]:
    """Return the CPU seconds, and each profile's metrics. Only two pods fit at a time."""
    lines = (f"p{number},{number},1000,{3000 + number}m,1Gi\n" for number in range(1, rows + 1))
    with tempfile.TemporaryDirectory() as directory:
        nodes, trace = Path(directory, "nodes.csv"), Path(directory, "backlog.csv")
        nodes.write_text(_NODES)
        trace.write_text("name,arrival,duration,cpu,memory\n" + "".join(lines))
        command = [*_PODIUM, *_COMPARE, "-f", str(nodes), "--scenario", str(trace)]
        before = os.times()
        output = subprocess.run(command, cwd=checkout, check=True, capture_output=True).stdout
        after = os.times()
    seconds = after.children_user + after.children_system - before.children_user - before.children_system
    return seconds, [side["metrics"] for side in json.loads(output)["sides"]]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("checkout", type=Path)
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args()
    cases = (options.checkout, 100), (_ROOT, 100), (_ROOT, 400), (options.checkout, 1), (_ROOT, 1)
    rounds = [[_play_backlog(*case) for case in cases] for _ in range(options.rounds)]
    medians = (median(seconds for seconds, _ in runs) for runs in zip(*rounds, strict=True))
    old, new, longer, old_start, start = medians
    print(f"100 rows: {new:.2f} s, against {old:.2f} s there. Ratio: {new / old:.2f}")
    print(f"400 rows: {longer:.2f} s, {longer / new:.1f} times as much")
    ratio, growth = (new - start) / (old - old_start), (longer - start) / (new - start)
    print(f"Without start-up ({start:.2f} s, and {old_start:.2f} s there): ratio {ratio:.2f}, and {growth:.1f} times")
    if rounds[0][0][1] != rounds[0][1][1]:
        sys.exit("The metrics differ.")


if __name__ == "__main__":
    main()
