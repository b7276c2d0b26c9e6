"""A new file to which a command writes passwords or a token can be read only by its owner."""

# ruff: noqa: F811
import stat

import pytest
from django.core.management import call_command

from tests.dashboard.roles import create_user
from tests.manifests.api_server import api  # noqa: F401
from tests.scheduler.builders import a_cluster, a_pod


def redirect(path, *arguments):
    """Runs the command as `podium … >> path` with the usual umask, and returns the file's mode."""
    path.touch()
    path.chmod(0o644)
    with path.open("a") as file:
        call_command(*arguments, stdout=file)
    return stat.S_IMODE(path.stat().st_mode)


@pytest.mark.sweep
@pytest.mark.parametrize(("options", "mode"), [((), 0o600), (("--redact",), 0o644)])
def test_a_dump_is_private_unless_it_is_redacted(api, tmp_path, options, mode):
    assert redirect(tmp_path / "out", "dump", f"--kubeconfig={api.kubeconfig}", *options) == mode


@pytest.mark.sweep
@pytest.mark.django_db
@pytest.mark.parametrize(
    ("command", "mode"),
    [
        ("export_cluster secret", 0o600),
        ("export_cluster plain", 0o644),
        ("kubeconfig plain --user ann", 0o600),
        ("token create ann --name ci", 0o600),
        ("token list", 0o644),
        ("hand_out plain --group class --add bob", 0o600),
    ],
)
def test_only_output_with_a_secret_is_private(tmp_path, command, mode):
    container = {"name": "app", "image": "app", "env": [{"name": "PASSWORD", "value": "canary"}]}
    a_cluster(1, 0, 0, "secret", more=[a_pod("web", containers=[container])])
    a_cluster(1, 0, 0, "plain")
    create_user("ann", "operator")
    assert redirect(tmp_path / "out", *command.split()) == mode


def test_a_log_that_has_other_output_keeps_its_mode(api, tmp_path):
    (tmp_path / "log").write_text("Started\n")
    assert redirect(tmp_path / "log", "dump", f"--kubeconfig={api.kubeconfig}") == 0o644
