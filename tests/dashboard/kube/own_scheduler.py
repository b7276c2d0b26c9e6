"""The requests of a user's own scheduler, and what the pages then say."""

import html
import re

from django.utils.html import strip_tags

from scheduler.models import Event
from tests.dashboard.board.frames.fetching import fetch_status
from tests.dashboard.kube.client import PODS, build_deployment, build_pod, require_success


def build_own_pod(name, cpu="100m", **spec):
    return build_pod(name, cpu, **{"schedulerName": "mine", **spec})


def build_own_deployment(name, replicas=2, cpu="100m"):
    deployment = build_deployment(name, replicas, resources={"requests": {"cpu": cpu}})
    deployment["spec"]["template"]["spec"]["schedulerName"] = "mine"
    return deployment


def send_binding(client, name, node):
    return client.send("POST", f"{PODS}/{name}/binding", {"metadata": {"name": name}, "target": {"name": node}})


def bind(client, name, node):
    require_success(send_binding(client, name, node))


def fail(client, name, message, **status):
    condition = {"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": message}
    require_success(client.patch(f"{PODS}/{name}/status", {"status": {"conditions": [condition], **status}}))


def list_waiting(client):
    return [pod["metadata"]["name"] for pod in client.get(f"{PODS}?fieldSelector=spec.nodeName=")["items"]]


def list_cycles(cluster):
    return list(Event.objects.filter(cluster=cluster, kind="CycleFinished").order_by("seq"))


def read_text(markup):
    return " ".join(html.unescape(strip_tags(markup)).split())


def read_status(client, cluster):
    line = fetch_status(client, cluster.name)
    return read_text(re.search(r'id="status-sentence">(.*?)</p>', line, re.DOTALL)[1])
