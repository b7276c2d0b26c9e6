"""Paths and commands that differ between a source checkout and an installed package."""

import sys
from pathlib import Path

from platformdirs import user_data_path

BASE_DIR = Path(__file__).resolve().parent.parent
_PACKAGED_ASSETS = BASE_DIR / "config" / "assets"  # where the wheel keeps templates/ and static/

INSTALLED = _PACKAGED_ASSETS.is_dir()
ASSETS_DIR = _PACKAGED_ASSETS if INSTALLED else BASE_DIR
DEFAULT_DATA_DIR = user_data_path("podium") if INSTALLED else BASE_DIR / "var"
PROGRAM = "podium"  # for messages that suggest a command


def build_command(*arguments: str) -> list[str]:
    """Return the command line that runs a Podium command in a child process."""
    # -P: a `config` or `scheduler` module in the working directory must not replace ours.
    launcher = ["-P", "-m", "config.cli"] if INSTALLED else [str(BASE_DIR / "manage.py")]
    return [sys.executable, *launcher, *arguments]
