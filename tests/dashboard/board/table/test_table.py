"""The board's table: each workload has a line with its own counts and its own cause, which the headline reads."""

import pytest

from dashboard.board.frames.changes import diff_frames
from dashboard.board.table import presenters
from scheduler import services
from scheduler.engine.objects import merge_patch
from scheduler.engine.settings import Settings
from scheduler.services.loading.imports import DEMOS
from tests.agreement.change_results import SPARE_NODES
from tests.dashboard.board.edits.forecasting import finish_run, read_played_heading
from tests.dashboard.board.frames.fetching import fetch, fetch_late_frame
from tests.dashboard.board.picture.drawing import build_workload
from tests.dashboard.board.table.builders import LAYOUTS, build_budget, play_edit, read_status
from tests.dashboard.board.table.reading import index_lines, read_causes, read_harmed
from tests.dashboard.roles import create_user, log_in
from tests.scheduler.builders import a_cluster, a_node, a_pod

pytestmark = [pytest.mark.django_db, pytest.mark.sqlite_only, pytest.mark.usefixtures("plain_static")]
NO_PODS = {
    "apiVersion": "v1",
    "kind": "ResourceQuota",
    "metadata": {"name": "none", "namespace": "shop"},
    "spec": {"hard": {"pods": "0"}},
}


def create_cluster(*objects, **options):
    cluster = a_cluster(2, 0, 0, "demo", more=objects, **options)
    finish_run(cluster)
    return cluster


def test_a_quota_before_the_first_step_harms_the_result_as_it_does_the_forecast(admin_client):
    forecast, result = play_edit(admin_client, DEMOS["rollout"](), NO_PODS)
    assert read_status(result) == (
        "Added ResourceQuota shop/none. shop/storefront ended with 0 of 8 replicas ready.",
        "",
    )
    assert read_harmed(result) == read_harmed(forecast) == {"UnitedDeployment/shop/storefront"}
    assert read_causes(result)["storefront"].startswith("ResourceQuota shop/none allows 0 pods")


def test_what_would_have_happened_anyway_is_not_the_edits_result(admin_client):
    forecast, result = play_edit(admin_client, a_cluster(1, 1, 0, "demo"), a_node("tiny", cpu="1m"))
    assert read_status(forecast)[0] == "Added tiny. No pod would be affected."
    assert read_status(result) == ("Added tiny. No pod was affected.", "")


@pytest.mark.sweep
@LAYOUTS
@pytest.mark.parametrize("version", ["1.34", "1.16"])
def test_two_waiting_workloads_each_have_their_own_cause(admin_client, spare, version):
    cluster = create_cluster(*spare, settings=Settings(kube_version=version))
    waiting = build_workload("huge", 2, "99"), build_workload("gpu", 3, nodeSelector={"accel": "gpu"})
    _, result = play_edit(admin_client, cluster, *waiting)
    causes = read_causes(result)
    assert (causes["huge"][:16], causes["gpu"][:36]) == ("It needs 99 cpu.", "Its nodeSelector requires accel=gpu.")
    sentence, note = read_status(result)
    assert (sentence.partition(". ")[2], note) == (read_played_heading(cluster), "5 pods are Pending.")
    assert (result["cycle"], result["preview"]) == (None, None)
    selected = fetch(admin_client, pod=index_lines(result)["gpu"]["pod"])
    assert (selected["cycle"] or selected["stage"]["waiting"])["pod"].startswith("default/gpu-")


def test_the_order_is_worse_changed_troubled_and_unchanged(admin_client):
    cluster = create_cluster(*map(build_workload, "abc", [1, 1, 1], strict=True), build_workload("d", 1, "99"))
    services.objects_delete(cluster.pk, [("Deployment", "default", "b")])
    services.objects_replace(cluster.pk, [build_workload("c", 2), a_pod("e", cpu="99")])
    cluster.edits.update(session="kubectl")  # one command
    _, frame = play_edit(admin_client, cluster)
    places = [(line["label"], line["place"]) for line in frame["table"]["lines"]]
    assert places == [("e", "worse"), ("c", "changed"), ("d", "troubled"), ("a", "unchanged")]
    assert (frame["table"]["workloads"], frame["table"]["bare_pods"]) == (3, 1)
    assert read_status(frame)[1] == "1 other pod is Pending. 1 workload is short of pods."


def test_lines_with_one_cause_stay_together_in_the_order_of_their_names(admin_client):
    unmatched = [build_workload(name, 1, nodeSelector={"disk": "ssd"}) for name in "ac"]
    create_cluster(*unmatched, build_workload("b", 1, "9"))
    assert list(index_lines(fetch_late_frame(admin_client, "demo"))) == ["a", "c", "b"]


def test_beside_a_forecast_the_table_has_the_present(admin_client):
    cluster = create_cluster(build_workload("web", 2, "250m"))
    frames = play_edit(admin_client, cluster, build_workload("web", 5, "250m"))
    assert [index_lines(frame)["web"]["after"] for frame in frames] == ["2/5", "5/5"]


def test_undo_leaves_no_line_changed(admin_client):
    cluster = a_cluster(2, 2, 2, "demo")
    before = fetch_late_frame(admin_client, "demo")["table"]
    services.objects_apply(cluster.pk, [a_pod("huge", cpu="99")])
    assert read_harmed(fetch_late_frame(admin_client, "demo")) == {"Pod/default/huge"}
    cluster.refresh_from_db()
    admin_client.post("/c/demo/commands/", {"command": "undo", "seq": cluster.seq}, content_type="application/json")
    assert fetch_late_frame(admin_client, "demo")["table"] == before


def test_a_line_has_the_root_cause_and_not_the_filters_reason(admin_client):
    cordoned = a_node("ssd", disk="ssd") | {"spec": {"unschedulable": True}}
    create_cluster(cordoned, build_workload("db", 1, nodeSelector={"disk": "ssd"}))
    frame = fetch(admin_client, list=1)
    assert read_causes(frame) == {"db": "The only disk=ssd node (ssd) is cordoned."}
    assert "mismatch" not in str(frame["run_list"])


@pytest.mark.slow
def test_a_victims_line_names_the_workload_that_preempted_it(admin_client):
    cluster = create_cluster(build_workload("low", 2, "3"))
    frames = play_edit(admin_client, cluster, build_workload("high", 2, "3", priority=9))
    assert read_causes(frames[1])["low"].startswith("Preempted by default/high. ")
    assert all("default/high (priority 9)" in read_status(frame)[0] for frame in frames)


@LAYOUTS
def test_each_workload_that_blocks_a_drain_names_its_own_budget(admin_client, spare):
    pinned = [build_workload(name, 1, nodeSelector={"kubernetes.io/hostname": "node-0"}) for name in ("db", "web")]
    cluster = create_cluster(*spare, *pinned, build_budget("db"), build_budget("web"))
    services.nodes_drain(cluster.pk, ["node-0"], ignore_budgets=False)
    finish_run(cluster)
    assert read_causes(fetch_late_frame(admin_client, "demo")) == {
        name: f"Budget {name} refuses to evict 1 of its pods, which blocks the drain." for name in ("db", "web")
    }


def test_a_large_cluster_gets_its_causes_with_the_late_frame(admin_client, monkeypatch):
    monkeypatch.setattr("dashboard.board.frames.presenters._MAX_QUICK_OBJECTS", 0)
    create_cluster(a_pod("huge", cpu="99"))
    frame = fetch(admin_client)
    assert (frame["awaits_simulation"], read_causes(frame)) == (True, {})
    late = fetch_late_frame(admin_client, "demo")
    assert (late["awaits_simulation"], list(read_causes(late))) == (False, ["huge"])
    assert fetch(admin_client)["table"] == late["table"]


def test_hide_answers_leaves_no_cause_and_no_forecast(admin_client):
    cluster = create_cluster(build_workload("low", 2, "3"))
    services.objects_apply(cluster.pk, [build_workload("high", 2, "3", priority=9)])
    fetch_late_frame(admin_client, "demo")
    for _ in range(2):
        table = fetch_late_frame(admin_client, "demo", hide=1)["table"]
        assert not any(line["cause"] or line["reason"] for line in table["lines"])
        finish_run(cluster)


def test_a_reader_gets_the_same_lines_without_a_sensitive_value(admin_client):
    secret = build_workload("web", 1, "99")
    secret["spec"]["template"]["spec"]["containers"][0]["env"] = [{"name": "KEY", "value": "hunter2"}]
    play_edit(admin_client, create_cluster(), secret)
    masked = fetch_late_frame(log_in(create_user("reader", "viewer")), "demo")
    assert masked["table"] == fetch_late_frame(admin_client, "demo")["table"]
    assert "hunter2" not in str(masked)


@pytest.mark.sweep
@pytest.mark.parametrize("changes_rules", [True, False])
def test_a_change_of_placement_rules_ends_on_its_last_cycle(admin_client, changes_rules):
    term = {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": ["node-1"]}]}
    preferred = {"preferredDuringSchedulingIgnoredDuringExecution": [{"weight": 50, "preference": term}]}
    change = {"affinity": {"nodeAffinity": preferred}} if changes_rules else {"hostname": "other"}
    web = build_workload("web", 2)
    _, result = play_edit(admin_client, create_cluster(web), merge_patch(web, {"spec": {"template": {"spec": change}}}))
    assert (bool(result["cycle"]), result["stage"]["has_only_left"]) == (changes_rules, changes_rules)


def test_a_step_builds_and_sends_only_the_line_of_its_workload(admin_client, monkeypatch):
    cluster = create_cluster(*SPARE_NODES, *(build_workload(f"idle-{number}", 1, "10m") for number in range(9)))
    services.objects_apply(cluster.pk, [a_pod("one"), a_pod("two"), a_pod("three")])
    services.take_step(cluster.pk)
    before, built, present = fetch(admin_client), [], presenters._present_line
    monkeypatch.setattr(presenters, "_present_line", lambda *given: built.append(given[1].owner[0]) or present(*given))
    services.take_step(cluster.pk)
    sent = diff_frames(before, fetch(admin_client))["patches"]["table"]["patches"]["lines"]
    assert "Deployment" not in built
    assert [piece["new"]["after"] for piece in sent if "new" in piece] == ["1/1"]


def test_lines_beyond_the_limit_are_counted_and_problems_come_first(admin_client, monkeypatch):
    monkeypatch.setattr("dashboard.board.table.order._MAX_LINES", 1)
    create_cluster(a_pod("a", nodeName="node-0"), a_pod("z", cpu="99"))
    table = fetch(admin_client)["table"]
    assert ([line["label"] for line in table["lines"]], table["omitted"]) == (["z"], 1)


def test_a_line_has_the_labels_by_which_an_affinity_rule_selects(admin_client):
    term = {"labelSelector": {"matchLabels": {"app": "store"}}, "topologyKey": "kubernetes.io/hostname"}
    web = build_workload("web", 1, affinity={"podAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}})
    cache = build_workload("store", 1)
    cache["metadata"]["name"] = "cache"
    create_cluster(cache, web)
    lines = index_lines(fetch_late_frame(admin_client, "demo"))
    assert lines["cache"]["rules"] == ["is labelled app=store"]
    assert lines["web"]["rules"] == ["requires node with app=store pods"]


def test_a_job_has_its_completions_and_ends_as_complete(admin_client):
    template = build_workload("sum", 1, restartPolicy="Never")["spec"]["template"]
    template["metadata"]["annotations"] = {"podium.dev/duration": "1s"}
    job = {"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "sum", "namespace": "default"}}
    _, result = play_edit(admin_client, create_cluster(), job | {"spec": {"completions": 2, "template": template}})
    line = index_lines(result)["sum"]
    assert (line["after"], line["rules"]) == ("Complete", ["2 completions, parallelism 1"])
    assert {one["ending"] for one in result["stage"]["now"]["departures"]} == {"completed"}


def test_a_quota_is_marked_once_it_has_reached_a_limit(admin_client):
    quota = NO_PODS | {"metadata": {"name": "two", "namespace": "default"}, "spec": {"hard": {"pods": "2"}}}
    cluster = create_cluster(quota)
    for replicas in (1, 2):
        _, result = play_edit(admin_client, cluster, build_workload("web", replicas))
        assert [policy["is_full"] for policy in result["table"]["policies"]] == [replicas == 2]


def test_what_is_gone_has_no_line(admin_client):
    cluster = create_cluster(a_pod("stays"), a_pod("goes"))
    services.objects_delete(cluster.pk, [("Pod", "default", "goes")])
    finish_run(cluster)
    table = fetch_late_frame(admin_client, "demo")["table"]
    assert ([line["label"] for line in table["lines"]], table["bare_pods"]) == (["stays"], 1)


def test_a_new_daemon_set_without_a_node_says_why(admin_client):
    agent = build_workload("agent", 0, kind="DaemonSet", nodeSelector={"gpu": "true"})
    _, frame = play_edit(admin_client, a_cluster(1, 0, 0, "demo"), agent)
    assert read_causes(frame)["agent"] == "No node matches gpu=true."


def test_an_edit_before_the_first_run_adds_to_the_pods_that_would_come_anyway(admin_client):
    cluster = a_cluster(1, 0, 0, "demo", more=[build_workload("api", 2, "100m")], settings=Settings(controllers=True))
    services.objects_replace(cluster.pk, [build_workload("api", 4, "200m")])
    frame = fetch_late_frame(admin_client, "demo")
    assert read_status(frame)[0].endswith("2 more pods of default/api would go to node-0.")


def test_a_preempted_bare_pod_is_terminating_until_it_has_stopped(admin_client):
    cluster = a_cluster(
        nodes=0,
        pods=0,
        bound=0,
        name="demo",
        more=[a_node("n", cpu="1"), a_pod("low", cpu="1", nodeName="n")],
        settings=Settings(controllers=True),
    )
    services.objects_apply(cluster.pk, [a_pod("high", cpu="1", priorityClassName="system-cluster-critical")])
    services.cycle_step(cluster.pk)

    def read_victim():
        line = next(one for one in fetch(admin_client)["table"]["lines"] if one["key"] == "Pod/default/low")
        return line["after"], "is_terminating" in line

    assert read_victim() == ("", True)
    finish_run(cluster)
    assert read_victim() == ("", False)
