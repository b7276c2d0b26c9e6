"""Builds what `kubectl get` prints for a node, and for a Deployment without its pods."""

from tests.engine.builders import a_node


def build_deployment(ready, cpu="1"):
    labels = {"app": "web"}
    containers = [{"name": "app", "image": "app", "resources": {"requests": {"cpu": cpu}}}]
    template = {"metadata": {"labels": labels}, "spec": {"containers": containers}}
    return {
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {"name": "web", "namespace": "default", "generation": 1},
        "spec": {"replicas": 2, "selector": {"matchLabels": labels}, "template": template},
        "status": {"replicas": 2, "readyReplicas": ready, "updatedReplicas": 2, "observedGeneration": 1},
    }


NODE = {"apiVersion": "v1", **a_node()}
