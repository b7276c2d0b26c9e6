"""Keeps the cluster of `podium mcp` between calls, and reads it again when it is old."""

import time
from collections.abc import Callable
from dataclasses import dataclass, field, replace
from typing import Any

import msgspec

from scheduler.engine.clock import to_rfc3339
from scheduler.engine.objects import ObjectKey, api_kind, key_of
from scheduler.engine.objects.base import Manifest
from scheduler.engine.simulation.batch import START_US
from scheduler.engine.simulation.fork import fork
from scheduler.engine.simulation.masking import Masker
from scheduler.engine.simulation.simulation import Simulation
from scheduler.management.diagnosing import anonymise_given
from scheduler.management.offline import Input, count_omitted_warnings
from scheduler.manifests.anonymize import NOTE
from scheduler.manifests.anonymize.names import Names
from scheduler.manifests.sensitive import mask_values

_MAX_AGE_SECONDS = 60


@dataclass(kw_only=True, eq=False)
class LoadedCluster(Input):
    """An input that is loaded once, so that each analysis only takes a copy. It no longer depends on its files.

    `encoded` has each manifest as JSON. `origin` says where the cluster comes from, without a name.
    """

    loaded: Simulation
    encoded: dict[ObjectKey, bytes]
    unapplied: list[ObjectKey]
    origin: str
    read_at: float
    masker: Masker = field(default_factory=Masker)

    @property
    def age_seconds(self) -> int:
        return max(int(time.time() - self.read_at), 0)

    def load_simulation(self) -> Simulation:
        return fork(self.loaded, autoscalers=True)

    def list_unapplied(self) -> list[ObjectKey]:
        return self.unapplied

    def load_manifest(self, key: ObjectKey) -> Manifest | None:
        """Return an object's whole manifest, with the placeholders that it has in the simulation."""
        if key not in self.encoded:
            return None
        return self.masker.mask_manifest(self.loaded, key, msgspec.json.decode(self.encoded[key], type=Manifest))


def hide_values(manifest: Manifest) -> Manifest:
    """Mask a manifest, and leave out the data of a Secret or a ConfigMap."""
    copy = mask_values(manifest)
    if api_kind(str(copy.get("kind"))) in ("Secret", "ConfigMap"):  # never imported, but a user can add one
        return {name: copy[name] for name in ("apiVersion", "kind", "metadata") if name in copy}
    return copy


class ClusterSource:
    """The one cluster that a server answers about. `read` reads it."""

    def __init__(self, read: Callable[[], Input], *, anonymises: bool = False) -> None:
        self._read, self.names = read, Names(()) if anonymises else None
        self._cluster: LoadedCluster | None = None

    def load(self, *, refresh: bool = False) -> LoadedCluster:
        """Return the cluster. Files are read again only with `refresh`, and anything else also after a minute."""
        kept = self._cluster
        if not kept or refresh or (kept.is_cluster and kept.age_seconds >= _MAX_AGE_SECONDS):
            read_at = time.time()  # not the monotonic clock, which stops while a laptop sleeps
            kept = self._cluster = _keep_input(self._read_input(), read_at)
        return kept

    def _read_input(self) -> Input:
        given = self._read()
        minor = given.list_minor_notes()
        notes = [note for notice in given.notices if (note := f"warning: {notice}") not in minor]
        if self.names:
            notes = [NOTE, *count_omitted_warnings(notes)]
            given = replace(anonymise_given(given, self.names), namespace="default")
        version = [] if given.settings.is_version_exact else [given.settings.describe_version()]
        provenance, warnings = given.load_provenance(), given.load_edit_warnings()
        records = given.load_placement_records()
        return replace(
            given,
            notes=[*notes, *version],
            load_provenance=lambda: provenance,
            load_edit_warnings=lambda: warnings,
            load_placement_records=lambda: records,
        )


def _keep_input(given: Input, read_at: float) -> LoadedCluster:
    """Load the input with placeholders for its sensitive values."""
    masker = Masker()
    loaded = masker.mask_state(given.load_simulation())
    encoded = {key_of(kind, manifest): msgspec.json.encode(manifest) for kind, manifest in given.admit_objects()}
    stored = given.stored and masker.mask_state(given.stored)
    fields: dict[str, Any] = vars(given) | {"manifests": (), "notices": [], "stored": stored, "masker": masker}
    origin, unapplied = _describe_origin(given), given.list_unapplied()
    return LoadedCluster(**fields, loaded=loaded, encoded=encoded, unapplied=unapplied, origin=origin, read_at=read_at)


def _describe_origin(given: Input) -> str:
    if given.live:
        return "the live cluster"
    if given.observed_us:
        return f"a mirror that was in sync at {to_rfc3339(given.observed_us)}"
    noun, newest_us = "a stored cluster" if given.is_cluster else "files", given.find_start_us()
    return noun if newest_us == START_US else f"{noun} whose newest timestamp is {to_rfc3339(newest_us)}"
