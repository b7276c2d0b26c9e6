"""A scenario's step acts on the object as it is when the step plays."""

import io
import json

import msgspec
import pytest
from django.core.management import call_command

from scheduler import services, store
from scheduler.engine.clock import SECOND_US
from scheduler.engine.commands import AdvanceClock, LoadScenario
from scheduler.engine.errors import Invalid
from scheduler.engine.events import ScenarioLoaded
from scheduler.engine.objects import merge_patch
from scheduler.engine.scenario import ScenarioStep
from scheduler.engine.simulation.masking import Masker
from scheduler.manifests.scenarios.scenario import ScenarioError, WrittenStep, read_scenario
from scheduler.manifests.sensitive import mask_values
from scheduler.selectors.step_wording import describe_events
from scheduler.services.edits.undo import undoable
from scheduler.services.resources.objects import manifest_of, objects_change
from scheduler.services.writing.commit import execute, write
from scheduler.services.writing.projection import differences
from scheduler.services.writing.settling import MAX_STEPS
from tests.scheduler.assistant_client import Assistant
from tests.scheduler.builders import START_US, a_cluster, a_pod
from tests.scheduler.playing import play_to_end
from tests.what_if import manifests as build
from tests.what_if.scaled_workloads import united

pytestmark = [pytest.mark.django_db, pytest.mark.sqlite_only]
NODE, WEB, JOB = ("Node", "", "node-0"), ("Deployment", "default", "web"), ("Job", "default", "batch")
TAINT = {"key": "team", "effect": "NoSchedule"}
GOLD = {"labels": {"tier": "gold"}}


def build_step(action, key, at="10s", **fields):
    target = {"kind": key[0], **fields, "metadata": {"name": key[2], **fields.get("metadata", {})}}
    return {"at": at, "action": action, "object": target}


def load(steps, *objects):
    cluster = a_cluster(nodes=2, pods=0, bound=0, more=objects)
    services.scenario_load(cluster.pk, read_scenario("s.yaml", json.dumps(steps)))
    return cluster.pk


def play(cluster_id, seconds=10):
    return services.clock_advance(cluster_id, START_US + seconds * SECOND_US).events


def edit(cluster_id, key, **patch):
    return objects_change(cluster_id, [key], lambda manifest: merge_patch(manifest, patch))


@pytest.mark.sweep
@pytest.mark.parametrize("action", ["cordon", "uncordon", "patch", "drain"])
def test_a_step_keeps_the_edits_made_since_loading(action):
    cluster_id = load([build_step("cordon", NODE, "5s"), build_step(action, NODE, spec={"podCIDR": "10.0.0.0/24"})])
    edit(cluster_id, NODE, metadata=GOLD, spec={"taints": [TAINT]}, status={"nodeInfo": {"osImage": "unread"}})
    play(cluster_id)
    node = manifest_of(cluster_id, NODE)
    assert (node["metadata"]["labels"]["tier"], node["status"]["nodeInfo"]["osImage"]) == ("gold", "unread")
    assert TAINT in node["spec"]["taints"]
    assert node["spec"].get("unschedulable", False) == (action != "uncordon")
    assert ("podCIDR" in node["spec"]) == (action == "patch")
    assert differences(cluster_id) == []


def test_a_patch_keeps_what_happened_earlier_in_the_same_write():
    key, pod = ("Pod", "default", "new"), a_pod("new", hostname="unread")
    cluster_id = load([{"at": "1s", "object": pod}, build_step("patch", key, metadata=GOLD)])
    write(cluster_id, lambda state: play_to_end(state, MAX_STEPS), is_step=True)
    stored = manifest_of(cluster_id, key)
    assert (stored["spec"]["hostname"], stored["metadata"]["labels"]["tier"]) == ("unread", "gold")
    assert (stored["status"]["phase"], stored["status"]["startTime"][:19]) == ("Running", "2026-01-01T00:00:01")
    assert differences(cluster_id) == []


@pytest.mark.parametrize(
    "step",
    [
        build_step("uncordon", NODE),
        build_step("patch", NODE, metadata={"labels": {"absent": None}}),
        build_step("patch", WEB, spec={"replicas": 2}),
    ],
)
def test_a_step_that_changes_nothing_writes_nothing_and_is_undone_alone(step):
    cluster_id = load([step], build.deployment("web", 2))
    (played,) = play(cluster_id)
    assert not played.payload.refused
    edit(cluster_id, NODE, metadata=GOLD)
    assert undoable(cluster_id).to_seq == played.seq


@pytest.mark.parametrize(
    ("step", "message"),
    [
        (build_step("patch", WEB, spec={"replicas": -1}), "spec.replicas"),
        (build_step("patch", ("Pod", "", "bound"), spec={"nodeName": "node-1"}), "the pod is bound to node-0"),
        (
            {"at": "1s", "action": "patch", "object": united(2) | {"spec": {"topology": {"subsets": [{"name": "a"}]}}}},
            "nodeSelectorTerm: Forbidden",
        ),
        (build_step("delete", ("Namespace", "", "default")), "may not be deleted"),
        (build_step("delete", WEB, metadata={"namespace": []}), "namespace: expected a string"),
        (build_step("drain", ("Node", "", "absent")), "cannot drain Node absent: not found"),
        (build_step("drain", WEB), "only a Node can be drained"),
    ],
)
def test_loading_refuses_what_an_edit_would(step, message):
    with pytest.raises(ScenarioError, match=message):
        load([step], build.deployment("web", 2), united(2), a_pod("bound", nodeName="node-0"))


@pytest.mark.parametrize("action", ["update", "patch"])
def test_a_step_is_refused_once_its_field_has_become_immutable(action):
    job = build.workload("Job", "batch", fields={"suspend": True}, restartPolicy="Never")
    moved = merge_patch(job, {"spec": {"template": {"spec": {"nodeSelector": {"disk": "ssd"}}}}})
    cluster_id = load([{"at": "10s", "action": action, "object": moved}], job)
    edit(cluster_id, JOB, spec={"suspend": False})
    assert [event.payload.refused for event in play(cluster_id)] == ["spec.template: field is immutable"]


@pytest.mark.usefixtures("plain_static")
def test_a_patch_that_has_become_invalid_is_reported_and_the_next_step_plays(admin_client):
    larger = united(6)
    key = "UnitedDeployment", "default", larger["metadata"]["name"]
    steps = [build_step("patch", key, spec={"replicas": 3}), build_step("patch", NODE, metadata=GOLD)]
    cluster_id = load(steps, united(2))
    larger["spec"]["topology"]["subsets"][0]["replicas"] = 5
    edit(cluster_id, key, spec=larger["spec"])
    events = play(cluster_id)
    reason = events[0].payload.refused
    assert "spec.topology" in reason
    assert describe_events(events).endswith(f"({reason}). The scenario patches node `node-0`.")
    assert manifest_of(cluster_id, key)["spec"]["replicas"] == 6
    url = f"/c/{store.state_at(cluster_id).name}/scenario/"
    assert "spec.topology" in admin_client.get(url).text
    services.cluster_reset(cluster_id, events[0].seq - 1)
    assert "spec.topology" not in admin_client.get(url).text


def test_an_unknown_action_replaces_nothing():
    stub = {"kind": "Node", "metadata": {"name": "node-0"}}
    with pytest.raises(Invalid):
        WrittenStep("[0]", "reboot", stub).change_manifest({})
    state = store.state_at(a_cluster(pods=0).pk)
    state.emit(ScenarioLoaded("newer", [ScenarioStep(START_US + SECOND_US, "reboot", *NODE, stub)]))
    assert state.handle(AdvanceClock(START_US + SECOND_US))[-1].payload.refused == "the action reboot is unknown"


def test_a_stored_update_of_an_earlier_release_replaces_all_but_the_status():
    cluster_id = a_cluster(pods=0).pk
    step = ScenarioStep(START_US + SECOND_US, "update", *NODE, manifest_of(cluster_id, NODE), keeps_status=True)
    execute(cluster_id, LoadScenario("old", (step,)))
    edit(cluster_id, NODE, metadata=GOLD, status={"allocatable": {"cpu": "3"}})
    play(cluster_id)
    node = manifest_of(cluster_id, NODE)
    assert (node["metadata"]["labels"].get("tier"), node["status"]["allocatable"]["cpu"]) == (None, "3")


@pytest.mark.parametrize(("value", "changes"), [("hunter2", False), ("hunter3", True)])
def test_a_stored_patch_is_masked_and_plays_alike(value, changes):
    def build_spec(password):
        container = {"name": "main", "image": "app:1", "env": [{"name": "KEY", "value": password}]}
        return {"template": {"spec": {"containers": [container]}}}

    web = merge_patch(build.deployment("web", 1), {"spec": build_spec("hunter2")})
    cluster_id = load([build_step("patch", WEB, metadata={"annotations": None}, spec=build_spec(value))], web)
    state = store.state_at(cluster_id)
    (loaded,) = store.events_between(cluster_id, state.seq - 1, state.seq)
    masked = Masker().mask_state(state)
    assert "hunter" not in repr([masked.agenda.steps(), mask_values(msgspec.to_builtins(loaded.payload))])
    for events in (masked.handle(AdvanceClock(START_US + 10 * SECOND_US)), play(cluster_id)):
        assert [event.kind for event in events] == ["ScenarioStepPlayed"] + ["ObjectUpdated"] * changes
    assert value in repr(manifest_of(cluster_id, WEB))


def write_cluster(folder, max_unavailable):
    pods = build.running(build.workload("StatefulSet", "db", 2, terminationGracePeriodSeconds=7), "node-0", "node-0")
    items = [build.node("node-0"), build.node("node-1"), *pods, build.budget("db", maxUnavailable=max_unavailable)]
    path = folder / "cluster.json"
    path.write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": items}))
    return str(path)


@pytest.mark.parametrize(("max_unavailable", "seconds"), [(0, []), (1, [17, 27]), (2, [17, 18])])
def test_simulate_drains_within_budgets_and_grace_periods_and_lists_refusals(tmp_path, max_unavailable, seconds):
    path, output = tmp_path / "steps.json", io.StringIO()
    path.write_text(json.dumps([build_step("drain", NODE), build_step("delete", JOB)]))
    files = "-f", write_cluster(tmp_path, max_unavailable), "--scenario", str(path)
    call_command("simulate", *files, "-o", "json", stdout=output, stderr=io.StringIO())
    answer = json.loads(output.getvalue())
    assert [step["now_ms"] // 1000 for step in answer["steps"]] == seconds
    assert [step["reason"] for step in answer["refused_steps"]] == ["Job default/batch does not exist"]


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("action", "max_unavailable", "text"),
    [("drain", 0, "does not finish"), ("drain", 1, "2 pods"), ("uncordon", 1, "leave every object as it is")],
)
def test_try_changes_has_the_same_actions(tmp_path, action, max_unavailable, text):
    assistant = Assistant("-f", write_cluster(tmp_path, max_unavailable))
    change = {"action": action, "object": build_step(action, NODE)["object"]}
    assert text in assistant.ask("try_changes", changes=[change])["text"]
