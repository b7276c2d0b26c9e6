"""Every public module, name, member and parameter of a release still exists; see scripts/record_public_names.py."""

import gzip
import inspect
import json
import re
from dataclasses import is_dataclass, make_dataclass
from importlib import import_module
from pathlib import Path
from types import SimpleNamespace

import msgspec
import pytest

from scripts.check_public_names import find_needless_names

MISSING = object()
LOST = set(Path(__file__).with_name("names-lost.txt").read_text().splitlines()[1:])
CHANGED = set(Path(__file__).with_name("constructors-changed.txt").read_text().splitlines()[1:])
BEFORE_THE_CHANGES = "4f9ac6f9 d33e0473 d795a879 c2c80295 3e53df37 12440fa5 931ad8e7 115d2b1b 62059040 93aa9ea8"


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


def find_constructor_breaks(modules):
    """Compare the constructors that are generated from fields, such as a dataclass's. A base's fields come first."""
    classes = [
        (f"{module.__name__}.{name}", value, members)
        for module, recorded in modules
        for name, members in recorded.items()
        if isinstance(members, dict) and inspect.isclass(value := getattr(module, name, None))
    ]
    assigned = {value: [name for name in members if members[name] is None] for _, value, members in classes}
    for path, value, members in classes:
        if "__init__" in members or not (is_dataclass(value) or issubclass(value, tuple | msgspec.Struct)):
            continue
        parameters = inspect.signature(value).parameters
        if any(parameter.kind is parameter.VAR_KEYWORD for parameter in parameters.values()):
            continue  # an adapter
        names = dict.fromkeys(name for base in reversed(value.__mro__) for name in assigned.get(base, ()))
        private = [base for base in value.__mro__ if base.__name__[0] == "_"]  # the recordings lack their fields
        unknown = {name for base in private for name in inspect.get_annotations(base)}
        parameters = {
            name: parameter for name, parameter in parameters.items() if name not in unknown and name[0] != "_"
        }
        now = [name for name, parameter in parameters.items() if parameter.kind is parameter.POSITIONAL_OR_KEYWORD]
        positional = [name for name in names if name in now]
        if now[: len(positional)] != positional:
            yield f"{path}() has moved its arguments"
        for name, parameter in parameters.items():
            if name not in names and parameter.default is parameter.empty:
                yield f"{path}() requires {name}"
        for name in names:
            if name not in parameters and isinstance(inspect.getattr_static(value, name, None), property):
                yield f"{path}() no longer accepts {name}"


@pytest.mark.slow
@pytest.mark.parametrize("file", sorted(Path(__file__).parent.glob("names-*.json.gz")), ids=lambda file: file.name)
def test_the_public_names_of_a_release_still_exist(file):
    breaks, modules = [], []
    for name, recorded in json.loads(gzip.decompress(file.read_bytes())).items():
        try:
            modules.append((import_module(name), recorded))
        except ModuleNotFoundError:
            breaks.append(f"{name} is gone")
        else:
            breaks += find_breaks(name, *modules[-1])
    breaks += find_constructor_breaks(modules)
    excused = LOST | CHANGED if file.name[6:14] in BEFORE_THE_CHANGES else LOST
    breaks = [line for line in breaks if line.split()[0] not in excused]
    assert not breaks, "\n".join(breaks)


def test_a_generated_constructor_may_only_gain_optional_arguments_at_its_end():
    def compare(*fields):
        module = SimpleNamespace(__name__="module", Line=make_dataclass("Line", fields))
        return list(find_constructor_breaks([(module, {"Line": {"first": None, "second": None}})]))

    assert compare("first", "second", ("third", int, 0)) == []
    assert compare("first", ("third", int, 0), ("second", int, 0)) == ["module.Line() has moved its arguments"]
    assert compare("first", "second", "third") == ["module.Line() requires third"]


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


@pytest.mark.parametrize(
    "script", ["count_work/probe.py", "measure_first_waits/probe.py", "record_frame_keys.py", "measure_files.py"]
)
def test_a_script_that_runs_in_older_checkouts_names_their_services(script):
    released = json.loads(gzip.decompress(Path(__file__).with_name("names-807d7f57.json.gz").read_bytes()))
    source = (Path(__file__).parents[2] / "scripts" / script).read_text()
    named = set(re.findall(r"scheduler\.services\.[\w.]+", source))
    assert named
    assert named <= released.keys()
