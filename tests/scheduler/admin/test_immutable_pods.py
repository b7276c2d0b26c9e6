"""A pod's form offers to replace the pod, or to edit its owner's template, where Kubernetes forbids a change."""

import json

import pytest

from scheduler.admin.editing.packing import packed
from scheduler.engine.objects import merge_patch
from scheduler.models import KubeObject, Pod
from scheduler.services.edits.edit_list import edits_list
from scheduler.services.edits.switches import edit_switch
from tests.scheduler.admin.admin_page import errors, fields_of, log_in_with, opened, page, read_body, save
from tests.scheduler.builders import a_cluster, store_unchecked
from tests.scheduler.playing import read_head
from tests.sensitive import CANARY

pytestmark = [pytest.mark.django_db, pytest.mark.sqlite_only, pytest.mark.usefixtures("plain_static")]
BUTTON = "Replace the pod"
CONTAINER = {"name": "app", "image": "app:1", "env": [{"name": "PASSWORD", "value": CANARY}]}
LABELS = {"app": "web"}
TEMPLATE = {"metadata": {"labels": LABELS}, "spec": {"containers": [CONTAINER]}}


def build_object(api_version, kind, name, **fields):
    return {"apiVersion": api_version, "kind": kind, "metadata": {"name": name}} | fields


def add_pod(*others, owner=None):
    """Return a bound pod of the class `low`, in a new cluster."""
    cluster = a_cluster(2, 0, 0)
    low = build_object("scheduling.k8s.io/v1", "PriorityClass", "low", value=1, preemptionPolicy="Never")
    high = build_object("scheduling.k8s.io/v1", "PriorityClass", "high", value=9)
    spec = {"containers": [CONTAINER], "nodeName": cluster.nodes.first().name, "priorityClassName": "low"}
    pod = build_object("v1", "Pod", "one", spec=spec)
    if owner:
        reference = {"apiVersion": owner[0], "kind": owner[1], "name": "web", "uid": "u", "controller": True}
        pod["metadata"]["ownerReferences"] = [reference]
    store_unchecked(cluster.pk, [low, high, *others, pod])
    return Pod.objects.get(name="one")


def replace(client, pod, refusal, **fields):
    return client.post(page(Pod, "change", pod.pk), fields_of(refusal) | {"_replace": "1"} | fields)


@pytest.mark.sweep
@pytest.mark.parametrize("is_past", [False, True])
@pytest.mark.parametrize(
    ("change", "priority"), [("high", 9), ("500", 500), ({"priorityClassName": "high"}, 9), ({"priority": 7}, 7)]
)
def test_a_bare_pod_gets_another_priority_in_one_edit(admin_client, change, priority, is_past):
    pod = add_pod()
    head, known = read_head(pod.cluster), len(edits_list(pod.cluster_id))
    if isinstance(change, dict):
        refusal = save(admin_client, pod, manifest=json.dumps(merge_patch(pod.manifest, {"spec": change})))
    else:
        refusal = save(admin_client, pod, priority_class=change)
    assert (BUTTON in refusal.text, read_head(pod.cluster)) == (True, head)
    if is_past:
        save(admin_client, pod.cluster.nodes.first(), labels=[("a", "b")])

    answer = replace(admin_client, pod, refusal, rewind=f"{head}-{read_head(pod.cluster)}" if is_past else "")

    new = Pod.objects.get(name="one")
    assert (answer.status_code, new.priority, new.node_name) == (302, priority, "")
    assert new.manifest["spec"].get("preemptionPolicy") != "Never"
    edits = edits_list(pod.cluster_id)
    assert (len(edits), edits[known].title) == (known + 1 + is_past, "Replace: default/one")
    edit_switch(pod.cluster_id, edits[known].number, on=False)
    assert (Pod.objects.get(name="one").priority, KubeObject.objects.filter(kind="PriorityClass").count()) == (1, 2)


def test_masked_values_survive_and_stay_hidden(client):
    pod = add_pod()
    log_in_with(client, "change_pod", "add_pod", "delete_pod", "view_cluster")
    refusal = save(client, pod, priority_class="high")
    assert CANARY not in read_body(refusal)
    assert replace(client, pod, refusal).status_code == 302
    assert Pod.objects.get(name="one").manifest["spec"]["containers"][0]["env"] == CONTAINER["env"]


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("permissions", "priority", "words"),
    [
        (["add_pod"], "high", "permission to delete and add"),
        (["delete_pod"], "high", "permission to delete and add"),
        (["add_pod", "delete_pod"], "500", "permission to add objects of kind PriorityClass"),
        (["add_pod", "delete_pod"], "missing", "No PriorityClass"),
    ],
)
def test_a_replacement_that_would_be_refused_is_not_offered(client, permissions, priority, words):
    pod = add_pod()
    log_in_with(client, "change_pod", "view_cluster", *permissions)
    answer = replace(client, pod, save(client, pod, priority_class=priority))
    assert words in errors(answer).as_text()
    assert BUTTON not in answer.text


@pytest.mark.slow
def test_replacing_notices_a_concurrent_change(admin_client):
    pod = add_pod()
    refusal = save(admin_client, pod, priority_class="high")
    save(admin_client, pod, labels=[("team", "a")])
    assert "modified while you were editing" in errors(replace(admin_client, pod, refusal)).as_text()
    assert Pod.objects.get(name="one").priority == 1


@pytest.mark.slow
def test_the_owners_form_opens_with_the_change(admin_client):
    spec = {"selector": {"matchLabels": LABELS}, "template": TEMPLATE}
    pod = add_pod(build_object("apps/v1", "StatefulSet", "web", spec=spec), owner=("apps/v1", "StatefulSet"))
    refusal = save(admin_client, pod, priority_class="500", node_selector=[("disk", "ssd")])
    assert BUTTON not in refusal.text
    address = refusal.context["template_url"]
    assert admin_client.post(address, opened(admin_client, address)).status_code == 302
    owner = KubeObject.objects.get(name="web")
    saved = owner.manifest["spec"]["template"]["spec"]
    assert (saved["priorityClassName"], saved["nodeSelector"]) == ("priority-500", {"disk": "ssd"})
    assert saved["containers"][0]["env"] == CONTAINER["env"]
    for text in ("", "x", packed({"old": 1, "new": {"containers": [1], "affinity": 2, "tolerations": "x"}})):
        assert admin_client.get(page(KubeObject, "change", owner.pk), {"pod_change": text}).status_code == 200


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("owner", "words"),
    [
        (("v1", "Node"), "static pod"),
        (("apps/v1", "ReplicaSet"), "ReplicaSet web, is not in the input"),
        (("batch/v1", "Job"), "Job web, has no pod template that can be changed"),
    ],
)
def test_other_pods_get_the_reason(admin_client, owner, words):
    template = merge_patch(TEMPLATE, {"spec": {"restartPolicy": "Never"}})
    pod = add_pod(build_object("batch/v1", "Job", "web", spec={"template": template}), owner=owner)
    answer = replace(admin_client, pod, save(admin_client, pod, priority_class="high"))
    assert words in errors(answer).as_text()
    assert "form-way-out" not in answer.text
