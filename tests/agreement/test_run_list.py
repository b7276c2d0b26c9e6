"""Over random edits and runs, the run's list agrees with the log, and a resting board with the filters."""

from collections import Counter

import pytest
from msgspec import structs

from scheduler import services, store
from scheduler.analysis.lives.run_list import RunList
from scheduler.engine import events
from scheduler.engine.clock import SECOND_US
from scheduler.engine.commands import DeleteObject
from scheduler.engine.simulation.fork import fork
from scheduler.selectors.history import find_run
from scheduler.selectors.lives import group_entries, reading_run_list
from scheduler.services.loading.imports import DEMOS
from scheduler.services.writing.edit_marks import load_edit_marks
from tests.agreement.change_cases import generate_case, generate_ruled_case
from tests.agreement.change_results import EditSequence
from tests.dashboard.board.edits.forecasting import finish_run
from tests.dashboard.board.frames.fetching import fetch_frame
from tests.sampling import IS_FULL
from tests.scheduler.random_life import Life

pytestmark = [pytest.mark.django_db, pytest.mark.sqlite_only, pytest.mark.slow, pytest.mark.usefixtures("plain_static")]
SEEDS = range(60 if IS_FULL else 3)
COUNTED = {
    "bound": ("placed", "placed_later", "placed_daemon"),
    "failed": ("unschedulable", "unscheduled", "unsupported", "preempts"),
    "woken": ("woken",),
    "evicted": ("evicted",),
    "added nodes": ("node_added",),
    "steps": ("scenario", "carried_edit"),
}


def count_log(cluster, run):
    counts, edits = Counter(), load_edit_marks(cluster.pk)
    scenario_nodes, deleted_nodes = set(), set()
    for event in store.events_in(cluster.pk, store.clip_ranges(run.ranges, run.start_seq)):
        match change := event.payload:
            case events.CycleFinished():
                counts["bound" if change.decision["outcome"] == "bound" else "failed"] += 1
            case events.PodMoved(source="unschedulable", target="active" | "backoff" | "error_backoff"):
                counts["woken"] += 1
            case events.ScenarioStepPlayed():
                counts["steps"] += 1
                scenario_nodes.add(change.name)
            case events.ObjectAdded(object_kind="Node") if change.manifest["metadata"]["name"] not in scenario_nodes:
                counts["added nodes"] += not any(edit.first_seq <= event.seq <= edit.last_seq for edit in edits)
            case events.ObjectDeleted(object_kind="Node"):
                deleted_nodes |= {(change.name, event.at_us + delay_us) for delay_us in (0, 50 * SECOND_US)}
            case events.ObjectDeleted(object_kind="Pod", cause="evicted", has_stopped=False):
                counts["evicted"] += (change.by.rpartition("/")[2], event.at_us) not in deleted_nodes
            case events.ObjectPatched(object_kind="Pod"):
                counts["evicted"] += (events.read_termination(change.patch) or [""])[0] == "evicted"
    return +counts


def describe_entries(run_list):
    return [
        ([tally.recent[-1].kind for tally in entry.tallies], entry.seqs, entry.pause_us) for entry in run_list.entries
    ]


def check_list(cluster):
    cluster.refresh_from_db()
    run = find_run(cluster, cluster.seq)
    with reading_run_list(cluster, run) as grown:
        entries = describe_entries(grown)
    with store.reading(cluster.pk, run.start_seq) as state:
        fresh = RunList(state)
    fresh.extend(store.events_in(cluster.pk, store.clip_ranges(run.ranges, run.start_seq)))
    group_entries(cluster, fresh)
    assert entries == describe_entries(fresh)
    listed = [kind for kinds, _, _ in entries for kind in kinds]
    counts = {name: sum(map(listed.count, kinds)) for name, kinds in COUNTED.items()}
    assert +Counter(counts) == count_log(cluster, run)


def check_verdicts(client, cluster):
    """A placed pod is judged without itself, and the last step's cycle at its Pop: a node can change during it."""
    frame = fetch_frame(client, cluster.name)
    view = frame["preview"] or (frame["cycle"] and frame["cycle"]["node_rows"])
    if not view or not frame["cluster"]["is_at_rest"] or view["attempt"]["passed"] is None:
        return
    is_last_step = not (frame["preview"] or frame["stage"]["is_earlier"])
    state = fork(store.state_at(cluster.pk, frame["cycle"]["popped_seq"] - 1 if is_last_step else None))
    pod = state.pod(view["attempt"]["pod"]["key"])
    if pod.node_name:
        state.handle(DeleteObject("Pod", pod.namespace, pod.name, grace_seconds=0))
        pod = structs.replace(pod, spec=structs.replace(pod.spec, node_name=None))
    cycle = state.new_cycle(pod, all_nodes=True).run_filters()
    passing = {cycle.snapshot.names[row] for row in cycle.feasible}
    shown = {row["name"]: row["verdict"]["state"] for row in view["nodes"]}
    assert shown.keys() == {row["name"] for row in frame["stage"].get("nodes", view["nodes"])}
    judged = {name: verdict == "passed" for name, verdict in shown.items() if verdict != "unexamined"}
    assert judged == {name: name in passing for name in judged}


@pytest.mark.parametrize("seed", SEEDS)
def test_generated_edits_and_their_runs(seed, tmp_path, admin_client):
    case = (generate_case, generate_ruled_case)[seed % 2](2000 + seed)
    sequence = EditSequence(case, seed, tmp_path, admin_client, is_large=False)
    for _ in sequence.make_edits(3):
        check_list(sequence.cluster)
        check_verdicts(admin_client, sequence.cluster)
    finish_run(sequence.cluster)
    check_list(sequence.cluster)
    check_verdicts(admin_client, sequence.cluster)


@pytest.mark.parametrize("seed", SEEDS)
def test_a_random_life_with_scenarios_and_resets(seed, admin_client):
    cluster = DEMOS["tour"]()
    life = Life(cluster.pk, seed)
    for _ in range(5):
        life.live(5)
        for _ in range(3):
            services.take_step(cluster.pk)
        check_list(cluster)
        check_verdicts(admin_client, cluster)
    finish_run(cluster)
    check_list(cluster)
    check_verdicts(admin_client, cluster)
