"""The generated pages in docs/reference say what the code says."""

import re
from argparse import SUPPRESS
from pathlib import Path

import pytest

from config.usage_errors import list_parsers
from scheduler.analysis.causes.cause_codes import CAUSE_GROUPS
from scheduler.analysis.caveats.caveat_codes import CAVEAT_GROUPS
from scheduler.engine.signatures import SIGNATURES
from scheduler.management.commands.completion import build_parser
from scripts.write_reference import PAGES, format_page

ROOT = Path(__file__).parent.parent.parent


@pytest.mark.parametrize("page", PAGES, ids=lambda page: page.name)
def test_a_generated_page_is_current(page):
    assert page.read_text("utf-8") == format_page(page), "Run: python -m scripts.write_reference"


def test_every_command_has_a_section():
    named = re.findall(r"^## ([a-z-]+)$", (ROOT / "docs/reference/commands.md").read_text("utf-8"), re.MULTILINE)
    there = {path.stem.replace("_", "-") for path in (ROOT / "scheduler/management/commands").glob("[a-z]*.py")}
    assert set(named) == there - {"loaddata", "runserver"}  # only manage.py has these


def list_unexplained(page, meanings):
    """Return the codes for which no row of the page has both the code and the text."""
    rows = re.findall(r"^\| (.+?) \| (.*)", (ROOT / "docs/reference" / page).read_text("utf-8"), re.MULTILINE)
    assert meanings
    return [code for code, text in meanings if not any(f"`{code}`" in codes and text in rest for codes, rest in rows)]


def test_every_caveat_has_its_meaning():
    meanings = [(code, meaning) for group in CAVEAT_GROUPS.values() for code, (_, meaning) in group.items()]
    assert list_unexplained("caveats.md", meanings) == []


def test_every_recognised_error_has_its_own_summary():
    meanings = [(error.code, error.summary) for error in SIGNATURES]
    assert list_unexplained("causes.md", meanings) == []


def test_every_other_cause_has_its_meaning():
    recognised = {error.code for error in SIGNATURES}
    causes = [cause for group in CAUSE_GROUPS.values() for cause in group if cause.code not in recognised]
    assert list_unexplained("causes.md", [(cause.code, cause.meaning) for cause in causes]) == []


def test_every_option_is_in_the_section_of_its_command():
    page = (ROOT / "docs/reference/commands.md").read_text("utf-8")
    (commands,) = build_parser()._subparsers._group_actions
    for name, command in commands.choices.items():
        section = page.partition(f"\n## {name}\n")[2].partition("\n## ")[0]
        flags = {"--help", *re.findall(r"(?<![\w-])--?[\w-]+", section)}
        shown = [action for parser in list_parsers(command) for action in parser._actions if action.help != SUPPRESS]
        options = [action.option_strings for action in shown if action.option_strings]
        assert [spellings for spellings in options if flags.isdisjoint(spellings)] == [], name
