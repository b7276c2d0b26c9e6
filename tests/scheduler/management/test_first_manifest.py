"""A learner's first manifest: nodes for it, a default StorageClass, and a true last word."""

import json

import pytest
from django.core.management import CommandError

from scheduler import services
from scheduler.engine.objects.storage import IS_DEFAULT
from scheduler.manifests.scenarios.scenario import read_scenario
from scheduler.models import Cluster, KubeObject, Node
from scheduler.selectors.steps import describe_finished_run
from tests.scheduler.admin.admin_page import page, rows
from tests.scheduler.builders import a_claim, a_pod, a_storage_class
from tests.scheduler.commands import run, written
from tests.scheduler.run_stories import finish
from tests.what_if.manifests import deployment, node, pod, quota, workload

CLAIM = {
    "metadata": {"name": "data"},
    "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}},
}
DATABASE = workload("StatefulSet", "db", 1, fields={"volumeClaimTemplates": [CLAIM]})
KIND = {"apiVersion": "kind.x-k8s.io/v1alpha4", "kind": "Cluster", "nodes": [{"role": "worker"}]}
EKSCTL = {"apiVersion": "eksctl.io/v1alpha5", "kind": "ClusterConfig", "metadata": {"name": "lab"}}
REFUSED_CLAIM = [quota({"persistentvolumeclaims": "0"}), a_claim("data", "")]


def a_default_class(name):
    return a_storage_class(name) | {"metadata": {"name": name, "annotations": {IS_DEFAULT[0]: "true"}}}


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("command", "status"), [("simulate", 0), ("explain", 0), ("diagnose", 0), ("what_if drain node-1", 1)]
)
def test_a_manifest_without_nodes_names_the_option_that_makes_it_run(capsys, tmp_path, command, status):
    words = [*command.split(), *written(tmp_path, [DATABASE])]
    bare, helped = run(capsys, *words), run(capsys, *words, "--add-nodes", "3")
    assert (bare.status, "--add-nodes 3" in bare.err) == (status, True)
    assert (helped.status, 'default StorageClass "standard"' in helped.err) == (0, True)
    assert not any(text in helped.out + helped.err for text in ("--add-nodes", "unbound", "CSINode"))


@pytest.mark.parametrize("recipe", [KIND, EKSCTL])
def test_the_file_of_a_cluster_tool_gets_the_same_hint(capsys, tmp_path, recipe):
    for objects, status in (([recipe], 1), ([recipe, DATABASE], 0)):
        ran = run(capsys, "simulate", *written(tmp_path, objects))
        assert (ran.status, "reads no nodes" in ran.err, "--add-nodes 3" in ran.err) == (status, True, True)


def test_a_pod_of_a_real_cluster_is_not_offered_example_nodes(capsys, tmp_path):
    files = written(tmp_path, [pod("web") | {"status": {"phase": "Pending"}}])
    assert "--add-nodes" not in run(capsys, "explain", *files).err


def test_added_nodes_have_the_given_size_and_free_names(capsys, tmp_path):
    files = written(tmp_path, [node("node-1"), pod("big", cpu="6")])
    ran = run(capsys, "simulate", *files, "--add-nodes", "1:8:32Gi", "-o", "json")
    assert json.loads(ran.out)["bindings"] == {"default/big": "node-2"}


@pytest.mark.parametrize("value", ["0", "501", "three", "3:8", "3:8:32", "3::1Gi"])
def test_a_bad_count_or_size_is_a_usage_error(capsys, value):
    with pytest.raises(CommandError, match="argument --add-nodes"):
        run(capsys, "simulate", "-f", "unread.yaml", "--add-nodes", value)


def test_nodes_are_added_only_to_files(capsys):
    with pytest.raises(CommandError, match="needs files"):
        run(capsys, "diagnose", "--cluster", "demo", "--add-nodes", "3")


@pytest.mark.parametrize("other", [node("a"), a_storage_class("slow")])
def test_input_with_a_node_or_a_class_gets_no_class_and_is_told_what_to_do_next(capsys, tmp_path, other):
    ran = run(capsys, "simulate", *written(tmp_path, [DATABASE, other]), "--add-nodes", "1")
    assert ("1 not scheduled" in ran.out, "standard" in ran.err, "diagnose --fixes" in ran.err) == (True, False, True)


def test_a_release_may_replace_the_added_class(capsys, tmp_path):
    (release := tmp_path / "release.json").write_text(json.dumps(a_default_class("standard")))
    ran = run(capsys, "what_if", "apply", *written(tmp_path, [KIND]), "--add-nodes", "1", "--manifest", release)
    assert ran.out.startswith("ok")


@pytest.mark.django_db
def test_an_import_adds_nothing_unless_it_is_asked(capsys, tmp_path):
    files, classes = written(tmp_path, [DATABASE]), KubeObject.objects.filter(kind="StorageClass")
    assert "--add-nodes 3" in run(capsys, "import_cluster", "bare", *files).out
    services.cluster_create("empty")
    assert not classes.exists()
    run(capsys, "import_cluster", "lab", *files, "--add-nodes", "2")
    assert (Node.objects.count(), classes.count()) == (2, 1)


@pytest.mark.sweep
@pytest.mark.django_db
@pytest.mark.usefixtures("no_redis")
@pytest.mark.parametrize("own", ["", "zonal", "standard"])
def test_a_new_cluster_has_storage_and_a_later_default_class_wins(admin_client, own):
    nodes = rows("nodes", ("count", "cpu", "memory", "zones"), [("1", "4", "16Gi")])
    admin_client.post(page(Cluster, "add"), {"name": "lab", "seed": 1} | nodes)
    cluster = Cluster.objects.get()
    services.objects_apply(cluster.pk, [a_default_class(own), DATABASE] if own else [DATABASE])
    finish(cluster)
    volume = KubeObject.objects.get(kind="PersistentVolume").manifest["spec"]
    assert (volume["storageClassName"], volume["csi"]["driver"] == "disk.test") == (own or "standard", bool(own))


@pytest.mark.parametrize("command", ["simulate", "explain"])
@pytest.mark.parametrize(
    ("objects", "ending"),
    [
        ([], "every pod has a node"),
        (REFUSED_CLAIM, "would refuse 1 object"),
        ([pod("bad", cpu="lots")], "could not be read"),
        ([DATABASE | {"kind": "Statefulset"}], "could not be read"),
        ([pod("stray", on="b")], "missing node (b): default/stray"),
    ],
)
def test_every_pod_is_said_to_have_a_node_only_if_nothing_was_left_out(capsys, tmp_path, command, objects, ending):
    ran = run(capsys, command, *written(tmp_path, [node("a"), pod("web", on="a"), *objects]), "--skip-invalid")
    assert (ran.status, ending in ran.err, "every pod has" in ran.err) == (1, True, not objects)


def test_a_manifest_that_names_a_missing_node_gets_no_all_clear(capsys, tmp_path):
    stray = {key: value for key, value in pod("stray", on="b").items() if key != "status"}
    assert "Node b does not exist" in run(capsys, "diagnose", *written(tmp_path, [stray]), "--add-nodes", "1").out


def test_the_summary_of_a_run_counts_refused_objects(capsys, tmp_path):
    ran = run(capsys, "simulate", *written(tmp_path, [node("a"), deployment("web", 1), *REFUSED_CLAIM]))
    assert ran.out.endswith("1 other object refused.\n")
    ran = run(capsys, "simulate", *written(tmp_path, [node("a"), deployment("web", 3), quota({"pods": "1"})]))
    assert ran.out.endswith("2 replicas not created.\n")


@pytest.mark.django_db
@pytest.mark.usefixtures("no_redis")
def test_the_board_ends_with_what_was_refused_in_this_run_and_has_no_node(capsys, tmp_path):
    objects = [
        node("a"),
        pod("stray", on="b"),
        quota({"persistentvolumeclaims": "0", "pods": "1"}),
        a_claim("data", ""),
    ]
    run(capsys, "import_cluster", "lab", *written(tmp_path, objects))
    cluster = Cluster.objects.get()
    start_seq = cluster.seq
    services.scenario_load(cluster.pk, read_scenario("s", json.dumps([{"at": "1s", "object": a_pod("late")}])))
    finish(cluster)
    assert "not created: `default/data` and `default/late`." in describe_finished_run(cluster)
    run(capsys, "undo", "lab", "--to", start_seq)
    ending = describe_finished_run(cluster)
    assert "0 pods are on nodes. Bound to a missing node (`b`): `default/stray`." in ending
    assert "not created: `default/data`." in ending
