"""A pod's fix is applied in a new branch."""

import json

import pytest
from django.contrib.auth.models import User
from django.test import Client
from django.urls import reverse

from dashboard.pods.schemas import Fixes
from scheduler import services, store
from scheduler.analysis.dry_run import dry_run
from scheduler.engine.commands import Schedule
from scheduler.models import Cluster, Event
from tests.dashboard.pods.fixing import POD, browser, cluster, patient, tried
from tests.dashboard.shapes import faults
from tests.fixes.dumps import build_cluster, dump
from tests.fixes.fix_cases import CASES as FIX_CASES
from tests.scheduler.builders import a_cluster

pytestmark = [pytest.mark.django_db, pytest.mark.sqlite_only]
__all__ = ["browser", "cluster", "patient"]


def opened(cluster, browser, **body):
    address = reverse("pod-fix", args=(cluster.name, *POD))
    return browser.post(address, json.dumps(body), content_type="application/json")


@pytest.mark.slow
def test_a_branch_has_the_change_and_the_pod_goes_where_the_trial_went(cluster, browser):
    found = tried(cluster, browser).json()["fixes"]
    for kind in ("request", "add-node", "move"):
        fix = next(one for one in found if one["kind"] == kind)
        answer = opened(cluster, browser, fix=fix["id"], seq=cluster.seq).json()
        branch = Cluster.objects.get(name=answer["cluster"])
        assert answer["address"] == reverse("pod", args=(branch.name, *POD))
        assert Event.objects.filter(cluster=branch, actor="mira").exists()
        assert kind == "move" or fix["title"].replace("`", "").replace("**", "") in branch.description
        assert branch.description.endswith(f": {branch.applied_fix}")
        services.execute(branch.pk, Schedule())
        with store.reading(branch.pk) as simulation:
            assert simulation.pods["default/big"].node_name == fix["node"]
    with store.reading(cluster.pk) as simulation:
        assert simulation.seq == cluster.seq


@pytest.mark.parametrize(
    ("body", "status", "error"),
    [
        ({"fix": "0" * 12, "seq": 0}, 409, "This fix no longer applies."),
        ({"fix": "x", "seq": 10_000}, 404, "Event 10000 not found: the latest event is "),
        ({"fix": 1, "seq": 1}, 400, "Invalid fix: "),
    ],
)
def test_what_cannot_be_opened_says_why_and_leaves_no_branch(cluster, browser, body, status, error):
    body["seq"] = body["seq"] or cluster.seq
    answer = opened(cluster, browser, **body)
    assert answer.status_code == status
    assert answer.json()["error"].startswith(error)
    assert Cluster.objects.count() == 1


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("case", "kind"),
    [
        ("large Deployment", "request"),
        ("large Job", "request"),
        ("claim template", "claim-class"),
        ("fragmented", "move"),
        ("daemon overhead", "add-node"),
    ],
)
def test_a_branch_runs_the_controllers_and_opens_the_replacement_pod(browser, case, kind):
    one = a_cluster(nodes=0, pods=0, bound=0, more=dump(build_cluster(FIX_CASES[case][0])))
    one.refresh_from_db()
    with store.reading(one.pk) as simulation:
        name = next(pod.name for pod in simulation.pods.values() if not pod.node_name)
    found = browser.get(reverse("pod-fixes", args=(one.name, "default", name))).json()
    assert faults(found, Fixes) == []
    fix = next(fix for fix in found["fixes"] if fix["kind"] == kind)
    address, body = reverse("pod-fix", args=(one.name, "default", name)), {"fix": fix["id"], "seq": one.seq}
    answer = browser.post(address, body, content_type="application/json").json()
    with store.reading(Cluster.objects.get(name=answer["cluster"]).pk) as simulation:
        pods = dry_run(simulation, []).after.pods
        assert pods[f"default/{answer['address'].split('/')[-2]}"].node_name == fix["node"]
        assert all(pod.node_name for pod in pods.values())


def test_only_who_may_add_and_change_clusters_may_branch(cluster):
    reader = Client(SERVER_NAME="localhost")
    assert tried(cluster, reader).json()["can_branch"] is False
    assert opened(cluster, reader, fix="x", seq=1).status_code == 403
    strict = Client(SERVER_NAME="localhost", enforce_csrf_checks=True)
    strict.force_login(User.objects.create_superuser("root"))
    assert opened(cluster, strict, fix="x", seq=1).status_code == 403
    assert Cluster.objects.count() == 1


def test_what_is_wrong_with_a_branch_takes_it_back(cluster, browser, monkeypatch):
    fix = tried(cluster, browser).json()["fixes"][0]

    def refused(*_):
        raise services.Busy("Others are at work.")

    monkeypatch.setattr("scheduler.services.trials.fixes._apply_remedy", refused)
    answer = opened(cluster, browser, fix=fix["id"], seq=cluster.seq)
    assert (answer.status_code, answer.json()["error"]) == (409, "Others are at work.")
    assert Cluster.objects.count() == 1


def test_opening_the_address_leads_back_to_the_pod(cluster, browser):
    page = reverse("pod", args=(cluster.name, *POD))
    answer = browser.get(f"{page}fixes/")
    assert (answer.status_code, f'button-primary" href="{page}"' in answer.text) == (405, True)
