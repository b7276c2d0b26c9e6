"""Searches a resource whose kind is not in the operator table for pod templates and other signs of pods."""

import re
from dataclasses import replace
from typing import Any

from scheduler.engine.objects.base import Manifest, read_field
from scheduler.engine.operators.expressions import Field
from scheduler.engine.operators.groups import Demand, PodGroup, build_template
from scheduler.engine.operators.table import WorkloadKind
from scheduler.engine.values.integers import parse_whole_number

_COUNTS = ("replicas", "replicaCount", "instances", "parallelism", "minReplicas", "minReplicaCount", "size", "count")
_VAGUE_COUNTS = ("size", "count")  # below the top level, they count pods only beside a template or requests
_OTHER_COUNT = re.compile(r"(?!max).*(replicas|instances|workers|nodes|shards|members|servers|clustersize|nodecount)")
_SIGNS = ("container", "containers", "podTemplate", "podSpec", "affinity", "tolerations")
_POD_SPECS = ("spec", "podSpec", "template", "podTemplate")
_MAX_DEPTH = 16


class Discovery:
    """The result of searching one resource: its `demand`, and the `fields` that this was read from.

    A complete pod template gives a group. Requests, or a partial template, give a group that is only a lower bound,
    and a gap, as does any other sign of pods.
    """

    def __init__(self, manifest: Manifest) -> None:
        self.fields: list[Field] = []
        self._groups: list[PodGroup] = []
        self._gaps: list[str] = []
        kind, self._name = str(manifest["kind"]).partition(".")[0], manifest["metadata"].get("name", "")
        self._kind: WorkloadKind = "DaemonSet" if "Daemon" in kind or "Broadcast" in kind else "Deployment"
        if not kind.endswith("Template"):  # other resources are created from it
            self._search(manifest.get("spec"), ("spec",), 1, {})
        groups = [replace(group, name=self._name, is_only=True) for group in self._groups[:1]]
        self.demand = Demand(self._groups if len(self._groups) > 1 else groups, sorted(set(self._gaps)))

    def _search(self, value: Any, path: tuple[str, ...], replicas: int, parent: Manifest) -> bool:
        """Search a value whose pods exist `replicas` times, and return whether it has a complete template."""
        if len(path) > _MAX_DEPTH:
            return False
        if isinstance(value, list):
            return sum(self._search(item, path, replicas, {}) for item in value if isinstance(item, dict)) > 0
        if not isinstance(value, dict):
            return False
        if value.get("enabled") is False:
            self.fields.append(Field((*path, "enabled")))
            return False
        count = next((name for name in _COUNTS if type(value.get(name)) is int), "")
        replicas *= max(value[count], 0) if count else 1
        seen = len(self._groups)
        has_template = self._read_pod(value, path, replicas, parent)
        if not has_template:
            signs = [(*path, str(name)) for name in value if name != count and _is_sign(str(name), value[name])]
            self.fields += [Field(sign, True) for sign in signs]
            self._gaps += [".".join(sign) for sign in signs if replicas]
            inner = ((name, item) for name, item in value.items() if name not in ("containers", "initContainers"))
            has_template = sum(self._search(item, (*path, str(name)), replicas, value) for name, item in inner) > 0
            if has_template:
                self._gaps = [gap for gap in self._gaps if gap not in (".".join((*path, name)) for name in _POD_SPECS)]
        if count and (count not in _VAGUE_COUNTS or len(path) == 1 or len(self._groups) > seen):
            self.fields.append(Field((*path, count)))
            self._gaps += [".".join((*path, count))] if replicas and not has_template else []
        return has_template

    def _read_pod(self, value: Manifest, path: tuple[str, ...], replicas: int, parent: Manifest) -> bool:
        """Add a group if the value is a pod spec or has requests, and return whether it is a complete pod spec."""
        containers = read_field(value.get("containers"), list[Manifest], [])
        is_spec = len(path) > 1 and path[-1] in _POD_SPECS and "image" not in value
        if is_spec and containers and all("image" in container for container in containers):
            metadata = parent.get("metadata") if path[-1] == "spec" else None
            self.fields += [Field(path), *([Field((*path[:-1], "metadata"))] if metadata else [])]
            self._add_group({"metadata": metadata, "spec": value}, replicas)
            return True
        holders = [item for item in (value, *containers) if _has_requests(item)]
        if holders:
            self.fields += [Field((*path, "resources")), Field((*path, "containers", "resources"))]
            self._gaps += [".".join((*path, "resources" if holders[0] is value else "containers"))] * bool(replicas)
            bound = [{"resources": holder["resources"]} for holder in holders]
            self._add_group({"spec": {"containers": bound, "tolerations": [{"operator": "Exists"}]}}, replicas)
        return False

    def _add_group(self, template: Manifest, replicas: int) -> None:
        name = f"{self._name}-{len(self._groups) + 1}"
        self._groups.append(PodGroup(name, self._kind, replicas, build_template(template, {}, {}, is_exact=False)))


def _is_sign(name: str, value: Any) -> bool:
    if name.lower().endswith(("image", "imagename")):
        return isinstance(value, dict) or (isinstance(value, str) and bool(value))
    if name in _SIGNS:
        return isinstance(value, dict) or (isinstance(value, list) and bool(value))
    is_count = bool(_OTHER_COUNT.fullmatch(name.lower())) and name != "minReplicas"
    return is_count and bool(parse_whole_number(str(value)))


def _has_requests(value: Manifest) -> bool:
    resources = read_field(value.get("resources"), Manifest, {})
    names = (name for part in ("requests", "limits") for name in read_field(resources.get(part), Manifest, {}))
    return any(name in ("cpu", "memory") or "/" in name for name in names)
