"""Importing from a real API server with the role and the commands that docs/operate/cluster-access.md gives."""

import json
import re

import pytest

from scheduler import services
from scheduler.manifests.checks.kinds import KUBECTL
from scheduler.manifests.files.limits import DEFAULT
from scheduler.manifests.importing.reading import Reader
from scheduler.manifests.live.kubeconfig import context_of
from scheduler.manifests.live.lists import read_live
from scheduler.models import Cluster, Pod
from tests.autoscaler_inputs import a_group_status
from tests.cluster.control_plane import ControlPlane
from tests.dashboard.board.edits.forecasting import finish_run
from tests.engine.device_builders import a_device_class
from tests.scheduler.builders import a_node, a_pod
from tests.scheduler.commands import run
from tests.services import ROOT

DOCS = (ROOT / "docs/operate/cluster-access.md").read_text()
ROLE = (ROOT / "docs/examples/reader-role.yaml").read_text()
PODS = "/api/v1/namespaces/default/pods"


@pytest.fixture(scope="module")
def cluster(running_cluster):
    """Two nodes, a Deployment with three running pods, and a pod that fits nowhere."""
    plane = running_cluster
    plane.apply(a_node("a"), a_node("b"), a_group_status())
    plane.kubectl("create", "deployment", "web", "--image=web", "--replicas=3")
    plane.kubectl("rollout", "status", "deployment/web")
    plane.apply(a_pod("huge", cpu="100"))
    plane.wait_until(lambda: plane.request("GET", f"{PODS}/huge")["status"].get("conditions"))
    return plane


def read_cluster(kubeconfig):
    reader = Reader(DEFAULT, None)
    read_live(context_of(str(kubeconfig)), reader)
    return reader


def placements(items):
    return {
        item["metadata"]["name"]: item["spec"].get("nodeName") for item in items if item.get("kind", "Pod") == "Pod"
    }


def test_the_documented_role_imports_all_that_an_administrator_does(cluster, db, capsys):
    cluster.kubectl("apply", "-f", "-", stdin=ROLE)
    *_, token = map(cluster.shell, re.findall(r"^    (kubectl create .*)", DOCS, re.MULTILINE))
    reports = {}
    for name, kubeconfig in (
        ("admin", cluster.kubeconfig),
        ("reader", cluster.write_kubeconfig("reader", token.strip())),
    ):
        imported = run(capsys, "import_cluster", name, "--kubeconfig", str(kubeconfig))
        assert imported.status == 0, imported.err
        reports[name] = imported.out.replace(f'Cluster "{name}"', "")
    assert reports["reader"] == reports["admin"]  # a forbidden list would add a warning
    exported = json.loads(run(capsys, "export_cluster", "reader", "-o", "json").out)
    assert [group["max_size"] for group in exported["podium"]["autoscaling"]["node_groups"]] == [5]
    stored = placements(exported["items"])
    assert len(stored) == 4
    assert stored == placements(cluster.request("GET", PODS)["items"])


def test_a_rollout_that_is_stuck_is_imported_as_it_stands_and_goes_on_with_room(cluster, db, capsys):
    cluster.kubectl("create", "namespace", "stuck")
    try:
        cluster.kubectl("-n", "stuck", "create", "deployment", "api", "--image=api:1", "--replicas=2")
        cluster.kubectl("-n", "stuck", "rollout", "status", "deployment/api")
        cluster.kubectl("-n", "stuck", "set", "resources", "deployment/api", "--requests=cpu=40")
        cluster.wait_until(lambda: "Unschedulable" in cluster.kubectl("-n", "stuck", "get", "pods", "-o", "json"))
        real = placements(cluster.request("GET", "/api/v1/namespaces/stuck/pods")["items"])
        assert run(capsys, "import_cluster", "live", "--kubeconfig", str(cluster.kubeconfig)).status == 0
    finally:
        cluster.kubectl("-n", "stuck", "delete", "deployment", "api", "--cascade=foreground")
    stored = Cluster.objects.get()
    pods = Pod.objects.filter(namespace="stuck")
    finish_run(stored)
    assert {pod.name: pod.node_name or None for pod in pods.all()} == real
    assert "Deployment stuck/api" in run(capsys, "diagnose", "--cluster", "live").out
    services.objects_apply(stored.pk, [a_node("large", cpu="300")])
    finish_run(stored)
    assert [pod.node_name for pod in pods.all()] == ["large", "large"]


def test_without_the_role_nothing_is_stored(cluster, db, capsys):
    cluster.kubectl("create", "serviceaccount", "nobody")
    kubeconfig = cluster.write_kubeconfig("nobody", cluster.kubectl("create", "token", "nobody").strip())
    imported = run(capsys, "import_cluster", "live", "--kubeconfig", str(kubeconfig))
    assert imported.status == 1
    assert "nodes" in imported.err
    assert not Cluster.objects.exists()


def test_the_documented_dump_gives_the_real_schedulers_message(cluster, capsys):
    cluster.shell(KUBECTL)
    [condition] = cluster.request("GET", f"{PODS}/huge")["status"]["conditions"]
    explained = run(
        capsys, "explain", "-f", str(cluster.directory / "cluster.json"), "--pod", "default/huge", "-o", "json"
    )
    assert json.loads(explained.out)["fit_error"] == condition["message"]


@pytest.mark.parametrize(("group", "is_served"), [("resource.k8s.io", True), ("absent.example.com", False)])
def test_the_documented_dump_has_the_device_kinds_if_they_are_served(cluster, group, is_served):
    cluster.apply(a_device_class())
    dump = json.loads(cluster.shell(KUBECTL.partition(">")[0].replace("resource.k8s.io", group)))
    assert any(item["kind"] == "DeviceClass" for item in dump["items"]) is is_served


def test_a_role_with_everything_that_the_server_serves_misses_nothing(cluster):
    served = cluster.kubectl("api-resources", "--verbs=list", "-o", "name").split()
    rules = [
        {"apiGroups": [name.partition(".")[2]], "resources": [name.partition(".")[0]], "verbs": ["get", "list"]}
        for name in served
    ]
    role = {"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole", "metadata": {"name": "served"}}
    cluster.kubectl("create", "serviceaccount", "served")
    cluster.kubectl("create", "clusterrolebinding", "served", "--clusterrole=served", "--serviceaccount=default:served")
    kubeconfig = cluster.write_kubeconfig("served", cluster.kubectl("create", "token", "served").strip())
    cluster.apply(role | {"rules": rules})
    assert read_cluster(kubeconfig).report.warnings == []
    cluster.apply(role | {"rules": [rule for rule in rules if rule["resources"] != ["resourceslices"]]})
    assert [warning.objects for warning in read_cluster(kubeconfig).report.warnings] == [
        ("resourceslices.resource.k8s.io",)
    ]


def test_the_version_is_the_one_that_the_server_emulates(binaries, tmp_path, cluster):
    older = int(cluster.request("GET", "/version")["minor"]) - 1
    with ControlPlane(binaries, tmp_path) as plane:
        plane.start_api_server(f"--emulated-version=1.{older}")
        assert read_cluster(plane.kubeconfig).found.server_version.startswith(f"1.{older}.")


def test_a_dump_under_the_released_role_names_what_it_could_not_read(cluster, capsys, tmp_path):
    """That role predates WorkloadSpreads and the autoscaler's status. kubectl must also accept the dump's record."""
    version = {"name": "v1alpha1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object"}}}
    names = {"plural": "workloadspreads", "kind": "WorkloadSpread"}
    spec = {"group": "apps.kruise.io", "scope": "Namespaced", "names": names, "versions": [version]}
    metadata = {"name": "workloadspreads.apps.kruise.io"}
    cluster.apply(
        {
            "apiVersion": "apiextensions.k8s.io/v1",
            "kind": "CustomResourceDefinition",
            "metadata": metadata,
            "spec": spec,
        }
    )
    cluster.kubectl("wait", "--for=condition=Established", f"crd/{metadata['name']}")
    role = ROLE
    role = re.sub(".*configmaps.*\n", "", role)
    cluster.kubectl(
        "apply", "-f", "-", stdin=role.replace(", workloadspreads", "").replace("podium-reader", "released")
    )
    cluster.kubectl("create", "serviceaccount", "released")
    cluster.kubectl(
        "create", "clusterrolebinding", "old", "--clusterrole=released", "--serviceaccount=default:released"
    )
    kubeconfig = cluster.write_kubeconfig("released", cluster.kubectl("create", "token", "released").strip())
    (file := tmp_path / "cluster.json").write_text(run(capsys, "dump", "--kubeconfig", kubeconfig).out)

    record = json.loads(file.read_text())["podium"]
    assert "autoscaling" not in record
    lists = record["coverage"]["lists"]
    assert [name for name in lists if lists[name] not in ("read", "not-served")] == [metadata["name"]]
    assert record["coverage"]["custom"] == {"discovery": "read"}
    assert record["coverage"]["api_versions"] == sorted(cluster.kubectl("api-versions").split())
    assert cluster.request("GET", "/version")["gitVersion"].startswith(f"v{record['kube_version']}")
    result = json.loads(run(capsys, "what_if", "drain", "-f", file, "--node", "a", "-o", "json").out)
    assert result["verdict"] == "ok"
    assert any(metadata["name"] in text for text in result["assumptions"])
    assert "deployment.apps/web" in cluster.kubectl("apply", "--dry-run=client", "-f", str(file))
