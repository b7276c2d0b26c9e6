"""The scripts can be started, and leave no server behind."""

import signal
import subprocess
import sys

import pytest

from scripts.support import ROOT

SERVE = """
import subprocess, time
from scripts.support.processes import stop_on_sigterm

with stop_on_sigterm():
    server = subprocess.Popen(["sleep", "60"])
    try:
        print("ready", flush=True)
        while True:
            time.sleep(0.01)
    finally:
        print(server.wait())
"""


@pytest.mark.slow
def test_every_script_can_be_imported_before_django_is_set_up():
    paths = [path for path in ROOT.glob("scripts/**/*.py") if path.stem not in ("__init__", "sitecustomize")]
    modules = [".".join(path.relative_to(ROOT).with_suffix("").parts) for path in paths]
    assert subprocess.run([sys.executable, "-c", f"import {', '.join(modules)}"], cwd=ROOT).returncode == 0


@pytest.mark.slow
@pytest.mark.parametrize("name", ["measure_files", "measure_import"])
def test_a_script_that_the_manual_runs_by_its_path_starts(name, tmp_path):
    assert b"usage:" in subprocess.check_output([sys.executable, ROOT / f"scripts/{name}.py", "--help"], cwd=tmp_path)


def test_sigterm_stops_the_children_and_runs_the_cleanup():
    with subprocess.Popen([sys.executable, "-c", SERVE], cwd=ROOT, stdout=subprocess.PIPE, text=True) as script:
        assert script.stdout.readline() == "ready\n"
        script.terminate()
        assert int(script.stdout.read()) == -signal.SIGTERM
    assert script.returncode == 128 + signal.SIGTERM
