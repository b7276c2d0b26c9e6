"""Groups the edits of one Helm command.

Unlike kubectl, Helm does not say which requests belong together. So a user's writes with Helm share a session until one
records the command's outcome in the release's Secret.
"""

import re
from collections.abc import Iterable, Sequence
from hashlib import sha256

from scheduler.engine.events import Event, ObjectDeleted
from scheduler.engine.objects.base import Manifest
from scheduler.models.edit import Edit

_SESSION_PREFIX = "helm:"  # kubectl's sessions have no colon
_RECORD_TYPE = "helm.sh/release.v1"
_RECORD_KEY = re.compile(r"Secret/([^/]+)/sh\.helm\.release\.v1\.(.+)\.v([0-9]+)")
_OUTCOMES = ("deployed", "failed", "uninstalled")


def name_open_session(actor: str) -> str:
    return f"{_SESSION_PREFIX}open:{sha256(actor.encode()).hexdigest()[:16]}"


def is_helm_session(session: str) -> bool:
    return session.startswith(_SESSION_PREFIX)


def ends_command(manifest: Manifest, events: Sequence[Event]) -> bool:
    """Return whether this write is a command's last. An uninstall deletes the latest revision last."""
    if manifest.get("type") != _RECORD_TYPE:
        return False
    status = (manifest["metadata"].get("labels") or {}).get("status")
    is_deletion = any(isinstance(event.happening, ObjectDeleted) for event in events)
    return status in (("uninstalling", "uninstalled") if is_deletion else _OUTCOMES)


def close_session(cluster_id: int, session: str, seq: int) -> None:
    Edit.objects.filter(cluster_id=cluster_id, session=session).update(session=f"{_SESSION_PREFIX}{seq}")


def name_command(changes: Iterable[tuple[str, str]]) -> tuple[str, str] | None:
    """Return the action and the release, if the events show them. Each is given by its kind and its object's key."""
    records = {kind: match for kind, key in changes if (match := _RECORD_KEY.fullmatch(key))}
    if added := records.get("ObjectAdded"):
        return f"{'Install' if added[3] == '1' else 'Update'} Helm release", f"{added[1]}/{added[2]}"
    if deleted := records.get("ObjectDeleted"):
        return "Uninstall Helm release", f"{deleted[1]}/{deleted[2]}"
    return None
