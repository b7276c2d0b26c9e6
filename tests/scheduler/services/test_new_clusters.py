"""An empty cluster begins with the same settings, whoever creates it."""

import pytest

from scheduler import services, store
from scheduler.engine.settings import Settings
from scheduler.models import Cluster
from scheduler.services.resources.mirrors import create_mirror
from tests.dashboard.roles import ApiClient, create_user
from tests.scheduler.builders import a_cluster

pytestmark = [pytest.mark.django_db, pytest.mark.above_the_store]


def read_switches(cluster):
    settings = store.state_at(cluster.pk).settings
    return settings.controllers, settings.grace_periods, bool(settings.keyed_draws)


def test_an_empty_cluster_has_controllers_grace_periods_and_keyed_draws(admin_client):
    Cluster.objects.create(name="orm")
    services.cluster_create("python")
    services.cluster_create("tuned", settings=Settings(cycle_us=1))
    ApiClient(create_user("olga", "operator")).send("/clusters", {"name": "rest"})
    admin_client.post("/admin/scheduler/cluster/add/", {"name": "form", "seed": 1}, SERVER_NAME="localhost")
    assert list(map(read_switches, Cluster.objects.all())) == [(True, True, True)] * 5


def test_a_snapshot_and_a_mirror_begin_without_controllers():
    assert read_switches(a_cluster()) == read_switches(create_mirror("live", "context").cluster) == (False, True, False)
