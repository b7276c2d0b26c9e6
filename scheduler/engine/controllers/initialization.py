"""Initialises newly applied objects as a real control plane would, for example by binding claims.

This happens even while the simulation's controllers are off.
"""

from collections.abc import Mapping
from typing import Any

from scheduler.engine.admission.admission import assign_identity
from scheduler.engine.admission.new_pods import is_unapplied
from scheduler.engine.clock import to_rfc3339
from scheduler.engine.cluster.resource_claims import TEMPLATE
from scheduler.engine.commands import AddObject, Command, InitializeObjects
from scheduler.engine.controllers.creation import (
    create_ephemeral_claims,
    record_event,
)
from scheduler.engine.controllers.names import generate_name
from scheduler.engine.controllers.volumes import CLAIM, VOLUME, sync_claim, sync_claims
from scheduler.engine.errors import Invalid
from scheduler.engine.objects import PersistentVolume, Pod, PodDisruptionBudget, key_of
from scheduler.engine.objects.base import Manifest, get_key, namespace_of, read_field
from scheduler.engine.objects.kinds import identify_kind, owner_reference
from scheduler.engine.objects.storage import StorageClass, is_default
from scheduler.engine.objects.workloads import CronJob
from scheduler.engine.state.disruption import sync_budgets
from scheduler.engine.state.objects import add, create_resource_claims, patch
from scheduler.engine.state.policies import Policies, check_creation
from scheduler.engine.state.state import SimulationState
from scheduler.engine.validation import validate
from scheduler.engine.values.cron import is_frequent
from scheduler.engine.values.endings import EXIT_CODE_ANNOTATION, select_ending

_KINDS = (VOLUME, CLAIM, "Pod", "PodDisruptionBudget", "CronJob", "StorageClass", TEMPLATE)


def needs_initializing(manifest: dict[str, Any]) -> bool:
    """Return whether a manifest has never been applied to a cluster and is of a kind that must be initialised.

    Call this before admission, which fills in a UID and a status.
    """
    return identify_kind(manifest) in _KINDS and is_unapplied(manifest)


def build_add_commands(kind: str, manifest: dict[str, Any]) -> list[Command]:
    """Return the commands that add a recreated or cloned object, and create a pod's claims from
    ResourceClaimTemplates.
    """
    has_claims = kind == "Pod" and manifest["spec"].get("resourceClaims")
    return [AddObject(kind, manifest), *([InitializeObjects((key_of(kind, manifest),))] if has_claims else [])]


def initialize_objects(state: SimulationState, command: InitializeObjects) -> None:
    objects = {key: one for key in command.keys if (one := state.cluster.get(*key)) is not None}
    for one in objects.values():
        if isinstance(one, PersistentVolume):
            patch(state, VOLUME, one, {"status": {"phase": "Available"}})
    policies = Policies(state)
    for key, one in objects.items():
        if key[0] == CLAIM:
            sync_claim(state, key, is_new=True)
        elif isinstance(one, Pod):
            create_ephemeral_claims(state, policies, one)
            create_resource_claims(state, one)
        elif isinstance(one, CronJob) and runs_at_creation(one.annotations, read_field(one.spec, Manifest, {})):
            _start_job(state, one)
    if any(key[0] == VOLUME or (isinstance(one, StorageClass) and is_default(one)) for key, one in objects.items()):
        sync_claims(state)
    if any(key[0] == TEMPLATE for key in objects):
        for pod in list(state.pods.values()):
            create_resource_claims(state, pod)
    if budgets := [budget for budget in objects.values() if isinstance(budget, PodDisruptionBudget)]:
        sync_budgets(state, budgets)


def runs_at_creation(annotations: Mapping[str, str], spec: Manifest) -> bool:
    """Return whether a new CronJob gets one Job. With an exit code it does only if a real one soon would."""
    is_due = EXIT_CODE_ANNOTATION not in annotations or is_frequent(str(spec.get("schedule")))
    return is_due and not spec.get("suspend")


def build_job(state: SimulationState, cron_job: CronJob) -> Manifest | None:
    """Return the Job for one run of a CronJob, or None if that is suspended."""
    spec, namespace = read_field(cron_job.spec, Manifest, {}), namespace_of(cron_job)
    if spec.get("suspend"):
        return None
    template = read_field(spec.get("jobTemplate"), Manifest, {})
    given = read_field(template.get("metadata"), Manifest, {})
    if EXIT_CODE_ANNOTATION in cron_job.annotations:
        own = read_field(given.get("annotations"), Manifest, {})
        given = given | {"annotations": select_ending(cron_job.annotations) | own}
    metadata = {
        "name": generate_name(state, f"{cron_job.name[:52]}-", "Job", namespace),
        "namespace": namespace,
        **{field: given[field] for field in ("labels", "annotations") if given.get(field)},
        "ownerReferences": [owner_reference("CronJob", cron_job)],
    }
    return {"apiVersion": "batch/v1", "kind": "Job", "metadata": metadata, "spec": template.get("spec") or {}}


def _start_job(state: SimulationState, cron_job: CronJob) -> None:
    if (job := build_job(state, cron_job)) is None:
        return
    try:
        if errors := validate("Job", job):
            raise errors[0]
        check_creation(state, "Job", job)
        add(state, AddObject("Job", assign_identity("Job", job, to_rfc3339(state.now_us))))
        if EXIT_CODE_ANNOTATION in cron_job.annotations:
            patch(state, "CronJob", cron_job, {"status": {"lastScheduleTime": to_rfc3339(state.now_us)}})
    except Invalid as error:
        record_event(state, get_key("CronJob", cron_job), "Warning", "FailedCreate", f"Error creating job: {error}")
