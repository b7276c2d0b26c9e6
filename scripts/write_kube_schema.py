"""Write scheduler/engine/objects/schema.txt: `python -m scripts.write_kube_schema API APIMACHINERY`.

The arguments are checkouts of kubernetes/api and kubernetes/apimachinery, at the tag that `_HEAD` names.
"""

import re
import sys
import textwrap
from collections.abc import Iterator
from pathlib import Path

_HEAD = """\
# The API types of Kubernetes v1.34.3, as facts from the struct tags of k8s.io/api. Run scripts.write_kube_schema.
# `type = name:type:protobuf number[:merge key] …`. A field without a name is inline. Before a type, [] is a list,
# % a map, * a pointer, ! a field that JSON has even if it is empty, and + one that OpenAPI requires.
# The merge key of a list of values is `=`.
"""
_ROOTS = {
    "core/v1": "Binding ConfigMap Endpoints Event LimitRange Namespace Node PersistentVolume PersistentVolumeClaim "
    "Pod PodTemplate ReplicationController ResourceQuota Secret Service ServiceAccount",
    "admissionregistration/v1": "MutatingWebhookConfiguration ValidatingAdmissionPolicy "
    "ValidatingAdmissionPolicyBinding ValidatingWebhookConfiguration",
    "apps/v1": "ControllerRevision DaemonSet Deployment ReplicaSet StatefulSet",
    "authentication/v1": "SelfSubjectReview",
    "authorization/v1": "SelfSubjectAccessReview",
    "autoscaling/v1": "HorizontalPodAutoscaler Scale",
    "autoscaling/v2": "HorizontalPodAutoscaler",
    "batch/v1": "CronJob Job",
    "coordination/v1": "Lease",
    "discovery/v1": "EndpointSlice",
    "events/v1": "Event",
    "flowcontrol/v1": "FlowSchema PriorityLevelConfiguration",
    "meta/v1": "DeleteOptions",
    "networking/v1": "Ingress IngressClass NetworkPolicy",
    "node/v1": "RuntimeClass",
    "policy/v1": "Eviction PodDisruptionBudget",
    "rbac/v1": "ClusterRole ClusterRoleBinding Role RoleBinding",
    "resource/v1": "DeviceClass ResourceClaim ResourceClaimTemplate ResourceSlice",
    "scheduling/v1": "PriorityClass",
    "storage/v1": "CSIDriver CSINode CSIStorageCapacity StorageClass VolumeAttachment",
}
_SCALARS = {
    **{name: name for name in ("string", "bool", "int32", "int64")},
    **dict.fromkeys(("UID", "NodeName"), "string"),
    **dict.fromkeys(("RawExtension", "FieldsV1"), "raw"),
    "Time": "time",
    "MicroTime": "microtime",
    "Quantity": "quantity",
    "IntOrString": "amount",
}
_STRUCT = re.compile(r"^type (\w+) struct ?\{(?:\}|(.*?)^\})", re.MULTILINE | re.DOTALL)
_ALIAS = re.compile(r"^type (\w+) (?!struct)(\S+)", re.MULTILINE)
_FIELD = re.compile(r"((?:^\t//.*\n)*)^\t(?:\w+\s+)?([\w.*\[\]]+)\s+`(.*json:.*)`", re.MULTILINE)
_IMPORT = re.compile(r'^\s*(?:import )?(?:(\w+) )?"k8s\.io/\S*?(\w+/(v\d))"', re.MULTILINE)


class _Types:
    def __init__(self, api: Path, machinery: Path) -> None:
        self._texts = {
            package: "\n".join(
                path.read_text("utf-8")
                for path in ((machinery / "pkg/apis" if package == "meta/v1" else api) / package).glob("types*.go")
            )
            for package in _ROOTS
        }
        self.written: dict[str, list[str]] = {}

    def add(self, package: str, name: str) -> str:
        """Write a struct and those that it needs, and return its name in the file."""
        key = f"{package.removesuffix('/v1').replace('/', '-')}.{name}"
        if key not in self.written:
            self.written[key] = []
            self.written[key] = list(self._list_fields(package, dict(_STRUCT.findall(self._texts[package]))[name]))
        return key

    def _list_fields(self, package: str, body: str) -> Iterator[str]:
        for comment, go_type, text in _FIELD.findall(body):
            tags = dict(re.findall(r'(\w+):"([^"]*)"', text))
            if go_type.endswith("TypeMeta"):
                continue
            name, *options = tags["json"].split(",")
            is_merged = "merge" in tags.get("patchStrategy", "")
            merge_key = [tags.get("patchMergeKey", "=")] if is_merged else []
            mark = "!" if name and "omitempty" not in options else ""
            is_optional = not mark or "// +optional" in comment
            if "// +required" in comment or not is_optional:
                mark = f"+{mark}"
            yield ":".join((name, mark + self._resolve(package, go_type), tags["protobuf"].split(",")[1], *merge_key))

    def _resolve(self, package: str, go_type: str) -> str:
        if go_type == "[]byte":
            return "bytes"
        if container := re.fullmatch(r"(\*|\[\]|map\[[\w.]+\])(.*)", go_type):
            return ("%" if container[1].startswith("map") else container[1]) + self._resolve(package, container[2])
        alias, _, name = go_type.rpartition(".")
        if name in _SCALARS:
            return _SCALARS[name]
        if alias:
            imports = {given or version: path for given, path, version in _IMPORT.findall(self._texts[package])}
            package = imports[alias]
        if underlying := dict(_ALIAS.findall(self._texts[package])).get(name):
            return self._resolve(package, underlying)
        return self.add(package, name)


def main() -> None:
    types = _Types(*map(Path, sys.argv[1:3]))
    for package, names in _ROOTS.items():
        for name in names.split():
            types.add(package, name)
    lines = (
        textwrap.fill(" ".join((name, "=", *fields)), 120, subsequent_indent="    ", break_on_hyphens=False)
        for name, fields in sorted(types.written.items())
    )
    Path(__file__).parents[1].joinpath("scheduler/engine/objects/schema.txt").write_text(
        "\n".join((_HEAD, *lines, "")), "utf-8"
    )


if __name__ == "__main__":
    main()
