"""The wheel, installed outside the checkout. scripts/check_install.py also resolves its dependencies."""

import json
import sys
import tempfile
from pathlib import Path

import pytest

from scripts.check_install import build_wheel, check_assistant, check_dashboard, create_user, run
from scripts.support import ROOT
from tests.scheduler.builders import a_node, a_pod
from tests.shared_directories import build_once


def install(source, target):
    options = ("--no-deps", "--no-index", "--no-compile", "--no-build-isolation", "--target", target)
    run(sys.executable, "-m", "pip", "install", *options, source, cwd=source.parent)


@pytest.fixture(scope="module")
def installed(request, tmp_path_factory):
    """One installation for all processes of xdist, which then share its bytecode too."""
    return build_once(request, "wheel", lambda target: install(build_wheel(tmp_path_factory.mktemp("dist")), target))


@pytest.fixture
def env(installed):
    with tempfile.TemporaryDirectory(dir="/tmp") as directory:  # tmp_path is too long for a Unix socket
        yield {**create_user(Path(directory, "home")), "PYTHONPATH": str(installed)}


def list_files(root):
    files = (path.relative_to(root) for path in root.rglob("[!.]*") if path.is_file())
    return {path for path in files if "__pycache__" not in path.parts}


def test_the_wheel_has_every_file(installed):
    for folder in ("scheduler", "dashboard", "config/assets/static", "config/assets/templates"):
        assert list_files(installed / folder) == list_files(ROOT / Path(folder).name)


@pytest.mark.parametrize("program", ["podium", "kubectl-podium"])
def test_a_checkout_has_the_same_help(installed, env, program):
    home = Path(env["HOME"])
    checkout_help = run(ROOT / ".venv/bin" / program, "--help", cwd=home, env={**env, "PYTHONPATH": ""})
    assert checkout_help == run(installed / "bin" / program, "--help", cwd=home, env=env)


def test_the_dashboard_works_and_writes_nothing_to_site_packages(installed, env, chromium):
    before = list_files(installed)
    check_dashboard(installed / "bin/podium", env, chromium)
    assert list_files(installed) == before


def test_an_assistant_tells_a_right_fix_from_a_wrong_one_and_gets_only_protocol(installed, env):
    check_assistant(installed / "bin/podium", env)


def test_a_generated_plugin_package_is_loaded_through_its_entry_point(installed, env, tmp_path):
    podium = installed / "bin/kubectl-podium"
    run(podium, "newplugin", "PackagedNodes", cwd=tmp_path, env=env)
    install(tmp_path / "podium_packaged_nodes", tmp_path / "plugins")
    env["PYTHONPATH"] += f":{tmp_path / 'plugins'}"
    cluster = {"apiVersion": "v1", "kind": "List", "items": [a_node("a"), a_node("b"), a_pod("web")]}
    (tmp_path / "cluster.json").write_text(json.dumps(cluster))
    (tmp_path / "profile.yaml").write_text(
        "apiVersion: kubescheduler.config.k8s.io/v1\nkind: KubeSchedulerConfiguration\n"
        "profiles: [{plugins: {multiPoint: {enabled: [{name: PackagedNodes}]}}}]"
    )
    arguments = ("-f", "cluster.json", "--config", "profile.yaml", "--pod", "default/web", "-o", "json")
    assert "PackagedNodes" in str(json.loads(run(podium, "explain", *arguments, cwd=tmp_path, env=env))["scores"])
