"""Imports that wait for their first call."""

import ast
import inspect
import subprocess
import sys
from importlib import import_module
from pathlib import Path
from threading import Event

import pytest

from scheduler.engine import deferred

ROOT = Path(__file__).parents[2]
USERS = [path for path in sorted(ROOT.glob("scheduler/**/*.py")) if "with defer_imports(" in path.read_text()]
LIST_MODULES = """
import atexit, sys
from config.cli import run_command
atexit.register(lambda: print(*sys.modules, sep="\\n"))
run_command(["podium", *sys.argv[1:]])
"""


def test_a_module_is_imported_at_the_first_call(tmp_path, monkeypatch):
    (tmp_path / "deferred_sum.py").write_text("def add(first, *, second): return first + second")
    monkeypatch.syspath_prepend(tmp_path)
    monkeypatch.setattr(deferred, "_is_deferring", Event())
    deferred.start_deferring()
    scope = {}
    header = "from scheduler.engine.deferred import defer_imports\nwith defer_imports(globals()):\n"
    exec(f"{header}    from deferred_sum import add\nfrom math import pi", scope)
    assert "deferred_sum" not in sys.modules
    assert (scope["add"](1, second=2), round(scope["pi"])) == (3, 3)
    del sys.modules["deferred_sum"]


def test_a_program_that_imports_podium_gets_no_stand_ins():
    assert inspect.isclass(import_module("scheduler.diagnosis.pods").Conflict)


def iterate_evaluated_names(tree):
    """Yield the names that are used otherwise than in a call or an annotation."""
    nodes = list(ast.walk(tree))
    annotations = filter(None, (getattr(node, field, None) for node in nodes for field in ("annotation", "returns")))
    harmless = {part for annotation in annotations for part in ast.walk(annotation)}
    harmless |= {node.func for node in nodes if isinstance(node, ast.Call)}
    return (node.id for node in nodes if isinstance(node, ast.Name) and node not in harmless)


def test_every_deferred_name_exists_and_is_a_function_or_only_called():
    assert USERS
    for path in USERS:
        tree = ast.parse(path.read_text())
        evaluated = set(iterate_evaluated_names(tree))
        (block,) = (node for node in tree.body if isinstance(node, ast.With))
        for statement in block.body:
            for alias in statement.names:
                target = getattr(import_module(statement.module), alias.name)
                is_function = callable(target) and not inspect.isclass(target)
                assert is_function or (alias.asname or alias.name) not in evaluated, (path, alias.name)


@pytest.mark.slow
@pytest.mark.parametrize("command", ["simulate", "explain"])
def test_a_plain_cluster_needs_no_autoscaler_and_no_fixes(command):
    arguments = [sys.executable, "-c", LIST_MODULES, command, "-f", "docs/examples/cluster.yaml"]
    modules = set(subprocess.run(arguments, cwd=ROOT, capture_output=True, text=True, check=True).stdout.splitlines())
    assert "scheduler.engine.cycle.schedule_one" in modules
    heavy = {"scheduler.engine.autoscalers.karpenter.planner", "scheduler.fixes.search", "scheduler.what_if.run"}
    assert not heavy & modules
