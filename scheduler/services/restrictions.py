"""Restricting clusters to groups, and hiding them, with what was derived from them, from everybody else."""

from collections.abc import Iterable

from django.contrib.auth.models import AbstractUser, AnonymousUser, Group
from django.core.exceptions import ValidationError
from django.db import transaction
from django.db.models import Q, QuerySet

from scheduler.engine.errors import Invalid, Refused
from scheduler.models import Case, Cluster, Job
from scheduler.models.access import Ancestor, Restriction
from scheduler.services.access import may_restrict

Reader = AbstractUser | AnonymousUser | None
"""None is a caller that has authenticated but has no account, such as Prometheus."""


def restrict_cluster(name: str, group_names: Iterable[str]) -> None:
    """Set the groups that can see the cluster of this name, which need not exist. No groups lifts the restriction.

    Raises `Invalid`.
    """
    try:
        Restriction(cluster_name=name).clean_fields()
    except ValidationError as error:
        raise Invalid(error.messages[0], "name") from None
    wanted, groups = set(group_names), {group.name: group for group in Group.objects.all()}
    if unknown := sorted(wanted - set(groups)):
        raise Invalid(f"group {unknown[0]!r} not found", "groups")
    with transaction.atomic():
        if wanted:
            restriction, _ = Restriction.objects.get_or_create(cluster_name=name)
            restriction.groups.set(groups[one] for one in wanted)
        else:
            Restriction.objects.filter(cluster_name=name).delete()


def list_restrictions(name: str) -> list[Restriction]:
    """The cluster's own restriction and the inherited ones. A user must satisfy all of them."""
    applies = Q(cluster_name=name) | Q(cluster_name__in=Ancestor.objects.filter(cluster__name=name).values("name"))
    return list(Restriction.objects.filter(applies).prefetch_related("groups"))


def inherit_restrictions(heir: Cluster | Case, source: Cluster | Case) -> None:
    """Record that `heir` contains data of `source`. Call it in the transaction that creates `heir`."""
    ancestors = set(source.ancestors.values_list("name", "mirrored"))
    if isinstance(source, Cluster):
        ancestors.add((source.name, _get_mirrors().filter(pk=source.pk).exists()))
    owner = {"cluster" if isinstance(heir, Cluster) else "case": heir}
    Ancestor.objects.bulk_create(Ancestor(name=name, mirrored=mirrored, **owner) for name, mirrored in ancestors)


def get_hidden_clusters(user: Reader) -> QuerySet[Cluster]:
    if _sees_everything(user):
        return Cluster.objects.none()
    inherited = _get_hidden_ancestors(user).filter(cluster__isnull=False).values("cluster")
    return Cluster.objects.filter(_match_hidden_names(user) | Q(pk__in=inherited))


def get_visible_clusters(user: Reader) -> QuerySet[Cluster]:
    return Cluster.objects.exclude(pk__in=get_hidden_clusters(user).values("pk"))


def get_visible_cases(user: Reader) -> QuerySet[Case]:
    if _sees_everything(user):
        return Case.objects.all()
    return Case.objects.exclude(pk__in=_get_hidden_ancestors(user).filter(case__isnull=False).values("case"))


def get_visible_jobs(user: Reader) -> QuerySet[Job]:
    if _sees_everything(user):
        return Job.objects.all()
    hidden = get_hidden_clusters(user).values("name")
    return Job.objects.exclude(_match_hidden_names(user, "cluster_name") | Q(cluster_name__in=hidden))


def get_own_imports(user: AbstractUser | AnonymousUser) -> QuerySet[Job]:
    """A report quotes the uploaded file, so only its uploader and superusers can read it."""
    jobs = get_visible_jobs(user).filter(kind="import")
    return jobs if user.is_superuser else jobs.filter(user__id=user.pk or 0)


def may_view_cluster(user: Reader, name: str) -> bool:
    """False if the cluster exists and is hidden from the user. Whether they may read at all is not checked here."""
    return not get_hidden_clusters(user).filter(name=name).exists()


def may_use_name(user: Reader, name: str) -> bool:
    """Like `may_view_cluster`, but also False for a restricted name that no cluster has at the moment."""
    if _sees_everything(user):
        return True
    return may_view_cluster(user, name) and not _get_unmet_restrictions(user).filter(cluster_name=name).exists()


def check_cluster_name(user: Reader, name: str) -> None:
    """Raise `Refused` unless the user may create or replace a cluster of this name."""
    if not may_use_name(user, name):
        raise Refused(f'The name "{name}" is not available. Choose another name.')


def _get_unmet_restrictions(user: Reader) -> QuerySet[Restriction]:
    if user is None or not user.is_authenticated:
        return Restriction.objects.all()
    return Restriction.objects.exclude(groups__in=user.groups.values("pk"))


def _match_hidden_names(user: Reader, field: str = "name") -> Q:
    hidden = Q(**{f"{field}__in": _get_unmet_restrictions(user).values("cluster_name")})
    return hidden | Q(**{f"{field}__in": _get_mirrors().values("name")}) if _is_anonymous(user) else hidden


def _get_hidden_ancestors(user: Reader) -> QuerySet[Ancestor]:
    hidden = _match_hidden_names(user)
    return Ancestor.objects.filter(hidden | Q(mirrored=True) if _is_anonymous(user) else hidden)


def _get_mirrors() -> QuerySet[Cluster]:
    return Cluster.objects.filter(mirror__isnull=False)


def _sees_everything(user: Reader) -> bool:
    return user is not None and may_restrict(user)


def _is_anonymous(user: Reader) -> bool:
    return user is not None and not user.is_authenticated
