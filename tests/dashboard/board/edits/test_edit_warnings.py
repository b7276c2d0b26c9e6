"""Problems and Compare warn of what an edit may yet break, for as long as it may."""

import io

import pytest
from django.core.management import call_command

from scheduler import services
from scheduler.engine.objects import merge_patch
from scheduler.services.accounts.tokens import create_api_token
from tests.dashboard.board.edits.forecasting import run_edit
from tests.scheduler.builders import a_node
from tests.what_if.manifests import deployment

pytestmark = [pytest.mark.django_db, pytest.mark.sqlite_only, pytest.mark.usefixtures("plain_static")]
NODE = merge_patch(a_node("a"), {"metadata": {"labels": {"pool": "web"}}})
HIGH = {"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass", "metadata": {"name": "high"}, "value": 5}
CHANGES = {
    "relabel": (lambda pk: services.objects_replace(pk, [a_node("a")]), "would fit on no node", NODE),
    "delete": (lambda pk: services.objects_delete(pk, [("PriorityClass", "", "high")]), "high is deleted", HIGH),
}


@pytest.mark.sweep
@pytest.mark.parametrize(("change", "is_run"), [("relabel", False), ("relabel", True), ("delete", False)])
def test_a_warning_about_a_workload_that_the_snapshot_lacks_lasts_until_the_repair(
    admin_client, admin_user, change, is_run
):
    commit, words, repair = CHANGES[change]
    cluster, web = services.cluster_create("test", [NODE, HIGH]), deployment("web", 1)
    web["spec"]["template"]["spec"] |= {"nodeSelector": {"pool": "web"}, "priorityClassName": "high"}
    run_edit(cluster, services.objects_replace(cluster.pk, [web]))

    def read_pages():
        compared = admin_client.get("/c/test/what-if/compare/?origin", follow=True).context["result"]
        assert "default/high" not in compared.summary
        return compared.verdict, admin_client.get("/c/test/problems/").context["warned"]

    committed = commit(cluster.pk)
    if is_run:
        run_edit(cluster, committed)
    verdict, (warning,) = read_pages()
    assert (verdict, warning.startswith("After edit 2"), words in warning) == ("unknown", True, True)
    output = io.StringIO()
    call_command("diagnose", "--cluster", "test", stdout=output, stderr=output)
    headers = {"Authorization": f"Bearer {create_api_token(admin_user, 'test')[1]}"}
    for answer in (output.getvalue(), admin_client.get("/api/v1/clusters/test/problems", headers=headers).text):
        assert "Problems cannot be ruled out" in answer
        assert words in answer
    run_edit(cluster, services.objects_replace(cluster.pk, [repair]))
    assert read_pages() == ("ok", [])
