"""Gives users private copies of a cluster. A copy is an ordinary cluster, restricted to a group of one user."""

import hashlib
import re
from typing import Literal

from django.contrib.auth.models import Group, User
from django.db.models import Q
from django.utils.text import slugify

from scheduler import store
from scheduler.engine.errors import Refused
from scheduler.manifests.demo.texts import summarize_demo
from scheduler.models import Case, Cluster
from scheduler.models.access import Ancestor, Audience, Restriction
from scheduler.models.transactions import write_atomically
from scheduler.services.accounts.ownership import has_values_to_mask, record_owner
from scheduler.services.accounts.restrictions import get_visible_cases, may_view_cluster
from scheduler.services.accounts.roles import OPERATOR
from scheduler.services.accounts.students import OWN_GROUP_ENDING, ensure_own_group
from scheduler.services.loading.branch import NAME_LENGTH, cluster_branch
from scheduler.services.loading.erasing import erase_undone
from scheduler.services.resources.clusters import cluster_delete
from scheduler.services.writing.past import preload_states


def protect_original(original: Cluster, group_name: str) -> bool:
    """Restrict the cluster to administrators unless it has a restriction, and return whether this changed anything.

    The group becomes the audience of the lessons that are saved from it. Raises `Refused` if that restriction admits
    the whole group, or a student who once gave the name to a cluster of their own.
    """
    with write_atomically():
        open_lessons = _list_open_lessons(original)
        restriction, is_new = Restriction.objects.get_or_create(cluster_name=original.name)
        admits_class = Q(name__in=(group_name, OPERATOR))
        if original.handout_seq is None:  # a student's copy may be handed out, and stays theirs
            admits_class |= Q(name__regex=OWN_GROUP_ENDING)
        if admitted := restriction.groups.filter(admits_class).first():
            raise Refused(
                f'Members of "{admitted}" could change {original}. First run: podium restrict {original} --group admin'
            )
        group, _ = Group.objects.get_or_create(name=group_name)
        Audience.objects.get_or_create(cluster=original, group=group)
        Audience.objects.bulk_create(Audience(case=case, group=group) for case in open_lessons)
    return is_new


def _list_open_lessons(original: Cluster) -> list[Case]:
    """Return the lessons that every user can open, and that come from this cluster rather than from a branch of it."""
    lineage = {original.name, *original.ancestors.values_list("name", flat=True)}
    cases = get_visible_cases(None).filter(ancestors__name=original.name).distinct().prefetch_related("ancestors")
    return [case for case in cases if {ancestor.name for ancestor in case.ancestors.all()} <= lineage]


def restrict_to_student(cluster: Cluster, case: Case, user: User) -> None:
    """Make a new cluster private to a user who has opened a lesson whose restrictions would lock them out.

    Call this in the transaction that creates the cluster, under a name that `is_name_unused`.
    """
    Restriction.objects.create(cluster_name=cluster.name).groups.add(ensure_own_group(user))
    if case.ancestors.filter(mirrored=True).exists():
        Ancestor.objects.create(cluster=cluster, name=cluster.name, mirrored=True)


def hand_out_copy(
    original: Cluster, user: User, *, replace: bool = False, shows_values: bool | None = None
) -> tuple[Literal["created", "kept", "replaced"], str]:
    """See that the user has a private copy of the cluster at `original.seq`. Return what was done, and its name.

    A new copy has nothing that was undone.
    Without `shows_values`, a kept copy stays as it is, and a new one is masked if the original has anything to mask.
    It is one transaction. Raises `Refused`.
    """
    shows_new = not has_values_to_mask(original) if shows_values is None else shows_values
    seq = store.clip_ranges(store.lineage(original.pk, original.seq), 0)[-1].last  # leaves nothing to redo
    preload_states(original.pk, seq)
    with write_atomically():
        name = _reserve_name(original.name, user)
        existing = Cluster.objects.filter(name=name).first()
        if existing and not replace:
            if not may_view_cluster(user, name):
                raise Refused(f"{name} exists, but is hidden from this user. See: podium restrict {name}")
            record_owner(existing, user, shows_values)
            return "kept", name
        if existing:
            cluster_delete(existing.pk)
        copy = cluster_branch(original.pk, seq, name)
        erase_undone(copy)
        is_demo_text = summarize_demo(original.name, original.description)  # it describes the demo before any edit
        _detach(copy, f"A copy of {original.name}" if is_demo_text else original.description)
        record_owner(copy, user, shows_new)
    return "replaced" if existing else "created", name


def _detach(branch: Cluster, description: str) -> None:
    """Cut a branch off from ancestors whose restrictions would lock its owner out, and mark it as handed out."""
    is_mirrored = branch.ancestors.filter(mirrored=True).exists()
    branch.ancestors.all().delete()
    if is_mirrored:  # it needs a login even if its restriction is lifted
        Ancestor.objects.create(cluster=branch, name=branch.name, mirrored=True)
    Cluster.objects.filter(pk=branch.pk).update(parent=None, description=description, handout_seq=branch.seq)


def _reserve_name(original: str, user: User) -> str:
    """Return the name of the user's copy, after restricting it to the user if it is new.

    It is like `lab-ann`, or else `lab-ann-5f0c2e`. A renamed user's copy is found by that digest, or by the name that
    their own group has kept.
    """
    group = ensure_own_group(user)
    first_username = re.sub(OWN_GROUP_ENDING, "", group.name)
    plain, first_plain = (_build_plain_name(original, name) for name in (user.username, first_username))
    ending = "-" + hashlib.blake2b(f"{original} {user.pk}".encode(), digest_size=3).hexdigest()
    if reserved := _find_reserved(group, Q(cluster_name__in=(plain, first_plain)) | Q(cluster_name__endswith=ending)):
        return reserved
    unique = plain[: NAME_LENGTH - len(ending)].rstrip("-") + ending
    may_be_plain = plain == first_plain and len(plain) <= NAME_LENGTH and not plain.endswith("-")
    for name in (plain, unique) if may_be_plain else (unique,):
        if is_name_unused(name):
            Restriction.objects.create(cluster_name=name).groups.add(group)
            return name
    raise Refused(f'The name "{unique}" is taken.')


def _build_plain_name(original: str, username: str) -> str:
    """Return a name such as `lab-ann`. It may be too long, and ends with "-" if the user's name has no Latin letter."""
    return f"{original}-{slugify(re.sub(r'[.@+_]', '-', username))}"


def _find_reserved(group: Group, matches: Q) -> str:
    """Return the matching name of the group that has a copy, or else one without a cluster, or else ""."""
    names = list(group.restrictions.filter(matches).order_by("-pk").values_list("cluster_name", flat=True))
    handout_seqs = dict(Cluster.objects.filter(name__in=names).values_list("name", "handout_seq"))
    copies = [name for name in names if handout_seqs.get(name)]
    return next(iter(copies or [name for name in names if name not in handout_seqs]), "")


def is_name_unused(name: str) -> bool:
    """Return whether a restriction of this name would affect nothing, not even the branches of a deleted cluster."""
    return not (
        Cluster.objects.filter(name=name).exists()
        or Restriction.objects.filter(cluster_name=name).exists()
        or Ancestor.objects.filter(name=name).exists()
    )
