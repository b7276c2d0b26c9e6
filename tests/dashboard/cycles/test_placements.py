"""The placement heatmap adds up a workload's cycles, or else their replay."""

import random
from statistics import fmean

import pytest

from scheduler import services
from scheduler.engine.settings import Settings, set_version
from scheduler.models import Cluster, Pod
from scheduler.services.analyses import what_if
from scheduler.services.resources.profiles import profile_change
from tests.analysis.placements import TWO, deploy
from tests.dashboard.board.frames.fetching import fetch
from tests.dashboard.roles import ApiClient, create_user, log_in
from tests.engine.workload_world import a_united_deployment
from tests.sampling import IS_FULL
from tests.scheduler.builders import a_cluster, a_pod
from tests.scheduler.mirror.feed import Feed, bound
from tests.scheduler.playing import finish_run
from tests.scheduler.what_if_tasks import run_waiting_tasks
from tests.what_if.manifests import PACKING, ZONE, deployment, node, pod, priority_class, running, spread, workload

pytestmark = [pytest.mark.django_db, pytest.mark.sqlite_only]
WEB = "Deployment/default/web"
TAINTS = [{"key": "gpu", "effect": "NoSchedule"}]
SSD = {"matchExpressions": [{"key": "disk", "operator": "In", "values": ["ssd"]}]}
PREFERENCE = {"nodeAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": [{"weight": 9, "preference": SSD}]}}


def create(*objects, version="", **options):
    settings = Settings(controllers=True)
    return a_cluster(0, 0, 0, "demo", more=objects, settings=set_version(settings, version), **options)


def play(*objects, **options):
    finish_run(cluster := create(*objects, **options))
    return cluster


@pytest.fixture
def load():
    """As a user who may not see sensitive values."""
    client = log_in(create_user("reader"))
    return lambda key=WEB, name="demo", **query: client.get(
        f"/c/{name}/placements.json", {"workload": key, **query}
    ).json()


def list_rows(heatmap):
    return [(row["label"], row["pods"], row["outcome"], row["rejection"]) for row in heatmap["rows"]]


def build_random_cluster(rng):
    nodes = [
        node(
            f"n{number}",
            rng.choice("abc"),
            rng.choice([2, 4, 8]),
            labels=rng.choice([{}, {"disk": "ssd"}]),
            taints=TAINTS if number % 4 == 3 else [],
        )
        for number in range(rng.choice([4, 8, 14, 130]))
    ]
    rules = rng.choice([{}, {"affinity": PREFERENCE}, spread("web"), spread("web", whenUnsatisfiable="ScheduleAnyway")])
    busy = [pod(f"busy-{number}", rng.choice(nodes)["metadata"]["name"], "300m") for number in range(5)]
    return [*nodes, *busy, deployment("web", rng.randint(3, 9), "700m", **rules), deployment("other", 3, "400m")]


@pytest.mark.sweep
@pytest.mark.parametrize("seed", range(40 if IS_FULL else 6))
def test_each_cell_and_average_equals_the_rest_apis_cycles(load, seed):
    rng = random.Random(seed)
    play(*build_random_cluster(rng), version=["", "", "1.16"][seed % 3], seed=seed)
    api, heatmap = ApiClient(create_user("api")), load()
    cycles = [one for one in api.get("/clusters/demo/cycles?outcome=bound").json()["items"] if "/web-" in one["pod"]]
    cycles.sort(key=lambda cycle: cycle["number"])
    assert [(one["key"], one["node"]) for one in heatmap["pods"]] == [(c["pod"], c["decision"]["node"]) for c in cycles]
    results = [
        {one["node"]: one for one in api.get(f"/clusters/demo/cycles/{c['number']}/nodes?limit=200").json()["items"]}
        for c in cycles
    ]
    plugins = [plugin["name"] for plugin in heatmap["plugins"]]
    rows = [row for fold in {row["fold"] for row in heatmap["rows"]} for row in load(open=fold)["rows"] if row["name"]]
    assert len({row["name"] for row in rows}) >= min(len(results[0]), 24)
    for row in rows:
        lost = []
        for at, (cycle, nodes) in enumerate(zip(cycles, results, strict=True)):
            own, winner, cell = nodes[row["name"]], nodes[cycle["decision"]["node"]], row["cells"][at]
            assert (at in row["chosen"]) == (own is winner)
            if own["verdict"] != "feasible":
                assert heatmap["reasons"][-1 - int(cell)]["is_rejection"] == (own["verdict"] == "refused")
            elif own is not winner:
                points = [{s["plugin"]: s["normalized"] * s["weight"] for s in one["scores"]} for one in (own, winner)]
                lost.append([points[0].get(name, 0) - points[1].get(name, 0) for name in plugins])
                assert (cell, row["points"][at]) == (winner["total"] - own["total"], lost[-1])
                assert sum(lost[-1]) == -cell
        averages = [fmean(column) for column in zip(*lost, strict=True)] if lost else None
        assert row["average"] == pytest.approx(averages, abs=0.006)


def test_a_job_that_piles_up_is_not_spread_and_the_other_nodes_fold(load):
    nodes = [node(f"n{number:02}", cpu=64 if number == 7 else 4, taints=TAINTS * (number < 3)) for number in range(20)]
    play(*nodes, workload("Job", "etl", cpu="1", fields={"parallelism": 4, "completions": 4}))
    heatmap = load("Job/default/etl")
    assert (heatmap["headline"], heatmap["idle_spread"]) == (
        "**All 4** pods of **etl** are on `n07`.",
        "no soft constraints",
    )
    assert list_rows(heatmap) == [
        ("n07", 4, "chosen", ""),
        ("n03", 0, "outscored 4", ""),
        ("15 more nodes, on average", 0, "outscored", ""),
        ("3 nodes", 0, "", "untolerated taint gpu"),
    ]
    assert heatmap["rows"][2]["average"] == heatmap["rows"][1]["average"]
    opened = load("Job/default/etl", open=heatmap["rows"][3]["fold"])["rows"]
    assert [row["name"] for row in opened if row["is_member"]] == ["n00", "n01", "n02"]


def test_a_replay_that_prefers_another_node_marks_both(load):
    create(node("a"), node("b"), *running(deployment("web", 2), "a", "a"))
    heatmap = load()
    assert heatmap["notes"] == ["Replayed from the dump, and the replay matches 1 of 2."]
    assert [(one["node"], one["winner"]) for one in heatmap["pods"]] == [("a", ""), ("a", "b")]
    assert list_rows(heatmap) == [("a", 2, "chosen", ""), ("b", 0, "tied 1", "")]


def test_a_replay_that_differs_names_a_rollout_that_can_account_for_it(load):
    create(*TWO, *deploy("aa", revision=2, **spread("x")))
    (cause,) = load("Deployment/default/x")["causes"]
    assert cause.startswith("Likely reason: the rollout at ")


@pytest.mark.parametrize("is_imported", [False, True])
def test_the_last_nodes_largest_deficit_has_its_cause(load, is_imported):
    web, idle = deployment("web", 1), [pod(f"idle-{number}", "b", "0") for number in range(20)]
    for one in idle:
        del one["spec"]["containers"][0]["resources"]
    play(node("a"), node("b"), *idle, *(running(web, "a") if is_imported else [web]))
    cause = "`b` has more containers without a cpu request, for which the score assumes one"
    assert load()["causes"] == [f"For pod 1, resource fit cost `b` 37 points: {cause}."]


def test_a_bare_pod_stands_with_the_pods_that_are_like_it(load):
    play(node("a", cpu=64), node("b"), pod("user-1"), pod("user-2"), pod("other", "b", "2"))
    assert load("Pod/default/user-1")["headline"] == "**Both** pods like **user-1** are on `a`."
    assert load("Pod/default/other")["headline"] == "**other** is on `b`."


def test_nodes_that_the_pods_would_rather_avoid_do_not_fold_with_the_others(load):
    preferred = [node(f"ssd{number}", cpu=1, labels={"disk": "ssd"}) for number in range(9)]
    play(*preferred, node("disk", cpu=1), deployment("web", 10, affinity=PREFERENCE))
    assert [row[:2] for row in list_rows(load())[2:]] == [("7 more nodes, 1 each", 7), ("disk", 1)]


def test_a_replay_follows_the_present_profile_and_no_later_edit(load):
    cluster = create(node("a"), node("b"), *running(workload("Job", "etl"), "a", "a"))
    services.nodes_cordon(cluster.pk, ["a"])
    assert load("Job/default/etl")["notes"] == ["Replayed from the dump, and the replay matches 1 of 2."]
    profile_change(cluster.pk, PACKING)
    heatmap = load("Job/default/etl")
    assert heatmap["notes"] == ["Replayed from the dump, and the replay matches both."]
    assert "fit (most allocated)" in [plugin["title"] for plugin in heatmap["plugins"]]


def test_a_rollout_has_replayed_old_pods_and_the_cycles_of_new_ones(load):
    cluster = create(node("a"), node("b"), *running(deployment("web", 2), "a", "b"))
    services.objects_apply(cluster.pk, [deployment("web", 2, image="app:2")])
    while not Pod.objects.exclude(node_name="").filter(name__regex=r"^web-\w+-").exists():
        services.take_step(cluster.pk)
    heatmap = load()
    assert [(one["group"], one["cycle"]) for one in heatmap["pods"]] == [
        *[("old template", 0)] * 2,
        ("new template", 1),
    ]
    assert heatmap["notes"] == ["2 pods are replayed from the dump, and the replay matches both."]
    assert len(load(at=cluster.seq)["pods"]) == 2


def test_each_subset_has_a_block_whose_rules_do_not_count_against_the_others(load):
    terms = [{"matchExpressions": [{"key": ZONE, "operator": "In", "values": [zone]}]} for zone in "ab"]
    subsets = tuple({"name": zone, "nodeSelectorTerm": term} for zone, term in zip("ab", terms, strict=True))
    play(node("a1", "a"), node("b1", "b"), node("c1", "c"), a_united_deployment(4, subsets))
    heatmap = load("UnitedDeployment/default/ud")
    assert [one["group"] for one in heatmap["pods"]] == ["a", "a", "b", "b"]
    assert list_rows(heatmap)[:2] == [("a1", 2, "chosen", ""), ("b1", 2, "chosen", "")]
    assert list_rows(heatmap)[2][3].endswith(", and 1 other reason")


@pytest.mark.sweep
@pytest.mark.parametrize("taints", [[], TAINTS])
@pytest.mark.parametrize("version", ["", "1.16"])
def test_an_empty_node_has_the_reason_of_its_own_subsets_pods(load, taints, version):
    terms = {zone: {"matchExpressions": [{"key": ZONE, "operator": "In", "values": [zone]}]} for zone in "ab"}
    own = {"name": "a", "replicas": 1, "nodeSelectorTerm": terms["a"], "tolerations": TAINTS}
    united = a_united_deployment(4, (own, {"name": "b", "nodeSelectorTerm": terms["b"]}))
    nodes = node("a1", "a"), node("a2", "a", taints=taints), node("b1", "b")
    play(*nodes, pod("full", "a2", "4"), united, version=version)
    assert list_rows(load("UnitedDeployment/default/ud"))[-1] == ("a2", 0, "", "too little cpu")


def test_a_daemon_sets_pods_reject_the_other_nodes_in_the_order_of_their_cycles(load):
    play(*map(node, "abcde"), workload("DaemonSet", "agent"))
    heatmap = load("DaemonSet/default/agent")
    cycles = ApiClient(create_user("api")).get("/clusters/demo/cycles").json()["items"]
    assert [one["key"] for one in heatmap["pods"]] == [one["pod"] for one in sorted(cycles, key=lambda c: c["number"])]
    assert {row[1:] for row in list_rows(heatmap)} == {(1, "chosen", "")}
    cells = heatmap["rows"][0]["cells"]
    assert [heatmap["reasons"][-1 - int(cell)]["is_rejection"] for cell in cells] == [False, *[True] * 4]


def test_a_daemon_set_has_no_scores_and_says_why_it_skips_a_node(load):
    play(node("a"), node("b", taints=TAINTS), workload("DaemonSet", "agent"))
    heatmap = load("DaemonSet/default/agent")
    assert (heatmap["plugins"], heatmap["notes"]) == (
        [],
        ["The DaemonSet controller chooses the nodes, so no score counts."],
    )
    assert list_rows(heatmap) == [("a", 1, "chosen", ""), ("b", 0, "", "untolerated taint gpu:NoSchedule")]


def test_nodes_that_a_daemon_set_skips_for_different_reasons_do_not_share_one(load):
    tainted = [node(f"n{number}", taints=[{"key": f"t{number}", "effect": "NoSchedule"}]) for number in range(10)]
    play(node("a"), *tainted, workload("DaemonSet", "agent"))
    reason = "untolerated taint t3:NoSchedule, and 6 other reasons"
    assert list_rows(load("DaemonSet/default/agent"))[-1] == ("7 other nodes", 0, "", reason)


def test_a_preemptor_has_the_verdicts_of_its_preemption(load):
    web = deployment("web", 1, "3", priorityClassName="high")
    play(node("a"), node("b", cpu=2), pod("low", "a", "3"), priority_class("high", 9), web)
    heatmap = load()
    assert heatmap["pods"][0]["note"] == "It preempted `default/low`."
    assert list_rows(heatmap) == [("a", 1, "chosen", "rejected 1: too little cpu"), ("b", 0, "", "too little cpu")]


def test_a_later_node_was_not_there_and_a_sample_says_so(load):
    cluster = play(*(node(f"n{number:03}") for number in range(120)), deployment("web", 1))
    services.objects_apply(cluster.pk, [node("late")])
    heatmap = load()
    assert heatmap["notes"] == ["Filter stopped at 100 feasible nodes, and did not evaluate the others."]
    assert list_rows(heatmap)[-2:] == [("20 nodes", 0, "", "not evaluated"), ("late", 0, "", "not in the cluster yet")]


def test_a_mirror_compares_the_real_schedulers_choices(load):
    feed, owner = Feed(), {"apiVersion": "batch/v1", "kind": "Job", "name": "etl", "uid": "etl", "controller": True}
    for name, chosen in (("first", "big"), ("second", "small")):
        waiting = a_pod(name, cpu="1")
        waiting["metadata"]["ownerReferences"] = [owner]
        feed.put(waiting)
        feed.put(bound(waiting, chosen))
    heatmap = load("Job/default/etl", "prod")
    assert heatmap["notes"] == ["Another scheduler placed 2 pods. Podium's scoring matches 1 of 2."]
    assert [bool(one["winner"]) for one in heatmap["pods"]] == [False, True]


def test_a_workload_without_placed_pods_has_none_and_a_malformed_one_is_not_found(load, admin_client):
    play(node("a"), deployment("web", 1, "99"))
    assert (load(), load("Deployment/default/other")) == (None, None)
    assert admin_client.get("/c/demo/placements.json?workload=web").status_code == 404


def test_an_entry_of_the_runs_list_names_its_workload_and_its_end(admin_client):
    play(node("a"), deployment("web", 2))
    entries = fetch(admin_client, list=1)["run_list"]["entries"]
    (workload, seq), *others = (one["placed"] for one in entries if "placed" in one)
    shown = admin_client.get("/c/demo/placements.json", {"workload": workload, "at": seq}).json()
    assert (workload, others, len(shown["pods"])) == (WEB, [], 2)


def test_after_a_change_of_the_profile_a_cycle_names_its_former_winner(admin_client):
    cluster = create(
        node("empty"), node("used"), pod("busy", "used", "2", memory="8Gi"), pod("a", memory="4Gi"), pod("b", cpu="3")
    )
    profile_change(cluster.pk, PACKING)
    services.cycle_step(cluster.pk)
    frame = fetch(admin_client, at=Cluster.objects.get().seq)
    assert (frame["cycle"]["winner"], frame["stage"]["former_winner"]) == ("used", "empty")
    services.cycle_step(cluster.pk)
    assert "former_winner" not in fetch(admin_client, at=Cluster.objects.get().seq)["stage"]


@pytest.mark.parametrize(("fields", "side"), [({"restarts": 1, "to": "most-allocated"}, "most-allocated")])
def test_a_comparison_of_profiles_leads_to_the_plugin_that_outvotes_packing(admin_client, fields, side):
    nodes = [node(f"n{number}", cpu=16) for number in range(4)]
    cluster = play(*nodes, deployment("web", 4), deployment("pair", 2))
    job = what_if.start_job(cluster, what_if.parse_question({"kind": "profile", "seeds": 1, **fields}))
    run_waiting_tasks(job.pk)
    address = f"/c/demo/what-if/{job.pk}/"
    assert f"{address}scores/?name={side}" in admin_client.get(address).text
    assert "puts the pods of" in admin_client.get(f"{address}scores/", {"name": side}).text
    heatmap = admin_client.get(f"{address}heatmap.json", {"name": side}).json()
    points = dict(zip((plugin["title"] for plugin in heatmap["plugins"]), heatmap["rows"][0]["average"], strict=True))
    assert (heatmap["workload"], points["topology spread"] < 0 < points["fit (most allocated)"]) == (WEB, True)
