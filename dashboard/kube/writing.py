"""Turns a client's writes into calls of the services. Of an update, only the difference is stored."""

import re
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import replace
from typing import Any

from dashboard.kube.answers import build_scale
from dashboard.kube.bodies import drop_fields, list_unknown_fields
from dashboard.kube.call import Call
from dashboard.kube.completion import complete_objects
from dashboard.kube.completion.generations import read_generated_part
from dashboard.kube.errors import StatusError, build_status, refuse_invalid
from dashboard.kube.moment import Moment
from dashboard.kube.reading import find_implied
from dashboard.kube.resources import Address, Resource
from dashboard.kube.selection import dig
from dashboard.kube.versions import is_current_version
from scheduler.engine.admission.rejections import Rejected
from scheduler.engine.commands import OWN_GRACE_PERIOD
from scheduler.engine.errors import Invalid, Refused
from scheduler.engine.objects import copy_without_nulls, merge_patch
from scheduler.engine.objects.base import Manifest
from scheduler.engine.objects.rebase import rebase_change
from scheduler.engine.objects.sensitive_values import MASK
from scheduler.engine.simulation.simulation import Simulation
from scheduler.manifests.admit import InvalidObject
from scheduler.manifests.fields import MAX_NAME_LENGTH
from scheduler.manifests.sensitive import count_masks, restore_values
from scheduler.manifests.strict import find_strict_errors
from scheduler.services import api_requests
from scheduler.services.api_requests import Requester, Written
from scheduler.services.commit import Busy, ReadOnly, check_writable
from scheduler.services.projection.tables import select_row
from scheduler.services.runs import run_live

_SERVER_FIELDS = (
    "uid", "resourceVersion", "generation", "creationTimestamp", "deletionTimestamp", "deletionGracePeriodSeconds",
    "managedFields", "selfLink",
)  # fmt: skip
_SESSION = re.compile(r"[\w-]{1,64}", re.ASCII)
_MODIFIED = ": the object has been modified; please apply your changes to the latest version and try again"
_CLAIM_PROTECTION = "kubernetes.io/pvc-protection"
_CONFLICT = "Operation cannot be fulfilled on "
_NAMESPACES = Resource("Namespace", "v1", "namespaces", is_namespaced=False)
_KEEP_STATUS = ("Node", "NodeClaim", "NodePool")
"""No kubelet or cloud is there to report theirs."""


def describe_unstored(resource: Resource) -> str:
    return f"Podium does not store {resource.plural}: they play no part in scheduling"


def create(call: Call, address: Address, body: Any) -> Manifest:
    resource = address.resource
    call.require_verb("create", address)
    if resource.kind == "CustomResourceDefinition":
        raise StatusError(403, "Podium cannot add kinds. `kubectl api-resources` lists those that it has.")
    manifest = _check_body(call, address, body)
    address = replace(address, name=dig(manifest, "metadata.name", ""))
    identity = dict.fromkeys(_SERVER_FIELDS) | {"namespace": address.namespace or None}
    manifest = merge_patch(
        manifest, {"metadata": identity} | ({} if resource.kind in _KEEP_STATUS else {"status": None})
    )
    with _translate_errors(address):
        if not resource.is_stored:
            check_writable(call.cluster_id)
            call.warnings.append(describe_unstored(resource))
            return manifest
        if find_implied(call.cluster_id, address):
            raise api_requests.ObjectExists("")
        if count_masks(manifest):
            raise Invalid(f"{MASK} stands for a value that you may not see. Replace it with the real value.")
        written = api_requests.create_object(_build_requester(call), copy_without_nulls(manifest))
    return _answer_write(call, address, written)


def update(call: Call, address: Address, verb: str, edit: Callable[[Manifest], Any]) -> Manifest:
    """`edit` turns the object, as its user sees it, into the one that the request asks for."""
    call.require_verb(verb, address)
    kind, form, before = address.resource.kind, call.choose_form(address), []

    def edit_stored(state: Simulation, stored: Manifest) -> Manifest:
        changed_seq = select_row(call.cluster_id, address.key).values_list("changed_seq", flat=True).first() or 1
        with Moment(call.cluster_id, state.seq, state) as moment:
            (current,) = complete_objects(address.resource, [(stored, changed_seq)], moment)
        before.append(current)
        seen = form.mask(current)
        wanted = (
            _edit_scale(call, address, seen, edit)
            if address.part == "scale"
            else _check_body(call, address, edit(seen), seen)
        )
        _check_preconditions(address, current, wanted["metadata"], state.seq)
        wanted = _keep_other_parts(address.part, current, _unmask(wanted, current, seen))
        known = set(map(str, find_strict_errors(kind, current)))  # an import may have stored what a server would not
        if errors := [error for error in find_strict_errors(kind, wanted) if str(error) not in known]:
            raise InvalidObject(errors)
        merged: Manifest = rebase_change(current, wanted, stored)[0]
        return merged

    implied = find_implied(call.cluster_id, address)
    with _translate_errors(address):
        written = api_requests.update_object(
            _build_requester(call), address.key, edit_stored, implied=implied, is_resize=address.part == "resize"
        )
    answer = _answer_write(call, address, written, before[-1])
    return build_scale(answer) if address.part == "scale" else answer


def delete(call: Call, address: Address, options: Any) -> Manifest:
    call.require_verb("delete", address)
    resource = address.resource
    success = build_status(200, name=address.name, group=resource.group, kind=resource.plural)
    if find_implied(call.cluster_id, address):
        if resource.kind == "Service":  # an API server makes its own again at once
            return success
        raise address.refuse(403, f" is forbidden: this {resource.kind.lower()} may not be deleted")
    if not resource.is_stored:
        call.warnings.append(describe_unstored(resource))
    policy = dig(options, "propagationPolicy") or call.request.GET.get("propagationPolicy")
    if policy == "Foreground":
        call.warnings.append("Podium deletes in the background, so dependents may outlast their owner")
    with _translate_errors(address):
        written = api_requests.delete_object(
            _build_requester(call, options), address.key, _read_grace(call, options), orphans=policy == "Orphan"
        )
    _start_clock(call, written)
    if resource.kind == "Pod":
        return _complete_written(call, address, written)
    return merge_patch(success, {"details": {"uid": written.manifest["metadata"].get("uid")}})


def evict(call: Call, address: Address, eviction: Any) -> Manifest:
    call.require_verb("delete", address)
    options = dig(eviction, "deleteOptions", {})
    with _translate_errors(address):
        written = api_requests.evict_pod(_build_requester(call, options), address.key, _read_grace(call, options))
    _start_clock(call, written)
    return build_status(201)


def bind(call: Call, address: Address, binding: Any) -> Manifest:
    call.require_verb("update", address)
    if not (node := dig(binding, "target.name", "")):
        raise refuse_invalid("Binding", "", address.name, Invalid("Required value", "target.name"))
    with _translate_errors(address):
        try:
            written = api_requests.bind_pod(_build_requester(call), address.key, node)
        except api_requests.ObjectExists as error:
            raise StatusError(409, f'{_CONFLICT}pods/binding "{address.name}": {error}') from None
    _start_clock(call, written)
    return build_status(201)


def _build_requester(call: Call, options: Any = None) -> Requester:
    request = call.request
    session = request.headers.get("kubectl-session", "")
    is_dry_run = "dryRun" in request.GET or bool(dig(options, "dryRun"))
    return Requester(call.cluster_id, call.user.get_username(), session * bool(_SESSION.fullmatch(session)), is_dry_run)


def _read_grace(call: Call, options: Any) -> int:
    seconds = dig(options, "gracePeriodSeconds")
    if seconds is None:
        return call.read_number("gracePeriodSeconds") if "gracePeriodSeconds" in call.request.GET else OWN_GRACE_PERIOD
    if type(seconds) is not int or seconds >= 2**31:
        raise StatusError(400, "gracePeriodSeconds must be a whole number below 2147483648")
    return 1 if seconds < 0 else seconds


def _check_body(call: Call, address: Address, body: Any, seen: Manifest | None = None) -> Manifest:
    """Return the body without nulls if it is an object of the address. Fields that are in `seen` count as known."""
    resource = address.resource
    if not isinstance(body, dict) or not isinstance(body.get("metadata", {}), dict):
        raise StatusError(400, "the request body must be an object with metadata")
    names = {"apiVersion": resource.api_version, "kind": resource.api_kind, "metadata": {}}
    manifest: Manifest = names | copy_without_nulls(body)
    if (
        manifest["apiVersion"] not in (resource.api_version, dig(seen, "apiVersion"))
        or manifest["kind"] != names["kind"]
    ):
        raise StatusError(400, f"the request body must be a {resource.api_kind} of {resource.api_version}")
    version = resource.api_version.rpartition("/")[2]
    lead = f'{resource.api_kind} in version "{version}" cannot be handled as a {resource.api_kind}: '
    try:
        known = list_unknown_fields(seen) if seen else ()
        paths = [path for path in list_unknown_fields(manifest) if path not in known]
    except Invalid as error:
        raise StatusError(400, f"{lead}{error}") from None
    unknown = [f'unknown field "{path[:MAX_NAME_LENGTH]}"' for path in paths]
    validation = call.request.GET.get("fieldValidation", "Warn")
    if unknown and validation == "Strict":
        raise StatusError(400, f"{lead}strict decoding error: {', '.join(unknown)}")
    call.warnings += unknown if validation == "Warn" else ()
    drop_fields(manifest, paths)
    metadata = manifest["metadata"]
    known_finalizers = [_CLAIM_PROTECTION, *dig(seen, "metadata.finalizers", [])]
    if any(name not in known_finalizers for name in dig(metadata, "finalizers", [])):
        call.warnings.append("Podium does not wait for finalizers: a deletion takes effect without them")
    if address.namespace and metadata.get("namespace", "") not in ("", address.namespace):
        raise StatusError(400, "the namespace of the provided object does not match the namespace sent on the request")
    if not all(isinstance(metadata.get(name, ""), str) for name in ("name", "generateName")):
        raise StatusError(400, f"{lead}its name must be a string")
    if address.name and metadata.get("name") != address.name:
        names_text = f"({metadata.get('name', '')}) does not match the name on the URL ({address.name})"
        raise StatusError(400, f"the name of the object {names_text}")
    return manifest


def _edit_scale(call: Call, address: Address, seen: Manifest, edit: Callable[[Manifest], Any]) -> Manifest:
    scales = replace(address, resource=Resource("Scale", "autoscaling/v1", "scale", is_namespaced=True))
    scale = _check_body(call, scales, edit(build_scale(seen)))
    preconditions = {name: scale["metadata"].get(name) for name in ("uid", "resourceVersion")}
    return merge_patch(seen, {"metadata": preconditions, "spec": {"replicas": dig(scale, "spec.replicas", 0)}})


def _check_preconditions(address: Address, current: Manifest, wanted: Manifest, seq: int) -> None:
    metadata = current["metadata"]
    version = metadata["resourceVersion"]
    is_current = is_current_version(str(wanted.get("resourceVersion") or version), version, seq)
    if not is_current or wanted.get("uid") not in (None, "", metadata.get("uid")):
        raise address.refuse(409, _MODIFIED, lead=_CONFLICT)


def _unmask(wanted: Manifest, current: Manifest, seen: Manifest) -> Manifest:
    """A masked value keeps the stored one where it stood, and is refused anywhere else."""
    restored = restore_values(wanted, current, seen)
    if count_masks(restored) > count_masks(current):
        raise Invalid(f"{MASK} has no stored value to keep. Replace it with the real value.")
    return restored


def _keep_other_parts(part: str, current: Manifest, wanted: Manifest) -> Manifest:
    """Only the subresource `status` changes a status, and it changes no spec."""
    owned = {name: current["metadata"].get(name) for name in (*_SERVER_FIELDS, "namespace")}
    kept = "spec" if part == "status" else "status"
    others = {name: value for name, value in wanted.items() if name != kept}
    return merge_patch(others, {"metadata": owned}) | ({kept: current[kept]} if kept in current else {})


def _start_clock(call: Call, written: Written) -> None:
    if call.is_live and written.committed.events:
        run_live(call.cluster_id)


def _answer_write(call: Call, address: Address, written: Written, before: Manifest | None = None) -> Manifest:
    answer = _complete_written(call, address, written)
    metadata, kind = answer["metadata"], address.resource.kind
    if before and "status" in before and address.part != "status":  # no controller has seen the change yet
        answer["status"] = call.choose_form(address).mask(before)["status"]
    if "dryRun" in call.request.GET or not written.committed.events:  # or `kubectl diff` would show a new version
        metadata["resourceVersion"] = dig(before, "metadata.resourceVersion", "")
        is_changed = before and read_generated_part(kind, before) != read_generated_part(kind, answer)
        if is_changed and "generation" in metadata:
            metadata["generation"] += 1
    _start_clock(call, written)
    return answer


def _complete_written(call: Call, address: Address, written: Written) -> Manifest:
    seq = written.committed.last_seq
    with Moment(call.cluster_id, seq) as moment:
        (completed,) = complete_objects(address.resource, [(written.manifest, seq)], moment)
    return call.choose_form(address).mask(completed)


@contextmanager
def _translate_errors(address: Address) -> Iterator[None]:
    try:
        yield
    except api_requests.ObjectMissing as error:
        missing = address if error.key == address.key else Address(_NAMESPACES, name=error.key[2])
        raise missing.refuse(404, " not found") from None
    except api_requests.ObjectExists:
        raise address.refuse(409, " already exists", "AlreadyExists") from None
    except api_requests.BudgetExhausted as error:
        causes = [{"reason": "DisruptionBudget", "message": str(error)}]
        raise StatusError(
            429, "Cannot evict pod as it would violate the pod's disruption budget.", causes=causes
        ) from None
    except Invalid as error:
        if isinstance(error, Rejected) or " is forbidden: " in error.message:
            raise address.refuse(403, f" is forbidden: {error.message.split(' is forbidden: ', 1)[-1]}") from None
        raise refuse_invalid(address.resource.api_kind, address.resource.group, address.name, error) from None
    except Busy as error:
        raise StatusError(429, str(error), retryAfterSeconds=1) from None
    except ReadOnly as error:
        raise StatusError(405, str(error)) from None
    except Refused as error:
        raise address.refuse(403, f" is forbidden: {error}") from None
