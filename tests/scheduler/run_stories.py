"""Runs that the tests of the lanes follow. Each function returns a cluster that is about to play its story."""

from scheduler import services
from scheduler.engine.objects import merge_patch
from scheduler.services.loading.imports import DEMOS
from tests.scheduler.builders import a_cluster, a_pod
from tests.scheduler.playing import finish_run

FRONT = "Deployment", "default", "front"


def finish(cluster):
    finish_run(cluster)
    cluster.refresh_from_db()
    return cluster


def change(cluster, keys, fields):
    services.objects_change(cluster.pk, keys, lambda manifest: merge_patch(manifest, fields))
    cluster.refresh_from_db()
    return cluster


def build_template(cpu):
    return {"metadata": {"labels": {"app": "front"}}, "spec": a_pod("front", cpu=cpu, memory="16Mi")["spec"]}


def begin_rollout(replicas, cpu="20m"):
    spec = {"replicas": replicas, "selector": {"matchLabels": {"app": "front"}}, "template": build_template("10m")}
    front = {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "front"}, "spec": spec}
    cluster = finish(a_cluster(nodes=6, pods=0, name="front", more=[front]))
    return change(cluster, [FRONT], {"spec": {"template": build_template(cpu)}})


def lose_zone():
    unknown = {"status": {"conditions": [{"type": "Ready", "status": "Unknown"}]}}
    return change(finish(DEMOS["rollout"]()), [("Node", "", "b-1"), ("Node", "", "b-2")], unknown)
