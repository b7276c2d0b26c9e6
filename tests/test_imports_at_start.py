"""What a command imports before it answers."""

import subprocess
import sys
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[1]
LIST_MODULES = """
import atexit, sys
from config.cli import run_command
atexit.register(lambda: print(*sys.modules, sep="\\n"))
run_command(["podium", *sys.argv[1:]])
"""


@pytest.mark.slow
@pytest.mark.parametrize("command", ["simulate", "explain"])
def test_a_plain_cluster_needs_no_models_no_search_for_fixes_and_no_autoscaler_run(command):
    arguments = [sys.executable, "-c", LIST_MODULES, command, "-f", "docs/examples/cluster.yaml"]
    modules = set(subprocess.run(arguments, cwd=ROOT, capture_output=True, text=True, check=True).stdout.splitlines())
    assert "scheduler.engine.cycle.schedule_one" in modules
    heavy = {
        "scheduler.models",
        "scheduler.engine.autoscalers.turns",
        "scheduler.fixes.search",
        "scheduler.what_if.run",
    }
    assert [name for name in heavy if name in modules] == []
