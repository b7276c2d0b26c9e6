"""Parses kubectl's ways to name a pod or a workload: `web-1`, `deploy/web`, `deployments.apps web`."""

from collections.abc import Sequence

from scheduler.engine.objects import ObjectKey

_SHORT_NAMES = {
    "Pod": "po", "Deployment": "deploy", "ReplicaSet": "rs", "StatefulSet": "sts", "DaemonSet": "ds", "Job": "job",
    "CronJob": "cj", "ReplicationController": "rc", "UnitedDeployment": "ud", "CloneSet": "clone",
    "AdvancedStatefulSet": "asts",
}  # fmt: skip
_KINDS = {name: kind for kind, short in _SHORT_NAMES.items() for name in (short, kind.lower(), f"{kind.lower()}s")}


def parse_target(words: Sequence[str], namespace: str) -> ObjectKey:
    """Raises ValueError, with a message for the user."""
    *types, name = "/".join(words).split("/")
    if len(types) > 1 or not name:
        raise ValueError(f"expected one NAME or TYPE/NAME, got {' '.join(words)!r}")
    resource, _, group = (types[0] if types else "pod").lower().partition(".")
    if resource not in _KINDS:
        known = ", ".join(_SHORT_NAMES.values())
        raise ValueError(f'unknown resource type "{types[0]}", expected one of {known}. Give a namespace with -n')
    kind = _KINDS[resource]
    return "AdvancedStatefulSet" if kind == "StatefulSet" and "kruise" in group else kind, namespace, name
