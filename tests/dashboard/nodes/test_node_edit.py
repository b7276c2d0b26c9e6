"""A node's resources in the form of the admin: what is written, whom it wakes, doubts."""

import re

import pytest

from scheduler import services
from scheduler.models import Node
from scheduler.services.resources.node_changes import describe_over_capacity
from tests.scheduler.builders import a_node, a_pod

pytestmark = pytest.mark.django_db


@pytest.fixture
def lab():
    node = a_node("n", cpu="4")
    node["status"]["capacity"] = dict(node["status"]["allocatable"])
    made = services.cluster_create("lab", [node, a_pod("big", cpu="6"), a_pod("huge", cpu="64")])
    for _ in range(2):
        services.cycle_step(made.pk)
    return made


def allocatable():
    return Node.objects.get(name="n").manifest["status"]["allocatable"]


@pytest.mark.slow
def test_the_admin_names_the_pods_that_more_cpu_wakes(lab, admin_client):
    pk = Node.objects.get(name="n").pk
    form = admin_client.get(f"/admin/scheduler/node/{pk}/change/").context["adminform"].form
    manifest = form["manifest"].value().replace("cpu: '4'", "cpu: '8'", 1).replace('cpu: "4"', 'cpu: "8"', 1)
    fields = {"manifest": manifest, "base": form["base"].value(), "drawn": form["drawn"].value(), "tab": "yaml"}
    answer = admin_client.post(f"/admin/scheduler/node/{pk}/change/", fields, follow=True).content.decode()
    assert allocatable()["cpu"] == "8"
    assert re.search(r"1 pending pod was moved to \w+: <a[^>]*>default/big</a>\.", answer)
    assert "Allocatable exceeds capacity" in answer


def test_only_what_is_above_the_capacity_is_doubted():
    status = {
        "capacity": {"cpu": "8", "memory": "1Gi"},
        "allocatable": {"cpu": "8000m", "memory": "1024Mi", "x/y": "9"},
    }
    assert describe_over_capacity({"status": status}) == describe_over_capacity({}) == ""
    status["allocatable"]["cpu"] = "8001m"
    assert "cpu 8001m (capacity 8)." in describe_over_capacity({"status": status})
