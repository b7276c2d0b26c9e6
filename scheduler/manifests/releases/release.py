"""Reads the manifests of a release, such as the output of `helm template`, for a what-if question."""

import re
from collections.abc import Collection, Iterable, Iterator
from copy import deepcopy
from typing import Any

from scheduler.analysis.caveats.records import format_title
from scheduler.engine.errors import Invalid
from scheduler.engine.objects import CLUSTER_SCOPED, ObjectKey, merge_patch
from scheduler.engine.objects.base import Manifest, read_field
from scheduler.engine.objects.kinds import get_kind, identify_manifest, is_custom_resource
from scheduler.engine.objects.nulls import select_nulls
from scheduler.engine.objects.patch import strip_identity
from scheduler.engine.validation.api_versions import is_built_in
from scheduler.engine.validation.creation import check_template, validate_new_object
from scheduler.manifests.checks import kinds
from scheduler.manifests.checks.check import explain_type_errors, format_validation_error, validate_manifest
from scheduler.manifests.files.encoding import print_warning
from scheduler.manifests.files.file_errors import FileError, InputProblem
from scheduler.manifests.files.limits import DEFAULT
from scheduler.manifests.files.sources import Data, Source
from scheduler.manifests.importing.custom_resources import is_reduced, reduce_custom_resource
from scheduler.manifests.importing.entries import ReadObject
from scheduler.manifests.importing.file_reader import FileReader
from scheduler.manifests.importing.item_shapes import about
from scheduler.manifests.importing.reading import CORRECTED, Reader
from scheduler.manifests.parsing.items import Item
from scheduler.manifests.parsing.unwrap import Action
from scheduler.manifests.redaction import compute_digests
from scheduler.manifests.releases.release_marks import MarkCollector
from scheduler.what_if.question import Release

MAX_OBJECTS, MAX_REPLICAS = 5_000, 20_000
_CRDS_SOURCE = re.compile(rb"# Source: (?![^\n]{0,500}templates/)[^\n]{0,500}crds/")


class InvalidRelease(Invalid):
    """Raised for invalid release manifests. `lines` has each error as `error: FILE:LINE: …`."""

    def __init__(self, faults: Iterable[object]) -> None:
        errors = [error.fault if isinstance(error, FileError) else error for error in faults]
        self.lines = list(map(str, errors))
        self.problems = [error for error in errors if isinstance(error, InputProblem)]
        super().__init__(
            "\n".join(error.text if isinstance(error, InputProblem) else str(error) for error in errors), "manifest"
        )


def read_release(
    sources: list[Source],
    namespace: str = "",
    secret: bytes = b"",
    originals: list[Manifest] | None = None,
    *,
    guess: str = "default",
) -> Release:
    """Read and validate a release's manifests, using `namespace` for objects without one. Raises `InvalidRelease`.

    `guess` stands in for an empty `namespace`.
    `secret` is the key for the digests by which it is compared with workloads whose sensitive values were dropped.
    `originals` is extended with every manifest as it was written, with its namespace.
    """
    is_guessed, namespace = not namespace, namespace or guess
    if faults := validate_manifest(
        "Namespace", {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": namespace}}
    ):
        raise Invalid(faults[0].message, "namespace")
    reader = _ReleaseReader(namespace, originals)
    try:
        reader.read(sources)
    except FileError as error:
        raise InvalidRelease([error]) from None
    for notice in reader.warnings.list_encoding_notices():  # only a command's sources can be in a code page
        print_warning(notice.message)
    reader.check()
    if reader.report.faults:
        raise InvalidRelease(reader.report.faults)
    objects = [_strip_server_fields(entry.manifest) for entry in reader.entries.values() if entry.kind != "Event"]
    name, replicas = ", ".join(reader.report.files[:3]), sum(map(_count_replicas, [*objects, *reader.others]))
    if not objects and not reader.others:
        raise InvalidRelease([InputProblem(name, 0, "no Kubernetes objects found")])
    if len(objects) + len(reader.others) > MAX_OBJECTS or replicas > MAX_REPLICAS:
        limits = f"expected at most {MAX_OBJECTS:,} objects with {MAX_REPLICAS:,} replicas in a release"
        raise InvalidRelease([InputProblem(name, 0, limits)])
    signed = {identify_manifest(manifest): compute_digests(manifest, secret) for manifest in objects}
    digests = {
        format_title(key): one
        for key, one in signed.items()
        if one.replaced or get_kind(key[0]).sensitive or get_kind(key[0]).is_workload
    }
    field_faults = reader.field_faults[:20]
    return Release(
        objects,
        reader.others,
        reader.defaulted,
        [f"{title}: {message}" for title, message in field_faults],
        field_faults=field_faults,
        digests=digests,
        has_chart_comments=reader.files.has_chart_comments,
        has_crds_directory=reader.files.has_crds_directory,
        helm_name=reader.files.helm_outputs[0].name
        if len(reader.files.helm_outputs) == reader.files.sources == 1
        else "",
        config_keys=reader.collector.config_keys,
        marks=dict(reader.collector.marks),
        compressed_bytes=reader.collector.measure_compressed(),
        warnings=[str(notice) for notice in reader.warnings.notices() if notice.code == CORRECTED],
        restart_policy_errors=[error.text for error in reader.restart_policy_errors],
        restart_policy_problems=list(reader.restart_policy_errors),
        hides_secrets=reader.files.hides_secrets,
        nulls={title: reader.nulls[title] for title in map(format_title, signed) if title in reader.nulls},
        resources=[reduce_custom_resource(other) for other in reader.others if is_reduced(other)],
        is_namespace_guessed=is_guessed and bool(reader.defaulted),
    )


class _ReleaseFiles(FileReader):
    """Skips no broken file, and notes the marks that Helm leaves in a text."""

    has_chart_comments = has_crds_directory = hides_secrets = False

    def _is_optional(self, source: Source, data: Data) -> bool:
        return False  # kubectl would stop at it

    def _items(self, name: str, data: Data) -> Iterator[Item]:
        self.has_chart_comments |= data.find(b"# Source: ") >= 0
        self.has_crds_directory |= bool(_CRDS_SOURCE.search(data))
        self.hides_secrets |= data.find(b"\n# HIDDEN: The Secret output") >= 0
        return super()._items(name, data)


class _ReleaseReader(Reader):
    """Reads a release more strictly than an import, because no API server has validated it. It records skipped
    kinds.
    """

    file_reader_class = _ReleaseFiles
    files: _ReleaseFiles
    trusts_servers = False

    def __init__(self, namespace: str, originals: list[Manifest] | None) -> None:
        super().__init__(DEFAULT)
        self._namespace, self._originals = namespace, originals
        self.others: list[Manifest] = []
        self.defaulted: list[str] = []
        self.field_faults: list[tuple[str, str]] = []
        self.nulls: dict[str, Manifest] = {}
        self.collector = MarkCollector()

    def _infer_kind(self, item: Item) -> Item:
        return item  # kubectl needs the kind

    def _drops_restart_policies(self, kube_version: str | None) -> bool:
        return True  # only the analysis knows the cluster's version, and reports `restart_policy_errors`

    def _is_unrendered(self, kustomization: Manifest) -> bool:
        return True

    def _object(self, action: Action, item: Item) -> None:
        value = item.value if isinstance(item.value, dict) else {}
        kind, version = (read_field(value.get(field), str, "") for field in ("kind", "apiVersion"))
        metadata = value["metadata"] if isinstance(value.get("metadata"), dict) else {}
        if metadata and kind and kind not in CLUSTER_SCOPED and not metadata.get("namespace"):
            metadata["namespace"] = self._namespace
            self.defaulted.append(f"{kind}/{metadata.get('name')}")
        if kind and version and (metadata.get("name") or metadata.get("generateName")):
            self.collector.add(value)
            if nulls := select_nulls(value.get("spec")):
                self.nulls[format_title(identify_manifest(value))] = {"spec": nulls}
            if self._originals is not None:
                self._originals.append(deepcopy(value))
        if kind and kind != "Event" and kinds.why_ignored(version, kind):
            self._check_other(item, value | {"apiVersion": version, "metadata": metadata})
            self.others.append(self._reduce_other(value | {"apiVersion": version, "metadata": metadata}))
        super()._object(action, item)

    def _check_other(self, item: Item, manifest: Manifest) -> None:
        """Validate an object of a kind that Podium has no type for."""
        kind, version, metadata = manifest["kind"], manifest["apiVersion"], manifest["metadata"]
        if message := kinds.describe_wrong_kind(version, kind):
            self._add_error(item, message, "apiVersion" if kind in kinds.API_VERSIONS else "kind", kind)
        elif not (metadata.get("name") or metadata.get("generateName")):
            self._add_error(item, "metadata.name: Required value", "metadata", kind)
        elif is_built_in(version) and version.rpartition("/")[2] == "v1" and not item.faults:
            for error in validate_new_object(kind, manifest):
                self._add_error(item, str(error), error.path, f"{kind} {str(metadata.get('name', ''))[:253]}")

    def _reduce_other(self, manifest: Manifest) -> Manifest:
        """Return the identity of such an object, with the few fields that the checks of a release read."""
        kind, version, metadata = manifest["kind"], manifest["apiVersion"], manifest["metadata"]
        names = {field: str(metadata.get(field, ""))[:253] for field in ("name", "namespace")}
        spec: Manifest = {}
        if is_custom_resource(version) or not (kinds.is_never_stored(kind) or version.endswith(".k8s.io/v1")):
            names["name"] = names["name"] or self._generate_name(str(metadata.get("generateName", "")))
            reduced = reduce_custom_resource(manifest | {"metadata": metadata | names}, keeps_templates=True)
            names, spec = reduced["metadata"], read_field(reduced.get("spec"), Manifest, {})
        elif kind == "CustomResourceDefinition":  # admission policies may test its group
            spec = {"group": names["name"].partition(".")[2]}
        elif kind in ("Role", "ClusterRole"):
            rules = read_field(manifest.get("rules"), list[Manifest], [])
            groups = {group for rule in rules for group in read_field(rule.get("apiGroups"), list[str], [])}
            spec = {"apiGroups": sorted(groups)}
        kept = merge_patch(_select_metadata(metadata), names)
        return {"apiVersion": version, "kind": kind, "metadata": kept, "spec": spec}

    def _keep_reduced(self, action: Action, kind: str, item: Item) -> bool:
        """Return False, so that unknown custom resources are not stored. A release lists them in `others` instead."""
        return False

    def _judge(self, key: ObjectKey, entry: ReadObject, classes: Collection[str]) -> None:
        """Validate an entry, including misspelt fields and its pod template.

        A missing PriorityClass is accepted: it may exist in the cluster, so admission checks it later.
        """
        for field in entry.unknown:
            if field.meant:
                self._add_error(entry, str(field), field.path, about(key))
            else:
                self.field_faults.append((format_title(key), str(field)))
        violations = [] if entry.is_wrong else check_template(entry.kind, entry.manifest)
        for violation in explain_type_errors(violations, entry.manifest):
            self._add_error(entry, format_validation_error(violation), violation.path, about(key))
        super()._judge(key, entry, {*classes, entry.needs_class})


def _select_metadata(metadata: Manifest) -> Manifest:
    """Return the labels and Helm's annotations, which decide when an object is sent and which webhooks see it."""
    labels, annotations = (read_field(metadata.get(field), Manifest, {}) for field in ("labels", "annotations"))
    helm = {key: str(text) for key, text in annotations.items() if key.startswith("helm.sh/")}
    return {"labels": {key: str(text or "") for key, text in labels.items()}, "annotations": helm}


def _strip_server_fields(manifest: Manifest) -> Manifest:
    """Return the manifest without server-set metadata and status. A Node keeps its status, which holds its capacity."""
    kept = {field: value for field, value in manifest.items() if field != "status" or manifest["kind"] == "Node"}
    return kept | {"metadata": strip_identity(manifest["metadata"])}


def _count_replicas(manifest: Manifest) -> int:
    spec = read_field(manifest.get("spec"), dict[str, Any], {})
    return max(
        read_field(spec.get(field), int, 0) for field in ("replicas", "parallelism", "minReplicas", "minReplicaCount")
    )
