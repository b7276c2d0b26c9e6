"""Tries a what-if's case or a pod's fix through the services behind the Try button, as a superuser."""

from django.contrib.auth.models import User

from scheduler import store
from scheduler.services.trials.fixes import build_fix_change, find_pod_remedy
from scheduler.services.trials.tries import try_change
from scheduler.services.trials.what_if_cases import build_case_change


def _try_change(cluster, change):
    return try_change(cluster, change, User(username="root", is_superuser=True))


def try_case(job):
    """Return the cluster that has the edit."""
    return _try_change(job.cluster, build_case_change(job))


def try_pod_fix(cluster, pod, fix_id):
    """Return the cluster that has the edit."""
    cluster.refresh_from_db()
    with store.reading(cluster.pk) as state:
        remedy = find_pod_remedy(state, pod, fix_id)
    return _try_change(cluster, build_fix_change(cluster, cluster.seq, remedy))
