"""Draws the pictures in docs/img again, by running the browser tests of the tutorial and the README.

Usage: python -m scripts.update_pictures
"""

import os
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]


def main() -> int:
    environment = {**os.environ, "TEST_PICTURES": str(ROOT / "docs" / "img")}
    command = [sys.executable, "-m", "pytest", "-q", "tests/browser/test_tutorial.py"]
    return subprocess.run(command, cwd=ROOT, env=environment, check=False).returncode


if __name__ == "__main__":
    sys.exit(main())
