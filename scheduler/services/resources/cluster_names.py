"""Renames a cluster, together with the rows that refer to it by its name."""

from django.db import IntegrityError

from scheduler.engine.errors import Refused
from scheduler.models import Cluster, Job
from scheduler.models.access import Ancestor, Restriction
from scheduler.models.transactions import defer_until_commit, write_atomically
from scheduler.services.resources.clusters import build_name_error, validate_cluster
from scheduler.services.writing.notifications import publish


def cluster_rename(cluster_id: int, name: str) -> None:
    """Give the cluster another name, without logging an event or changing who may see it, its branches or its lessons.

    The old name keeps its restriction, as after a deletion, so that a later import under that name is not exposed.
    A renamed demo is no longer one, because readers without a login would see the name.
    Raises `Invalid`, `Refused` and `Cluster.DoesNotExist`.
    """
    with write_atomically():
        cluster = Cluster.objects.lock().get(pk=cluster_id)
        if name == cluster.name:
            return
        validate_cluster(Cluster(name=name))
        unfinished = Job.objects.filter(state__in=(Job.State.WAITING, Job.State.RUNNING))
        if job := unfinished.filter(cluster_name__in=(cluster.name, name)).first():
            raise Refused(f'An import of "{job.cluster_name}" is under way. Rename the cluster when it has ended.')
        _copy_restriction(cluster, name)
        try:
            Cluster._base_manager.filter(pk=cluster_id).update(name=name, is_demo=False)
        except IntegrityError:
            raise build_name_error(name) from None
        Ancestor.objects.filter(name=cluster.name).update(name=name)
        Job.objects.filter(cluster_name=cluster.name).update(cluster_name=name)
        defer_until_commit(lambda: publish(cluster_id, cluster.seq))


def _copy_restriction(cluster: Cluster, name: str) -> None:
    """Restrict `name` as the cluster's present name is. Raises `Refused` if that would change anybody's access."""
    own, other = _read_groups(cluster.name), _read_groups(name)
    if own == other or (own is None and cluster.ancestors.filter(name=name).exists()):
        return
    if own is None or other is not None:
        raise Refused(f'The name "{name}" has another restriction than this cluster. Choose another name.')
    if Ancestor.objects.filter(name=name).exclude(cluster=cluster).exists():
        raise Refused(f'The restriction would also hide what remains of an earlier "{name}". Choose another name.')
    Restriction.objects.create(cluster_name=name).groups.set(own)


def _read_groups(name: str) -> set[int] | None:
    """Return the IDs of the groups that the restriction of a name admits, or None if it has none."""
    restriction = Restriction.objects.filter(cluster_name=name).first()
    return set(restriction.groups.values_list("pk", flat=True)) if restriction else None
