"""The Helm chart on a real API server, and the mirror under the chart's service account."""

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


@pytest.fixture(scope="module")
def objects(control_plane):
    """The chart's objects by name, applied to a namespace that enforces the restricted Pod Security Standard."""
    if not shutil.which("helm", path=control_plane.env["PATH"]):
        pytest.skip("helm is neither in PODIUM_KUBE_BIN nor on PATH")
    control_plane.kubectl("create", "namespace", "ops")
    control_plane.kubectl("label", "namespace", "ops", "pod-security.kubernetes.io/warn=restricted")
    text = control_plane.shell(f"helm template podium '{ROOT}/config/helm' -n ops --set image=podium,url=https://a/b/")
    control_plane.kubectl("apply", "-n", "ops", "--validate=strict", "--warnings-as-errors", "-f", "-", stdin=text)
    return {(one["kind"], one["metadata"]["name"]): one for one in yaml.safe_load_all(text)}


def test_only_the_mirror_has_credentials_and_its_role_is_the_documented_one(objects):
    documented = re.search(r"```yaml\n(apiVersion: rbac.*?)```", (ROOT / "docs/import.md").read_text(), re.DOTALL)[1]
    assert objects["ClusterRole", "ops-podium-mirror"]["rules"] == yaml.safe_load(documented)["rules"]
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
