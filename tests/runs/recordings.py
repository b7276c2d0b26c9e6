"""Reads and writes recorded runs: a compressed file with one line of JSON for each.

A run has `name`, `version`, `cluster` and `steps` (see generator.py), and its real `playings` (see facts.py).
"""

import json
import lzma
from pathlib import Path

GENERATED = Path(__file__).with_name("generated.jsonl.xz")  # from seed 1
LATER = Path(__file__).with_name("later.jsonl.xz")  # from seed 101
LATEST = Path(__file__).with_name("latest.jsonl.xz")  # from seed 9001
WRITTEN = Path(__file__).with_name("written.jsonl.xz")  # each was written to show one rule
KRUISE = Path(__file__).with_name("kruise.jsonl.xz")  # in the format of kruise.py


def read_runs(path):
    return [json.loads(line) for line in lzma.decompress(path.read_bytes()).splitlines()]


def write_runs(path, runs):
    unfinished = path.with_suffix(".part")
    unfinished.write_bytes(lzma.compress("".join(json.dumps(run) + "\n" for run in runs).encode()))
    unfinished.replace(path)
