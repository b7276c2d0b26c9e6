"""A pod's JSON routes give what its page shows."""

import pytest

from dashboard.compat.pod_schemas import Why
from tests.dashboard.pods.pod_page import read_pod_page
from tests.dashboard.pods.why_clusters import cluster, site_of_two
from tests.dashboard.shapes import faults
from tests.scheduler.builders import a_cluster, a_pod

pytestmark = [pytest.mark.django_db, pytest.mark.sqlite_only]
__all__ = ["cluster", "site_of_two"]
POD = "/c/why/pods/default/big/"


def data(browser, query="", pod="big"):
    answer = browser.get(f"/c/why/pods/default/{pod}.json{query}")
    assert answer.status_code == 200
    assert faults(answer.json(), Why) == []
    return answer.json()


def test_the_data_hold_what_the_page_shows_besides(browser, cluster):
    told, page = data(browser), read_pod_page(browser, "why", "big")
    assert (told["sentence"], told["detail"], told["reason"]) == (page.sentence, page.detail, page.diagnosis.reason)
    assert told["request"][-1] == {
        "part": "effective request",
        "note": "",
        "amounts": {"cpu": "9", "memory": "256Mi"},
        "state": "total",
    }
    assert [line["text"] for line in told["history"]][-2:] == ["Moved to ActiveQ", "Created"]


def test_the_other_address_leads_to_the_page(browser, cluster):
    assert (
        browser.get("/c/why/pods/default/big/why?attempt=1&tab=reasons")["Location"] == f"{POD}?attempt=1&tab=reasons"
    )


def test_the_nodes_are_columns_with_the_nearest_miss_first(browser, cluster):
    nodes = data(browser)["nodes"]
    assert (nodes["names"][0], nodes["names"][-1], nodes["kept"]) == ("extra", "ml-1", None)
    assert (nodes["before"], nodes["resources"][0]["free"][0]) == ([[-1], None, None, None, [-1]], 8000)
    assert nodes["distance"] == sorted(nodes["distance"])
    assert browser.get(f"{POD}nodes.json").json() == {"nodes": nodes}
    assert data(browser, "?attempt=1")["nodes"]["before"] is None


def test_a_placed_pod_is_compared_with_a_node_that_exists(browser, site_of_two):
    assert data(browser, "?vs=closed", pod="p")["versus"]["sentence"].startswith("`closed` was rejected")
    assert browser.get("/c/why/pods/default/p.json?vs=nobody").status_code == 404


def test_the_filters_are_explained_for_a_node_that_exists(browser, cluster):
    filters = browser.get(f"{POD}filters.json?node=ml-1").json()["filters"]
    assert [result["plugin"] for result in filters if result["reasons"]] == ["TaintToleration"]
    assert browser.get(f"{POD}filters.json?node=none").status_code == 404


def test_only_a_pod_that_loses_its_room_to_another_has_a_diagnosis_in_its_answers(browser):
    a_cluster(nodes=1, pods=0, bound=0, name="why", more=[a_pod("first", cpu="3", priority=9), a_pod("big", cpu="3")])
    assert "other pending pods" in browser.get(f"{POD}answers.json").json()["diagnosis"]
    assert browser.get("/c/why/pods/default/first/answers.json").json()["diagnosis"] == ""
