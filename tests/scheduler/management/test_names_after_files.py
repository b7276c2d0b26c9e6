"""Names on the command line, written as for kubectl, also right after -f."""

import json
import shlex

import pytest
from django.core.management import CommandError

from scheduler.analysis.causes.podium_commands import suggest_explain
from scheduler.models import Cluster
from tests.scheduler.builders import a_pod
from tests.scheduler.commands import run, written
from tests.what_if.manifests import deployment, node, running


@pytest.fixture
def files(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    objects = [node("a"), node("b.ec2.internal"), node("c"), *running(deployment("web", 1), "a"), deployment("db", 1)]
    return written(tmp_path, objects)


@pytest.mark.parametrize("words", [["deploy/web"], ["deployments.apps", "web"]])
def test_explain_takes_a_name_after_the_files(capsys, files, words):
    ran = run(capsys, "explain", *files, *words)
    assert (ran.status, ran) == (0, run(capsys, "explain", *words, *files))


def test_file_wins_over_a_name(capsys, files, tmp_path):
    (tmp_path / "deploy").mkdir()
    (tmp_path / "deploy/web").write_text(json.dumps(deployment("other", 1)))
    assert "default/other" in run(capsys, "explain", *files, "deploy/web").out


@pytest.mark.parametrize("words", [["pods.yaml"], ["pods/web.json"], ["charts/web"], ["pods/"], ["-f", "web"]])
def test_missing_file_is_not_taken_for_a_name(capsys, files, words):
    ran = run(capsys, "explain", *files, *words)
    assert (ran.status, f"{words[-1]}: no such file" in ran.err) == (1, True)


@pytest.mark.sweep
@pytest.mark.parametrize(
    "line",
    [
        "drain a b.ec2.internal FILES --ignore-daemonsets",
        "drain FILES node/a b.ec2.internal",
        "drain FILES --force a b.ec2.internal",
        "drain a FILES --node b.ec2.internal a",
        "outage a FILES b.ec2.internal",
    ],
)
def test_what_if_takes_nodes_without_a_flag(capsys, files, line):
    words = [word for part in line.split() for word in (files if part == "FILES" else [part])]
    result = json.loads(run(capsys, "what_if", *words, "-o", "json").out)
    assert (result["verdict"], result["nodes_affected"]) == ("ok", ["a", "b.ec2.internal"])


@pytest.mark.parametrize("words", [[], ["a", "-l", "pool=a"]])
def test_drain_needs_either_names_or_a_selector(capsys, files, words):
    with pytest.raises(CommandError, match="either node names or --selector") as error:
        run(capsys, "what_if", "drain", *words, *files)
    assert error.value.returncode == 2


@pytest.mark.django_db
def test_import_takes_its_name_after_the_files(capsys, files):
    assert "missing: no such file" in run(capsys, "import_cluster", "mine", *files, "missing").err
    with pytest.raises(CommandError, match="name of the new cluster"):
        run(capsys, "import_cluster", *files)
    assert run(capsys, "import_cluster", *files, "mine").status == 0
    assert Cluster.objects.get().name == "mine"


def _move(manifest, namespace):
    return manifest | {"metadata": manifest["metadata"] | {"namespace": namespace}}


@pytest.fixture
def namespaces(tmp_path):
    places = [("shop", "web"), ("job", "web"), ("pod", "web"), ("pod", "db"), ("default", "db")]
    pods = [_move(a_pod(name), namespace) for namespace, name in places]
    return written(tmp_path, [node("a"), *pods, _move(deployment("cart", 1), "shop")])


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("line", "key"),
    [
        ("shop/web FILES", "shop/web"),
        ("FILES shop/web", "shop/web"),
        ("shop/web -n shop FILES", "shop/web"),
        ("pod shop/web FILES", "shop/web"),
        ("job/web FILES", "job/web"),
        ("pod/web FILES", "pod/web"),
        ("pod/db FILES", "default/db"),
        ("pod/web -n shop FILES", "shop/web"),
    ],
)
def test_explain_takes_a_namespace_unless_the_type_has_such_an_object(capsys, namespaces, line, key):
    words = [word for part in line.split() for word in (namespaces if part == "FILES" else [part])]
    assert json.loads(run(capsys, "explain", *words, "-o", "json").out)["pod"] == key


def test_explain_takes_a_workload_with_its_namespace(capsys, namespaces):
    ran = run(capsys, "explain", "deploy/cart", "-n", "shop", *namespaces)
    assert (ran.status, ran) == (0, run(capsys, "explain", "deploy", "shop/cart", *namespaces))
    assert "shop/cart" in run(capsys, "explain", "shop/cart", *namespaces).out


def test_explain_takes_the_name_of_a_workload_whose_pods_all_wait(capsys, tmp_path):
    owner, *others = running(deployment("web", 1), "")
    ran = run(capsys, "explain", "default/web", *written(tmp_path, [node("a"), owner, *others]))
    assert (ran.status, "default/web-" in ran.out) == (0, True)


@pytest.mark.parametrize(
    ("line", "status", "message"),
    [
        ("deplyo/cart", 2, 'unknown resource type "deplyo", expected one of'),
        ("shop/web -n job", 2, 'unknown resource type "shop"'),
        ("pod shop/web -n job", 2, 'shop/web is not in the namespace "job"'),
        ("shop/wbe", 1, 'pod "shop/wbe" not found; did you mean shop/web?'),
        ("job/cart", 1, 'Job "default/cart" not found'),
    ],
)
def test_explain_says_which_part_of_a_name_is_wrong(capsys, namespaces, line, status, message):
    ran = run(capsys, "explain", *line.split(), *namespaces)
    assert (ran.status, message in ran.err) == (status, True), ran.err


@pytest.mark.parametrize("key", [("Pod", "pod", "db"), ("Pod", "job", "web"), ("Deployment", "shop", "cart")])
def test_suggested_command_explains_its_object(capsys, namespaces, key):
    words = shlex.split(suggest_explain(key).split("`")[1])
    ran = run(capsys, *words[1:], *namespaces)
    assert (ran.status, "/".join(key[1:]) in ran.out) == (0, True)
