"""The board's rows: which nodes have one, and what each says after a cycle or another step."""

import pytest
from django.test import Client

from dashboard.cycles.rows.changes import find_deleted_pods
from dashboard.cycles.rows.scale import compute_scale
from dashboard.cycles.schemas import RowsView
from scheduler import services
from scheduler.engine.clock import parse_time
from scheduler.engine.objects import decode
from scheduler.services.loading.imports import DEMOS
from tests.dashboard.board.frames.fetching import fetch_frame
from tests.dashboard.shapes import faults
from tests.scheduler.builders import a_cluster, a_node, a_pod
from tests.scheduler.mirror.feed import Feed

pytestmark = [pytest.mark.django_db, pytest.mark.sqlite_only]
GPU = "nvidia.com/gpu"


def get_json(cluster, path="node-rows.json", **query):
    return Client(SERVER_NAME="localhost").get(f"/c/{cluster.name}/{path}", query).json()


def load_rows(cluster, **query):
    frame = fetch_frame(Client(SERVER_NAME="localhost"), cluster.name, **query)
    view = frame["step_rows"] or frame["cycle"]["node_rows"]
    assert faults(view, RowsView) == []
    return view


def step_once(*manifests):
    cluster = a_cluster(0, 0, 0, more=list(manifests))
    services.take_step(cluster.pk)
    return cluster


def list_names(view):
    return [row["name"] for row in view["nodes"]]


def create_nodes(size):
    return [a_node(f"n{index}", cpu=str(index + 1)) for index in range(size)]


def list_columns(scores):
    return [(column["name"], column["weight"], column["normalizes"]) for column in scores["algorithms"]]


@pytest.mark.slow
@pytest.mark.parametrize("name", ["tour", "classic"])
def test_the_first_cycle_has_its_rows_and_columns_before_its_step(name):
    cluster = DEMOS[name]()
    frame = load_rows(cluster)["next_cycle"]
    assert not any(frame["empty_scores"]["rows"]["raw"])
    services.take_step(cluster.pk)
    filled = load_rows(cluster)
    assert frame["pod"] == filled["attempt"]["pod"]
    assert list_columns(frame["empty_scores"]) == list_columns(filled["scores"])
    assert frame["nodes"] == [{key: row[key] for key in row.keys() - {"verdict", "place"}} for row in filled["nodes"]]
    assert get_json(cluster, at=cluster.seq)["next_cycle"] == frame
    assert "next_cycle" not in get_json(cluster)


@pytest.mark.parametrize("cpu", ["2", "900"])
def test_a_pod_with_one_node_or_none_is_promised_no_scores(cpu):
    cluster = a_cluster(0, 0, 0, more=[*create_nodes(2), a_pod("large", cpu=cpu)])
    assert load_rows(cluster)["next_cycle"]["empty_scores"] is None


@pytest.mark.sweep
@pytest.mark.parametrize(("nodes", "pods"), [(0, 1), (2, 0), (25, 1)])
def test_a_frame_needs_a_queued_pod_and_a_row_for_each_node(nodes, pods):
    assert "next_cycle" not in load_rows(a_cluster(nodes, pods, 0))


def test_a_large_cluster_is_ranked_only_at_sum_and_its_groups_hold_the_other_nodes():
    cluster = step_once(*create_nodes(30), a_pod("web", cpu="2500m"))
    popped = get_json(cluster, "cycles/1.json")["popped_seq"]
    reduced, summed = (load_rows(cluster, at=popped, upto=phase) for phase in ("Reduce", "Sum"))
    assert (reduced["title"], [row["place"] for row in reduced["nodes"]]) == ("The first 6 of 28", list(range(6)))
    assert (summed["title"], summed["attempt"]["winner"]) == ("The best 6 of 28", "")
    assert "n29" in list_names(summed)
    assert [(group["count"], group["note"]) for group in summed["groups"]] == [
        (22, ""),
        (2, "`n1` lacks the least: 500m cpu."),
    ]
    opened = get_json(cluster, of="cycle", group="passed")
    assert len({*list_names(opened), *list_names(opened["groups"][0])}) == 28
    assert list_names(get_json(cluster, of="cycle", q="N2"))[:3] == [winner := opened["attempt"]["winner"], "n2", "n20"]
    compared = get_json(cluster, of="cycle", rival="n1")
    assert (list_names(compared)[:2], compared["nodes"][1]["verdict"]["text"]) == ([winner, "n1"], "lacks 500m cpu")
    assert [group["count"] for group in compared["groups"]] == [22, 1]


@pytest.mark.parametrize(("cpu", "resources"), [("1", ["gpu", "cpu"]), ("9", ["cpu", "memory"])])
def test_the_thick_bar_is_what_is_lacking_or_else_a_requested_gpu(cpu, resources):
    node, pod = a_node("a"), a_pod("train", cpu=cpu)
    node["status"]["allocatable"][GPU] = "2"
    pod["spec"]["containers"][0]["resources"] = {"requests": {"cpu": cpu, GPU: "1"}, "limits": {GPU: "1"}}
    assert load_rows(step_once(node, pod))["resources"] == resources


def test_a_shortage_counts_the_room_that_is_kept_for_a_nominated_pod():
    pods = [a_pod("old", cpu="2", nodeName="a"), a_pod("high", cpu="3", priority=9), a_pod("late", cpu="1")]
    cluster = step_once(a_node("a"), *pods)
    services.take_step(cluster.pk)
    [row] = load_rows(cluster)["nodes"]
    assert row["verdict"]["text"] == "lacks 2 cpu, counting 1 nominated pod"
    assert [pod["state"] for pod in row["bar"]["pods"]] == ["terminating", "nominated"]


def test_the_sum_of_priorities_is_told_as_victims():
    pods = [a_pod("x", cpu="4", nodeName="a"), *(a_pod(name, cpu="2", nodeName="b") for name in "yz")]
    view = load_rows(step_once(a_node("a"), a_node("b"), *pods, a_pod("high", cpu="4", priority=9)))
    assert view["preemption"]["rules"][-1]["result"] == "0 for 1 pod against 0 for 2 pods"


@pytest.mark.parametrize(
    ("later", "result"),
    [
        ("02T00:00:00", "19d ago against 20d ago"),
        ("01T00:00:01", "20d29m ago against 20d30m ago"),
        ("01T00:10:00", "20d20m ago against 20d30m ago"),
    ],
)
def test_the_deciding_starts_never_look_equal(later, result):
    starts = {"a": "01T00:00:00", "b": later}
    pods = [
        a_pod(f"on-{node}", cpu="4", nodeName=node) | {"status": {"startTime": f"2026-01-{start}Z"}}
        for node, start in starts.items()
    ]
    cluster = a_cluster(0, 0, 0, more=[a_node("a"), a_node("b"), *pods, a_pod("high", cpu="4", priority=9)])
    services.clock_advance(cluster.pk, parse_time("2026-01-21T00:30:00Z"))
    services.take_step(cluster.pk)
    assert load_rows(cluster)["preemption"]["rules"][-1]["result"] == result


@pytest.mark.slow
def test_a_node_that_a_search_finds_says_why_it_was_not_examined():
    cluster = step_once(*create_nodes(110), a_pod("web"))
    [group] = [group for group in get_json(cluster, of="cycle", group="unexamined")["groups"] if group["nodes"]]
    found = get_json(cluster, of="cycle", q=group["nodes"][0]["name"])["nodes"][1]
    assert found["verdict"]["note"] == group["note"] == "Filter stops at 100 feasible nodes, and may miss a better one."


def test_a_reconcile_says_what_changed_in_each_subset():
    cluster = DEMOS["rollout"]()
    for text in ("created with 4 replicas", "4 pods created"):
        services.take_step(cluster.pk)
        assert {"subject": "Subset `default-pool`", "text": text} in load_rows(cluster)["changes"]


def test_a_changed_node_comes_first_and_shows_a_taint_that_has_rejected_nobody():
    cluster = step_once(*create_nodes(30), a_pod("web"))
    tainted = a_node("n9", cpu="10") | {"spec": {"taints": [{"key": "example.org/spot", "effect": "NoSchedule"}]}}
    services.objects_apply(cluster.pk, [tainted])
    row = load_rows(cluster)["nodes"][0]
    assert (row["name"], row["flags"], row["change"]) == ("n9", ["taint spot"], "new: taint spot")


@pytest.mark.parametrize(("others", "drawn"), [([], ["default/old"]), ([a_pod("kept", cpu="1", nodeName="a")], [])])
def test_a_deleted_pod_is_drawn_if_nothing_else_changed_on_its_node(others, drawn):
    old = {("Pod", "default", "old"): decode("Pod", a_pod("old", nodeName="a"))}
    new = {("Pod", "default", pod["metadata"]["name"]): decode("Pod", pod) for pod in others}
    before, after = old | dict.fromkeys(new), new | dict.fromkeys(old)
    assert [pod.key for pod in find_deleted_pods(before, after).get("a", [])] == drawn


def test_between_cycles_a_row_says_what_is_free_even_below_zero():
    cluster = a_cluster(0, 0, 0, more=[a_node("a", cpu="2"), a_pod("big", cpu="2500m", nodeName="a")])
    assert load_rows(cluster)["nodes"][0]["free"][0] == "−0.5"
    services.objects_delete(cluster.pk, [("Pod", "default", "big")], grace_period_seconds=0)
    [row] = load_rows(cluster)["nodes"]
    assert (row["free"][0], [pod["amounts"][0] for pod in row["deleted"]]) == ("2", [2500])


def test_bars_share_a_scale_that_a_huge_node_does_not_set():
    nodes = [a_node(f"node-{cpu}", cpu=cpu) for cpu in ("2", "4", "5", "15", "96")]
    cluster = a_cluster(0, 0, 0, more=[*nodes, a_pod("new")])
    before = load_rows(cluster)
    services.take_step(cluster.pk)
    for view in (before, load_rows(cluster)):
        assert {row["bar"]["scale"][0] for row in view["nodes"]} == {15_000}
        assert [row["bar"]["oversize"] for row in view["nodes"] if "oversize" in row["bar"]] == ["96 cpu"]


def test_the_scores_of_a_large_cluster_include_a_node_that_shows_a_column_to_vary():
    nodes = [a_node(f"node-{number:02}") for number in range(30)]
    scores = load_rows(step_once(*nodes, a_node("small", cpu="1"), a_pod("new")))["scores"]
    assert len(scores["rows"]["names"]) < 10
    assert "small" in scores["rows"]["names"]


def test_nodes_without_a_device_do_not_lower_its_scale():
    assert compute_scale([[0, 0, 0, 4, 8], [0, 0], []]) == [8, 0, 0]


def test_a_pod_without_nodes_has_no_rows():
    assert load_rows(step_once(a_pod("web")))["nodes"] == []


@pytest.mark.parametrize(("node", "verdict"), [("n1", "passed"), ("n0", "rejected")])
def test_a_real_schedulers_choice_has_a_row_wherever_it_ranks(admin_client, node, verdict):
    feed = Feed(nodes=create_nodes(30))
    feed.schedule("web", node, cpu="2")
    view = admin_client.get("/c/prod/node-rows.json?of=cycle", SERVER_NAME="localhost").json()
    assert (view["attempt"]["winner"], list_names(view)[-1]) == (node, node)
    assert view["nodes"][-1]["verdict"]["state"] == verdict
