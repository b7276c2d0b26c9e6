"""The list of workloads, the page of one, its replicas and New Deployment."""

import html
import re

import pytest

from dashboard.common.links import get_object_url
from scheduler import services
from scheduler.models import Cluster
from scheduler.models.mirror import Mirror
from scheduler.services.resources.objects import manifest_of
from tests.dashboard.board.drafts.drafting import try_replicas
from tests.dashboard.board.frames.fetching import fetch_late_frame, fetch_status_text
from tests.dashboard.roles import create_user, log_in
from tests.what_if.manifests import budget, deployment, node, pod, running, workload, zoned_nodes

pytestmark = [pytest.mark.django_db, pytest.mark.sqlite_only]
WEB, KEY = "/c/c/workloads/Deployment/default/web/", ("Deployment", "default", "web")


@pytest.fixture
def operator(browser):
    return log_in(create_user("somebody", "operator"))


def create(*objects, nodes=None):
    services.cluster_create("c", [*(nodes or zoned_nodes(2)), *objects])
    return Cluster.objects.get(name="c")


def build_web(*nodes, **rest):
    return running(deployment("web", len(nodes), **rest), *nodes)


def build_autoscaler(least, most):
    target = {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}
    spec = {"scaleTargetRef": target, "minReplicas": least, "maxReplicas": most}
    metadata = {"name": "web", "namespace": "default"}
    return {"apiVersion": "autoscaling/v2", "kind": "HorizontalPodAutoscaler", "metadata": metadata, "spec": spec}


def build_operated(name, *nodes):
    controller, *pods = running(workload("StatefulSet", name, len(nodes)), *nodes)
    reference = {"apiVersion": "example.com/v1", "kind": "Database", "name": "db", "uid": "db", "controller": True}
    controller["metadata"]["ownerReferences"] = [reference]
    return [controller, *pods]


def read_messages(response):
    return html.unescape(" ".join(map(str, response.context["messages"])))


def test_a_pods_page_links_to_its_node_and_to_the_page_of_its_owner(browser):
    (row,) = create(*running(deployment("web", 1), "a1")).pods
    facts = browser.get(f"/c/c/pods/default/{row.name}/").text.partition('id="p-facts"')[2].partition("p-evidence")[0]
    assert 'href="/c/c/nodes/a1/"' in facts
    assert f'href="{WEB}">web</a>' in facts


def test_the_list_is_the_boards_table_and_starts_with_the_unhealthy(browser):
    short = running(deployment("zebra", 2), "a1")
    create(*build_web("a1"), *short, deployment("yak", 1), *build_operated("data", "b1"), pod("bare", "a1"))
    assert browser.get("/c/c/workloads/").url == "/c/c/?view=workloads"
    assert browser.get("/c/c/workloads/?at=1").url == "/c/c/?view=workloads&at=1"
    keys = [line["key"] for line in fetch_late_frame(browser, "c")["table"]["lines"] if line["kind"] != "Pod"]
    assert [key.split("/")[2] for key in keys] == ["yak", "zebra", "db", "web"]
    for key in keys:
        assert browser.get(f"/c/c/workloads/{key}/").status_code == 200


def test_what_a_workload_owns_leads_to_its_page(browser):
    cluster = create(*build_web("a1"), *build_operated("data", "b1"))
    assert browser.get("/c/c/workloads/ReplicaSet/default/web-1/").url == WEB
    assert browser.get("/c/c/workloads/StatefulSet/default/data/").url == "/c/c/workloads/Database/default/db/"
    assert browser.get("/c/c/workloads/Deployment/default/none/").status_code == 404
    assert get_object_url(cluster, ("Certificate", "default", "db")) == ""


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("objects", "expected"),
    [
        ([*build_web("a1", "a2", "b1"), budget("web", minAvailable=2)], [("ok", "a1"), ("no", "zone=a")]),
        ([*build_web("a1", "b1", "c1"), budget("web", maxUnavailable=1)], [("ok", "a1"), ("ok", "zone=a")]),
        (build_web("a1", "b1", "b1"), [("line", "b1"), ("line", "zone=b")]),
        (build_web("b1", "b1"), [("no", "b1"), ("no", "zone=b")]),
        (  # the budget also counts a pod of another workload, so the worst node is not the one with most of its own
            [*build_web("a1", "b1"), pod("x", "b1", labels={"app": "web"}), budget("web", minAvailable=2)],
            [("no", "b1"), ("no", "zone=b")],
        ),
    ],
)
def test_only_a_budget_that_holds_makes_a_loss_acceptable(browser, objects, expected):
    create(*objects)
    losses = browser.get(WEB).context["losses"]
    assert [(check.tone, check.selector.rpartition("/")[2]) for check in losses] == expected


def test_a_pod_without_a_zone_makes_zone_loss_unknown(browser):
    create(*build_web("a1", "b1", "x"), budget("web", minAvailable=1), nodes=[*zoned_nodes(), node("x")])
    assert browser.get(WEB).context["losses"][1].title == "Zone loss is unknown"


def test_spare_replicas_of_an_operator_do_not_hide_the_loss_of_another_part(browser):
    create(*build_operated("data", "a1", "a1", "b1"), *build_operated("leader", "c1"))
    check = browser.get("/c/c/workloads/Database/default/db/").context["losses"][0]
    assert (check.tone, check.selector) == ("no", "c1")
    assert "default/leader" in check.text


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("objects", "tone", "words"),
    [
        (build_web("a1", "b1"), "ok", "1 of 1 pod on `a1` is rescheduled."),
        (build_web("a1"), "warn", "no ready pod meanwhile"),
        (build_web("a1", "b1", "c1", cpu="3"), "no", "leaves pods Pending"),
        ([*build_web("a1", "b1"), budget("web", minAvailable=2)], "no", "allows no disruptions"),
        ([*running(deployment("web", 3), "a1", "b1"), budget("web", minAvailable=2)], "warn", "until more replicas"),
        (build_web("gone"), "line", "not in the input"),
        ([*build_web("a1", "a1", "b1"), budget("web", maxUnavailable=1)], "ok", "2 of 2 pods on `a1` are rescheduled."),
        (build_web("a1", "b1", volumes=[{"name": "tmp", "emptyDir": {}}]), "warn", "emptyDir data is lost"),
        ([*build_web("a1", "b1"), pod("bare", "a1")], "warn", "The drain as a whole fails."),
    ],
)
def test_one_drain_is_simulated_on_request(browser, objects, tone, words):
    create(*objects, nodes=zoned_nodes())
    assert f"{WEB}eviction/" in browser.get(WEB).text
    check = browser.get(f"{WEB}eviction/").context["check"]
    assert check.tone == tone
    assert words in f"{check.title} {check.text}"


@pytest.mark.sweep
@pytest.mark.parametrize("is_mirror", [False, True])
def test_a_drain_is_forecast_at_a_past_event_without_a_write(operator, is_mirror):
    cluster = create(*build_web("a1", "b1"))
    head = services.objects_apply(cluster.pk, [budget("web", minAvailable=2)]).last_seq
    if is_mirror:
        Mirror.objects.create(cluster=cluster)
    tones = [operator.get(f"{WEB}eviction/", {"at": seq}).context["check"].tone for seq in (cluster.seq, head)]
    assert (tones, Cluster.objects.get().seq) == (["ok", "no"], head)


@pytest.mark.slow
def test_the_replay_is_loaded_afterwards_and_its_fixes_on_request(browser):
    create(*build_web("a1", "a1"), nodes=zoned_nodes())
    assert f"{WEB}placement/" in browser.get(WEB).text
    replay, fixes = (browser.get(f"{WEB}placement/{query}").text for query in ("", "?fixes=1"))
    assert "Scheduling them again gives another result for 1 of 2." in replay
    assert ["Add a topology spread constraint" in text for text in (replay, fixes)] == [False, True]


def test_a_drain_that_takes_too_long_is_not_simulated(browser, monkeypatch):
    monkeypatch.setattr("scheduler.admin.editing.preview._MAX_SECONDS", -1)
    create(*build_web("a1", "b1"))
    assert browser.get(f"{WEB}eviction/").context["check"].title == "The drain was not simulated"


def test_the_bar_has_the_budget_and_the_range_of_the_autoscaler(browser):
    create(*build_web("a1", "b1", "c1"), budget("web", minAvailable=2), build_autoscaler(1, 10))
    markers = {marker.text: marker.x for marker in browser.get(WEB).context["bar"].markers}
    assert markers == {"HPA min 1": 10, "disruption budget: min 2": 20, "desired 3": 30, "HPA max 10": 100}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("replicas", "outcome"), [(3, "2 pods of default/web would go to"), (5, "3 of 5 replicas ready")]
)
def test_scaling_ends_on_its_outcome_even_without_controllers(operator, replicas, outcome):
    cluster = create(*build_web("a1", cpu="3"), nodes=zoned_nodes())
    try_replicas(operator, cluster, replicas)
    response = operator.get(WEB)
    assert outcome in fetch_status_text(operator, "c")
    assert "Not checked" in operator.get("/c/c/edits/compare/").text
    assert f"**1 of {replicas}**" in response.context["heading"]
    assert 'data-state="forecast"' in response.text
    past = operator.get(f"{WEB}?at={cluster.seq}&yaml=1")
    assert "replicas: 1" in past.context["manifest"]
    assert re.search(r'web\|replicas"[^>]*>1<', past.text)


@pytest.mark.sweep
@pytest.mark.parametrize("replicas", ["", "-1", "1.5", "x", "1" * 5000, "1", "2", "5"])
def test_scaling_refuses_bad_numbers_and_those_that_the_autoscaler_would_undo(operator, replicas):
    cluster = create(*build_web("a1", "b1"), build_autoscaler(2, 4))
    assert try_replicas(operator, cluster, replicas).status_code in (400, 409)
    assert manifest_of(cluster.pk, KEY)["spec"]["replicas"] == 2


def test_scaling_warns_of_an_autoscaler_and_leaves_an_operators_workload_and_a_mirror_alone(operator):
    cluster = create(*build_web("a1", "b1"), build_autoscaler(2, 4), *build_operated("data", "b1"))
    try_replicas(operator, cluster, 3)
    assert "sets the replicas again" in operator.get(WEB).text
    assert "would set the replicas again" in fetch_status_text(operator, "c")
    page = operator.get("/c/c/workloads/Database/default/db/").text
    assert ("would undo the change" in page, "|replicas" in page) == (True, False)
    Mirror.objects.create(cluster=cluster)
    assert try_replicas(operator, cluster, 4).json().get("address") != cluster.get_absolute_url()
    assert manifest_of(cluster.pk, KEY)["spec"]["replicas"] == 3


def test_the_yaml_is_masked(browser):
    manifest = deployment("web", 0)
    manifest["spec"]["template"]["spec"]["containers"][0]["env"] = [{"name": "PASSWORD", "value": "hunter2"}]
    create(manifest)
    page = browser.get(f"{WEB}?yaml=1").text
    assert "PASSWORD" in page
    assert "hunter2" not in page


def test_search_finds_workloads_and_pools(browser):
    create(deployment("a-web", 0), *build_web("a1"), nodes=[node("a1", labels={"pool": "web"})])
    found = browser.get("/c/c/find.json?q=web").json()
    assert [match["name"] for match in found["workloads"]] == ["default/web", "default/a-web"]
    assert found["workloads"][0]["url"] == WEB
    assert found["pools"] == [{"name": "web", "note": "Pool, 1 node", "url": "/c/c/pools/web/?kind=Pool"}]


@pytest.mark.slow
def test_each_check_starts_its_what_if(operator):
    create(*build_web("a1", "b1"))
    for check in (*operator.get(WEB).context["losses"], operator.get(f"{WEB}eviction/").context["check"]):
        response = operator.post("/c/c/what-if/start/", {"kind": check.question, "selector": check.selector})
        assert response.status_code == 302


def test_the_page_has_the_cause_and_the_fixes_of_problems(browser):
    create(*running(deployment("web", 1, cpu="9"), ""), pod("other", cpu="1", nodeSelector={"no": "node"}))
    response = browser.get(WEB)
    assert "replica ready. It cannot be scheduled: Insufficient cpu" in response.context["heading"]
    (row,) = response.context["rows"]
    assert f"/c/c/problems/{row.finding.id}/fix/" in response.text


def test_a_heading_says_it_only_for_the_workload_alone(browser):
    create(*running(deployment("web", 1, cpu="9"), ""), *running(deployment("xyz", 1, cpu="9"), ""))
    assert "It and" not in browser.get(WEB).context["heading"]


def read_facts(response):
    """Return the page's own facts. A pod's brick, which is rendered only if it is not cached, has others."""
    names = [template.name for template in response.templates]
    return response.context[names.index("workloads/detail.html")]["facts"]


def test_a_saved_request_shows_before_the_pods_are_replaced(browser):
    cluster = create(*build_web("a1"))
    assert read_facts(browser.get(WEB)) == []
    services.objects_apply(cluster.pk, [deployment("web", 1, cpu="2")])
    response = browser.get(WEB)
    (template,) = read_facts(response)
    assert template.startswith("its template requests `2` cpu")
    assert "<span>1 cpu" in response.text.partition('id="w-sections"')[2]


@pytest.mark.slow
def test_deleting_a_node_counts_workloads_and_pods_apart(operator):
    create(*build_web("a1", "a1", "b1"))
    operator.post("/c/c/nodes/a1/delete/")
    assert "1 workload rescheduled" in operator.get("/c/c/edits/compare/").text


@pytest.mark.sweep
@pytest.mark.parametrize(("nodes", "mark", "marked"), [(3, 'data-mark="selected"', 3), (60, 'data-sign="selected"', 2)])
def test_the_picture_marks_only_the_workloads_pods(browser, nodes, mark, marked):
    create(*build_web("n0", "n0", "n1"), pod("other", "n2"), nodes=[node(f"n{number}", "a") for number in range(nodes)])
    drawing = browser.get(WEB).context["picture"].drawing
    assert drawing.html.count(mark) == marked
    assert "3 replicas" in drawing.html
