"""`what-if apply --server-dry-run` against a real API server, whose audit log shows that nothing is stored."""

import base64
import gzip
import json
import shutil

import pytest

from scheduler.engine.objects import merge_patch
from tests.cluster.control_plane import ControlPlane
from tests.cluster.update_check import check_update
from tests.scheduler.commands import run
from tests.what_if.manifests import deployment, node, priority_class, workload

ADMISSION = "admissionregistration.k8s.io"
AUDIT = {"apiVersion": "audit.k8s.io/v1", "kind": "Policy", "rules": [{"level": "Metadata", "users": ["admin"]}]}
SIDECAR = 'Object{spec: Object.spec{containers: [Object.spec.containers{name: "proxy", image: "p", resources: Object.spec.containers.resources{requests: {"cpu": "3"}}}]}}'  # noqa: E501


def build(api_version, kind, name, namespace="", **fields):
    metadata = {"name": name} | ({"namespace": namespace} if namespace else {})
    return {"apiVersion": api_version, "kind": kind, "metadata": metadata, **fields}


def build_policy(kind, version, namespace, binding, **spec):
    rule = {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["pods"]}
    match = {"resourceRules": [rule], "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": namespace}}}
    return [
        build("v1", "Namespace", namespace),
        build("v1", "ServiceAccount", "default", namespace),
        build(f"{ADMISSION}/{version}", kind, namespace, spec={"matchConstraints": match, **spec}),
        build(f"{ADMISSION}/{version}", f"{kind}Binding", namespace, spec={"policyName": namespace, **binding}),
    ]


def with_probe(handler):
    manifest = deployment("probed", 1, cpu="100m")
    manifest["spec"]["template"]["spec"]["containers"][0]["livenessProbe"] = handler
    return manifest


@pytest.fixture(scope="module")
def plane(binaries, tmp_path_factory):
    with ControlPlane(binaries, tmp_path_factory.mktemp("dry-run")) as plane:
        (plane.directory / "audit.json").write_text(json.dumps(AUDIT))
        plane.start_api_server(
            "--audit-policy-file=audit.json",
            "--audit-log-path=audit.log",
            "--feature-gates=MutatingAdmissionPolicy=true",
            f"--runtime-config={ADMISSION}/v1beta1=true",
            disabled_admission="TaintNodesByCondition",
        )
        mutation = {"patchType": "ApplyConfiguration", "applyConfiguration": {"expression": SIDECAR}}
        denial = {"expression": "request.userInfo.username == 'nobody'", "message": "no pods here"}
        plane.apply(
            node("n1"),
            build("v1", "ServiceAccount", "default", "default"),
            with_probe({"tcpSocket": {"port": 80}}),
            build("v1", "ConfigMap", "fixed", "default", immutable=True, data={"a": "1"}),
            *build_policy(
                "MutatingAdmissionPolicy", "v1beta1", "mesh", {}, mutations=[mutation], reinvocationPolicy="Never"
            ),
            *build_policy(
                "ValidatingAdmissionPolicy", "v1", "closed", {"validationActions": ["Deny"]}, validations=[denial]
            ),
        )
        plane.kubectl("apply", "--server-side", "-f", "-", stdin=json.dumps(deployment("applied", 1, cpu="100m")))
        plane.kubectl("scale", "deployment/applied", "--replicas=2")
        plane.kubectl("create", "clusterrole", "reader", "--verb=get,list", "--resource=*.*")
        for user, role in (("ci", "cluster-admin"), ("reader", "reader")):
            plane.kubectl("create", "clusterrolebinding", user, f"--clusterrole={role}", f"--user={user}")
            config = json.loads(plane.kubeconfig.read_text())
            config["users"][0]["user"]["as"] = user
            (plane.directory / f"{user}.kubeconfig").write_text(json.dumps(config))
        plane.wait_until(
            lambda: "proxy" in plane.kubectl("run", "p", "--image=p", "-n", "mesh", "--dry-run=server", "-o", "json")
        )
        yield plane


CRD = build(
    "apiextensions.k8s.io/v1",
    "CustomResourceDefinition",
    "things.example.com",
    spec={
        "group": "example.com",
        "scope": "Namespaced",
        "names": {"kind": "Thing", "plural": "things"},
        "versions": [
            {"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object"}}}
        ],
    },
)


def with_variable(name, key):
    manifest = deployment("web", 1)
    variable = {"name": "A", "valueFrom": {"configMapKeyRef": {"name": name, "key": key}}}
    manifest["spec"]["template"]["spec"]["containers"][0]["env"] = [variable]
    return manifest


THING = build("example.com/v1", "Thing", "one", "default")
RELEASES = {
    "fits": ([deployment("web", 1), build("v1", "Secret", "s", "default", stringData={"a": "b"})], "ok", ""),
    "another probe": ([with_probe({"exec": {"command": ["true"]}})], "ok", ""),
    "conflict": ([deployment("applied", 3, cpu="100m")], "fails", ".spec.replicas. It needs --force-conflicts"),
    "immutable ConfigMap": ([build("v1", "ConfigMap", "fixed", "default", data={"a": "2"})], "fails", "immutable"),
    "existing key": ([with_variable("fixed", "a")], "ok", ""),
    "missing key": ([with_variable("fixed", "b")], "fails", "needs the key b"),
    "missing ConfigMap": ([with_variable("other", "a")], "fails", "does not exist"),
    "sidecar": ([deployment("web", 1, cpu=2, namespace="mesh")], "fails", "Insufficient cpu"),
    "denied pods": ([workload("Job", "once", namespace="closed")], "fails", "no pods here"),
    "missing kind": ([THING], "fails", "no matches for kind"),
    "kind in the release": ([CRD, THING], "fails", "Install its CRD first"),
    "new namespace": ([build("v1", "Namespace", "new"), deployment("web", 1, namespace="new")], "ok", "new namespace"),
    "names in the release": (
        [
            priority_class("high", 1),
            build("v1", "ServiceAccount", "web", "default"),
            deployment("web", 1, priorityClassName="high", serviceAccountName="web"),
        ],
        "ok",
        "",
    ),
}


def ask(plane, capsys, manifests, user="ci", *more):
    path = plane.directory / "release.yaml"
    path.write_text(manifests if isinstance(manifests, str) else "\n---\n".join(map(json.dumps, manifests)))
    options = ["--kubeconfig", plane.directory / f"{user}.kubeconfig", "--manifest", path, "--seeds", 1]
    ran = run(capsys, "what_if", "apply", *options, *more, "--server-dry-run", "-o", "json")
    assert ran.out, ran.err
    return json.loads(ran.out)["verdict"], ran.out


@pytest.mark.parametrize("name", RELEASES)
def test_release_gets_the_servers_verdict(plane, capsys, name):
    manifests, verdict, evidence = RELEASES[name]
    found, output = ask(plane, capsys, manifests)
    assert found == verdict, output
    assert evidence in output


def test_user_who_may_not_apply_gets_unknown(plane, capsys):
    verdict, output = ask(plane, capsys, [deployment("web", 1)], "reader")
    assert verdict == "unknown"
    assert "cannot create resource" in output


@pytest.mark.parametrize(
    ("status", "previous", "verdict", "evidence"),
    [
        ("deployed", [], "ok", ""),
        ("pending-upgrade", [], "fails", "another operation"),
        ("deployed", [THING], "fails", "cannot read the deployed revision"),
        ("deployed", [build("v1", "ConfigMap", "fixed")], "unknown", "which Helm deletes"),
    ],
)
def test_helms_record_is_read(plane, capsys, status, previous, verdict, evidence):
    web = merge_patch(with_variable("fixed", "a"), {"metadata": {"name": "shop"}})
    owner = {"meta.helm.sh/release-name": "shop", "meta.helm.sh/release-namespace": "default"}
    record = {"manifest": "\n---\n".join(map(json.dumps, [web, *previous]))}
    text = base64.b64encode(gzip.compress(json.dumps(record).encode())).decode()
    secret = build("v1", "Secret", "sh.helm.release.v1.shop.v1", "default", stringData={"release": text})
    secret["metadata"]["labels"] = {"owner": "helm", "name": "shop", "version": "1", "status": status}
    objects = json.dumps(
        {"apiVersion": "v1", "kind": "List", "items": [secret, merge_patch(web, {"metadata": {"annotations": owner}})]}
    )
    plane.kubectl("apply", "-f", "-", stdin=objects)
    found, output = ask(plane, capsys, [web], "ci", "--scope", "whole")
    plane.kubectl("delete", "-f", "-", stdin=objects)
    assert (found, evidence in output) == (verdict, True), output


@pytest.mark.parametrize("is_server_side", [False, True])
def test_helms_dry_run_is_judged_as_helm_applies_it(plane, capsys, tmp_path, is_server_side):
    if not shutil.which("helm", path=plane.env["PATH"]):
        pytest.skip("helm is neither in PODIUM_KUBE_BIN nor on PATH")
    name = "server" if is_server_side else "client"
    (tmp_path / "templates").mkdir()
    (tmp_path / "Chart.yaml").write_text("{apiVersion: v2, name: shop, version: 1.0.0}")
    (tmp_path / "templates/NOTES.txt").write_text("Password: [hunter2")
    web = deployment(name, 2, cpu="1m")
    web["spec"]["template"]["spec"]["containers"][0]["envFrom"] = [{"secretRef": {"name": name}}]
    secret = build("v1", "Secret", name, stringData={"password": "hunter2"})

    def upgrade(flags, *manifests):
        (tmp_path / "templates/all.yaml").write_text("\n---\n".join(json.dumps(item, indent=1) for item in manifests))
        return plane.shell(f"helm upgrade --install {name} {tmp_path} {flags}")

    upgrade(f"--server-side={json.dumps(is_server_side)}", web, secret)
    plane.kubectl("scale", f"deployment/{name}", "--replicas=5")
    del web["spec"]["replicas"]
    verdict, output = ask(plane, capsys, upgrade("--dry-run=server --hide-secret", web, secret))
    assert (verdict, "Helm hid them" in output) == ("ok", True), output
    assert ("removes 4 pods" in output) is not is_server_side  # a three-way merge resets the replicas
    web["spec"]["zzz"] = 1
    text = upgrade("--dry-run=server", web, secret | {"immutable": True, "zzz": 1})
    assert ask(plane, capsys, text)[0] == ("fails" if is_server_side else "ok")
    verdict, output = ask(plane, capsys, text, "ci", "--tool", "kubectl")  # whose refused patch is echoed
    assert (verdict, "zzz" in output, "hunter2" in output, "aHVudGVyMg" in output) == ("fails", True, False, False)


def test_every_write_is_a_dry_run(plane, capsys):
    ask(plane, capsys, [deployment("web", 1), with_probe({"tcpSocket": {"port": 81}})])
    entries = map(json.loads, (plane.directory / "audit.log").read_text().splitlines())
    writes = [entry for entry in entries if "impersonatedUser" in entry and entry["verb"] not in ("get", "list")]
    assert {entry["verb"] for entry in writes} == {"create", "patch"}
    assert all("dryRun=All" in entry["requestURI"] for entry in writes)
    assert plane.kubectl("get", "pods,jobs", "-A", "-o", "name") == ""
    assert plane.kubectl("get", "deployment/web", "secret/s", "--ignore-not-found") == ""


@pytest.mark.parametrize("seed", range(4))
def test_update_is_predicted_for_each_tool(plane, seed):
    """A sample of scripts/check_updates.py."""
    assert check_update(plane, seed)[1] == ""
