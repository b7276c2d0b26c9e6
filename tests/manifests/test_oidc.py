"""`auth-provider: oidc`: whatever happens to Podium, the kubeconfig keeps a refresh token that works."""

# ruff: noqa: F811
import base64
import errno
import json
import os
import signal
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
import yaml

from scheduler.engine.errors import Refused
from scheduler.manifests.limits import DEFAULT
from scheduler.manifests.live import kubeconfig_writer, oidc_refresh
from scheduler.manifests.live.api import connected
from scheduler.manifests.live.config_text import load_documents
from scheduler.manifests.live.kubeconfig import context_of, read_user
from scheduler.manifests.live.kubeconfig_edit import replace_tokens
from scheduler.manifests.live.oidc_refresh import refresh_id_token
from tests.manifests.api_server import PODS, api  # noqa: F401
from tests.manifests.oidc_provider import authority, build_id_token, provider  # noqa: F401
from tests.scheduler.mirror.running import wait_until


@pytest.fixture
def path(api, provider, monkeypatch):
    """A kubeconfig with an expired ID token. The API server accepts only the provider's latest one."""
    monkeypatch.setattr(kubeconfig_writer, "LOCK_SECONDS", 0.1)
    monkeypatch.setattr(oidc_refresh, "RACE_SECONDS", 0)
    api.configure(user=provider.build_user())
    provider.before_answer = lambda: setattr(api, "token", provider.id_token)
    return api.kubeconfig


def read_config(path):
    return read_user(path, "u")["auth-provider"]["config"]


def list_files(path):
    return sorted(os.listdir(path.parent))


def get_status(kubeconfig):
    with connected(context_of(str(kubeconfig)), DEFAULT, lambda: None) as client:
        return client.get(PODS, {}, lambda: None)[0]


@pytest.mark.slow
def test_new_tokens_go_to_the_file_that_defines_the_user_and_nothing_else_changes(path, provider, tmp_path):
    text, old = f"# mine\n{yaml.safe_dump(json.loads(path.read_text()))}", read_config(path)
    first, link, shadowed = (tmp_path / name for name in ("first", "link", "shadowed"))
    first.write_text("current-context: prod\n")
    for file in (path, shadowed):
        file.write_text(text)
    path.chmod(0o640)
    link.symlink_to(path.name)
    with path.open() as reader:
        assert [get_status(f"{first}:{link}:{shadowed}") for _ in range(2)] == [200, 200]
        assert reader.read() == text  # replaced in one step
    assert provider.redeemed == 1
    expected = text.replace(old["id-token"], f'"{provider.id_token}"').replace("refresh-0", '"refresh-1"')
    assert (path.read_text(), path.stat().st_mode & 0o777, link.is_symlink()) == (expected, 0o640, True)
    assert (first.read_text(), shadowed.read_text()) == ("current-context: prod\n", text)
    assert list_files(path) == ["first", "kubeconfig", "link", "shadowed"]


@pytest.mark.slow
def test_a_token_that_expires_during_a_long_command_is_refreshed_and_stored(api, path, provider, monkeypatch):
    api.token = build_id_token(600)
    api.configure(user=provider.build_user(id_token=api.token))
    with connected(context_of(str(path)), DEFAULT, lambda: None) as client:
        assert (client.get(PODS, {}, lambda: None)[0], provider.discoveries) == (200, 0)
        api.configure(user=provider.build_user())
        now = time.time
        monkeypatch.setattr(time, "time", lambda: now() + 600)
        assert client.get(PODS, {}, lambda: None)[0] == 200
    assert (read_config(path)["refresh-token"], api.asked.count(PODS)) == ("refresh-1", 2)


def test_commands_that_start_together_redeem_the_token_once(path, provider):
    with ThreadPoolExecutor(4) as pool:
        tokens = set(pool.map(lambda _: refresh_id_token(path, "u"), range(4)))
    assert (tokens, provider.discoveries) == ({provider.id_token}, 1)


@pytest.mark.slow
def test_the_tokens_are_stored_even_if_podium_is_killed_before_the_provider_answers(path, provider):
    script = (
        "import sys; from scheduler.manifests.live import kubeconfig, oidc; "
        "context = kubeconfig.context_of(sys.argv[1]); "
        "oidc.obtain_credential(context, kubeconfig.load_entries(context)[1])"
    )
    provider.before_answer = lambda: os.killpg(process.pid, signal.SIGKILL)
    process = subprocess.Popen([sys.executable, "-c", script, path], start_new_session=True)
    assert process.wait(60) == -signal.SIGKILL
    wait_until(lambda: read_config(path)["refresh-token"] == "refresh-1" and list_files(path) == ["kubeconfig"])


def test_kubectl_can_take_its_lock_during_the_request_and_podium_waits_for_it(path, provider, monkeypatch):
    lock = path.with_name("kubeconfig.lock")
    monkeypatch.setattr(kubeconfig_writer, "LOCK_SECONDS", 60)

    def switch_context():
        lock.touch(exist_ok=False)
        text = path.read_text().replace('"current-context": "prod"', '"current-context": "test"')
        threading.Timer(0.2, lambda: (path.write_text(text), lock.unlink())).start()

    provider.before_answer = switch_context
    refresh_id_token(path, "u")
    assert (json.loads(path.read_text())["current-context"], read_config(path)["refresh-token"]) == (
        "test",
        "refresh-1",
    )


def test_a_lock_that_appears_and_stays_does_not_lose_the_tokens(path, provider):
    provider.before_answer = path.with_name("kubeconfig.lock").touch
    refresh_id_token(path, "u")
    assert (read_config(path)["refresh-token"], list_files(path)) == ("refresh-1", ["kubeconfig", "kubeconfig.lock"])


@pytest.mark.parametrize("redeemed", [0, 1])
def test_tokens_that_kubectl_stores_meanwhile_are_kept(api, path, provider, redeemed):
    theirs, provider.redeemed = build_id_token(600), redeemed
    provider.before_answer = lambda: api.configure(user=provider.build_user(id_token=theirs, refresh_token="theirs"))
    assert refresh_id_token(path, "u") == (theirs if redeemed else provider.id_token)
    assert read_config(path)["refresh-token"] == "theirs"


@pytest.mark.parametrize("obstacle", ["read-only", "kubeconfig.lock", "No space"])
def test_a_token_is_not_redeemed_if_its_successor_cannot_be_stored(path, provider, monkeypatch, obstacle):
    def fill_disk(descriptor):
        raise OSError(errno.ENOSPC, "No space left on device")

    if obstacle == "read-only":
        path.chmod(0o400)
    elif obstacle == "No space":
        monkeypatch.setattr(os, "fsync", fill_disk)
    else:
        path.with_name(obstacle).touch()
    before = path.read_bytes(), list_files(path)
    with pytest.raises(Refused, match=f"did not refresh it.*{obstacle}"):
        refresh_id_token(path, "u")
    assert (provider.discoveries, (path.read_bytes(), list_files(path))) == (0, before)


def test_a_hard_link_still_shares_the_new_tokens(path):
    path.with_name("other").hardlink_to(path)
    refresh_id_token(path, "u")
    assert read_config(path.with_name("other"))["refresh-token"] == "refresh-1"
    assert list_files(path) == ["kubeconfig", "other"]


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root")
def test_the_file_keeps_its_owner_under_sudo(path):
    os.chown(path, 1234, 5678)
    refresh_id_token(path, "u")
    assert (path.stat().st_uid, path.stat().st_gid) == (1234, 5678)


@pytest.mark.sweep
@pytest.mark.parametrize("reads_header", [True, False])
@pytest.mark.parametrize("secret", ["", "s:e+c ret"])
def test_public_and_confidential_clients_work(api, path, provider, secret, reads_header):
    provider.secret, provider.reads_header = secret, reads_header
    api.configure(user=provider.build_user(client_secret=secret, id_token=None))
    assert refresh_id_token(path, "u") == provider.id_token == read_config(path)["id-token"]


def test_a_response_without_an_id_token_still_replaces_the_refresh_token(path, provider):
    provider.returns = ["refresh_token"]
    with pytest.raises(Refused, match="no ID token"):
        refresh_id_token(path, "u")
    assert read_config(path)["refresh-token"] == "refresh-1"


def test_a_response_without_a_refresh_token_keeps_the_old_one(path, provider):
    provider.returns = ["id_token"]
    assert refresh_id_token(path, "u") == read_config(path)["id-token"]
    assert read_config(path)["refresh-token"] == "refresh-0"


@pytest.mark.slow
def test_a_rejected_token_is_explained_without_quoting_it(path, provider):
    provider.redeemed = 7
    with pytest.raises(Refused, match=r"rejected .*\(invalid_grant\)\. Log in") as refused:
        get_status(path)
    assert "refresh-0" not in str(refused.value)


@pytest.mark.slow
@pytest.mark.parametrize("source", ["data", "system"])
def test_the_provider_is_verified(api, path, provider, authority, monkeypatch, source):
    api.configure(user=provider.build_user(idp_certificate_authority=None), **{"insecure-skip-tls-verify": True})
    with pytest.raises(Refused, match="OIDC provider's TLS certificate is not trusted"):
        get_status(path)
    assert provider.discoveries == 0
    if source == "data":
        data = base64.b64encode(authority.read_bytes()).decode()
        api.configure(user=provider.build_user(idp_certificate_authority=None, idp_certificate_authority_data=data))
    else:
        monkeypatch.setenv("SSL_CERT_FILE", str(authority))
    assert refresh_id_token(path, "u") == provider.id_token


def test_the_token_is_not_sent_to_an_endpoint_without_tls(path, provider):
    provider.token_endpoint = provider.token_endpoint.replace("https", "http")
    with pytest.raises(Refused, match="must use HTTPS"):
        refresh_id_token(path, "u")


HEAD = "# note\nusers:\n- name: u\n  user:\n    auth-provider:\n      config:"
NEW = {"id-token": "I", "refresh-token": "R"}


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
@pytest.mark.parametrize(
    ("before", "after"),
    [
        (" {id-token: 'a', refresh-token: b} # é", ' {id-token: "I", refresh-token: "R"} # é'),
        (" {refresh-token: b}", ' {"id-token": "I", refresh-token: "R"}'),
        ("\r\n        refresh-token: b\r\n", '\r\n        id-token: "I"\r\n        refresh-token: "R"\r\n'),
        (
            "\n       id-token:\n       refresh-token: >-\n        b\nx: 1",
            '\n       id-token: "I"\n       refresh-token: "R"\nx: 1',
        ),
        ("\n       <<: {id-token: a, refresh-token: b}", '\n       <<: {id-token: "I", refresh-token: "R"}'),
    ],
)
def test_only_the_tokens_change_in_the_text(before, after, encoding):
    assert replace_tokens((HEAD + before).encode(encoding), "u", NEW) == (HEAD + after).encode(encoding)


def test_json_with_tabs_stays_json():
    def dump(config):
        users = [{"name": "u", "user": {"auth-provider": {"config": config}}}]
        return json.dumps({"users": users}, indent="\t").encode()

    assert replace_tokens(dump({"id-token": "a", "refresh-token": "b"}), "u", NEW) == dump(NEW)


def test_a_token_with_an_anchor_is_stored_with_everything_else():
    text = HEAD + " {id-token: a, refresh-token: &shared b}\ncopy: *shared\nday: 2026-01-02T03:04:05Z\n"
    [document] = load_documents(replace_tokens(text.encode(), "u", NEW))
    assert document["users"][0]["user"]["auth-provider"]["config"] == NEW
    assert (document["copy"], document["day"]) == ("R", "2026-01-02T03:04:05Z")
