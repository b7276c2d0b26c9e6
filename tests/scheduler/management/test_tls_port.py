"""The address and certificate for kubectl, and the port that `podium up` opens there."""

import os
import socket
import ssl
from datetime import timedelta
from urllib.parse import urlsplit

import pytest
from cryptography import x509

from config import certificate, cli
from config.kube_address import WITHOUT_TLS, get_certificate_file, locate_kube_server
from scheduler.engine.errors import PodiumError
from scheduler.management.tls_port import open_tls_port


@pytest.fixture(autouse=True)
def home(settings, tmp_path):
    settings.DATA_DIR = tmp_path
    return tmp_path


def start():
    """Return the address at which a start listens, or None, and what it says."""
    lines = []
    if (listener := open_tls_port(lines.append)) is None:
        return None, lines
    with listener:
        return listener.getsockname(), lines


def test_a_kubeconfig_from_before_the_first_start_holds_for_every_start(settings):
    settings.HOST = "0.0.0.0"
    server = locate_kube_server()
    assert start() == start() == (("127.0.0.1", urlsplit(server.url).port), [])
    assert locate_kube_server() == server
    assert "PRIVATE" not in server.certificate
    assert get_certificate_file().stat().st_mode & 0o777 == 0o600


def test_a_taken_port_is_replaced_with_a_warning():
    with socket.create_server(("127.0.0.1", urlsplit(locate_kube_server().url).port)):
        (_, port), lines = start()
    assert locate_kube_server().url == f"https://127.0.0.1:{port}"
    assert lines == ["warning: The address for kubectl has changed, so kubeconfigs must be made again."]


def test_a_chosen_port_is_never_replaced_and_its_host_is_in_the_certificate(settings):
    locate_kube_server()
    with socket.create_server(("127.0.0.2", 0)) as other:
        settings.HOST, settings.PODIUM_TLS_PORT = address = other.getsockname()
        listened, (warning,) = start()
    assert listened is None
    assert warning.endswith(f"e.g. PODIUM_TLS_PORT={address[1] + 1}.")
    assert start()[0] == address
    settings.HOST, settings.PODIUM_TLS_PORT = "127.0.0.1", None  # as in another terminal
    url, pem = locate_kube_server()
    names = x509.load_pem_x509_certificate(pem.encode()).extensions.get_extension_for_class(x509.SubjectAlternativeName)
    assert url == f"https://127.0.0.2:{address[1]}"
    assert [str(name.value) for name in names.value] == ["127.0.0.1", "localhost", "127.0.0.2"]


def test_only_a_start_renews_a_certificate_that_will_soon_expire(monkeypatch):
    with monkeypatch.context() as patch:
        patch.setattr(certificate, "_LIFETIME", timedelta(days=30))
        old = locate_kube_server()
    assert locate_kube_server() == old
    assert start()[1] == ["warning: The certificate for kubectl has changed, so kubeconfigs must be made again."]
    assert locate_kube_server().certificate != old.certificate


@pytest.mark.sweep
@pytest.mark.parametrize("text", [None, b"", b"\xff", b"https://127.0.0.1:99999"])
@pytest.mark.parametrize(
    ("names", "changed"), [("tls.pem", "certificate"), ("tls-url", "address"), ("tls.pem tls-url", "address")]
)
def test_only_a_start_replaces_a_lost_file_and_it_says_so(home, text, names, changed):
    assert start()[1] == []
    for name in names.split():
        (home / name).unlink() if text is None else (home / name).write_bytes(text)
    with pytest.raises(PodiumError, match="Restart `podium up`"):
        locate_kube_server()
    (_, port), lines = start()
    assert lines == [f"warning: The {changed} for kubectl has changed, so kubeconfigs must be made again."]
    assert locate_kube_server().url == f"https://127.0.0.1:{port}"
    ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER).load_cert_chain(get_certificate_file())


def test_only_a_start_replaces_an_expired_certificate_and_it_says_so(monkeypatch):
    with monkeypatch.context() as patch:
        patch.setattr(certificate, "_LIFETIME", timedelta(hours=-1))
        start()
    with pytest.raises(PodiumError, match="Restart `podium up`"):
        locate_kube_server()
    assert start()[1] == ["warning: The certificate for kubectl has changed, so kubeconfigs must be made again."]


def test_an_unusable_file_is_only_a_warning(home):
    get_certificate_file().mkdir()
    assert start() == (None, [f"warning: kubectl cannot connect. Cannot prepare TLS in {home}: Is a directory."])


def test_behind_a_proxy_there_is_no_port_and_https_is_needed(settings, home):
    settings.PODIUM_URL = "https://tools.test/podium"
    assert locate_kube_server() == ("https://tools.test/podium", "")
    settings.PODIUM_URL = "http://tools.test"
    with pytest.raises(PodiumError, match="must begin with https"):
        locate_kube_server()
    assert (start(), list(home.iterdir())) == ((None, []), [])


def test_a_proxys_authority_is_given_out_without_its_key(settings, home):
    pem = locate_kube_server().certificate
    settings.PODIUM_URL, settings.PODIUM_PROXY_CA_FILE = "https://tools.test", str(home / "ca.pem")
    with pytest.raises(PodiumError, match="PODIUM_PROXY_CA_FILE: No such file"):
        locate_kube_server()
    (home / "ca.pem").write_text("")
    with pytest.raises(PodiumError, match="PEM format"):
        locate_kube_server()
    (home / "ca.pem").write_text(get_certificate_file().read_text() * 2)
    assert locate_kube_server() == ("https://tools.test", pem * 2)


def test_a_web_process_without_the_port_offers_no_address(monkeypatch):
    monkeypatch.setenv(WITHOUT_TLS, "true")
    with pytest.raises(PodiumError, match="podium up"):
        locate_kube_server()


def test_host_and_port_become_variables(monkeypatch):
    monkeypatch.setattr(os, "environ", {"PODIUM_PORT": "1"})
    cli._export_address(["--watch", "prod", "--host=::"])
    assert os.environ == {"PODIUM_HOST": "::", "PODIUM_PORT": "1"}
