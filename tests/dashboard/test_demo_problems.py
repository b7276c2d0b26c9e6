"""The Problems page of an untouched demo."""

import pytest

from scheduler.diagnosis.findings import Status
from scheduler.selectors.problems import get_audit
from scheduler.services.imports import DEMOS

pytestmark = [pytest.mark.django_db, pytest.mark.sqlite_only]


@pytest.mark.slow
@pytest.mark.parametrize("name", DEMOS)
def test_no_finding_is_unexplained(name):
    findings = get_audit(DEMOS[name]()).findings
    print(
        name,
        [
            (f.status.value, f.title, f.chain[0].text, f.symptoms[0].figure, f.impact)
            for f in findings
            if name in "autoscaled rollout"
        ],
    )
    assert [finding.title for finding in findings if finding.status is Status.UNEXPLAINED] == []


def test_pods_that_the_next_step_creates_are_no_problem():
    audit = get_audit(DEMOS["rollout"]())
    assert [finding.status for finding in audit.findings] == [Status.WAITING]
    assert audit.problem_count == 0


def test_a_finding_says_that_it_has_only_some_of_the_unready_pods(client):
    cluster = DEMOS["autoscaled"]()
    page = client.get(f"/c/{cluster.name}/problems/").content.decode()
    assert ">5 of 9 ready<" in page
    assert "has 1 pod not ready for this reason." in page
    assert "has 2 pods Pending." in page
