"""Refuses a new claim or template that asks for admin access to devices, unless its namespace allows that."""

from collections.abc import Iterator

from scheduler.engine.errors import Invalid
from scheduler.engine.objects import key_of
from scheduler.engine.objects.base import Manifest, read_field
from scheduler.engine.objects.nested import get_mapping
from scheduler.engine.state.listing import is_hand_written
from scheduler.engine.state.state import SimulationState
from scheduler.engine.validation.rules import forbidden

ADMIN_ACCESS_LABEL = "resource.kubernetes.io/admin-access"
_DEVICES = {"ResourceClaim": ("spec", "devices"), "ResourceClaimTemplate": ("spec", "spec", "devices")}


def validate_admin_access(state: SimulationState, kind: str, manifest: Manifest) -> Iterator[Invalid]:
    """Yield an error for the first such request, as an API server of 1.34.3 does. Updates are not checked."""
    if kind not in _DEVICES:
        return
    home = state.cluster.get("Namespace", "", key_of(kind, manifest)[1])
    may_allow = not is_hand_written(state) if home is None else home.labels.get(ADMIN_ACCESS_LABEL) == "true"
    requests = read_field(get_mapping(manifest, *_DEVICES[kind]).get("requests"), list[Manifest], [])
    for index, request in enumerate(() if may_allow else requests):
        if get_mapping(request, "exactly").get("adminAccess") is True:
            rule = f"admin access needs the label {ADMIN_ACCESS_LABEL}=true on the namespace"
            yield forbidden(f"spec.devices.requests[{index}].adminAccess", rule)
            return
