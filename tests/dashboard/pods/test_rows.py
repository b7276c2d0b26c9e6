"""The rows of a pod's page: each attempt, a forecast, and the way between them."""

import pytest

from dashboard.cycles.schemas import RowsView
from dashboard.rows.bars import describe_amount
from scheduler import services
from scheduler.models import Cluster
from tests.dashboard.pods.explained import explain_attempt, run_demo
from tests.dashboard.shapes import faults
from tests.scheduler.builders import a_cluster, a_node, a_pod

pytestmark = [pytest.mark.django_db, pytest.mark.sqlite_only]
FIELDS = {"cpu": "milli_cpu", "memory": "memory"}


def load_rows(browser, page):
    view = browser.get(f"{page.context['attempt_url']}node-rows.json").json()
    assert faults(view, RowsView) == []
    return view


def check_node(view, row, explained):
    name, asked = row["name"], explained["pod_requests"]
    info, fields = explained["node_info"][name], [FIELDS[resource] for resource in view["resources"]]
    running = [pod for pod in row["bar"]["pods"] if pod["state"] != "nominated"]
    assert row["bar"]["allocatable"] == [info["allocatable"][field] for field in fields]
    assert [sum(pod["amounts"][at] for pod in running) for at in (0, 1)] == [info["requested"][key] for key in fields]
    assert view["attempt"]["pod"]["amounts"] == [asked[field] for field in fields]
    verdict, rejection = row["verdict"], explained["rejected"].get(name)
    if verdict["state"] == "unexamined":  # the cycle stopped at the nominated node, but `explain` filters all
        assert explained["feasible"] == [view["attempt"]["winner"]]
        assert "nominated node" in view["attempt"]["note"]
        return
    assert (verdict["state"] == "passed", bool(rejection)) == (
        name in explained["feasible"],
        verdict["state"] == "rejected",
    )
    for resource, field in FIELDS.items():
        if rejection and f"Insufficient {resource}" in rejection["reasons"] and running == row["bar"]["pods"]:
            lacking = info["requested"][field] + asked[field] - info["allocatable"][field]
            assert f" {describe_amount(resource, lacking)}" in verdict["text"]
    candidate = explained.get("preemption", {}).get("candidates", {}).get(name, {"victims": []})
    assert row.get("preemption", {"victims": []})["victims"] == candidate["victims"]


def read_scores(scores):
    rows = scores["rows"]
    return {
        column["name"]: {
            "weight": column["weight"],
            **{layer: dict(zip(rows["names"], rows[layer][at], strict=True)) for layer in ("raw", "normalized")},
        }
        for at, column in enumerate(scores["algorithms"])
    }


@pytest.mark.slow
@pytest.mark.parametrize("demo", ["tour", "classic"])
def test_every_number_of_every_attempt_equals_explain(browser, demo):
    records, scored = run_demo(demo), 0
    for record in records:
        page = browser.get(f"/c/{demo}/pods/{record.pod}/?cycle={record.number}")
        view, explained = load_rows(browser, page), explain_attempt(demo, record)
        assert {row["name"] for row in view["nodes"]} == explained["node_info"].keys()
        for row in view["nodes"]:
            check_node(view, row, explained)
        if "scores" in view:
            scored += 1
            rows = view["scores"]["rows"]
            assert dict(zip(rows["names"], rows["totals"], strict=True)) == explained["totals"]
            assert view["attempt"]["winner"] in explained["best"]
            for plugin in explained["scores"].values():
                del plugin["weighted"]
            assert read_scores(view["scores"]) == explained["scores"]
        else:
            assert explained["feasible"] == ([record.decision.node] if record.decision.node else [])
    assert scored > 0


def test_the_row_that_the_sentence_names_is_outlined(browser):
    cordoned = a_node("large", cpu="16") | {"spec": {"unschedulable": True}}
    cluster = a_cluster(nodes=2, pods=0, bound=0, name="why", more=[cordoned, a_pod("big", cpu="9")])
    services.cycle_step(cluster.pk)
    page = browser.get("/c/why/pods/default/big/")
    assert "<code>large</code>) is cordoned" in page.text
    assert [row["name"] for row in load_rows(browser, page)["nodes"] if row["is_named"]] == ["large"]
    assert browser.get("/c/why/pods/default/other/cycles/1/node-rows.json").status_code == 404


def test_a_gated_pod_gets_forecast_rows_and_a_finished_one_none(browser):
    done = a_pod("done", nodeName="node-0") | {"status": {"phase": "Succeeded"}}
    a_cluster(nodes=2, pods=0, bound=0, name="why", more=[a_pod("gated", schedulingGates=[{"name": "x"}]), done])
    page = browser.get("/c/why/pods/default/gated/")
    attempt = load_rows(browser, page)["attempt"]
    assert (">Forecast</h2>" in page.text, attempt["number"], attempt["passed"], attempt["winner"]) == (True, 0, 2, "")
    assert "<pod-attempt" not in browser.get("/c/why/pods/default/done/").text
    assert browser.get("/c/why/pods/default/done/cycles/0/node-rows.json").status_code == 404


def test_arrows_lead_through_the_attempts_of_pods_that_had_one_name_even_after_the_last_is_deleted(browser):
    cluster = a_cluster(nodes=1, pods=0, bound=0, name="why", more=[a_pod("db")])
    services.cycle_step(cluster.pk)
    services.object_delete(cluster.pk, "Pod", "default", "db")
    services.objects_apply(cluster.pk, [a_pod("db", cpu="99")])
    services.cycle_step(cluster.pk)
    services.clock_advance(cluster.pk, Cluster.objects.get(pk=cluster.pk).now_us + 400_000_000)
    services.cycle_step(cluster.pk)

    def walk_back():
        query = {}
        while query is not None:
            page = browser.get("/c/why/pods/default/db/", query)
            yield page.context["position"].title, load_rows(browser, page)["attempt"]["number"]
            query = page.context["position"].earlier

    expected = [("Attempt 2 of 2", 3), ("Attempt 1 of 2", 2), ("Attempt 1", 1)]
    assert list(walk_back()) == expected
    services.object_delete(cluster.pk, "Pod", "default", "db")
    assert list(walk_back()) == expected
    assert browser.get("/c/why/pods/default/db/?cycle=9").status_code == 404
