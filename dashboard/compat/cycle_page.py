"""Of the page that a cycle had before its address showed the board."""

from scheduler.models import Cluster, Event


def _find_adjacent_cycles(cluster: Cluster, popped_seq: int) -> tuple[int | None, int | None]:
    """Return the numbers of the previous and the next cycle, each None if there is none."""
    started = Event.objects.filter(cluster=cluster, kind="CycleStarted")
    begun = started.values_list("cycle", flat=True)
    earlier = begun.filter(seq__lt=popped_seq).order_by("-seq").first()
    return earlier, begun.filter(seq__gt=popped_seq, seq__lte=cluster.seq).order_by("seq").first()
