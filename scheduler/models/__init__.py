"""Django models: the event log, and the tables of current state that can be rebuilt from it."""

from scheduler.models import access, edit, mirror, replay, retired_id, snapshot_analysis, unlogged, what_if  # noqa: F401
from scheduler.models.case import Case
from scheduler.models.cluster import Cluster
from scheduler.models.counters import CounterOffset
from scheduler.models.job import Job, UploadChunk
from scheduler.models.log import Checkpoint, Event
from scheduler.models.objects import KubeObject, Node, Pod, UnitedDeployment
from scheduler.models.queue import Profile, QueueEntry

__all__ = [
    "Case",
    "Checkpoint",
    "Cluster",
    "CounterOffset",
    "Event",
    "Job",
    "KubeObject",
    "Node",
    "Pod",
    "Profile",
    "QueueEntry",
    "UnitedDeployment",
    "UploadChunk",
]
