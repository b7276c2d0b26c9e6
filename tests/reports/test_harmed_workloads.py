"""The columns of harmed workloads."""

import pytest

from scheduler.reports.harmed_workloads import WorkloadGroup, _GroupedWorkload, arrange_groups


@pytest.mark.parametrize(("workloads", "rows", "more"), [(7, 7, ""), (8, 8, ""), (9, 7, "2 more")])
def test_a_column_folds_rows_only_if_that_saves_space(workloads, rows, more):
    keys = [("Deployment", "shop", f"app-{number}") for number in range(workloads)]
    members = [_GroupedWorkload(key, 1, 2, True, 0, 0, "") for key in keys]
    (column,) = arrange_groups([WorkloadGroup("lacking", "", members)], "ended")
    assert (len(column.rows), column.more, len(column.folded)) == (rows, more, workloads - rows)
