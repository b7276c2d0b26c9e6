"""The nodes' display data are kept from one frame to the next, and must equal those that are made afresh."""

import pytest

from dashboard.cycles.presenters import rows
from scheduler import services, store
from tests.scheduler.builders import a_cluster, a_node, a_pod

pytestmark = pytest.mark.django_db
CHANGES = {
    "a cordoned node": lambda pk: services.nodes_cordon(pk, ["node-0"]),
    "a node in another zone": lambda pk: services.objects_apply(pk, [a_node("node-0", zone="zone-9")]),
    "a node that came": lambda pk: services.objects_apply(pk, [a_node("other-1", zone="zone-0")]),
    "a node that went": lambda pk: services.objects_delete(pk, [("Node", "", "node-1")]),
}


def load_rows(pk):
    with store.reading(pk) as state:
        return rows.node_rows(pk, list(state.cluster))


def describe(found):
    facts = [(one.zone, one.state, one.is_unready, one.taints) for one in found.facts]
    zones = [(zone, places.tolist()) for zone, places in found.zones]
    return found.names, facts, zones, found.takes_pods.tolist()


@pytest.mark.parametrize("change", CHANGES.values(), ids=CHANGES)
def test_kept_rows_equal_fresh_ones(change):
    pk = a_cluster(nodes=6, pods=0, bound=3).pk
    before = describe(load_rows(pk))
    change(pk)
    kept = describe(load_rows(pk))
    rows._cache.clear()
    assert kept == describe(load_rows(pk))
    assert kept != before


def test_the_facts_of_untouched_nodes_are_the_same_objects():
    pk = a_cluster(nodes=6, pods=0, bound=0).pk
    before = load_rows(pk).facts
    services.objects_apply(pk, [a_pod("new", nodeName="node-2")])
    services.nodes_cordon(pk, ["node-1"])
    after = load_rows(pk)
    assert [name for name, facts in zip(after.names, after.facts, strict=True) if facts not in before] == ["node-1"]
