"""What a switch does to the edits that follow it."""

from functools import partial

import msgspec
import pytest

from dashboard.board.inspector.node_edits import build_loss
from dashboard.board.inspector.selections import Selected
from scheduler import services, store
from scheduler.engine.commands import AdvanceClock, CreateObject
from scheduler.engine.config import DEFAULT_DOCUMENT
from scheduler.engine.errors import Refused
from scheduler.engine.events import ObjectDeleted
from scheduler.engine.objects import merge_patch
from scheduler.engine.settings import Settings
from scheduler.fixes.search import Search
from scheduler.manifests.scenarios.scenario import read_scenario
from scheduler.models import Cluster
from scheduler.selectors.history import Position
from scheduler.selectors.steps import describe_steps, load_refused_steps
from scheduler.services.clients import api_requests
from scheduler.services.edits.reruns import edit_at
from scheduler.services.resources.objects import manifest_of
from scheduler.services.resources.workloads import workloads_scale
from scheduler.services.trials.fixes import build_fix_change, find_pod_remedy
from scheduler.services.trials.tries import Moment, try_change
from tests.scheduler.playing import create_cluster, finish_run, patch, read_head, read_run
from tests.scheduler.random_runs import ROOT
from tests.what_if.manifests import ZONE, budget, deployment, node, pod, running

pytestmark = [pytest.mark.django_db, pytest.mark.above_the_store]
WEB, N1 = ("Deployment", "default", "web"), ("Node", "", "n1")


def create(*manifests, name="shop"):
    return services.cluster_create(name, manifests, settings=Settings().switch_keyed_draws(on=True))


@pytest.fixture
def cluster():
    return create(node("n1"), node("n2"), *running(deployment("web", 3, "100m"), "n1", "n1", "n2"))


def switch(cluster, number, *, on):
    """Switch the edit, and return the states of all in the order in which they play."""
    services.edit_switch(cluster.pk, number, on=on)
    return [edit.state for edit in services.edits_list(cluster.pk)]


def list_pods(cluster, node_name):
    return sorted(one.name for one in store.state_at(cluster.pk).pods.values() if one.node_name == node_name)


def read_replicas(cluster):
    return manifest_of(cluster.pk, WEB)["spec"]["replicas"]


def test_of_two_edits_of_one_field_the_later_wins(cluster):
    for replicas in (5, 8):
        workloads_scale(cluster.pk, [WEB], replicas)
        finish_run(cluster)
    assert switch(cluster, 1, on=False) == ["off", "applied"]
    assert read_replicas(cluster) == 8


def test_an_edit_in_the_past_makes_an_older_one_skip_until_it_is_off(cluster):
    services.clock_advance(cluster.pk, cluster.now_us + 1_000_000)
    workloads_scale(cluster.pk, [WEB], 5)
    edit_at(cluster.pk, cluster.seq, read_head(cluster), partial(workloads_scale, cluster.pk, [WEB], 8))
    finish_run(cluster)
    assert [(edit.number, edit.state) for edit in services.edits_list(cluster.pk)] == [(2, "applied"), (1, "skipped")]
    assert read_replicas(cluster) == 8
    assert switch(cluster, 2, on=False) == ["off", "applied"]
    assert read_replicas(cluster) == 5


def test_an_older_edit_of_the_settings_keeps_its_other_fields(cluster):
    services.clock_advance(cluster.pk, cluster.now_us + 1_000_000)
    services.profile_change(cluster.pk, DEFAULT_DOCUMENT | {"podInitialBackoffSeconds": 2, "podMaxBackoffSeconds": 20})
    newer = partial(services.profile_change, cluster.pk, DEFAULT_DOCUMENT | {"podInitialBackoffSeconds": 4})
    edit_at(cluster.pk, cluster.seq, read_head(cluster), newer)
    finish_run(cluster)
    profiles = store.state_at(cluster.pk).profiles
    assert (profiles.initial_backoff_seconds, profiles.max_backoff_seconds) == (4, 20)


def test_the_loss_of_a_zone_does_not_repeat_that_of_another():
    cluster = create_cluster("autoscaled")
    zones = sorted({one.labels[ZONE] for one in store.state_at(cluster.pk).objects("Node")})[:2]
    for zone in zones:
        try_change(cluster, build_loss(store.state_at(cluster.pk), Selected("zone", zone)), ROOT)
    assert switch(cluster, 1, on=False) == ["off", "applied"]
    assert store.state_at(cluster.pk).settings.get_autoscaling().unavailable == ((ZONE, zones[1]),)


def test_an_edit_is_skipped_without_its_object_and_returns_with_it(cluster):
    services.objects_apply(cluster.pk, [node("n3")])
    services.nodes_cordon(cluster.pk, ["n3"])
    assert switch(cluster, 1, on=False) == ["off", "skipped"]
    assert services.edits_list(cluster.pk)[1].reason == "Node n3 does not exist"
    services.objects_apply(cluster.pk, [node("n4")])  # so that the run is computed, and not restored
    assert switch(cluster, 1, on=True) == ["applied"] * 3


def test_an_edit_is_skipped_without_the_item_that_it_changes(cluster):
    for value in ("a", "b"):
        patch(cluster, N1, {"spec": {"taints": [{"key": "team", "value": value, "effect": "NoSchedule"}]}})
    assert switch(cluster, 1, on=False) == ["off", "skipped"]
    assert services.edits_list(cluster.pk)[1].reason == "spec.taints[team:NoSchedule] of Node n1 does not exist"


def test_a_switch_takes_no_step_between_edits_that_had_none(cluster):
    for name in "abc":
        api_requests.create_object(api_requests.Requester(cluster.pk, "kay"), pod(name))
    now_us = store.state_at(cluster.pk).now_us
    assert switch(cluster, 1, on=False) == ["off", "applied", "applied"]
    state = store.state_at(cluster.pk)
    assert (state.now_us, state.last_cycle, len(state.queue)) == (now_us, 0, 2)


def test_a_drain_evicts_whatever_is_then_on_the_node_and_kubectl_only_the_pods_that_it_named(cluster):
    services.objects_delete(cluster.pk, [("Pod", "default", "web-0")], grace_period_seconds=0)
    other = services.cluster_branch(cluster.pk)
    services.nodes_drain(cluster.pk, ["n1"])
    requester = api_requests.Requester(other.pk, "kay", "one-command")
    api_requests.update_object(requester, N1, lambda _, old: merge_patch(old, {"spec": {"unschedulable": True}}))
    api_requests.evict_pod(requester, ("Pod", "default", "web-1"))
    for drained in (cluster, other):
        assert switch(drained, 1, on=False) == ["off", "applied"]
        finish_run(drained)
    assert (list_pods(cluster, "n1"), list_pods(other, "n1")) == ([], ["web-0"])


def test_a_repeated_eviction_respects_the_budget(cluster):
    services.objects_apply(cluster.pk, [budget("web", minAvailable=3)])
    workloads_scale(cluster.pk, [WEB], 4)
    finish_run(cluster)
    api_requests.evict_pod(api_requests.Requester(cluster.pk, "kay", "one-command"), ("Pod", "default", "web-0"))
    assert switch(cluster, 2, on=False) == ["applied", "off", "skipped"]
    assert services.edits_list(cluster.pk)[2].reason == "PodDisruptionBudget web allows no disruptions"


def test_a_switch_plays_an_edit_that_was_made_within_the_last_cycle(cluster):
    services.objects_apply(cluster.pk, [pod("waiting")])
    services.nodes_cordon(cluster.pk, ["n1"])
    services.take_step(cluster.pk, by_phase=True)
    services.nodes_cordon(cluster.pk, ["n2"])
    assert switch(cluster, 2, on=False) == ["applied", "off", "applied"]


def test_the_requests_of_a_command_have_one_switch_and_are_skipped_singly(cluster):
    services.objects_apply(cluster.pk, [pod("first")])
    requester = api_requests.Requester(cluster.pk, "kay", "one-command")
    api_requests.delete_object(requester, ("Pod", "default", "first"))
    api_requests.create_object(requester, pod("second", "missing"))
    assert switch(cluster, 1, on=False) == ["off", "applied"]
    assert "default/first" in services.edits_list(cluster.pk)[1].reason
    assert manifest_of(cluster.pk, ("Pod", "default", "second"))["status"]["phase"] == "Pending"
    assert switch(cluster, 2, on=False) == ["off", "off"]
    assert list_pods(cluster, "missing") == []


@pytest.mark.sweep
@pytest.mark.parametrize("is_past", [False, True])
def test_a_fix_that_waits_is_one_edit_that_can_be_repeated(is_past):
    cluster = create(node("n1"), node("n2"), *running(deployment("web", 2, "1500m"), "n1", "n2"), pod("big", cpu="3"))
    patch(cluster, N1, {"metadata": {"labels": {"rack": "1"}}})
    cluster.refresh_from_db()
    seq, state = cluster.seq, store.state_at(cluster.pk)
    fix = next(fixes[0] for fixes in Search(state, "default/big").candidates if fixes[0].title.startswith("Move"))
    change = build_fix_change(cluster, seq, find_pod_remedy(state, "default/big", fix.id))
    if is_past:
        finish_run(cluster)
    old_run = read_run(cluster)
    try_change(cluster, change, ROOT, Moment(seq, read_head(cluster)) if is_past else None)
    _, tried = services.edits_list(cluster.pk)
    assert (tried.title, len(tried.parts), tried.can_switch) == (change.purpose.title, 2, True)
    services.undo(cluster.pk)
    assert read_run(cluster) == old_run
    services.redo(cluster.pk)
    finish_run(cluster)
    cycles = read_run(cluster)[0]
    assert cycles[-1][1:3] == ("default/big", "bound")
    assert switch(cluster, 1, on=False) == ["off", "applied"]
    assert read_run(cluster)[0] == cycles


def test_steps_among_a_programs_commands_divide_its_edit(cluster):
    later_us = cluster.now_us + 5_000_000
    services.execute(
        cluster.pk, CreateObject("Node", node("a")), AdvanceClock(later_us), CreateObject("Node", node("b"))
    )
    (edit,) = services.edits_list(cluster.pk)
    assert [store.read_time(cluster.pk, part.first_seq) for part in edit.parts] == [cluster.now_us, later_us]
    assert switch(cluster, 1, on=False) == ["off"]
    assert [one.name for one in store.state_at(cluster.pk).objects("Node")] == ["n1", "n2"]


def test_an_edit_without_commands_blocks_its_switch_and_the_earlier_ones(cluster):
    def emit_deletion(state):
        state.emit(ObjectDeleted("Pod", "default", "web-2"))
        return state.take_emitted()

    services.nodes_cordon(cluster.pk, ["n1"])
    services.write(cluster.pk, emit_deletion)
    services.nodes_cordon(cluster.pk, ["n2"])
    assert [edit.can_switch for edit in services.edits_list(cluster.pk)] == [False, False, True]
    with pytest.raises(Refused, match="cannot be switched"):
        services.edit_switch(cluster.pk, 1, on=False)


def test_the_run_starts_the_controllers_even_if_the_edit_that_needed_them_is_off(cluster):
    other = services.cluster_branch(cluster.pk)
    workloads_scale(cluster.pk, [WEB], 4)
    finish_run(cluster)
    services.clock_advance(other.pk, Cluster.objects.get(pk=cluster.pk).now_us)
    for one in (cluster, other):
        services.nodes_drain(one.pk, ["n1"])
        finish_run(one)
    switch(cluster, 1, on=False)
    assert read_run(cluster)[0] == read_run(other)[0] != []


def test_cancelling_a_scenario_keeps_the_planned_edits(cluster):
    services.clock_advance(cluster.pk, cluster.now_us + 1_000_000)
    services.nodes_cordon(cluster.pk, ["n2"])
    scenario = read_scenario("late", msgspec.json.encode([{"at": "9s", "object": node("late")}]))
    edit_at(cluster.pk, cluster.seq, read_head(cluster), partial(services.scenario_load, cluster.pk, scenario))
    services.scenario_cancel(cluster.pk)
    edits = services.edits_list(cluster.pk)
    assert [(edit.number, edit.state) for edit in edits] == [(2, "applied"), (3, "applied"), (1, "planned")]


def test_an_edit_that_is_off_is_said_to_be_off_and_not_refused(cluster):
    services.clock_advance(cluster.pk, cluster.now_us + 1_000_000)
    services.nodes_cordon(cluster.pk, ["n1"])
    switch(cluster, 1, on=False)
    edit_at(cluster.pk, cluster.seq, read_head(cluster), partial(services.nodes_cordon, cluster.pk, ["n2"]))
    seq = services.take_step(cluster.pk)
    assert describe_steps(Cluster.objects.get(pk=cluster.pk), Position(seq)).last == "The edit “Cordon: n1” is off."
    assert load_refused_steps(cluster, 0) == []


def lose_zone(cluster, zone):
    try_change(cluster, build_loss(store.state_at(cluster.pk), Selected("zone", zone)), ROOT)
    finish_run(cluster)


def test_a_later_deletion_hides_no_outage():
    cluster = create(node("n1", "a"), node("n2", "b"), *running(deployment("web", 1, "100m"), "n1"))
    lose_zone(cluster, "a")
    [before] = services.edit_result(cluster.pk, 1).outcomes
    services.objects_delete(cluster.pk, [WEB])
    finish_run(cluster)
    result = services.edit_result(cluster.pk, 1)
    sides = [(one.with_edit.fewest, one.with_edit.seconds, one.without_edit.fewest) for one in result.outcomes]
    assert (result.is_calm, sides) == (False, [(0, before.with_edit.seconds, None)])


def test_without_keyed_draws_a_harmless_edit_is_not_blamed_for_a_later_one():
    objects = [node("n1", "a"), node("n2", "b"), *running(deployment("web", 6, "1"), *["n1", "n2"] * 3)]
    cluster = services.cluster_create("shop", objects, settings=Settings(controllers=True))
    patch(cluster, ("Node", "", "n2"), {"metadata": {"labels": {"team": "blue"}}})
    lose_zone(cluster, "a")
    result = services.edit_result(cluster.pk, 1)
    assert (result.verdict, result.outcomes, "Pending" in result.summary) == ("ok", [], False)
    services.edit_switch(cluster.pk, 1, on=False)
    assert services.edit_result(cluster.pk, 1) == result


def test_without_keyed_draws_settings_do_not_cost_an_edit_its_pod():
    cluster = services.cluster_create("shop", [node("n1"), deployment("web", 3)], settings=Settings(controllers=True))
    finish_run(cluster)
    services.objects_delete(cluster.pk, [("Pod", *min(store.state_at(cluster.pk).pods).split("/"))])
    finish_run(cluster)
    services.settings_change(cluster.pk, DEFAULT_DOCUMENT | {"podInitialBackoffSeconds": 4})
    assert [(edit.number, edit.state) for edit in services.edits_list(cluster.pk)] == [(1, "applied"), (2, "applied")]


def test_a_scenario_fails_if_its_own_pod_stays_pending():
    cluster = create(node("n1"))
    steps = [{"at": "3s", "object": pod("large", cpu="50")}]
    services.scenario_load(cluster.pk, read_scenario("late", msgspec.json.encode(steps)))
    assert services.edit_result(cluster.pk, 1).verdict == "fails"
