"""In a long queue, pages come without the dry run, which is loaded afterwards and shared by all pods."""

import pytest

from dashboard import load
from scheduler import services, store
from scheduler.selectors.problems import diagnose_pods
from tests.dashboard.pods.long_queue import LOSES, PODS, cluster, runs
from tests.dashboard.pods.pod_page import read_pod_page

pytestmark = [pytest.mark.django_db, pytest.mark.usefixtures("plain_static")]
__all__ = ["cluster", "runs"]
WAITING = '<div class="banner" id="dry-run" data-scripted role="note">'


@pytest.mark.slow
def test_a_page_says_that_it_lacks_the_dry_run_and_promises_nothing(admin_client, cluster, runs):
    page = admin_client.get(f"{PODS}default/web-50/").text
    assert WAITING in page
    assert not [text for text in (LOSES, "Schedulable", "<fix-list") if text in page]
    assert WAITING in admin_client.get(PODS).text
    assert admin_client.get(f"{PODS}default/web-50/cycles/0/node-rows.json").json()["nodes"]
    assert admin_client.get(f"{PODS}default/web-50.csv").status_code == 200
    assert runs == []


@pytest.mark.slow
def test_all_pods_share_one_dry_run_for_each_state(admin_client, cluster, runs):
    for path in ("default/web-50/?wait=1", "default/web-51/", "default/web-53/issue.md"):
        page = admin_client.get(PODS + path).text
        assert (LOSES in page, WAITING in page) == (True, False)
    listed = admin_client.get(f"{PODS}?wait=1").text
    assert (WAITING in listed, "&amp;wait" in listed, "?wait=1&" in listed) == (False, False, False)
    assert len(runs) == 1
    services.cycle_step(cluster.pk)
    assert WAITING in admin_client.get(f"{PODS}default/web-50/").text
    assert LOSES in read_pod_page(admin_client, cluster.name, "web-50").sentence
    assert len(runs) == 2


@pytest.mark.slow
def test_the_shared_dry_run_gives_each_pod_the_result_of_its_own(admin_client, cluster):
    for name in ("web-00", "web-39", "web-40", "web-59"):
        with store.reading(cluster.pk) as state:
            own = diagnose_pods(state, [state.pods[f"default/{name}"]])[f"default/{name}"]
        shared = read_pod_page(admin_client, cluster.name, name)
        assert shared.diagnosis.reason == own.reason
        assert shared.details == own.list_details(simulated=own.overrides_simulation)


@pytest.mark.parametrize(
    ("path", "query", "is_limited"),
    [
        ("pods/a/b/", "", False),
        ("pods/a/b/cycles/0/nodes.json", "", False),
        ("pods/a/b/", "tab=nodes&wait=1", True),
        ("pods/", "wait=1", True),
        *((path, "", True) for path in ("pods/a/b/issue.md", "pods.csv", "pods.json")),
    ],
)
def test_whatever_waits_for_the_dry_run_is_an_expensive_request(path, query, is_limited):
    assert load.is_expensive({"method": "GET", "path": f"/c/demo/{path}", "query_string": query.encode()}) == is_limited
