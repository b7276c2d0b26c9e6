"""What a visitor is told."""

import re
from typing import Any

import pytest
from playwright.sync_api import expect

from tests.browser.conftest import elsewhere
from tests.scheduler.builders import a_cluster


@pytest.fixture
def cluster(site: Any) -> Any:
    return elsewhere(lambda: a_cluster(nodes=3, pods=2, name="demo"))


def test_a_visitor_who_presses_a_key_is_told_to_log_in(visit, cluster):
    page = visit().open("/c/demo/")
    page.keyboard.press("s")
    link = page.locator(".status-refusal a")
    expect(link).to_have_text("Log in to step, run or branch.")
    expect(link).to_have_attribute("href", re.compile(r"^/login/\?next=%2Fc%2Fdemo%2F"))
