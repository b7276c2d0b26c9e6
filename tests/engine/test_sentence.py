"""The sentence of an attempt: what made the lead, and how near a refused pod came."""

from dataclasses import replace

import numpy as np
import pytest

from scheduler.engine.cycle.scores import Scores
from scheduler.engine.explain.pending.conflict import find_conflict
from scheduler.engine.explain.pending.diagnosis import list_capacities
from scheduler.engine.explain.pending.text import count_reasons
from scheduler.engine.explain.placement import (
    describe_lead,
    describe_outcome,
    find_deciding_plugins,
    find_rival,
    find_runners_up,
    rank_nodes,
)
from tests.engine.builders import a_cycle, a_node, a_pod

GPU = "nvidia.com/gpu"


def scored(weights, **rows) -> Scores:
    """The first node is the winner; rows are normalised scores."""
    normalized = {name: np.array(row, np.int64) for name, row in rows.items()}
    totals = sum(row * weights.get(name, 1) for name, row in normalized.items())
    tied = np.flatnonzero(totals == totals.max())
    return Scores(normalized, normalized, {name: weights.get(name, 1) for name in rows}, totals, tied, 0, int(tied[0]))


def find_deciding(scores):
    """Return how far the winner trails without each plugin that decides, or 0 for a tie."""
    return find_deciding_plugins(
        scores.totals, scores.winner, {name: scores.weighted(name) for name in scores.normalized}
    )


@pytest.mark.parametrize(
    ("rows", "expected"),
    [
        ({"A": [9, 1], "B": [0, 5]}, {"A": 5}),
        ({"A": [9, 5], "B": [9, 5]}, {}),
        ({"A": [96, 93, 93], "B": [50, 50, 50]}, {"A": 0}),
        ({"A": [6, 6, 4], "B": [6, 4, 6]}, {"A": 0, "B": 0}),
        ({"A": [6, 7, 1], "B": [6, 4, 9]}, {"A": 3, "B": 1}),
        # A has the larger share of the lead over the first runner-up, but only B keeps the other one behind.
        ({"A": [50, 44, 52], "B": [50, 48, 40]}, {"B": 2}),
        ({"A": [100, 100, 0], "B": [70, 68, 90], "C": [90, 84, 90]}, {"A": 20}),
    ],
)
def test_a_plugin_decides_only_if_another_node_wins_without_it(rows, expected):
    assert find_deciding(scored({}, **rows)) == expected


def test_the_deciding_plugins_are_those_whose_removal_changes_the_winner():
    random, named = np.random.default_rng(1), 0
    for _ in range(200):
        rows = dict(zip("ABCD", random.integers(0, 12, (4, 5)).tolist(), strict=True))
        if len((scores := scored({"A": 3}, **rows)).tied) > 1:
            continue
        deciding = [name for name, points in find_deciding(scores).items() if points]
        for name in rows:
            rest = scored({"A": 3}, **{other: row for other, row in rows.items() if other != name})
            assert (name in deciding) == (scores.winner not in rest.tied)
            named += name in deciding
    assert named > 50


def test_the_lead_is_in_weighted_points_and_omits_equal_plugins():
    scores = scored({"NodeAffinity": 2}, NodeResourcesFit=[9, 5, 8], Same=[0, 50, 50], NodeAffinity=[0, 9, 5])
    assert describe_lead(["a", "b", "c"], scores) == "Beat `c` by 5: NodeAff +8, Fit −3"


@pytest.mark.parametrize("third", [3, 9])
def test_of_tied_runners_up_the_first_is_the_rival_whatever_the_others_have(third):
    scores = scored({}, A=[9, 5, third], B=[9, 5, 10 - third])
    assert (find_rival(scores), rank_nodes(scores).tolist()) == (1, [0, 1, 2])
    assert find_runners_up(scores).tolist() == [1, 2]
    assert describe_lead(["won", "next", "last"], scores) == "Beat `next` by 8: A +4, B +4"


def test_who_is_tied_with_the_winner_is_its_rival_before_any_runner_up():
    scores = scored({}, A=[9, 9, 8, 9])
    assert (find_rival(scores), rank_nodes(scores).tolist()) == (1, [0, 1, 3, 2])
    drawn = replace(scores, drawn=2, winner=3)
    assert (find_rival(drawn), rank_nodes(drawn).tolist()) == (0, [3, 0, 1, 2])


def test_without_a_runner_up_nobody_is_ahead():
    assert find_runners_up(scored({}, A=[5, 5])).tolist() == []
    assert find_rival(scored({}, A=[5])) is None


# --- a pod that fits nowhere ------------------------------------------------------------------------------------------


def why(pod, *others):
    cycle = a_cycle(pod, *others)
    cycle.run()
    return describe_outcome(cycle)


def edge(name, **more):
    return a_node(name, labels={"pool": "edge"}, **more)


@pytest.mark.parametrize(("others", "is_blamed"), [(1, True), (2, False), (5, False)])
def test_a_workload_is_blamed_for_a_full_node_only_if_it_requests_more_than_the_rest(others, is_blamed):
    small = [a_pod(f"small-{at}", node="n1", cpu="100m") for at in range(others)]
    wanted = a_pod(cpu=f"{900 - 100 * others}m")
    told = why(wanted, a_node(cpu="1"), a_pod("dns", node="n1", cpu="200m"), *small)
    assert told.endswith("free, because of Pod `default/dns`." if is_blamed else "free.")


def test_the_nodes_that_got_furthest_lead_however_few_they_are():
    port = [{"hostPort": 443, "containerPort": 443, "protocol": "TCP"}]
    taint = [{"key": "gpu", "value": "yes", "effect": "NoSchedule"}]
    proxies = [a_pod(f"proxy-{at}", node=f"e{at}", ports=port) for at in range(2)]
    plain = [a_node(f"n{at}") for at in range(5)]
    others = [a_node("g", taints=taint), a_node("c", unschedulable=True)]
    wanted = a_pod("ingress", ports=port, nodeSelector={"pool": "edge"})
    told = why(wanted, edge("e0"), edge("e1"), *plain, *others, *proxies)
    assert (
        told
        == "`default/ingress` is unschedulable. It needs host port 443/TCP, which is in use on both `pool=edge` nodes."
        " It collides with Pod `default/proxy-0` and Pod `default/proxy-1`."
    )


def test_resources_tell_how_much_the_nearest_has_and_what_is_asked():
    nodes = [a_node("a", **{GPU: "1"}), a_node("b", **{GPU: "2"}), a_node("c")]
    told = why(a_pod(requests={GPU: "4"}), *nodes)
    assert told.endswith(f"It needs 4 {GPU}. Neither of the two nodes with {GPU} has more than 2 gpu allocatable.")


def test_amounts_that_are_compared_are_in_one_unit_and_several_have_their_names():
    told = why(a_pod(requests={"cpu": "48", "memory": "96Gi"}), a_node("a", cpu="31900m", memory="16Gi"))
    assert told.endswith(
        "It needs 96Gi memory. The only node (`a`) has 16Gi memory allocatable. "
        "Also, that node has 31.9 of the requested 48 cpu allocatable."
    )


def test_a_cordon_is_the_cause_only_if_a_node_is_large_enough():
    nodes = a_node("both", cpu="1", unschedulable=True), a_node("shut", unschedulable=True)
    assert why(a_pod(cpu="2"), *nodes).endswith("Both nodes are cordoned.")
    assert why(a_pod(cpu="5"), *nodes).endswith(
        "No node has more than 4 cpu allocatable. Also, both nodes are cordoned."
    )


def test_a_node_that_the_pod_does_not_want_is_further_than_one_that_is_closed_to_it():
    both = a_node("both", cpu="1", labels={"x": "y"}, unschedulable=True)
    told = why(a_pod(requests={"cpu": "2"}, nodeSelector={"x": "y"}), both, a_node("unlike"))
    assert "It needs 2 cpu. The only `x=y` node (`both`) has 1 cpu allocatable." in told


def test_summary_omits_reasons_that_do_not_decide():
    devices = {f"example.com/d{at}": "1" for at in range(5)}
    told = why(a_pod(requests={"cpu": "9", **devices}), a_node("near", allocatable=devices), a_node("bare"))
    assert told.endswith("It needs 9 cpu. The only node with example.com/d0 (`near`) has 4 cpu allocatable.")


def test_several_taints_are_told_together():
    tainted = [a_node(f"t{at}", taints=[{"key": f"k{at}", "effect": "NoSchedule"}]) for at in range(6)]
    told = why(a_pod(requests={"cpu": "9"}), a_node("free"), *tainted)
    assert "It needs 9 cpu. The only eligible node (`free`) has 4 cpu allocatable." in told
    decision = a_cycle(a_pod(requests={"cpu": "9"}), a_node("free"), *tainted).run()
    assert count_reasons(decision.refusals) == {"Insufficient cpu": 1, "untolerated taints": 6}


def test_an_overcommitted_node_has_nothing_free():
    cycle = a_cycle(a_pod(requests={"cpu": "1"}), a_node(), a_pod("big", node="n1", requests={"cpu": "6"}))
    cycle.run()
    found = list_capacities(cycle)[0]
    assert (found.resource, found.asked, found.free.tolist()) == ("cpu", 1000, [0])


@pytest.mark.parametrize("twins", [2, 1])
def test_a_rule_that_also_rejects_every_full_node_is_part_of_the_cause(twins):
    term = {"topologyKey": "host", "labelSelector": {"matchLabels": {"app": "db"}}}
    affinity = {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}
    nodes = [a_node(f"n{at}", labels={"host": f"n{at}"}) for at in range(2)]
    labels = [{"app": "db" if at < twins else "web"} for at in range(2)]
    running = [a_pod(f"old-{at}", node=f"n{at}", cpu="3", labels=labels[at]) for at in range(2)]
    cycle = a_cycle(a_pod(cpu="2", labels={"app": "db"}, affinity=affinity), *nodes, *running)
    cycle.run()
    conflict = find_conflict(cycle)
    for text in (conflict.summary, conflict.text):
        assert ("cpu" in text, "anti-affinity" in text) == (True, twins == 2)
