"""The demo for kubectl."""

import time

import pytest
from django.core.management import call_command

from scheduler import store
from scheduler.engine.clock import SECOND_US
from scheduler.models import Cluster, Node
from scheduler.services.resources.objects import objects_apply
from scheduler.services.running.steps import take_step
from tests.engine.workload_world import a_workload


@pytest.mark.django_db
def test_the_lab_has_four_different_empty_nodes_and_starts_now():
    before_us = int(time.time()) * SECOND_US
    call_command("demo", "--lab")
    with store.reading(Cluster.objects.get(name="lab", is_demo=True).pk) as state:
        assert len({node.status.allocatable["cpu"] for node in state.objects("Node")}) == 4
        assert (len(state.pods), state.settings.controllers) == (0, True)
        assert before_us <= state.now_us <= time.time() * SECOND_US


@pytest.mark.django_db
def test_a_stateful_set_with_claims_runs_in_the_lab():
    call_command("demo", "--lab")
    cluster_id = Cluster.objects.get(name="lab").pk
    spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    claims = [{"metadata": {"name": "data"}, "spec": spec}]
    objects_apply(cluster_id, [a_workload("StatefulSet", 2, volumeClaimTemplates=claims) | {"apiVersion": "apps/v1"}])
    while take_step(cluster_id):
        pass
    with store.reading(cluster_id) as state:
        assert [bool(pod.node_name) for pod in state.pods.values()] == [True, True]
    assert set(Node.objects.values_list("version", flat=True)) == {"v1.34.1"}
