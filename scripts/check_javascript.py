#!/usr/bin/env python
"""Lint JavaScript files and check their JSDoc types with Deno, except those listed in unchecked_javascript.txt.

A module opts in to type checking with `// @ts-check`, which this script requires; older modules that it imports stay
unchecked. Tests (*.mjs) are only linted.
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
    env = {**os.environ, "DENO_NO_UPDATE_CHECK": "1", "NO_COLOR": "1"}
    for tool, paths in (["lint"], files), (["check", "--no-remote", "--no-npm"], modules):
        if paths:
            command = [find_deno_bin(), *tool, "--config", HERE / "deno.json", *paths]
            result = subprocess.run(command, env=env, capture_output=True, text=True)
            if result.returncode:
                problems.append(f"deno {tool[0]} failed:\n{result.stdout}{result.stderr}")
    return problems


if __name__ == "__main__":
    sys.exit("\n".join(find_problems(find_files(HERE.parent))) or 0)
