"""Fields that the API server accepts, drops or refuses by its feature gates."""

import pytest

from scheduler.engine.settings import Settings, set_version
from scheduler.engine.simulation.batch import load_simulation
from scheduler.what_if.analysis import Analysis
from scheduler.what_if.question import Question
from tests.what_if.admission_objects import with_container
from tests.what_if.asking import read
from tests.what_if.manifests import deployment, node, running, workload

FILE = {"fileKeyRef": {"volumeName": "env", "path": "a.env", "key": "A"}}
FIELD = {"fieldRef": {"fieldPath": "metadata.name"}}


def apply(version, manifest, *objects):
    state = load_simulation([node("a"), *objects], {}, settings=set_version(Settings(), version))
    return Analysis(state, Question("apply", read([manifest]), seeds=1), suggests_fixes=False).answer().verdict


def with_source(source, name="web"):
    manifest = deployment(name, 1, volumes=[{"name": "env", "emptyDir": {}}])
    return with_container(manifest, env=[{"name": "A", "valueFrom": source}])


def stateful(name="db", image="app:1", **strategy):
    return workload("StatefulSet", name, 1, fields={"updateStrategy": strategy}, image=image)


@pytest.mark.parametrize(
    ("version", "source", "verdict"),
    [("1.34", FILE | FIELD, "ok"), ("1.35", FILE | FIELD, "fails"), ("1.34", FILE, "unknown"), ("1.35", FILE, "ok")],
)
def test_a_gated_source_is_dropped_while_its_gate_is_off(version, source, verdict):
    assert apply(version, with_source(source)) == verdict


def test_an_object_of_the_cluster_shows_that_a_gate_is_on():
    assert apply("1.34", with_source(FILE), *running(with_source(FILE, "old"), "a")) == "ok"


@pytest.mark.parametrize("amount", [0, "0%", "200%"])
def test_max_unavailable_of_a_stateful_set_is_checked_only_with_its_gate(amount):
    manifest = stateful(type="RollingUpdate", rollingUpdate={"maxUnavailable": amount})
    assert [apply(version, manifest) for version in ("1.34", "1.37")] == ["ok", "fails"]


def test_recreate_needs_a_stateful_set_that_shows_its_gate():
    new, old = stateful(type="Recreate"), running(stateful("old", type="Recreate"), "a")
    assert [apply("1.37", new), apply("1.36", new, *old), apply("1.37", new, *old)] == ["fails", "fails", "ok"]
    assert apply("1.37", stateful("old", "app:2", type="Recreate"), *old) == "unknown"
