"""Keeps the Secrets of a deleted cluster from staying in SQLite's files."""

from functools import partial

from django.apps import apps
from django.db import transaction
from django.db.models import Q, Value
from django.db.models.functions import StrIndex
from django.db.models.lookups import GreaterThan

from config.backends.erasing import erase_deleted_rows, has_database_file

_HOLDERS = {"Event": "payload", "KubeObject": "manifest", "WhatIfJob": "question"}
_SECRET_KINDS = ('"Secret"', '"Secret.')  # in JSON. A custom kind is stored with its group.


def plan_erasure(cluster_ids: list[int]) -> None:
    """Erase the clusters' rows from the files once their deletion is committed. Call this before deleting them."""
    if cluster_ids and has_database_file():
        transaction.on_commit(partial(erase_deleted_rows, rewrites_file=_may_hold_secrets(cluster_ids)))


def _may_hold_secrets(cluster_ids: list[int]) -> bool:
    """Return whether the clusters mention a Secret, also one that was deleted, undone or only planned."""
    for model, field in _HOLDERS.items():
        mentions = Q(*(GreaterThan(StrIndex(field, Value(kind)), 0) for kind in _SECRET_KINDS), _connector=Q.OR)
        if apps.get_model("scheduler", model).objects.filter(mentions, cluster__in=cluster_ids).exists():
            return True
    return False
