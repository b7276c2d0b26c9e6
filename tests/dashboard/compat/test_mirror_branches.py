"""The branch of a what-if whose sensitive values were dropped."""

import json

import pytest

from scheduler import services, store
from scheduler.compat.replays import open_branch
from scheduler.engine.errors import Refused
from scheduler.engine.simulation.driver import Budget, Driver, wait_for_any_timer
from tests.dashboard.roles import create_user, log_in
from tests.dashboard.what_if.jobs import RELEASE, cluster, dump_jobs, finish, mirror, start
from tests.what_if.custom_resources import CANARY, CNPG, resource, rollout, running_rollout
from tests.what_if.manifests import pod, zoned_nodes

pytestmark = [pytest.mark.django_db, pytest.mark.database_specific]
__all__ = ["cluster", "mirror"]


@pytest.mark.slow
def test_a_branch_plays_the_rollout_that_a_dropped_value_caused(mirror):
    job, operator = finish(start(mirror, RELEASE)), log_in(create_user("olga", "operator"))
    assert job.result["workloads"][0]["status"] == "updated"
    assert "values were dropped" in operator.get(f"/c/shop/what-if/{job.pk}/").text
    assert "has placeholders" in operator.post(f"/c/shop/what-if/{job.pk}/branch/", follow=True).text
    branch = mirror.branches.get()
    state = store.state_at(branch.pk)
    Driver(state, wait=wait_for_any_timer).run_until(budget=Budget(steps=100))
    assert len(state.pods) == 2
    assert state.pods.keys().isdisjoint(store.state_at(mirror.pk).pods)
    with pytest.raises(Refused, match="dropped the sensitive values of Deployment default/web"):
        open_branch(finish(start(branch, RELEASE)))


def test_a_branch_plays_the_rollout_of_a_custom_resource():
    live = running_rollout(rollout(1, CANARY), 1, "a1", "b1", "c1")
    shop = services.cluster_create("shop", [*zoned_nodes(), *live, pod("db-1", "a1", owner=(CNPG, "Cluster", "db"))])
    changed = [rollout(1, CANARY, "app:2"), resource(CNPG, "Cluster", "db", password="canary-secret")]
    release = {"apiVersion": "v1", "kind": "List", "items": changed}
    job = finish(start(shop, {"kind": "apply", "manifest": json.dumps(release), "seeds": 1}))
    assert (job.verdict, "canary-secret" in dump_jobs()) == ("ok", False)
    state = store.state_at(open_branch(job).pk)
    Driver(state, wait=wait_for_any_timer).run_until(budget=Budget(steps=200))
    images = [pod.spec.containers[0].image for pod in state.pods.values() if pod.name.startswith("web")]
    assert images == ["app:2"] * 3
