"""Deprecated lookups of Kubernetes kinds, kept so that imports from earlier releases still work."""

from scheduler.engine.objects import api_kind
from scheduler.engine.objects.kinds import LISTED_KINDS
from scheduler.manifests.live.lists import Resource

CUSTOM = {kind.group: kind.versions for kind in LISTED_KINDS if kind.is_optional}


def get_api_kind(resource: Resource) -> str:
    return api_kind(resource.kind.name)


def get_kind(resource: Resource) -> str:
    return resource.kind.name
