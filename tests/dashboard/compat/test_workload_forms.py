"""The forms that add a Deployment and enable the controllers."""

import html

import pytest

from scheduler import services
from scheduler.engine.settings import Settings, set_version
from scheduler.models import Cluster
from scheduler.services.resources.objects import manifest_of
from tests.dashboard.board.frames.fetching import fetch_status_text
from tests.dashboard.roles import create_user, log_in
from tests.scheduler.management.builders import NODE, build_workload
from tests.what_if.manifests import deployment, node, running, zoned_nodes

pytestmark = [pytest.mark.django_db, pytest.mark.sqlite_only]


@pytest.mark.slow
def test_only_a_writer_enables_controllers(browser, admin_user):
    services.cluster_create("c", [NODE, build_workload(2)])
    browser.post("/c/c/workloads/controllers/")
    browser.force_login(admin_user)
    page = browser.get("/c/c/workloads/").text
    assert "0/2" in page
    page = browser.post("/c/c/workloads/controllers/", follow=True).text
    assert "Controllers enabled" in page


@pytest.fixture
def operator(browser):
    return log_in(create_user("somebody", "operator"))


def create(*objects, nodes=None):
    services.cluster_create("c", [*(nodes or zoned_nodes(2)), *objects])
    return Cluster.objects.get(name="c")


FORM = {"name": "new", "namespace": "default", "image": "app:1", "replicas": "2", "cpu": "1", "memory": "1Gi"}


@pytest.mark.slow
def test_a_deployment_is_added_without_yaml(operator):
    cluster = create(nodes=[node("a1", "a", labels={"pool": "x"}), node("b1", "b")])
    fields = FORM | {"replicas": "5", "node_selector": "pool=x", "zone_spread": "DoNotSchedule"}
    response = operator.post("/c/c/workloads/new/", fields, follow=True)
    assert response.redirect_chain == [("/c/c/workloads/Deployment/default/new/", 302)]
    assert "4 of 5 replicas ready" in fetch_status_text(operator, "c")
    spec = manifest_of(cluster.pk, ("Deployment", "default", "new"))["spec"]["template"]["spec"]
    assert spec["topologySpreadConstraints"][0]["whenUnsatisfiable"] == "DoNotSchedule"


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("field", "value"),
    [
        ("name", "Bad_Name"),
        ("name", "web"),
        ("namespace", "a/b"),
        ("replicas", "-1"),
        ("cpu", "lots"),
        ("memory", "-1Gi"),
        ("node_selector", "pool"),
        ("node_selector", "pool=<b>"),
    ],
)
def test_a_rejected_deployment_shows_the_error_at_its_field(operator, field, value):
    cluster = create(deployment("web", 0))
    response = operator.post("/c/c/workloads/new/", FORM | {field: value})
    assert (response.status_code, list(response.context["form"].errors)) == (400, [field])
    assert html.escape(value) in response.text
    assert Cluster.objects.get(name="c").seq == cluster.seq


def test_enabling_controllers_returns_to_the_page_and_keeps_the_forecast(operator):
    create(*running(deployment("web", 1), "a1"))
    page = "/c/c/workloads/Deployment/default/web/"
    operator.post(f"{page}scale/", {"replicas": 2})
    assert operator.post("/c/c/workloads/controllers/", {"next": page}).url == page
    assert 'data-state="forecast"' in operator.get(page).text


@pytest.mark.parametrize(("version", "is_offered"), [("1.16", False), ("1.34", True)])
def test_spread_constraints_are_offered_if_the_version_has_them(operator, version, is_offered):
    services.cluster_create("c", [NODE], settings=set_version(Settings(), version))
    assert ("Spread over zones" in operator.get("/c/c/workloads/new/").text) is is_offered
