"""A write through the ORM is an edit, or fails clearly and changes nothing."""

import random
import re
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from functools import partial
from pathlib import Path
from threading import Barrier

import pytest
from django.core import serializers
from django.core.exceptions import ValidationError
from django.core.management import CommandError, call_command
from django.db import connection, transaction
from django.db.models import F, QuerySet
from django.db.models.signals import post_delete, post_save
from django.forms import modelform_factory
from django.test.utils import CaptureQueriesContext

from scheduler import execution, store
from scheduler.engine.errors import Invalid, PodiumError, Refused
from scheduler.engine.objects import merge_patch
from scheduler.models import Cluster, Event, KubeObject, Node, Pod, Profile, QueueEntry, UnitedDeployment
from scheduler.models.mirror import Mirror
from scheduler.selectors.inventory import get_workloads
from scheduler.services import nodes_cordon, take_step, undo
from scheduler.services.edits.log_faults import find_first_contradiction
from scheduler.services.writing import commit
from scheduler.services.writing.projection import differences
from scheduler.services.writing.projection.rebuild import snapshot
from scheduler.store import replay
from scheduler.store.cache import LRUCache
from tests.sampling import IS_FULL
from tests.scheduler.admin import admin_page
from tests.scheduler.builders import a_cluster, a_deployment, a_node, a_pod
from tests.scheduler.transactions import roll_back_to_savepoint

pytestmark = pytest.mark.django_db
TAINT = {"key": "team", "value": "a", "effect": "NoSchedule"}


@pytest.fixture
def cluster():
    return a_cluster(nodes=2, pods=1, bound=1)


@pytest.fixture
def node(cluster):
    return Node.objects.get(name="node-1")


@contextmanager
def roll_back():
    with transaction.atomic():
        yield
        transaction.set_rollback(True)


@contextmanager
def expect_no_change(cluster):
    def read():
        return list(Cluster.objects.values()), Event.objects.count(), snapshot(cluster.pk)

    before = read()
    yield
    assert read() == before


def save(row, **values):
    for name, value in values.items():
        setattr(row, name, value)
    row.save()


def test_the_reference_drains_a_node_without_the_models():
    page, names = Path(__file__).parents[3] / "docs/reference/python-api.md", {}
    exec(re.findall(r"```python\n(.*?)```", page.read_text(), re.DOTALL)[2], names)
    assert names["run"].deleted.keys() & names["run"].bound.keys()


@pytest.mark.slow
def test_the_example_of_the_reference_runs(admin_client, plain_static):
    page = Path(__file__).parents[3] / "docs/reference/python-api.md"
    call_command("shell", command=re.search(r"```python\n(.*?)```", page.read_text(), re.DOTALL)[1])
    node, pod = Node.objects.get(), Pod.objects.get()
    assert (node.milli_cpu, node.memory, node.max_pods, node.zone) == (4000, 16 * 2**30, 110, "z1")
    assert node.unschedulable
    assert ",kubernetes.io/hostname=a," in node.labels
    assert (pod.key, pod.milli_cpu, pod.memory, pod.node) == ("default/web", 500, 256 * 2**20, node)
    for row in (node.cluster, node, pod):
        assert admin_client.get(row.get_absolute_url()).status_code == 200


@pytest.mark.sweep
@pytest.mark.parametrize(
    "write",
    [
        lambda node: save(node, unschedulable=True),
        lambda node: save(node, milli_cpu=100),
        lambda node: save(node, max_pods=0),
        lambda node: (node.manifest["status"]["allocatable"].update(cpu="100m"), node.save()),
        lambda node: node.delete(),
        lambda node: Node.objects.filter(pod_count=0).delete(),
        lambda node: Node.objects.filter(pod_count=0).update(memory=F("memory") / 1024),
        lambda node: Node.objects.update_or_create(name=node.name, defaults={"unschedulable": True}),
        lambda node: save(Node.objects.only("pk").get(pk=node.pk), unschedulable=True),
    ],
)
def test_the_scheduler_sees_a_write_to_the_best_node(cluster, node, write):
    write(node)
    take_step(cluster.pk)
    assert Pod.objects.get(name="web-0").node_name == "node-0"
    assert differences(cluster.pk) == []


def test_a_united_deployment_spreads_over_the_zones_and_scales():
    cluster = Cluster.objects.create(name="mine")
    for zone in "ab":
        cluster.node_set.create(name=zone, zone=zone)
    assert UnitedDeployment.objects.create(cluster=cluster, name="web", replicas=1).replicas == 1
    assert UnitedDeployment.objects.update(replicas=4) == 1
    while take_step(cluster.pk):
        pass
    assert [node.pods.count() for node in Node.objects.all()] == [2, 2]


def test_objects_are_created_from_manifests_and_as_copies(cluster, node):
    manifest = a_pod("given", namespace="kube-system")
    pod = Pod.objects.create(cluster=cluster, manifest=manifest, milli_cpu=0)
    assert (pod.key, pod.milli_cpu, pod.queue) == ("kube-system/given", 0, "active")
    assert manifest == a_pod("given", namespace="kube-system")
    high = KubeObject.objects.create(cluster=cluster, kind="PriorityClass", name="high", manifest={"value": 9})
    assert high.object_key == ("PriorityClass", "", "high")
    save(node, id=None, name="copy")
    assert ",kubernetes.io/hostname=copy," in node.labels
    assert len({row.uid for row in Node.objects.all()}) == 3


def test_a_stale_instance_writes_only_its_own_changes(cluster, node):
    pod = Pod.objects.get(name="web-0")
    seq = take_step(cluster.pk)
    save(cluster, description="mine")
    assert Cluster.objects.values_list("seq", "description").get() == (seq, "mine")
    nodes_cordon(cluster.pk, [node.name])
    node.manifest["spec"] = {"taints": [TAINT]}
    save(node, zone="moved")
    assert (node.unschedulable, node.zone, node.pod_count) == (True, "moved", 1)
    assert node.taints == "node.kubernetes.io/unschedulable:NoSchedule, team=a:NoSchedule"
    pod.manifest["metadata"]["labels"]["team"] = "a"
    pod.save()
    assert (pod.node, pod.phase, pod.labels) == (node, "Running", ",app=web,team=a,")


def test_the_later_of_two_changes_to_a_taint_wins(node):
    save(node, manifest=node.manifest | {"spec": {"taints": [TAINT]}})
    for instance, value in [(Node.objects.get(pk=node.pk), value) for value in "bc"]:
        instance.manifest["spec"]["taints"][0]["value"] = value
        instance.save()
    assert Node.objects.get(pk=node.pk).taints == "team=c:NoSchedule"


def test_a_stale_instance_writes_a_value_that_is_assigned_again(cluster, node):
    save(node, unschedulable=True)
    undo(cluster.pk)
    save(node, unschedulable=True)
    Cluster.objects.update(description="theirs")
    save(cluster, description="")
    assert Node.objects.get(unschedulable=True, cluster__description="") == node


def test_cleaning_and_reloading_are_not_changes(cluster, node):
    node.refresh_from_db()
    del node.zone
    node.full_clean()
    Node.objects.update(unschedulable=True, zone="moved")
    with expect_no_change(cluster):
        node.save()


def test_a_model_form_can_ask_for_the_default_of_a_column(cluster):
    values = {"cluster": cluster.pk, "name": "web", "replicas": 1}
    assert modelform_factory(UnitedDeployment, fields=list(values))(values).save().replicas == 1


def test_full_clean_accepts_what_save_fills_in(cluster):
    pod = Pod(cluster=cluster, name="new")
    pod.full_clean()
    pod.save()
    assert pod.milli_cpu == 250
    with pytest.raises(ValidationError, match="valid JSON"):
        Pod(cluster=cluster, manifest="kind: Pod").full_clean()


def test_a_pod_is_created_on_a_node_of_its_cluster(cluster, node):
    assert cluster.pod_set.create(name="new", node=node) == node.pods.get()
    with pytest.raises(Invalid, match="pod's cluster"):
        a_cluster().pod_set.create(name="new", node=node)


@pytest.mark.parametrize(("milli_cpu", "capacity"), [(4500, "5"), (9000, "9")])
def test_capacity_is_never_below_allocatable(node, milli_cpu, capacity):
    node.manifest["status"]["capacity"] = {"cpu": "5"}
    save(node, milli_cpu=milli_cpu)
    assert node.manifest["status"]["capacity"]["cpu"] == capacity


def test_a_cluster_cannot_take_a_name_without_a_url(cluster):
    for rename in (lambda: save(cluster, name="My cluster"), lambda: Cluster.objects.update(name="")):
        with expect_no_change(cluster), pytest.raises(Invalid, match=r"lower-case|blank"):
            rename()


def test_a_manifest_that_bypassed_the_log_is_reported_by_field(cluster, node):
    node.manifest["status"]["allocatable"]["cpu"] = "1"
    Node._base_manager.filter(pk=node.pk).update(manifest=node.manifest)
    assert differences(cluster.pk) == ["Node node-1: manifest.status.allocatable.cpu is '1', expected '4'"]


def test_update_fields_leaves_other_changes_for_later(node):
    node.zone, node.max_pods = "moved", 5
    node.save(update_fields=["zone"])
    assert Node.objects.values_list("zone", "max_pods").get(pk=node.pk) == ("moved", 110)
    node.save()
    assert Node.objects.get(pk=node.pk).max_pods == 5


def test_a_write_that_changes_nothing_logs_nothing(cluster, node):
    take_step(cluster.pk)
    with expect_no_change(cluster):
        for row in (cluster, node, *Pod.objects.all(), *Node.objects.defer("manifest")):
            row.save()
        assert Node.objects.update(milli_cpu=4000, unschedulable=False) == 2
        assert Node.objects.update(manifest=F("manifest")) == 2
        assert Node.objects.filter(name="absent").delete() == (0, {})


@pytest.mark.parametrize("write", [lambda rows: rows.update(zone="z"), lambda rows: rows.delete()])
def test_one_undo_reverts_a_write_to_several_rows(cluster, write):
    before = snapshot(cluster.pk)
    write(Node.objects.all())
    undo(cluster.pk)
    assert snapshot(cluster.pk) == before


@pytest.mark.slow
def test_a_refused_write_names_the_right_call_and_changes_nothing(cluster, node):
    other, pods, entries = a_cluster(0, 0, 0), cluster.pod_set, QueueEntry.objects
    sidecar = a_pod("sidecar", initContainers=a_pod("big", cpu="2")["spec"]["containers"])
    sidecar["spec"]["initContainers"][0]["name"] = "init"
    writes = [
        (lambda: save(pods.last(), node_name="node-0"), "take_step"),
        (lambda: save(pods.last(), node=node), "take_step"),
        (lambda: node.save_base(), "create"),
        (lambda: pods.update(queue=""), "take_step"),
        (lambda: pods.create(name="new", attempts=3), "take_step"),
        (lambda: pods.create(manifest=sidecar, milli_cpu=1), "would be 2000, not 1"),
        (lambda: pods.create(name="web-0"), "already exists"),
        (lambda: pods.update(labels=",a=b,"), "metadata.labels"),
        (lambda: save(pods.last(), name="renamed"), "create"),
        (lambda: save(pods.last(), manifest=a_pod("renamed")), "create"),
        (lambda: save(pods.last(), memory=F("memory") * 2), "update"),
        (lambda: pods.update(cluster=other), "create"),
        (lambda: other.pod_set.add(pods.last()), "create"),
        (lambda: Node.objects.bulk_create([Node(cluster=cluster, name="new")]), "objects_apply"),
        (lambda: Node.objects.bulk_update([node], ["zone"]), "objects_apply"),
        (lambda: KubeObject.objects.create(cluster=cluster, manifest=a_node("new")), "Node.objects.create"),
        (lambda: entries.get().save(), "pods_activate"),
        (lambda: entries.get().delete(), "pods_activate"),
        (lambda: entries.update(priority=1), "pods_activate"),
        (lambda: cluster.events.filter(seq__gt=2).delete(), "undo"),
        (lambda: cluster.events.filter(seq=2).update(payload={}), "undo"),
        (lambda: cluster.events.last().delete(), "undo"),
        (lambda: save(cluster.events.last(), payload={}), "undo"),
        (lambda: cluster.events.create(seq=99, at_us=0, kind="ClockAdvanced", payload={}), "undo"),
        (lambda: other.events.add(cluster.events.last()), "undo"),
        (lambda: Event.objects.bulk_update(cluster.events.all(), ["actor"]), "undo"),
        (
            lambda: next(serializers.deserialize("json", serializers.serialize("json", Event.objects.all()))).save(),
            "undo",
        ),
        (lambda: Profile.objects.all().delete(), "profile_change"),
        (lambda: save(Cluster.objects.first(), seq=99), "undo"),
        (lambda: save(Cluster.objects.first(), id=None, name="copy"), "cluster_branch"),
        (lambda: Cluster.objects.update(now_us=0), "clock_advance"),
        (lambda: Cluster.objects.bulk_create([Cluster(name="new")]), "objects.create"),
        (lambda: next(serializers.deserialize("json", serializers.serialize("json", [node]))).save(), "loaddata"),
    ]
    for write, call in writes:
        with expect_no_change(cluster), pytest.raises(Refused, match=call):
            write()


@pytest.mark.sweep
@pytest.mark.parametrize("model", [Node, Pod])
def test_a_bad_value_is_invalid_and_changes_nothing(cluster, model):
    manifests = ["kind: Pod", [1], {"kind": "Service"}, {"spec": 3}, {"spec": {"colour": 1}}, {"spec": {"x": object}}]
    manifests += [{"metadata": {"labels": 3}}, {"spec": {"taints": 3, "containers": 3}}]
    amounts = [-1, 0.5, None, "4Gi", 2**70, float("inf")]
    for values in [*({"manifest": value} for value in manifests), *({"memory": value} for value in amounts)]:
        with expect_no_change(cluster):
            with pytest.raises(Invalid):
                model.objects.create(cluster=cluster, name="new", **values)
            with pytest.raises(Invalid):
                model.objects.update(**values)
            with pytest.raises(Invalid):
                save(model.objects.first(), **values)
    for name in ("", "Not a name", "nul\0", 3):
        with pytest.raises(Invalid, match="name"):
            model.objects.create(cluster=cluster, name=name)


def test_a_mirror_stops_a_write_to_all_clusters(cluster):
    Mirror.objects.create(cluster=a_cluster())
    with expect_no_change(cluster), pytest.raises(Refused, match="cluster_branch"):
        Node.objects.update(zone="z")


def test_an_instance_of_an_object_that_is_gone_touches_no_other(cluster):
    with roll_back():
        gone = Node.objects.create(cluster=cluster, name="gone")
    Node.objects.create(cluster=cluster, name="next")
    with expect_no_change(cluster):
        with pytest.raises(Refused, match="no longer exists"):
            save(gone, zone="z")
        assert gone.delete() == (0, {})


def test_a_save_can_be_repeated_after_its_rollback(cluster, node):
    with roll_back():
        save(node, unschedulable=True)
        save(node, zone="z")
        save(cluster, description="mine")
    node.save()
    cluster.save()
    assert Node.objects.get(unschedulable=True, zone="z", cluster__description="mine") == node


def test_signals_are_sent_once(cluster):
    calls = []

    def receive(instance, created=None, **_):
        calls.append((instance.name, created))

    post_save.connect(receive, Node)
    post_delete.connect(receive, Node)
    node = Node.objects.create(cluster=cluster, name="a")
    save(node, zone="z")
    node.delete()
    post_save.disconnect(receive, Node)
    post_delete.disconnect(receive, Node)
    assert calls == [("a", True), ("a", False), ("a", None)]


@pytest.mark.django_db(transaction=True)
def test_others_learn_of_a_write_only_after_its_commit(cluster, node, monkeypatch):
    published, cache = [], LRUCache(2)
    monkeypatch.setattr(commit, "publish", lambda cluster_id, seq, *_, **__: published.append(seq))
    with roll_back():
        take_step(cluster.pk)
        cache.put("lost", 1)
    assert execution.load_report(cluster.pk, 1) is None
    with ThreadPoolExecutor(1) as thread:
        with transaction.atomic():
            save(node, zone="z")
            cache.put("kept", 2)
            assert (published, cache.get("kept"), thread.submit(cache.get, "kept").result()) == ([], 2, None)
        assert thread.submit(cache.get, "kept").result() == 2
    assert (published, cache.get("lost")) == ([node.changed_seq], None)


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_concurrent_updates_and_steps_lose_nothing():
    cluster = a_cluster(nodes=1, pods=8, bound=0)

    def work(_):
        try:
            Node.objects.update(max_pods=F("max_pods") + 1)
            take_step(cluster.pk)
        finally:
            connection.close()

    with ThreadPoolExecutor(3) as threads:
        list(threads.map(work, range(8)))
    assert Node.objects.values_list("max_pods", "pod_count").get() == (118, 8)


@pytest.mark.django_db(transaction=True)
@pytest.mark.parametrize("model", [Node, Cluster])
def test_of_two_callers_of_get_or_create_one_creates(cluster, model, monkeypatch):
    barrier, prepare = Barrier(2), QuerySet._extract_model_params

    def wait_after_lookup(*args, **kwargs):
        barrier.wait(20)
        return prepare(*args, **kwargs)

    def call(_):
        try:
            return model.objects.get_or_create(name="n", **({"cluster": cluster} if model is Node else {}))
        finally:
            connection.close()

    monkeypatch.setattr(QuerySet, "_extract_model_params", wait_after_lookup)
    with ThreadPoolExecutor(2) as pool:
        (first, is_first_new), (second, is_second_new) = pool.map(call, range(2))
    assert (first, is_first_new) == (second, not is_second_new)


def test_update_or_create_locks_the_cluster_before_the_row(cluster):
    with CaptureQueriesContext(connection) as queries:
        cluster.node_set.update_or_create(name="node-1", defaults={"zone": "z"})
    texts = [query["sql"] for query in queries]
    reads_row = next(index for index, text in enumerate(texts) if '"scheduler_node"."manifest"' in text)
    assert any(text.startswith('SELECT "scheduler_cluster"."id"') for text in texts[:reads_row])


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("model", "lookups", "manifest"),
    [
        (KubeObject, {"kind": "PriorityClass"}, {"value": 5}),
        (KubeObject, {"kind": "Deployment"}, {"spec": a_deployment()["spec"]}),
        (KubeObject, {"kind": "Service", "namespace": "kube-system"}, {"spec": {"ports": [{"port": 80}]}}),
        (Node, {}, {"spec": {"taints": [TAINT]}}),
        (Node, {}, a_node("x")),
        (Pod, {}, {"spec": {"nodeSelector": {}}}),
        (Pod, {}, a_pod("x")),
        (UnitedDeployment, {}, {"metadata": {"labels": {"a": "b"}}}),
    ],
)
def test_a_repeated_update_or_create_changes_nothing(cluster, model, lookups, manifest):
    rows = model.objects.filter(name="x")
    write = partial(model.objects.update_or_create, cluster=cluster, name="x", **lookups)
    write(defaults={"manifest": manifest})
    while take_step(cluster.pk):
        pass
    with expect_no_change(cluster):
        assert write(defaults={"manifest": manifest}) == (rows.get(), False)
        rows.update(manifest=manifest)
    write(defaults={"manifest": merge_patch(manifest, {"metadata": {"labels": {"new": "label"}}})})
    assert ",new=label," in rows.get().labels


@pytest.mark.parametrize("select", [QuerySet.values, QuerySet.values_list, QuerySet.distinct])
def test_a_queryset_of_columns_deletes_nothing(cluster, select):
    with expect_no_change(cluster), pytest.raises(TypeError):
        select(cluster.node_set.all(), "name").delete()


@pytest.mark.slow
def test_loaddata_takes_a_whole_dump_and_no_rows_without_their_log(cluster, node, tmp_path, capsys):
    whole, part = tmp_path / "whole.json", tmp_path / "part.json"
    before = snapshot(cluster.pk)
    call_command("dumpdata", output=whole)
    Cluster.objects.all().delete()
    call_command("loaddata", whole)
    assert (snapshot(cluster.pk), capsys.readouterr().err) == (before, "")
    assert take_step(cluster.pk)
    for rows in ([node], [cluster], [Cluster(name="bare", created=cluster.created)], None):
        part.write_text(serializers.serialize("json", rows) if rows else whole.read_text())
        with expect_no_change(cluster), pytest.raises(CommandError, match="Nothing was loaded"):
            call_command("loaddata", part)


class _Developer:
    """Keeps every instance that it has seen, so most of them are stale."""

    def __init__(self, client, seed):
        self.client, self.chance = client, random.Random(seed)
        self.cluster = Cluster.objects.create(name="mixed")
        self.rows = [self.cluster.node_set.create(name=name, zone=name) for name in "ab"]

    def act(self):
        writes = [self.create, self.change, self.update, self.delete, self.edit_in_admin]
        action = self.chance.choice([*writes, self.create, self.change, self.step, self.step, self.undo, self.transact])
        with suppress(PodiumError):
            action()
        self.compare()

    def create(self):
        model = self.chance.choice([Node, Pod, Pod, UnitedDeployment])
        self.rows.append(model.objects.create(cluster=self.cluster, name=f"new-{self.chance.randrange(9)}"))

    def draw_values(self, row):
        column = {Node: "max_pods", Pod: "milli_cpu", UnitedDeployment: "replicas"}[type(row)]
        return {column: self.chance.randrange(5)}

    def change(self):
        row, label = self.chance.choice(self.rows), f"label-{self.chance.getrandbits(32)}"
        row.manifest["metadata"].setdefault("labels", {})[label] = "yes"
        save(row, **self.draw_values(row))
        assert label in store.state_at(self.cluster.pk).cluster.get(*row.object_key).labels
        save(self.cluster, description=label)

    def update(self):
        row = self.chance.choice(self.rows)
        type(row).objects.update(**self.draw_values(row))

    def delete(self):
        row = self.chance.choice([*self.rows, *Pod.objects.all()])
        if row.pk:
            row.delete()

    def edit_in_admin(self):
        if node := Node.objects.last():
            response = admin_page.run_action(self.client, Node, self.chance.choice(["cordon", "uncordon"]), [node])
            assert response.status_code == 302

    def step(self):
        for _ in range(3):
            take_step(self.cluster.pk, by_phase=self.chance.random() < 0.3)

    def undo(self):
        undo(self.cluster.pk)

    def transact(self):
        with transaction.atomic():
            self.act()
            point = connection.savepoint()
            with expect_no_change(self.cluster), self.chance.choice([roll_back, roll_back_to_savepoint])():
                self.create()
                self.act()
            self.act()
            self.chance.choice([transaction.savepoint_commit, transaction.savepoint_rollback])(point)
            self.compare()
            transaction.set_rollback(self.chance.random() < 0.5)

    def compare(self):
        cluster = Cluster.objects.get()
        logged = replay.load(cluster.pk, cluster.seq)
        with store.reading(cluster.pk) as lent:
            for state in (lent, store.state_at(cluster.pk)):
                for kind in ("Node", "Pod", "UnitedDeployment"):
                    assert list(state.objects(kind)) == list(logged.objects(kind))
        united = {key for key in get_workloads(cluster) if key[0] == "UnitedDeployment"}
        assert united == {row.object_key for row in UnitedDeployment.objects.all()}
        assert differences(cluster.pk) == []


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
@pytest.mark.parametrize("seed", range(30 if IS_FULL else 2))
def test_the_tables_equal_the_log_after_any_mix_of_writes(admin_client, seed):
    developer = _Developer(admin_client, seed)
    for _ in range(40):
        developer.act()
    assert Event.objects.filter(actor="Python").count() > 10
    assert find_first_contradiction(developer.cluster.pk) is None
