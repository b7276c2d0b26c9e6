"""The order in which OpenKruise updates pods. The expected values follow its source."""

import pytest

from scheduler.engine.commands import UpdateObject
from scheduler.engine.objects import merge_patch
from scheduler.engine.settings import Settings
from scheduler.engine.simulation.batch import load_simulation
from scheduler.engine.simulation.driver import Driver
from scheduler.engine.workloads.clone_set import DesiredCloneSet, plan_clone_set
from scheduler.engine.workloads.owned import OwnedPod
from scheduler.engine.workloads.stateful_set import DesiredStatefulSet, plan_stateful_set
from tests.what_if.manifests import node, workload

BY_WEIGHT = {
    "weightPriority": [
        {"weight": 20, "matchSelector": {"matchLabels": {"tier": "a"}}},
        {"weight": 50, "matchSelector": {"matchLabels": {"tier": "b"}}},
    ]
}
BY_KEY = {"orderPriority": [{"orderedKey": "rack"}, {"orderedKey": "tier"}]}
SCATTER = {"scatterStrategy": [{"key": "tier", "value": "a"}]}


def build_pods(*labels, updated=()):
    return [
        OwnedPod(f"db-{at}", "Running", 0, f"n{at}", ready=True, revision="new" if at in updated else "old", labels=own)
        for at, own in enumerate(labels)
    ]


def in_tiers(tiers):
    return [{} if tier == "-" else {"tier": tier} for tier in tiers]


def list_ordinals(actions):
    return [int(deletion.name.removeprefix("db-")) for deletion in actions.deletes]


@pytest.mark.parametrize(
    ("labels", "updated", "strategy", "order"),
    [
        (in_tiers("-aba"), (), {}, [0, 1, 2, 3]),
        (in_tiers("-aba"), (), {"priorityStrategy": BY_WEIGHT}, [2, 1, 3, 0]),
        (in_tiers("-aba"), (), {"priorityStrategy": BY_WEIGHT, "partition": 3}, [2]),
        ([{"tier": "7"}, {"rack": "r9"}, {"rack": "r10"}, {}], (), {"priorityStrategy": BY_KEY}, [3, 2, 1, 0]),
        (in_tiers("aaa-----"), (), SCATTER, [0, 3, 4, 5, 1, 6, 7, 2]),
        (in_tiers("aaaa------"), (0, 1), SCATTER, [4, 5, 6, 7, 2, 8, 9, 3]),
    ],
)
def test_a_clone_set_updates_by_priority_and_scatters(labels, updated, strategy, order):
    desired = DesiredCloneSet.of({"replicas": len(labels), "updateStrategy": {"maxUnavailable": "100%", **strategy}})
    assert list_ordinals(plan_clone_set(desired, build_pods(*labels, updated=updated), "old", "new", 1)) == order


def plan_unordered(pods, partition, **unordered):
    rolling = {"maxUnavailable": 4, "partition": partition, "unorderedUpdate": unordered}
    spec = {"replicas": 4, "podManagementPolicy": "Parallel", "updateStrategy": {"rollingUpdate": rolling}}
    return plan_stateful_set(DesiredStatefulSet.of("db", spec, advanced=True), pods, "old", "new", 1)


@pytest.mark.parametrize(("updated", "order"), [((), [0, 2]), ((1,), [0]), ((0, 1), [])])
def test_an_unordered_partition_keeps_the_pods_of_the_lowest_priority(updated, order):
    pods = build_pods(*in_tiers("baa-"), updated=updated)
    assert list_ordinals(plan_unordered(pods, 2, priorityStrategy=BY_WEIGHT)) == order


def test_an_unordered_partition_is_filled_by_count_and_not_by_ordinal():
    creations = plan_unordered(build_pods(*in_tiers("----"))[3:], 2).creates
    assert [(new.name, new.revision) for new in creations] == [("db-0", "old"), ("db-1", "new"), ("db-2", "new")]


def test_a_simulated_controller_reads_a_label_that_a_pod_got_later():
    rolling = {"partition": 2, "unorderedUpdate": {"priorityStrategy": BY_WEIGHT}}
    fields = {"podManagementPolicy": "Parallel", "updateStrategy": {"rollingUpdate": rolling}}
    old, new = (
        workload("StatefulSet", "db", 3, fields=fields, image=image) | {"apiVersion": "apps.kruise.io/v1beta1"}
        for image in ("app:1", "app:2")
    )
    state = load_simulation([node("a"), old], {}, settings=Settings(controllers=True))
    driver = Driver(state, wait=lambda state: state.work.next_us())
    driver.run_until()
    labelled = merge_patch(state.get_manifest(("Pod", "default", "db-0")), {"metadata": {"labels": {"tier": "a"}}})
    state.handle(UpdateObject("Pod", labelled))
    key = "AdvancedStatefulSet", "default", "db"
    state.handle(UpdateObject(key[0], state.get_manifest(key) | {"spec": new["spec"]}))
    driver.run_until()
    assert [pod.name for pod in state.pods.values() if pod.is_terminating] == ["db-0"]
