"""What the owner of a handed-out copy sees of its sensitive values."""

import json
from io import StringIO

import pytest
from django.contrib.auth.models import User
from django.core.management import call_command
from django.urls import reverse

from dashboard.access import may_view_values
from scheduler import services
from scheduler.manifests.scenario import read_scenario
from scheduler.models import Cluster, Event, Pod
from scheduler.services.accounts.access import may_view_sensitive
from scheduler.services.accounts.restrictions import restrict_cluster
from tests.dashboard.kube.client import PODS, KubeClient, build_pod, require_success
from tests.dashboard.roles import ApiClient, create_user, log_in
from tests.scheduler.builders import a_cluster

CANARY = "Y2FuYXJ5"
SECRETS, HELM = "api/v1/namespaces/default/secrets", {"user-agent": "Helm/4.2.0"}


@pytest.fixture
def ann(db):
    return create_user("ann", "class", "operator")


def create_exercise(name="lab"):
    cluster, pod = a_cluster(1, 0, 0, name), build_pod("web")
    pod["spec"]["containers"][0]["args"] = [CANARY]
    services.objects_apply(cluster.pk, [pod])
    return cluster


def build_secret(name):
    return {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}, "data": {"key": CANARY}}


def hand_out(*arguments):
    notes = StringIO()
    call_command("hand_out", "lab", "--group", "class", *arguments, stdout=StringIO(), stderr=notes)
    return Cluster.objects.get(name="lab-ann"), notes.getvalue()


def is_shown(cluster):
    return may_view_sensitive(User.objects.get(username="ann"), cluster.pk)


def look_for_canary(user, cluster):
    pod = Pod.objects.get(cluster=cluster)
    event = Event.objects.get(cluster=cluster, kind="ObjectAdded", object_key="Pod/default/web")
    paths = [f"/c/{cluster.name}/{path}" for path in ("pods/default/web/", "objects.json", "events.jsonl")]
    paths += [f"/admin/scheduler/pod/{pod.pk}/change/", f"/admin/scheduler/event/{event.pk}/change/"]
    answers = [
        *map(log_in(user).get, paths),
        ApiClient(user).get(f"/clusters/{cluster.name}/objects/Pod/web"),
        KubeClient(user, cluster).send("GET", PODS),
    ]
    assert {answer.status_code for answer in answers} == {200}
    return {CANARY.encode() in answer.getvalue() for answer in answers}


def test_a_copy_with_nothing_to_mask_shows_what_its_owner_writes(ann):
    a_cluster(1, 0, 0, "lab")
    copy, notes = hand_out()
    assert "owners see all env values, commands and Secrets in lab-ann" in notes
    assert KubeClient(ann, copy).create(SECRETS, build_secret("mine"))["data"] == {"key": CANARY}


@pytest.mark.slow
def test_the_teacher_shows_the_values_of_a_copy_to_its_owner_alone(ann):
    create_exercise()
    copy, notes = hand_out()
    assert "masked in lab-ann. To show them, add --values shown" in notes
    assert look_for_canary(ann, copy) == {False}
    hand_out("--values", "shown")
    assert look_for_canary(ann, copy) == {True}
    assert look_for_canary(ann, create_exercise("other")) == {False}
    for base, is_real in (("lab-ann", True), ("other", False)):
        answer = log_in(ann).get(reverse("what-if-compare", args=["lab-ann"]), {"base": base})
        assert may_view_values(answer.wsgi_request) == is_real
    restrict_cluster("lab-ann", [])
    assert look_for_canary(create_user("bob", "operator"), copy) == {False}


def test_a_value_that_is_only_in_the_history_keeps_a_copy_masked(ann):
    services.undo(create_exercise().pk)
    assert not is_shown(hand_out()[0])


@pytest.mark.slow
def test_the_decision_lasts_and_covers_branches_but_not_the_name(ann):
    create_exercise()
    copy, _ = hand_out("--values", "shown")
    branch = services.cluster_branch(copy.pk)
    hand_out()
    assert (is_shown(copy), is_shown(branch)) == (True, True)
    hand_out("--values", "masked")
    assert (is_shown(copy), is_shown(branch)) == (False, False)
    hand_out("--values", "shown")
    copy.delete()
    assert not is_shown(create_exercise("lab-ann"))


@pytest.mark.slow
def test_in_a_masked_copy_helm_reads_only_the_secrets_that_its_owner_has_written(ann):
    lab = create_exercise()
    KubeClient(create_user("teacher", "admin"), lab).create(SECRETS, build_secret("given"), **HELM)
    steps = [{"at": "1s", "object": build_secret("planned")}]
    services.scenario_load(lab.pk, read_scenario("later.yaml", json.dumps(steps)))
    kube = KubeClient(ann, hand_out()[0])
    kube.create(SECRETS, build_secret("mine"), **HELM)
    while services.take_step(kube.cluster.pk, actor="ann"):
        pass
    for path in (f"{SECRETS}/given", f"{SECRETS}/planned"):
        changed = kube.send("PATCH", path, {"data": {"more": "bmV3"}}, "application/merge-patch+json", **HELM)
        assert CANARY not in str(require_success(changed))
        assert kube.send("GET", path, **HELM).status_code == 403
    assert kube.get(f"{SECRETS}/mine", **HELM)["data"] == {"key": CANARY}
    assert str(kube.get(SECRETS, **HELM)).count(CANARY) == 1
