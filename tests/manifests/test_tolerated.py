"""Mistakes that an API server corrects. A test in tests/cluster asks a real one about the same values."""

import json

import pytest

from scheduler.manifests.files.sources import Source
from scheduler.manifests.releases.release import read_release
from tests.manifests.odd_values import QUANTITIES, build_object
from tests.scheduler.commands import run, written
from tests.what_if.manifests import node


def apply(capsys, tmp_path, manifest, *options):
    (tmp_path / "web.json").write_text(json.dumps(manifest))
    cluster = written(tmp_path, [node("n1")])
    return run(capsys, "what_if", "apply", *cluster, "--manifest", tmp_path / "web.json", *options)


@pytest.mark.sweep
@pytest.mark.parametrize("kind", ["Pod", "Deployment"])
@pytest.mark.parametrize(("cpu", "is_accepted"), QUANTITIES.items())
def test_spaces_around_a_quantity_are_ignored_with_a_warning(capsys, tmp_path, kind, cpu, is_accepted):
    ran = apply(capsys, tmp_path, build_object(kind, resources={"requests": {"cpu": cpu}}))
    assert (ran.status, "Spaces around a quantity" in ran.out) == ((0, True) if is_accepted else (1, False))


def test_only_quantities_are_trimmed():
    manifest = build_object("Pod", resources={"limits": {"cpu": " 1"}}, env=[{"name": "limits", "value": " 1"}])
    [container] = read_release([Source("web", content=json.dumps(manifest).encode())]).objects[0]["spec"]["containers"]
    assert (container["resources"]["limits"]["cpu"], container["env"][0]["value"]) == ("1", " 1")


@pytest.mark.sweep
@pytest.mark.parametrize(("kind", "field"), [("Pod", "containers"), ("Deployment", "initContainers")])
@pytest.mark.parametrize("version", ["1.33", "1.34", "1.35"])
def test_only_1_34_drops_an_unsupported_restart_policy(capsys, tmp_path, kind, field, version):
    ran = apply(capsys, tmp_path, build_object(kind, field, restartPolicy="Sometimes"), "--kube-version", version)
    if version == "1.34":
        assert (ran.status, "drops a container's unsupported restartPolicy" in ran.out) == (0, True)
    else:
        assert (ran.status, "web.json:1" in ran.err, 'Unsupported value: "Sometimes"' in ran.err) == (1, True, True)


@pytest.mark.django_db
@pytest.mark.parametrize(("version", "status"), [("1.34", 0), ("1.35", 1)])
def test_files_are_corrected_like_a_release(capsys, tmp_path, version, status):
    manifest = build_object("Pod", restartPolicy="Sometimes", resources={"requests": {"cpu": " 100m "}})
    options = [*written(tmp_path, [node("n1"), manifest]), "--kube-version", version]
    for ran in (run(capsys, "diagnose", *options), run(capsys, "import_cluster", "mine", *options)):
        assert (ran.status, "restartPolicy" in ran.out + ran.err) == (status, True)
