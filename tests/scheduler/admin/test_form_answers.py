"""The admin names every error at once in plain words, finds what Podium prints, and says what an edit did."""

import pytest
import yaml
from django.contrib.auth.models import Group
from django.utils.html import strip_tags

from scheduler import services
from scheduler.engine.settings import Settings
from scheduler.models import KubeObject, Pod, UnitedDeployment
from scheduler.services.edits.history import versions
from tests.scheduler.admin.admin_page import errors, opened, page
from tests.scheduler.builders import a_cluster, a_pod
from tests.scheduler.playing import finish_run

pytestmark = [pytest.mark.django_db, pytest.mark.usefixtures("plain_static")]
ADVICE = '"1GB" is not a quantity. Use 1G or 1Gi.'


@pytest.fixture
def cluster():
    made = a_cluster(nodes=1, pods=0, bound=0, name="lab", settings=Settings(controllers=True))
    template = {"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [{"name": "main", "image": "nginx"}]}}
    spec = {"replicas": 1, "selector": {"matchLabels": {"app": "web"}}, "template": template}
    web = {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web"}, "spec": spec}
    services.objects_apply(made.pk, [a_pod("solo"), web])
    return made


def submit(client, address, changes):
    return client.post(address, opened(client, address) | changes, follow=True)


def locate_deployment():
    return page(KubeObject, "change", KubeObject.objects.get(kind="Deployment").pk)


@pytest.mark.sweep
@pytest.mark.parametrize("label", ["bad key!", ""], ids=["invalid", "unreadable"])
def test_a_pods_form_names_all_errors_at_once(cluster, admin_client, label):
    wrong = {"containers-memory_request": "1GB", "containers-image": "", "labels-key": label, "labels-value": "x"}
    found = errors(submit(admin_client, f"{page(Pod, 'add')}?cluster=lab", wrong))
    assert sorted(found) == ["containers", "labels"]
    assert list(found["containers"]) == [f"Row 1: memory: {ADVICE}", "Row 1: image: A value is required."]


def test_an_emptied_image_is_refused(cluster, admin_client):
    answer = submit(admin_client, locate_deployment(), {"requests-image": "", "replicas": 3})
    assert list(errors(answer)["requests"]) == ["Row 1: image: A value is required."]


def test_a_bad_quantity_gets_advice_in_a_uniteddeployment_and_in_a_paste(cluster, admin_client):
    wrong = {"containers-memory_request": "1GB", "containers-image": ""}
    answer = submit(admin_client, f"{page(UnitedDeployment, 'add')}?cluster=lab", wrong)
    assert list(errors(answer)["containers"]) == [f"Row 1: memory: {ADVICE}", "Row 1: image: A value is required."]
    paste = yaml.safe_dump_all([a_pod("a"), a_pod("b", memory="1GB")])
    [error] = errors(submit(admin_client, f"{page(KubeObject, 'add')}?cluster=lab", {"manifest": paste}))["manifest"]
    assert error.endswith(f"Pod default/b: spec.containers[0].resources.requests[memory]: {ADVICE}")


def test_a_message_names_an_object_by_its_kind(cluster, admin_client):
    answer = submit(admin_client, locate_deployment(), {"replicas": 3})
    assert strip_tags(*answer.context["messages"]).startswith("Changed Deployment default/web.")


@pytest.mark.slow
def test_the_search_takes_printed_names_and_whole_labels(cluster, admin_client):
    finish_run(cluster)

    def search(model, text):
        rows = admin_client.get(page(model, "changelist"), {"q": text}).context["cl"].result_list
        return [row.name.partition("-")[0] for row in rows]

    assert [search(Pod, text) for text in ("default/solo", "pod/solo", "other/solo")] == [["solo"], ["solo"], []]
    assert [search(Pod, text) for text in ("Deployment/web", "Deployment/default/web", "app=web")] == [["web"]] * 3
    assert [search(Pod, text) for text in ("Deployment/we", "app=we", "pp=web", "solo app=web")] == [[]] * 4
    assert search(KubeObject, "Deployment/web") == ["web"]


def test_history_gives_the_start_of_a_pod_to_its_binding(cluster):
    services.take_step(cluster.pk)
    services.take_step(cluster.pk)
    pod = Pod.objects.get(name="solo")
    binding = next(one for one in versions(cluster.pk, pod.object_key) if one.kind == "CycleFinished")
    assert binding.after["status"] == pod.manifest["status"]


def test_a_new_user_gets_a_role_which_the_list_shows(admin_client):
    passwords = dict.fromkeys(("password1", "password2"), "only-for-tests-1")
    submit(
        admin_client,
        "/admin/auth/user/add/",
        {"username": "bob", "groups": Group.objects.get(name="operator").pk} | passwords,
    )
    assert '<td class="field-role">operator</td>' in admin_client.get("/admin/auth/user/").text
