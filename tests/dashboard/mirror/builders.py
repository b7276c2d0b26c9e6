"""Workloads for the tests of a mirror's pages."""

from tests.scheduler.builders import a_pod


def build_workloads():
    template = {"metadata": {"labels": {"app": "web"}}, "spec": a_pod("web")["spec"]}
    selector, metadata = {"matchLabels": {"app": "web"}}, {"name": "web", "namespace": "default"}
    spec = {"replicas": 1, "selector": selector, "template": template}
    united = {
        "replicas": 1,
        "selector": selector,
        "template": {"deploymentTemplate": {"metadata": template["metadata"], "spec": spec}},
        "topology": {"subsets": [{"name": "a"}]},
    }
    return [
        {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": metadata, "spec": spec},
        {"apiVersion": "apps.kruise.io/v1alpha1", "kind": "UnitedDeployment", "metadata": metadata, "spec": united},
    ]
