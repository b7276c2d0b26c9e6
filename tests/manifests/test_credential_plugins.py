"""Credential plugins (`exec`) get what kubectl gives them. tests/cluster/test_credentials.py compares with kubectl."""

# ruff: noqa: F811
import base64
import os
import shutil
import ssl
import threading
from dataclasses import replace

import pytest

from scheduler.engine.errors import Refused
from scheduler.manifests.files.limits import Limits
from scheduler.manifests.importing.reading import Reader
from scheduler.manifests.live import api as api_module
from scheduler.manifests.live import exec_plugin
from scheduler.manifests.live.api import connected
from scheduler.manifests.live.kubeconfig import context_of, find_context
from scheduler.manifests.live.lists import read_live
from scheduler.mirror import source
from tests.manifests.api_server import PODS, TOKEN, api  # noqa: F401
from tests.manifests.certificates import create_certificates, enable_tls
from tests.manifests.credential_plugin import (
    V1,
    V1BETA1,
    get_status,
    plugin,  # noqa: F401
    terminal,  # noqa: F401
)
from tests.scheduler.commands import run


def test_prompts_are_shown_when_the_output_is_piped(api, plugin, capfd):
    plugin.configure("echo Enter the code ABCD >&2")
    assert get_status(api) == 200
    assert capfd.readouterr() == ("", "Enter the code ABCD\n")


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("version", "mode", "find", "typed"),
    [
        (V1, "IfAvailable", find_context, "secret"),
        (V1, "Always", find_context, "secret"),
        (V1BETA1, None, find_context, "secret"),
        (V1, "Never", find_context, ""),
        (V1, "IfAvailable", context_of, ""),
        (V1, "IfAvailable", lambda path: replace(find_context(path), stdin_in_use=True), ""),
    ],
)
def test_only_a_command_shares_its_terminal(api, plugin, terminal, tmp_path, version, mode, find, typed):
    plugin.configure("head -n 1 > typed", apiVersion=version, interactiveMode=mode)
    assert get_status(api, find) == 200
    assert plugin.calls == [{"kind": "ExecCredential", "apiVersion": version, "spec": {"interactive": bool(typed)}}]
    assert (tmp_path / "typed").read_text().strip() == typed


def test_a_plugin_that_needs_a_terminal_is_not_run_without_one(api, plugin):
    plugin.configure(interactiveMode="Always")
    with pytest.raises(Refused, match="standard input is not a terminal"):
        get_status(api)
    assert plugin.calls == []


def test_a_manifest_on_standard_input_is_not_for_the_plugin(api, plugin, terminal, capsys):
    plugin.configure(interactiveMode="Always")
    result = run(capsys, "what_if", "apply", "--manifest", "-", "--kubeconfig", str(api.kubeconfig))
    assert "standard input is used for manifests" in result.err


@pytest.mark.slow
def test_a_person_has_no_deadline_and_no_progress_line_over_the_prompt(api, plugin, terminal):
    plugin.configure("sleep 0.3")
    assert get_status(api, answer_seconds=0.01) == 200
    plugin.configure("sleep 0.3", args=["again"])
    stages = []
    read_live(find_context(str(api.kubeconfig)), Reader(Limits(), lambda stage, *_: stages.append(stage)))
    assert stages[0] == "Reading nodes"


@pytest.mark.slow
def test_a_login_does_not_count_against_the_mirrors_probe(api, plugin, monkeypatch):
    monkeypatch.setattr(source, "PROBE_TIMEOUT_SECONDS", 1)
    plugin.configure(status={"token": "old"})
    mirror = source.Source(find_context(str(api.kubeconfig)), threading.Event())
    plugin.configure("sleep 1.3")
    mirror.probe()
    assert (len(plugin.calls), mirror.error) == (2, "")


@pytest.mark.sweep
@pytest.mark.parametrize("find", [context_of, find_context])
def test_without_a_person_a_plugin_that_hangs_is_ended(api, plugin, tmp_path, monkeypatch, find):
    monkeypatch.setattr(exec_plugin, "GRACE_SECONDS", 0.1)
    monkeypatch.setattr(os, "isatty", lambda descriptor: find is context_of)  # a server's terminal does not count
    plugin.configure("trap '' TERM; echo $$ > pid; exec sleep 600")
    with pytest.raises(Refused, match="credential plugin did not respond"):
        get_status(api, find, answer_seconds=0.1)
    with pytest.raises(ProcessLookupError):
        os.kill(int((tmp_path / "pid").read_text()), 0)


def test_cluster_information_has_the_authority_itself_and_the_extension(api, plugin, tmp_path):
    authority = create_certificates(tmp_path)
    passed = {"server": f"http://127.0.0.1:{api.server_port}/", "tls-server-name": "api", "disable-compression": True}
    passed["proxy-url"] = passed["server"]
    extensions = [{"name": "other", "extension": {}}, {"name": exec_plugin.EXTENSION, "extension": {"audience": "a"}}]
    cluster = passed | {"certificate-authority": "ca.crt", "extensions": extensions}
    plugin.configure(cluster=cluster, provideClusterInfo=True)
    assert get_status(api) == 200
    data = base64.b64encode(authority.read_bytes()).decode()
    assert plugin.calls[0]["spec"]["cluster"] == passed | {
        "certificate-authority-data": data,
        "config": {"audience": "a"},
    }


def test_arguments_and_variables_are_passed(api, plugin):
    variables = [{"name": "A", "value": "b c"}, {"name": "KUBERNETES_EXEC_INFO", "value": "replaced"}]
    plugin.configure('[ "$A/$1" = "b c/d e" ] || exit 1', args=["d e"], env=variables)
    assert (get_status(api), plugin.calls[0]["kind"]) == (200, "ExecCredential")


def test_a_missing_plugin_shows_its_install_hint(api, plugin):
    plugin.configure(command="absent-login-plugin", installHint="Run:\n  brew install login\x1b")
    with pytest.raises(Refused, match=r"absent-login-plugin was not found\.\n\nRun:\n  brew install login$"):
        get_status(api)


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("arguments", "words"),
    [
        ({"before": "exit 3"}, "exited with status 3"),
        ({"before": f"echo '[{TOKEN}'"}, "not a valid ExecCredential"),
        ({"before": "sed 's,/v1,/v1beta1,' output; exit"}, "does not have the kubeconfig's apiVersion"),
        ({"status": {"token": ""}}, "must return a token"),
        ({"status": {"token": TOKEN, "clientKeyData": TOKEN}}, "both a client certificate and its key"),
        ({"status": {"token": TOKEN, "expirationTimestamp": "soon"}}, "not a valid ExecCredential"),
        ({"apiVersion": "client.authentication.k8s.io/v1alpha1"}, "apiVersion of the kubeconfig's"),
        ({"interactiveMode": "Sometimes"}, "interactiveMode"),
        ({"user": {"auth-provider": {"name": "oidc"}}}, "both exec and auth-provider"),
    ],
)
def test_a_failed_login_is_explained_and_nothing_is_requested(api, plugin, arguments, words):
    plugin.configure(**arguments)
    with pytest.raises(Refused, match=words) as refused:
        get_status(api)
    assert (TOKEN in str(refused.value), api.asked) == (False, [])


def test_a_credential_is_reused_until_the_server_rejects_it(api, plugin):
    plugin.configure()
    assert (get_status(api), get_status(api), len(plugin.calls)) == (200, 200, 1)
    api.token = "rotated"
    plugin.configure(status={"token": "rotated"})
    assert (get_status(api), len(plugin.calls)) == (200, 2)


def test_an_expired_credential_is_replaced_before_it_is_sent(api, plugin):
    plugin.configure(status={"token": "old", "expirationTimestamp": "2020-01-01T00:00:00Z"})
    with connected(find_context(str(api.kubeconfig)), Limits(), lambda: None) as client:
        plugin.configure()
        assert (client.get(PODS, {}, lambda: None)[0], api.asked) == (200, [PODS])


def test_a_failing_plugin_is_not_run_for_every_request(api, plugin, monkeypatch):
    monkeypatch.setattr(api_module, "RELOAD_SECONDS", 600)
    plugin.configure(status={"token": "old"})
    with connected(find_context(str(api.kubeconfig)), Limits(), lambda: None) as client:
        plugin.configure("exit 3")
        for _ in range(3):
            with pytest.raises(Refused, match="exited with status 3"):
                client.get(PODS, {}, lambda: None)
    assert len(plugin.calls) == 2


def test_a_plugin_may_return_a_client_certificate_beside_its_token(api, plugin, tmp_path):
    authority = create_certificates(tmp_path)
    tls = enable_tls(api, authority)
    tls.load_verify_locations(authority)
    tls.verify_mode = ssl.CERT_REQUIRED
    certificate, key = ((tmp_path / name).read_text() for name in ("tls.crt", "tls.key"))
    status = {"token": TOKEN, "clientCertificateData": certificate, "clientKeyData": key}
    plugin.configure(status=status, cluster={"server": "https://127.0.0.1:{port}", "certificate-authority": "ca.crt"})
    assert get_status(api) == 200


@pytest.mark.parametrize("user", [{"token": TOKEN}, {"username": "a", "password": "b"}, {"client-certificate": "c"}])
def test_credentials_in_the_kubeconfig_take_precedence(api, plugin, user):
    plugin.configure(user=user)
    get_status(api)
    assert plugin.calls == []


def write_kuberc(directory, policy):
    path = directory / ".kube/kuberc"
    path.parent.mkdir()
    path.write_text(f"apiVersion: kubectl.config.k8s.io/v1beta1\nkind: Preference\n{policy}\n")
    return path


ALLOW = "credentialPluginPolicy: Allowlist\ncredentialPluginAllowlist: "


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("policy", "words"),
    [
        ("aliases: []", ""),
        ("aliases: [", ""),
        ("credentialPluginPolicy: AllowAll", ""),
        (ALLOW + "[command: other, command: login]", ""),
        (ALLOW + "[name: login]", ""),
        (ALLOW + "[command: DIRECTORY/login]", ""),
        (ALLOW + "[command: DIRECTORY/copy/login]", "not in the allowlist"),
        (ALLOW + "[command: other]", "not in the allowlist"),
        ("credentialPluginPolicy: DenyAll", "DenyAll"),
        ("credentialPluginPolicy: denyall", "must be AllowAll, DenyAll or Allowlist"),
        ("credentialPluginAllowlist: [command: login]", "requires credentialPluginPolicy"),
        (ALLOW + "[]", "needs entries"),
        (ALLOW + "[command: login, comand: other]", "needs entries"),
        (ALLOW + "[{command: login, name: other}]", "needs entries"),
        (ALLOW + "[", "not a valid Preference"),
    ],
)
def test_the_policy_in_kuberc_decides_whether_a_plugin_runs(api, plugin, tmp_path, monkeypatch, policy, words):
    monkeypatch.delenv("KUBERC", raising=False)
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setenv("PATH", str(tmp_path), prepend=os.pathsep)
    write_kuberc(tmp_path, policy.replace("DIRECTORY", str(tmp_path)))
    plugin.configure(command="login")
    (tmp_path / "copy").mkdir()
    shutil.copy(plugin.path, tmp_path / "copy")
    if words:
        with pytest.raises(Refused, match=words):
            get_status(api)
    else:
        assert get_status(api) == 200
    assert len(plugin.calls) == (0 if words else 1)


def test_variables_choose_the_kuberc_or_turn_it_off(api, plugin, tmp_path, monkeypatch):
    plugin.configure()
    denying = write_kuberc(tmp_path, "credentialPluginPolicy: DenyAll")
    for path, words in ((tmp_path / "absent", "KUBERC names cannot be read"), (denying, "DenyAll")):
        monkeypatch.setenv("KUBERC", str(path))
        with pytest.raises(Refused, match=words):
            get_status(api)
    monkeypatch.setenv("HOME", str(tmp_path))
    for variables in ({"KUBERC": "off"}, {"KUBERC": "", "KUBECTL_KUBERC": "false"}):
        for name, value in variables.items():
            monkeypatch.setenv(name, value)
        assert get_status(api) == 200
