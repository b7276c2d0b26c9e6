"""Undo on the edits in the admin's list of events."""

import html
import re

import pytest

from scheduler import services
from scheduler.models import Event, Node
from tests.scheduler.admin.admin_page import log_in_with, page
from tests.scheduler.builders import a_cluster

pytestmark = [pytest.mark.django_db, pytest.mark.usefixtures("plain_static")]
BUTTON = re.compile(r'formaction="([^"]+)" name="range" value="([\d-]+)">([^<]+)</button><span class="quiet">([^<]*)')


@pytest.fixture
def cluster():
    cluster = a_cluster(nodes=3, pods=1)
    services.objects_delete(cluster.pk, [("Node", "", "node-2")])
    return cluster


def list_buttons(client):
    return BUTTON.findall(html.unescape(client.get(page(Event)).text))


def press(client, button):
    return client.post(button[0], {"range": button[1]})


@pytest.mark.slow
def test_each_edit_says_what_else_its_undo_takes_back(cluster, admin_client):
    assert [button[2:] for button in list_buttons(admin_client)] == [("Undo edit 1", "")]
    services.nodes_cordon(cluster.pk, ["node-1"])
    services.cycle_step(cluster.pk)
    cordon, deletion = list_buttons(admin_client)
    assert cordon[2:] == ("Undo edit 2", "Also takes back any steps since.")
    assert deletion[3] == "Also takes back 1 later edit, and any steps since."
    assert press(admin_client, deletion).url == page(Event)
    assert list(Node.objects.values_list("unschedulable", flat=True)) == [False] * 3
    assert list_buttons(admin_client) == []


def test_a_stale_button_takes_nothing_back(cluster, admin_client):
    (button,) = list_buttons(admin_client)
    services.nodes_cordon(cluster.pk, ["node-1"])
    press(admin_client, button)
    assert Node.objects.count() == 2


def test_a_viewer_gets_no_undo(cluster, client):
    log_in_with(client, "view_event")
    assert "Undo" not in client.get(page(Event)).text
