"""The nodes of a workload that is being updated."""

import pytest

from scheduler.models import Cluster, Pod
from tests.dashboard.uniteddeployments.united_page import ADDRESS, made
from tests.scheduler.playing import run

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.sqlite_only]


@pytest.fixture
def rolled(admin_client) -> Cluster:
    """Two subsets of four: of a one pod keeps the old revision, of b two."""
    cluster = made(replicas=8)
    run(cluster.pk, 12)
    wish = {"image": "app:2", "partition.a": "1", "partition.b": "2"}
    assert admin_client.post(ADDRESS, wish, SERVER_NAME="localhost").status_code == 302
    run(cluster.pk, 60)
    return cluster


@pytest.mark.slow
def test_the_overview_is_told_which_nodes_have_new_pods_and_which_only_old_ones(browser, rolled):
    images = [(pod.node_name, pod.manifest["spec"]["containers"][0]["image"]) for pod in Pod.objects.all()]
    new = {node for node, image in images if image == "app:2"}
    workload = browser.get(f"/c/{rolled.name}/changing.json").json()["workload"]
    assert (set(workload["new"]), set(workload["old"])) == (new, dict(images).keys() - new)
    assert browser.get(f"/c/{rolled.name}/changing.json?at=1").json() == {"workload": None}
