"""The commands of a few fixes on a real control plane. `scripts/check_fixes.py` runs all of them."""

import pytest

from tests.cluster.fix_check import check_fix


@pytest.mark.parametrize(
    ("case", "kind"),
    [("large Job", "request"), ("polite class", "priority"), ("claim template", "claim-class"), ("fragmented", "move")],
)
def test_the_commands_make_every_replica_run(running_cluster, case, kind):
    assert check_fix(running_cluster, case, kind).commands
