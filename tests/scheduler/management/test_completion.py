"""`podium completion` for the shells that tests/test_cli.py does not run."""

import pytest

from tests.scheduler.commands import run


@pytest.mark.parametrize("shell", ["zsh", "fish"])
def test_the_script_has_commands_and_their_flags(capsys, shell):
    ran = run(capsys, "completion", shell)
    assert ran.status == 0
    assert [word for word in ("what-if", "import-cluster", "within-budget") if word not in ran.out] == []
