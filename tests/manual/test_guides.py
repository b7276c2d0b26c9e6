"""The examples in the guides show what the commands print."""

import subprocess
import sys

import pytest

from scripts.support import ROOT


@pytest.mark.slow
def test_no_output_is_stale():
    command = [sys.executable, "-m", "scripts.update_guides", "--check"]
    result = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    assert result.returncode == 0, (
        f"Run `python -m scripts.update_guides`, and check the text around each change.\n{result.stdout}{result.stderr}"
    )


def test_the_scenario_guide_shows_the_file_that_it_runs():
    assert (ROOT / "docs/examples/rush-hour.yaml").read_text() in (ROOT / "docs/guides/scenarios.md").read_text()
