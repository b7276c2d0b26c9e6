"""Reads the annotations that make a manifest a Helm hook, or that say when Helm deletes it."""

from scheduler.engine.objects.base import Manifest, read_field

_HOOK = "helm.sh/hook"


def _read_words(manifest: Manifest, annotation: str) -> set[str]:
    text = read_field(manifest["metadata"].get("annotations"), dict, {}).get(annotation)
    return set(read_field(text, str, "").replace(" ", "").split(",")) - {""}


def list_hooks(manifest: Manifest) -> set[str]:
    """Return when Helm applies a hook, such as "pre-install". The set is empty for a regular object."""
    return _read_words(manifest, _HOOK)


def is_deleted_after_success(manifest: Manifest) -> bool:
    return "hook-succeeded" in _read_words(manifest, f"{_HOOK}-delete-policy")


def is_deleted_before_creation(manifest: Manifest) -> bool:
    policies = _read_words(manifest, f"{_HOOK}-delete-policy")
    return not policies or "before-hook-creation" in policies


def is_kept(manifest: Manifest) -> bool:
    """Return whether Helm leaves the object in the cluster when a release no longer has it."""
    return "keep" in _read_words(manifest, "helm.sh/resource-policy")


def get_hook_weight(manifest: Manifest) -> int:
    try:
        return int(min(_read_words(manifest, f"{_HOOK}-weight")))
    except ValueError:
        return 0
