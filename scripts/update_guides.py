"""Runs the examples of the README, the tutorial and the guides, and writes their output into the pages.

An example is a `$ podium` line in a `console` block. It gets its standard output, as on a terminal. An output that ends
with the line "…" is an excerpt, and keeps its number of paragraphs. All examples share one database with the demos.
A `json` block with `changes` is given to `podium mcp`, and the `text` block after it gets the start of the answer.
"""

import argparse
import difflib
import io
import json
import os
import re
import shlex
import subprocess
import sys
import textwrap
from contextlib import redirect_stderr, redirect_stdout

from django.core.management import call_command

from scripts.support import ROOT
from scripts.support.temporary import temporary_site

_PAGES = [ROOT / "README.md", ROOT / "docs/tutorial.md", *sorted(ROOT.glob("docs/guides/*.md"))]
_EXAMPLE = re.compile(r"^\$ podium (?P<arguments>[^\n]+)\n(?P<output>.*?)(?=^\$ |^```)", re.MULTILINE | re.DOTALL)
_TRIAL = re.compile(r'(```json\n(?P<arguments>\{"changes".*?)```\s+```text\n).*?(?=^```)', re.MULTILINE | re.DOTALL)
_ANSWER_CODES = (0, 3)  # 3 is a verdict other than ok


class _Terminal(io.StringIO):
    def isatty(self) -> bool:
        return True


def _run_podium(arguments: str) -> str:
    name, *rest = shlex.split(arguments)
    with redirect_stdout(_Terminal()) as output, redirect_stderr(io.StringIO()) as errors:
        try:
            call_command(name.replace("-", "_"), *rest, no_color=True)
        except SystemExit as stop:
            if stop.code not in _ANSWER_CODES:
                sys.exit(f"podium {arguments} failed:\n{errors.getvalue()}")
    return output.getvalue()


def _update_example(example: re.Match[str]) -> str:
    output = _run_podium(example["arguments"])
    if example["output"].endswith("\n…\n"):
        paragraphs = example["output"].count("\n\n") + 1
        output = "\n\n".join(output.split("\n\n")[:paragraphs]) + "\n…\n"
    return f"$ podium {example['arguments']}\n{output}"


def _update_trial(example: re.Match[str]) -> str:
    from tests.scheduler.assistant_client import Assistant  # imports the models

    assistant = Assistant("-f", "tests/data/real-1.36/all.json.gz", "--complete")
    result = assistant.call("try_changes", **json.loads(example["arguments"]))
    answer = result.content[0].text.partition("```text\n")[2].partition("\nstill short: ")[0]
    lines = (textwrap.fill(line, 100, subsequent_indent="  ") for line in answer.splitlines())
    return example[1] + "\n".join([*lines, "…\n"])


def _update_pages(*, only_check: bool) -> list[str]:
    """Return the changes, as the lines of a diff."""
    changes: list[str] = []
    os.environ |= {"COLUMNS": "100", "TERM": "xterm"}
    with temporary_site():
        for option in ("", "--autoscaled", "--classic", "--rollout"):
            _run_podium(f"demo {option}")
        for page in _PAGES:
            old = page.read_text()
            new = _TRIAL.sub(_update_trial, _EXAMPLE.sub(_update_example, old))
            changes += difflib.unified_diff(old.splitlines(True), new.splitlines(True), page.name, "current output")
            if new != old and not only_check:
                page.write_text(new)
    return changes


def _draw_pictures() -> int:
    command = [sys.executable, "-m", "pytest", "-q", "tests/browser/test_tutorial.py"]
    return subprocess.run(command, env=os.environ | {"TEST_PICTURES": "docs/img"}, check=False).returncode


def main() -> int:
    parser = argparse.ArgumentParser(prog="python -m scripts.update_guides", description=__doc__)
    mode = parser.add_mutually_exclusive_group()
    mode.add_argument("--check", action="store_true", help="change nothing, and fail if an output is stale")
    mode.add_argument("--pictures", action="store_true", help="also draw the pictures in docs/img")
    options = parser.parse_args()
    os.chdir(ROOT)
    if options.pictures and (status := _draw_pictures()):
        return status
    changes = _update_pages(only_check=options.check)
    sys.stdout.writelines(changes)
    return 1 if changes and options.check else 0


if __name__ == "__main__":
    sys.exit(main())
