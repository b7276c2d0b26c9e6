"""The forecast of an edit, without a database. tests/agreement/test_changes.py compares it with the other answers."""

import pytest

from scheduler.engine.commands import CreateObject, DeleteObject
from tests.what_if.asking import ask, forecast
from tests.what_if.manifests import deployment, mounting, node, pod, priority_class, running, volume_and_claim, workload


@pytest.mark.parametrize(("sizes", "verdict"), [("322", "unknown"), ("311", "ok")])
def test_an_edit_that_fits_in_only_one_order_is_unknown(sizes, verdict):
    pods = [pod(f"p{number}", cpu=cpu) for number, cpu in enumerate(sizes)]
    result = forecast([node("a"), node("b")], *(CreateObject("Pod", new) for new in pods))
    assert (result.verdict, any(caveat.code == "ties" for caveat in result.caveats)) == (verdict, verdict != "ok")


@pytest.mark.parametrize(("name", "verdict"), [("high", "unknown"), ("unused", "ok")])
def test_a_workload_without_replicas_still_needs_its_priority_class(name, verdict):
    objects = [
        node("a"),
        priority_class("high", 9),
        priority_class("unused", 1),
        deployment("web", 0, priorityClassName="high"),
    ]
    assert forecast(objects, DeleteObject("PriorityClass", "", name)).verdict == verdict


def test_a_stateful_set_loses_the_data_of_its_deleted_claim():
    stateful_set, replica = running(workload("StatefulSet", "db", 1), "a")
    replica["spec"] |= mounting("data-db-0")
    objects = [node("a", "a"), *volume_and_claim("data-db-0", "a"), stateful_set, replica]
    (text,) = forecast(objects, DeleteObject("PersistentVolumeClaim", "default", "data-db-0")).unknowns
    assert "loses the data in PersistentVolumeClaim default/data-db-0" in text


@pytest.mark.parametrize(
    ("victim", "failing"), [([pod("old", "a", 3)], ["old"]), (running(deployment("old", 1, "3"), "a"), [])]
)
def test_a_critical_pod_with_a_node_name_costs_its_victim_the_place(victim, failing):
    objects, critical = [node("a"), node("b"), *victim], pod("new", cpu=2, priorityClassName="system-node-critical")
    critical["spec"]["nodeName"] = "a"
    for result in (ask(objects, "apply", [critical]), forecast(objects, CreateObject("Pod", critical))):
        assert result.verdict == ("fails" if failing else "ok")
        assert [row.name for row in result.workloads if row.status == "down"] == failing
