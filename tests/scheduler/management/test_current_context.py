"""`explain` and `diagnose` without files read kubectl's current context."""

# ruff: noqa: F811
import json
import shlex

import pytest
from django.core.management import CommandError

from tests.manifests.api_server import PODS, api  # noqa: F401
from tests.scheduler.builders import a_pod
from tests.scheduler.commands import run


def own(manifest, kind, name):
    owner = {"apiVersion": "apps/v1", "kind": kind, "name": name, "uid": name, "controller": True}
    manifest["metadata"]["ownerReferences"] = [owner]
    return manifest


def a_workload(kind, name):
    template = {"metadata": {"labels": {"app": "web"}}, "spec": a_pod("web")["spec"]}
    spec = {"replicas": 1, "selector": {"matchLabels": {"app": "web"}}, "template": template}
    metadata = {"name": name, "namespace": "shop", "uid": name}
    return {"apiVersion": "apps/v1", "kind": kind, "metadata": metadata, "spec": spec}


@pytest.fixture(autouse=True)
def current(api, monkeypatch):
    monkeypatch.setenv("KUBECONFIG", str(api.kubeconfig))
    api.lists["/apis/apps/v1/deployments"] = [a_workload("Deployment", "web")]
    api.lists["/apis/apps/v1/replicasets"] = [own(a_workload("ReplicaSet", "web-1"), "Deployment", "web")]
    api.lists[PODS] = [
        own(a_pod("web-1-a", cpu="9", namespace="shop"), "ReplicaSet", "web-1"),
        a_pod("cart", cpu="9", namespace="shop"),
        a_pod("other", cpu="9"),
    ]


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("arguments", "pods"),
    [
        ("deploy/web -n shop", ["shop/web-1-a"]),
        ("Deployments.apps web -n shop --context prod", ["shop/web-1-a"]),
        ("rs/web-1 -n shop", ["shop/web-1-a"]),
        ("-n shop", ["shop/web-1-a", "shop/cart"]),
        ("po/cart -n shop", ["shop/cart"]),
        ("other", ["default/other"]),
        ("", ["shop/web-1-a", "shop/cart", "default/other"]),
    ],
)
def test_explain_selects_pods_as_kubectl_does(capsys, arguments, pods):
    reports = json.loads(run(capsys, "explain", *arguments.split(), "-o", "json").out)
    assert [one["pod"] for one in (reports if isinstance(reports, list) else [reports])] == pods


def test_a_name_is_looked_up_in_the_namespace_of_the_context(api, capsys):
    api.kubeconfig.write_text(api.kubeconfig.read_text().replace('"user": "u"', '"user": "u", "namespace": "shop"'))
    assert "Insufficient cpu" in run(capsys, "explain", "deploy/web").out


def test_a_workload_without_pending_pods_is_reported_as_scheduled(api, capsys):
    api.lists[PODS][0]["spec"]["nodeName"] = "n1"
    ran = run(capsys, "explain", "deploy/web", "-n", "shop")
    assert (ran.status, "1 of 1 replica scheduled" in ran.out) == (0, True)


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("arguments", "status", "words"),
    [
        ("explain deploy/web", 1, "did you mean shop/web?"),
        ("explain svc/web", 2, "unknown resource type"),
        ("explain pod/a pod/b", 2, "expected one"),
        ("explain --context other", 1, "Choose one of: prod"),
        ("diagnose -n shp", 1, 'namespace "shp" not found'),
    ],
)
def test_a_wrong_name_is_an_error(capsys, arguments, status, words):
    ran = run(capsys, *arguments.split())
    assert (ran.status, words in ran.err) == (status, True)


def test_diagnose_lists_one_namespace_and_warns_of_forbidden_lists(api, capsys):
    api.statuses["/apis/batch/v1/jobs", 0] = 403
    ran = run(capsys, "diagnose", "-n", "shop", "--fail-on", "pending")
    assert (ran.status, "shop/web" in ran.out, "other" in ran.out) == (3, True, False)
    assert "jobs.batch" in ran.err


def test_files_and_a_context_exclude_each_other(api, capsys):
    with pytest.raises(CommandError, match="Specify either"):
        run(capsys, "diagnose", "-f", "a.json", "--context", "prod")
    assert not api.asked


def read_fix_command(capsys, *options):
    report = json.loads(run(capsys, "explain", "other", "--fixes", "-o", "json", *options).out)
    return shlex.split(next(line for fix in report["fixes"] for line in fix["commands"] if line.startswith(("k", "K"))))


@pytest.mark.sweep
@pytest.mark.parametrize("is_option", [True, False])
def test_a_fix_names_the_kubeconfig_that_was_read(api, capsys, monkeypatch, tmp_path, is_option):
    monkeypatch.chdir(tmp_path)
    lab = api.kubeconfig.copy(api.kubeconfig.with_name("ann's $lab.json"))
    monkeypatch.setenv("KUBECONFIG", str(api.kubeconfig) if is_option else f"missing:{lab.name}:{api.kubeconfig}")
    command = read_fix_command(capsys, *(["--kubeconfig", lab.name] if is_option else []))
    assert command[:3] == ["kubectl", "--context=prod", f"--kubeconfig={lab}"]


def test_a_fix_names_every_file_that_the_context_needs(api, capsys, monkeypatch, tmp_path):
    first = tmp_path / "my contexts"
    first.write_text(json.dumps({"contexts": json.loads(api.kubeconfig.read_text())["contexts"]}))
    monkeypatch.setenv("KUBECONFIG", f"{first}:{api.kubeconfig}")
    assert read_fix_command(capsys)[:3] == [f"KUBECONFIG={first}:{api.kubeconfig}", "kubectl", "--context=prod"]


def test_a_fix_does_not_name_the_default_kubeconfig(api, capsys, monkeypatch, tmp_path):
    (tmp_path / ".kube").mkdir()
    api.kubeconfig.copy(tmp_path / ".kube/config")
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.delenv("KUBECONFIG")
    assert "--kubeconfig" not in " ".join(read_fix_command(capsys))


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("options", "has_path"),
    [("-o json", True), ("-o json --anonymise", False), ("-o markdown", False), ("-o markdown --kubeconfig {}", True)],
)
def test_a_report_for_others_has_no_path_from_the_environment(api, capsys, options, has_path):
    out = run(capsys, "diagnose", "--fixes", *options.format(api.kubeconfig).split()).out
    assert ("kubectl " in out, str(api.kubeconfig) in out) == (True, has_path)
