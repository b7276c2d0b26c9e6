"""Asks an API server what it would make of a release, by sending its objects and sample pods with `dryRun=All`."""

import re
from collections import Counter
from collections.abc import Iterator
from functools import partial
from http import HTTPStatus
from typing import NamedTuple
from urllib.parse import quote

import msgspec

from scheduler.engine.admission.admission import CONTEXT_KINDS, admit
from scheduler.engine.admission.rejections import RejectionCode, decode_rejection
from scheduler.engine.analysis.what_if.merge import Ownership, merge_object
from scheduler.engine.analysis.what_if.question import Question, ServerAnswer
from scheduler.engine.analysis.what_if.releases.dropped_values import find_templates
from scheduler.engine.analysis.what_if.releases.references import list_config_keys, list_required
from scheduler.engine.analysis.what_if.releases.tools import infer_tool
from scheduler.engine.analysis.what_if.result import format_key
from scheduler.engine.controllers.creation import build_admission_context
from scheduler.engine.controllers.injection import find_injected
from scheduler.engine.errors import Invalid, Refused
from scheduler.engine.objects import ObjectKey, Opaque, Pod, get_kind, kind_of, merge_patch, strip_nulls
from scheduler.engine.objects.base import Manifest, read_field
from scheduler.engine.objects.field_sets import condense_managed_fields
from scheduler.engine.objects.hooks import is_kept
from scheduler.engine.objects.patch import build_merge_patch, strip_identity
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.validation.api_versions import is_built_in, is_cluster_scoped
from scheduler.manifests.custom_resources import is_custom_resource
from scheduler.manifests.limits import DEFAULT
from scheduler.manifests.live.api import Api, Waiting, Write, connected
from scheduler.manifests.live.discovery import fetch_resource_paths
from scheduler.manifests.live.helm_records import HelmRecord, read_helm_record
from scheduler.manifests.live.kubeconfig import Context
from scheduler.manifests.reading import Progress

_JSON, _MERGE, _APPLY = "application/json", "application/merge-patch+json", "application/apply-patch+yaml"
_NOT_ALLOWED = re.compile(r'User ".*" cannot \w+ resource|is attempting to grant RBAC permissions')
_SIMULATED_CODES = (RejectionCode.QUOTA_EXCEEDED, RejectionCode.QUOTA_NEEDS_RESOURCES)
_NAMED_BY_PODS = {
    **dict.fromkeys(("serviceAccountName", "serviceAccount"), "ServiceAccount"),
    "priorityClassName": "PriorityClass",
    "runtimeClassName": "RuntimeClass",
}
_CONTAINERS = ("CustomResourceDefinition", "Namespace")
_MAX_MESSAGE = 1_000


class _Reply(NamedTuple):
    status: int
    body: Manifest

    @property
    def is_accepted(self) -> bool:
        return HTTPStatus.OK <= self.status < HTTPStatus.MULTIPLE_CHOICES

    @property
    def message(self) -> str:
        text = read_field(self.body.get("message"), str, "") or f"HTTP status {self.status}"
        return " ".join(text.split())[:_MAX_MESSAGE].removesuffix(".")

    @property
    def is_unauthorized(self) -> bool:
        """Whether the user's own permissions were refused, which says nothing about the object."""
        return self.status == HTTPStatus.UNAUTHORIZED or bool(_NOT_ALLOWED.search(self.message))

    @property
    def lacks_namespace(self) -> bool:
        details = read_field(self.body.get("details"), Manifest, {})
        return self.status == HTTPStatus.NOT_FOUND and details.get("kind") == "namespaces"

    @property
    def is_inconclusive(self) -> bool:
        is_overloaded = self.status == HTTPStatus.TOO_MANY_REQUESTS or self.status > HTTPStatus.INTERNAL_SERVER_ERROR
        return is_overloaded or "does not support dry run" in self.message or "has been modified" in self.message


def fetch_answers(
    context: Context, state: Simulation, question: Question, manifests: list[Manifest], progress: Progress
) -> dict[str, ServerAnswer]:
    """Return the server's answer for each of the release's manifests, by its title. Raises `Refused`."""
    with connected(context, DEFAULT, lambda: None) as api:
        dry_run = _DryRun(api, state, question, manifests)
        answers = (
            dry_run.ask(manifest, partial(progress, "Asking the API server", done, len(manifests)))
            for done, manifest in enumerate(manifests)
        )
        found = {format_key(answer.key): answer for answer in answers if answer}
        return {format_key(answer.key): answer for answer in dry_run.ask_around(manifests)} | found


class _DryRun:
    def __init__(self, api: Api, state: Simulation, question: Question, manifests: list[Manifest]) -> None:
        self._api, self._state, self._tool = api, state, infer_tool(state, question)
        self._is_whole = question.release_scope == "whole"
        self._paths: dict[str, dict[str, tuple[str, bool]]] = {}
        self._waiting: Waiting = lambda: None
        self._names = {(item["kind"], item["metadata"].get("name")) for item in manifests}
        specs = (
            read_field(item.get("spec"), Manifest, {})
            for item in manifests
            if item["kind"] == "CustomResourceDefinition"
        )
        self._defined = {(spec.get("group"), read_field(spec.get("names"), Manifest, {}).get("kind")) for spec in specs}

    def ask(self, manifest: Manifest, waiting: Waiting) -> ServerAnswer | None:
        """Return the answer for one object, or None for a hook that does not run."""
        self._waiting, version, kind = waiting, manifest["apiVersion"], manifest["kind"]
        waiting()
        is_hook = self._tool.is_hook(manifest)
        if is_hook and not self._tool.is_hook_run(manifest):
            return None
        metadata = strip_identity(manifest["metadata"])
        plural, is_namespaced = self._find_resource(version, kind) or ("", True)
        if not is_namespaced:
            metadata.pop("namespace", None)
        key = kind_of(version, kind), metadata.get("namespace", ""), metadata.get("name") or metadata["generateName"]
        if not plural:
            return self._describe_unserved(key, version, kind)
        sent = {name: value for name, value in manifest.items() if name != "status"} | {"metadata": metadata}
        if self._tool.is_helm and not is_hook:
            sent["metadata"] = merge_patch(metadata, {"labels": {"app.kubernetes.io/managed-by": "Helm"}})
        path = _build_path(version, key[1], plural)
        live = None if is_hook or not metadata.get("name") else self._request(f"{path}/{quote(key[2], safe='')}")
        if live is None or live.status == HTTPStatus.NOT_FOUND:
            reply = self._request(path, Write("POST", _JSON, msgspec.json.encode(sent)))
            if is_hook and reply.body.get("reason") == "AlreadyExists":  # Helm deletes the last run's hook first
                reply = _Reply(HTTPStatus.OK, sent)
        elif not live.is_accepted:
            return ServerAnswer(key, doubt=f"The API server does not show it: {live.message}.")
        elif refusal := self._tool.check_adoption(msgspec.convert(live.body, Opaque)):
            return ServerAnswer(key, refusal=refusal)
        else:
            reply = self._update(f"{path}/{quote(key[2], safe='')}", live.body, sent)
        return self._judge(key, reply, live.body if live and live.is_accepted else {})

    def ask_around(self, manifests: list[Manifest]) -> Iterator[ServerAnswer]:
        """Yield answers for what a release touches but lacks: other configuration, and what Helm records or removes."""
        needed = {
            (reference.kind, manifest["metadata"].get("namespace", ""), reference.name)
            for manifest in manifests
            if is_built_in(manifest["apiVersion"])
            for reference in list_required(manifest["kind"], manifest)
            if reference.kind != "ServiceAccount" and (reference.kind, reference.name) not in self._names
        }
        yield from map(self._find_configuration, sorted(needed))
        used = Counter(filter(None, (manifest["metadata"].get("namespace") for manifest in manifests)))
        homes = {namespace for namespace, _ in self._tool.releases or used.most_common(1) if self._tool.is_helm}
        yield from filter(None, map(self._try_record, sorted(homes)))
        for namespace, name in sorted(self._tool.releases):
            yield from self._read_record(namespace, name)

    def _read_record(self, namespace: str, name: str) -> Iterator[ServerAnswer]:
        """Yield an answer if Helm would not upgrade the release, and one for each object that it would delete."""
        key = "Secret", namespace, f"sh.helm.release.v1.{name}"
        reply = self._request(_build_path("v1", namespace, "secrets"), labelSelector=f"owner=helm,name={name}")
        record = read_helm_record(read_field(reply.body.get("items"), list[Manifest], []))
        if not record.objects and not record.is_busy:
            yield ServerAnswer(key, unchecked="Helm's own checks, because its record cannot be read")
        elif refusal := self._check_record(record):
            yield ServerAnswer(key, refusal=refusal)
        for old in record.objects if self._is_whole else ():
            kind, metadata = old["kind"], old["metadata"]
            if not is_kept(old) and (kind, metadata["name"]) not in self._names:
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
        reply = self._request(
            _build_path("v1", namespace, "secrets"), Write("POST", _JSON, msgspec.json.encode(secret))
        )
        if reply.is_accepted or reply.lacks_namespace:
            return None
        return ServerAnswer(key, doubt=f"Helm may be unable to record the revision: {reply.message}.")

    def _check_record(self, record: HelmRecord) -> str:
        """Return why Helm would not upgrade a release with this record, or ""."""
        if record.is_busy:
            return f"The last revision is {record.status}, so Helm refuses another operation."
        for version, kind in sorted({(old["apiVersion"], old["kind"]) for old in record.objects}):
            if not self._find_resource(version, kind):
                return f"Helm cannot read the deployed revision: the API server has no kind {kind} in {version}."
        return ""

    def _find_configuration(self, key: ObjectKey) -> ServerAnswer:
        reply = self._request(f"{_build_path('v1', key[1], f'{key[0].lower()}s')}/{quote(key[2], safe='')}")
        if reply.is_accepted:
            return ServerAnswer(key, keys=list_config_keys(reply.body))
        is_missing = reply.status == HTTPStatus.NOT_FOUND and key[2] != "kube-root-ca.crt"  # every namespace gets it
        return ServerAnswer(key, absence="which does not exist" if is_missing else "")

    def _find_resource(self, version: str, kind: str) -> tuple[str, bool] | None:
        if version not in self._paths:
            self._paths[version] = fetch_resource_paths(self._api, version, self._waiting)
        return self._paths[version].get(kind)

    def _describe_unserved(self, key: ObjectKey, version: str, kind: str) -> ServerAnswer:
        served = self._state.settings.get_coverage().api_versions
        is_judged_by_release = is_custom_resource(version) and served and version not in served
        if is_judged_by_release or (version.rpartition("/")[0], kind) in self._defined:
            return ServerAnswer(key, unchecked="objects whose CustomResourceDefinition is not installed")
        return ServerAnswer(key, refusal=f"The API server has no kind {kind} in {version}.")

    def _update(self, path: str, live: Manifest, sent: Manifest) -> _Reply:
        """Send the update as the tool would: as a server-side apply, or as a patch to the result of its merge."""
        recorded = {**live, "metadata": dict(live["metadata"])}
        condense_managed_fields(recorded)
        ownership = self._tool.find_ownership(recorded)[1] or Ownership({})
        if ownership.applier:
            force = str(ownership.is_forced).lower()
            return self._request(
                path, Write("PATCH", _APPLY, msgspec.json.encode(sent)), fieldManager=ownership.applier, force=force
            )
        patch = build_merge_patch(live, merge_object(live, sent, ownership))
        return self._request(path, Write("PATCH", _MERGE, msgspec.json.encode(patch)))

    def _judge(self, key: ObjectKey, reply: _Reply, live: Manifest) -> ServerAnswer:
        if reply.lacks_namespace:  # the simulation knows whether the release creates it
            return ServerAnswer(key, unchecked="objects in a new namespace")
        if reply.is_unauthorized or reply.is_inconclusive:
            return ServerAnswer(key, doubt=f"The API server did not try it: {reply.message}.")
        if not reply.is_accepted:
            if key[0] == "Pod" and (answer := self._excuse_pod(key, reply)):
                return answer
            role = read_field(reply.body.get("details"), Manifest, {}).get("name")
            if reply.status == HTTPStatus.NOT_FOUND and not self._names.isdisjoint(
                {("Role", role), ("ClusterRole", role)}
            ):
                return ServerAnswer(key, unchecked="bindings of roles that the release has yet to create")
            return ServerAnswer(key, refusal=f"The API server refuses it: {reply.message}.")
        spec = read_field(reply.body.get("spec"), Manifest, {})
        if not get_kind(key[0]).is_workload:
            return ServerAnswer(key, keys=list_config_keys(reply.body) if key[0] in ("ConfigMap", "Secret") else None)
        is_idle = spec.get("replicas") == 0 or spec.get("suspend") is True or spec == live.get("spec")
        strip_nulls(spec)
        pod = None if is_idle else next(self._build_pods(key, spec), None)
        return msgspec.structs.replace(self._try_pod(key, pod) if pod else ServerAnswer(key), spec=spec)

    def _build_pods(self, key: ObjectKey, spec: Manifest) -> Iterator[Manifest]:
        """Yield a pod for each template, without the names of objects that the release has yet to create."""
        for template in find_templates(spec):
            pod_spec = {
                field: value
                for field, value in template["spec"].items()
                if field not in _NAMED_BY_PODS or not self._is_created(_NAMED_BY_PODS[field], key[1], value)
            }
            names = [claim["metadata"]["name"] for claim in spec.get("volumeClaimTemplates", ())]
            volumes = [volume for volume in pod_spec.get("volumes", ()) if volume["name"] not in names]
            volumes += [{"name": name, "persistentVolumeClaim": {"claimName": f"{name}-{key[2]}-0"}} for name in names]
            metadata = {
                **template.get("metadata", {}),
                "name": f"{key[2][:50].rstrip('.-')}-dry-run",
                "namespace": key[1],
            }
            yield {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": pod_spec | {"volumes": volumes}}

    def _is_created(self, kind: str, namespace: str, name: str) -> bool:
        key = kind, namespace if get_kind(kind).is_namespaced else "", name
        return (kind, name) in self._names and self._state.cluster.get(*key) is None

    def _try_pod(self, key: ObjectKey, pod: Manifest) -> ServerAnswer:
        reply = self._request(_build_path("v1", key[1], "pods"), Write("POST", _JSON, msgspec.json.encode(pod)))
        if reply.is_unauthorized:
            return ServerAnswer(key, unchecked="pods, which the user may not create")
        if reply.is_inconclusive:
            return ServerAnswer(key, doubt=f"The API server did not try its pod: {reply.message}.")
        if not reply.is_accepted:
            return self._excuse_pod(key, reply) or ServerAnswer(
                key, refusal=f"The API server refuses its pods: {reply.message}."
            )
        try:
            expected = admit("Pod", pod, build_admission_context(self._state))
            injected = find_injected(*(msgspec.convert(manifest, Pod) for manifest in (reply.body, expected)))
        except (Invalid, msgspec.ValidationError):
            return ServerAnswer(key, unchecked="pods that Podium cannot read")
        return ServerAnswer(key, injected=injected)

    def _excuse_pod(self, key: ObjectKey, reply: _Reply) -> ServerAnswer | None:
        """Return the answer for a pod that is refused today, but may not be when its turn comes. That is simulated."""
        code, kinds = decode_rejection(reply.message).code, {kind for kind, _ in self._names}
        if code in _SIMULATED_CODES:
            return ServerAnswer(key, unchecked="pods that exceed today's quota")
        needs = [kind for kind in (*CONTEXT_KINDS, "ServiceAccount") if kind.lower() in reply.message.lower()]
        needs += ["Namespace"] if code is RejectionCode.POD_SECURITY else []
        needs += ["LimitRange"] if "usage per" in reply.message or "ratio per" in reply.message else []
        if kinds.intersection(needs):
            return ServerAnswer(key, unchecked="pods that depend on other objects of the release")
        return None

    def _request(self, path: str, write: Write | None = None, **query: str) -> _Reply:
        if write is None:
            status, body = self._api.get(path, query, self._waiting)
        else:
            validation = "Warn" if self._tool.name == "helm3" else "Strict"
            status, body = self._api.try_write(path, write, query | {"fieldValidation": validation}, self._waiting)
        try:
            return _Reply(status, msgspec.json.decode(body, type=Manifest))
        except (msgspec.DecodeError, UnicodeDecodeError, RecursionError):
            raise Refused(f"The API server answered {status} without a JSON object when asked for {path}.") from None


def _build_path(version: str, namespace: str, plural: str) -> str:
    scope = f"/namespaces/{quote(namespace, safe='')}" if namespace else ""
    return f"/{'apis' if '/' in version else 'api'}/{version}{scope}/{plural}"
