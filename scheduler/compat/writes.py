"""The separate checks of a write that releases up to 0.5.0 had. `engine.state.write_checks` has replaced them."""

from collections.abc import Collection, Iterable, Iterator

import msgspec

from scheduler.engine.admission.writes import list_change_errors
from scheduler.engine.errors import Invalid
from scheduler.engine.objects import ObjectKey, copy_without_nulls
from scheduler.engine.objects.base import Manifest, read_field
from scheduler.engine.objects.schema import find_struct
from scheduler.engine.state.claim_resizes import validate_claim_update
from scheduler.engine.state.service_addresses import validate_addresses
from scheduler.engine.validation.rules import invalid_value
from scheduler.engine.validation.services import ServiceFields
from scheduler.engine.validation.structs import validate_struct
from scheduler.engine.validation.structs.fields import check_port
from scheduler.engine.validation.templates import TemplateSpec
from scheduler.services.clients.refusals import word_errors
from scheduler.what_if.assessment import Assessment
from scheduler.what_if.releases.claims import store_claim_size
from scheduler.what_if.releases.merge import Ownership, merge_object
from scheduler.what_if.releases.services import judge_addresses
from scheduler.what_if.releases.unread_fields import restore_unread_fields

_UNTYPED_PARTS = (".resourceFieldRef.", ".localhostProfile")  # `TemplateSpec` drops what their rules require


def find_strict_changes(kind: str, old: Manifest, new: Manifest, *, is_resize: bool = False) -> list[Invalid]:
    return word_errors(kind, new, list_change_errors(kind, old, new, is_resize=is_resize))


def find_pod_changes(live: Manifest, new: Manifest) -> Iterator[Invalid]:
    old = restore_unread_fields("Pod", live, new)
    yield from list_change_errors("Pod", old, merge_object(old, new, Ownership({})))


def validate_pod_spec(spec: TemplateSpec, claims: Collection[str] = ()) -> Iterator[Invalid]:
    added = [{"name": name} for name in claims if all(volume.get("name") != name for volume in spec.volumes)]
    errors = _validate_fields("PodSpec", msgspec.to_builtins(spec) | {"volumes": [*spec.volumes, *added]})
    return (error for error in errors if not any(part in error.path for part in _UNTYPED_PARTS))


def validate_service(spec: ServiceFields) -> Iterator[Invalid]:
    yield from _validate_fields("ServiceSpec", msgspec.to_builtins(spec))


def validate_port(path: str, port: int | str) -> Iterator[Invalid]:
    return (invalid_value(path, port, complaint) for complaint in check_port(port))


def check_addresses(assessment: Assessment, key: ObjectKey, manifest: Manifest) -> None:
    state, is_validated = assessment.run.after, key in assessment.server_judged
    _raise_first(validate_addresses(state, {}, manifest, is_validated=is_validated))
    if not is_validated:
        assessment.collect(judge_addresses(state, key, {}, manifest))


def resize_claim(assessment: Assessment, key: ObjectKey, old: Manifest, new: Manifest) -> None:
    _raise_first(validate_claim_update(assessment.run.after, old, new))
    store_claim_size(assessment, key, old, new)


def _validate_fields(struct_name: str, fields: Manifest) -> list[Invalid]:
    struct = find_struct("v1", struct_name)
    assert struct is not None
    return validate_struct(fields, struct)


def _raise_first(errors: Iterable[Invalid]) -> None:
    for error in errors:
        raise error


def add_kept_ports(live: Manifest, new: Manifest, ownership: Ownership) -> Manifest:
    """Return a Service's manifest with the ports that it lacks, and that the update does not remove."""
    spec = new.get("spec") or {}
    wanted = read_field(spec.get("ports"), list[Manifest], [])
    merged = merge_object(
        {"spec": {"ports": live.get("spec", {}).get("ports")}}, {"spec": {"ports": wanted}}, ownership
    )
    numbers = [port.get("port") for port in wanted]
    kept = [port | {"nodePort": None} for port in merged["spec"]["ports"] if port.get("port") not in numbers]
    return new | {"spec": spec | {"ports": [*wanted, *copy_without_nulls(kept)]}} if kept else new
