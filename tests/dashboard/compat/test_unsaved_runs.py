"""An edit with `?settle=1` whose run the database rejects."""

import pytest
from django.urls import reverse

from scheduler.models import Node
from tests.scheduler.builders import a_cluster
from tests.scheduler.services.full_disk import fill_disk
from tests.services import redis_socket, redis_url

pytestmark = [
    pytest.mark.django_db(transaction=True),
    pytest.mark.usefixtures("redis_url"),
    pytest.mark.database_specific,
]
__all__ = ["redis_socket", "redis_url"]


@pytest.fixture(autouse=True)
def plain_static_and_layer(plain_static):
    """Keep the channel layer on Redis."""


@pytest.fixture
def cluster(admin_client):
    admin_client.raise_request_exception = False
    return a_cluster(name="full")


@pytest.mark.slow
def test_an_edit_whose_run_cannot_be_stored_is_called_saved(cluster, admin_client):
    with fill_disk(after=1):
        response = admin_client.post("/c/full/nodes/node-0/?settle=1", {"form": "cordon"}, follow=True)
        assert admin_client.get("/healthz").status_code == 503
        address = reverse("edit-run", args=("full", cluster.edits.get().last_seq))
        again = admin_client.post(address, headers={"accept": "application/json"})
    assert all("The edit is saved, but was not simulated." in answer.text for answer in (response, again))
    assert Node.objects.get(name="node-0").unschedulable
