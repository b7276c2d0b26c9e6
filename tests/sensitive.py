"""Manifests with a canary in every place that counts as sensitive."""

import json

from scheduler.engine.objects.field_sets import LAST_APPLIED
from tests.scheduler.builders import a_node, a_pod

CANARY = "canary"


def build_container(name="main", cpu="100m"):
    return {
        "name": name,
        "image": "example.org/main:1",
        "command": ["sh", f"{CANARY}-command-{name}"],
        "args": [f"--token={CANARY}-{name}"],
        "env": [
            {"name": "PASSWORD", "value": f"{CANARY}-env-{name}"},
            {"name": "KEY", "valueFrom": {"secretKeyRef": {"name": "keys", "key": "api"}}},
        ],
        "livenessProbe": {"exec": {"command": [f"{CANARY}-probe"]}},
        "readinessProbe": {"httpGet": {"port": 80, "httpHeaders": [{"name": "Authorization", "value": CANARY}]}},
        "resources": {"requests": {"cpu": cpu}},
    }


def add_last_applied(manifest):
    manifest["metadata"]["annotations"] = {LAST_APPLIED: json.dumps({"note": CANARY})}
    return manifest


def build_pod(name="app", cpu="100m"):
    return a_pod(name, containers=[build_container(cpu=cpu), build_container("sidecar")])


def build_secret(value=f"{CANARY}00"):
    """The value is valid base64 as it is, so that a search finds it in `data`."""
    secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "app-keys"}, "data": {"api": value}}
    return secret | {"metadata": {"name": "app-keys", "annotations": {LAST_APPLIED: json.dumps(secret)}}}


def build_workload_spec(app):
    template = {"metadata": {"labels": {"app": app}}, "spec": {"containers": [build_container()]}}
    return {"selector": {"matchLabels": {"app": app}}, "template": template}


def build_objects():
    def build(version, kind, name, spec):
        return {"apiVersion": version, "kind": kind, "metadata": {"name": name, "namespace": "default"}, "spec": spec}

    patch = {"spec": {"containers": [{"name": "main", "env": [{"name": "ZONE", "value": f"{CANARY}-patch"}]}]}}
    united = {
        "replicas": 1,
        "selector": {"matchLabels": {"app": "united"}},
        "template": {
            "deploymentTemplate": {"metadata": {"labels": {"app": "united"}}, "spec": build_workload_spec("united")}
        },
        "topology": {"subsets": [{"name": "a", "patch": patch}]},
    }
    pending = build_pod(cpu="5")
    pending["spec"]["initContainers"] = [{"args": [CANARY], "name": "init", "image": "example.org/init:1"}]
    objects = [
        a_node("app"),
        pending,
        build("apps/v1", "StatefulSet", "db", build_workload_spec("db")),
        build("batch/v1", "CronJob", "cron", {"jobTemplate": {"spec": build_workload_spec("cron")}}),
        build("apps.kruise.io/v1alpha1", "UnitedDeployment", "app", united),
    ]
    return [add_last_applied(manifest) for manifest in objects]
