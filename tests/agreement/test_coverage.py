"""What a cluster's input lacked gives the same answer wherever its objects go."""

# ruff: noqa: F811
import json

import pytest

from scheduler import services
from scheduler.engine.objects.kinds import STORED_KINDS
from scheduler.engine.settings import Settings
from scheduler.models import Cluster, Event
from scheduler.models.mirror import Mirror
from scheduler.services.loading.retention import prune_history
from scheduler.services.resources.mirrors import create_mirror
from tests.agreement.served_cluster import BUDGETS, DRAIN, SPREADS, build_objects, drain, save, serve
from tests.agreement.what_if_entry_points import ask_everywhere
from tests.dashboard.roles import ApiClient
from tests.manifests.api_server import PODS, api  # noqa: F401
from tests.scheduler.builders import a_cluster
from tests.scheduler.commands import run, written
from tests.scheduler.mirror.running import wait_until, watching
from tests.what_if.manifests import node

pytestmark = pytest.mark.usefixtures("plain_static")
USES_SPREAD = {"apps.kruise.io/matched-workloadspread": '{"name":"zones","subset":"z"}'}


def get_answer(result):
    return result["verdict"], result["unknowns"], result["assumptions"][0]


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
@pytest.mark.sqlite_only
def test_a_forbidden_list_follows_a_mirror_into_branches_exports_and_dumps(
    api, admin_client, admin_user, capsys, tmp_path
):
    serve(api)
    api.statuses[BUDGETS, 0] = 403
    mirror = create_mirror("prod", "prod")
    with watching(api, mirror) as lines:
        wait_until(lambda: "In sync." in lines)
        lacking = Cluster.objects.get().seq
        branch = services.cluster_branch(mirror.pk, name="branch")
        body = {"kind": "drain", "selector": DRAIN[2]}
        results = ask_everywhere(capsys, admin_client, admin_user, mirror.cluster, DRAIN, body)
        files = [
            save(capsys, tmp_path / "export.yaml", "export_cluster", "prod"),
            save(capsys, tmp_path / "export.json", "export_cluster", "branch", "-o", "json"),
            save(capsys, tmp_path / "dump.json", "dump", "--kubeconfig", api.kubeconfig),
        ]
        results["live"] = drain(capsys, "--kubeconfig", api.kubeconfig)
        del api.statuses[BUDGETS, 0]
        wait_until(lambda: not Mirror.objects.get().warnings)
    assert drain(capsys, "--cluster", "prod")["verdict"] == "ok"

    (download := tmp_path / "download.json").write_bytes(
        admin_client.get(f"/c/prod/objects.json?at={lacking}").getvalue()
    )
    results["branch"] = ask_everywhere(capsys, admin_client, admin_user, branch, DRAIN, body)["API"]
    for file in (*files, download):
        results[file.name] = drain(capsys, "-f", file)
        assert run(capsys, "import_cluster", "copy", "-f", file, "--replace").status == 0
        results[f"import of {file.name}"] = drain(capsys, "--cluster", "copy")
    verdict, unknowns, version = get_answer(results["command"])
    assert (verdict, len(unknowns), "1.33.4" in version) == ("unknown", 1, True)
    assert "poddisruptionbudgets.policy" in unknowns[0]
    assert {name: get_answer(result) for name, result in results.items()} == dict.fromkeys(
        results, (verdict, unknowns, version)
    )
    [notice] = ApiClient(admin_user).get("/clusters/branch/problems").json()["notices"]
    assert (notice["code"], notice["is_omission"]) == ("list-forbidden", True)
    assert "poddisruptionbudgets.policy" in admin_client.get("/c/branch/problems/").content.decode()
    assert run(capsys, "import_cluster", "hidden", "-f", download, "--anonymise").status == 0
    lists = json.loads(download.read_text())["podium"]["coverage"]["lists"]
    for name in ("events", *(kind.resource for kind in STORED_KINDS if kind.is_for_admission)):
        del lists[name]  # anonymising drops them
    assert json.loads(run(capsys, "export_cluster", "hidden", "-o", "json").out)["podium"]["coverage"]["lists"] == lists


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_pruning_and_restarting_keep_what_a_mirror_lacks(api, capsys):
    serve(api)
    api.statuses[BUDGETS, 0] = 403
    mirror, logged = create_mirror("prod", "prod"), []
    for name in ("c", "d"):
        with watching(api, mirror) as lines:
            wait_until(lambda: "In sync." in lines)
            api.put("/api/v1/nodes", node(name, "z"), "ADDED")
            wait_until(Event.objects.filter(object_key=f"Node//{name}").exists)
        logged.append(Event.objects.filter(kind="CoverageChanged").count())
    assert logged[0] == logged[1]
    prune_history(mirror.pk, 2**62)
    assert not Event.objects.filter(kind="CoverageChanged").exists()
    assert drain(capsys, "--cluster", "prod")["verdict"] == "unknown"


@pytest.mark.slow
@pytest.mark.django_db
@pytest.mark.parametrize("is_mirror", [True, False], ids=["mirror's warning", "import's omission"])
def test_a_sentence_that_a_release_stored_is_still_an_omission(is_mirror, capsys, tmp_path):
    sentence = "Any wording at all."
    settings = Settings() if is_mirror else Settings(omissions=(sentence,))
    cluster = a_cluster(0, 0, 0, "old", more=build_objects(), settings=settings)
    if is_mirror:
        Mirror.objects.create(cluster=cluster, warnings=[sentence])
    results = [drain(capsys, "--cluster", "old")]
    results.append(drain(capsys, "-f", save(capsys, tmp_path / "old.yaml", "export_cluster", "old")))
    branch = services.cluster_branch(cluster.pk, name="branch")
    services.cluster_delete(cluster.pk)
    services.profile_change(branch.pk, {}, settings=Settings(cycle_us=5))
    results.append(drain(capsys, "--cluster", "branch"))
    assert [(result["verdict"], result["unknowns"]) for result in results] == [("unknown", [sentence])] * 3


@pytest.mark.parametrize("name", ["incident.yaml", "incident (5xx).yaml", "403 Forbidden, not simulated.yaml"])
def test_the_name_of_a_file_does_not_change_the_verdict(name, capsys, tmp_path):
    (file := tmp_path / name).write_text("apiVersion: v1\nkind: Namespace\nmetadata: {name: a, name: b}\n")
    result = drain(capsys, *written(tmp_path, build_objects()), "-f", file)
    assert result["verdict"] == "ok"
    assert any(name in text for text in result["assumptions"])


def test_an_object_with_a_misspelt_kind_is_an_omission(capsys, tmp_path):
    misspelt = {"apiVersion": "policy/v1", "kind": "podDisruptionBudget", "metadata": {"name": "web"}}
    assert drain(capsys, *written(tmp_path, [*build_objects(), misspelt]))["verdict"] == "unknown"


@pytest.mark.slow
@pytest.mark.parametrize(("annotations", "verdict"), [(None, "ok"), (USES_SPREAD, "unknown")])
def test_a_kind_that_old_roles_and_dumps_lack_matters_only_where_pods_use_it(
    api, annotations, verdict, capsys, tmp_path
):
    def ask(*source):
        result = drain(capsys, *source)
        return result["verdict"], any("workloadspreads.apps.kruise.io" in text for text in result["assumptions"])

    serve(api, annotations)
    assert ask("--kubeconfig", api.kubeconfig) == ("ok", False)  # the list was read, and is empty
    api.statuses[SPREADS, 0] = 403
    assert ask("--kubeconfig", api.kubeconfig) == (verdict, True)
    assert ask(*written(tmp_path, build_objects(annotations))) == (verdict, True)


@pytest.mark.slow
@pytest.mark.sweep
@pytest.mark.parametrize(
    ("path", "kind"),
    [
        ("/api/v1/serviceaccounts", "ServiceAccount"),
        ("/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies", "ValidatingAdmissionPolicy"),
        ("/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations", "MutatingWebhookConfiguration"),
    ],
)
def test_a_forbidden_list_that_could_refuse_a_replacement_gives_no_verdict(api, path, kind, capsys, tmp_path):
    serve(api)
    live = "--kubeconfig", api.kubeconfig
    assert drain(capsys, *live)["verdict"] == "ok"
    api.statuses[path, 0] = 403
    for source in (live, ("-f", save(capsys, tmp_path / "dump.json", "dump", *live))):
        result = drain(capsys, *source)
        assert result["verdict"] == "unknown"
        assert f"forbidden to list a kind that could stop this: {kind}. Read the cluster with" in result["summary"]
        assert drain(capsys, *source, "--complete")["verdict"] == "ok"


@pytest.mark.django_db
def test_an_export_keeps_the_scheduler_configuration(capsys, tmp_path):
    profile = {"schedulerName": "default-scheduler", "plugins": {"score": {"disabled": [{"name": "ImageLocality"}]}}}
    header = {"apiVersion": "kubescheduler.config.k8s.io/v1", "kind": "KubeSchedulerConfiguration"}
    a_cluster(name="tuned", configuration=header | {"profiles": [profile]})
    file = save(capsys, tmp_path / "tuned.yaml", "export_cluster", "tuned")
    assert "ImageLocality" not in run(capsys, "explain", "-f", file, "--pod", "web-0", "--node", "node-0").out
    a_cluster(name="plain")
    file = save(capsys, tmp_path / "plain.yaml", "export_cluster", "plain")
    assert "ImageLocality" in run(capsys, "explain", "-f", file, "--pod", "web-0", "--node", "node-0").out
