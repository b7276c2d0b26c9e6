"""`diagnose` on the workloads of custom resources."""

import json

import pytest

from tests.diagnosis.objects import build, condition, node, unschedulable, workload
from tests.scheduler.commands import run, written

TABLE = "[{group: example.com, kinds: [Widget], pods: [{pod: {containers: [{name: app, resources: $spec.size}]}}]}]"


def widget(**spec):
    return {"apiVersion": "example.com/v1", "kind": "Widget", "metadata": {"name": "web"}, "spec": spec}


def template(cpu):
    return {"spec": {"containers": [{"name": "app", "image": "app:1", "resources": {"requests": {"cpu": cpu}}}]}}


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("spec", "gate", "status"),
    [
        ({"replicas": 2, "template": template("1")}, "problems", 0),
        ({"template": template("9")}, "pending", 3),
        ({"replicas": 2}, "pending", 3),
        ({"color": "red"}, "pending", 0),
    ],
)
def test_an_unapplied_resource_passes_only_if_its_pods_are_known_to_fit(capsys, tmp_path, spec, gate, status):
    ran = run(capsys, "diagnose", *written(tmp_path, [node(), widget(**spec)]), "--fail-on", gate, "-o", "json")
    report = json.loads(ran.out)
    assert (ran.status, len(report["findings"])) == (status, bool(status))
    assert [row["kind"] for row in report["problems"]] == (["Widget"] if "color" not in spec else [])


@pytest.mark.parametrize("command", ["explain", "simulate"])
def test_other_commands_create_its_pods_too(capsys, tmp_path, command):
    ran = run(capsys, command, *written(tmp_path, [node(), widget(replicas=2, template=template("3"))]))
    assert "Widget default/web: 1 of 2 replicas scheduled" in ran.out


@pytest.mark.parametrize(("table", "cpu", "status"), [(TABLE, "1", 0), (TABLE, "9", 3), ("[{group: 1}]", "1", 1)])
def test_a_file_extends_the_operator_table(capsys, tmp_path, table, cpu, status):
    files = written(tmp_path, [node(), widget(replicas=2, size={"requests": {"cpu": cpu}})])
    (tmp_path / "operators.yaml").write_text(table)
    ran = run(capsys, "diagnose", *files, "--operators", str(tmp_path / "operators.yaml"), "--fail-on", "pending")
    assert (ran.status, "operators.yaml:1: group" in ran.err) == (status, status == 1)


@pytest.mark.parametrize("flags", [(), ("-n", "shop")])
def test_a_cluster_scoped_owner_is_one_finding_with_its_pods(capsys, tmp_path, flags):
    owner = build("example.com/v1", "Platform", "main", status={"conditions": [condition("Ready", "False")]})
    del owner["metadata"]["namespace"]
    child = workload("ReplicaSet", owner=owner)
    pending = unschedulable(owner=child, cpu="9")
    child["metadata"]["namespace"] = pending["metadata"]["namespace"] = "shop"
    ran = run(capsys, "diagnose", *written(tmp_path, [node(), owner, child, pending]), "-o", "json", *flags)
    report = json.loads(ran.out)
    assert [(row["kind"], row["namespace"], row["name"]) for row in report["problems"]] == [("Platform", "", "main")]
    assert len(report["findings"]) == 1
    assert "Platform objects" not in ran.out
