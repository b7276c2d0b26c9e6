"""What a UnitedDeployment's page foretells: the flow of pods, and where rehearsing ends."""

import re

import pytest
from django.utils.html import strip_tags

from dashboard.uniteddeployments.presenters import preview as rehearsal
from dashboard.uniteddeployments.presenters.flow import PodPlacement, build_flow
from dashboard.uniteddeployments.presenters.summary import Moment, describe_replicas
from scheduler import services
from scheduler.engine.settings import Settings
from tests.autoscaler_inputs import a_pool
from tests.dashboard.board.frames.fetching import fetch_frame
from tests.dashboard.uniteddeployments.united_page import ADDRESS, made
from tests.engine.workload_world import a_united_deployment
from tests.scheduler.builders import a_node
from tests.scheduler.playing import run
from tests.what_if.node_pools import a_cluster

pytestmark = pytest.mark.django_db(transaction=True)


@pytest.mark.slow
def test_the_flow_foretells_until_there_are_pods(browser):
    cluster = made()
    before = browser.get(ADDRESS)
    run(cluster.pk, 12)
    after = browser.get(ADDRESS)
    assert b"Pods, forecast" in before.content
    assert b"Pods, by node" in after.content
    planned, real = ([(row["subset"], row["node"]) for row in page.context["flow"]["rows"]] for page in (before, after))
    assert planned == real != []


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("cpu_limit", "ending"),
    [
        ("100", "; the pods would fit if Karpenter adds 2 nodes."),
        ("16", "; 1 pod would be Pending, even if Karpenter adds 1 node."),
    ],
)
def test_the_preview_counts_on_the_nodes_that_an_autoscaler_adds(browser, cpu_limit, ending):
    objects = [*a_cluster(a_pool(spec={"limits": {"cpu": cpu_limit}})), a_united_deployment(0, ("a",), cpu="3")]
    services.cluster_create("demo", objects, settings=Settings(controllers=True))
    assert browser.get(ADDRESS, {"replicas": 2}).context["sentence"].endswith(ending)


def test_the_smallest_of_many_subsets_are_one_band_and_each_a_row():
    drawn = build_flow([f"s{at}" for at in range(30)], [PodPlacement(at, "z", "n") for at in (*range(25), 24)])
    assert [(one["text"], one["count"]) for one in drawn["subsets"]][-2:] == [("s24", 2), ("20 others", 15)]
    assert len(drawn["rows"]) == 25


@pytest.mark.slow
def test_a_call_that_fails_promises_no_pods(browser):
    made(annotations={"podium.dev/fail-create": "b"})
    lines = [line for group in browser.get(ADDRESS).context["groups"] for line in group.lines]
    assert [(line.op, line.figure) for line in lines] == [("add", "+2 pods"), ("fail", "")]


@pytest.mark.slow
def test_pods_that_an_update_replaces_count_as_new(browser, monkeypatch):
    run(made().pk, 12)
    monkeypatch.setattr(rehearsal, "MAX_NEW_PODS", 3)
    assert "3 new pods" in browser.get(ADDRESS, {"image": "app:2"}).context["rehearsed"].why_not
    assert len(browser.get(ADDRESS, {"image": "app:2", "partition.a": "1"}).context["rehearsed"].made) == 3


@pytest.mark.slow
def test_the_flow_previews_new_deleted_and_old_pods(browser):
    run(made().pk, 12)
    lanes = browser.get(ADDRESS, {"image": "app:2", "partition.a": "1"}).context["flow"]["subsets"]
    states = [sorted(dot["state"] for node in lane["nodes"] for dot in node["dots"]) for lane in lanes]
    assert states == [["gone", "new", "old"], ["gone", "gone", "new", "new"]]


def list_own_pods(page):
    """Return, for each lane, how many coloured pods the bar of each node has."""
    lanes = page.context["flow"]["subsets"]
    bars = [[node["bar"] for node in lane["nodes"]] for lane in lanes]
    return [
        sum(pod["colour"] == lane["colour"] for bar in own for pod in bar["pods"])
        for lane, own in zip(lanes, bars, strict=True)
    ]


@pytest.mark.slow
def test_the_bars_show_a_subsets_pods_now_or_after_the_forecast(browser):
    run(made().pk, 12)
    queries = ({}, {"replicas": "6"}, {"replicas": "2"}, {"image": "app:2"})
    assert [list_own_pods(browser.get(ADDRESS, query)) for query in queries] == [[2, 2], [3, 3], [1, 1], [2, 2]]


@pytest.mark.parametrize(("nodes", "has_bars"), [(4, True), (5, False)])
def test_a_subset_on_more_than_four_nodes_has_squares(nodes, has_bars):
    [lane] = build_flow(["a"], [PodPlacement(0, "z", f"n{number}") for number in range(nodes)])["subsets"]
    assert lane["has_bars"] is has_bars


@pytest.mark.parametrize(
    ("wanted", "text"), [(4, "has 4 of 4 replicas ready"), (3, "has 4 replicas ready, and wants 3")]
)
def test_the_heading_counts_ready_against_wanted_replicas(wanted, text):
    row = {"name": "a", "planned": wanted, "pending": 0, "held_back": 0, "condition": None}
    rows = [row | dict.fromkeys(("pods", "ready", "updated"), 4)]
    assert describe_replicas(Moment(0, 0, ""), ("", "ns", "ud"), rows, wanted) == (f"`ns/ud` {text}", [])


@pytest.mark.slow
def test_partitions_show_once_the_image_changes_or_one_is_set(browser):
    made()
    queries = ({}, {"replicas": "6"}, {"image": "app:2"}, {"partition.a": "1"})
    assert [browser.get(ADDRESS, query).context["shows_partitions"] for query in queries] == [False, False, True, True]


def test_a_selected_subset_has_a_lane_and_many_nodes_and_pods_are_counted():
    pods = [PodPlacement(29, "z", f"n{at % 6}") for at in range(60)]
    lane = build_flow([f"s{at}" for at in range(30)], pods, [100] * 29 + [60], "s29")["subsets"][-2]
    assert (lane["name"], lane["count"]) == ("s29", 60)
    groups = [(node["text"], node["dots"][0]["count"]) for node in lane["nodes"]]
    assert groups == [("n0", 10), ("n1", 10), ("n2", 10), ("3 other nodes", 30)]


@pytest.mark.slow
def test_the_page_says_why_a_subset_is_short_unless_it_shows_a_plan(browser):
    run(made(cpu="500").pk, 12)
    assert b"In subset <code>a</code>, it needs 500 cpu" in browser.get(ADDRESS).content
    assert "findings" not in browser.get(ADDRESS, {"replicas": "0"}).context


@pytest.mark.slow
def test_a_lost_node_is_marked_also_among_folded_ones(browser):
    cluster = made()
    run(cluster.pk, 12)
    lost = a_node(browser.get(ADDRESS).context["flow"]["rows"][0]["node"])
    lost["status"]["conditions"] = [{"type": "Ready", "status": "Unknown"}]
    services.objects_apply(cluster.pk, [lost])
    assert 'ud-flag">not ready<' in browser.get(ADDRESS).text
    pods = [PodPlacement(0, "z", f"n{number}", node_state="not ready" * (number > 6)) for number in range(9)]
    assert build_flow(["a"], pods)["subsets"][0]["nodes"][-1]["flag"] == "2 not ready"


def test_only_the_navigation_skips_to_a_lone_united_deployment(browser):
    cluster = made()
    listing = f"/c/{cluster.name}/uniteddeployments/"
    assert f'href="{listing}?lone=1"' in browser.get("/c/demo/export/").text
    assert browser.get(listing, {"lone": 1}).url == ADDRESS
    assert browser.get(listing, {"lone": 1, "at": 1}).status_code == 200


@pytest.mark.slow
def test_the_list_and_the_page_lead_to_each_other(browser):
    listing = f"/c/{made().name}/uniteddeployments/"
    table = browser.get(listing).text.partition('aria-label="Table of UnitedDeployments"')[2].partition("</table>")[0]
    assert f'<a href="{ADDRESS}">ud</a>' in table
    page = browser.get(ADDRESS).text
    assert any("default/ud" in strip_tags(heading) for heading in re.findall(r"<h1.*?</h1>", page, re.DOTALL))
    assert f'href="{listing}"' in page


@pytest.mark.slow
def test_a_subset_has_one_colour_in_the_flow_on_nodes_and_in_the_queue(browser):
    cluster = made()
    run(cluster.pk, 12)
    flow = {lane["name"]: lane["colour"] for lane in browser.get(ADDRESS).context["flow"]["subsets"]}
    sections = browser.get(f"/c/{cluster.name}/nodes/").context["sections"]
    pods = [pod for section in sections for row in section["rows"] for pod in row["bar"]["pods"]]
    assert {pod["owner"].split("-")[1]: pod["colour"] for pod in pods} == flow
    bound = fetch_frame(browser, cluster.name, page="queue")["queues"]["diagram"]["bound"]["pods"]
    assert {pod["key"].split("-")[1]: pod["colour"] for pod in bound}.items() <= flow.items()
