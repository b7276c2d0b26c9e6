"""The board's sentence on a cycle."""

import pytest

from scheduler import services
from scheduler.services.loading.imports import DEMOS
from tests.dashboard.board.frames.fetching import fetch_frame
from tests.scheduler.builders import a_cluster, a_node, a_pod, store_unchecked

pytestmark = pytest.mark.django_db


def step(client, cluster):
    services.cycle_step(cluster.pk)
    cluster.refresh_from_db()
    return fetch_frame(client, cluster.name, at=cluster.seq)["cycle"]


@pytest.mark.slow
def test_plugins_are_named_in_words_and_no_node_before_select(browser):
    tour = DEMOS["tour"]()
    cycle = step(browser, tour)
    reason = ", 3 points ahead of `node-b1`: node affinity +60, resource fit −25, image −32."
    assert cycle["headline"] == f"`shop/checkout` goes to `node-a1`{reason}"
    for phase in ("Pop", "Filter", "Map", "Reduce", "Sum", "Select"):
        headline = fetch_frame(browser, "tour", at=cycle["popped_seq"], upto=phase)["cycle"]["headline"]
        assert headline.startswith(phase)
        assert ("node-" in headline) == headline.endswith(reason) == (phase == "Select")
    assert step(browser, tour)["headline"].endswith(", drawn from 2 nodes that tie at 461.")


def test_a_lone_node_and_a_preemption(browser):
    cluster = a_cluster(nodes=0, pods=0, bound=0, more=[a_node("a", cpu="1"), a_pod("low", cpu="1")])
    assert step(browser, cluster)["headline"] == "`default/low` goes to `a`, the only node that it fits."
    store_unchecked(cluster.pk, [a_pod("high", cpu="1", priority=5)])
    assert step(browser, cluster)["headline"].startswith(
        "`default/high` fits no node. It preempts `default/low` on `a`."
    )
