"""A confirmation is for the state that its page showed, in the admin and on the dashboard."""

import re

import pytest
from django.contrib.auth.models import Group

from scheduler import services
from scheduler.admin.actions.confirmations import OUTDATED
from scheduler.engine.objects import merge_patch
from scheduler.models import Cluster, KubeObject, Node, Pod
from scheduler.services.resources.clusters import cluster_describe
from tests.scheduler.admin.admin_page import fields_of, log_in_with, opened, page, run_action
from tests.scheduler.builders import a_cluster, a_deployment, a_pod
from tests.what_if.manifests import running, workload

pytestmark = [pytest.mark.django_db, pytest.mark.usefixtures("plain_static")]
TAINT = {"taints-key": "a", "taints-value": "", "taints-effect": "NoExecute", "taints-was": ""}


@pytest.fixture
def cluster():
    return a_cluster(nodes=2, pods=0, bound=0, name="lab", more=[a_pod("web", nodeName="node-1"), a_deployment()])


def get_row(model):
    lookup = {Node: {"name": "node-0"}, Pod: {"name": "web"}, KubeObject: {"kind": "Deployment"}, Cluster: {}}[model]
    return model.objects.get(**lookup)


def ask_by_action(model, action, **typed):
    return lambda client: (page(model), fields_of(run_action(client, model, action, [get_row(model)])) | typed)


def ask_at(locate, **typed):
    return lambda client: (locate(), opened(client, locate()) | typed)


def ask_to_delete(model):
    return ask_at(lambda: page(model, "delete", get_row(model).pk))


def ask_to_delete_cluster(client):
    return "/c/lab/delete/", {"seen": opened(client, "/c/lab/edit/")["seen"][1], "name": "lab"}


def add_bare_pod(cluster):
    services.objects_apply(cluster.pk, [a_pod("bare", nodeName="node-0")])


def ask_to_drain_replica(client):
    services.objects_apply(get_row(Cluster).pk, running(workload("ReplicaSet", "api", 1, "100m"), "node-0"))
    return ask_by_action(Node, "drain")(client)


def cordon_other_node(cluster):
    services.nodes_cordon(cluster.pk, ["node-1"])


def patch_row(model, patch):
    return lambda cluster: services.objects_change(
        cluster.pk, [get_row(model).object_key], lambda manifest: merge_patch(manifest, patch)
    )


def label(model):
    return patch_row(model, {"metadata": {"labels": {"theirs": "yes"}}})


def get_head():
    return Cluster.objects.values_list("seq", flat=True).first()


CASES = {
    "delete a node": (ask_to_delete(Node), add_bare_pod),
    "delete an edited pod": (ask_to_delete(Pod), label(Pod)),
    "delete nodes": (ask_by_action(Node, "delete_selected"), add_bare_pod),
    "delete edited workloads": (ask_by_action(KubeObject, "delete_selected"), label(KubeObject)),
    "delete a cluster": (ask_to_delete(Cluster), add_bare_pod),
    "delete clusters": (ask_by_action(Cluster, "delete_selected"), add_bare_pod),
    "drain without room elsewhere": (ask_to_drain_replica, cordon_other_node),
    "drain": (ask_by_action(Node, "drain"), add_bare_pod),
    "taint": (ask_by_action(Node, "add_taint", **TAINT), add_bare_pod),
    "clone a resized node": (ask_by_action(Node, "clone"), patch_row(Node, {"status": {"allocatable": {"cpu": "1"}}})),
    "requeue": (ask_by_action(Pod, "requeue"), label(Pod)),
    "scale": (ask_by_action(KubeObject, "scale", replicas="5"), patch_row(KubeObject, {"spec": {"replicas": 3}})),
    "the cluster's Delete": (ask_to_delete_cluster, add_bare_pod),
}


@pytest.mark.sweep
@pytest.mark.parametrize("title", CASES)
def test_a_change_of_what_was_shown_writes_nothing_and_asks_again(cluster, admin_client, title):
    ask, change = CASES[title]
    address, fields = ask(admin_client)
    change(cluster)
    head = get_head()
    answer = admin_client.post(address, fields, follow=True)
    assert OUTDATED in answer.text
    assert get_head() == head
    admin_client.post(address, fields | {"seen": fields_of(answer)["seen"][-1]})
    assert get_head() != head


@pytest.mark.sweep
@pytest.mark.parametrize("title", CASES)
def test_a_step_that_changes_nothing_shown_does_not_ask_again(cluster, admin_client, title):
    services.objects_apply(cluster.pk, [a_pod("huge", cpu="999")])
    address, fields = CASES[title][0](admin_client)
    shown = get_head()
    services.cycle_step(cluster.pk)
    assert (head := get_head()) != shown
    assert admin_client.post(address, fields).status_code == 302
    assert get_head() != head


def test_deleting_all_rows_of_a_list_spares_one_that_was_added(cluster, admin_client):
    fields = fields_of(run_action(admin_client, Pod, "delete_selected", [get_row(Pod)], select_across="1"))
    add_bare_pod(cluster)
    assert "Delete 2 pods" in admin_client.post(page(Pod), fields).text
    assert Pod.objects.count() == 2


def test_deleting_a_group_notices_a_new_member(admin_client, admin_user):
    group = Group.objects.create(name="team")
    address = f"/admin/auth/group/{group.pk}/delete/"
    fields = opened(admin_client, address)
    admin_user.groups.add(group)
    assert "1 member loses" in admin_client.post(address, fields).text


def test_an_action_that_asks_again_keeps_the_input(cluster, admin_client):
    address, fields = ask_by_action(Node, "clone", copies="7")(admin_client)
    add_bare_pod(cluster)
    assert fields_of(admin_client.post(address, fields))["copies"] == ["7"]


def test_the_digest_does_not_depend_on_a_masked_value(cluster, client):
    log_in_with(client, "view_kubeobject", "delete_kubeobject", "change_cluster")
    digests = []
    for value in ("hunter2", "guess"):
        container = {"name": "app", "image": "app:1", "env": [{"name": "PASSWORD", "value": value}]}
        patch_row(KubeObject, {"spec": {"template": {"spec": {"containers": [container]}}}})(cluster)
        digests += ask_to_delete(KubeObject)(client)[1]["seen"]
    assert digests[0] == digests[1] != ""


@pytest.mark.sweep
@pytest.mark.parametrize("is_admin", [True, False])
def test_a_description_notices_another_users_change_and_keeps_the_input(cluster, admin_client, is_admin):
    address = page(Cluster, "change", cluster.pk) if is_admin else "/c/lab/edit/"
    seen = opened(admin_client, address)["seen"][0]
    cluster_describe(cluster.pk, "theirs")
    answer = admin_client.post(address, {"seen": seen, "description": "mine"})
    assert "Another user changed the description to “theirs”" in answer.text
    assert (get_row(Cluster).description, fields_of(answer)["description"]) == ("theirs", ["mine"])
    admin_client.post(address, {"seen": fields_of(answer)["seen"][0], "description": "mine"})
    assert get_row(Cluster).description == "mine"


def test_a_refresh_of_the_clusters_page_leaves_its_forms_alone(cluster, admin_client):
    assert len(re.findall(r"<form[^<>]* data-scripted>", admin_client.get("/c/lab/edit/").text)) == 2


@pytest.mark.parametrize("address", ["/admin/scheduler/node/add/", "/admin/scheduler/cluster/add/", "/c/lab/edit/"])
def test_no_field_lets_the_browser_cut_its_text(cluster, admin_client, address):
    assert not re.findall(r"<[^<>]*maxlength[^<>]*>", admin_client.get(address).text)
