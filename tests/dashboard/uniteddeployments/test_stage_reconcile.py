"""A reconcile on the board's stage."""

import re

import pytest
from django.utils.html import strip_tags

from dashboard.board.stage.reconcile import load_step_reconcile
from scheduler import services
from scheduler.selectors.history import History, Position
from scheduler.store.visibility import limit_values
from tests.dashboard.board.frames.fetching import fetch_late_frame
from tests.dashboard.uniteddeployments.united_page import made
from tests.engine.workload_world import a_united_deployment
from tests.scheduler.playing import run

pytestmark = [pytest.mark.django_db, pytest.mark.sqlite_only]


def read_words(reconcile):
    return " ".join(strip_tags(reconcile["html"]).split())


def play_edit(cluster, manifest, steps=6):
    """Return the reconciles of the steps that follow."""
    services.objects_apply(cluster.pk, [manifest])
    cluster.refresh_from_db()
    edited = Position(cluster.seq)
    for _ in range(steps):
        services.take_step(cluster.pk)
    cluster.refresh_from_db()
    taken = History(cluster, edited).iterate_next_steps()
    return [found for step in taken if (found := load_step_reconcile(cluster, step.end.seq))]


def test_only_the_step_that_scales_is_a_reconcile_and_the_edit_rests_on_it_with_the_present_pods(admin_client):
    cluster = made(replicas=2)
    run(cluster.pk, 12)
    (step,) = play_edit(cluster, a_united_deployment(3, ("a", "b")))
    assert step["heading"] == "How ud splits 3 replicas"
    assert "1 → 2 1 ready, 1 to be created" in read_words(step)
    assert step["html"].count('data-state="changed"') == 1
    resting = fetch_late_frame(admin_client, cluster.name)["reconcile"]
    assert (resting["seq"], resting["about"]) == (step["seq"], step["about"])
    assert "1 → 2 2 ready" in read_words(resting)


def test_a_subset_has_the_nodes_that_its_patched_template_selects():
    nowhere = {"name": "b", "patch": {"spec": {"nodeSelector": {"rack": "none"}}}}
    first, *_ = play_edit(made("a", nowhere), a_united_deployment(2, ("a", nowhere)), 1)
    assert [len(nodes) for nodes in first["nodes"]] == [3, 0]
    assert "b matches no node" in read_words(first)


def test_a_failure_among_many_subsets_is_shown_and_promises_no_pod():
    names = [f"s{number:02}" for number in range(14)]
    manifest = a_united_deployment(1, names)
    manifest["metadata"]["annotations"] = {"podium.dev/fail-create": "s13"}
    first, *_ = play_edit(made(*names), manifest, 1)
    assert first["heading"] == "Why ud fails to reconcile"
    assert re.search(r"s13 shares the rest create fails 0 → \d none 2 more subsets", read_words(first))


def test_masked_values_change_nothing_in_it():
    container = {"name": "main", "image": "web", "env": [{"name": "TOKEN", "value": "hunter2"}]}
    subsets = ("a", {"name": "b", "patch": {"spec": {"containers": [container]}}})
    cluster = made(*subsets, replicas=2)
    run(cluster.pk, 12)
    (step,) = play_edit(cluster, a_united_deployment(3, subsets))
    with limit_values(lambda: False):
        assert read_words(load_step_reconcile(cluster, step["seq"])) == read_words(step)
    assert "hunter2" not in step["html"]
