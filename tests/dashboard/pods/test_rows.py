"""The rows of a pod's page: each attempt, a forecast, and the way between them."""

import pytest

from dashboard.cycles.rows.bars import describe_amount
from dashboard.cycles.schemas import RefusedNodes, RowsView
from scheduler import services
from scheduler.engine.clock import to_rfc3339
from scheduler.models import Cluster
from tests.dashboard.pods.explained import explain_attempt, run_demo
from tests.dashboard.shapes import faults
from tests.scheduler.builders import START_US, a_cluster, a_node, a_pod
from tests.scheduler.mirror.feed import Feed, failing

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


@pytest.mark.slow
def test_all_nodes_can_be_sorted_and_a_feasible_one_has_its_instance_type(browser):
    typed = a_node("large", cpu="16", **{"node.kubernetes.io/instance-type": "m5.4xlarge"})
    cluster = a_cluster(nodes=1, pods=0, bound=0, name="why", more=[typed, a_node("tiny", cpu="100m"), a_pod("web")])
    services.cycle_step(cluster.pk)
    orders = {"cpu": "tiny node-0 large", "-cpu": "large node-0 tiny", "-name": "tiny node-0 large"}
    for sort, names in (orders | {"unknown": "large node-0 tiny"}).items():
        page = browser.get("/c/why/pods/default/web/", {"sort": sort})
        assert [row[0] for row in page.context["sorted_nodes"].rows] == names.split()
    assert "<td>m5.4xlarge</td>" in page.text
    assert "m5.4xlarge</td>" not in browser.get("/c/why/pods/default/web/").text


def test_a_cordoned_row_names_the_edit_that_came_before_the_attempt(browser, admin_client):
    closed = a_node("closed") | {"spec": {"unschedulable": True}}
    cluster = a_cluster(nodes=1, pods=0, bound=0, name="why", more=[closed, a_pod("big", cpu="9")])

    def list_verdicts(number):
        view = browser.get(f"/c/why/pods/default/big/cycles/{number}/node-rows.json").json()
        return {row["name"]: row["verdict"]["text"] for row in view["nodes"]}

    admin_client.post("/c/why/nodes/node-0/", {"form": "cordon"})
    expected = {"closed": "cordoned", "node-0": "cordoned by edit 1"}
    assert list_verdicts(0) == expected
    services.cycle_step(cluster.pk)
    admin_client.post("/c/why/nodes/node-0/", {"form": "uncordon"})
    admin_client.post("/c/why/nodes/node-0/", {"form": "cordon"})
    assert list_verdicts(1) == expected
    assert list_verdicts(0)["node-0"] == "cordoned by edit 3"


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


@pytest.mark.slow
def test_arrows_lead_through_the_attempts_of_pods_that_had_one_name_even_after_the_last_is_deleted(browser):
    cluster = a_cluster(nodes=1, pods=0, bound=0, name="why", more=[a_pod("db")])
    services.cycle_step(cluster.pk)
    services.objects_delete(cluster.pk, [("Pod", "default", "db")], grace_period_seconds=0)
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
    services.objects_delete(cluster.pk, [("Pod", "default", "db")], grace_period_seconds=0)
    assert list(walk_back()) == expected
    assert browser.get("/c/why/pods/default/db/?cycle=9").status_code == 404


def load_rejected(browser, address, **query):
    rejected = browser.get(f"{browser.get(address).context['attempt_url']}nodes.json", query).json()
    assert faults(rejected, RefusedNodes) == []
    return rejected


def create_victims():
    """Two pods fill each of the nodes `a` and `b`. Those on `b` started later."""
    return [
        a_pod(name, cpu="2", nodeName=name[0])
        | {"status": {"phase": "Running", "startTime": to_rfc3339(START_US - hours * 3600 * 10**6)}}
        for name, hours in {"a1": 9, "a2": 5, "b1": 7, "b2": 6}.items()
    ]


@pytest.mark.slow
def test_a_pod_without_an_attempt_has_a_simulated_preemption_and_then_its_rows_have_each_start(browser):
    more = [a_node("a"), a_node("b"), *create_victims(), a_pod("high", cpu="4", priority=9), a_pod("low", cpu="4")]
    cluster, address = a_cluster(nodes=0, pods=0, bound=0, name="why", more=more), "/c/why/pods/default/high/"
    starts = "default/b1 started 7h ago, default/b2 started 6h ago"
    rejected = load_rejected(browser, address)
    assert rejected["preemption"] == (
        "Simulated preemption, if the pod were tried now: evict `default/b1` and `default/b2` from `b`. "
        "That node beat `a` with top victims that have run for less time."
    )
    assert rejected["nodes"][1]["preemption"] == f"Would evict default/b1 and default/b2; would free 4 cpu; {starts}"
    assert load_rejected(browser, "/c/why/pods/default/low/")["preemption"].endswith(": it helps on no node.")
    services.cycle_step(cluster.pk)
    assert "preemption" not in load_rejected(browser, address)
    assert load_rows(browser, browser.get(address))["nodes"][1]["preemption"]["text"] == f"will free 4 cpu; {starts}"


@pytest.mark.slow
def test_a_real_schedulers_attempt_has_a_simulated_preemption(admin_client):
    feed = Feed(nodes=[a_node("a"), a_node("b")])
    feed.put(*create_victims())
    feed.put(high := a_pod("high", cpu="4", priority=9))
    feed.put(failing(high))
    admin_client.defaults["SERVER_NAME"] = "localhost"
    rejected = load_rejected(admin_client, "/c/prod/pods/default/high/")
    assert rejected["preemption"].startswith("Simulated preemption: evict `default/b1` and `default/b2` from `b`. That")
    assert "; would free 4 cpu; " in rejected["nodes"][1]["preemption"]


@pytest.mark.slow
def test_changed_nodes_are_named_and_rejected_ones_have_their_instance_type(browser):
    typed = a_node("typed", **{"node.kubernetes.io/instance-type": "m5.xlarge"})
    cluster = a_cluster(nodes=1, pods=0, bound=0, name="why", more=[typed, a_pod("big", cpu="9")])
    address = "/c/why/pods/default/big/"

    def try_again():
        services.clock_advance(cluster.pk, Cluster.objects.get(pk=cluster.pk).now_us + 400_000_000)
        services.cycle_step(cluster.pk)
        return browser.get(address)

    services.cycle_step(cluster.pk)
    assert "Changed since" not in try_again().text
    [found] = load_rejected(browser, address, q="m5.")["nodes"]
    assert (found["node"], found["instance_type"]) == ("typed", "m5.xlarge")
    services.objects_apply(cluster.pk, [a_node("typed", cpu="16"), a_node("new")])
    page = try_again()
    assert "<code>typed</code>: Insufficient cpu → not rejected" in page.text
    assert page.context["changed_nodes"][1:] == ["`new`: did not exist → Insufficient cpu"]
