"""The form for a node's resources, labels and taints."""

import re

import pytest

from scheduler import services
from scheduler.models import Node
from tests.scheduler.builders import a_node, a_pod

pytestmark = pytest.mark.django_db
EDIT = "/c/lab/nodes/n/edit/"


@pytest.fixture
def lab():
    node = a_node("n", cpu="4")
    node["status"]["capacity"] = dict(node["status"]["allocatable"])
    made = services.cluster_create("lab", [node, a_pod("big", cpu="6"), a_pod("huge", cpu="64")])
    for _ in range(2):
        services.cycle_step(made.pk)
    return made


def allocatable():
    return Node.objects.get(name="n").manifest["status"]["allocatable"]


def sent(**amounts):
    return {"resource-key": list(amounts), "resource-value": list(amounts.values())}


def test_more_cpu_wakes_whom_it_helps_and_the_notice_names_and_links_them(lab, admin_client):
    before = allocatable()
    assert 'value="cpu"' in admin_client.get(EDIT).content.decode()
    answer = admin_client.post(EDIT, sent(**{**before, "cpu": "8"}), follow=True).content.decode()
    assert allocatable() == {**before, "cpu": "8"}
    told = re.search(r"1 pending pod was moved to \w+: (<a.*?</a>)\.", answer)
    assert told[1] == '<a href="/c/lab/pods/default/big/">default/big</a>'
    assert "Allocatable exceeds capacity: cpu 8 (capacity 4)." in answer


@pytest.mark.parametrize(
    ("amounts", "fault"),
    [
        pytest.param({"cpu": "12 cores"}, "cpu: &quot;12 cores&quot; is not a quantity", id="no quantity"),
        pytest.param({"memory": ""}, "memory: &quot;&quot; is not a quantity", id="nothing"),
        pytest.param({"cpu": "-1"}, "cpu: -1 must not be negative.", id="negative"),
    ],
)
def test_what_is_no_quantity_is_refused_in_words_and_kept_in_the_form(lab, admin_client, amounts, fault):
    before = allocatable()
    answer = admin_client.post(EDIT, sent(**amounts))
    assert (answer.status_code, allocatable()) == (400, before)
    assert fault in answer.content.decode()


def test_a_form_without_resources_leaves_them_alone(lab, admin_client):
    before = allocatable()
    admin_client.post(EDIT, {"label-key": ["a"], "label-value": ["b"]})
    assert allocatable() == before


def test_labels_and_taints_are_rows_and_faults_are_told(admin_client, lab):
    form = {"label-key": ["pool", ""], "label-value": ["gold", ""], "taint-key": ["t", "t"], "taint-value": ["", "v"]}
    wrong = admin_client.post(EDIT, {**form, "taint-effect": ["NoSchedule", "NoSchedule"]})
    assert wrong.status_code == 400
    assert "Duplicate taint t:NoSchedule." in wrong.content.decode()
    bad = admin_client.post(EDIT, {"label-key": "-x", "label-value": "1"})
    assert (bad.status_code, "metadata.labels" in bad.content.decode()) == (400, True)
    admin_client.post(EDIT, {**form, "taint-effect": ["NoSchedule", "PreferNoSchedule"]})
    row = Node.objects.get(cluster=lab, name="n")
    assert row.manifest["metadata"]["labels"] == {"pool": "gold"}
    assert row.taints == "t:NoSchedule, t=v:PreferNoSchedule"


def test_a_save_is_an_edit_of_its_user_that_can_be_undone(lab, admin_client):
    before = allocatable()
    admin_client.post(EDIT, sent(cpu="8"))
    edit = lab.edits.get()
    assert lab.events.get(seq=edit.first_seq).actor == "admin"
    admin_client.post("/c/lab/undo/", {"range": f"{edit.first_seq}-{edit.end_seq}"})
    assert allocatable() == before
