"""The demos as a newcomer meets them."""

import re

import pytest
from django.urls import reverse

from scheduler import services
from scheduler.management.bootstrap import add_production_demo
from scheduler.services.loading.imports import DEMOS
from tests.dashboard.board.frames.fetching import fetch_status
from tests.dashboard.board.status.status_line import read_sentence, read_text

pytestmark = [pytest.mark.django_db, pytest.mark.sqlite_only, pytest.mark.usefixtures("plain_static")]


def read_summaries(client):
    return dict(re.findall(r'class="menu-cluster">(\w+)(?: <small>([^<]*))?', client.get("/c/tour/pods/").text))


def test_the_menu_describes_only_clusters_that_are_that_demo(admin_client):
    DEMOS["tour"]()
    DEMOS["lab"]("classic")
    for name in ("demo", "outage"):
        services.cluster_create(name)
    add_production_demo(pytest.fail)
    assert read_summaries(admin_client) == {
        "tour": "Scores, a tie, a preemption",
        "classic": "",
        "demo": "",
        "outage": "",
    }


@pytest.mark.slow
def test_outage_is_a_demo_at_rest(admin_client):
    DEMOS["tour"]()
    add_production_demo(pytest.fail)
    assert read_summaries(admin_client)["outage"] == "A made-up cluster of 30 nodes"
    assert admin_client.get(reverse("login-link")).url == "/c/tour/"
    line = fetch_status(admin_client, "outage")
    assert read_sentence(line) == "449 pods request 76% of cpu and 58% of memory."
    # 189.87 cpu is requested, 3.3 of it by this zone's DaemonSet pods. The other zones have 166.18.
    assert read_text(line, r'id="status-note"[^>]*>(.*?)</p>') == "Without us-east-1a, these nodes lack 20.39 cpu."
