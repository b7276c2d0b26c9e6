"""What tests share is in support modules, so that a test file can be changed, moved or deleted alone."""

import re

import pytest

from tests.services import ROOT

IMPORT = re.compile(r"^ *(?:from [\w.]+ )?import (?:\([^)]*\)|.*)", re.MULTILINE)
TEST_MODULE = re.compile(r"\btest_\w+")


def list_imported_tests(source):
    return [name for statement in IMPORT.findall(source) for name in TEST_MODULE.findall(statement)]


@pytest.mark.parametrize(
    ("source", "names"),
    [
        ("from tests.engine.test_why import GPU", ["test_why"]),
        ("from .test_why import GPU", ["test_why"]),
        ("import tests.engine.test_why", ["test_why"]),
        ("def load():\n    from tests.engine import test_why as why", ["test_why"]),
        ("from tests.engine import (\n    builders,\n    test_why,\n)", ["test_why"]),
        ("from tests.engine.builders import latest_pod\ndef test_why(): ...", []),
    ],
)
def test_an_import_of_a_test_module_is_recognized(source, names):
    assert list_imported_tests(source) == names


def test_no_test_or_script_imports_a_test_module():
    paths = [*ROOT.glob("tests/**/*.py"), *ROOT.glob("scripts/**/*.py")]
    imports = [f"{path}: {name}" for path in paths for name in list_imported_tests(path.read_text())]
    assert len(paths) > 100
    assert imports == [], "Move what is shared to builders.py, another support module or conftest.py."


def test_each_package_of_the_dashboard_is_described_and_listed():
    manual = (ROOT / "docs/develop/architecture.md").read_text()
    assert [path for path in ROOT.glob("dashboard/**/__init__.py") if not path.read_text().startswith('"""')] == []
    assert [path for path in ROOT.glob("dashboard/*/__init__.py") if f"`{path.parent.name}`" not in manual] == []
