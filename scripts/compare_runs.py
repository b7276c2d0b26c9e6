"""Compare `simulate` and a stored cluster with recorded runs: python -m scripts.compare_runs [FILE].

FILE comes from scripts.record_runs, and defaults to tests/runs/generated.jsonl.xz. Exits with 1 if any differ.
"""

import argparse
import json
import sys
import tempfile
from collections import Counter
from pathlib import Path
from typing import Any

from scripts.support.temporary import temporary_site
from tests.runs.facts import Difference, find_reason_to_set_aside, list_differences, split_facts
from tests.runs.recordings import GENERATED, read_runs


def _print_timeline(title: str, run: dict[str, Any], playing: dict[str, Any]) -> None:
    lines = [(second, f"  {pod}: {what}") for second, pod, what in playing["timeline"]]
    for step in run["steps"]:
        lines.append((step["at"], f"{step['action']} {step['object']['kind']} {step['object']['metadata']['name']}"))
    print(f"{run['name']}, timeline of {title}:")
    for second, text in sorted(lines, key=lambda line: (line[0], line[1].startswith(" "))):
        print(f"  {second:6.2f} {text}")


def _compare_run(run: dict[str, Any], folder: Path, *, show: bool) -> dict[str, list[Difference]]:
    """Print and return the differences of each way to play the run."""
    from tests.runs.players import play_simulate, play_stored  # needs Django

    folder.mkdir(parents=True, exist_ok=True)
    playings = {"stored": play_stored(run, folder), "simulate": play_simulate(run, folder)}
    if show:
        for title, playing in {"Kubernetes": run["playings"][0], **playings}.items():
            _print_timeline(title, run, playing)
    differences = {way: list_differences(run, playing) for way, playing in playings.items()}
    for way in playings:
        for fact, real, simulated in differences[way]:
            print(f"{run['name']}, {way}: {fact}\n  real   {json.dumps(real)}\n  Podium {json.dumps(simulated)}")
    return differences


def _print_score(title: str, results: list[list[Difference]]) -> None:
    same_outcome = sum(not any(difference.is_outcome for difference in result) for result in results)
    print(f"{title}: of {len(results)} runs, {same_outcome} have the real outcome, and {results.count([])} are equal")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("file", type=Path, nargs="?", default=GENERATED)
    parser.add_argument("--show", nargs="+", metavar="RUN", help="compare only these runs, and print their timelines")
    parser.add_argument("--keep", type=Path, metavar="DIR", help="keep the cluster and scenario files")
    arguments = parser.parse_args()
    runs = [run for run in read_runs(arguments.file) if not arguments.show or run["name"] in arguments.show]
    if not runs:
        parser.error("no such run")
    results, set_aside, facts = [], Counter[str](), Counter[str]()
    with temporary_site(), tempfile.TemporaryDirectory() as temporary:
        for run in runs:
            if reason := find_reason_to_set_aside(run["playings"]):
                set_aside[reason] += 1
                continue
            stable, unstable = split_facts(run["playings"])
            facts.update(stable=len(stable), unstable=len(unstable))
            folder = Path(arguments.keep or temporary, run["name"])
            results.append(_compare_run(run, folder, show=bool(arguments.show)))
    print(f"Set aside: {dict(set_aside)}. Facts of the other runs: {dict(facts)}.")
    for way in ("simulate", "stored"):
        _print_score(way, [result[way] for result in results])
    combined = [result["stored"] + result["simulate"] for result in results]
    _print_score("both", combined)
    return any(combined)


if __name__ == "__main__":
    sys.exit(main())
