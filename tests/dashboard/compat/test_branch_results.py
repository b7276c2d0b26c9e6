"""Actions that end on their result: a fix or an analysis is run in a branch, and compared with its parent."""

import re

import pytest

from scheduler import store
from scheduler.manifests.sources import Source
from scheduler.models import Cluster
from scheduler.selectors.problems import get_audit
from scheduler.services.analyses import what_if
from scheduler.services.loading.imports import cluster_import
from scheduler.what_if.question import Question
from tests.dashboard.what_if.pages import read_heading
from tests.scheduler.builders import a_cluster
from tests.scheduler.management.builders import REAL
from tests.scheduler.what_if_tasks import run_waiting_tasks
from tests.what_if.manifests import ZONE, budget, deployment, running, zoned_nodes

pytestmark = [pytest.mark.django_db, pytest.mark.sqlite_only]


def show_result(client, question, *objects):
    cluster = a_cluster(nodes=0, pods=0, bound=0, name="shop", more=[*zoned_nodes(), *objects])
    job = what_if.start_job(cluster, question)
    run_waiting_tasks(job.pk)
    return client.post(f"/c/shop/what-if/{job.pk}/branch/", {"play": "1"}, follow=True)


@pytest.mark.slow
def test_after_an_import_the_queues_agree_with_the_problems_and_a_fix_ends_on_its_result(admin_client, monkeypatch):
    cluster = cluster_import("real", [Source("all.json.gz", REAL / "all.json.gz")]).cluster
    audit = get_audit(cluster)
    unschedulable = {
        key for found in audit.problems if found.diagnosis.outcome == "unschedulable" for key in found.pods
    }
    with store.reading(cluster.pk) as state:
        assert unschedulable <= {queued.key for queued in state.queue.list_queue("unschedulable")}
        assert not any(pod.node_name for key, pod in state.pods.items() if key in unschedulable)
    finding = next(
        found for found in audit.findings if found.searchable and found.searchable.title.endswith("batch/filler")
    )
    pod = finding.searchable.pods[0]
    monkeypatch.setattr("dashboard.pods.presenters.fixes.BUDGET_SECONDS", 60)
    fix = admin_client.get(f"/c/real/pods/{pod}/fixes.json").json()["fixes"][0]
    assert "<fix-list" in admin_client.get(f"/c/real/pods/{pod}/").text
    order = {"fix": fix["id"], "seq": cluster.seq, "play": True}
    answer = admin_client.post(f"/c/real/pods/{pod}/fixes/", order, content_type="application/json").json()
    assert re.match(
        r"Fixed (\d+) of \1 replicas of batch/filler scheduled", read_heading(admin_client.get(answer["address"]))
    )
    assert "-at-" not in answer["cluster"]


@pytest.mark.slow
def test_an_outage_is_played_to_its_end_and_can_be_replayed(admin_client):
    web = running(deployment("web", 3, "3"), "a1", "b1", "c1")
    response = show_result(admin_client, Question("outage", selector=f"{ZONE}=a"), *web)
    assert read_heading(response) == "fails The change leaves default/web degraded: Insufficient cpu."
    marks = {name: response.context[key] for name, key in (("start", "start"), ("end", "seq"))}
    assert admin_client.post("/c/shop-outage/what-if/replay/", marks).url == "/c/shop-outage/"
    with store.reading(Cluster.objects.get(name="shop-outage").pk) as state:
        assert (len(state.pods), state.node_timers.check_us > state.now_us) == (3, True)


def test_a_branch_in_which_nothing_breaks_does_not_hide_that_the_drain_is_blocked(admin_client):
    web = [*running(deployment("web", 1), "a1"), budget("web", minAvailable=1)]
    response = show_result(admin_client, Question("drain", nodes=("a1",)), *web)
    assert read_heading(response).startswith("fails Node a1 cannot be drained: PodDisruptionBudget")
