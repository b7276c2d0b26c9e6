"""The table of caveats has the codes and levels that the source code uses."""

import ast
from collections import Counter
from pathlib import Path

import pytest

from scheduler.analysis.caveats.caveat_codes import CAVEAT_GROUPS
from scheduler.analysis.caveats.records import Level
from scheduler.what_if.releases.dips import DIP_CODES
from scheduler.what_if.wording.headings import TODAYS_NODES

ROOT = Path(__file__).resolve().parents[2]
BUILDERS = {
    "Caveat.blocker": Level.BLOCKER,
    "Caveat.unknown": Level.UNKNOWN,
    "Caveat.about": Level.UNKNOWN,
    "Caveat.assumption": Level.ASSUMPTION,
    "Caveat.not_checked": Level.NOT_CHECKED,
    "self._add_unknown": Level.UNKNOWN,
}
# The files that pass a code in a variable, and the codes and levels that no call spells out.
INDIRECT_FILES = [
    "analysis.py",
    "comparison.py",
    "dips.py",
    "drain.py",
    "masked_options.py",
    "masked_options.py",
    "run.py",
    "stand_ins.py",
]
INDIRECT_USES = {
    *(
        (code, Level.BLOCKER)
        for code in (*DIP_CODES, "unmanaged-pod", "local-data", "stuck-deletion", "unreachable-node")
    ),
    *(("other", level) for level in Level),
    ("masked-value", Level.ASSUMPTION),
    ("autoscaler-flag", Level.ASSUMPTION),
    ("other-namespace", Level.UNKNOWN),
    ("other-namespace", Level.ASSUMPTION),
    ("rescaling", Level.UNKNOWN),
    ("rescaling", Level.ASSUMPTION),
    (TODAYS_NODES, Level.ASSUMPTION),
}


def list_calls():
    for path in (*ROOT.glob("scheduler/**/*.py"), *ROOT.glob("dashboard/**/*.py")):
        source = path.read_text("utf-8")
        for node in ast.walk(ast.parse(source)) if any(name in source for name in BUILDERS) else ():
            if isinstance(node, ast.Call) and (level := BUILDERS.get(ast.unparse(node.func))):
                yield path, node, level


@pytest.mark.slow
def test_the_table_has_exactly_the_codes_and_levels_in_use():
    used, indirect = set(INDIRECT_USES), []
    for path, call, level in list_calls():
        if not isinstance(code := call.args[0], ast.Constant):
            indirect.append(path.name)
            continue
        used.add((code.value, level))
        if any(keyword.arg == "is_certain" for keyword in call.keywords):
            used.add((code.value, Level.BLOCKER))
    assert sorted(indirect) == INDIRECT_FILES
    rows = (row for group in CAVEAT_GROUPS.values() for row in group.items())
    assert {(code, level) for code, (levels, _) in rows for level in levels} == used


def test_no_code_is_in_two_groups():
    counts = Counter(code for group in CAVEAT_GROUPS.values() for code in group)
    assert [code for code, number in counts.items() if number > 1] == []
