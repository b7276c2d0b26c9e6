"""Deleting what-if jobs, their limits and turns, and what a mirror's jobs keep."""

from datetime import timedelta

import pytest
from django.utils import timezone

from scheduler import services, store
from scheduler.engine.errors import Refused
from scheduler.models.mirror import Mirror
from scheduler.models.what_if import WhatIfJob, WhatIfTask
from scheduler.services.accounts.restrictions import restrict_cluster
from scheduler.services.analyses import what_if, what_if_storage, what_if_tasks
from scheduler.services.loading import retention
from scheduler.services.loading.branch import cluster_branch
from scheduler.services.tasks import run_what_if_task
from tests.dashboard.roles import ApiClient, create_user, log_in
from tests.dashboard.what_if.jobs import DRAIN, RELEASE, build_web, cluster, dump_jobs, finish, mirror, start
from tests.dashboard.what_if.trying import try_case
from tests.what_if.manifests import ZONE, running, zoned_nodes

pytestmark = [pytest.mark.django_db, pytest.mark.database_specific]
__all__ = ["cluster", "mirror"]
EACH_ZONE = {"kind": "outage", "each": ZONE, "seeds": 1}


@pytest.fixture
def vera():
    return create_user("vera")


def cancel(job):
    what_if.cancel_job(job)
    return job


def make_old(job):
    """Return the job as the migration leaves those of earlier releases."""
    WhatIfJob.objects.filter(pk=job.pk).update(is_limited=False, drops_values=False)
    return job


@pytest.mark.sweep
@pytest.mark.parametrize("role", ["owner", "viewer", "operator"])
def test_a_job_is_deleted_by_its_user_or_an_operator(cluster, vera, role):
    user, is_allowed = vera if role == "owner" else create_user("other", role), role != "viewer"
    finished, unfinished, browser = finish(start(cluster, user=vera)), start(cluster, user=vera), log_in(user)
    url = f"/c/shop/what-if/{finished.pk}/"
    for page in (url, "/c/shop/what-if/"):
        assert (f"{url}delete/" in browser.get(page).text) == is_allowed
    codes = browser.post(f"{url}delete/"), ApiClient(user).delete(f"/clusters/shop/what-if/{unfinished.pk}")
    assert [response.status_code for response in codes] == ([302, 204] if is_allowed else [403, 403])
    assert WhatIfJob.objects.count() == WhatIfTask.objects.count() == (0 if is_allowed else 2)


def test_a_job_of_a_hidden_cluster_cannot_be_deleted(cluster, vera):
    job = start(cluster, user=vera)
    create_user("tim", "team")
    restrict_cluster("shop", ["team"])
    assert log_in(vera).post(f"/c/shop/what-if/{job.pk}/delete/").status_code == 404
    assert ApiClient(vera).delete(f"/clusters/shop/what-if/{job.pk}").status_code == 404


def test_one_user_cannot_hold_all_unfinished_jobs(cluster, vera):
    make_old(start(cluster, user=vera))
    for _ in range(what_if.MAX_UNFINISHED_JOBS_PER_USER):
        start(cluster, user=vera)
    with pytest.raises(Refused, match="5 of your analyses"):
        start(services.cluster_create("other", zoned_nodes()), user=vera)
    assert start(cluster, user=create_user("ada")).state == "waiting"


@pytest.mark.sweep
@pytest.mark.parametrize(("limit", "value", "kept"), [("MAX_STORED_JOBS", 2, 2), ("MAX_STORED_BYTES", 500, 1)])
def test_only_a_users_own_oldest_jobs_are_evicted(cluster, vera, monkeypatch, limit, value, kept):
    monkeypatch.setattr(what_if_storage, limit, value)
    spared = [cancel(make_old(start(cluster, user=vera))), cancel(start(cluster, user=create_user("ada")))]
    spared.append(start(cluster, user=vera))
    own = [cancel(start(cluster, user=vera)) for _ in range(3)] + [finish(start(cluster, user=vera))]
    assert set(WhatIfJob.objects.all()) == {*spared, *own[-kept:]}


def test_a_cancelled_job_keeps_no_manifest(cluster, vera):
    job = cancel(start(cluster, RELEASE, vera))
    assert "TOKEN" not in dump_jobs()
    assert "was cancelled" in log_in(vera).get(f"/c/shop/what-if/{job.pk}/").text


@pytest.mark.sweep
@pytest.mark.parametrize("has_workers", [True, False])
def test_users_take_turns(cluster, vera, monkeypatch, has_workers):
    order, get_analysis = [], what_if_tasks._get_analysis
    monkeypatch.setattr(what_if_tasks, "_get_analysis", lambda job: order.append(job) or get_analysis(job))
    first, second = start(cluster, EACH_ZONE, vera), start(cluster, EACH_ZONE, vera)
    small = start(cluster, DRAIN | {"seeds": 2}, create_user("ada"))
    if has_workers:
        while task := WhatIfTask.objects.filter(state="waiting").first():
            run_what_if_task(task.pk)
    else:
        monkeypatch.setattr(what_if_tasks, "alive", lambda role: False)
        monkeypatch.setattr(what_if_tasks.connections, "close_all", lambda: None)
        with monkeypatch.context() as patch:
            threads = []
            patch.setattr("threading.Thread.start", lambda thread: threads.append(thread))
            what_if_tasks.send_tasks(first.pk, [])
        threads[0].run()
    assert order == [first, small, second, small, first, second, first, second]
    assert set(WhatIfJob.objects.values_list("state", flat=True)) == {"done"}


@pytest.mark.sweep
@pytest.mark.parametrize("end", ["done", "cancelled", "failed", "lost", "pruned"])
def test_a_mirrors_job_drops_its_values_however_it_ends(mirror, monkeypatch, end):
    job = start(mirror, RELEASE)
    what_if_tasks.run_next_task()
    assert "canary" in str(job.tasks.first().steps)
    long_ago = timezone.now() - timedelta(hours=1)
    if end == "cancelled":
        what_if.cancel_job(job)
    elif end == "failed":
        monkeypatch.setattr(what_if_tasks.Analysis, "run", lambda *_: 1 / 0)
    elif end == "lost":
        job.tasks.update(state="running", attempt=what_if_tasks.MAX_ATTEMPTS, heard=long_ago)
        start(mirror)
    elif end == "pruned":
        job.tasks.update(heard=long_ago)
        monkeypatch.setattr(retention, "_summarize_until", lambda *_: retention.Summary(job.seq + 1, [], b""))
        monkeypatch.setattr(store, "check_retained", lambda *_: None)
        retention.prune_history(mirror.pk, 0)
    assert finish(job).state == {"lost": "failed", "pruned": "failed"}.get(end, end)
    assert "canary" not in dump_jobs()


def test_the_commands_for_a_mirrors_drain_name_its_context():
    spec = {"maxUnavailable": 0, "selector": {"matchLabels": {"app": "web"}}}
    budget = {"apiVersion": "policy/v1", "kind": "PodDisruptionBudget", "metadata": {"name": "web"}, "spec": spec}
    other = services.cluster_create("held", [*zoned_nodes(), *running(build_web(), "a1", "b1"), budget])
    Mirror.objects.create(cluster=other, context="prod")
    (command,) = finish(start(other)).result["fixes"][0]["commands"]
    assert command.startswith("kubectl --context=prod patch ")


def test_other_jobs_keep_their_values(cluster):
    ordinary = finish(start(cluster, RELEASE))
    Mirror.objects.create(cluster=cluster)
    for job in (ordinary, finish(make_old(start(cluster, RELEASE))), cancel(make_old(start(cluster, RELEASE)))):
        assert "canary" in str(job.question)


def test_a_job_of_a_mirrors_branch_drops_its_values_too(mirror):
    branch = cluster_branch(mirror.pk)
    services.objects_apply(branch.pk, [build_web(value="canary")])
    job = finish(start(branch, RELEASE))
    assert "canary" not in dump_jobs()
    with pytest.raises(Refused, match="has dropped the sensitive values of Deployment default/web"):
        try_case(job)
