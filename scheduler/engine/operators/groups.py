"""A group of equal pods that a custom resource asks for, and how it changes the pods that already run."""

from dataclasses import dataclass, field
from typing import Any

from scheduler.engine.objects.base import Manifest, read_field
from scheduler.engine.operators.functions import merge
from scheduler.engine.operators.table import Update, WorkloadKind

CONTAINER_LISTS = ("containers", "initContainers")
REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"
_NO_IMAGE = "unknown"  # the operator chooses it
_NAMED_LISTS = (*CONTAINER_LISTS, "volumes")


@dataclass(frozen=True)
class PodGroup:
    """`replicas` pods of one template, which behave like those of a built-in `kind`.

    `labels` identify its running pods. With `is_only`, so does being owned by the resource. `is_exact`: the operator
    adds nothing to the template that admission looks at. If its `version_label` changes, all old pods stop first.
    It starts only once the groups of Jobs that `after` names have completed.
    """

    name: str
    kind: WorkloadKind
    replicas: int
    template: Manifest
    labels: dict[str, str] = field(default_factory=dict)
    claims: list[Manifest] = field(default_factory=list)
    update: Update | None = None
    is_only: bool = False
    is_exact: bool = False
    is_autoscaled: bool = False
    version_label: str = ""
    after: frozenset[str] = frozenset()

    @property
    def starts_beside_old(self) -> bool:
        return self.kind == "Job" or (self.update is not None and self.update.type == "BlueGreen")


@dataclass(frozen=True)
class Demand:
    """The pods that a resource asks for. `gaps` names the fields that bear on its pods, but are not simulated."""

    groups: list[PodGroup] = field(default_factory=list)
    gaps: list[str] = field(default_factory=list)


def build_template(template: Any, defaults: Manifest, labels: dict[str, str], *, is_exact: bool) -> Manifest:
    """Return a pod template with the operator's labels, and `defaults` for the spec fields that it lacks.

    Containers of one name are joined; the fields of a later one, and last of the template's, win.
    """
    template = read_field(template, Manifest, {})
    metadata, given = (read_field(template.get(part), Manifest, {}) for part in ("metadata", "spec"))
    spec = defaults | {name: value for name, value in given.items() if value not in (None, [], {})}
    for name in CONTAINER_LISTS:
        own = [{"name": f"{name.lower()}-{number}"} | item for number, item in enumerate(_list_items(given, name))]
        joined: dict[str, Manifest] = {str(container["name"]): {"image": _NO_IMAGE} for container in own}
        for container in (*_list_items(defaults, name), *own):
            stated = {key: value for key, value in container.items() if value not in (None, {}, "")}
            joined.setdefault(str(container.get("name")), {"image": _NO_IMAGE}).update(stated)
        for container in () if is_exact else joined.values():
            container.pop("volumeMounts", None)  # they may name volumes that the operator adds
        spec |= {name: list(joined.values())} if joined else {}
    kept = {"annotations": metadata["annotations"]} if metadata.get("annotations") else {}
    return {"metadata": {"labels": read_field(metadata.get("labels"), dict, {}) | labels, **kept}, "spec": spec}


def require_nodes(affinity: Any, requirements: list[Manifest]) -> Any:
    """Return the affinity with these match expressions in each of its required node selector terms."""
    terms = affinity
    for name in ("nodeAffinity", REQUIRED, "nodeSelectorTerms"):
        terms = read_field(terms, Manifest, {}).get(name)
    terms = [
        term | {"matchExpressions": [*_list_items(term, "matchExpressions"), *requirements]}
        for term in read_field(terms, list[Manifest], []) or [{}]
    ]
    return merge(affinity, {"nodeAffinity": {REQUIRED: {"nodeSelectorTerms": terms}}})


def patch_template(live: Manifest, old: PodGroup | None, new: PodGroup) -> Manifest:
    """Return the template of running pods with the change from `old` to `new`, keeping what the operator added.

    Without `old`, every field that `new` has counts as changed, and so does the placement that it lacks.
    """
    before, after = old.template["spec"] if old else None, new.template["spec"]
    spec, metadata = dict(live.get("spec") or {}), live.get("metadata") or {}
    known = ("nodeSelector", "affinity", "tolerations", "topologySpreadConstraints") if before is None else before
    for name in dict.fromkeys((*known, *after)):
        if name in _NAMED_LISTS:
            spec[name] = _patch_items(
                _list_items(spec, name), _list_items(before or {}, name), _list_items(after, name), name == "containers"
            )
        elif before is None or before.get(name) != after.get(name):
            spec[name] = after.get(name)
    if spec.get("priorityClassName") != (live.get("spec") or {}).get("priorityClassName"):
        spec |= {"priority": None, "preemptionPolicy": None}
    labels = new.template["metadata"]["labels"] | (metadata.get("labels") or {})
    return {"metadata": metadata | {"labels": labels}, "spec": {name: value for name, value in spec.items() if value}}


def _patch_items(live: list[Manifest], old: list[Manifest], new: list[Manifest], has_main: bool) -> list[Manifest]:
    """Apply a change to a list of named items. With `has_main`, the first ones correspond whatever their names."""
    present, before, after = ({item.get("name"): item for item in items} for items in (live, old, new))
    if has_main and live and new and new[0]["name"] not in present and live[0].get("name") not in after:
        present[new[0]["name"]] = present.pop(live[0].get("name"))
    for name in before.keys() - after.keys():
        present.pop(name, None)
    for name, item in after.items():
        if item != before.get(name):
            kept = {key: value for key, value in present.get(name, {}).items() if key != "resources"}
            image = {"image": kept["image"]} if "image" in kept and item.get("image") == _NO_IMAGE else {}
            present[name] = kept | item | image if "image" in item else item
    return list(present.values())


def _list_items(spec: Manifest, name: str) -> list[Manifest]:
    return read_field(spec.get(name), list[Manifest], [])
