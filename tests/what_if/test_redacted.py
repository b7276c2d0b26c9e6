"""Releases and drains on clusters whose annotations, probe paths and volume options were redacted."""

import copy
import json

import pytest

from scheduler.engine.objects import merge_patch
from scheduler.engine.objects.field_sets import LAST_APPLIED
from scheduler.manifests.files.sources import Source
from scheduler.manifests.releases.release import read_release
from scheduler.what_if.analysis import Analysis
from scheduler.what_if.question import Question
from tests.what_if.admission_objects import policy
from tests.what_if.asking import ask, load, redact
from tests.what_if.installed_objects import NODES, get_container, manage, store
from tests.what_if.manifests import deployment, node, running

KEYS = [b"key", b"other", b""]


def apply(cluster, manifest, **fields):
    release = read_release([Source("new", content=json.dumps(manifest).encode())], secret=b"key")
    return Analysis(load(cluster), Question("apply", release, seeds=1, **fields), suggests_fixes=False).answer().verdict


def build_web(annotations=None, path="/health", option="a"):
    """A Deployment that fills its node, so that any rollout fails."""
    volumes = [{"name": "flex", "flexVolume": {"driver": "a/b", "options": {"key": option}}}]
    web = deployment(
        "web", 1, cpu=8, annotations={"checksum": "1"} if annotations is None else annotations, volumes=volumes
    )
    get_container(web)["readinessProbe"] = {"httpGet": {"port": 80, **({"path": path} if path else {})}}
    return web


@pytest.mark.sweep
@pytest.mark.parametrize("key", KEYS)
@pytest.mark.parametrize(
    ("change", "verdict", "without_digests"),
    [
        ({}, "ok", "unknown"),
        ({"annotations": {"checksum": "2"}}, "fails", "unknown"),
        ({"path": "/ready"}, "fails", "unknown"),
        ({"option": "b"}, "fails", "unknown"),
        ({"annotations": {}}, "fails", "fails"),
        ({"annotations": {"checksum": "1", "new": "1"}}, "fails", "fails"),
        ({"path": ""}, "fails", "fails"),
    ],
)
def test_changed_template_is_seen_or_unknown(key, change, verdict, without_digests):
    cluster = [*NODES, *running(store(build_web(), **{LAST_APPLIED: json.dumps(build_web())}), "big")]

    assert apply(cluster, build_web(**change)) == verdict
    assert apply(redact(cluster, key), build_web(**change)) == (verdict if key == b"key" else without_digests)


@pytest.mark.parametrize("key", KEYS)
@pytest.mark.parametrize(("value", "verdict"), [("ssd", "ok"), ("hdd", "fails")])
def test_changed_parameter_of_a_storage_class_is_seen_or_unknown(key, value, verdict):
    live = {"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": "fast"}}
    live |= {"provisioner": "disk.example.com", "parameters": {"type": "ssd"}}

    found = apply(redact([*NODES, live], key), merge_patch(live, {"parameters": {"type": value}}))
    assert found == (verdict if key == b"key" else "unknown")


@pytest.mark.sweep
@pytest.mark.parametrize("key", KEYS)
@pytest.mark.parametrize(("value", "verdict"), [("shop", "ok"), ("bank", "fails")])
def test_conflict_over_an_annotation_is_seen_or_unknown(key, value, verdict):
    theirs = {"f:metadata": {"f:annotations": {"f:team": {}}}}
    live = manage(store(deployment("web", 1), team="shop"), ("other", "Apply", theirs))
    sent = merge_patch(deployment("web", 1), {"metadata": {"annotations": {"team": value}}})

    found = apply(redact([*NODES, *running(live, "big")], key), sent, tool="kubectl-server-side")
    assert found == (verdict if key == b"key" else "unknown")


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("expression", "keep", "verdict", "when_redacted"),
    [
        ("object.metadata.annotations['team'] != 'shop'", (), "fails", "unknown"),
        ("object.metadata.annotations['team'] == 'shop'", (), "ok", "unknown"),
        ("object.metadata.annotations['team'] == 'shop'", ("team",), "ok", "ok"),
        ("'team' in object.metadata.annotations", (), "ok", "ok"),
        ("object.spec.containers.all(c, !has(c.command))", (), "fails", "unknown"),
    ],
)
def test_policy_that_reads_a_dropped_value_is_unknown(expression, keep, verdict, when_redacted):
    web = deployment("web", 1, annotations={"team": "shop"})
    get_container(web)["command"] = ["run"]
    cluster = [node("a"), node("b"), *policy(expression, "pods"), *running(copy.deepcopy(web), "a")]

    assert ask(cluster, "drain", nodes=("a",)).verdict == verdict
    assert ask(redact(cluster, keep=keep), "drain", nodes=("a",)).verdict == when_redacted
