"""Webhooks, admission policies and the objects that they judge."""

import uuid

from scheduler.engine.objects import merge_patch

ADMISSION = "admissionregistration.k8s.io/v1"
SPARES_ITSELF = {"matchExpressions": [{"key": "app", "operator": "NotIn", "values": ["gate"]}]}


def build(kind, name, version="v1", namespace="default", **fields):
    metadata = {"name": name, **({"namespace": namespace} if namespace else {})}
    return {"apiVersion": version, "kind": kind, "metadata": metadata, **fields}


def from_server(manifest):
    uid = str(uuid.uuid5(uuid.NAMESPACE_OID, repr(manifest)))
    return merge_patch(manifest, {"metadata": {"uid": uid, "creationTimestamp": "2026-01-01T00:00:00Z"}})


def service(name, node_port=0, **spec):
    port = {"port": 80, **({"nodePort": node_port} if node_port else {})}
    return build("Service", name, spec={"selector": {"app": name}, "ports": [port], **spec})


def rule(resource, operations=("CREATE", "UPDATE")):
    return {"operations": list(operations), "apiGroups": ["*"], "apiVersions": ["*"], "resources": [resource]}


def webhook(resource="pods", **fields):
    target = {"service": {"namespace": "default", "name": "gate", "port": 80}}
    hook = {"name": "gate.example.com", "clientConfig": target, "rules": [rule(resource)], **fields}
    return [service("gate"), build("ValidatingWebhookConfiguration", "gate", ADMISSION, "", webhooks=[hook])]


def policy(expression, resource="deployments", actions=("Deny",), operations=("CREATE", "UPDATE"), **spec):
    spec |= {
        "matchConstraints": {"resourceRules": [rule(resource, operations)]},
        "validations": [{"expression": expression}],
    }
    binding = {"policyName": "rule", "validationActions": list(actions)}
    return [
        build("ValidatingAdmissionPolicy", "rule", ADMISSION, "", spec=spec),
        build("ValidatingAdmissionPolicyBinding", "rule", ADMISSION, "", spec=binding),
    ]


def with_container(manifest, **fields):
    manifest["spec"]["template"]["spec"]["containers"][0] |= fields
    return manifest


MONITOR = build("ServiceMonitor", "web", "monitoring.coreos.com/v1")
DEFINITION = build("CustomResourceDefinition", "servicemonitors.monitoring.coreos.com", "apiextensions.k8s.io/v1")
