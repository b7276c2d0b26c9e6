"""When the database rejects writes, the run state, the health check and commands all say so."""

import pytest
from django.db import OperationalError, connection

from scheduler.models import Event, Pod
from scheduler.runner import loop
from scheduler.services import run_start
from scheduler.services.write_failures import STOP_REASON
from tests.scheduler.builders import a_cluster
from tests.scheduler.running import runner, seqs, turns

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.usefixtures("redis_url", "plain_static")]
__all__ = ["runner"]


def reject_writes(*statements):
    def wrapper(execute, sql, *arguments):
        if sql.startswith(statements):
            raise OperationalError("database or disk is full")
        return execute(sql, *arguments)

    return connection.execute_wrapper(wrapper)


@pytest.mark.parametrize(
    "statements", [("INSERT", "UPDATE"), ('UPDATE "scheduler_cluster" SET "seq"',)], ids=["all", "log only"]
)
def test_a_run_stops_visibly_and_can_be_resumed(runner, admin_client, monkeypatch, statements):
    monkeypatch.setattr(loop, "DATABASE_PAUSE_SECONDS", 0)
    cluster = a_cluster(name="full")
    run_start(cluster.pk, speed=0)
    with reject_writes(*statements):
        for _ in range(loop.DATABASE_ATTEMPTS + 1):
            runner.turn()
        state = admin_client.get("/c/full/state.json").json()["cluster"]
        assert (state["wanted"], state["wanted_reason"]) == ("paused", STOP_REASON)
        assert admin_client.get("/healthz").status_code == 503
    assert turns(runner, cluster).wanted_reason == STOP_REASON

    run_start(cluster.pk)
    assert admin_client.get("/c/full/state.json").json()["cluster"]["wanted"] == "running"
    turns(runner, cluster)
    assert not Pod.objects.filter(node_name="").exists()
    assert seqs(cluster) == list(range(1, cluster.seq + 1))
    assert admin_client.get("/healthz").status_code == 200


@pytest.mark.parametrize("command", ["step", "pause", "cordon", "branch"])
def test_a_command_answers_in_json(admin_client, command):
    cluster = a_cluster(name="full")
    admin_client.raise_request_exception = False
    with reject_writes("INSERT", "UPDATE"):
        response = admin_client.post("/c/full/commands/", {"command": command, "node": "node-0"}, "application/json")
    assert (response.status_code, response.json()["ok"]) == (503, False)
    assert Event.objects.count() == cluster.seq
