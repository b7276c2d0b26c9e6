"""A problem's fix is played in a new branch."""

import pytest

from scheduler import store
from scheduler.engine.commands import UpdateObject
from scheduler.selectors.problems import get_audit, get_remedies
from scheduler.services.loading.imports import DEMOS
from scheduler.services.writing.commit import execute
from tests.dashboard.what_if.pages import read_heading

pytestmark = [pytest.mark.django_db, pytest.mark.sqlite_only]


@pytest.fixture
def autoscaled():
    return DEMOS["autoscaled"]("autoscaled")


@pytest.mark.slow
def test_the_result_of_every_fix_is_what_its_trial_promised(admin_client, autoscaled):
    tried = [(found, fix) for found in get_audit(autoscaled).findings for fix in get_remedies(autoscaled, found)]
    playable = [(finding, remedy) for finding, remedy in tried if remedy.is_playable]
    assert [remedy.works for _, remedy in playable] == [True] * 4  # three for the lost node, one for the pool
    for finding, remedy in playable:
        page = admin_client.post(f"/c/autoscaled/problems/{finding.id}/result/", {"remedy": remedy.id}, follow=True)
        assert read_heading(page).startswith("Fixed "), remedy.title
    # Karpenter also adds two nodes without the pool's fix, under other names.
    assert (page.context["result"].nodes_added, page.context["result"].nodes_removed) == (1, [])
    assert "whether the cloud supplies the new nodes" in page.text
    page = admin_client.post(f"/c/autoscaled/problems/{finding.id}/result/", {"remedy": "other"}, follow=True)
    assert "This fix no longer applies." in page.text


@pytest.mark.slow
@pytest.mark.database
def test_a_result_that_needs_a_doubtful_node_is_not_called_fixed(admin_client, autoscaled):
    with store.reading(autoscaled.pk) as state:
        pool = state.get_manifest(("NodePool", "", "batch"))
    conditions = [{"type": "Ready", "status": "True"}, {"type": "NodeRegistrationHealthy", "status": "False"}]
    execute(autoscaled.pk, UpdateObject("NodePool", pool | {"status": {"conditions": conditions}}))
    autoscaled.refresh_from_db()
    finding = next(found for found in get_audit(autoscaled).findings if "cpu limit" in found.title)
    remedy = get_remedies(autoscaled, finding)[0]
    assert remedy.works is None
    page = admin_client.post(f"/c/autoscaled/problems/{finding.id}/result/", {"remedy": remedy.id}, follow=True)
    assert read_heading(page).startswith("unknown The result needs new nodes")
