"""Removing every row of an editor empties that part of the manifest, or is refused with a reason."""

import pytest
from django.contrib import admin

from scheduler.admin.paths import found
from scheduler.admin.rows import RowsField
from scheduler.models import KubeObject, Node, Pod, UnitedDeployment
from tests.engine.workload_world import a_united_deployment
from tests.scheduler.admin_page import columns, errors, opened, page
from tests.scheduler.builders import a_cluster, a_node, a_pod, a_storage_class

pytestmark = [pytest.mark.django_db, pytest.mark.usefixtures("plain_static")]
CAPACITY = {"cpu": "8", "pods": "10"}
EDITORS = [
    (model, name)
    for model in (Node, Pod, UnitedDeployment, KubeObject)
    for name, field in admin.site.get_model_admin(model).form.base_fields.items()
    if isinstance(field, RowsField)
]


@pytest.mark.parametrize(("model", "name"), EDITORS)
def test_every_row_can_be_removed(admin_client, model, name):
    manifest = {
        Node: a_node("it") | {"spec": {"taints": [{"key": "a", "effect": "NoSchedule"}]}},
        Pod: a_pod("it", nodeSelector={"a": "b"}, tolerations=[{"key": "a", "operator": "Exists"}]),
        UnitedDeployment: a_united_deployment(),
        KubeObject: a_storage_class("it"),
    }[model]
    manifest["metadata"] |= {"name": "it", "labels": {"a": "b"}, "annotations": {"a": "b"}}
    if model is Node:
        manifest["status"]["capacity"] = CAPACITY
    a_cluster(nodes=0, pods=0, bound=0, more=[manifest])
    row = model.objects.get(name="it")
    url = page(model, "change", row.pk)
    path = admin_client.get(url).context["adminform"].form.parts[name]
    before = found(row.manifest, path)
    assert before
    fields = opened(admin_client, url)
    for column in (*columns(model, name), "was"):
        del fields[f"{name}-{column}"]

    response = admin_client.post(url, fields)

    after = found(model.objects.get(name="it").manifest, path)
    if (model, name) == (Pod, "containers"):
        assert errors(response)
        assert after == before
    else:
        assert response.status_code == 302, errors(response)
        assert (after or None) == (CAPACITY if name == "allocatable" else None)  # the API server's default
