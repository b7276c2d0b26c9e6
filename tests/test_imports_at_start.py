"""What a command imports before it answers."""

import builtins
import re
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


def test_the_released_functions_that_postponed_imports_do_nothing():
    from scheduler.engine.deferred import defer_imports, defer_pattern, start_deferring

    original = builtins.__import__
    start_deferring()
    with defer_imports(globals()):
        from math import pi

        assert builtins.__import__ is original
    assert round(pi) == 3
    assert defer_pattern("a+", re.IGNORECASE) == re.compile("a+", re.IGNORECASE)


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
    assert [name for name in heavy if f"scheduler.{name}" in modules] == []
