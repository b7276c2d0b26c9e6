"""Of two rules that each reject a Pending pod, neither is hidden by the other."""

from scheduler.analysis.causes.known_conflicts import recall_conflict
from scheduler.engine.simulation.batch import load_simulation
from tests.what_if.manifests import apart, deployment, pod, running
from tests.what_if.rivals import DATA, NODES, build_rivals

REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"
SEARCH = pod("search", "data-1", labels={"app": "search"})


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
