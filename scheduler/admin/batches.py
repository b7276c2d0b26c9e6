"""The objects that one form saves as one edit."""

import hashlib
from dataclasses import dataclass, field
from typing import Any

import msgspec
from django.core.exceptions import ValidationError

from scheduler.engine.errors import Invalid
from scheduler.engine.formatting import count, join_words
from scheduler.engine.objects import ObjectKey, key_of
from scheduler.engine.objects.base import Manifest
from scheduler.manifests.admit import kind_of
from scheduler.manifests.reading import about
from scheduler.manifests.sensitive import restore_values
from scheduler.models import Cluster
from scheduler.selectors.past import build_past_rows
from scheduler.services.writing.projection.tables import load_manifests, table_of


@dataclass
class Batch:
    """`stored` has the current manifests of the objects to replace. With `is_checked`, an import accepts them all."""

    manifests: list[Manifest]
    stored: dict[ObjectKey, Manifest] = field(default_factory=dict)
    is_checked: bool = False

    @property
    def keys(self) -> list[ObjectKey]:
        return [key_of(kind_of(manifest), manifest) for manifest in self.manifests]

    def list_new_objects(self) -> list[Manifest]:
        return [manifest for key, manifest in zip(self.keys, self.manifests, strict=True) if key not in self.stored]

    def list_actions(self) -> list[tuple[str, str]]:
        """Return a verb and a name for each object, with replacements first."""
        replaced = [("Replace", about(key)) for key in self.keys if key in self.stored]
        return replaced + [("Add", about(key)) for key in self.keys if key not in self.stored]

    def compute_digest(self, cluster_id: int) -> str:
        """Identify the actions that the user is asked to confirm. The result depends on no sensitive value."""
        return hashlib.sha256(msgspec.json.encode([cluster_id, self.list_actions()])).hexdigest()

    def describe_saved(self) -> str:
        names = [about(key) for key in self.keys]
        return f"Saved {join_words(names) if len(names) <= 3 else count(len(names), 'object')}."

    def check_permissions(self, user: Any) -> None:
        """Raise `ValidationError` unless the user may add or change each kind."""
        needs = {("change" if key in self.stored else "add", key[0]) for key in self.keys}
        errors = [
            f"You do not have permission to {verb} objects of kind {kind}."
            for verb, kind in sorted(needs)
            if not user.has_perm(f"scheduler.{verb}_{table_of(kind)._meta.model_name}")
        ]
        if errors:
            raise ValidationError(errors)


def plan_batch(cluster_id: int, manifests: list[Manifest], user: Any, past: Cluster | None = None) -> Batch:
    """Match valid, pasted objects with the stored ones, which supply their masked values. Raises `ValidationError`."""
    batch = Batch(list(manifests), is_checked=True)
    if past is None:
        batch.stored = load_manifests(cluster_id, batch.keys)
    else:
        batch.stored = {row.object_key: row.manifest for row in build_past_rows(past, batch.keys)}
    batch.check_permissions(user)
    for index, key in enumerate(batch.keys):
        try:
            batch.manifests[index] = restore_values(manifests[index], batch.stored.get(key, {}))
        except Invalid as error:
            raise ValidationError(f"{about(key)}: {error}") from None
    return batch
