"""Says what the Kubernetes API would refuse of a write that the admin accepts."""

from collections.abc import Mapping, Sequence
from functools import partial

from scheduler import store
from scheduler.engine.admission.writes import fill_pull_policies
from scheduler.engine.errors import Invalid
from scheduler.engine.objects import ObjectKey, copy_without_nulls, key_of
from scheduler.engine.objects.base import Manifest
from scheduler.engine.objects.rebase import rebase_change
from scheduler.engine.simulation.fork import fork
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.service_addresses import derive_cluster_ip
from scheduler.engine.state.write_checks import list_creation_errors, list_update_errors
from scheduler.engine.validation.structs.storage import normalize_data_source
from scheduler.engine.values.defaults import add_default_tolerations, fill_spec_defaults
from scheduler.manifests.admit import Admission, kind_of
from scheduler.manifests.reading import about
from scheduler.services.clients.api_requests import admit_pod, drop_ignored_fields
from scheduler.services.resources.objects import apply_manifests
from scheduler.services.writing.projection.tables import load_manifest
from scheduler.store.visibility import reveal_values


def describe_api_refusal(cluster_id: int, manifests: Sequence[Manifest], stored: Mapping[ObjectKey, Manifest]) -> str:
    """Return a sentence about the first manifest that the API would refuse, or "". Call it before they are saved.

    `stored` has the objects that they replace.
    """
    with reveal_values(), store.reading(cluster_id) as current:
        state = fork(current)
        with state.use_manifests(partial(load_manifest, cluster_id)):
            for manifest in manifests:
                key = key_of(kind_of(manifest), manifest)
                try:
                    _try_write(state, manifest, stored.get(key))
                except Invalid as error:
                    return f"Kubernetes would refuse {'this change to ' if key in stored else ''}{about(key)}: {error}"
    return ""


def _try_write(state: Simulation, manifest: Manifest, old: Manifest | None) -> None:
    """Raise the first error, or else apply the manifest for the sake of those that follow it."""
    kind, sent = kind_of(manifest), drop_ignored_fields(state, manifest)
    if old is not None:
        _, admitted, _ = Admission(state, prepared=True).apply(copy_without_nulls(sent))
        errors = _list_edit_errors(state, kind, old, admitted)
    else:
        defaulted = admit_pod(state, sent) if kind == "Pod" else sent
        errors = list_creation_errors(state, kind, defaulted, is_served=True)
    if errors:
        raise errors[0]
    if kind != "Pod":  # no check reads other pods, of which a form can add thousands
        apply_manifests(state, [copy_without_nulls(manifest)], prepared=True)


def _list_edit_errors(state: Simulation, kind: str, old: Manifest, new: Manifest) -> list[Invalid]:
    """A client could send the edit as a replacement or as a patch, which keeps defaults. Either may succeed."""
    served = _add_lasting_defaults(kind, old)
    if not list_update_errors(state, kind, served, new, is_served=True):
        return []
    patched, _ = rebase_change(old, new, served)
    return list_update_errors(state, kind, served, patched, is_served=True)


def _add_lasting_defaults(kind: str, stored: Manifest) -> Manifest:
    """Return a copy with what an API server would have set at its creation, and keeps whatever else changes."""
    manifest: Manifest = copy_without_nulls(stored)
    spec = manifest.get("spec", {})
    if kind == "Pod":
        fill_pull_policies(spec)
        add_default_tolerations(spec)
    elif kind == "Job":
        manifest["spec"] = fill_spec_defaults(kind, spec)
    elif kind == "PersistentVolumeClaim":
        manifest["spec"] = normalize_data_source(spec)
    elif kind == "Service" and spec.get("type") != "ExternalName":
        spec.setdefault("clusterIP", derive_cluster_ip(manifest["metadata"].get("uid", "")))
    return manifest
