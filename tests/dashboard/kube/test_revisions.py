"""What `kubectl rollout history` and `rollout undo` read."""

import json

import pytest

from tests.dashboard.kube.client import build_deployment

APPS = "apis/apps/v1/namespaces/default"


@pytest.mark.parametrize("kind", ["DaemonSet", "StatefulSet"])
def test_a_revision_has_the_bytes_of_the_patch_that_kubectl_makes_from_its_workload(kube, kind):
    container = {"ports": [{"containerPort": 80}], "args": ["a && b"], "resources": {"requests": {"cpu": 0.5}}}
    spec = build_deployment("web", **container)["spec"]
    del spec["replicas"]
    template = kube.create(f"{APPS}/{kind.lower()}s", {"metadata": {"name": "web"}, "spec": spec})["spec"]["template"]
    kube.run()
    assert template["spec"]["containers"][0]["ports"] == [{"containerPort": 80, "protocol": "TCP"}]
    patch = json.dumps({"spec": {"template": template | {"$patch": "replace"}}}, sort_keys=True, separators=(",", ":"))
    assert patch.replace("&", r"\u0026") in kube.send("GET", f"{APPS}/controllerrevisions").content.decode()
