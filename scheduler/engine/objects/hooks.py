"""Reads the annotations that make a manifest a hook of Helm or Argo CD, or that say when it is deleted."""

from scheduler.engine.objects.base import Manifest, read_field

HELM_HOOK = "helm.sh/hook"
_SYNC_HOOK, _SYNC_POLICY, _SYNC_WAVE, _SYNC_OPTIONS = SYNC_ANNOTATIONS = tuple(
    f"argocd.argoproj.io/{name}" for name in ("hook", "hook-delete-policy", "sync-wave", "sync-options")
)


def _read_words(manifest: Manifest, annotation: str) -> set[str]:
    text = read_field(manifest["metadata"].get("annotations"), dict, {}).get(annotation)
    return set(read_field(text, str, "").replace(" ", "").split(",")) - {""}


def list_hooks(manifest: Manifest) -> set[str]:
    """Return when Helm applies a hook, such as "pre-install". The set is empty for a regular object."""
    return _read_words(manifest, HELM_HOOK)


def list_sync_hooks(manifest: Manifest) -> set[str]:
    """Return when Argo CD applies one of its own hooks, in Helm's words. It also recreates a Job that it must replace.

    A Sync hook goes with the regular objects, so one that has pods can use them, and any other can serve them.
    One in a negative wave comes before them.
    """
    phases = _read_words(manifest, _SYNC_HOOK)
    if not phases and manifest["kind"] == "Job" and is_replaced_by_force(manifest):
        phases = {"Sync"}
    is_late = manifest["kind"] in ("Job", "Pod") and get_hook_weight(manifest, reads_wave=True) >= 0
    during = "post-upgrade" if is_late else "pre-upgrade"
    return {
        {"PreSync": "pre-upgrade", "Sync": during, "PostSync": "post-upgrade"}.get(phase, phase) for phase in phases
    }


def is_replaced_by_force(manifest: Manifest) -> bool:
    """Return whether Argo CD deletes the object and creates it again on each sync."""
    return {"Force=true", "Replace=true"} <= _read_words(manifest, _SYNC_OPTIONS)


def is_deleted_before_sync(manifest: Manifest) -> bool:
    """Argo CD also honours Helm's policies."""
    policies = _read_words(manifest, _SYNC_POLICY) | _read_words(manifest, f"{HELM_HOOK}-delete-policy")
    return not policies or not policies.isdisjoint(("BeforeHookCreation", "before-hook-creation"))


def is_deleted_after_success(manifest: Manifest) -> bool:
    return "hook-succeeded" in _read_words(manifest, f"{HELM_HOOK}-delete-policy")


def is_deleted_before_creation(manifest: Manifest) -> bool:
    policies = _read_words(manifest, f"{HELM_HOOK}-delete-policy")
    return not policies or "before-hook-creation" in policies


def is_kept(manifest: Manifest) -> bool:
    """Return whether Helm leaves the object in the cluster when a release no longer has it."""
    return "keep" in _read_words(manifest, "helm.sh/resource-policy")


def get_hook_weight(manifest: Manifest, *, reads_wave: bool = False) -> int:
    waves = _read_words(manifest, _SYNC_WAVE) if reads_wave else None
    try:
        return int(min(waves or _read_words(manifest, f"{HELM_HOOK}-weight")))
    except ValueError:
        return 0
