"""A UnitedDeployment's History is the run's lanes and list, limited to that workload."""

import json

import pytest

from scheduler import services
from scheduler.engine.settings import Settings
from scheduler.manifests.scenarios.scenario import read_scenario
from scheduler.models import Cluster
from scheduler.services.edits.reruns import edit_at
from scheduler.services.resources.workloads import workloads_scale
from tests.dashboard.board.frames.fetching import fetch_frame
from tests.dashboard.uniteddeployments.united_page import try_texts
from tests.diagnosis.subset_cases import ADAPTIVE, KEY, NODES, RESERVING, build_united
from tests.engine.workload_world import a_united_deployment
from tests.scheduler.builders import a_cluster, a_deployment, a_pod
from tests.scheduler.playing import finish_run, patch, read_head

pytestmark = [pytest.mark.django_db, pytest.mark.sqlite_only]
OTHER = ("Deployment", "default", "other")


def play(*manifests):
    cluster = a_cluster(nodes=0, pods=0, bound=0, name="demo", settings=Settings(controllers=True))
    services.objects_apply(cluster.pk, NODES)
    services.objects_apply(cluster.pk, manifests)
    finish_run(cluster)
    return cluster


def fetch_history(client, name="ud", **query):
    return fetch_frame(client, "demo", page="timeline", history=f"UnitedDeployment/default/{name}", **query)["history"]


def read_entries(history):
    """Return the entries' words, without the two edits that `play` makes."""
    parts = ((entry["pause"], entry["text"], entry["detail"]) for entry in history["run_list"]["entries"][2:])
    return [" ".join(filter(None, words)).replace("`", "") for words in parts]


def read_notes(history):
    return {lane["name"]: lane["note"] for lane in history["picture"]["lanes"]}


def test_a_lost_subset_is_drawn_as_lost_and_its_evictions_come_five_minutes_later(browser):
    cluster = play(build_united())
    lost = patch(cluster, ("Node", "", "b1"), {"status": {"conditions": [{"type": "Ready", "status": "Unknown"}]}})
    finish_run(cluster)
    history = fetch_history(browser)
    assert read_entries(history)[3:] == ["5m ud ×2 evicted from b1", "ud ×2 found no node"]
    assert read_notes(history) == {"a": "2 placed", "b": "2 Terminating, 2 Unschedulable"}
    evicted = history["run_list"]["entries"][-2]
    earlier = fetch_history(browser, at=evicted["seq"] - 1)
    assert read_notes(earlier) == {"a": "2 placed", "b": "2 on an unready node"}
    assert [entry["is_later"] for entry in earlier["run_list"]["entries"][-3:]] == [False, True, True]
    hidden = fetch_history(browser, at=lost.last_seq, hide=1)
    assert (read_entries(hidden)[3:], hidden["picture"]["has_future"]) == ([], False)


def test_a_scaling_updates_no_pod_and_a_subset_opens_to_its_pods(browser):
    cluster = play(build_united())
    assert read_entries(fetch_history(browser)) == ["ud splits a 2, b 2", "ud ×4 → 3 nodes"]
    workloads_scale(cluster.pk, [KEY], 6)
    finish_run(cluster)
    history = fetch_history(browser, history_open="UnitedDeployment/default/ud/b")
    assert read_entries(history)[2:] == ["Scaled default/ud from 4 to 6", "ud splits a 3, b 3", "ud ×2 → 2 nodes"]
    assert list(read_notes(history).values()) == ["3 placed", "3 placed", "on b1", "on b1", "on b1"]


def test_a_partition_leaves_old_pods_in_its_lane(browser, admin_client):
    cluster = play(build_united(kind="cloneSet"))
    assert try_texts(admin_client, {"image": "app:2", "partition.a": "1"})["ok"]
    finish_run(cluster)
    history = fetch_history(browser)
    assert read_entries(history)[3:] == ["ud updates 2 subsets", "ud rollout 3 new placed, 3 of 4 old deleted"]
    assert read_notes(history) == {"a": "1 old, 1 new", "b": "2 new"}


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("topology", "split", "note", "reasons"),
    [
        (ADAPTIVE, "a 2, b 1", "2 placed",
         ["unschedulable: limited to its 2 ready pods", "keeps its 1 ready pod; the spec alone would give it 0"]),
        (RESERVING, "a 3, b 1", "2 placed, 1 Unschedulable",
         ["unschedulable: 1 pod reserved; keeps its 3", "1 above its share, as a is unschedulable"]),
    ],
)  # fmt: skip
def test_a_full_subset_passes_a_replica_on_and_both_rows_say_why(browser, topology, split, note, reasons):
    play(build_united(3, cpu="2500m", topology=topology))
    history = fetch_history(browser)
    marking = "a unschedulable 1 pod was Pending for more than 30s"
    assert read_entries(history)[-3:] == [f"30s ud splits {split}", marking, "ud → b1"]
    assert [entry["time"] for entry in history["run_list"]["entries"][-4:]] == ["00:00:00", *["00:00:30"] * 3]
    assert read_notes(history) == {"a": note, "b": "1 placed"}
    page = browser.get("/c/demo/uniteddeployments/default/ud/").text
    assert [part.partition("\n")[0] for part in page.split('<p class="ud-why">')[1:]] == reasons


def test_pods_that_follow_a_split_are_listed_after_it_even_without_a_pause(browser):
    soon = {"scheduleStrategy": {"type": "Adaptive", "adaptive": {"rescheduleCriticalSeconds": 10}}}
    play(build_united(3, cpu="2500m", topology=soon))
    entries = read_entries(fetch_history(browser))
    assert (entries[1], entries[-1]) == ("ud ×2 → 2 nodes", "ud → b1")


def test_a_subset_whose_partition_keeps_old_pods_becomes_unschedulable_for_that(browser, admin_client):
    play(build_united(2, kind="cloneSet", topology=RESERVING))
    assert try_texts(admin_client, {"image": "app:2", "partition.a": "2"})["ok"]
    finish_run(Cluster.objects.get())
    titles = [entry["title"] for entry in fetch_history(browser)["run_list"]["entries"]]
    assert [title for title in titles if "unschedulable" in title] == [
        "Subset `a` of `ud` became unschedulable: 2 pods were not updated within 30s."
    ]


def test_one_deleted_pod_does_not_read_as_its_workload(browser):
    cluster = play(build_united())
    workloads_scale(cluster.pk, [KEY], 3)
    finish_run(cluster)
    assert read_entries(fetch_history(browser))[-1].startswith("ud ×1 deleted from ")


def test_other_workloads_and_their_edits_are_left_out_whatever_their_names(browser):
    """The names of the pods of both UnitedDeployments begin with `ud-a-b-`."""
    twins = a_united_deployment(2, ("z", "a-b")), a_united_deployment(3, ("b",), name="ud-a")
    cluster = play(*twins, a_deployment(1, name="other"))
    before = fetch_history(browser)
    assert list(read_notes(before).items()) == [("z", "1 placed"), ("a-b", "1 placed")]
    assert read_notes(fetch_history(browser, "ud-a")) == {"b": "3 placed"}
    workloads_scale(cluster.pk, [OTHER], 5)
    finish_run(cluster)
    services.nodes_cordon(cluster.pk, ["a1"])
    after = fetch_history(browser)
    assert read_entries(after) == [*read_entries(before), "Cordoned a1"]
    assert [flag["label"] for flag in after["picture"]["flags"]][2:] == ["Cordon: a1"]
    assert len(after["picture"]["stops"]) <= len(before["picture"]["stops"]) + 2


def test_a_scenario_and_a_preemptor_appear_where_they_touch_the_workload(browser):
    cluster = play(build_united(cpu="1500m"))
    steps = [
        {"at": "10s", "action": "add", "object": a_deployment(1, name="other")},
        {"at": "20s", "action": "add", "object": a_pod("urgent", cpu="3", priorityClassName="system-cluster-critical")},
    ]
    services.scenario_load(cluster.pk, read_scenario("steps.json", json.dumps(steps)))
    finish_run(cluster)
    entries = read_entries(fetch_history(browser))
    assert [entry for entry in entries if "other" in entry or "urgent" in entry] == ["urgent preempts ud on a1"]


def test_of_repeated_edits_only_its_own_are_listed(browser):
    cluster = play(build_united(), a_deployment(1, name="other"))
    early_seq = read_head(cluster)
    for key in (OTHER, KEY):
        workloads_scale(cluster.pk, [key], 5)
        finish_run(cluster)
    edit_at(cluster.pk, early_seq, read_head(cluster), lambda: services.nodes_cordon(cluster.pk, ["a1"]))
    finish_run(cluster)
    repeated = [entry for entry in read_entries(fetch_history(browser)) if entry.endswith("repeated")]
    assert repeated == ["Scale from 4 to 5: default/ud repeated"]


def test_a_failure_that_repeats_is_one_entry(browser, admin_client):
    cluster = play()
    services.objects_apply(cluster.pk, [build_united()])
    assert try_texts(admin_client, {"fail-create": "a"})["ok"]
    for _ in range(3):
        services.controllers_step(cluster.pk)
    entries = fetch_history(browser)["run_list"]["entries"]
    assert [entry["count"] for entry in entries if entry["tone"] == "trouble"] == [3]


def test_a_frame_has_a_history_only_if_it_names_a_workload(browser):
    play()
    assert "history" not in fetch_frame(browser, "demo", page="timeline")
    assert fetch_history(browser, "absent")["picture"]["lanes"] == []
    assert browser.get("/c/demo/frame.json", {"history": "ud"}).status_code == 404
