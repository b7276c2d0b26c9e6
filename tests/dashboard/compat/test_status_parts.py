"""The status line at `status/`, and the answers that come with it."""

import json
import re

import pytest

from dashboard.compat import forecast_waits
from scheduler import services
from scheduler.models.edit import Edit
from scheduler.services.accounts.restrictions import restrict_cluster
from scheduler.services.trials import forecasts
from tests.dashboard.board.status.status_line import read_sentence
from tests.dashboard.kube.client import DEPLOYMENTS, KubeClient, build_deployment
from tests.dashboard.roles import create_user, log_in
from tests.scheduler.builders import a_cluster

pytestmark = pytest.mark.django_db
FORECAST = [f"edits/forecast/{name}.json" for name in ("bricks", "lanes")]


@pytest.fixture(autouse=True)
def short_on_any_machine(monkeypatch):
    monkeypatch.setattr(forecast_waits, "_SHORT_SECONDS", 60)


@pytest.fixture
def cluster():
    return a_cluster(4, 0, 0, name="lab")


@pytest.fixture
def ann(cluster):
    user = create_user("ann", "operator", "class")
    restrict_cluster("lab", ["class"])
    return user


def deploy(user, cluster):
    KubeClient(user, cluster, "paused").create(DEPLOYMENTS, build_deployment("web", 3))
    cluster.refresh_from_db()
    return cluster.seq


def list_addresses(seq):
    return ["edits/?next=/c/lab/", "run.json?", *(f"{path}?at={seq}" for path in ("bricks.json", *FORECAST))]


def load_status(client, addresses, path="status/"):
    line, _, script = client.get(f"/c/lab/{path}", {"with": addresses}).text.partition('<script id="status-parts"')
    return line, json.loads(script.partition(">")[2].removesuffix("</script>") or "{}")


def list_paths(parts):
    return [address.partition("?")[0] for address in parts]


def hide_token(text):
    return re.sub(r'value="\w{64}"', "", text)


@pytest.mark.slow
@pytest.mark.parametrize("role", ["operator", "viewer"])
def test_each_part_is_what_its_own_address_answers(ann, cluster, role):
    client, seq = log_in(create_user("bob", role, "class")), deploy(ann, cluster)
    line, parts = load_status(client, list_addresses(seq))
    assert "data-new-forecast" in line
    assert "data-awaits-forecast" not in line
    assert list_paths(parts) == ["edits/", "run.json", *FORECAST]
    assert Edit.objects.filter(forecast__isnull=False).exists() == (role == "operator")
    for address, body in parts.items():
        assert hide_token(body) == hide_token(client.get(f"/c/lab/{address}").text), address
    line, parts = load_status(client, list_addresses(services.take_step(cluster.pk)))
    assert list_paths(parts) == ["edits/", "run.json", "bricks.json"]
    for address, body in parts.items():
        assert hide_token(body) == hide_token(client.get(f"/c/lab/{address}").text), address


@pytest.mark.slow
def test_a_long_forecast_is_awaited_and_then_brings_its_parts(ann, cluster, monkeypatch):
    monkeypatch.setattr(forecast_waits, "_SHORT_SECONDS", 0)
    client, addresses = log_in(ann), list_addresses(deploy(ann, cluster))
    line, parts = load_status(client, addresses)
    assert "data-awaits-forecast" in line
    assert list_paths(parts) == ["edits/", "run.json", "bricks.json"]
    assert list_paths(load_status(client, addresses, "status/wait/")[1]) == ["edits/", "run.json", *FORECAST]
    forecasts._pairs.clear()
    assert list_paths(load_status(client, addresses)[1]) == ["edits/", "run.json", "bricks.json"]


@pytest.mark.slow
def test_the_released_parts_are_still_answered(ann, cluster):
    seq = deploy(ann, cluster)
    paths = ["edit-picture.json", "edits/forecast/picture.json", "edits/forecast/rows.json"]
    assert list_paths(load_status(log_in(ann), [f"{path}?at={seq}" for path in paths])[1]) == paths[1:]


def test_a_status_without_parts_simulates_nothing(ann, cluster):
    deploy(ann, cluster)
    line, parts = load_status(log_in(ann), [])
    assert ("data-awaits-forecast" in line, parts) == (True, {})


@pytest.mark.slow
def test_an_address_without_an_answer_is_left_out(ann, cluster):
    deploy(ann, cluster)
    addresses = ["run.json?at=999", "../other/edits/", "state.json", "", f"{FORECAST[0]}?at=1", "edits/?next=</script>"]
    line, parts = load_status(log_in(ann), addresses)
    assert 'id="status"' in line
    assert list(parts) == addresses[-1:]


def test_the_admin_is_a_kind_of_page_and_an_unknown_kind_is_refused(admin_client):
    a_cluster(2, 2, 0, name="test")
    line = admin_client.get("/c/test/status/wait/", {"page": "admin", "next": "/admin/"}).text
    assert read_sentence(line) == "2 pods are in the queue."
    assert admin_client.get("/c/test/status/?page=other").status_code == 404
