"""Support bundles, partial dumps, kustomizations and Helm's reports."""

import json

import pytest

from scheduler.manifests.release import InvalidRelease, read_release
from scheduler.manifests.sources import Source
from tests.engine.what_if.manifests import deployment, node, pod, workload
from tests.scheduler.commands import run

SYSTEM_POD = pod("dns", "n1", "100m") | {"metadata": {"name": "dns", "namespace": "kube-system"}}


def drop_kind(manifest):
    return {name: value for name, value in manifest.items() if name not in ("apiVersion", "kind")}


def build_list(kind, *items):
    return {"kind": f"{kind}List", "apiVersion": "v1", "items": list(map(drop_kind, items))}


BUNDLE = {
    "cluster-resources/nodes.json": [drop_kind(node("n1")), drop_kind(node("n2"))],
    "cluster-resources/pods/kube-system.json": {"items": [drop_kind(SYSTEM_POD)]},
    "cluster-resources/custom-resource-definitions.json": {
        "items": [{"metadata": {"name": "a"}, "spec": {"group": "b"}}]
    },
    "cluster-resources/ingress-errors.json": ["forbidden"],
}
CLUSTER_INFO = [
    build_list("Node", node("n1"), node("n2")),
    build_list("ReplicationController"),
    build_list("Pod", SYSTEM_POD),
]


def write_files(folder, files):
    for name, content in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(content if isinstance(content, str) else json.dumps(content))
    return folder


@pytest.mark.parametrize(
    ("files", "is_complete"),
    [
        (BUNDLE, True),
        (BUNDLE | {"cluster-resources/pods/nodes.json": []}, True),
        (BUNDLE | {"cluster-resources/pod-disruption-budgets-errors.json": {"shop": "forbidden"}}, False),
        (BUNDLE | {"cluster-resources/namespaces.json": [{"metadata": {"name": "shop"}}]}, False),
        ({"dump.json": "\n".join(map(json.dumps, CLUSTER_INFO))}, False),
        (dict(zip(("nodes.json", "a/replication-controllers.json", "a/pods.json"), CLUSTER_INFO, strict=True)), False),
    ],
)
def test_only_a_complete_dump_gives_ok_or_an_all_clear(capsys, tmp_path, files, is_complete):
    write_files(tmp_path, files)
    answer = json.loads(run(capsys, "what_if", "drain", "--node", "n2", "-f", tmp_path, "-o", "json").out)
    assert answer["verdict"] == ("ok" if is_complete else "unknown")
    assert run(capsys, "diagnose", "-f", tmp_path, "--fail-on", "problems").status == (0 if is_complete else 3)


def test_workload_without_a_kind_is_an_error_if_its_path_names_none(capsys, tmp_path):
    ran = run(capsys, "diagnose", "-f", write_files(tmp_path, BUNDLE | {"web.json": drop_kind(deployment("web", 1))}))
    assert ran.status == 1
    assert "kind not set" in ran.err


@pytest.mark.parametrize(
    ("kustomization", "status"),
    [("resources: [web.json]", 0), ("resources: [web.json]\nreplicas: [{name: web, count: 30}]", 1)],
)
def test_kustomization_must_be_rendered(capsys, tmp_path, kustomization, status):
    write_files(
        tmp_path,
        {"nodes.json": node("n1"), "app/kustomization.yaml": kustomization, "app/web.json": deployment("web", 1)},
    )
    assert run(capsys, "diagnose", "-f", tmp_path).status == status
    ran = run(capsys, "what_if", "apply", "-f", tmp_path / "nodes.json", "--manifest", tmp_path / "app")
    assert ran.status == 1
    assert "kubectl kustomize" in ran.err


@pytest.mark.parametrize(
    ("version", "kind", "meant"),
    [
        ("apps/v1", "deployment", "Deployment"),
        ("v1", "Configmap", "ConfigMap"),
        ("networking.k8s.io/v1", "Ingres", "Ingress"),
    ],
)
def test_misspelt_kind_in_a_release_is_an_error(version, kind, meant):
    manifest = {"apiVersion": version, "kind": kind, "metadata": {"name": "web"}}
    with pytest.raises(InvalidRelease, match=f"did you mean {meant}"):
        read_release([Source("release", content=json.dumps(manifest).encode())])


@pytest.mark.parametrize("newline", ["\n", "\r\n"])
def test_helms_dry_run_names_the_release_and_its_namespace(newline):
    hook, web = workload("Job", "migrate", namespace=""), deployment("web", 1, namespace="")
    lines = [
        "NAME: shop",
        "NAMESPACE: prod",
        "COMPUTED VALUES:",
        "kind: none",
        "HOOKS:",
        "---",
        json.dumps(hook),
        "MANIFEST:",
    ]
    lines += ["---", json.dumps(web), "", "NOTES:", "1. Run: this: that"]
    release = read_release([Source("release", content=newline.join(lines).encode())])
    assert release.helm_name == "shop"
    assert [manifest["metadata"] for manifest in release.objects] == [
        {"name": name, "namespace": "prod"} for name in ("migrate", "web")
    ]


@pytest.mark.parametrize(("event", "status"), [("pre-delete", 0), ("test,post-upgrade", 3)])
def test_diagnose_leaves_out_hooks_that_an_install_does_not_run(capsys, tmp_path, event, status):
    hook = workload("Job", "export", cpu=9)
    hook["metadata"]["annotations"] = {"helm.sh/hook": event}
    write_files(tmp_path, {"all.json": [node("n1"), hook, deployment("web", 1)]})
    ran = run(capsys, "diagnose", "-f", tmp_path, "--fail-on", "pending")
    assert ran.status == status
    assert "Can be scheduled: Deployment default/web" in ran.out
