"""Keeps a student's clusters from their classmates, by restricting them to a group that holds only the student."""

from django.contrib.auth.models import Group, User

from scheduler.engine.errors import Refused
from scheduler.models import Cluster
from scheduler.models.access import Ancestor, Audience, Ownership, Restriction
from scheduler.services.accounts.access import may_restrict
from scheduler.services.accounts.restrictions import check_cluster_name, list_restrictions

OWN_GROUP_ENDING = r" \(user [0-9]+\)$"
_GROUP_STEM_LENGTH = 120


def ensure_own_group(user: User) -> Group:
    """Return the group that holds only this user, which is created if necessary.

    Its name ends with the user's ID, so that a later account of the same name inherits no copies.
    """
    ending = f" (user {user.pk})"
    group = Group.objects.filter(name__endswith=ending).first()
    if group is None:
        group = Group.objects.create(name=user.username[:_GROUP_STEM_LENGTH] + ending)
    user.groups.add(group)
    return group


def is_student(user: User) -> bool:
    """Return whether the user is in a class or has a handed-out copy, and is no administrator."""
    is_in_class = Audience.objects.filter(group__user=user).exists() or Ownership.objects.filter(user=user).exists()
    return is_in_class and not may_restrict(user)


def restrict_to_creator(cluster: Cluster, actor: str) -> None:
    """Make a new cluster private if `actor` names a student, unless its name has a restriction already.

    Call this in the transaction that creates the cluster, after it has inherited restrictions. Raises `Refused` if the
    name is closed to the student, or if restricting it would hide what remains of an earlier cluster.
    """
    user = User.objects.filter(username=actor).first() if actor else None
    if user is None or not is_student(user):
        return
    check_cluster_name(user, cluster.name)
    group = ensure_own_group(user)
    for restriction in list_restrictions(cluster.name):
        if restriction.cluster_name == cluster.name or list(restriction.groups.all()) == [group]:
            return
    if Ancestor.objects.filter(name=cluster.name).exclude(cluster=cluster).exists():
        raise Refused(f'The name "{cluster.name}" is not available. Choose another name.')
    Restriction.objects.create(cluster_name=cluster.name).groups.add(group)


def list_private_names(prefix: str) -> set[str]:
    """Return the cluster names with this prefix that are restricted to a student, even if the cluster is deleted."""
    private = Restriction.objects.filter(cluster_name__startswith=prefix, groups__name__regex=OWN_GROUP_ENDING)
    return set(private.values_list("cluster_name", flat=True))
