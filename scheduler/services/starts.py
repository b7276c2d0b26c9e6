"""Finds the start of a run, to which Restart and Reset return."""

from collections.abc import Mapping

from scheduler import store
from scheduler.models import Cluster
from scheduler.services.history import is_in_lineage


def find_start_seq(cluster: Cluster, run: list[store.EventRange], oldest_seq: int, edits: Mapping[int, int]) -> int:
    """Return the latest chosen start that the run has, or else the event before its first step.

    The run's steps and edits follow `oldest_seq`. `edits` maps each edit's first event to its `recorded_seq`.
    """
    for chosen in reversed(cluster.start_seqs or ()):
        if chosen >= oldest_seq and is_in_lineage(run, chosen):
            return int(chosen)
    start = oldest_seq
    for after, last in store.clip_ranges(run, oldest_seq):
        seq = after
        while seq < last:
            if seq + 1 not in edits:
                return start
            start = seq = min(edits[seq + 1], last)
    return start
