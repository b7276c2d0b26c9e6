"""Of two rules that each reject a Pending pod, neither is hidden by the other."""

import pytest

from scheduler.analysis.causes.known_conflicts import recall_conflict
from scheduler.analysis.placement.rule_groups import measure_rules
from scheduler.analysis.placement.rule_texts import judge_rule
from scheduler.engine.simulation.batch import load_simulation
from tests.what_if.manifests import ZONE, apart, deployment, node, pod, running, spread
from tests.what_if.rivals import DATA, NODES, build_rivals

REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"
HELD, OFF = "keeps `graph-0` Pending", "keeps `graph-0` off `{}`, but not alone".format
SEARCH = pod("search", "data-1", labels={"app": "search"})
FULL = pod("filler", "data-1", "4")


def graph(**spec):
    return pod("graph-0", labels={"app": "graph"}, **spec)


def avoid_twice():
    terms = [
        apart("search", key)["affinity"]["podAntiAffinity"][REQUIRED][0] for key in ("kubernetes.io/hostname", "pool")
    ]
    return {"affinity": {"podAntiAffinity": {REQUIRED: terms}}}


def explain(objects):
    state = load_simulation(objects, None)
    return recall_conflict(state, state.pods["default/graph-0"]).text


def test_the_cause_names_the_other_workloads_rule_too():
    assert explain(build_rivals()) == (
        "Its anti-affinity to StatefulSet `default/search` (`app=search`) rules out the only `pool=data` node "
        "(`data-1`). Also, the anti-affinity of StatefulSet `default/search` keeps it off that node."
    )


def test_the_cause_names_a_second_term():
    assert "Also, that node violates its pod anti-affinity" in explain([*NODES, SEARCH, graph(**DATA, **avoid_twice())])


def test_the_same_rule_of_a_replica_is_no_second_rule():
    replicas = running(deployment("web", 1, **apart("graph")), "data-1")
    replicas[-1]["metadata"]["labels"] = {"app": "graph"}
    assert "Also" not in explain([*NODES, *replicas, graph(**DATA, **apart("graph"))])


CASES = {
    "mirrored": (build_rivals(), [OFF("data-1"), HELD]),
    "two terms": ([*NODES, SEARCH, graph(**DATA, **avoid_twice())], [OFF("data-1"), OFF("data-1"), HELD]),
    "also full": ([*NODES, SEARCH, FULL, graph(**DATA, **apart("search"))], [OFF("data-1"), HELD]),
    "two labels": ([NODES[1], graph(nodeSelector={"pool": "data", "disk": "ssd"})], [OFF("app-1"), OFF("app-1")]),
    "spread": (
        [
            node("a", "a"),
            node("b", "b", cpu=0),
            pod("old", "a", "4", labels={"app": "graph"}),
            graph(**spread("graph", ZONE)),
        ],
        [OFF("a")],
    ),
    "rejects no node": ([NODES[0], FULL, graph(**DATA)], ["rules out no node: every node matches"]),
    "fits": ([*NODES, SEARCH, graph(**apart("search"))], ["met"]),
}


@pytest.mark.parametrize(("objects", "verdicts"), CASES.values(), ids=CASES)
def test_a_rule_that_rejects_the_pending_pod_is_not_met(objects, verdicts):
    state = load_simulation(objects, None)
    (records,) = measure_rules(state, [state.pods["default/graph-0"]]).values()
    assert [judge_rule(record).text for record in records] == verdicts
