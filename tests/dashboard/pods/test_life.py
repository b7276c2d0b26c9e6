"""A pod's story on its page, also after it is deleted."""

import pytest

from dashboard.pods.presenters.story import load_pod_life
from scheduler import services
from scheduler.services.loading.imports import DEMOS
from tests.scheduler.builders import a_cluster, a_pod

pytestmark = pytest.mark.django_db


@pytest.mark.slow
def test_the_tour_names_what_woke_report_and_who_preempted_preview(browser):
    tour = DEMOS["tour"]()
    for _ in range(26):
        services.take_step(tour.pk)
    entries = browser.get("/c/tour/pods/shop/report/").context["life"].entries
    assert [(entry.cause, entry.duration) for entry in entries if entry.title == "BackoffQ"] == [
        (f"a scheduled pod was deleted (`shop/batch-{number}`)", f"{seconds}s")
        for number, seconds in enumerate((1, 2, 4, 8), 1)
    ]
    assert [entry.title for entry in entries[-2:]] == ["Attempt 5", "On `node-b3`"]
    assert entries[-1].cause == "the only node that it fits"
    hinted = [event["what"] for event in browser.get("/c/tour/pods/shop/report/story.json").json()["events"]]
    assert [what for what in hinted if "deleted" in what] == [f"Pod shop/batch-{n} deleted" for n in (4, 3, 2, 1)]
    assert not any("payments" in what for what in hinted)

    page = browser.get("/c/tour/pods/shop/preview/")
    assert page.status_code == 200
    assert page.context["life"].ending == "`shop/preview` no longer exists: preempted by `shop/payments`."
    for path in ("preview.csv", "never/", "payments/?at=1"):
        assert browser.get(f"/c/tour/pods/shop/{path}").status_code == 404
    assert browser.get("/c/tour/find.json?q=REVI").json()["pods"] == [{"key": "shop/preview", "note": "deleted"}]
    assert 'href="/c/tour/pods/shop/preview/"' in browser.get("/c/tour/pods/?q=po/prev").text


def test_pods_of_one_name_follow_each_other_with_who_acted():
    cluster = a_cluster(nodes=1, pods=0, bound=0)
    services.objects_apply(cluster.pk, [a_pod("web")], actor="mira")
    services.objects_delete(cluster.pk, [("Pod", "default", "web")], actor="lea")
    services.objects_apply(cluster.pk, [a_pod("web")], actor="mira")
    cluster.refresh_from_db()
    life = load_pod_life(cluster, "default/web")
    created = ("ActiveQ", "created", "by mira")
    assert [(entry.title, entry.cause, *entry.details) for entry in life.entries] == [
        created,
        ("Gone", "deleted", "by lea"),
        created,
    ]
    assert not life.ending
