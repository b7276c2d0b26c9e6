"""Deprecated: why a pod waits, as one text. Use `dashboard.board.dock.waiting.load_wait`."""

from dashboard.board.dock.schemas import Wait
from dashboard.board.dock.waiting import load_wait
from scheduler.engine.objects import Pod
from scheduler.models import Cluster


def describe_wait(cluster: Cluster, pod: Pod) -> Wait:
    return load_wait(cluster, pod, is_diagnosed=False)[0]


def diagnose_wait(cluster: Cluster, pod: Pod) -> Wait:
    return load_wait(cluster, pod, is_diagnosed=True)[0]
