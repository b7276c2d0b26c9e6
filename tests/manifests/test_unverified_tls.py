"""A kubeconfig that skips the check of the server's certificate."""

# ruff: noqa: F811

from scheduler.manifests.live import connection
from tests.manifests.api_server import api  # noqa: F401
from tests.manifests.certificates import create_certificates, enable_tls
from tests.scheduler.commands import run


def test_all_requests_and_logins_give_one_warning(api, tmp_path, capsys, recwarn):
    connection._warn_unverified.cache_clear()
    create_certificates(tmp_path)
    enable_tls(api, tmp_path / "ca.crt")
    api.configure("https://127.0.0.1:{port}", **{"insecure-skip-tls-verify": True})
    errors = [run(capsys, "diagnose", "--kubeconfig", api.kubeconfig).err for _ in range(2)]
    assert [text.count("sets insecure-skip-tls-verify") for text in errors] == [1, 0]
    assert "error:" not in errors[0]
    assert not [warning for warning in recwarn if "Unverified" in str(warning.message)]
