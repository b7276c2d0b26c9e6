"""What people changed lately, whichever way they did it, as the first page of the admin lists it."""

import pytest
from django.contrib.auth.models import User

from dashboard.clusters.presenters.recent_actions import list_recent_actions
from dashboard.pods.presenters.story import load_pod_life
from scheduler.models import Event, Node, Pod
from scheduler.services import (
    cluster_reset,
    controllers_switch,
    cycle_step,
    nodes_drain,
    objects_apply,
    objects_change,
    objects_delete,
    take_step,
)
from scheduler.services.edits.history import versions
from scheduler.services.resources.nodes import nodes_cordon
from tests.scheduler.builders import a_cluster, a_pod
from tests.what_if.manifests import deployment

pytestmark = [pytest.mark.django_db, pytest.mark.usefixtures("plain_static")]


@pytest.fixture
def cluster():
    return a_cluster(nodes=2, pods=1, name="one")


def texts() -> list[str]:
    return [deed.text for deed in list_recent_actions(10)]


def test_what_people_did_is_told_newest_first_and_nothing_else(cluster):
    assert texts() == []  # what it was made with is no deed
    nodes_cordon(cluster.pk, ["node-0"], "ada")
    cycle_step(cluster.pk)
    cluster.refresh_from_db()
    settled = cluster.seq
    objects_apply(cluster.pk, [a_pod("by-nobody")])
    other = a_cluster(nodes=1, name="two")
    nodes_cordon(other.pk, ["node-0"], "bob")
    cluster_reset(cluster.pk, settled, "ada")
    assert [(deed.cluster.name, deed.actor, deed.text) for deed in list_recent_actions(10)] == [
        ("one", "ada", f"Reverted to event {settled}"),
        ("two", "bob", "Node node-0 changed"),
        ("one", "ada", "Node node-0 changed"),
    ]
    assert len(list_recent_actions(2)) == 2


@pytest.mark.slow
def test_a_pod_that_becomes_terminating_is_not_said_to_be_changed(cluster):
    objects_delete(cluster.pk, [("Pod", "default", "run-0")], "ada")
    assert texts() == ["Pod default/run-0 marked for deletion"]


def test_many_of_a_sort_are_counted(cluster):
    objects_apply(cluster.pk, [a_pod(f"more-{place}") for place in range(3)], actor="ada")
    assert len(texts()) == 3
    claims = [{"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": f"c{place}"},
               "provisioner": "example.com/disk"} for place in range(4)]  # fmt: skip
    objects_apply(cluster.pk, claims, actor="ada")
    assert texts()[0] == "4 StorageClasses added"
    objects_apply(cluster.pk, [a_pod(f"many-{place}") for place in range(230)], actor="ada")
    assert texts()[0] == "230 Pods added"
    objects_delete(cluster.pk, [("Pod", "default", f"more-{place}") for place in range(3)], "ada")
    assert texts()[0] == "Pod default/more-2 deleted"


@pytest.mark.slow
def test_the_first_page_of_the_admin_lists_what_was_done_on_the_dashboard(cluster, admin_client):
    assert "No changes yet" in admin_client.get("/admin/").content.decode()
    admin_client.post("/c/one/nodes/node-1/", {"form": "cordon"})
    node = Node.objects.get(cluster=cluster, name="node-1")
    assert node.unschedulable
    cluster.refresh_from_db()
    text = admin_client.get("/admin/").content.decode()
    assert f'<a href="/c/one/?at={cluster.seq}">Node node-1 changed</a>' in text
    assert "Your changes to clusters" not in text
    admin_client.post("/admin/auth/group/add/", {"name": "readers"})
    assert "Your changes to clusters, users and groups" in admin_client.get("/admin/").content.decode()


def test_who_may_not_see_events_is_shown_none(cluster, client):
    nodes_cordon(cluster.pk, ["node-0"], "ada")
    client.force_login(User.objects.create_user("clerk", is_staff=True))
    assert "Node node-0 changed" not in client.get("/admin/").content.decode()


def test_what_controllers_did_is_not_credited_to_the_user(cluster):
    controllers_switch(cluster.pk, "ada", on=True)
    objects_apply(cluster.pk, [deployment("api", 4, "10m")], "ada")
    while take_step(cluster.pk, actor="ada"):
        pass
    actors = {action.text: action.actor for action in list_recent_actions(50)}
    assert (actors["Deployment default/api added"], actors["4 Pods added"]) == ("ada", "a controller")
    pod = Pod.objects.filter(name__startswith="api").first()
    history = versions(cluster.pk, ("Pod", "default", pod.name))
    assert [version.actor for version in history] == ["the simulation", "the scheduler", "a controller"]
    cluster.refresh_from_db()
    created = load_pod_life(cluster, pod.key).entries[0]
    assert (created.cause, created.details) == (f"created for ReplicaSet `{pod.name.rpartition('-')[0]}`", [])


def test_a_user_drains_and_deletes_but_a_controller_evicts_for_a_taint():
    cluster = a_cluster(nodes=3, more=[a_pod(f"p{number}", nodeName=f"node-{number}") for number in range(3)])
    nodes_drain(cluster.pk, ["node-0"], "ada", force=True)
    objects_delete(cluster.pk, [("Pod", "default", "p1")], "ada", grace_period_seconds=30)
    spec = {"taints": [{"key": "a", "effect": "NoExecute"}]}
    objects_change(cluster.pk, [("Node", "", "node-2")], lambda node: node | {"spec": spec}, "ada")
    actors = [versions(cluster.pk, ("Pod", "default", f"p{number}"))[0].actor for number in range(3)]
    assert actors == ["ada", "ada", "a controller"]


def test_a_step_that_starts_the_controllers_changes_no_profile_or_setting(cluster):
    objects_apply(cluster.pk, [deployment("web", 1)], actor="ada")
    for _ in range(3):
        take_step(cluster.pk, "ada")
    assert Event.objects.filter(kind="ProfileChanged", actor="ada").exists()
    assert [text for text in texts() if text.startswith(("Profiles", "Settings"))] == []
    controllers_switch(cluster.pk, "ada", on=False)
    assert texts()[0] == "Settings changed"
