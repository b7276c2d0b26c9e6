"""A call that looks like ordinary Django does what was asked, or raises."""

import pickle

import pytest
from django.core.exceptions import ValidationError
from django.db import connection, models
from django.db.models import Count, F, Prefetch, Value
from django.forms import modelform_factory
from django.test.utils import CaptureQueriesContext

from scheduler import services, store
from scheduler.engine.errors import Invalid, Refused
from scheduler.models import Cluster, KubeObject, Node, Pod, QueueEntry
from scheduler.services.writing.projection import differences
from tests.scheduler.builders import a_deployment, a_node, a_pod
from tests.scheduler.playing import read_head

pytestmark = pytest.mark.django_db


def own(manifest, kind, name):
    owner = {"apiVersion": "apps/v1", "kind": kind, "name": name, "uid": f"uid-default-{name}", "controller": True}
    manifest["metadata"]["ownerReferences"] = [owner]
    return manifest


def label(manifest, **labels):
    manifest["metadata"]["labels"] = labels
    return manifest


@pytest.fixture
def cluster():
    replica_set = own(a_deployment(name="web-1") | {"kind": "ReplicaSet"}, "Deployment", "web")
    bound = label(own(a_pod("bound", nodeName="a"), "ReplicaSet", "web-1"), app="web", tier="a_b")
    objects = [
        a_node("a"),
        a_node("b"),
        a_deployment(name="web"),
        replica_set,
        bound,
        label(a_pod("waiting"), app="Web"),
    ]
    return services.cluster_create("test", objects)


@pytest.fixture
def pod(cluster):
    return Pod.objects.get(name="bound")


def test_a_change_through_a_relation_is_saved_and_reads_stay_fresh(pod):
    before = pod.node
    pod.node.unschedulable = True
    pod.node.save()
    pod.node.manifest["metadata"]["labels"].update(rack=pod.node.name)
    pod.node.save()
    assert Node.objects.get(unschedulable=True, labels__contains={"rack": "a"}).name == "a"
    Node.objects.update(milli_cpu=1234)
    assert (pod.node.milli_cpu, before.unschedulable) == (1234, False)
    assert pickle.loads(pickle.dumps(pod)).node.milli_cpu == 1234


def test_a_change_through_two_relations_is_saved(pod):
    pod.workload.manifest["spec"]["replicas"] = 4
    pod.workload.save()
    assert KubeObject.objects.get(name="web").manifest["spec"]["replicas"] == 4


def test_unsaved_changes_end_with_a_refresh_or_with_their_object(cluster, pod):
    pod.node.unschedulable = True
    Node.objects.update(milli_cpu=1234)
    assert (pod.node.unschedulable, pod.node.milli_cpu) == (True, 1234)
    pod.refresh_from_db()
    assert not pod.node.unschedulable
    pod.node.unschedulable = True
    Node.objects.get(name="a").delete()
    assert pod.node is None
    cluster.nodes.create(name="a")
    assert not pod.node.unschedulable


@pytest.mark.sweep
@pytest.mark.parametrize("prefetched", [(), ("pods",), (Prefetch("pods", Pod.objects.order_by("name")),)])
def test_a_nodes_pods_creates_pods_on_it(cluster, prefetched):
    node = Node.objects.prefetch_related(*prefetched).get(name="b")
    node.pods.filter(priority=0).create(name="w")
    node.pods.create(cluster=cluster, name="x")
    assert [node.pods.get_or_create(name="y")[1] for _ in range(2)] == [True, False]
    assert [node.pods.update_or_create(name="z")[1] for _ in range(2)] == [True, False]
    assert [(pod.name, pod.node_name) for pod in node.pods] == [(name, "b") for name in "wxyz"]


def test_a_relation_creates_a_member_or_nothing(cluster, pod):
    for relation, values in [
        (pod.node.pods, {"node_name": "b"}),
        (pod.node.pods, {"node": None}),
        (pod.controller.controlled_pods, {}),
        (pod.workload.pods.all(), {"cluster": cluster}),
        (pod.workload.pods, {"manifest": a_pod("x")}),
    ]:
        with pytest.raises(Refused):
            relation.create(name="x", **values)
    assert read_head(cluster) == cluster.seq
    assert pod.workload.pods.create(manifest=own(a_pod("x"), "ReplicaSet", "web-1")).workload.name == "web"


def test_labels_are_matched_whole_and_by_case(cluster):
    for wanted, names in [
        ({"app": "web"}, ["bound"]),
        ({"app": "Web"}, ["waiting"]),
        ({"tier": "a_b", "app": "web"}, ["bound"]),
        ({"tier": "a_b", "app": "Web"}, []),
        ({"app": "we"}, []),
        ({"app": "w_b"}, []),
        ({"app": "web,tier=a_b"}, []),
        ({}, ["bound", "waiting"]),
        ("tier=a", ["bound"]),
    ]:
        assert [pod.name for pod in Pod.objects.filter(labels__contains=wanted)] == names, wanted
        assert Pod.objects.exclude(labels__contains=wanted).count() == 2 - len(names), wanted
    assert Node.objects.get(pods__labels__contains={"app": "web"}).name == "a"
    assert Node.objects.exclude(pods__labels__contains={"app": "web"}).get().name == "b"
    assert Pod.objects.get(manifest__contains='"nodeName"').name == "bound"


@pytest.mark.parametrize(
    ("model", "lookup"),
    [
        (Pod, {"manifest__contains": {"kind": "Pod"}}),
        (Pod, {"node__manifest__icontains": {"kind": "Node"}}),
        (Pod, {"labels": {"app": "web"}}),
        (Pod, {"labels__contains": ["app"]}),
        (Pod, {"labels__contains": {"replicas": 1}}),
        (QueueEntry, {"unschedulable_plugins__contains": ["NodeAffinity"]}),
    ],
)
def test_a_search_that_could_find_nothing_is_refused(model, lookup):
    with pytest.raises(Invalid):
        model.objects.filter(**lookup)


def test_a_cluster_has_nodes_and_pods_and_queries_may_still_use_those_names(cluster, pod):
    cluster.nodes.create(name="c")
    assert ([node.name for node in cluster.nodes], cluster.pods.count()) == (["a", "b", "c"], 2)
    assert Cluster.objects.annotate(nodes=Count("node")).get().nodes == 3
    bound = Prefetch("pod_set", Pod.objects.filter(node_name="a"), to_attr="pods")
    assert Cluster.objects.prefetch_related(bound).get().pods == [pod]
    assert Pod.objects.annotate(workload=F("owner")).get(name="bound").workload == "ReplicaSet/web-1"
    assert KubeObject.objects.annotate(pods=Value(7)).first().pods == 7
    with pytest.raises(AttributeError):
        pod.workload = pod.controller


def bind_form(model, data, instance=None):
    return modelform_factory(model, fields=list(data))(data, instance=instance)


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("model", "data", "field"),
    [
        (Node, {"name": "A_b"}, "name"),
        (Node, {"name": "a b"}, "name"),
        (Node, {"name": "a"}, "name"),
        (Node, {"name": ""}, "name"),
        (Node, {"name": "new", "zone": "no zone"}, "zone"),
        (Node, {"name": "new", "milli_cpu": -1}, "milli_cpu"),
        (Node, {"name": "new", "pod_count": 3}, "__all__"),
        (Pod, {"name": "new", "memory": -1}, "memory"),
        (Pod, {"name": "new", "namespace": "No"}, "namespace"),
        (Pod, {"name": "new", "manifest": '{"spec": {"containers": 1}}'}, "manifest"),
        (Pod, {"name": "new", "manifest": "[1]"}, "manifest"),
        (Pod, {"name": "new", "manifest": '"x"'}, "manifest"),
    ],
)
def test_a_form_shows_once_what_save_would_refuse(cluster, model, data, field):
    errors = bind_form(model, data | {"cluster": cluster.pk}).errors
    assert {name: len(messages) for name, messages in errors.items()} == {field: 1}, errors


def test_a_change_is_checked_against_the_stored_object(pod):
    assert "cannot be changed" in str(bind_form(Node, {"name": "c"}, pod.node).errors)
    pod.manifest["spec"]["nodeName"] = "b"
    with pytest.raises(ValidationError, match="immutable"):
        pod.clean()


def test_clean_checks_values_alone_and_obeys_the_options_of_full_clean(cluster):
    with pytest.raises(ValidationError, match="milli_cpu"):
        Node(cluster=cluster, name="c", milli_cpu="lots").clean()
    Node(cluster=cluster, name="a").full_clean(validate_constraints=False)


def test_a_view_may_supply_what_its_form_lacks(cluster):
    assert list(bind_form(Node, {"name": "A_b"}).errors) == ["name"]
    for model, data, later in [
        (Node, {"name": "c"}, {"cluster": cluster}),
        (Node, {"cluster": cluster.pk, "zone": "z"}, {"name": "d"}),
        (Pod, {"cluster": cluster.pk, "name": "bound"}, {"namespace": "kube-system"}),
        (KubeObject, {"cluster": cluster.pk, "name": "api"}, {"manifest": a_deployment(name="api")}),
    ]:
        row = bind_form(model, data).save(commit=False)
        for name, value in later.items():
            setattr(row, name, value)
        row.save()
        assert model.objects.get(pk=row.pk)


def test_cleaning_writes_nothing(cluster, pod):
    pod.node.zone = "z"
    with CaptureQueriesContext(connection) as queries:
        for row in (Node(cluster=cluster, name="new"), Pod(cluster=cluster, name="new"), pod.node, pod):
            row.full_clean()
    assert {query["sql"].split()[0] for query in queries} == {"SELECT"}
    assert (len(list(store.state_at(cluster.pk).objects("Node"))), differences(cluster.pk)) == (2, [])


def test_a_column_that_was_loaded_with_its_peers_is_not_saved_as_a_change(cluster):
    first, second = cluster.nodes.fetch_mode(models.FETCH_PEERS).defer("zone", "pod_count")
    assert (first.zone, first.pod_count) == (cluster.nodes.first().zone, 1)
    cluster.nodes.update(zone="newer")
    for node in (first, second):
        node.save()
    assert [node.zone for node in cluster.nodes] == ["newer", "newer"]


def test_values_may_take_the_name_of_a_relation(cluster):
    pods = cluster.pods.order_by("name")
    assert list(pods.values("name", node=F("node_name"))) == [
        {"name": "bound", "node": "a"},
        {"name": "waiting", "node": ""},
    ]
    counted = pods.values(node=F("node_name")).filter(node="a").annotate(count=Count("pk")).order_by("node")
    assert list(counted) == [{"node": "a", "count": 1}]
    assert list(cluster.nodes.values(pods=F("max_pods"))) == [{"pods": 110}] * 2
    assert list(QueueEntry.objects.values(queued_pod=F("pod"))) == [{"queued_pod": "default/waiting"}]
    assert list(pods.values("namespace").values(node=Count("pk")).order_by()) == [{"node": 2}]
    with pytest.raises(ValueError, match="conflicts with a field"):
        pods.values(cluster=F("uid"))


@pytest.mark.parametrize("typed", ["My Node", "a"])
def test_a_view_that_finishes_an_instance_can_leave_the_check_to_save(cluster, typed):
    assert not bind_form(Node, {"name": typed}, Node(cluster=cluster)).is_valid()
    form = bind_form(Node, {"name": typed}, Node(cluster=cluster))
    form.instance.is_checked_by_form = True
    assert form.is_valid()
    node = form.save(commit=False)
    with pytest.raises((Invalid, Refused)):
        node.save()
    node.name = "my-node"
    node.save()
    assert cluster.nodes.filter(name="my-node").exists()
