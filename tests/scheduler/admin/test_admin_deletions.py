"""The admin deletes as kubectl does, and says what is only Terminating."""

import pytest
from django.contrib.messages import get_messages

from scheduler import services, store
from scheduler.engine.objects import merge_patch
from scheduler.models import KubeObject, Node, Pod
from tests.scheduler.admin.admin_page import log_in_with, page, run_action
from tests.what_if.manifests import deployment, mounting, node, pod, running, volume_and_claim

pytestmark = [pytest.mark.django_db, pytest.mark.usefixtures("plain_static")]
LOST = merge_patch(node("lost"), {"status": {"conditions": [{"type": "Ready", "status": "Unknown"}]}})
HELD = {"metadata": {"finalizers": ["example.com/keep"]}}


@pytest.fixture
def cluster():
    shop = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop"}}
    pods = [pod("db", "a", **mounting("data")), pod("stranded", "lost"), pod("waiting", cpu="99")]
    pods += [merge_patch(pod("kept", "a"), HELD), merge_patch(pod("cart", "a"), {"metadata": {"namespace": "shop"}})]
    volume, claim = volume_and_claim("data", ["a"])
    volume["spec"]["claimRef"] = {"namespace": "default", "name": "data"}
    return services.cluster_create("c", [node("a", "a"), LOST, shop, volume, claim, *pods])


def read_message(answer):
    (message,) = get_messages(answer.wsgi_request)
    return str(message).partition(" <button")[0]


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("model", "lookup", "message"),
    [
        (Pod, {"name": "waiting"}, "Deleted pod default/waiting."),
        (Pod, {"name": "db"}, "default/db is Terminating until Step or Run ends its grace period."),
        (Pod, {"name": "stranded"}, "default/stranded is Terminating while its node is not ready."),
        (Pod, {"name": "kept"}, "default/kept is Terminating until its finalizers are removed."),
        (KubeObject, {"kind": "PersistentVolumeClaim"}, "default/data is Terminating until no pod uses it."),
        (KubeObject, {"kind": "PersistentVolume"}, "data is Terminating until its claim is gone."),
        (KubeObject, {"kind": "Namespace", "name": "shop"}, "shop is Terminating until it is empty."),
    ],
)
def test_the_message_says_what_is_left(cluster, admin_client, model, lookup, message):
    row = model.objects.get(**lookup)
    assert read_message(admin_client.post(page(model, "delete", row.pk), {"post": "yes"})) == message
    assert model.objects.filter(**lookup).exists() == ("Terminating" in message)


def test_of_several_pods_only_those_that_are_gone_count_as_deleted(cluster, admin_client):
    rows = Pod.objects.filter(name__in=("waiting", "db", "cart"))
    message = read_message(run_action(admin_client, Pod, "delete_selected", rows, post="yes"))
    assert message.startswith("Deleted 1 pod. ")
    assert message.endswith(" are Terminating until Step or Run ends their grace periods.")


def test_nothing_is_forced_off_a_lost_node(cluster, admin_client):
    rows = Pod.objects.filter(name="stranded")
    question = run_action(admin_client, Pod, "delete_selected", rows).text
    assert "is on a node that is not ready, and will stay Terminating." in question
    assert "forced" not in question
    assert "This is a forced deletion" in run_action(admin_client, Pod, "requeue", rows).text
    run_action(admin_client, Node, "drain", Node.objects.filter(name="lost"), _confirmed="1")
    run_action(admin_client, Pod, "delete_selected", rows, post="yes")
    services.clock_advance(cluster.pk)
    assert store.state_at(cluster.pk).pods["default/stranded"].is_terminating


@pytest.mark.sweep
@pytest.mark.parametrize("action", ["drain", "delete_selected"])
def test_a_forecast_that_takes_too_long_is_unknown(cluster, admin_client, monkeypatch, action):
    monkeypatch.setattr("scheduler.admin.editing.preview._MAX_SECONDS", -1)
    assert (
        "Verdict: unknown. No forecast." in run_action(admin_client, Node, action, Node.objects.filter(name="a")).text
    )


def test_a_forecast_that_may_depend_on_masked_values_is_withheld(admin_client, client, monkeypatch):
    monkeypatch.setattr("scheduler.services.accounts.withholding.has_reading_rules", lambda _: True)
    container = {"name": "app", "image": "app:1", "env": [{"name": "PASSWORD", "value": "hunter2"}]}
    services.cluster_create("c", [node("a"), node("b"), *running(deployment("web", 1, containers=[container]), "a")])
    log_in_with(client, "view_node", "change_node", "delete_pod", "change_cluster")
    pages = [run_action(one, Node, "drain", Node.objects.filter(name="a")).text for one in (admin_client, client)]
    assert ["Verdict: ok." in text for text in pages] == [True, False]
    assert "This result is withheld" in pages[1]
