"""The navigation, and where the simulation can be stepped."""

import re

import pytest

from tests.scheduler.builders import a_cluster


@pytest.fixture
def cluster(db):
    return a_cluster(nodes=1, pods=1)


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("path", "has_timeline"), [("", True), ("queue/", True), ("problems/", False), ("pods/", False)]
)
def test_every_page_of_a_cluster_has_the_same_bar(browser, cluster, path, has_timeline):
    page = browser.get(f"/c/{cluster.name}/{path}").content.decode()
    for part in ("<cluster-clock", "<run-controls", "<status-line", "data-copy-link", 'id="edits"'):
        assert part in page
    assert ("<run-lanes" in page) == has_timeline


def test_the_pages_are_in_two_groups_and_keep_the_event_that_is_shown(browser, cluster):
    page = browser.get(f"/c/{cluster.name}/pods/?at={cluster.seq}").content.decode()
    tabs = page.partition('<nav class="page-tabs"')[2].partition("</nav>")[0]
    simulate, diagnose, _ = re.findall(r'class="page-group">(.*?)</div>', tabs, re.DOTALL)
    assert re.findall(r"/([\w-]+)/\?at=\d", diagnose) == ["problems", "pods", "nodes", "what-if"]
    assert "/profiles/" in simulate
    menu = page.partition('id="cluster-menu"')[2].partition("</details>")[0]
    assert re.findall(r'data-label="(\w+)"', menu) == ["Scenario", "Branch", "Export", "kubectl", "Import"]
    assert "/api/v1/docs" in page.partition('id="keys"')[2]


@pytest.mark.parametrize(("path", "landing"), [("pods/", "problems/"), ("profiles/", ""), ("export/", "")])
def test_the_cluster_menu_leads_to_problems_only_from_a_page_that_diagnoses(browser, cluster, path, landing):
    menu = browser.get(f"/c/{cluster.name}/{path}").text.partition('id="cluster-menu"')[2].partition("</details>")[0]
    link = f'<a href="/c/{cluster.name}/{landing}" aria-current="true" class="menu-cluster">{cluster.name}</a>'
    assert link in " ".join(menu.split())


def test_the_time_page_and_the_checkpoints_are_unlisted_but_open(admin_client, cluster):
    for index, address in ((f"/c/{cluster.name}/", "time/"), ("/admin/", "scheduler/checkpoint/")):
        assert index + address not in admin_client.get(index).text
        assert admin_client.get(index + address).status_code == 200
