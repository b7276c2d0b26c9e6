"""Records a release for the tests of this folder. Run it with the code of that release:

    python -m tests.release.record data tests/release/data/FOLDER
    python -m tests.release.record programs

No fact is ever replaced. If the folder has facts already, the probes that they lack are recorded in a further file.
"""

import argparse
import re
from pathlib import Path
from typing import Any

from config import __version__
from tests.release import recordings
from tests.release.harness import ROOT, run_probes, write_recording

# What these keys hold only draws a page, and may change.
UNPROMISED_KEYS = {"pictures", "parts"}


def collect_answers(module: str, folder: Path) -> dict[str, Any]:
    answers, errors = run_probes(module, folder)
    if errors:
        raise SystemExit("\n".join(f"{name} fails:\n{error}" for name, error in errors.items()))
    return answers


def record_data(folder: Path) -> Path:
    if not (folder / "podium.sqlite3.gz").exists():
        raise SystemExit(f"{folder} has no podium.sqlite3.gz.")
    known, count = recordings.read_facts(folder), len(recordings.list_fact_files(folder))
    answers = collect_answers(recordings.DATA_PROBES, folder)
    added = {name: answer for name, answer in answers.items() if name not in known}
    if not added:
        raise SystemExit(f"{folder} has a fact for every probe.")
    file = folder / (f"facts-{count + 1}.json.gz" if count else "facts.json.gz")
    write_recording(file, added)
    return file


def keep_keys(tree: dict[str, Any], names: set[str]) -> dict[str, Any]:
    return {key: keep_keys(inner, names) for key, inner in tree.items() if key in names}


def record_programs() -> Path:
    """Replace the recording of the release before. Of `-o json`, it keeps the keys that the manual names."""
    version, earlier = recordings.find_program_recording()
    if version == __version__:
        raise SystemExit(f"The programs of {version} are recorded already.")
    answers = collect_answers(recordings.PROGRAM_PROBES, recordings.PROGRAMS)
    named = set(re.findall(r"`(\w+)`", (ROOT / "docs/reference/json.md").read_text())) - UNPROMISED_KEYS
    answers["list_json_keys"] = {name: keep_keys(keys, named) for name, keys in answers["list_json_keys"].items()}
    file = recordings.PROGRAMS / f"recorded-{__version__}.json.gz"
    write_recording(file, answers)
    earlier.unlink()
    return file


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    kinds = parser.add_subparsers(dest="kind", required=True)
    kinds.add_parser("data").add_argument("folder", type=Path)
    kinds.add_parser("programs")
    arguments = parser.parse_args()
    print("Wrote", record_data(arguments.folder) if arguments.kind == "data" else record_programs())


if __name__ == "__main__":
    main()
