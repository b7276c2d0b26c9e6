"""The address of the page that shows an object."""

from urllib.parse import urlencode

from django.urls import NoReverseMatch, reverse

from scheduler.engine.objects import ObjectKey, get_kind
from scheduler.models import Cluster


def get_object_url(cluster: Cluster, key: ObjectKey) -> str:
    """Return the address of the object's page at the event that `cluster` is shown at, or "" if it has no page."""
    kind, namespace, name = key
    query = {"at": at} if (at := getattr(cluster, "at", None)) else {}
    try:
        if kind == "Pod":
            path = reverse("pod", args=(cluster.name, namespace, name))
        elif kind == "Node":
            path = reverse("node", args=(cluster.name, name))
        elif kind == "UnitedDeployment":
            path = reverse("uniteddeployment", args=(cluster.name, namespace, name))
        elif get_kind(kind).is_workload:
            path, query = reverse("workloads", args=(cluster.name,)), {"q": f"{namespace}/{name}", **query}
        else:
            return ""
    except NoReverseMatch:  # a name that no address can hold
        return ""
    return f"{path}?{urlencode(query)}" if query else path
