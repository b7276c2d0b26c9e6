#!/usr/bin/env python
"""Check the format, lint and JSDoc types of JavaScript with Deno, except the files in unchecked_javascript.txt.

A module opts in to type checking with `// @ts-check`, which this script requires; older modules that it imports stay
unchecked. Tests (*.mjs) have no types. With --format, the script only formats the files.
"""

import os
import subprocess
import sys
from itertools import takewhile
from pathlib import Path

from deno import find_deno_bin

HERE = Path(__file__).resolve().parent
PRAGMA = "// @ts-check"


def find_files(root: Path) -> list[Path]:
    unchecked = set((HERE / "unchecked_javascript.txt").read_text().splitlines())
    files = (
        file for folder in ("static", "tests") for glob in ("*.js", "*.mjs") for file in (root / folder).rglob(glob)
    )
    return sorted(file for file in files if file.relative_to(root).as_posix() not in unchecked)


def find_problems(files: list[Path]) -> list[str]:
    modules = [file for file in files if file.suffix == ".js"]
    problems = [
        f"{module}: add the line `{PRAGMA}` to the comment at the top"
        for module in modules
        if PRAGMA not in takewhile(lambda line: line.startswith("//"), module.read_text().splitlines())
    ]
    for tool, paths in (["fmt", "--check"], files), (["lint"], files), (["check", "--no-remote", "--no-npm"], modules):
        problems += _run_deno(tool, paths)
    return problems


def _run_deno(tool: list[str], paths: list[Path]) -> list[str]:
    """Return Deno's output if it fails."""
    if not paths:  # it would take every file
        return []
    env = {**os.environ, "DENO_NO_UPDATE_CHECK": "1", "NO_COLOR": "1"}
    command = [find_deno_bin(), *tool, "--config", HERE / "deno.json", *paths]
    result = subprocess.run(command, env=env, capture_output=True, text=True)
    return [f"deno {tool[0]} failed:\n{result.stdout}{result.stderr}"] if result.returncode else []


if __name__ == "__main__":
    checked = find_files(HERE.parent)
    failures = _run_deno(["fmt"], checked) if sys.argv[1:] == ["--format"] else find_problems(checked)
    sys.exit("\n".join(failures) or 0)
