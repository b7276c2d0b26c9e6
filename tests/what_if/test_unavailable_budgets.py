"""OpenKruise's PodUnavailableBudget holds evictions, and leaves a verdict open where it is not simulated."""

import pytest

from scheduler.engine.commands import DrainNodes
from scheduler.engine.objects import merge_patch
from scheduler.engine.objects.base import REDUCED_ANNOTATION
from scheduler.engine.objects.digests import REDACTED_VALUE
from tests.manifests.anonymising import anonymise_input
from tests.what_if.asking import ask, forecast, redact
from tests.what_if.manifests import budget, deployment, node, rolling, running, workload

TARGET = {"selector": None, "targetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}}
OPERATIONS, RELATED = "kruise.io/pub-protect-operations", "kruise.io/related-pub"
UNREADY = {"status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "False"}]}}


def build_budget(annotations=None, status=None, **spec):
    header = {"apiVersion": "policy.kruise.io/v1beta1", "kind": "PodUnavailableBudget"}
    fields = {"metadata": {"name": "guard", "annotations": annotations}, "spec": spec, "status": status}
    return merge_patch(header | {"spec": {"selector": {"matchLabels": {"app": "web"}}}}, fields)


def build_cluster(*budgets, hosts=("n1", "n2", "n3"), first=None, **fields):
    objects = running(deployment("web", len(hosts), **fields), *hosts)
    objects[2] = merge_patch(objects[2], first or {})
    return [node("n1"), node("n2"), node("n3"), *objects, *budgets]


def annotate(annotations):
    return {"metadata": {"annotations": annotations}}


def drain(objects, *names):
    return ask(objects, "drain", nodes=names or ("n1",))


def list_doubts(result):
    return [caveat.code for caveat in result.caveats if caveat.level == "unknown"]


CASES = [
    (build_budget(maxUnavailable=0), None, "fails"),
    (build_budget(maxUnavailable=1), None, "ok"),
    (build_budget(maxUnavailable="1%"), None, "ok"),
    (build_budget(minAvailable=3), None, "fails"),
    (build_budget(minAvailable="66%"), None, "ok"),
    (build_budget(minAvailable="67%"), None, "fails"),
    (build_budget(maxUnavailable=0, **TARGET), None, "fails"),
    (build_budget(maxUnavailable=1, **TARGET), None, "ok"),
    (build_budget(maxUnavailable=0, selector={"matchLabels": {"app": "other"}}), None, "ok"),
    (build_budget(maxUnavailable=1, protectTotalReplicas=4), None, "fails"),
    (build_budget({"pub.kruise.io/protect-total-replicas": "4"}, maxUnavailable=1), None, "fails"),
    (build_budget({OPERATIONS: "DELETE,UPDATE"}, maxUnavailable=0), None, "ok"),
    (build_budget({OPERATIONS: "UPDATE,EVICT"}, maxUnavailable=0), None, "fails"),
    (build_budget({OPERATIONS: "EVICT"}, maxUnavailable=0, protectOperations=["DELETE"]), None, "ok"),
    (build_budget(maxUnavailable=0, ignoredPodSelector={"matchLabels": {"app": "web"}}), None, "ok"),
    (build_budget(maxUnavailable=0), annotate({"pub.kruise.io/no-protect": "True"}), "ok"),
    (build_budget(maxUnavailable=0), annotate({RELATED: "guard"}), "fails"),
    (build_budget(maxUnavailable=0), {"metadata": {"labels": {"unavailable-pod.kruise.io/x": "true"}}}, "ok"),
    (build_budget(maxUnavailable=1, status={"currentAvailable": 2}), None, "unknown"),
    (build_budget(maxUnavailable="some"), None, "unknown"),
    (build_budget({REDUCED_ANNOTATION: "true"}), None, "unknown"),
    (build_budget({REDUCED_ANNOTATION: "true"}, selector=None), None, "unknown"),
    (build_budget({REDUCED_ANNOTATION: "true"}, selector={"matchLabels": {"app": "other"}}), None, "ok"),
]


@pytest.mark.sweep
@pytest.mark.parametrize(("guard", "first", "verdict"), CASES)
def test_a_drain_follows_the_budget_also_after_redaction_and_anonymising(guard, first, verdict):
    objects = build_cluster(guard, first=first)
    assert drain(objects).verdict == drain(redact(objects)).verdict == verdict
    assert forecast(objects, DrainNodes(("n1",))).verdict == verdict
    anonymised, _ = anonymise_input(redact(objects), {})
    first_pod = next(manifest for manifest in anonymised if manifest["kind"] == "Pod")
    assert drain(anonymised, first_pod["spec"]["nodeName"]).verdict == verdict


def test_an_unready_pod_may_go_and_uses_up_the_budget():
    objects = build_cluster(build_budget(maxUnavailable=1), first=UNREADY)
    assert not drain(objects).blockers
    assert "2 available, 2 required" in drain(objects, "n2").blockers[0].cause


def test_kubectl_gives_up_where_it_would_retry_for_a_pod_disruption_budget():
    hosts = ("n1", "n1", "n2")
    assert drain(build_cluster(budget("web", maxUnavailable=1), hosts=hosts)).verdict == "ok"
    objects = build_cluster(build_budget(maxUnavailable=1), hosts=hosts)
    (blocker,) = drain(objects).blockers
    assert (blocker.title, "does not retry" in blocker.cause) == ("PodUnavailableBudget default/guard", True)
    assert "PodUnavailableBudget guard" in forecast(objects, DrainNodes(("n1",))).blockers[0].cause


def test_a_drain_that_needs_new_pods_to_be_ready_in_time_is_unknown():
    assert list_doubts(drain(build_cluster(build_budget(maxUnavailable=1)), "n1", "n2")) == ["unavailable-budget"]
    assert drain(build_cluster(build_budget(maxUnavailable=2)), "n1", "n2").verdict == "ok"


@pytest.mark.parametrize("operations", ["DELETE", "EVICT"])
def test_a_drain_that_ignores_budgets_meets_the_protection_against_deletions(operations):
    objects = build_cluster(build_budget({OPERATIONS: operations}, maxUnavailable=0))
    assert bool(forecast(objects, DrainNodes(("n1",), ignore_budgets=True)).blockers) == (operations == "DELETE")


@pytest.mark.parametrize("name", ["guard", REDACTED_VALUE])
def test_a_pod_that_names_an_absent_budget_leaves_the_drain_open(name):
    assert list_doubts(drain(build_cluster(first=annotate({RELATED: name})))) == ["missing-kind"]


def test_scale_down_keeps_the_nodes_of_protected_pods():
    assert ask(build_cluster(), "scale-down").nodes_removed
    assert not ask(build_cluster(build_budget(maxUnavailable=0)), "scale-down").nodes_removed


@pytest.mark.parametrize(("allowed", "doubts"), [(0, ["unavailable-budget"]), (1, [])])
def test_an_update_in_place_is_open_if_the_budget_allows_none(allowed, doubts):
    fields = {"updateStrategy": {"type": "InPlaceIfPossible"}}
    old, new = (
        workload("CloneSet", "web", 2, image=image, fields=fields) | {"apiVersion": "apps.kruise.io/v1alpha1"}
        for image in ("app:1", "app:2")
    )
    objects = [node("n1"), old, build_budget({OPERATIONS: "UPDATE"}, maxUnavailable=allowed)]
    assert list_doubts(ask(objects, "apply", [new])) == doubts


def test_an_outage_is_not_held():
    assert ask(build_cluster(build_budget(maxUnavailable=0)), "outage", nodes=("n1",)).verdict == "ok"


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("guard", "release", "is_open"),
    [
        (build_budget(maxUnavailable=1), deployment("web", 3, image="app:2"), False),
        (build_budget(maxUnavailable=0), deployment("web", 3, image="app:2", fields=rolling(0, 1)), True),
        (build_budget({OPERATIONS: "EVICT"}, maxUnavailable=0), deployment("web", 3, image="app:2"), False),
        (
            build_budget(maxUnavailable=1),
            deployment("web", 3, image="app:2", fields={"strategy": {"type": "Recreate"}}),
            True,
        ),
        (build_budget(maxUnavailable=0), deployment("web", 1), False),
        (build_budget(minAvailable=2), deployment("web", 2), False),
        (build_budget(minAvailable=2), deployment("web", 1), True),
    ],
)
def test_a_release_is_open_if_the_budget_may_refuse_its_deletions_for_good(guard, release, is_open):
    assert list_doubts(ask(build_cluster(guard), "apply", [release])) == ["unavailable-budget"] * is_open
