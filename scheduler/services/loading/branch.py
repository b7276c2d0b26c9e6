"""Creates branches: new clusters that copy another cluster's history up to an event and then evolve independently."""

import re
from functools import partial
from itertools import chain

import msgspec
from django.db import IntegrityError, connection, transaction

from scheduler import store
from scheduler.engine.errors import Refused
from scheduler.engine.events import CoverageChanged
from scheduler.engine.events import Event as LoggedEvent
from scheduler.engine.notices import Coverage
from scheduler.engine.simulation.codec import codec
from scheduler.engine.simulation.simulation import Simulation
from scheduler.models import Checkpoint, Cluster, Event
from scheduler.models.access import Ancestor
from scheduler.models.transactions import write_atomically
from scheduler.services.accounts.ownership import inherit_owner
from scheduler.services.accounts.restrictions import inherit_restrictions
from scheduler.services.accounts.students import list_private_names, restrict_to_creator
from scheduler.services.clients.scheduler_results import annotate_pods, load_late_results
from scheduler.services.loading.retention import summarize_for_branch
from scheduler.services.resources.clusters import validate_cluster
from scheduler.services.resources.coverage import complete_settings, list_unlogged_omissions
from scheduler.services.writing.commit import record_new_cluster, write
from scheduler.services.writing.edit_marks import copy_marks
from scheduler.services.writing.notifications import publish
from scheduler.services.writing.past import load_settled_state
from scheduler.services.writing.projection import Changes, prepare
from scheduler.services.writing.projection.rebuild import read_changes
from scheduler.services.writing.sql import columns_of

NAME_LENGTH = 63
_NAME_WORDS, _NAME_LETTERS = 4, 30
MAX_BRANCHES = 1000  # of one event


def cluster_branch(
    cluster_id: int, seq: int | None = None, name: str = "", actor: str = "", change: str = ""
) -> Cluster:
    """Create a paused cluster from a copy of this cluster's log up to event `seq` (None for the latest).

    A branch of a mirror gets only the recent history. The default name is like `demo-at-120`, or has the first words
    of the `change` that the branch is for. Raises `Refused`, `Invalid` for a bad name, and `Cluster.DoesNotExist`.
    """
    origin = Cluster.objects.get(pk=cluster_id)
    seq = origin.seq if seq is None else seq
    if not 0 < seq <= origin.seq:
        raise Refused(f"Event {seq} not found in {origin.name}: the latest event is {origin.seq}.")
    branch = validate_cluster(Cluster(name=name or branch_name(origin.name, seq, change)))
    branch.description = f"Branch of {origin.name} at event {seq}" + (f", by {actor}" if actor else "")
    branch.parent, branch.parent_seq = origin, seq
    simulation = load_settled_state(cluster_id, seq)
    seq = simulation.seq
    branch.seq, branch.now_us, branch.start_us = seq, simulation.now_us, simulation.start_us
    branch.cycle, branch.speed, branch.tally = simulation.last_cycle, origin.speed, simulation.tally.dump()
    summary, blob = summarize_for_branch(cluster_id, seq), codec.encode_checkpoint(simulation)
    if summary is None:
        changes = read_changes(cluster_id, simulation)
    else:
        changes = Changes.of(chain(summary.entries, store.events_between(cluster_id, summary.seq, seq)))
    coverage = None
    if list_unlogged_omissions(origin, simulation.settings):
        coverage = complete_settings(origin, simulation.settings).get_coverage()
    late_results = load_late_results(cluster_id, simulation)
    with write_atomically():
        Cluster.objects.lock().only("pk").get(pk=cluster_id)  # not deleted or pruned meanwhile
        store.check_retained(cluster_id, summary.seq if summary else seq)
        _insert(branch)
        record_new_cluster(branch)
        inherit_restrictions(branch, origin)
        inherit_owner(branch, origin)
        restrict_to_creator(branch, actor)
        if summary is not None:
            summary.save(branch.pk)
        _copy_log(cluster_id, branch.pk, summary.seq if summary else 0, seq)
        prepare(branch.pk, simulation, changes, (), everything=True).write()
        store.checkpoint_save(branch.pk, seq, blob)
        if coverage is not None:
            write(branch.pk, partial(_emit_coverage, coverage))
            branch.refresh_from_db()
        copy_marks(origin, branch)
        if late_results:
            write(branch.pk, partial(annotate_pods, late_results), is_step=True)
            branch.refresh_from_db()
    transaction.on_commit(lambda: publish(branch.pk, seq))
    return branch


def _emit_coverage(coverage: Coverage, state: Simulation) -> list[LoggedEvent]:
    """Record which data the branch's source mirror lacked. Mirrors of earlier releases did not log this."""
    state.emit(CoverageChanged(msgspec.to_builtins(coverage)))
    return state.take_emitted()


def branch_name(origin: str, seq: int, change: str = "") -> str:
    """Return an unused branch name such as `demo-at-120` or `demo-at-120-2`, shortening `origin` if necessary."""
    words = "-".join(re.findall("[a-z0-9]+", change.lower())[:_NAME_WORDS])[:_NAME_LETTERS].rstrip("-")
    ending = f"-{words}" if words else f"-at-{seq}"
    stem = f"{origin[: NAME_LENGTH - len(ending) - 5].rstrip('-')}{ending}"
    taken = set(Cluster.objects.filter(name__startswith=stem).values_list("name", flat=True))
    taken.update(
        list_private_names(stem), Ancestor.objects.filter(name__startswith=stem).values_list("name", flat=True)
    )
    names = (stem if number == 1 else f"{stem}-{number}" for number in range(1, MAX_BRANCHES))
    free = next((name for name in names if name not in taken), None)
    if free is None:
        raise Refused(f"{MAX_BRANCHES} branches of {origin} at event {seq} already exist. Specify a name.")
    return free


def _insert(branch: Cluster) -> None:
    try:
        with transaction.atomic():
            branch.description = branch.description[:200]
            branch.insert_row()
    except IntegrityError:
        raise Refused(f'Cluster "{branch.name}" already exists.') from None


def _copy_log(origin: int, branch: int, after: int, seq: int) -> None:
    """Copy the events with after < number ≤ seq to the branch, using INSERT … SELECT because the log may be long.

    The first checkpoint is copied too, as it marks the end of the cluster's creation.
    """
    for table, upper in ((Event, seq), (Checkpoint, _find_first_checkpoint(origin, seq))):
        columns = [column for _, column, _ in columns_of(table)]
        chosen = ", ".join("%s" if column == "cluster_id" else column for column in columns)
        name = table._meta.db_table
        with connection.cursor() as cursor:
            cursor.execute(
                f"INSERT INTO {name} ({', '.join(columns)}) "
                f"SELECT {chosen} FROM {name} WHERE cluster_id = %s AND seq > %s AND seq <= %s ORDER BY seq",
                [branch, origin, after, upper],
            )


def _find_first_checkpoint(origin: int, seq: int) -> int:
    first = Checkpoint.objects.filter(cluster_id=origin, seq__lt=seq).order_by("seq").values_list("seq", flat=True)
    return first.first() or 0
