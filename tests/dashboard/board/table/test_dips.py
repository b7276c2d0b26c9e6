"""A workload's line gives its worst moment, as the forecast's sentence and Compare do."""

import json
import os
import random
from itertools import pairwise

import pytest

from dashboard.board.inspector.node_edits import build_loss
from dashboard.board.inspector.selections import Selected
from scheduler import services, store
from scheduler.analysis.lives.dips import find_dips
from scheduler.analysis.workloads.summaries import SERVING_KINDS, summarize_workloads
from scheduler.engine.objects.kinds import identify
from scheduler.engine.simulation.fork import fork_for_run
from scheduler.manifests.exports.export import cluster_objects
from scheduler.manifests.scenarios.scenario import read_scenario
from scheduler.selectors.edits import load_edits
from scheduler.selectors.lives import reading_lives
from scheduler.services.loading.imports import DEMOS
from scheduler.services.trials.pairs import play_pair
from scheduler.services.trials.tries import try_change
from tests.dashboard.board.edits.forecasting import finish_run, read_played_heading
from tests.dashboard.board.frames.fetching import fetch, fetch_late_frame
from tests.dashboard.board.inspector.builders import send_edit
from tests.dashboard.board.picture.drawing import build_workload
from tests.dashboard.board.table.builders import play_edit, read_status
from tests.dashboard.board.table.reading import index_lines
from tests.sampling import IS_FULL
from tests.scheduler.builders import a_cluster, a_node
from tests.scheduler.playing import make_random_edit, patch
from tests.what_if.asking import ask, find

pytestmark = [pytest.mark.django_db, pytest.mark.sqlite_only, pytest.mark.usefixtures("plain_static")]
SEEDS = range(int(os.environ.get("TEST_DIPS", 6)))
FULL = [(name, seed) for name in ("rollout", "tour", "classic", "autoscaled") for seed in SEEDS]
QUICK = [("rollout", 0), ("tour", 1)]


def count_at_every_event(cluster, since):
    """Return the time, and the ready and desired pods of each workload, at event `since` and after each later one."""
    state, counts = fork_for_run(store.state_at(cluster.pk, since)), []
    for event in (None, *store.events_between(cluster.pk, since, cluster.seq)):
        if event:
            state.apply(event)
        summaries = summarize_workloads(state).items()
        counts.append((state.recorded_us, {key: (one.ready, one.desired) for key, one in summaries}))
    return counts


def find_worst_moment(counts, owner):
    """Return the fewest ready pods below both what is desired and what there was, and their time, if that is over."""
    had, times, is_at_worst = counts[0][1].get(owner, (0, 0))[0], {}, False
    for (at_us, now), (later_us, _) in pairwise([*counts, counts[-1]]):
        ready, desired = now.get(owner, (0, had))
        is_short = ready < min(had, desired)
        if later_us > at_us:
            had = min(max(had, ready), desired)
            times |= {ready: times.get(ready, 0) + later_us - at_us} if is_short else {}
        is_at_worst = is_short and ready <= min(times, default=ready)
    return min(times.items()) if times and not is_at_worst else None


def make_disruptive_edit(cluster, rng):
    state = store.state_at(cluster.pk)
    keys = [identify(kind, one) for kind in ("Deployment", "StatefulSet") for one in state.objects(kind)]
    if (choice := rng.random()) < 0.25 and keys:
        key = rng.choice(keys)
        fields = {"template": {"metadata": {"annotations": {"restarted": str(state.seq)}}}}
        if key[0] == "Deployment" and rng.random() < 0.5:
            fields["strategy"] = {"type": "Recreate", "rollingUpdate": None}
        patch(cluster, key, {"spec": fields})
    elif choice < 0.4 and (down := sorted(state.node_timers.down_seqs)):
        patch(cluster, ("Node", "", down[0]), {"status": {"conditions": [{"type": "Ready", "status": "True"}]}})
    else:
        make_random_edit(cluster, rng)


@pytest.mark.slow
@pytest.mark.sweep
@pytest.mark.parametrize(("name", "seed"), FULL if IS_FULL else QUICK)
def test_the_fewest_ready_pods_and_their_time_are_those_of_a_count_at_every_event(name, seed):
    cluster, rng, found = DEMOS[name](), random.Random(f"dips {name} {seed}"), 0
    for _ in range(5):
        finish_run(cluster)
        since = cluster.seq
        for _ in range(rng.randrange(1, 4)):
            make_disruptive_edit(cluster, rng)
            for _ in range(rng.choice([0, 0, 3])):
                services.take_step(cluster.pk)
        cluster.refresh_from_db()
        if not (edits := load_edits(cluster.pk, cluster.seq).selected_rows) or edits[0].first_seq <= since:
            continue
        foreseen = play_pair(cluster, load_edits(cluster.pk, cluster.seq).selected.comparison).edited.dips
        finish_run(cluster)
        since = edits[0].first_seq - 1
        old, new = (summarize_workloads(store.state_at(cluster.pk, seq)) for seq in (since, cluster.seq))
        with reading_lives(cluster, cluster.seq) as lives:
            assert find_dips(lives.readiness, old, new, since, cluster.seq) == foreseen
        counts = count_at_every_event(cluster, since)
        for owner in (owner for owner in new if owner[0] in (*SERVING_KINDS, "ReplicaSet")):
            dip = foreseen.get(owner)
            assert (dip and (dip.fewest, dip.duration_us)) == find_worst_moment(counts, owner)
            found += bool(dip)
    assert found or IS_FULL


def lose(cluster, selection, user):
    try_change(cluster, build_loss(store.state_at(cluster.pk), selection), user)


def read_dips(frame):
    return {name: line["dip"]["text"] for name, line in index_lines(frame).items() if "dip" in line}


@pytest.mark.slow
def test_a_lost_zone_tells_its_worst_moment_before_and_after_the_run(admin_client, admin_user):
    finish_run(cluster := DEMOS["rollout"]())
    lose(cluster, Selected("zone", "eu-west-1b"), admin_user)
    forecast = fetch_late_frame(admin_client, "rollout")
    sentence, note = read_status(forecast)
    assert sentence == "Lost zone eu-west-1b. shop/storefront would have only 5 of 8 replicas ready for 5m31s."
    assert note.startswith("3 pods of shop/storefront would move to 2 nodes.")
    assert admin_client.get("/c/rollout/edits/compare/").context["answer"].outcomes.table.rows == [
        ["shop/storefront", "only 5 of 8 ready for 5m31s, then 8 of 8", "8 of 8 ready"]
    ]
    finish_run(cluster)
    result = fetch_late_frame(admin_client, "rollout")
    assert read_status(result)[0].endswith(" shop/storefront had only 5 of 8 replicas ready for 5m31s.")
    assert read_dips(result) == {"storefront": "only 5 of 8 for 5m31s"}
    assert 'data-tone="ok" data-answer>ok<' in forecast["status"]
    assert "edit-harm" not in result["edits"]
    seq = index_lines(result)["storefront"]["dip"]["seq"]
    assert index_lines(fetch(admin_client, name="rollout", at=seq))["storefront"]["after"] == "5/8"


def test_a_brief_dip_does_not_hide_a_long_shortage(admin_client, admin_user):
    finish_run(cluster := DEMOS["rollout"]())
    lose(cluster, Selected("node", "b-2"), admin_user)
    pod = next(pod for pod in store.state_at(cluster.pk).pods.values() if pod.node_name == "c-1")
    services.objects_delete(cluster.pk, [identify("Pod", pod)])
    fetch_late_frame(admin_client, "rollout")
    finish_run(cluster)
    result = fetch_late_frame(admin_client, "rollout")
    assert read_dips(result) == {"storefront": "only 6 of 8 for 1s, short for 5m31s"}
    note = read_status(result)[1]
    assert note.endswith("In this run, shop/storefront was short for 5m31s, with only 6 of 8 replicas ready for 1s.")


@pytest.mark.slow
def test_no_later_edit_hides_a_worst_moment(admin_client, admin_user):
    finish_run(cluster := DEMOS["rollout"]())
    lose(cluster, Selected("zone", "eu-west-1a"), admin_user)
    finish_run(cluster)
    outage_seq = cluster.seq
    assert " ".join(read_status(fetch_late_frame(admin_client, "rollout"))).count("5m31s") == 1
    send_edit(admin_client, "bring-back", "zone:eu-west-1a", "rollout")
    fetch_late_frame(admin_client, "rollout")
    services.take_step(cluster.pk)
    stepped = fetch(admin_client, name="rollout")
    finish_run(cluster)
    result, past = fetch_late_frame(admin_client, "rollout"), fetch(admin_client, name="rollout", at=outage_seq)
    assert list(map(read_dips, (stepped, result, past))) == [{"storefront": "only 4 of 8 for 5m31s"}] * 3
    sentence, note = read_status(result)
    assert sentence.partition(". ")[2] == read_played_heading(cluster)
    assert ("5m31s" in sentence, note) == (
        False,
        "In this run, shop/storefront had only 4 of 8 replicas ready for 5m31s.",
    )


def test_a_loss_that_ends_before_the_clock_moves_is_no_dip(admin_client):
    cluster = create_cluster(build_workload("web", 3))
    for status in ("Unknown", "True"):
        patch(cluster, ("Node", "", "node-0"), {"status": {"conditions": [{"type": "Ready", "status": status}]}})
    assert read_dips(fetch_late_frame(admin_client, "demo")) == {}


def test_a_result_names_the_workloads_that_stay_down(admin_client):
    pinned = (build_workload(name, 1, nodeSelector={"kubernetes.io/hostname": "node-0"}) for name in ("a", "b"))
    cluster = create_cluster(*pinned)
    services.objects_delete(cluster.pk, [("Node", "", "node-0")])
    finish_run(cluster)
    assert read_status(fetch_late_frame(admin_client, "demo"))[1].startswith(
        "default/a and default/b have no ready pod."
    )


@pytest.mark.slow
def test_a_rollback_counts_every_deleted_pod(admin_client):
    cluster = create_cluster(build_workload("web", 8, "100m"))
    marked = {"name": "default", "annotations": {"podium.dev/failing-images": "app:missing"}}
    services.objects_apply(cluster.pk, [{"apiVersion": "v1", "kind": "Namespace", "metadata": marked}])
    failing = build_workload("web", 8, "100m")
    failing["spec"]["template"]["spec"]["containers"][0]["image"] = "app:missing"
    services.objects_replace(cluster.pk, [failing])
    finish_run(cluster)
    for frame in play_edit(admin_client, cluster, build_workload("web", 8, "100m")):
        assert " 4 pods of default/web w" in read_status(frame)[0]


def create_cluster(*objects, **options):
    finish_run(cluster := a_cluster(3, 0, 0, "demo", more=objects, **options))
    return cluster


@pytest.mark.sweep
@pytest.mark.parametrize("replicas", [1, 6])
def test_a_workload_that_starts_grows_or_shrinks_is_not_short(admin_client, replicas):
    cluster = create_cluster(build_workload("web", 3))
    frames = play_edit(admin_client, cluster, build_workload("web", replicas), build_workload("new", 2))
    assert list(map(read_dips, frames)) == [{}, {}]


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("kind", "strategy", "text", "sentence"),
    [
        ("Deployment", {"type": "Recreate"}, "none ready for 31s", "web had no ready pod for 31s."),
        ("Deployment", {"rollingUpdate": {"maxUnavailable": 1}}, "only 2 of 3 for 2s", "were replaced."),
        ("StatefulSet", None, "only 2 of 3 for 93s", "web had only 2 of 3 replicas ready for 93s."),
        ("DaemonSet", None, "only 2 of 3 for 93s", "web had only 2 of 3 replicas ready for 93s."),
    ],
)
def test_a_rollout_has_the_fewest_ready_pods_of_its_what_if(admin_client, kind, strategy, text, sentence):
    old, new = build_workload("web", 3, kind=kind), build_workload("web", 3, "600m", kind=kind)
    new["spec"] |= {"strategy": strategy} if strategy else {}
    cluster = create_cluster(old)
    what_if = ask(list(cluster_objects(cluster)), "apply", [new])
    forecast, result = play_edit(admin_client, cluster, new)
    assert read_dips(result) == {"web": text}
    assert text.replace("none", "only 0").startswith(f"only {find(what_if, 'web').fewest_ready} ")
    assert read_status(result)[0].endswith(sentence)
    assert " ".join(read_status(forecast)).count(text[text.index(" for ") :]) == 1


def test_a_daemon_set_is_not_short_of_the_pod_of_a_node_that_goes(admin_client):
    cluster = create_cluster(build_workload("agent", 0, kind="DaemonSet"))
    services.objects_delete(cluster.pk, [("Node", "", "node-0")])
    frames = play_edit(admin_client, cluster, a_node("other"))
    assert list(map(read_dips, frames)) == [{}, {}]


def test_a_scenario_has_its_worst_moment_and_is_not_short_while_it_wants_fewer_pods(admin_client):
    web = build_workload("web", 3)
    web["spec"]["strategy"] = {"type": "Recreate"}
    changes = [{"replicas": 0}, {"replicas": 3}, {"template": {"metadata": {"labels": {"version": "2"}}}}]
    steps = [{"at": "1s", "object": web}]
    steps += [{"at": f"{at}m", "action": "patch", "object": web | {"spec": spec}} for at, spec in enumerate(changes, 1)]
    scenario = {"apiVersion": "podium.dev/v1", "kind": "Scenario", "metadata": {"name": "day"}, "steps": steps}
    create_cluster(scenario=read_scenario("day.json", json.dumps(scenario)))
    frame = fetch_late_frame(admin_client, "demo")
    assert read_dips(frame) == {"web": "none ready for 31s"}
    assert read_status(frame)[0] == "The run has ended. default/web had 0 of 3 replicas ready for 31s."
