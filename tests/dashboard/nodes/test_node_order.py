"""Every page lists a cluster's nodes in one order."""

import re

import pytest

from scheduler import services
from tests.dashboard.board.frames.fetching import fetch
from tests.dashboard.what_if.pages import PAGE, answer
from tests.what_if.manifests import node

pytestmark = [pytest.mark.django_db, pytest.mark.sqlite_only]


def list_names(text):
    return list(dict.fromkeys(re.findall(r"node-\d+", text)))


@pytest.mark.sweep
@pytest.mark.parametrize("numbers", [(1, 2, 10), range(1, 15)], ids=["rows", "picture"])
def test_pages_order_nodes_by_their_numbers_and_downloads_as_kubectl_does(admin_client, numbers):
    names = [f"node-{number}" for number in numbers]
    services.cluster_create("shop", [node(name, "a") for name in reversed(names)])
    frame = fetch(admin_client, name="shop")
    assert list_names(str(frame["picture"] or frame["stage"])) == names
    job = answer(admin_client, kind="drain", selector="node-1", seeds="1")
    for url in (f"{PAGE}{job.pk}/", f"{PAGE}{job.pk}/report.html"):
        assert re.findall(r'data-node="(.*?)"', admin_client.get(url).getvalue().decode()) == names
    assert list_names(admin_client.get("/c/shop/nodes/?sort=name").text.partition("<table")[2]) == names
    assert list_names(admin_client.get("/c/shop/nodes.csv?sort=name").getvalue().decode()) == sorted(names)
