"""Runs probes in a Podium of their own, and compares their answers with a recording.

A probe is a function whose answer is JSON. A module of probes has `list_probes(folder)`, which yields their names and
functions. They get a process of their own, because they migrate and change a database that is not that of the tests.
"""

import contextlib
import gc
import gzip
import importlib
import io
import json
import logging
import os
import subprocess
import sys
import tempfile
import traceback
from collections.abc import Iterator
from pathlib import Path
from typing import Any, NamedTuple

import django
from django.conf import settings
from django.core.management import call_command, get_commands, load_command_class

ROOT = Path(__file__).parents[2]
# The databases in data/ were written with this key. Like their tokens, it opens nothing else.
SECRET_KEY = "fixture" * 8
_OUR_PREFIXES = ("PODIUM_", "_PODIUM_", "KUBERNETES_", "DATABASE_")
_OUR_NAMES = {"HOST", "PORT", "ALLOWED_HOSTS", "CSRF_TRUSTED_ORIGINS", "REDIS_URL", "DEBUG", "HTTPS_ONLY"}


class Findings(NamedTuple):
    """By the probe's name: its answer, or else its traceback."""

    answers: dict[str, Any]
    errors: dict[str, str]


class Difference(NamedTuple):
    path: tuple[str, ...]
    change: str

    def __str__(self) -> str:
        return f"{' > '.join(self.path)} {self.change}"


def read_recording(file: Path) -> dict[str, Any]:
    return json.loads(gzip.decompress(file.read_bytes()))


def write_recording(file: Path, answers: dict[str, Any]) -> None:
    file.write_bytes(gzip.compress(json.dumps(answers).encode(), mtime=0))


def list_differences(recorded: dict[str, Any], findings: Findings) -> Iterator[Difference]:
    """Yield what is gone or has changed since the recording. A new key is no difference."""
    for name, answer in recorded.items():
        if name in findings.errors:
            yield Difference((name,), f"fails:\n{findings.errors[name]}")
        else:
            yield from _compare({name: answer}, findings.answers, ())


def _compare(old: Any, new: Any, path: tuple[str, ...]) -> Iterator[Difference]:
    if isinstance(old, dict) and isinstance(new, dict):
        for key, value in old.items():
            if key in new:
                yield from _compare(value, new[key], (*path, key))
            else:
                yield Difference((*path, key), "is gone")
    elif isinstance(old, list) and isinstance(new, list):
        if len(old) != len(new):
            lost = [item for item in old if item not in new]
            yield Difference(path, f"had {len(old)} items and has {len(new)}; it lacks {lost!r:.200}")
            return
        for place, (before, after) in enumerate(zip(old, new, strict=True)):
            yield from _compare(before, after, (*path, f"[{place}]"))
    elif old != new:
        yield Difference(path, f"was {old!r:.200}, is {new!r:.200}")


def run_probes(module: str, folder: Path) -> Findings:
    """Run a module's probes on a migrated copy of the folder's database, or on a new one if it has none.

    They see neither the developer's settings nor a kubeconfig.
    """
    inherited = {
        name: value
        for name, value in os.environ.items()
        if name not in _OUR_NAMES and not name.startswith(_OUR_PREFIXES)
    }
    with tempfile.TemporaryDirectory() as directory:
        home = Path(directory)
        if (packed := folder / "podium.sqlite3.gz").exists():
            (home / "podium.sqlite3").write_bytes(gzip.decompress(packed.read_bytes()))
        environment = inherited | {
            "DJANGO_SETTINGS_MODULE": "config.settings",
            "PODIUM_HOME": directory,
            "KUBECONFIG": str(home / "absent"),
            "SECRET_KEY": SECRET_KEY,
        }
        command = [sys.executable, "-m", __name__, module, folder.resolve(), home / "findings.json"]
        done = subprocess.run(command, cwd=ROOT, env=environment, capture_output=True, text=True)
        if done.returncode:
            raise RuntimeError(f"Podium does not start on {folder}:\n{done.stdout}{done.stderr}")
        return Findings(*json.loads((home / "findings.json").read_text()))


def run_command(*words: Any) -> tuple[int, str]:
    """Return the exit code and output of `podium WORDS`, run in the probes' own process."""
    name, out = words[0].replace("-", "_"), io.StringIO()
    with contextlib.redirect_stdout(out), contextlib.redirect_stderr(io.StringIO()):
        try:
            load_command_class(get_commands()[name], name).run_from_argv(["podium", *map(str, words)])
        except SystemExit as end:
            return int(end.code or 0), out.getvalue()
    return 0, out.getvalue()


def run_podium(*words: object, **variables: str) -> subprocess.CompletedProcess[str]:
    """Run `podium WORDS` for a probe, in a further process with these environment variables."""
    command = [sys.executable, "manage.py", *map(str, words)]
    return subprocess.run(command, env=os.environ | variables, capture_output=True, text=True)


def _probe(module: str, folder: Path) -> Findings:
    gc.set_threshold(50_000, 5, 5)  # as in the tests' own process
    settings.STORAGES["staticfiles"] = {"BACKEND": "django.contrib.staticfiles.storage.StaticFilesStorage"}
    django.setup()
    call_command("migrate", "--no-input", stdout=io.StringIO())
    logging.disable(logging.CRITICAL)
    findings = Findings({}, {})
    for name, probe in importlib.import_module(module).list_probes(folder):
        try:
            findings.answers[name] = probe()
        except Exception:
            findings.errors[name] = traceback.format_exc(limit=-3)
    return findings


if __name__ == "__main__":
    _module, _folder, _output = sys.argv[1:]
    Path(_output).write_text(json.dumps(_probe(_module, Path(_folder))))
