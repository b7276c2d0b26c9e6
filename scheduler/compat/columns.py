"""Earlier names for the values of a pod's and a node's row."""

from scheduler.engine.objects import ObjectMeta, Pod
from scheduler.engine.objects.pod_status import format_status
from scheduler.engine.volumes.zones import OLD_ZONE, ZONE
from scheduler.services.writing.projection.columns import build_pod_columns

ZONE_LABELS = (ZONE, OLD_ZONE)
FINISHED = {"Succeeded": "Completed", "Failed": "Failed"}


def owner_of(metadata: ObjectMeta) -> str:
    return str(build_pod_columns(Pod(metadata))["owner"])


def status_of(pod: Pod, phase: str) -> str:
    return format_status(pod)
