"""Looks at what a release touches but lacks: other configuration, and what Helm records or removes."""

from collections import Counter
from collections.abc import Iterator
from http import HTTPStatus
from urllib.parse import quote

import msgspec
from msgspec.structs import replace

from scheduler.engine.objects import ObjectKey
from scheduler.engine.objects.base import Manifest, read_field
from scheduler.engine.objects.hooks import is_kept
from scheduler.engine.validation.api_versions import is_built_in, is_cluster_scoped
from scheduler.manifests.live.api import Write
from scheduler.manifests.live.dry_run.client import JSON, Client, build_path
from scheduler.manifests.live.dry_run.helm_records import HelmRecord, fetch_helm_record
from scheduler.what_if.question import ServerAnswer
from scheduler.what_if.releases.references import list_config_keys, list_required
from scheduler.what_if.releases.tools import HelmRelease, Tool

_CONTAINERS = ("CustomResourceDefinition", "Namespace")


class Surroundings:
    """`is_whole` means that Helm deletes what the manifests lack. `records` are those that were fetched already.

    With `hides_secrets`, the release has Secrets whose names and keys are not known, so no Secret is judged.
    """

    def __init__(
        self,
        client: Client,
        tool: Tool,
        manifests: list[Manifest],
        *,
        is_whole: bool,
        hides_secrets: bool = False,
        records: dict[HelmRelease, HelmRecord] | None = None,
    ) -> None:
        self._hides_secrets, self._records = hides_secrets, records or {}
        self._client, self._tool, self._manifests, self._is_whole = client, tool, manifests, is_whole
        self._names = {(item["kind"], item["metadata"].get("name")) for item in manifests}

    def ask(self) -> Iterator[ServerAnswer]:
        """Yield the answers. A later one for the same object replaces an earlier one."""
        needed = {
            (reference.kind, manifest["metadata"].get("namespace", ""), reference.name)
            for manifest in self._manifests
            if is_built_in(manifest["apiVersion"])
            for reference in list_required(manifest["kind"], manifest)
            if reference.kind != "ServiceAccount" and self._lacks(reference.kind, reference.name)
        }
        yield from map(self._find_configuration, sorted(needed))
        used = Counter(filter(None, (manifest["metadata"].get("namespace") for manifest in self._manifests)))
        homes = {namespace for namespace, _ in self._tool.releases or used.most_common(1) if self._tool.is_helm}
        yield from filter(None, map(self._try_record, sorted(homes)))
        for namespace, name in sorted(self._tool.releases):
            yield from self._read_record(namespace, name)

    def _lacks(self, kind: str, name: str) -> bool:
        return (kind, name) not in self._names and not (kind == "Secret" and self._hides_secrets)

    def _read_record(self, namespace: str, name: str) -> Iterator[ServerAnswer]:
        """Yield an answer for the record, and one for each object that Helm would delete."""
        key = "Secret", namespace, f"sh.helm.release.v1.{name}"
        record = self._records.get((namespace, name)) or fetch_helm_record(self._client, namespace, name)
        if not record.objects and not record.is_busy:
            yield ServerAnswer(key, unchecked="Helm's own checks, because its record cannot be read")
        else:
            yield replace(self._check_record(key, record), is_server_side=record.is_server_side)
        for old in record.objects if self._is_whole else ():
            kind, metadata = old["kind"], old["metadata"]
            if not is_kept(old) and self._lacks(kind, metadata["name"]):
                home = "" if is_cluster_scoped(kind) else str(metadata.get("namespace") or namespace)
                labels = read_field(metadata.get("labels"), dict[str, str], {})
                identity = {"name": metadata["name"], "namespace": home, "labels": labels}
                removed = {"apiVersion": old["apiVersion"], "kind": kind, "metadata": identity}
                doubt = "Helm deletes it, with all objects that depend on it." if kind in _CONTAINERS else ""
                key = kind, home, metadata["name"]
                yield ServerAnswer(key, doubt=doubt, absence="which Helm deletes", removed=removed)

    def _try_record(self, namespace: str) -> ServerAnswer | None:
        """Try to create a Secret like the one in which Helm records the new revision. Return None if that works."""
        key = "Secret", namespace, "sh.helm.release.v1"
        secret = {
            "apiVersion": "v1",
            "kind": "Secret",
            "metadata": {"generateName": f"{key[2]}.v"},
            "type": "helm.sh/release.v1",
        }
        reply = self._client.request(
            build_path("v1", namespace, "secrets"), Write("POST", JSON, msgspec.json.encode(secret))
        )
        if reply.is_accepted or reply.lacks_namespace:
            return None
        return ServerAnswer(key, doubt=f"Helm may be unable to record the revision: {reply.message}.")

    def _check_record(self, key: ObjectKey, record: HelmRecord) -> ServerAnswer:
        """Return whether Helm would upgrade a release with this record."""
        if record.is_busy:
            return ServerAnswer(key, f"The last revision is {record.status}, so Helm refuses another operation.")
        for version, kind in sorted({(old["apiVersion"], old["kind"]) for old in record.objects}):
            if not self._client.find_resource(version, kind):
                detail = f"the API server has no kind {kind} in {version}"
                return ServerAnswer.quote(key, "Helm cannot read the deployed revision", detail)
        return ServerAnswer(key)

    def _find_configuration(self, key: ObjectKey) -> ServerAnswer:
        reply = self._client.request(f"{build_path('v1', key[1], f'{key[0].lower()}s')}/{quote(key[2], safe='')}")
        if reply.is_accepted:
            return ServerAnswer(key, keys=list_config_keys(reply.body))
        is_missing = reply.status == HTTPStatus.NOT_FOUND and key[2] != "kube-root-ca.crt"  # every namespace gets it
        return ServerAnswer(key, absence="which does not exist" if is_missing else "")
