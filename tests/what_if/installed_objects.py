"""Objects as the API server returns them after kubectl, Helm or a controller wrote them."""

import copy

from scheduler.engine.objects import merge_patch
from scheduler.engine.objects.field_sets import condense_managed_fields
from tests.what_if.manifests import node

NODES = [node("big", cpu=8), node("small", cpu=2, labels={"size": "small"})]
REPLICAS = {"f:spec": {"f:replicas": {}}}


def get_container(manifest):
    return manifest["spec"]["template"]["spec"]["containers"][0]


def store(manifest, **annotations):
    """The object as an API server returns it."""
    live = merge_patch(copy.deepcopy(manifest), {"metadata": {"annotations": annotations}})
    if live["kind"] == "Deployment":
        get_container(live)["terminationMessagePolicy"] = "File"
        rolling = {"maxSurge": "25%", "maxUnavailable": "25%"}
        live["spec"].setdefault("strategy", {"type": "RollingUpdate", "rollingUpdate": rolling})
    return live


def install(manifest, release="shop", **annotations):
    return store(
        manifest, **{"meta.helm.sh/release-name": release, "meta.helm.sh/release-namespace": "default"}, **annotations
    )


def manage(live, *managers):
    entries = [{"manager": name, "operation": operation, "fieldsV1": fields} for name, operation, fields in managers]
    live["metadata"]["managedFields"] = entries
    condense_managed_fields(live)
    return live
