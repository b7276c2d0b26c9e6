"""The page of a pod that the real cluster bound after a failed attempt."""

import pytest

from scheduler import services
from tests.diagnosis.objects import node, pod
from tests.diagnosis.waiting_cases import BOUND, FAILURE, PREEMPTION

pytestmark = [pytest.mark.django_db, pytest.mark.sqlite_only]


def test_the_page_of_a_bound_pod_says_how_it_waited(browser):
    services.cluster_create("c", [node(), pod(age=60, status=BOUND, nodeName="n1"), FAILURE, PREEMPTION])
    text = browser.get("/c/c/pods/default/web/").text
    assert "It waited 31s for a node, and preempted default/low" in text
    assert "FailedScheduling" not in text
    assert "/low" not in browser.get("/c/c/pods/default/web/issue.md").text
