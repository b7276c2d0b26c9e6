"""The Helm chart's plain values reach its objects. test_chart.py has those that an API server must judge."""

import json
import os
import shutil
import subprocess

import pytest
import yaml

from tests.services import ROOT

HELM = shutil.which("helm", path=os.pathsep.join([os.environ.get("PODIUM_KUBE_BIN", ""), os.environ["PATH"]]))
REPLICAS = {"web": 3, "worker": 4, "runner": 2}
pytestmark = pytest.mark.skipif(not HELM, reason="helm is neither in PODIUM_KUBE_BIN nor on PATH")


def render(**values):
    """Return the chart's objects by kind and name."""
    given = json.dumps({"image": "podium", "url": "https://a/", **values})
    text = subprocess.check_output(
        [HELM, "template", "podium", ROOT / "config/helm", "-f", "-"], input=given, text=True
    )
    return {(one["kind"], one["metadata"]["name"]): one for one in yaml.safe_load_all(text) if one}


def test_each_part_gets_its_size_and_the_shared_values():
    volume, mount = {"name": "ca", "configMap": {"name": "ca"}}, {"name": "ca", "mountPath": "/ca"}
    objects = render(
        **{part: {"replicas": count, "resources": {"limits": {"cpu": count}}} for part, count in REPLICAS.items()},
        imagePullSecrets=[{"name": "registry"}],
        trustedProxies=["10.0.0.0/8", "127.0.0.1"],
        volumes=[volume],
        volumeMounts=[mount],
        env={"PODIUM_KEEP_ANNOTATIONS": ["a", "b"], "LOG_LEVEL": None},
    )
    for part, count in REPLICAS.items():
        spec = objects["Deployment", f"podium-{part}"]["spec"]
        pod = spec["template"]["spec"]
        (container,) = pod["containers"]
        env = {item["name"]: item.get("value") for item in container["env"]}
        assert (spec["replicas"], container["resources"]["limits"]) == (count, {"cpu": count})
        assert pod["imagePullSecrets"] == [{"name": "registry"}]
        assert (pod["volumes"][-1], container["volumeMounts"][-1]) == (volume, mount)
        assert (env["PODIUM_TRUSTED_PROXIES"], env["PODIUM_KEEP_ANNOTATIONS"]) == ("10.0.0.0/8,127.0.0.1", "a,b")
        assert not env.get("LOG_LEVEL")


def test_the_mirror_can_read_more_kinds_or_be_left_out():
    rule = {"apiGroups": ["example.com"], "resources": ["widgets"]}
    (role,) = (one for (kind, _), one in render(mirror={"customResources": [rule]}).items() if kind == "ClusterRole")
    assert any(rule.items() <= one.items() for one in role["rules"])
    assert [key for key in render(mirror={"enabled": False}) if "mirror" in key[1]] == []
