"""A pod's row has the status and the phase that kubectl shows, at each moment of its life."""

from itertools import product

import pytest

from scheduler.engine.objects import merge_patch
from scheduler.engine.settings import Settings
from scheduler.models import Node, Pod
from scheduler.selectors.past import as_of, rows_of
from scheduler.services import cluster_branch, cluster_reset, profile_change, take_step, undo
from scheduler.services.writing.projection.rebuild import differences
from tests.dashboard.kube.client import PODS, KubeClient
from tests.dashboard.roles import create_user
from tests.scheduler.builders import a_cluster, a_deployment, a_pod

pytestmark = pytest.mark.django_db
INITIALIZERS = [{"name": "init", "image": "init:1"}]


@pytest.fixture
def read_statuses():
    user = create_user("ada", "admin")

    def read(cluster):
        kube, rows = KubeClient(user, cluster), cluster.pod_set.all()
        assert {row.name: row.status for row in rows} == {row["Name"]: row["Status"] for row in kube.print_table(PODS)}
        phases = {pod["metadata"]["name"]: pod["status"]["phase"] for pod in kube.get(PODS)["items"]}
        assert {row.name: row.phase for row in rows} == phases
        assert differences(cluster.pk) == []
        return [row.status for row in rows]

    return read


def bind_replica(**spec):
    deployment = merge_patch(a_deployment(), {"spec": {"template": {"spec": spec}}})
    cluster = a_cluster(pods=0, bound=0, more=[deployment], settings={"controllers": True})
    while not cluster.pod_set.exclude(node=None):
        assert take_step(cluster.pk)
    cluster.refresh_from_db()
    return cluster


@pytest.mark.slow
@pytest.mark.parametrize(
    ("spec", "status"), [({}, "ContainerCreating"), ({"initContainers": INITIALIZERS}, "Init:0/1")]
)
def test_a_bound_pod_starts_before_it_runs(read_statuses, spec, status):
    cluster = bind_replica(**spec)
    assert read_statuses(cluster) == read_statuses(cluster_branch(cluster.pk)) == [status]
    take_step(cluster.pk)
    assert read_statuses(cluster) == ["Running"]
    assert rows_of(Pod, as_of(cluster, cluster.seq)).first().status == status
    cluster_reset(cluster.pk, cluster.seq)
    assert read_statuses(cluster) == [status]


def test_without_controllers_no_pod_waits_to_start(read_statuses):
    cluster = bind_replica()
    profile_change(cluster.pk, {}, settings=Settings(controllers=False))
    assert read_statuses(cluster) == ["Running"]
    undo(cluster.pk)
    assert read_statuses(cluster) == ["ContainerCreating"]


@pytest.mark.slow
def test_a_pending_pod_starts_only_while_its_node_exists(read_statuses):
    cluster = a_cluster(pods=0, bound=0, more=[a_pod("web", nodeName="late") | {"status": {"phase": "Pending"}}])
    assert read_statuses(cluster) == ["Pending"]
    Node.objects.create(cluster=cluster, name="late")
    assert read_statuses(cluster) == ["ContainerCreating"]
    undo(cluster.pk)
    assert read_statuses(cluster) == ["Pending"]


def test_a_real_pod_that_its_kubelet_has_not_reported_stays_pending(read_statuses):
    pod = a_pod("web", nodeName="node-0") | {"status": {"phase": "Pending", "qosClass": "Burstable"}}
    assert read_statuses(a_cluster(pods=0, bound=0, more=[pod])) == ["Pending"]


@pytest.mark.slow
def test_a_partial_status_is_completed_alike(read_statuses):
    reports = [
        {},
        {"reason": "Shutdown"},
        {"containerStatuses": []},
        {"containerStatuses": None},
        {"initContainerStatuses": []},
        {"initContainerStatuses": [{"name": "init", "state": {"waiting": {"reason": "ErrImagePull"}}}]},
        {"conditions": [{"type": "Initialized", "status": "True"}]},
        *({"conditions": [{"type": "Ready", "status": "False", "reason": why}]} for why in ("FailedMount", "Other")),
    ]
    specs = [{}, {"nodeName": "gone"}, {"nodeName": "node-0"}, {"nodeName": "node-0", "initContainers": INITIALIZERS}]
    phases = [None, "Pending", "Running", "Succeeded", "Failed", "Unknown"]
    pods = [
        a_pod(f"{str(phase).lower()}-{specs.index(spec)}-{reports.index(report)}", **spec)
        | {"status": {"phase": phase, **report}}
        for phase, spec, report in product(phases, specs, reports)
    ]
    assert len(read_statuses(a_cluster(pods=0, bound=0, more=pods))) == len(pods)
