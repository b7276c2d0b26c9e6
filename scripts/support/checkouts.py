"""Gives a benchmark the directory of a checkout or of a git revision."""

import argparse
import subprocess
import tempfile
from contextlib import ExitStack
from pathlib import Path

from scripts.support import ROOT


def create_folder(stack: ExitStack) -> Path:
    return Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="podium-bench-")))


def prepare_checkout(source: str, stack: ExitStack, parser: argparse.ArgumentParser) -> Path:
    if Path(source, "manage.py").is_file():
        return Path(source).resolve()
    archive = subprocess.run(["git", "archive", "--end-of-options", source], cwd=ROOT, capture_output=True)
    if archive.returncode:
        parser.error(f"{source!r} is neither a checkout of Podium nor a git revision")
    folder = create_folder(stack)
    subprocess.run(["tar", "-x"], cwd=folder, input=archive.stdout, check=True)
    return folder
