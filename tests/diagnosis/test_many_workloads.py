"""A diagnosis does not go over all nodes for each workload."""

from unittest.mock import patch

import pytest

from scheduler.engine.cluster.columns import Columns
from scripts.busy_cluster import build_cluster


@pytest.mark.slow
def test_the_spread_of_all_workloads_is_checked_on_the_same_columns(diagnose, monkeypatch):
    monkeypatch.setattr("scheduler.diagnosis.notes._MAX_EXPLAINED", 0)  # a replay has its own columns
    with patch.object(Columns, "_build_column", autospec=True, side_effect=Columns._build_column) as build:
        _, report = diagnose(build_cluster(30))
    assert "uneven" in str(report)
    assert sum(call.args[1][0] == "label" for call in build.call_args_list) < 10
