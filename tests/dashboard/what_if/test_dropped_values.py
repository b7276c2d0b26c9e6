"""Try, for a what-if whose release has sensitive values."""

import json

import pytest

from scheduler import services, store
from tests.dashboard.board.edits.forecasting import finish_run
from tests.dashboard.what_if.jobs import RELEASE, cluster, dump_jobs, finish, mirror, start
from tests.dashboard.what_if.pages import PAGE, read_heading
from tests.what_if.custom_resources import CANARY, CNPG, resource, rollout, running_rollout
from tests.what_if.manifests import pod, zoned_nodes

pytestmark = [pytest.mark.django_db, pytest.mark.database_specific]
__all__ = ["cluster", "mirror"]


@pytest.mark.slow
@pytest.mark.parametrize("is_branch", [False, True])
def test_a_dropped_value_causes_a_rollout_that_is_not_tried(mirror, operator, is_branch):
    cluster = services.cluster_branch(mirror.pk) if is_branch else mirror
    job = finish(start(cluster, RELEASE))
    assert job.result["workloads"][0]["status"] == "updated"
    page = f"/c/{cluster.name}/what-if/{job.pk}/"
    assert "values were dropped" in operator.get(page).text
    refusal = operator.post(f"{page}try/")
    assert refusal.status_code == 409
    assert "dropped the sensitive values of Deployment default/web" in read_heading(refusal)
    assert (cluster.branches.exists(), cluster.edits.exists()) == (False, False)


def test_the_rollout_of_a_custom_resource_is_tried_beside_a_password(operator):
    live = running_rollout(rollout(1, CANARY), 1, "a1", "b1", "c1")
    shop = services.cluster_create("shop", [*zoned_nodes(), *live, pod("db-1", "a1", owner=(CNPG, "Cluster", "db"))])
    changed = [rollout(1, CANARY, "app:2"), resource(CNPG, "Cluster", "db", password="canary-secret")]
    release = {"apiVersion": "v1", "kind": "List", "items": changed}
    job = finish(start(shop, {"kind": "apply", "manifest": json.dumps(release), "seeds": 1}))
    assert (job.verdict, "canary-secret" in dump_jobs()) == ("ok", False)
    response = operator.post(f"{PAGE}{job.pk}/try/")
    assert response.status_code == 302, read_heading(response)
    finish_run(shop)
    pods = store.state_at(shop.pk).pods.values()
    assert [pod.spec.containers[0].image for pod in pods if pod.name.startswith("web")] == ["app:2"] * 3
