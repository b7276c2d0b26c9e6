"""What the top bar and a following page ask of the server."""

import pytest

from scheduler import services
from scheduler.selectors import steps
from tests.scheduler.builders import a_cluster

pytestmark = pytest.mark.django_db


def test_a_quick_summary_predicts_only_for_a_small_cluster(admin_client, monkeypatch):
    cluster = a_cluster(3, 1, 0, name="demo")
    assert "default/web-0" in admin_client.get("/c/demo/step.json?quick=1").json()["next"]
    monkeypatch.setattr(steps, "_MAX_QUICK_ROWS", 2)
    assert admin_client.get("/c/demo/step.json?quick=1").json()["next"] == "Step to see."
    services.take_step(cluster.pk)
    summary = admin_client.get("/c/demo/step.json?quick=1").json()
    assert "default/web-0" in summary["last"]
    assert (summary["next"], summary["is_done"]) == ("Step to see.", False)
    assert admin_client.get("/c/demo/step.json").json()["is_done"]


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
