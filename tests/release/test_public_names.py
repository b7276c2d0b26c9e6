"""Every public module, name, member and parameter of a release still exists; see scripts/record_public_names.py."""

import gzip
import inspect
import json
from importlib import import_module
from pathlib import Path

import pytest

from scripts.check_public_names import find_needless_names

MISSING = object()
LOST = set(Path(__file__).with_name("names-lost.txt").read_text().splitlines()[1:])


def find_breaks(path, holder, recorded):
    declared = {name for base in getattr(holder, "__mro__", ()) for name in inspect.get_annotations(base)}
    declared |= {*getattr(holder, "base_fields", ()), *getattr(holder, "model_fields", ())}
    for name, description in recorded.items():
        value = inspect.getattr_static(holder, name, MISSING) if inspect.isclass(holder) else MISSING
        value = getattr(holder, name, value)
        if value is MISSING:
            if name not in declared and name not in ("Meta", "Media"):
                yield f"{path}.{name} is gone"
        elif isinstance(description, dict) and name not in ("Meta", "Media"):
            yield from find_breaks(f"{path}.{name}", value, description)
        elif isinstance(description, list) and inspect.isroutine(value) and not accepts(value, description):
            yield f"{path}.{name} no longer accepts ({', '.join(description)})"


def accepts(function, recorded):
    """Parameters keep their names and, unless they were keyword-only (`*name`), their order."""
    try:
        parameters = inspect.signature(function).parameters
    except (ValueError, TypeError):  # built in, or a cached property
        return True
    if any(parameter.kind is parameter.VAR_KEYWORD for parameter in parameters.values()):
        return True
    positional = [name for name in recorded if name[0] != "*"]
    now = [name for name, p in parameters.items() if p.kind is p.POSITIONAL_OR_KEYWORD and name not in ("self", "cls")]
    return now[: len(positional)] == positional and all(name.lstrip("*") in parameters for name in recorded)


@pytest.mark.slow
@pytest.mark.parametrize("file", sorted(Path(__file__).parent.glob("names-*.json.gz")), ids=lambda file: file.name)
def test_the_public_names_of_a_release_still_exist(file):
    breaks = []
    for name, recorded in json.loads(gzip.decompress(file.read_bytes())).items():
        try:
            breaks += find_breaks(name, import_module(name), recorded)
        except ModuleNotFoundError:
            breaks.append(f"{name} is gone")
    breaks = [line for line in breaks if line.split()[0] not in LOST]
    assert not breaks, "\n".join(breaks)


def test_a_new_name_is_public_only_if_something_else_needs_it(tmp_path):
    files = {
        "scheduler/new.py": "released = imported = documented = tested = namesake = _private = urlpatterns = 1\n"
        "@router.get('/')\ndef operation(): pass",
        "dashboard/user.py": "from scheduler.new import imported",
        "dashboard/other.py": "print(namesake)",
        "docs/page.md": "`documented` is tested.",
        "tests/release/test_new.py": "from scheduler.new import tested",
    }
    for name, text in files.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
    (tmp_path / "tests/release/names-1.json.gz").write_bytes(gzip.compress(b'{"scheduler.new": {"released": null}}'))
    assert list(find_needless_names(tmp_path)) == ["scheduler/new.py: namesake", "scheduler/new.py: tested"]
