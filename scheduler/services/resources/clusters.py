"""Creates, deletes and resets clusters."""

from collections.abc import Callable, Collection, Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any, TypedDict, Unpack

from django.core.exceptions import ValidationError
from django.db import IntegrityError, transaction

from scheduler import store
from scheduler.analysis.playing.expansion import list_unapplied
from scheduler.analysis.playing.resumption import find_resumption
from scheduler.engine.commands import Command, InitializeObjects, LoadScenario
from scheduler.engine.controllers.resumption import NOTHING
from scheduler.engine.errors import Invalid, Refused
from scheduler.engine.events import Event as Happened
from scheduler.engine.objects import ObjectKey
from scheduler.engine.objects.kinds import identify_kind
from scheduler.engine.settings import Settings
from scheduler.engine.simulation.codec import codec
from scheduler.engine.simulation.fork import fork
from scheduler.engine.simulation.simulation import Simulation
from scheduler.manifests.importing.admit import Admission
from scheduler.manifests.importing.order import rank_of
from scheduler.manifests.scenarios.scenario import ScenarioFile
from scheduler.manifests.scenarios.scenario_plan import plan_steps
from scheduler.models import Cluster, Event
from scheduler.models.transactions import defer_until_commit, write_atomically
from scheduler.services.accounts.students import restrict_to_creator
from scheduler.services.writing.actors import SCHEDULER_SUFFIX
from scheduler.services.writing.beginning import create_simulation
from scheduler.services.writing.commit import Committed, execute, record_new_cluster, write
from scheduler.services.writing.edit_marks import mark_snapshot
from scheduler.services.writing.notifications import publish
from scheduler.services.writing.past import load_settled_state
from scheduler.services.writing.staging import Staging

Progress = Callable[[str, int, int], None]
"""A progress callback that takes (stage, done, total). It may raise to cancel, in which case nothing is stored."""

REPORT_EVERY = 250
BeforeCommit = Callable[[Cluster, Simulation], None]


class InitialOptions(TypedDict, total=False):
    """The initial options of a new cluster. `start_us` is its virtual start time, or None for the current time."""

    seed: int
    start_us: int | None
    configuration: dict[str, Any] | None
    settings: Settings | None
    own_schedulers: Collection[str]


def cluster_create(
    name: str,
    manifests: Iterable[dict[str, Any]] = (),
    *,
    speed: float = 1.0,
    description: str = "",
    actor: str = "",
    on_invalid: Callable[[int, Invalid], None] | None = None,
    progress: Progress | None = None,
    replace: bool = False,
    prepared: bool = False,
    before_commit: BeforeCommit | None = None,
    is_demo: bool = False,
    is_empty: bool | None = None,
    scenario: ScenarioFile | None = None,
    **beginning: Unpack[InitialOptions],
) -> Cluster:
    """Create a cluster from manifests in one transaction.

    `speed` is that of its first run. Raises `Invalid` for a bad name, configuration or manifest, and `Refused` if the
    name is taken and `replace` is false. With `on_invalid`, an invalid manifest is reported
    by index and skipped instead.

    `prepared` manifests must be a collection sorted as by `sort_manifests`, valid and free of nulls. They are consumed
    one at a time and are not copied. An exception from `before_commit` rolls everything back.

    `scenario` is part of the initial state, so it survives a reset. It can patch only objects that it adds.
    `is_empty` is that of `create_simulation`, and by default whether there are no manifests.
    """
    report_progress = progress or (lambda stage, done, total: None)
    cluster = validate_cluster(Cluster(name=name, description=description, speed=speed, is_demo=is_demo), replace)
    given = manifests if prepared and isinstance(manifests, Collection) else list(manifests)
    is_empty = not given if is_empty is None else is_empty
    staging = Staging(*create_simulation(name, is_empty=is_empty, **beginning), actor)
    _add_all(staging, Admission(staging.simulation, prepared, given), given, on_invalid, report_progress)
    if scenario is not None:
        steps = plan_steps(scenario, staging.simulation, stored=lambda key: None)
        staging.load_scenario(LoadScenario(scenario.name, steps))

    def finish(stored: Cluster, simulation: Simulation) -> None:
        if not prepared:
            _initialize_objects(stored, simulation, list_unapplied(given), actor)
        if simulation.settings.controllers and (resumption := find_resumption(simulation)) != NOTHING:
            _add_to_snapshot(stored, resumption, actor)
        if before_commit is not None:
            before_commit(stored, simulation)

    for cluster_id in _save(cluster, staging, report_progress, replace, finish):
        store.forget(cluster_id)
    return cluster


def _initialize_objects(cluster: Cluster, simulation: Simulation, keys: list[ObjectKey], actor: str) -> None:
    """Do for hand-written objects what a control plane would have done, such as binding claims, as an import does."""
    command = InitializeObjects(tuple(keys))
    if keys and fork(simulation).handle(command):
        _add_to_snapshot(cluster, command, actor)


def _add_to_snapshot(cluster: Cluster, command: Command, actor: str) -> None:
    execute(cluster.pk, command, actor=actor)
    cluster.refresh_from_db()
    mark_snapshot(cluster)


def save_empty_cluster(cluster: Cluster, actor: str) -> None:
    """Store an unsaved cluster with its first event. Raises `Invalid`, and `Refused` if its name is taken."""
    validate_cluster(cluster)
    staging = Staging(*create_simulation(cluster.name), actor)
    _save(cluster, staging, lambda stage, done, total: None, replace=False, before_commit=None)


def cluster_delete(cluster_id: int) -> None:
    """Delete the cluster with its whole log. Raises `Cluster.DoesNotExist`."""
    with write_atomically():
        cluster = Cluster.objects.lock().get(pk=cluster_id)
        seq = cluster.seq
        cluster.delete()
    store.forget(cluster_id)
    transaction.on_commit(lambda: publish(cluster_id, seq))


def cluster_describe(cluster_id: int, description: str) -> None:
    """Set the cluster's description, without logging an event. Raises `Invalid`, `Cluster.DoesNotExist`.

    A demo with another description is no longer one, because readers without a login would see that text.
    """
    row = Cluster.objects.get(pk=cluster_id)
    row.description = description.strip()
    validate_cluster(row, replace=True)
    changed = Cluster.objects.filter(pk=cluster_id).exclude(description=row.description)
    changed.update(description=row.description, is_demo=False)


def cluster_reset(
    cluster_id: int, to_seq: int, actor: str = "", head: int | None = None, *, also: Callable[[], None] | None = None
) -> Committed:
    """Restore the state at event `to_seq` by appending a `Reset` event. The undone events stay in the log.

    Raises `Refused` unless `to_seq` precedes the latest event, or if anyone but a user's own scheduler has written
    since event `head`. `also` is called in the same transaction.
    """

    def decide(simulation: Simulation) -> list[Happened]:
        if head is not None and simulation.seq != head and not _has_only_scheduler_writes(cluster_id, head):
            raise Refused(describe_undo_conflict(cluster_id, head, actor))
        check_reset_target(to_seq, simulation.seq)
        return simulation.reset(load_settled_state(cluster_id, to_seq))

    return write(cluster_id, decide, actor=actor, also=also)


def _has_only_scheduler_writes(cluster_id: int, head: int) -> bool:
    """Pause does not stop a user's own scheduler, so its writes would refuse every Undo."""
    since = Event.objects.filter(cluster_id=cluster_id, seq__gt=head)
    return since.exists() and not since.exclude(actor__endswith=SCHEDULER_SUFFIX).exists()


def check_reset_target(to_seq: int, head: int) -> None:
    """Raise `Refused` unless `to_seq` is an event before `head`, the cluster's latest event."""
    if not 0 < to_seq < head:
        raise Refused(f"Cannot restore event {to_seq}: it must precede the latest event, {head}.")


def describe_undo_conflict(cluster_id: int, head: int, actor: str) -> str:
    """Return the error message for an undo that is rejected because this or another user wrote after event `head`."""
    since = Event.objects.filter(cluster_id=cluster_id, seq__gt=head)
    if actor and not since.exclude(actor=actor).exists():
        return "You changed the cluster after this page was loaded; nothing was undone."
    return "The cluster has been modified; nothing was undone."


def validate_cluster(cluster: Cluster, replace: bool = False) -> Cluster:
    """Validate an unsaved cluster and return it. Raises `Invalid`, or `Refused` if its
    name is taken without `replace`.
    """
    try:
        cluster.full_clean(validate_unique=False)
    except ValidationError as error:
        field, messages = next(iter(error.message_dict.items()))
        raise Invalid(messages[0], field) from None
    if not replace and Cluster.objects.filter(name=cluster.name).exists():
        raise build_name_error(cluster.name)
    return cluster


def build_name_error(name: str) -> Refused:
    return Refused(f'Cluster "{name}" already exists.')


def sort_manifests(manifests: Collection[dict[str, Any]]) -> Iterator[tuple[int, dict[str, Any]]]:
    """Return (index, manifest) pairs in creation order: the objects that pods refer to first, and pods last.

    The sort is stable. A collection that is not a list is assumed to be sorted already.
    """
    if not isinstance(manifests, list):
        return enumerate(manifests)
    return iter(sorted(enumerate(manifests), key=lambda item: rank_of(identify_kind(item[1]))))


def _add_all(
    staging: Staging,
    admission: Admission,
    manifests: Collection[dict[str, Any]],
    on_invalid: Callable[[int, Invalid], None] | None,
    report_progress: Progress,
) -> None:
    """Admit the manifests and add them to the staged cluster, reporting progress.

    Pending pods are added 1 µs apart, because the queue's heap does not keep the order of equal timestamps.
    """
    for done, (index, manifest) in enumerate(sort_manifests(manifests)):
        if done % REPORT_EVERY == 0:
            report_progress("Adding objects", done, len(manifests))
        try:
            kind, admitted = admission.create(manifest)
        except Invalid as error:
            if on_invalid is None:
                raise
            on_invalid(index, error)
            continue
        if kind == "Pod" and not admitted["spec"].get("nodeName"):
            staging.simulation.clock.now_us += 1
        staging.add(kind, admitted)
    report_progress("Adding objects", len(manifests), len(manifests))


def _save(
    cluster: Cluster,
    staging: Staging,
    report_progress: Progress,
    replace: bool,
    before_commit: BeforeCommit | None,
) -> list[int]:
    """Store the staged cluster and its first checkpoint in one transaction. Return the ids
    of the clusters it replaced.
    """
    simulation = staging.simulation
    cluster.seq, cluster.now_us = simulation.seq, simulation.now_us
    cluster.start_us, cluster.tally = simulation.start_us, simulation.tally.dump()
    with ThreadPoolExecutor(1) as aside, write_atomically():
        blob = aside.submit(codec.encode_checkpoint, simulation)
        replaced = _insert(cluster, replace)
        staging.write(cluster.pk, lambda done, total: report_progress("Writing events", done, total))
        report_progress("Writing tables", 0, 1)
        store.checkpoint_save(cluster.pk, simulation.seq, blob.result())
        if before_commit is not None:
            before_commit(cluster, simulation)
        if not replaced:  # a cluster that others use stays open to them
            restrict_to_creator(cluster, staging.actor)
        record_new_cluster(cluster)
    report_progress("Writing tables", 1, 1)
    identity = store.get_identity(cluster.pk)
    defer_until_commit(lambda: store.restore(identity, simulation))
    defer_until_commit(lambda: publish(cluster.pk, simulation.seq))
    return replaced


def _insert(cluster: Cluster, replace: bool) -> list[int]:
    """Insert the cluster's row and return the ids of the clusters it replaced. Raises `Refused`
    if the name is taken.
    """
    replaced = list(Cluster.objects.filter(name=cluster.name).values_list("pk", flat=True)) if replace else []
    if replaced:
        Cluster.objects.filter(pk__in=replaced).delete()
    try:
        with transaction.atomic():
            cluster.insert_row()
    except IntegrityError:
        raise build_name_error(cluster.name) from None
    return replaced
