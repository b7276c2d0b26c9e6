"""A user's app beside Podium. It is in own_project/, and needs a process with its own settings."""

import gzip
import os
import subprocess
import sys

import pytest

from scheduler.services.writing.projection import PROJECTED
from scheduler.services.writing.projection.deletions import has_dependents
from tests.release.recordings import DATA, FORMATS
from tests.sampling import IS_FULL
from tests.scheduler.other_process import database_url
from tests.services import ROOT

PROJECT = ROOT / "tests/own_project"


def run_in_project(home, *arguments, **variables):
    paths = os.pathsep.join(map(str, (ROOT, PROJECT)))
    variables |= {"PODIUM_HOME": str(home), "PYTHONPATH": paths, "DJANGO_SETTINGS_MODULE": "own_settings"}
    command = [sys.executable, *arguments]
    result = subprocess.run(command, cwd=ROOT, env=os.environ | variables, capture_output=True, text=True)
    assert result.returncode == 0, result.stdout + result.stderr


def test_without_another_app_rows_are_deleted_the_quick_way():
    assert not any(map(has_dependents, PROJECTED))


@pytest.mark.slow
@pytest.mark.django_db
def test_references_last_and_rollbacks_are_safe_with_djangos_engine(tmp_path):
    files = [PROJECT / "notes/survival_tests.py", ROOT / "tests/scheduler/store/test_rollbacks.py"]
    run_in_project(tmp_path, "-m", "pytest", "-q", f"--basetemp={tmp_path}/tests", *files, DATABASE_URL=database_url())


@pytest.mark.slow
@pytest.mark.parametrize("folder", FORMATS if IS_FULL else [DATA / "08-115d2b1b"], ids=lambda folder: folder.name)
def test_an_upgrade_keeps_every_reference(tmp_path, folder):
    packed = folder / "podium.sqlite3.gz"
    (tmp_path / "podium.sqlite3").write_bytes(gzip.decompress(packed.read_bytes()))
    run_in_project(tmp_path, PROJECT / "upgrade.py", DATABASE_URL="")
