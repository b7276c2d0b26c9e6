"""Reading a live cluster: what is asked, and what is told when that fails."""

# ruff: noqa: F811
import json

import pytest
import yaml
from django.core.management import call_command

from scheduler.engine.notices import UNREAD_AUTOSCALER_STATUS
from scheduler.manifests.demo import rollout_manifests
from scheduler.manifests.live.lists import RESOURCES, read_version
from scheduler.manifests.live.node_groups import STATUS_PATH
from scheduler.models import Pod, QueueEntry
from tests.autoscaler_inputs import a_group_status, a_status
from tests.manifests.api_server import PODS, TOKEN, api  # noqa: F401
from tests.manifests.live_reading import read, refusal
from tests.scheduler.commands import run
from tests.what_if.manifests import node, pod

EXEC = "client.authentication.k8s.io/v1"


def plugin(script):
    return {"exec": {"apiVersion": EXEC, "command": "sh", "args": ["-c", script]}}


def test_every_page_is_read_and_kruise_is_not_missed(api):
    report = read(api)
    assert (report.total.taken, api.asked.count(PODS), report.warnings, report.faults.count) == (6, 3, [], 0)
    assert {path for path in api.asked if "secret" in path or "configmap" in path} == {STATUS_PATH}


@pytest.mark.sweep
@pytest.mark.parametrize("flags", [(), ("--redact",)])
def test_a_dump_keeps_only_the_groups_of_the_autoscalers_status(api, capsys, flags):
    api.documents[STATUS_PATH] = a_group_status(time="unread")
    dump = run(capsys, "dump", "--kubeconfig", api.kubeconfig, *flags).out
    [group] = json.loads(dump)["podium"]["autoscaling"]["node_groups"]
    assert (group["name"], group["max_size"], "unread" in dump) == ("main", 5, False)


@pytest.mark.sweep
@pytest.mark.parametrize(("status", "body"), [(403, {}), (500, {}), (None, []), (None, a_status("{"))])
def test_a_status_that_cannot_be_read_costs_nothing_else(api, status, body):
    api.statuses[STATUS_PATH, 0], api.documents[STATUS_PATH] = status, body
    report = read(api)
    assert (report.total.taken, report.warnings) == (6, [UNREAD_AUTOSCALER_STATUS])


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("status", "options", "is_dumped", "expected"),
    [
        (403, (), False, ("unknown", 2)),
        (403, (), True, ("unknown", 2)),
        (403, ("--node-group", "main:3:5"), False, ("ok", 0)),
        (403, ("--no-autoscaler",), False, ("ok", 2)),
        (404, (), False, ("ok", 2)),
    ],
)
def test_a_managed_pool_may_have_a_minimum_if_the_status_is_forbidden(
    api, capsys, tmp_path, status, options, is_dumped, expected
):
    api.lists["/api/v1/nodes"] = [node(name) for name in "abc"]
    for manifest in api.lists["/api/v1/nodes"]:
        manifest["metadata"].setdefault("labels", {})["cloud.google.com/gke-nodepool"] = "main"
    api.lists[PODS], api.statuses[STATUS_PATH, 0], source = [pod("web", "a")], status, ("--kubeconfig", api.kubeconfig)
    if is_dumped:
        (tmp_path / "dump.json").write_text(run(capsys, "dump", *source).out)
        source = "-f", tmp_path / "dump.json"
    result = json.loads(run(capsys, "what_if", "scale-down", *source, *options, "-o", "json").out)
    assert (result["verdict"], len(result["nodes_removed"])) == expected


def test_an_older_kruise_is_read_in_its_version(api):
    (united,) = (one for one in rollout_manifests() if one["kind"] == "UnitedDeployment")
    api.lists["/apis/apps.kruise.io/v1alpha1/uniteddeployments"] = [united]
    assert read(api).of("UnitedDeployment").taken == 1


def test_a_forbidden_list_that_is_optional_is_a_warning(api):
    api.statuses["/apis/batch/v1/jobs", 0] = 403
    assert [one.objects for one in read(api).warnings] == [("jobs.batch",)]


@pytest.mark.parametrize(
    ("first", "status", "words"),
    [
        (0, 403, "cannot list pods"),
        (0, 404, "Is it a Kubernetes API server"),
        (2, 410, "expired before its last page"),
        (2, 500, "answered 500"),
        (0, 302, "answered 302"),
        (0, 200, "not a Kubernetes list"),
    ],
)
def test_a_list_that_fails_ends_the_import(api, first, status, words):
    api.statuses[PODS, first] = status
    assert words in refusal(api)


@pytest.mark.parametrize(
    ("config", "words"),
    [
        ({"user": {"token": "old"}}, "401 Unauthorized"),
        ({"server": f"http://me:{TOKEN}@127.0.0.1:1"}, "cannot be reached"),
        ({"server": "https://127.0.0.1:{port}"}, "TLS connection"),
        ({"user": {"tokenFile": "/nonexistent"}}, "file that cannot be read"),
        ({"user": plugin(f"echo {TOKEN} >&2; exit 1")}, "credential plugin (exec) failed"),
    ],
)
def test_what_keeps_podium_out_is_told_without_credentials(api, caplog, config, words):
    api.configure(**config)
    assert words in refusal(api)
    assert TOKEN not in caplog.text


def test_a_credential_plugin_gives_the_token(api):
    credential = json.dumps({"apiVersion": EXEC, "kind": "ExecCredential", "status": {"token": TOKEN}})
    api.configure(user=plugin(f"echo '{credential}'"))
    assert read(api).total.taken == 6


@pytest.mark.parametrize("text", [f"token: [{TOKEN}", TOKEN, "", "{}", "contexts: [{name: a}]"])
def test_a_broken_kubeconfig_is_not_quoted(api, text):
    api.kubeconfig.write_text(text)
    assert "The kubeconfig" in refusal(api)


@pytest.mark.parametrize("limit", [{"pages": 2}, {"objects": 3}, {"total_bytes": 900}, {"value_bytes": 99}])
def test_what_is_read_is_bounded(api, limit):
    assert "expected at most" in refusal(api, **limit)


def test_a_silent_server_is_given_up_on(api):
    api.hangs = True
    assert "did not respond within" in refusal(api, answer_seconds=0.3)


def test_the_wait_for_an_answer_can_be_cancelled(api):
    def cancel(*told):
        if api.asked:
            raise InterruptedError

    api.hangs = True
    with pytest.raises(InterruptedError):
        read(api, cancel)


def test_the_documented_role_allows_just_what_is_listed(settings):
    role = yaml.safe_load((settings.BASE_DIR / "docs/examples/reader-role.yaml").read_text())
    status = {"resources": ["configmaps"], "resourceNames": ["cluster-autoscaler-status"], "verbs": ["get"]}
    assert role["rules"].pop(1) == {"apiGroups": [""], **status}
    assert role["rules"] == [
        {"apiGroups": [group], "resources": list(names), "verbs": ["get", "list", "watch"]}
        for group, names in RESOURCES.items()
    ]


@pytest.mark.django_db
def test_the_command_reads_reschedules_and_anonymises(api):
    call_command("import_cluster", "mine", f"--kubeconfig={api.kubeconfig}", "--pods=reschedule", "--anonymise")
    assert QueueEntry.objects.count() == Pod.objects.filter(name__startswith="pod-").count() == 5


@pytest.mark.parametrize("arguments", [[], ["-f", "a.json", "--context", "prod"]])
@pytest.mark.django_db
def test_the_command_wants_one_source(arguments, capsys):
    with pytest.raises(SystemExit):
        call_command("import_cluster", "mine", *arguments)
    assert "either files" in capsys.readouterr().err


@pytest.mark.sweep
@pytest.mark.parametrize("statuses", [[429] * 10, [500, 504, 503], [410], [410, 410]])
def test_a_list_outlasts_what_kubectl_outlasts_and_no_page_is_read_twice(api, statuses):
    api.once[PODS, 2], api.retry_after = list(statuses), "0"
    report = read(api)
    assert (report.of("Pod").found, report.total.taken, api.once[PODS, 2]) == (5, 6, [])


def test_retries_end(api):
    api.statuses[PODS, 0], api.retry_after = 429, "0"
    assert "too busy" in refusal(api)
    assert api.asked.count(PODS) == 11


@pytest.mark.slow
def test_a_broken_optional_group_is_a_warning(api):
    api.lists["/apis/apps.kruise.io/v1beta1/clonesets"] = []
    api.statuses["/apis/apps.kruise.io/v1beta1/clonesets", 0] = 500
    assert [one.objects for one in read(api).warnings] == [("clonesets.apps.kruise.io",)]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("discovery", "is_missed"),
    [(404, False), (["deviceclasses"], False), (["devicetaintrules"], True), (403, True), (503, True), (200, True)],
)
def test_a_forbidden_list_is_missed_unless_discovery_shows_that_it_is_not_served(api, discovery, is_missed):
    for version in ("v1", "v1beta2", "v1beta1", "v1alpha3"):
        api.statuses[f"/apis/resource.k8s.io/{version}/devicetaintrules", 0] = 403
        api.documents[f"/apis/resource.k8s.io/{version}"] = {"resources": [{"name": "deviceclasses"}]}
    if isinstance(discovery, int):
        api.statuses["/apis/resource.k8s.io/v1alpha3", 0] = discovery
    else:
        api.documents["/apis/resource.k8s.io/v1alpha3"] = {"resources": [{"name": name} for name in discovery]}
    assert [warning.objects for warning in read(api).warnings] == [("devicetaintrules.resource.k8s.io",)] * is_missed


@pytest.mark.slow
def test_an_old_server_is_asked_for_the_beta_version_of_budgets(api):
    budget = {"apiVersion": "policy/v1beta1", "kind": "PodDisruptionBudget", "metadata": {"name": "b"}, "spec": {}}
    api.statuses["/apis/policy/v1/poddisruptionbudgets", 0] = 404
    api.lists["/apis/policy/v1beta1/poddisruptionbudgets"] = [budget]
    report = read(api)
    assert (report.of("PodDisruptionBudget").taken, report.warnings) == (1, [])


@pytest.mark.parametrize(
    ("emulated", "version"),
    [("34", "1.34.3"), ("34+", "1.34.3"), ("35", "1.35.1"), ("", "1.35.1"), (None, "1.35.1"), ("new", "1.35.1")],
)
def test_a_server_that_emulates_an_older_release_is_simulated_as_that_release(emulated, version):
    info = {"gitVersion": "v1.35.1-eks-1", "emulationMajor": "1", "emulationMinor": emulated}
    assert read_version(200, json.dumps(info).encode()) == version
