"""The admin refuses what Kubernetes would, and saves a form that is sent twice once."""

import json

import pytest

from scheduler.engine.objects import merge_patch
from scheduler.models import KubeObject, Node, Pod, UnitedDeployment
from tests.scheduler.admin.admin_page import (
    edited,
    errors,
    list_warnings,
    log_in_with,
    opened,
    page,
    paste_objects,
    save,
)
from tests.scheduler.builders import a_cluster, store_unchecked
from tests.scheduler.playing import read_head
from tests.sensitive import CANARY

pytestmark = [pytest.mark.django_db, pytest.mark.sqlite_only, pytest.mark.usefixtures("plain_static")]
CONTAINER = {"name": "app", "image": "app:1"}


def build_pod(**spec):
    return {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "new"}, "spec": {"containers": [CONTAINER]} | spec}


def build_class(name, **fields):
    return {
        "apiVersion": "scheduling.k8s.io/v1",
        "kind": "PriorityClass",
        "metadata": {"name": name},
        "value": 5,
    } | fields


@pytest.fixture
def cluster():
    return a_cluster(2, 1, 0)


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("manifests", "words"),
    [
        ([build_pod(containers=[{"name": "app"}])], "image: Required value"),
        ([build_pod(containers=[CONTAINER | {"volumeMounts": [{"name": "data", "mountPath": "/data"}]}])], "Not found"),
        ([build_pod(runtimeClassName="gvisor")], "RuntimeClass"),
        ([build_pod(priority=7)], "priority must not be provided"),
        ([build_class(name, globalDefault=True) for name in ("first", "new")], "Only one default"),
    ],
)
def test_what_kubectl_refuses_is_not_saved(admin_client, cluster, manifests, words):
    assert words in errors(paste_objects(admin_client, cluster, *manifests)).as_text()
    assert read_head(cluster) == cluster.seq


def test_a_pod_may_use_a_class_that_is_saved_with_it(admin_client, cluster):
    answer = paste_objects(admin_client, cluster, build_pod(priorityClassName="new"), build_class("new"))
    assert (list_warnings(answer), Pod.objects.get(name="new").priority) == ([], 5)


@pytest.mark.sweep
@pytest.mark.parametrize("model", [Pod, Node, UnitedDeployment, KubeObject])
def test_no_unchanged_add_form_warns(admin_client, cluster, model):
    address = f"{page(model, 'add')}?cluster={cluster.name}"
    answer = admin_client.post(address, opened(admin_client, address))
    assert (answer.status_code, list_warnings(answer)) == (302, [])


def test_an_old_fault_is_not_blamed_on_a_later_change(admin_client, cluster):
    store_unchecked(cluster.pk, [build_pod(containers=[{"name": "app"}])])
    answer = save(admin_client, Pod.objects.get(name="new"), labels=[("team", "a")])
    assert (answer.status_code, list_warnings(answer)) == (302, [])


JOB = {
    "apiVersion": "batch/v1",
    "kind": "Job",
    "metadata": {"name": "new"},
    "spec": {"template": {"spec": build_pod(restartPolicy="Never")["spec"]}},
}


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("model", "manifest", "spec"),
    [(Pod, build_pod(), {"tolerations": [{"operator": "Exists"}]}), (KubeObject, JOB, {"parallelism": 2})],
)
def test_a_default_outlasts_a_change_of_the_field_that_it_came_from(admin_client, cluster, model, manifest, spec):
    row = model.objects.create(cluster=cluster, manifest=manifest)
    answer = save(admin_client, row, manifest=json.dumps(merge_patch(row.manifest, {"spec": spec})))
    assert (answer.status_code, list_warnings(answer)) == (302, [])


def test_a_refusal_shows_no_masked_value(client, cluster):
    secret = CONTAINER | {"env": [{"name": "OLD_NAME", "value": CANARY}], "workingDir": "/old"}
    pod = Pod.objects.create(cluster=cluster, manifest=build_pod(containers=[secret]))
    log_in_with(client, "change_pod", "view_cluster")
    (text,) = opened(client, page(Pod, "change", pod.pk))["manifest"]
    answer = save(client, pod, manifest=text.replace("/old", "/new"))
    assert "Kubernetes forbids this change" in errors(answer).as_text()
    assert CANARY not in answer.text


@pytest.mark.sweep
@pytest.mark.parametrize(
    "change", [{"unschedulable": "on"}, {"taints": [("team", "a", "NoSchedule")]}, {"labels": [("a", "b")]}]
)
def test_a_form_that_is_sent_twice_is_saved_once_without_a_conflict(admin_client, cluster, change):
    address = page(Node, "change", cluster.nodes.first().pk)
    fields = edited(opened(admin_client, address), Node, **change)
    first, second = [(admin_client.post(address, fields).status_code, read_head(cluster)) for _ in range(2)]
    assert first == second
    assert read_head(cluster) > cluster.seq
