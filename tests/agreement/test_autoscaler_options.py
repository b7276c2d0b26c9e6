"""Commands, pages and the API take the same instance types and node groups."""

# ruff: noqa: F811
import msgspec
import pytest
from django.core.files.uploadedfile import SimpleUploadedFile

from scheduler import services, store
from scheduler.engine.autoscalers.karpenter.instance_types import get_supplied_catalog
from scheduler.engine.settings import Autoscaling, NodeGroupSize
from scheduler.engine.simulation.autoscaler_inputs import build_autoscaler_commands
from scheduler.management.offline_command import OfflineCommand
from scheduler.models import Cluster, Job
from scheduler.models.mirror import Mirror
from scheduler.models.what_if import WhatIfJob
from scheduler.services.loading.import_jobs import job_run
from scheduler.services.resources.mirrors import create_mirror
from scheduler.what_if.question import Question
from tests.autoscaler_inputs import a_machine, a_pool, a_status, encode, zone_nodes
from tests.dashboard.imports.import_page import home, sent  # noqa: F401
from tests.dashboard.roles import ApiClient, create_user
from tests.manifests.api_server import api  # noqa: F401
from tests.manifests.custom_kinds import serve
from tests.scheduler.commands import run
from tests.scheduler.mirror.running import wait_until, watching

pytestmark = [pytest.mark.django_db, pytest.mark.usefixtures("plain_static")]
TYPES, CLUSTER = encode({"InstanceTypes": [a_machine()]}), encode(*zone_nodes())
PRICES = encode({"onDemandPrices": {"m5.large": 0.1}})
EXPECTED = ([("m5.large", "us-east-1a", 0.1)], (NodeGroupSize("web", 1, 5),))
FORM = {"form": "autoscalers", "mode": "declared", "launch_us": "1m", "node_groups": "web:1:5"}


def upload():
    return [SimpleUploadedFile("types.json", TYPES), SimpleUploadedFile("prices.json", PRICES)]


def summarize(state):
    catalog = get_supplied_catalog(state)
    types = catalog and [
        (found.name, found.offerings[0].zone, found.offerings[0].price) for found in catalog.instance_types
    ]
    return types, state.settings.get_autoscaling().node_groups


def load(name):
    return store.borrow(Cluster.objects.get(name=name).pk)[1]


@pytest.fixture
def flags(tmp_path):
    (tmp_path / "cluster.json").write_bytes(CLUSTER)
    (tmp_path / "types.json").write_bytes(TYPES + PRICES)
    return ["--instance-types", tmp_path / "types.json", "--node-group", "web:1:5"]


@pytest.fixture
def cluster():
    return services.cluster_create("shop", zone_nodes())


def test_every_import_stores_them_and_an_export_keeps_them(
    capsys, tmp_path, flags, admin_client, admin_user, home, sent
):
    assert run(capsys, "import_cluster", "command", "-f", tmp_path / "cluster.json", *flags).status == 0
    for name, client, path in (("page", admin_client, "/import/"), ("api", ApiClient(admin_user), "/imports")):
        fields = {"file": SimpleUploadedFile("c.json", CLUSTER), "instance_types": upload(), "node_groups": "web:1:5"}
        assert client.post(path, fields | {"name": name}).status_code in (202, 302)
        job_run(Job.objects.latest("pk").pk)
    assert not any("supplied" in job.arguments for job in Job.objects.all())
    (tmp_path / "export.json").write_text(run(capsys, "export_cluster", "command").out)
    assert run(capsys, "import_cluster", "copy", "-f", tmp_path / "export.json").status == 0
    assert [summarize(load(name)) for name in ("command", "page", "api", "copy")] == [EXPECTED] * 4


def test_an_edited_import_keeps_them(admin_client, home, sent):
    admin_client.post("/import/", {"name": "shop", "text": "{", "instance_types": upload(), "node_groups": "web:1:5"})
    job_run(failed := Job.objects.get().pk)
    assert f'name="retried" value="{failed}"' in admin_client.get(f"/import/{failed}/").text
    admin_client.post("/import/", {"name": "shop", "text": CLUSTER.decode(), "retried": failed})
    job_run(Job.objects.latest("pk").pk)
    assert summarize(load("shop")) == EXPECTED


@pytest.mark.sweep
@pytest.mark.parametrize("command", [["diagnose"], ["explain"], ["what_if", "scale-down"]])
def test_a_command_uses_them_without_storing_them(capsys, tmp_path, monkeypatch, flags, cluster, command):
    inputs, read_input = [], OfflineCommand.read_input
    monkeypatch.setattr(OfflineCommand, "read_input", lambda *given: inputs.append(read_input(*given)) or inputs[-1])
    for source in (["-f", tmp_path / "cluster.json"], ["--cluster", "shop"]):
        run(capsys, *command, *source, *flags)
    states = [*(given.load_simulation() for given in inputs), inputs[1].stored]
    assert list(map(summarize, states)) == [EXPECTED] * 3
    assert summarize(load("shop")) == (None, ())
    ran = run(capsys, *command, "--cluster", "shop", "--node-group", "web")
    assert (ran.status, ran.err.startswith("error: --node-group: expected NAME:MIN:MAX")) == (1, True)


def test_a_what_if_job_carries_them(admin_client, admin_user, cluster):
    body = {"kind": "scale-down", "no_autoscaler": True, "node_groups": ["web:1:5"]}
    response = ApiClient(admin_user).send(
        "/clusters/shop/what-if", body | {"instance_types": (TYPES + PRICES).decode()}
    )
    assert response.json()["question"]["instance_types"] == ["m5.large"]
    assert admin_client.post("/c/shop/what-if/start/", body | {"instance_types": upload()}).status_code == 302
    first, second = (msgspec.convert(job.question, Question).autoscaler_inputs for job in WhatIfJob.objects.all())
    state = load("shop")
    for command in build_autoscaler_commands(state, first):
        state.handle(command)
    assert (summarize(state), state.settings.get_autoscaling().mode) == (EXPECTED, "off")
    assert build_autoscaler_commands(state, second) == []


def test_the_settings_form_saves_them_and_keeps_what_the_status_reported(capsys, tmp_path, admin_client):
    status = a_status("nodeGroups: [{name: gpu, health: {maxSize: 2}, scaleUp: {status: Backoff}}]")
    (tmp_path / "cluster.json").write_bytes(CLUSTER + encode(status))
    run(capsys, "import_cluster", "shop", "-f", tmp_path / "cluster.json")
    (reported,) = summarize(load("shop"))[1]
    fields = FORM | {
        "mode": "detected",
        "launch_us": "0",
        "node_groups": "web:1:5\r\ngpu:0:2",
        "instance_types": upload(),
    }
    assert admin_client.post("/c/shop/time/", fields).status_code == 302
    assert load("shop").settings.get_autoscaling() == Autoscaling("detected", 0, (*EXPECTED[1], reported))
    assert "1 supplied instance type." in admin_client.get("/c/shop/time/").text
    admin_client.post("/c/shop/time/", FORM | {"node_groups": "", "drops_types": "on"})
    assert summarize(load("shop")) == (None, ())


@pytest.mark.sweep
@pytest.mark.parametrize("field", ["mode", "launch_us", "node_groups", "instance_types"])
def test_a_bad_field_of_the_settings_form_saves_nothing(admin_client, cluster, field):
    value = SimpleUploadedFile("a.json", b"[1]") if field == "instance_types" else "2h"
    response = admin_client.post("/c/shop/time/", FORM | {field: value})
    assert (response.status_code, f'id="id_{field}_error"' in response.text) == (400, True)
    assert Cluster.objects.get().seq == cluster.seq


def test_the_api_changes_them_for_users_who_may_write(admin_user, cluster):
    client, viewer = ApiClient(admin_user), ApiClient(create_user("viewer"))
    for user, status in ((viewer, 403), (client, 200)):
        assert user.send("/clusters/shop/autoscaling", {"node_groups": ["web:1:5"]}, "patch").status_code == status
        assert user.post("/clusters/shop/instance-types", {"instance_types": upload()}).status_code == status
    assert summarize(load("shop")) == EXPECTED
    assert viewer.get("/clusters/shop/autoscaling").json()["instance_types"] == ["m5.large"]
    assert client.delete("/clusters/shop/instance-types").json()["instance_types"] == []


@pytest.mark.slow
def test_a_mirror_follows_pools_and_keeps_them_through_a_new_list(api, transactional_db, admin_client):
    api.lists["/api/v1/nodes"] = zone_nodes()
    api.documents["/apis/karpenter.sh"] = {}
    serve(api, "karpenter.sh/v1", "NodePool", "general", spec=a_pool()["spec"])
    mirror = create_mirror("prod", "prod")
    with watching(api, mirror) as lines:
        wait_until(lambda: "In sync." in lines)
        assert admin_client.post("/c/prod/profiles/", FORM | {"instance_types": upload()}).status_code == 302
        assert load("prod").cluster.get("NodePool", "", "general").parsed
    Mirror.objects.update(cursors={})
    api.lists["/apis/karpenter.sh/v1/nodepools"] = []
    with watching(api, mirror):
        wait_until(lambda: not any(load("prod").objects("NodePool")))
    assert summarize(load("prod")) == EXPECTED
