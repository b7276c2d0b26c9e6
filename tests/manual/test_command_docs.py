"""The generated pages in docs/reference say what the code says."""

import re
from pathlib import Path

import pytest

from scripts.write_reference import PAGES, format_page

ROOT = Path(__file__).parent.parent.parent


@pytest.mark.parametrize("page", PAGES, ids=lambda page: page.name)
def test_a_generated_page_is_current(page):
    assert page.read_text("utf-8") == format_page(page), "Run: python -m scripts.write_reference"


def test_every_command_has_a_section():
    named = re.findall(r"^## ([a-z-]+)$", (ROOT / "docs/reference/commands.md").read_text("utf-8"), re.MULTILINE)
    there = {path.stem.replace("_", "-") for path in (ROOT / "scheduler/management/commands").glob("[a-z]*.py")}
    assert set(named) == there - {"loaddata", "runserver"}  # only manage.py has these
