"""A page in the past says when the latest state no longer follows from its moment."""

import pytest

from scheduler import services
from tests.dashboard.board.frames.fetching import fetch
from tests.scheduler.builders import a_cluster
from tests.scheduler.playing import read_head

pytestmark = pytest.mark.django_db


@pytest.mark.sweep
@pytest.mark.parametrize("page", ["board", "quiet", "admin"])
def test_only_a_moment_that_was_cleared_is_called_undone(admin_client, page):
    cluster = a_cluster(2, 3, 0, "demo")
    start = read_head(cluster)
    services.take_step(cluster.pk)
    stepped = read_head(cluster)
    services.take_step(cluster.pk)

    def find_undone():
        return [at for at in (start, stepped) if "was undone" in fetch(admin_client, page=page, at=at)["status"]]

    assert find_undone() == []
    services.cluster_reset(cluster.pk, start)
    assert find_undone() == [stepped]
