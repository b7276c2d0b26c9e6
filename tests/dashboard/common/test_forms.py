"""Every field of a form shows its own error, all at once, and keeps what was typed."""

import re

import pytest

from tests.scheduler.builders import a_cluster

pytestmark = pytest.mark.django_db
LONG = "x" * 700


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("address", "hidden", "wrong"),
    [
        (
            "/c/demo/case/",
            {"ask": "where", "pod": "default/web-0"},
            {"title": LONG, "question": LONG, "choices": "one", "nodes": "many"},
        ),
        ("/c/demo/edit/", {}, {"new_name": "My cluster", "description": LONG}),
        ("/c/demo/branch/", {"form": "branch"}, {"name": "My branch"}),
        ("/c/demo/profiles/", {"form": "settings"}, {"kube_version": "newest", "cycle_us": "fast"}),
        ("/c/demo/profiles/", {"form": "autoscalers", "mode": "off"}, {"launch_us": "soon", "node_groups": "big"}),
        ("/import/", {}, {"name": "My cluster", "node_groups": "big"}),
        ("/tokens/", {"days": 7}, {"name": LONG}),
    ],
)
def test_each_wrong_field_is_described_by_its_error(admin_client, address, hidden, wrong):
    a_cluster(nodes=2, pods=1, bound=0, name="demo")
    page = admin_client.post(address, hidden | wrong).text
    for name, value in wrong.items():
        control = re.search(rf'<\w+ [^>]*name="{name}"[^>]*aria-invalid="true"[^>]*>[^<]*', page)[0]
        error_id = re.search(r'aria-describedby="[^"]*?([\w-]+_error)', control)[1]
        assert (f'id="{error_id}"' in page, value in control, "maxlength" in control) == (True, True, False)
