"""A status that omits or lags in its number of updated pods is no unfinished rollout."""

import pytest

from scheduler import store
from scheduler.analysis.workloads.old_pods import count_old_pods
from scheduler.engine.objects import merge_patch
from scheduler.engine.simulation.batch import load_simulation
from scheduler.fixes.search import Search
from scheduler.services.trials.fixes import build_fix_change, find_pod_remedy
from scheduler.services.trials.tries import try_change
from tests.dashboard.board.edits.editing import import_objects
from tests.dashboard.board.edits.forecasting import forecast_last
from tests.what_if.manifests import node, workload
from tests.what_if.rivals import build_rivals, start

POD = "default/graph-0"
OBSERVED = {"observedGeneration": 1}


@pytest.mark.django_db
@pytest.mark.sqlite_only
@pytest.mark.parametrize("kind", ["StatefulSet", pytest.param("Deployment", marks=pytest.mark.slow)])
def test_a_fix_that_places_the_pending_pod_is_ok(tmp_path, admin_user, kind):
    cluster = import_objects(tmp_path, build_rivals(kind))
    state = store.state_at(cluster.pk)
    fix = next(fixes[0] for fixes in Search(state, POD).candidates if fixes[0].title.startswith("Add"))
    try_change(cluster, build_fix_change(cluster, state.seq, find_pod_remedy(state, POD, fix.id)), admin_user)
    assert forecast_last(cluster).outcome.verdict == "ok"


@pytest.mark.parametrize(
    ("kind", "status", "old"),
    [
        ("StatefulSet", {}, 0),
        ("StatefulSet", OBSERVED, 0),
        ("StatefulSet", OBSERVED | {"updatedReplicas": 0}, 0),
        ("StatefulSet", {"updateRevision": "db-new"}, 1),
        ("StatefulSet", OBSERVED | {"updateRevision": "db-new"}, 1),
        ("StatefulSet", {"updateRevision": None}, 0),
        ("Deployment", {}, 0),
        ("Deployment", OBSERVED, 0),
        ("DaemonSet", {"currentNumberScheduled": 1}, 0),
        ("DaemonSet", OBSERVED | {"currentNumberScheduled": 1}, 1),
    ],
)
def test_pods_tell_what_the_status_omits(kind, status, old):
    owner, *rest = start(workload(kind, "db", None if kind == "DaemonSet" else 1), "a")
    state, key = (
        load_simulation([node("a"), merge_patch(owner, {"status": status}), *rest], None),
        (kind, "default", "db"),
    )
    assert count_old_pods(state, key, state.cluster.get(*key)) == old
