"""Says why a pod was deleted, for its history."""


def describe_deletion(cause: str, by: str) -> str:
    """Return why a pod was deleted, as a phrase such as "preempted by shop/web"."""
    if cause == "evicted":
        return f"evicted from {by}" if by else cause
    if cause in ("owner deleted", "namespace deleted"):
        return f"deleted with {by}"
    verb = cause if cause in ("preempted", "scaled down", "replaced") else "deleted"
    return f"{verb} by {by}" if by else verb
