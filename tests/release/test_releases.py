"""Compatibility with earlier releases. Each folder here holds a release's database, its recorded answers and a check.

The folders are frozen: a failure means that the code must change, not the recording.
"""

import subprocess
import sys
from pathlib import Path

import pytest

HERE = Path(__file__).parent


@pytest.mark.slow
@pytest.mark.parametrize("check", sorted(HERE.glob("*/check.py")), ids=lambda check: check.parent.name)
def test_the_data_and_interfaces_of_a_release_still_work(check):
    result = subprocess.run([sys.executable, check], cwd=HERE.parents[1], capture_output=True, text=True)
    assert result.returncode == 0, result.stdout + result.stderr
    assert "release check: ok" in result.stdout
