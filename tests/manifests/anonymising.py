"""Anonymises manifests and a scheduler configuration, with the default settings."""

from scheduler.engine.objects.base import Manifest
from scheduler.engine.settings import Settings
from scheduler.manifests.anonymize import anonymise_cluster


def anonymise_input(manifests: list[Manifest], configuration: Manifest) -> tuple[list[Manifest], Manifest]:
    return anonymise_cluster(manifests, configuration, Settings())[:2]
