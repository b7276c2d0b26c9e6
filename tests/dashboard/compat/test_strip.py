"""`run.json` still has the strip that the run's list has replaced."""

import pytest

from scheduler.services.loading.imports import DEMOS
from tests.dashboard.lanes.drawn_queues import check_picture
from tests.scheduler.random_life import Life


@pytest.mark.django_db
@pytest.mark.parametrize("deeds", [0, 20])
def test_the_strip_has_the_queues_of_each_moment(admin_client, deeds):
    cluster = DEMOS["tour"]()
    Life(cluster.pk, 100).live(deeds)
    picture = admin_client.get("/c/tour/run.json", {"strip": 1}).json()["picture"]
    assert [lane["is_strip"] for lane in picture["lanes"]] == [True]
    check_picture(cluster, picture)
