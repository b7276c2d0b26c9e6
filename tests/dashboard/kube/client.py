"""A client of a cluster's Kubernetes API, and objects to send with it."""

import json

from django.test import Client

from scheduler.services.accounts.tokens import create_api_token
from scheduler.services.running.steps import take_step

PODS = "api/v1/namespaces/default/pods"
CONFIG_MAPS = "api/v1/namespaces/default/configmaps"
DEPLOYMENTS = "apis/apps/v1/namespaces/default/deployments"
EVENTS, NEWER_EVENTS = "api/v1/namespaces/default/events", "apis/events.k8s.io/v1/namespaces/default/events"
SCHEMA = {"openAPIV3Schema": {"type": "object"}}
TABLE = {"accept": "application/json;as=Table;v=v1;g=meta.k8s.io,application/json"}


class KubeClient:
    def __init__(self, user, cluster, clock="paused"):
        self.cluster, self.root = cluster, f"/kube/{cluster.name}/{clock}/"
        self.token = create_api_token(user, "test", cluster=cluster)[1]
        self.client = Client(SERVER_NAME="localhost", headers={"authorization": f"Bearer {self.token}"})

    def send(self, method, path, body=b"", media_type="application/json", **headers):
        data = body if isinstance(body, bytes) else json.dumps(body)
        return self.client.generic(method, self.root + path, data, media_type, secure=True, headers=headers)

    def get(self, path, **headers):
        return require_success(self.send("GET", path, **headers))

    def create(self, path, body, **headers):
        return require_success(self.send("POST", path, body, **headers))

    def patch(self, path, body, form="strategic-merge"):
        return self.send("PATCH", path, body, f"application/{form}-patch+json")

    def print_table(self, path):
        table = self.get(path, **TABLE)
        headings = [column["name"] for column in table["columnDefinitions"]]
        return [dict(zip(headings, row["cells"], strict=True)) for row in table["rows"]]

    def run(self):
        while take_step(self.cluster.pk):
            pass


def require_success(response):
    assert response.status_code < 300, response.content
    return response.json()


def build_pod(name, cpu="100m", labels=None, **spec):
    container = {"name": "app", "image": "app:1", "resources": {"requests": {"cpu": cpu}}}
    metadata = {"name": name, "labels": labels or {}}
    return {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": {"containers": [container], **spec}}


def build_event(name, **metadata):
    """Return an Event of the newer API, as a scheduler writes it."""
    return {
        "apiVersion": "events.k8s.io/v1",
        "kind": "Event",
        "metadata": {"name": name, **metadata},
        "eventTime": "2026-01-01T00:00:00.120000Z",
        "type": "Warning",
        "reason": "FailedScheduling",
        "action": "Scheduling",
        "note": "no node is cold enough",
        "reportingController": "other",
        "reportingInstance": "other-1",
        "regarding": {"apiVersion": "v1", "kind": "Pod", "namespace": "default", "name": "report"},
    }


def build_deployment(name, replicas=2, **container):
    spec = {"containers": [{"name": "app", "image": "app:1", **container}]}
    template = {"metadata": {"labels": {"app": name}}, "spec": spec}
    return {
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {"name": name},
        "spec": {"replicas": replicas, "selector": {"matchLabels": {"app": name}}, "template": template},
    }


def build_definition(kind="Backup", group="example.com", scope="Namespaced", versions=("v1",), **names):
    names = {"kind": kind, "plural": f"{kind.lower()}s"} | names
    served = [{"name": name, "served": True, "storage": name == versions[0], "schema": SCHEMA} for name in versions]
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": f"{names['plural']}.{group}"},
        "spec": {"group": group, "scope": scope, "names": names, "versions": served},
    }
