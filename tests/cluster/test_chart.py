"""The Helm chart on a real API server, and the mirror under the chart's service account."""

import json
import re
import shutil
import subprocess
import sys

import pytest
import yaml

from tests.scheduler.builders import a_node, a_pod
from tests.services import ROOT

# Runs a command as in a pod whose credentials are mounted in the directory given first.
IN_POD = """
import pathlib, sys
from config.cli import main
from scheduler.manifests.live import kubeconfig
kubeconfig.SERVICE_ACCOUNT = pathlib.Path(sys.argv.pop(1))
main()
"""


CHART = ROOT / "config/helm"
REQUIRED = "--set image=podium,url=https://a/b/"
PARTS = ("web", "worker", "runner", "mirror", "migrate")


@pytest.fixture(scope="module", autouse=True)
def require_helm(control_plane):
    if not shutil.which("helm", path=control_plane.env["PATH"]):
        pytest.skip("helm is neither in PODIUM_KUBE_BIN nor on PATH")


@pytest.fixture
def render(control_plane, tmp_path):
    """A function that returns the objects for some values by name, as the API server would store them."""

    def render_chart(**values):
        (tmp_path / "values.json").write_text(json.dumps(values))
        text = control_plane.shell(f"helm template podium '{CHART}' {REQUIRED} -f '{tmp_path}/values.json'")
        stored = control_plane.kubectl("apply", "--dry-run=server", "--validate=strict", "-ojson", "-f-", stdin=text)
        items = json.loads(stored)["items"]
        return {
            item["metadata"]["name"].removeprefix("podium-"): item for item in items if item["kind"] != "ServiceAccount"
        }

    return render_chart


def get_pods(objects):
    return {part: objects[part]["spec"]["template"] for part in PARTS}


@pytest.fixture(scope="module")
def objects(control_plane):
    """The chart's objects by name, applied to a namespace that enforces the restricted Pod Security Standard."""
    control_plane.kubectl("create", "namespace", "ops")
    control_plane.kubectl("label", "namespace", "ops", "pod-security.kubernetes.io/warn=restricted")
    text = control_plane.shell(f"helm template podium '{CHART}' -n ops {REQUIRED}")
    control_plane.kubectl("apply", "-n", "ops", "--validate=strict", "--warnings-as-errors", "-f", "-", stdin=text)
    return {(one["kind"], one["metadata"]["name"]): one for one in yaml.safe_load_all(text)}


def test_only_the_mirror_has_credentials_and_its_role_is_the_documented_one(objects):
    roles = [(ROOT / f"docs/examples/{name}-role.yaml").read_text() for name in ("reader", "custom-reader")]
    documented = [rule for role in roles for rule in yaml.safe_load(role)["rules"]]
    assert objects["ClusterRole", "ops-podium-mirror"]["rules"] == documented
    pods = {
        name: one["spec"]["template"]["spec"] for (kind, name), one in objects.items() if kind in ("Deployment", "Job")
    }
    assert len(pods) == 5
    assert [name for name, spec in pods.items() if spec["automountServiceAccountToken"]] == ["podium-mirror"]


def test_the_mirror_runs_under_the_service_account(objects, control_plane, tmp_path):
    spec = objects["Deployment", "podium-mirror"]["spec"]["template"]["spec"]
    (tmp_path / "token").write_text(control_plane.kubectl("create", "token", "-n", "ops", spec["serviceAccountName"]))
    shutil.copy(control_plane.directory / "tls.crt", tmp_path / "ca.crt")
    environment = {
        "HOME": str(tmp_path),
        "PODIUM_HOME": str(tmp_path / "data"),
        "KUBERNETES_SERVICE_HOST": "127.0.0.1",
        "KUBERNETES_SERVICE_PORT": str(control_plane.port),
    }
    podium, options = [sys.executable, "-c", IN_POD, tmp_path], {"cwd": ROOT, "env": environment, "text": True}

    def is_stored(name):
        return name in subprocess.run([*podium, "export-cluster", "live"], capture_output=True, **options).stdout

    control_plane.apply(a_node("listed"))
    with subprocess.Popen([*podium, *spec["containers"][0]["args"]], stdout=subprocess.PIPE, **options) as mirror:
        try:
            assert "Watching in-cluster" in mirror.stdout.readline()
            control_plane.wait_until(lambda: is_stored("listed"))
            control_plane.apply(a_pod("watched"))
            control_plane.wait_until(lambda: is_stored("watched"))
        finally:
            mirror.terminate()
        assert "forbidden" not in mirror.stdout.read().lower()


def test_user_ids_can_be_left_to_openshift_or_chosen(render):
    base = {"runAsNonRoot": True, "seccompProfile": {"type": "RuntimeDefault"}}
    for pod in get_pods(render(openshift=True)).values():
        assert pod["spec"]["securityContext"] == base
    chosen = render(podSecurityContext={"runAsUser": 1000680000}, securityContext={"readOnlyRootFilesystem": False})
    for pod in get_pods(chosen).values():
        assert pod["spec"]["securityContext"] == base | {"runAsUser": 1000680000, "runAsGroup": 10001, "fsGroup": 10001}
        container = pod["spec"]["containers"][0]["securityContext"]
        assert (container["readOnlyRootFilesystem"], container["capabilities"]) == (False, {"drop": ["ALL"]})


def test_placement_and_metadata_apply_to_all_pods_or_to_one_part(render):
    term = {"matchExpressions": [{"key": "zone", "operator": "Exists"}]}
    placement = {
        "tolerations": [{"key": "tools", "operator": "Exists"}],
        "affinity": {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [term]}}},
    }
    objects = render(
        **placement,
        nodeSelector={"tools": True},
        podLabels={"team": 7, "app.kubernetes.io/component": "other"},
        podAnnotations={"inject": True},
        worker={"nodeSelector": {"pool": "big"}},
        migrate={"podAnnotations": {"inject": False}},
    )
    for part, pod in get_pods(objects).items():
        assert {field: pod["spec"][field] for field in placement} == placement
        assert pod["spec"]["nodeSelector"] == ({"pool": "big"} if part == "worker" else {"tools": "true"})
        assert pod["metadata"]["annotations"] == {"inject": "false" if part == "migrate" else "true"}
        assert pod["metadata"]["labels"]["team"] == "7"
        assert pod["metadata"]["labels"]["app.kubernetes.io/component"] == ("other" if part == "migrate" else part)


def test_the_mirror_gets_its_arguments_and_restarts_for_a_new_scheduler_configuration(render):
    config = {"kind": "KubeSchedulerConfiguration", "percentageOfNodesToScore": 50}
    annotations = []
    for value in (config, yaml.safe_dump(config) + "# {{ a comment }}\n"):
        objects = render(mirror={"schedulerConfig": value, "args": ["--retention", "30d"]})
        pod = get_pods(objects)["mirror"]
        container, volume = pod["spec"]["containers"][0], pod["spec"]["volumes"][-1]
        [directory] = [mount["mountPath"] for mount in container["volumeMounts"] if mount["name"] == volume["name"]]
        [(file, text)] = objects[volume["configMap"]["name"].removeprefix("podium-")]["data"].items()
        assert container["args"] == ["watch", "live", "--config", f"{directory}/{file}", "--retention", "30d"]
        assert yaml.safe_load(text) == config
        annotations.append(pod["metadata"]["annotations"])
    assert annotations[0] != annotations[1]


def test_the_web_server_is_given_every_name_and_address(render):
    groups = {"cn=ops,dc=example": "admin"}
    objects = render(clusterDomain="corp.example", env={"ALLOWED_HOSTS": "other", "PODIUM_OIDC_GROUPS": groups})
    env = {item["name"]: item for item in get_pods(objects)["web"]["spec"]["containers"][0]["env"]}
    names = ["podium", "podium.default", "podium.default.svc", "podium.default.svc.corp.example"]
    assert env["ALLOWED_HOSTS"]["value"].split(",") == ["$(POD_IPS)", *names, "other"]
    assert env["POD_IPS"]["valueFrom"]["fieldRef"]["fieldPath"] == "status.podIPs"
    assert json.loads(env["PODIUM_OIDC_GROUPS"]["value"]) == groups
    assert objects["podium"]["spec"]["ipFamilyPolicy"] == "PreferDualStack"


def test_lists_and_large_numbers_are_written_as_podium_reads_them(render):
    env = {
        "ALLOWED_HOSTS": (["a.example", "b.example"], "podium.default.svc.cluster.local,a.example,b.example"),
        "CSRF_TRUSTED_ORIGINS": (["https://a", "https://b"], "https://a,https://b"),
        "PODIUM_OIDC_SCOPES": (["openid", "email"], "openid email"),
        "PODIUM_LOGIN_ATTEMPTS": (1_000_000, "1000000"),
        "DEBUG": (False, "false"),
    }
    mirror = {"clusterName": 20260101, "args": ["--a-number", 5_000_000_000]}
    objects = render(env={name: given for name, (given, _) in env.items()}, mirror=mirror, secretName=20260101)
    container = get_pods(objects)["mirror"]["spec"]["containers"][0]
    found = {item["name"]: item.get("value", "").rpartition(".svc,")[2] for item in container["env"]}
    assert {name: found[name] for name in env} == {name: text for name, (_, text) in env.items()}
    assert container["args"] == ["watch", "20260101", "--a-number", "5000000000"]
    assert container["envFrom"] == [{"secretRef": {"name": "20260101"}}]


@pytest.mark.parametrize(("url", "note"), [("https://a/", "must not buffer"), ("http://a/", "kubectl cannot use")])
def test_the_notes_say_what_kubectl_needs(control_plane, url, note):
    assert note in control_plane.shell(f"helm install notes '{CHART}' --dry-run=client --set image=podium,url={url}")


def test_the_image_listens_on_ipv6_exposes_its_tls_port_and_lets_group_0_write_its_data():
    dockerfile = (ROOT / "Dockerfile").read_text()
    assert re.search(r"^ENV .* HOST=:: ", dockerfile, re.MULTILINE)
    assert re.search(r"PODIUM_TLS_PORT=(\d+)$.*^EXPOSE 8000 \1$", dockerfile, re.MULTILINE | re.DOTALL)
    assert "-g 0 -m 770 /data" in dockerfile


def test_an_upgrade_from_the_earlier_chart_reuses_its_values_and_stops_old_pods_first(control_plane):
    def upgrade(image):
        control_plane.shell(f"helm upgrade old '{CHART}' --no-hooks --reuse-values --set image={image}")
        specs = [
            control_plane.request("GET", f"/apis/apps/v1/namespaces/default/deployments/old-{part}")["spec"]
            for part in ("web", "worker", "runner")
        ]
        assert [spec["replicas"] for spec in specs] == [3, 1, 1]
        assert [spec["template"]["spec"]["securityContext"]["runAsUser"] for spec in specs] == [10001] * 3
        return [spec["strategy"] for spec in specs]

    released = ROOT / "tests/cluster/chart-d33e0473.tgz"
    control_plane.shell(f"helm install old '{released}' --no-hooks {REQUIRED},web.replicas=3")
    assert upgrade("two") == [{"type": "RollingUpdate", "rollingUpdate": {"maxSurge": 0, "maxUnavailable": "100%"}}] * 3
    assert upgrade("three") == [{"type": "Recreate"}] * 3
    control_plane.kubectl("delete", "deployments", "-l", "app.kubernetes.io/instance=old")
    assert upgrade("four") == [{"type": "Recreate"}] * 3
