"""The page that stands in while a process loads a large cluster."""

import pytest

from dashboard.common import loading
from scheduler import store
from tests.scheduler.builders import a_cluster

pytestmark = [pytest.mark.django_db, pytest.mark.sqlite_only, pytest.mark.usefixtures("plain_static")]
BROWSER = {"Upgrade-Insecure-Requests": "1"}


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("path", "headers", "min_pods", "is_shown"),
    [("", BROWSER, 2, True), ("", BROWSER, 3, False), ("", {}, 2, False), ("nodes.csv", BROWSER, 2, False)],
)
def test_only_a_browser_that_must_wait_for_a_page_gets_it(admin_client, monkeypatch, path, headers, min_pods, is_shown):
    monkeypatch.setattr(loading, "_MIN_PODS", min_pods)
    a_cluster(1, 2, 0, name="test")
    store.forget()
    pages = [admin_client.get(f"/c/test/{path}", headers=headers).getvalue() for _ in range(2)]
    assert [b"with 1 node and 2 pods" in page for page in pages] == [is_shown, False]
