"""Clear between kubectl labs, as lists and watches see it."""

import pytest

from dashboard.board.edits.restoring import load_seen_edits, restore
from scheduler import store
from scheduler.selectors.edits import load_edits
from tests.dashboard.kube.client import (
    CONFIG_MAPS,
    DEPLOYMENTS,
    NEWER_EVENTS,
    PODS,
    TABLE,
    build_deployment,
    build_event,
    require_success,
)
from tests.dashboard.kube.watches import Informer, run_watching

LEASES = "apis/coordination.k8s.io/v1/namespaces/default/leases"
NODES = "api/v1/nodes"


def choose(kube, target):
    last = load_edits(kube.cluster.pk, store.identity_of(kube.cluster.pk)[1]).last
    return restore(*load_seen_edits(kube.cluster.pk, last.first_seq if last else 0), target, "ada")


def list_names(kube, path):
    return [item["metadata"]["name"] for item in kube.get(path)["items"]]


@pytest.mark.usefixtures("prompt_watches", "transactional_db")
@pytest.mark.parametrize("watched", [[PODS], pytest.param([NODES, NEWER_EVENTS, LEASES], marks=pytest.mark.slow)])
def test_three_labs_with_clear_between_them_leave_nothing_behind(kube, watched):
    def do_labs():
        informers = [Informer(kube, path) for path in watched]
        before = [{place: item.get("spec") for place, item in one.objects.items()} for one in informers]
        for _ in range(3):  # the names are the same, so whatever is left makes the next lab fail
            kube.create(CONFIG_MAPS, {"metadata": {"name": "options"}})
            kube.create(DEPLOYMENTS, build_deployment("web", 1))
            kube.run()
            kube.create(LEASES, {"metadata": {"name": "leader"}})
            kube.create(NEWER_EVENTS, build_event("seen"))
            require_success(kube.patch(f"{NODES}/node-0", {"spec": {"unschedulable": True}}))
            for informer in informers:
                informer.apply(informer.watch.read())
            assert choose(kube, "clear") == "Clear removed 3 edits, 1 Event and 1 Lease."
            for informer, specs in zip(informers, before, strict=True):
                informer.apply(informer.watch.read())
                assert {place: item.get("spec") for place, item in informer.objects.items()} == specs
        for informer in informers:
            informer.watch.close()

    nodes = [row["cells"] for row in kube.get(NODES, **TABLE)["rows"]]
    run_watching(do_labs)
    assert [row["cells"] for row in kube.get(NODES, **TABLE)["rows"]] == nodes  # with their ages
    assert not any(list_names(kube, path) for path in (PODS, DEPLOYMENTS, NEWER_EVENTS, LEASES))
    assert "options" not in list_names(kube, CONFIG_MAPS)


@pytest.mark.sweep
@pytest.mark.parametrize("has_edit", [False, True])
def test_undo_of_clear_restores_the_leases_that_nobody_has_written_since(kube, has_edit):
    if has_edit:
        kube.create(CONFIG_MAPS, {"metadata": {"name": "options"}})
    for name in ("idle", "taken"):
        kube.create(LEASES, {"metadata": {"name": name}, "spec": {"holderIdentity": "old"}})
    choose(kube, "clear")
    kube.create(LEASES, {"metadata": {"name": "taken"}, "spec": {"holderIdentity": "new"}})
    choose(kube, "undo")
    assert [lease["spec"]["holderIdentity"] for lease in kube.get(LEASES)["items"]] == ["old", "new"]
    assert ("options" in list_names(kube, CONFIG_MAPS)) == has_edit


@pytest.mark.slow
def test_undo_of_clear_restores_events(kube):
    kube.create(NEWER_EVENTS, build_event("seen"))
    choose(kube, "clear")
    choose(kube, "undo")
    assert [event["note"] for event in kube.get(NEWER_EVENTS)["items"]] == ["no node is cold enough"]
