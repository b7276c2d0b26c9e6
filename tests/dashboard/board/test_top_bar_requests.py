"""What the top bar and a following page ask of the server."""

import pytest

from scheduler import services
from tests.scheduler.builders import a_cluster

pytestmark = pytest.mark.django_db


def test_a_replay_takes_several_steps_at_a_time(admin_client):
    cluster = a_cluster(3, 3, 0, name="demo")
    ends = [services.take_step(cluster.pk) for _ in range(3)]
    address = f"/c/demo/position.json?at={cluster.seq}&to=forward&steps="
    assert [admin_client.get(f"{address}{number}").json()["at"] for number in (1, 2, 9)] == [*ends[:2], None]


@pytest.mark.slow
def test_a_refresh_leaves_a_message_for_the_next_page(admin_client):
    a_cluster(name="demo")
    branch = admin_client.post("/c/demo/commands/", {"command": "branch"}, content_type="application/json").json()
    admin_client.get("/c/demo/pods/", headers={"X-Background": "1"})
    assert "data-message-text" in admin_client.get(branch["address"]).text
