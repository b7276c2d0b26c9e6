"""Reads what the file names of a support bundle, or the format of a dump, say about its objects and its gaps.

Source: the layouts of Troubleshoot's cluster resources collector and of `kubectl cluster-info dump`.
"""

import re
from collections.abc import Iterable, Iterator
from pathlib import PurePosixPath
from typing import Any

from scheduler.engine.notices import Notice, build_omission
from scheduler.engine.objects.base import read_field
from scheduler.engine.objects.kinds import LISTED_KINDS, Kind
from scheduler.manifests.sources import Data

CLUSTER_INFO = (
    "This is the output of kubectl cluster-info dump. It has no budgets, StatefulSets, claims or quotas, and by "
    "default only two namespaces. Use podium dump."
)
LIST_FAILED = "The bundle records that some lists could not be read, so objects may be missing."
_BUNDLE_FOLDER = "cluster-resources"
_BY_FILE_NAME = {
    name: kind
    for kind in LISTED_KINDS
    if not kind.is_optional
    for name in (kind.plural, kind.name.lower(), *([f"{kind.short}s"] if kind.short in ("pv", "pvc", "pdb") else []))
}
_SCHEDULING_FIELDS = {
    "containers", "template", "jobTemplate", "accessModes", "minAvailable", "maxUnavailable", "hard", "limits",
    "allocatable", "capacity",
}  # fmt: skip
_NODE_LIST = re.compile(rb'\s*\{\s*"kind":\s*"NodeList"')


def _split_path(name: str) -> tuple[str, ...]:
    """Return the names of a file's folders and its own name without suffixes."""
    *folders, file = PurePosixPath(name.replace("\\", "/")).parts or ("",)
    return *folders, re.sub(r"(\.(json|ya?ml|gz))+$", "", file.lower())


def _find_kind(word: str) -> Kind | None:
    return _BY_FILE_NAME.get(re.sub("[-_]", "", word.lower()))


def infer_kind(name: str) -> Kind | None:
    """Return the kind that a path such as `nodes.json` or `pods/shop.json` names."""
    bundle, folder, file = ("", "", *_split_path(name))[-3:]
    return _find_kind(folder) if bundle == _BUNDLE_FOLDER else _find_kind(file) or _find_kind(folder)


def may_affect_scheduling(value: dict[str, Any]) -> bool:
    """Return whether an object without a kind has a field of a pod, node, workload, volume, budget or quota."""
    return any(_SCHEDULING_FIELDS & read_field(value.get(part), dict, {}).keys() for part in ("spec", "status"))


def is_failure_record(name: str) -> bool:
    """Return whether this file, such as `pods-errors.json`, says that objects which answers depend on are missing."""
    *folders, file = _split_path(name)
    kind = _find_kind(file.removesuffix("-errors")) if file.endswith("-errors") and _BUNDLE_FOLDER in folders else None
    return kind is not None and not kind.is_supplementary and kind.name != "Event"


def is_cluster_info(name: str, data: Data) -> bool:
    """Return whether a file is, or is part of, the output of `kubectl cluster-info dump`."""
    if _split_path(name)[-1] == "replication-controllers":
        return True
    if _NODE_LIST.match(data):
        return data.find(b'"ReplicationControllerList"') >= 0
    return (
        data[:11] == b"apiVersion:"
        and data.find(b"\nkind: ReplicationControllerList") > data.find(b"\nkind: NodeList") >= 0
    )


def find_missing_namespaces(files: Iterable[str], namespaces: Iterable[str]) -> Iterator[Notice]:
    """Yield an omission if a bundle has pod files, but not for kube-system and each of these namespaces."""
    collected = {parts[-1] for parts in map(_split_path, files) if parts[-3:-1] == (_BUNDLE_FOLDER, "pods")}
    if collected and {"kube-system", *namespaces} - collected:
        yield build_omission("partial-dump", "The bundle has the pods of only some namespaces.")
