"""NodeDeclaredFeatures, which is in the default profile from 1.36."""

import pytest

from scheduler.engine.explain.steps import evaluate
from scheduler.engine.profile import Profiles
from scheduler.engine.versions import get_behavior
from tests.engine.builders import a_cycle, a_node, a_pod

RULES = [{"name": "main", "restartPolicy": "Never", "restartPolicyRules": [{"action": "RestartAllContainers"}]}]


@pytest.mark.parametrize(
    ("version", "spec", "feasible"),
    [
        ("1.36", {}, ["old", "new"]),
        ("1.36", {"containers": RULES}, ["new"]),
        ("1.35", {"containers": RULES}, ["old", "new"]),
        ("1.36", {"hostNetwork": True, "hostUsers": False}, []),
    ],
)
def test_a_node_must_declare_what_the_pod_needs(version, spec, feasible):
    new = a_node("new")
    new["status"]["declaredFeatures"] = ["RestartAllContainersOnContainerExits"]
    cycle = a_cycle(a_pod(**spec), a_node("old"), new, profile=Profiles.default(get_behavior(version)).first)
    cycle.run()
    assert list(cycle.trace.feasible) == feasible
    if "old" not in feasible:
        steps = cycle.line_up.plugins["NodeDeclaredFeatures"].explain_filter(cycle, 0)
        assert evaluate(steps) == ("node(s) didn't match Pod's required features",)
