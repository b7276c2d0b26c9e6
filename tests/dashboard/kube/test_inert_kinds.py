"""Kinds that are stored but do nothing. The errors and the columns are those of a real API server."""

import json
from contextlib import suppress

import pytest
from django.core.management import CommandError, call_command
from django.db import OperationalError
from django.urls import reverse

from dashboard.common.forecasts import build_forecast_bar
from scheduler import services
from scheduler.manifests.scenarios.scenario import read_scenario
from scheduler.models import Cluster
from scheduler.selectors.edits import load_edits
from scheduler.selectors.history import Position
from scheduler.selectors.steps import describe_steps
from scheduler.services import cycle_step, scenario_load, undo
from tests.dashboard.board.edits.forecasting import forecast_last
from tests.dashboard.kube.client import DEPLOYMENTS, PODS, KubeClient, build_deployment, build_pod, require_success
from tests.dashboard.roles import create_user, log_in
from tests.sensitive import CANARY, build_secret

SECRETS = "api/v1/namespaces/default/secrets"
BINDINGS = "apis/rbac.authorization.k8s.io/v1/clusterrolebindings"
HELM = {"user-agent": "Helm/4.2.0"}


def build(name, **fields):
    return {"metadata": {"name": name}, **fields}


def reload(kube):
    cluster = Cluster.objects.get(pk=kube.cluster.pk)
    return cluster, load_edits(cluster.pk, cluster.seq)


def test_a_secret_has_its_string_data_in_its_data(kube):
    secret = kube.create(SECRETS, build("s", stringData={"u": "é", "k": "new"}, data={"k": "b2xk", "n": "YW\nJj"}))
    assert (secret["data"], secret["type"]) == ({"k": "bmV3", "n": "YWJj", "u": "w6k="}, "Opaque")
    assert kube.print_table(SECRETS) == [{"Name": "s", "Type": "Opaque", "Data": 3, "Age": "0s"}]
    assert require_success(kube.patch(f"{SECRETS}/s", {"stringData": {"u": "new"}}))["data"]["u"] == "bmV3"
    secret = kube.get(f"{SECRETS}/s")
    assert "stringData" not in secret
    assert require_success(kube.send("PUT", f"{SECRETS}/s", secret)) == secret


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("fields", "code", "text"),
    [
        ({"data": {"k": CANARY}}, 400, "illegal base64 data"),
        ({"stringData": {"..": CANARY}}, 422, "data[..]: Invalid value: \"..\": must not be '..'"),
        ({"stringData": {"k": "x" * 2**20}}, 201, ""),
        ({"stringData": {"k": "x" * 2**20, "l": "x"}}, 422, "data: Too long"),
        ({"type": "kubernetes.io/basic-auth"}, 422, "data[username]: Required value, data[password]"),
        ({"type": "kubernetes.io/dockercfg", "stringData": {".dockercfg": CANARY}}, 422, "<secret contents redacted>"),
    ],
)
def test_a_secret_is_checked_without_quoting_a_value(kube, fields, code, text):
    response = kube.send("POST", SECRETS, build("s", **fields))
    message = response.json().get("message", "")
    assert (response.status_code, text in message, CANARY in response.text) == (code, True, False)


@pytest.mark.parametrize(
    ("patch", "code"),
    [
        ({"stringData": {"k": "w"}}, 422),
        ({"stringData": {"k": "v"}}, 200),
        ({"immutable": False}, 422),
        ({"type": "a/b"}, 422),
    ],
)
def test_an_immutable_secret_keeps_its_data(kube, patch, code):
    kube.create(SECRETS, build("s", immutable=True, stringData={"k": "v"}))
    assert kube.patch(f"{SECRETS}/s", patch).status_code == code


def test_a_masked_user_gets_a_secret_that_go_can_decode_and_that_keeps_its_values(kube):
    kube.create(SECRETS, build_secret())
    user = create_user("bob", "operator")
    masked, path = KubeClient(user, kube.cluster), f"{SECRETS}/app-keys"
    seen = masked.get(path)
    assert (seen["data"], CANARY in json.dumps(seen)) == ({"api": "PG1hc2tlZD4="}, False)
    seen["data"]["more"] = "bmV3"
    assert CANARY not in json.dumps(require_success(masked.send("PUT", path, seen)))
    assert kube.get(path)["data"] == {"api": f"{CANARY}00", "more": "bmV3"}
    assert masked.patch(path, {"data": {"copy": "PG1hc2tlZD4="}}).status_code == 422
    assert masked.send("POST", SECRETS, build("copy", data={"api": "PG1hc2tlZD4="})).status_code == 422
    assert "scheduler.view_sensitive_values" in masked.send("GET", SECRETS, **HELM).json()["message"]


def test_a_cluster_role_binding_has_no_namespace_and_says_that_it_has_no_effect(kube):
    binding = build("system:b", roleRef={"kind": "ClusterRole", "name": "r"}, subjects=[{"kind": "User", "name": "u"}])
    assert "they have no effect" in kube.send("POST", BINDINGS, binding)["Warning"]
    assert "namespace" not in kube.get(f"{BINDINGS}/system:b")["metadata"]
    assert list(kube.print_table(BINDINGS)[0].values()) == ["system:b", "ClusterRole/r", "0s", "u", "", ""]
    assert "cannot change roleRef" in kube.patch(f"{BINDINGS}/system:b", {"roleRef": {"name": "other"}}).text
    assert "roleRef.name: Required value" in kube.send("POST", BINDINGS, build("empty")).text
    require_success(kube.send("DELETE", f"{BINDINGS}/system:b"))
    assert kube.get(BINDINGS)["items"] == []


def test_a_quota_counts_secrets_and_leases(kube):
    names, quotas = ("secrets", "count/leases.coordination.k8s.io"), "api/v1/namespaces/default/resourcequotas"
    kube.create(quotas, build("q", spec={"hard": dict.fromkeys(names, "5")}))
    kube.create(SECRETS, build("s"))
    kube.create("apis/coordination.k8s.io/v1/namespaces/default/leases", build("l"))
    assert kube.get(f"{quotas}/q")["status"]["used"] == dict.fromkeys(names, "1")


def test_an_inert_write_has_no_forecast_starts_no_run_and_leaves_the_last_cycle_shown(kube):
    kube.create(PODS, build_pod("web"))
    kube.create(SECRETS, build("first"))
    assert len(build_forecast_bar(*reload(kube)).edits) == 1
    cycle_step(kube.cluster.pk)
    KubeClient(create_user("eve", "admin"), kube.cluster, "live").create(SECRETS, build("second"))
    cluster, log = reload(kube)
    assert (len(build_forecast_bar(cluster, log).edits), cluster.wanted) == (1, Cluster.Wanted.PAUSED)
    assert describe_steps(cluster, Position(cluster.seq)).cycle == 1


@pytest.mark.slow
def test_inert_objects_change_no_diagnosis_until_a_secret_is_deleted(kube, capsys):
    def diagnose():
        with suppress(SystemExit, CommandError):
            call_command("diagnose", "--cluster", "lab")
        return "".join(capsys.readouterr())

    kube.create(PODS, build_pod("user", nodeName="node-1"))
    before = diagnose()
    kube.create(SECRETS, build("s"))
    ingress = build("i", spec={"defaultBackend": {"service": {"name": "s", "port": {"number": 80}}}})
    kube.create("apis/networking.k8s.io/v1/namespaces/default/ingresses", ingress)
    assert diagnose() == before != ""
    require_success(kube.send("DELETE", f"{SECRETS}/s"))
    assert "what depends on it is not simulated" in diagnose()


def list_entries(kube):
    return [edit.change.action for edit in reload(kube)[1].edits]


def record_release(kube, revision, status):
    name = f"sh.helm.release.v1.site.v{revision}"
    record = {"metadata": {"name": name, "labels": {"status": status}}, "type": "helm.sh/release.v1"}
    method, path = ("POST", SECRETS) if status.startswith("pending") else ("PUT", f"{SECRETS}/{name}")
    require_success(kube.send(method, path, record, **HELM))
    kube.run()


@pytest.mark.slow
@pytest.mark.parametrize("has_service", [False, True])
def test_a_command_is_not_given_the_forecast_of_only_its_last_part(kube, has_service):
    record_release(kube, 1, "pending-install")
    service = {"metadata": {"name": "web"}, "spec": {"ports": [{"port": 80}]}}
    writes = [(DEPLOYMENTS, build_deployment("web")), ("api/v1/namespaces/default/services", service)]
    for path, manifest in writes[: 1 + has_service]:
        kube.create(path, manifest, **HELM)
        forecast_last(reload(kube)[0])
        kube.run()
    record_release(kube, 1, "deployed")
    assert len(list_entries(kube)) == 1
    assert "default/web" in services.edit_result(kube.cluster.pk, 1).summary


def test_a_rollback_is_named_as_one(kube):
    for revision, command in enumerate(("install", "rollback"), 1):
        record_release(kube, revision, f"pending-{command}")
        record_release(kube, revision, "deployed")
    assert list_entries(kube) == ["Install Helm release", "Roll back Helm release"]


@pytest.mark.slow
def test_each_helm_command_is_one_entry_which_undo_takes_back_whole(kube, monkeypatch):
    monkeypatch.setattr("scheduler.selectors.edits._LISTED", 4)

    record_release(kube, 1, "pending-install")
    for number in range(3):
        kube.create(DEPLOYMENTS, build_deployment(f"web-{number}", 1), **HELM)
        kube.run()
    record_release(kube, 1, "deployed")
    assert list_entries(kube) == ["Install Helm release"]
    record_release(kube, 2, "pending-upgrade")
    record_release(kube, 1, "superseded")
    record_release(kube, 2, "deployed")
    record_release(kube, 2, "uninstalling")
    for path in (f"{DEPLOYMENTS}/web-0", *(f"{SECRETS}/sh.helm.release.v1.site.v{number}" for number in (1, 2))):
        require_success(kube.send("DELETE", path, **HELM))
        kube.run()
    assert list_entries(kube) == [f"{verb} Helm release" for verb in ("Install", "Upgrade", "Uninstall")]
    browser = log_in(create_user("eve", "admin"))
    for secrets, deployments in ((2, 3), (1, 3), (0, 0)):
        browser.post(reverse("edit-restore", args=["lab"]), {"to": "undo", "edit": reload(kube)[1].last.first_seq})
        assert [len(kube.get(path)["items"]) for path in (SECRETS, DEPLOYMENTS)] == [secrets, deployments]


@pytest.mark.slow
@pytest.mark.parametrize(("revision", "status"), [(2, "pending-rollback"), (1, "uninstalling")])
def test_an_interrupted_helm_command_ends_where_the_next_begins(kube, revision, status):
    kube.create("api/v1/namespaces", {"metadata": {"name": "first"}}, **HELM)
    record_release(kube, 1, "pending-install")
    path = f"{SECRETS}/sh.helm.release.v1.site.v1"
    require_success(kube.send("PUT", path, kube.get(path) | {"data": {"hook": "bmV3"}}, **HELM))
    assert list_entries(kube) == ["Install Helm release"]
    record_release(kube, revision, status)
    assert list_entries(kube)[:-1] == ["Install Helm release"]


@pytest.mark.slow
@pytest.mark.parametrize("undoes_a_step", [False, True])
def test_the_undo_command_takes_back_a_whole_helm_command(kube, undoes_a_step):
    kube.create(SECRETS, build_secret())
    record_release(kube, 1, "pending-install")
    kube.create(DEPLOYMENTS, build_deployment("web", 1), **HELM)
    kube.run()
    if undoes_a_step:
        undo(kube.cluster.pk)
        kube.run()
    record_release(kube, 1, "deployed")
    assert undo(kube.cluster.pk)[0].text == "the edit “Install Helm release: default/site”"
    assert [len(kube.get(path)["items"]) for path in (SECRETS, DEPLOYMENTS)] == [1, 0]


@pytest.mark.sweep
@pytest.mark.parametrize("media_type", ["application/json", "application/vnd.kubernetes.protobuf"])
@pytest.mark.parametrize(
    ("error", "code", "text"), [(OperationalError, 503, "This request saved nothing."), (KeyError, 500, "server log")]
)
def test_a_failure_of_the_server_is_a_status(kube, monkeypatch, media_type, error, code, text):
    def fail(*arguments):
        raise error("database or disk is full")

    monkeypatch.setattr("dashboard.kube.views._write", fail)
    kube.client.raise_request_exception = False
    status = kube.send("POST", SECRETS, build_secret(), media_type).json()
    assert (status["kind"], status["code"]) == ("Status", code)
    assert text in status["message"]


@pytest.mark.parametrize(("plural", "field"), [("configmaps", "data"), ("secrets", "stringData")])
def test_a_stored_scheduler_configuration_points_to_profiles(kube, plural, field):
    path = f"api/v1/namespaces/default/{plural}"
    body = {"metadata": {"name": "packing"}, field: {"config": "kind: KubeSchedulerConfiguration"}}
    assert "Profiles" in kube.send("POST", path, body)["Warning"]
    assert "Warning" not in kube.patch(f"{path}/packing", {field: {"note": "See KubeSchedulerConfiguration"}})
    as_json = {field: {"config": '{"kind":"KubeSchedulerConfiguration"}'}}
    assert "Profiles" in kube.patch(f"{path}/packing", as_json)["Warning"]


@pytest.mark.slow
def test_a_secret_from_a_scenario_is_served_without_string_data(kube):
    secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "key"}, "stringData": {"a": "b"}}
    steps = [{"at": "1s", "action": "add", "object": secret}]
    scenario_load(kube.cluster.pk, read_scenario("steps.json", json.dumps(steps)))
    kube.run()
    served = kube.get(f"{SECRETS}/key")
    assert (served["data"], "stringData" in served) == ({"a": "Yg=="}, False)
