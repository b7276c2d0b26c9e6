"""Import paths of earlier releases lead to the code's current place."""

import pickle
import sys
from importlib import import_module

import pytest

from scheduler.aliases import _AliasLoader, _read_section, _split_sections, load_aliases


def test_imports_read_the_same_rows_as_a_toml_parser():
    aliases = load_aliases()
    expected = {f'{kind}."{module}"': rows for kind in ("names", "members") for module, rows in aliases[kind].items()}
    expected["modules"] = aliases["modules"]
    assert {header: _read_section(header) for header in _split_sections()} == expected


def test_every_moved_module_offers_the_names_of_its_successor():
    for old, new in load_aliases()["modules"].items():
        module = import_module(old)
        moved_away = load_aliases()["names"].get(old, {})
        for name, value in vars(import_module(new)).items() if new else ():
            if getattr(value, "__module__", None) == new and name not in (*moved_away, "__annotate__"):
                assert getattr(module, name) is value, f"{old}.{name}"


def test_every_moved_name_is_the_same_object():
    for old, names in load_aliases()["names"].items():
        for name, target in names.items():
            new, _, new_name = target.partition(":")
            assert getattr(import_module(old), name) is getattr(import_module(new), new_name or name), f"{old}.{name}"


def test_a_moved_module_can_be_imported_from_its_old_package():
    from scheduler.engine.fixes import change
    from scheduler.engine.framework.fixes.change import Fix

    assert change.Fix is Fix


def test_a_name_that_moved_twice_is_found_from_both_earlier_places():
    from scheduler.engine.analysis.fixes.candidates import MOST as MOVED_ONCE
    from scheduler.engine.fixes.candidates import MOST

    from scheduler.fixes.candidates import MAX_CANDIDATES

    assert MOST == MOVED_ONCE == MAX_CANDIDATES


def test_a_pickle_finds_a_renamed_class_by_its_old_path():
    from scheduler.fixes.near_misses import NearMisses

    assert pickle.loads(b"cscheduler.engine.analysis.fixes.near_misses\nNear\n.") is NearMisses


def test_an_object_pickled_before_its_module_moved_still_loads():
    from scheduler.analysis.causes import Link

    new = pickle.dumps(Link("Down."), protocol=2)
    old = new.replace(b"scheduler.analysis.causes", b"scheduler.engine.analysis.diagnosis.causes")
    assert old != new
    assert pickle.loads(old) == Link("Down.")


def test_the_bytecode_folder_of_a_removed_package_does_not_hide_its_aliases(tmp_path, monkeypatch):
    from scheduler import engine

    (tmp_path / "fixes/__pycache__").mkdir(parents=True)
    monkeypatch.setattr(engine, "__path__", [str(tmp_path), *engine.__path__])
    monkeypatch.setattr(engine, "fixes", import_module("scheduler.engine.fixes"))
    monkeypatch.delitem(sys.modules, "scheduler.engine.fixes")
    assert isinstance(import_module("scheduler.engine.fixes").__spec__.loader, _AliasLoader)


def test_unknown_names_and_modules_still_fail():
    with pytest.raises(ImportError):
        from scheduler.engine.cycle.attempt import nothing  # noqa: F401
    with pytest.raises(ModuleNotFoundError):
        import_module("scheduler.engine.fixes.nothing")


def test_a_method_that_left_its_class_is_still_bound_to_the_instance():
    status = import_module("dashboard.board.poller").Status({}, set())
    assert (status.build_news.__self__, status.build_news.__name__) == (status, "build_news")


def test_importing_an_old_module_does_not_replace_the_function_of_its_name():
    from scheduler import services
    from scheduler.services.edits.undo import undo

    assert import_module("scheduler.services.undo").undo is undo
    assert services.undo is undo
