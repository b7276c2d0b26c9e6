"""What each operation of /api/v1/ does and answers."""

import re

import pytest
import yaml
from django.contrib.auth.models import Permission
from django.db import OperationalError

from scheduler import execution, services
from scheduler.engine.objects.sensitive_values import MASK
from scheduler.management.running import wait_until_paused
from scheduler.models import Cluster, Event, KubeObject, Pod
from scheduler.models.mirror import Mirror
from scheduler.services.accounts.restrictions import restrict_cluster
from scheduler.services.loading import import_jobs
from tests.dashboard.imports.import_page import BAD, a_file, home, sent  # noqa: F401 - fixtures
from tests.dashboard.pods.pod_page import read_pod_page
from tests.dashboard.roles import ApiClient, create_user
from tests.scheduler.builders import a_cluster, a_deployment, a_pod
from tests.scheduler.playing import is_keyed
from tests.scheduler.what_if_tasks import run_waiting_tasks
from tests.sensitive import CANARY, build_pod

OBJECTS = "/clusters/demo/objects"


def read_error(response, status):
    body = response.json()
    assert (response.status_code, body["ok"]) == (status, False)
    assert set(body) <= {"ok", "error", "details"}
    return body["error"]


def list_actions(response):
    return [(one["kind"], one["name"], one["action"]) for one in response.json()["objects"]]


def test_a_cluster_is_created_described_branched_and_deleted(api):
    assert api.send("/clusters", {"name": "new", "seed": 7}).status_code == 201
    assert "already exists" in read_error(api.send("/clusters", {"name": "new"}), 409)
    assert api.send("/clusters/new", {"description": "Ours"}, "patch").json()["description"] == "Ours"
    assert api.send("/clusters/new/branches", {"name": "copy"}).json()["parent"] == "new"
    assert api.delete("/clusters/new").status_code == 204
    assert [(one["name"], one["parent"]) for one in api.get("/clusters").json()["items"]] == [("copy", None)]


def test_pages_cover_a_list_exactly_once(api, cluster):
    first = api.get(f"{OBJECTS}/Node", {"limit": 2}).json()
    last = api.get(f"{OBJECTS}/Node", {"limit": 2, "offset": first["next_offset"]}).json()
    assert (first["count"], last["next_offset"]) == (3, None)
    names = [one["metadata"]["name"] for one in first["items"] + last["items"]]
    assert names == sorted(cluster.node_set.values_list("name", flat=True))


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("method", "path", "body", "status", "text"),
    [
        ("get", "/nothing", "", 404, "No such API path"),
        ("post", "/nothing", "", 404, "No such API path"),
        ("put", "/clusters", "", 405, "only accepts"),
        ("get", "/clusters/other", "", 404, "Cluster other not found."),
        ("get", "/clusters?limit=501", "", 400, "limit: Input should be less than or equal to 500."),
        ("get", "/clusters?limit=1&limit=2", "", 400, "limit: must be given only once."),
        ("get", "/clusters/demo/cycles?pod=web", "", 400, "pod: "),
        ("get", "/clusters/demo/problems?at=999", "", 404, "Event 999 not found"),
        ("get", f"{OBJECTS}/pods", "", 404, "such as Pod"),
        ("get", "/clusters/demo/pods/default/gone/explanation", "", 404, "Pod default/gone not found"),
        ("post", "/clusters", "", 400, "body: Field required."),
        ("post", "/clusters", "{", 400, "not valid JSON"),
        ("post", "/clusters", '{"name": "a", "description": "\\ud800"}', 400, "not valid JSON"),
        ("post", "/clusters", '{"name": "a", "description": "\\u0000"}', 400, "description: "),
        ("post", "/clusters", '{"name": "a", "kubeconfig": "x"}', 400, "kubeconfig: Extra inputs"),
        ("post", "/clusters", '{"name": "a", "configuration": {"profiles": 1}}', 400, "Kind"),
        ("post", "/clusters/demo/run", '{"until": "never"}', 400, "until: "),
        pytest.param("post", "/clusters", " " * (5 << 20), 413, "too large", id="large JSON"),
        pytest.param("post", OBJECTS, " " * (5 << 20), 413, "too large", id="large manifests"),
    ],
)
def test_every_error_has_one_shape(api, cluster, monkeypatch, method, path, body, status, text):
    monkeypatch.setattr(execution, "alive", lambda role: True)
    assert text in read_error(api.generic(method.upper(), path, body, "application/json"), status)


@pytest.mark.parametrize(("error", "status"), [(ZeroDivisionError, 500), (OperationalError, 503), (services.Busy, 429)])
def test_a_failure_has_the_same_shape(api, cluster, monkeypatch, error, status):
    def fail(*args, **kwargs):
        raise error("Something failed.")

    monkeypatch.setattr(services, "cycle_step", fail)
    api.raise_request_exception = False
    response = api.post("/clusters/demo/step")
    assert read_error(response, status)
    assert response.has_header("Retry-After") == (status == 429)


def test_an_apply_gives_the_api_servers_warnings_that_it_adds(api, cluster):
    first, second = (api.send(OBJECTS, a_pod("a", memory="128m")).json()["warnings"] for _ in range(2))
    assert (['[memory]: fractional byte value "128m"' in text for text in first], second) == ([True], [])


def test_yaml_is_applied_in_dependency_order_without_secrets(api, cluster):
    priority = {"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass", "metadata": {"name": "top"}, "value": 9}
    secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "db"}, "stringData": {"password": CANARY}}
    text = yaml.safe_dump_all([a_pod("a", priorityClassName="top"), secret, priority])
    response = api.post(OBJECTS, text, content_type="application/yaml")
    assert list_actions(response) == [("PriorityClass", "top", "created"), ("Pod", "a", "created")]
    assert ["Secret" in one for one in response.json()["warnings"]] == [True]
    assert not KubeObject.objects.filter(kind="Secret").exists()
    assert api.send(OBJECTS, a_pod("b", priorityClassName="top")).status_code == 200
    assert Pod.objects.get(name="b").priority == 9
    assert Event.objects.latest("seq").actor == "olga"


@pytest.mark.parametrize("wrong", [a_pod("bad", cpu="lots"), a_pod("bad", priorityClassName="missing")])
def test_one_invalid_object_stops_the_whole_request(api, cluster, wrong):
    response = api.send(OBJECTS, {"apiVersion": "v1", "kind": "List", "items": [a_pod("good"), wrong]})
    assert read_error(response, 400)
    assert response.json()["details"][0]["field"].startswith("Pod default/bad")
    assert Cluster.objects.get().seq == cluster.seq


def test_masked_values_are_neither_revealed_nor_overwritten(api):
    a_cluster(1, 0, 0, "demo", more=[build_pod()])
    stored, masked = Pod.objects.get().manifest, api.get(f"{OBJECTS}/Pod/app").json()
    assert CANARY not in str(masked) + api.get(f"{OBJECTS}/Pod").text
    assert ApiClient(create_user("ada", "admin")).get(f"{OBJECTS}/Pod/app").json() == stored
    assert list_actions(api.send(OBJECTS, masked)) == [("Pod", "app", "unchanged")]
    for manifest in (stored, masked):
        manifest["metadata"]["labels"]["team"] = "a"
    assert list_actions(api.send(OBJECTS, masked, "put")) == [("Pod", "app", "replaced")]
    assert Pod.objects.get().manifest == stored
    masked["metadata"]["name"] = "copy"
    assert MASK in read_error(api.send(OBJECTS, masked), 400)


def test_a_deletion_lists_what_went_with_it(api, cluster):
    namespace = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop"}}
    api.send(OBJECTS, [namespace, a_pod("web", namespace="shop")])
    assert api.get(f"{OBJECTS}/Pod", {"namespace": "shop"}).json()["count"] == 1
    deleted = list_actions(api.delete(f"{OBJECTS}/Namespace/shop"))
    assert sorted(deleted) == [("Namespace", "shop", "deleted"), ("Pod", "web", "deleted")]
    assert read_error(api.delete(f"{OBJECTS}/Pod/web?namespace=shop"), 404)


def test_objects_need_the_permission_of_their_kind(cluster):
    user = create_user("stepper")
    user.user_permissions.add(Permission.objects.get(codename="change_cluster"))
    api = ApiClient(user)
    assert "scheduler.add_pod" in read_error(api.send(OBJECTS, a_pod("new")), 403)
    assert "scheduler.delete_pod" in read_error(api.delete(f"{OBJECTS}/Pod/{Pod.objects.first().name}"), 403)


@pytest.mark.slow
def test_problems_and_explanations_agree_with_the_pages(api, browser):
    cluster = a_cluster(2, 0, 0, "demo", more=[a_pod("big", cpu="64")])
    (problem,) = api.get("/clusters/demo/problems").json()["items"]
    assert (problem["outcome"], problem["pods"]) == ("unschedulable", ["default/big"])
    (finding,) = api.get("/clusters/demo/findings").json()["items"]
    assert (finding["status"], finding["symptoms"][0]["pods"]) == ("down", ["default/big"])
    assert [row.finding.id for row in browser.get("/c/demo/problems/").context["rows"]] == [finding["id"]]
    assert api.post("/clusters/demo/step").json()["cycle"]["outcome"] == "unschedulable"
    url = "/clusters/demo/pods/default/big/explanation"
    explanation = api.get(url).json()
    assert explanation["rejections"] == [{"plugin": "NodeResourcesFit", "reason": "Insufficient cpu", "nodes": 2}]
    assert explanation["diagnosis"]["reason"] == read_pod_page(browser, "demo", "big").diagnosis.reason
    assert api.get(url, {"at": cluster.seq}).json()["attempts"] == []


@pytest.mark.slow
def test_steps_become_cycles_whose_scores_add_up(api, cluster):
    steps = [api.post("/clusters/demo/step").json() for _ in range(3)]
    assert "No pod to schedule" in read_error(api.post("/clusters/demo/step"), 409)
    ending = api.post("/clusters/demo/next").json()
    assert (ending["happened"], ending["is_done"], ending["seq"]) == ("", True, steps[-1]["seq"])
    cycles = [one["cycle"] for one in reversed(steps)]
    assert api.get("/clusters/demo/cycles").json()["items"] == cycles
    assert api.get("/clusters/demo/cycles", {"pod": cycles[1]["pod"]}).json()["items"] == [cycles[1]]
    assert api.get("/clusters/demo/cycles", {"at": steps[0]["seq"]}).json()["items"] == [cycles[2]]
    assert api.get("/clusters/demo/cycles/3").json() == cycles[0]
    nodes = api.get("/clusters/demo/cycles/3/nodes").json()["items"]
    assert (nodes[0]["node"], nodes[0]["total"]) == (cycles[0]["decision"]["node"], cycles[0]["decision"]["total"])
    assert [sum(one["normalized"] * one["weight"] for one in node["scores"]) for node in nodes] == [
        node["total"] for node in nodes
    ]


def test_a_run_needs_a_runner_and_can_be_paused(api, cluster, monkeypatch):
    monkeypatch.setattr(execution, "alive", lambda role: False)
    assert "No runner" in read_error(api.send("/clusters/demo/run"), 409)
    monkeypatch.setattr(execution, "alive", lambda role: True)
    run = api.send("/clusters/demo/run", {"speed": 2, "until": "idle"}).json()["run"]
    assert run == {"state": "running", "speed": 2, "until": "idle", "reason": ""}
    run = api.post("/clusters/demo/pause").json()["run"]
    assert (run["state"], run["reason"]) == ("paused", "")


@pytest.mark.django_db(transaction=True)
def test_a_run_gives_workloads_their_pods_and_says_that_it_has_ended(api, monkeypatch):
    cluster = a_cluster(pods=0, bound=0, name="demo", more=[a_deployment(2)])
    for reason in ("Controllers were switched on", "Nothing is left to step."):
        with monkeypatch.context() as patched:
            patched.setattr(execution, "alive", lambda role: True)
            assert api.send("/clusters/demo/run").json()["run"]["until"] == "done"
        wait_until_paused(cluster.pk)
        assert api.get("/clusters/demo").json()["run"]["reason"].startswith(reason)
    assert cluster.pods.exclude(node_name="").count() == 2


@pytest.mark.slow
def test_a_mirror_is_read_only_but_can_be_branched(api, cluster):
    Mirror.objects.create(cluster=cluster)
    assert api.get("/clusters/demo").json()["mirror"]["stale"] is True
    pod = f"{OBJECTS}/Pod/{Pod.objects.first().name}"
    for response in (
        api.send(OBJECTS, a_pod("new")),
        api.delete(pod),
        api.post("/clusters/demo/step"),
        api.post("/clusters/demo/next"),
        api.send("/clusters/demo/run", {}),
    ):
        assert "mirror" in read_error(response, 409)
    branch = api.send("/clusters/demo/branches").json()
    assert api.post(f"/clusters/{branch['name']}/step").status_code == 200


@pytest.mark.slow
def test_a_viewer_runs_a_what_if_job_on_a_mirror(cluster):
    Mirror.objects.create(cluster=cluster)
    viewer, url = ApiClient(create_user("vic", "viewer")), "/clusters/demo/what-if"
    started = viewer.send(url, {"kind": "apply", "manifest": yaml.safe_dump(build_pod("big", cpu="64")), "seeds": 1})
    assert (started.status_code, started.json()["result"]) == (202, None)
    number = started.json()["id"]
    admin = ApiClient(create_user("ada", "admin"))
    assert CANARY in admin.get(f"{url}/{number}").text
    run_waiting_tasks(number)
    job = viewer.get(f"{url}/{number}")
    assert (job.json()["state"], job.json()["result"]["verdict"]) == ("done", "fails")
    assert CANARY not in started.text + job.text + admin.get(f"{url}/{number}").text
    assert [(one["id"], one["user"]) for one in viewer.get(url).json()["items"]] == [(number, "vic")]
    a_cluster(name="other")
    assert read_error(viewer.get(f"/clusters/other/what-if/{number}"), 404)
    assert viewer.send(url, {"kind": "outage", "nodes": ["gone"]}).json()["details"][0]["field"] == "nodes"
    assert viewer.send(url, {"kind": "scale-down", "seq": 999}).json()["details"][0]["field"] == "seq"


def test_a_what_if_job_is_cancelled_by_its_user_or_an_operator(api, cluster):
    viewer = ApiClient(create_user("vic", "viewer"))
    for canceller in (viewer, api):
        number = viewer.send("/clusters/demo/what-if", {"kind": "scale-down"}).json()["id"]
        url = f"/clusters/demo/what-if/{number}/cancel"
        assert read_error(ApiClient(create_user(f"other-{number}")).post(url), 403)
        assert canceller.post(url).json()["state"] == "cancelled"


def run_import(api, file, **options):
    started = api.post("/imports", {"name": "new", "file": file, **options})
    assert (started.status_code, started.json()["state"]) == (202, "waiting")
    import_jobs.job_run(started.json()["id"])
    return api.get(f"/imports/{started.json()['id']}").json()


def test_an_import_that_stores_nothing_has_failed(api):
    job = run_import(api, a_file(BAD))
    assert (job["state"], job["report"]["fault_count"], Cluster.objects.count()) == ("failed", 1, 0)
    assert run_import(api, a_file(BAD), skip_invalid=True)["state"] == "done"
    assert api.get("/clusters/new").json()["nodes"] == 1
    assert "already exists" in read_error(api.post("/imports", {"name": "new", "file": a_file()}), 409)
    assert read_error(ApiClient(create_user("other", "operator")).get(f"/imports/{job['id']}"), 404)


@pytest.mark.sweep
@pytest.mark.parametrize("options", [{}, {"keyed_draws": True}, {"keyed_draws": False}])
def test_an_empty_cluster_has_keyed_draws_by_default_and_an_import_if_asked(api, options):
    run_import(api, a_file(), **options)
    api.send("/clusters", {"name": "empty", **options})
    assert (is_keyed("new"), is_keyed("empty")) == (any(options.values()), all(options.values()))


def test_an_unknown_import_option_is_refused(api):
    for option in ("anonymize", "context"):
        assert option in read_error(api.post("/imports", {"name": "new", "file": a_file(), option: "true"}), 400)


def test_a_cancelled_import_stores_nothing(api):
    number = api.post("/imports", {"name": "new", "file": a_file()}).json()["id"]
    assert api.post(f"/imports/{number}/cancel").json()["state"] == "cancelled"
    import_jobs.job_run(number)
    assert not Cluster.objects.exists()


@pytest.mark.slow
def test_a_restricted_name_is_reserved_for_its_groups(api):
    member = ApiClient(create_user("mira", "operator", "team"))
    restrict_cluster("new", ["team"])
    assert "not available" in read_error(api.send("/clusters", {"name": "new"}), 409)
    assert run_import(member, a_file())["state"] == "done"
    replacing = {"name": "new", "file": a_file(), "replace": True}
    assert "not available" in read_error(api.post("/imports", replacing), 409)
    assert run_import(member, a_file(), replace=True)["state"] == "done"
    assert api.get("/clusters").json()["items"] == []


def test_the_schema_and_the_reference_need_no_login(db, browser, settings):
    settings.PODIUM_ANONYMOUS_READ = "nobody"
    paths = browser.get("/api/v1/openapi.json").json()["paths"]
    page = browser.get("/api/v1/", follow=True).text
    assert [path for path in paths if f"<code>{path}</code>" not in page] == []
    assert not re.search(r'(src|href)="(https?:)?//', page)
    assert set(re.findall(r'href="#([^"]+)"', page)) <= set(re.findall(r' id="([^"]+)"', page))
