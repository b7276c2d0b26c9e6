"""What-if checks a UnitedDeployment as it does a Deployment, and follows its allocation."""

import json
import re

import pytest

from scheduler.analysis.workloads.summaries import summarize_workload
from scheduler.engine.commands import UpdateObject
from scheduler.engine.framework.fixes.change import Patch, Put
from scheduler.engine.framework.fixes.manifests import apply_puts
from scheduler.fixes.effects import find_undone_scaling
from scheduler.fixes.plan import Plan
from scheduler.fixes.trial_run import TrialRun
from tests.diagnosis.subset_cases import (
    ADAPTIVE,
    CONTAINER,
    KEY,
    NODES,
    build_united,
    build_with_claims,
    get_workload_spec,
    select_site,
    settle,
)
from tests.scheduler.commands import run, written


def build_object(api_version, kind, **spec):
    return {"apiVersion": api_version, "kind": kind, "metadata": {"name": "ud", "namespace": "default"}, "spec": spec}


def build_autoscaler(least):
    target = {"apiVersion": build_united()["apiVersion"], "kind": "UnitedDeployment", "name": "ud"}
    metric = {"name": "cpu", "target": {"type": "Utilization", "averageUtilization": 70}}
    spec = {"minReplicas": least, "maxReplicas": 20, "metrics": [{"type": "Resource", "resource": metric}]}
    return build_object("autoscaling/v2", "HorizontalPodAutoscaler", scaleTargetRef=target, **spec)


@pytest.fixture
def ask(capsys, tmp_path):
    def ask_question(question, objects, release=None):
        arguments = [*question.split(), "--seeds", "1", *written(tmp_path, [*NODES, *objects])]
        if release:
            (path := tmp_path / "release.json").write_text(json.dumps(release))
            arguments += ["--manifest", str(path), "--no-fixes"]
        return " ".join(run(capsys, "what_if", *arguments).out.split())

    return ask_question


@pytest.mark.parametrize("kind", ["deployment", "cloneSet"])
def test_adaptive_replicas_leave_a_lost_subset(ask, kind):
    manifest = build_united(kind=kind, a={"maxReplicas": 2}, cpu="1", topology=ADAPTIVE)
    assert ask("outage a1 a2", [manifest]).startswith("ok")


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("settings", "room"),
    [
        ({}, 4),
        ({"b": {"replicas": 1}}, 5),
        ({"a": {"replicas": "50%"}, "b": {"replicas": "50%"}}, 4),
        ({"a": {"replicas": 2}, "b": {"replicas": 2}}, 0),
        ({"topology": ADAPTIVE}, 8),
        ({"topology": ADAPTIVE, "b": {"minReplicas": "50%"}}, 4),
        ({"topology": ADAPTIVE, "a": {"maxReplicas": 2}}, 2),
    ],
)
def test_the_room_for_more_replicas_follows_the_allocation(ask, settings, room):
    answer = json.loads(ask("apply -o json", [], build_united(cpu="1", **settings)))
    assert [row["more_replicas"] for row in answer["workloads"]] == [room]


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("release", "verdict", "text"),
    [
        (build_autoscaler(6), "ok", "tried with 6 replicas"),
        (build_autoscaler(12), "fails", "In subset b"),
        (build_united(2, cpu="1"), "fails", "until the autoscaler raises them to 4"),
        (build_united(cpu="500m"), "ok", "utilization"),
        (
            build_united(cpu="1", b={"patch": {"spec": {"containers": [{"name": CONTAINER, "image": "app:"}]}}}),
            "fails",
            "not a valid image name",
        ),
    ],
)
def test_a_release_is_checked_for_its_autoscaler_and_its_images(ask, release, verdict, text):
    answer = ask("apply --verbose", [build_united(cpu="1"), build_autoscaler(4)], release)
    assert answer.startswith(verdict)
    assert text in answer


def test_a_deadlock_is_explained_for_one_subset(ask):
    old, new = (build_united(3, a={"replicas": 2}, cpu=cpu) for cpu in ("3", "3100m"))
    subset, blocked = re.search(r"In subset (\w),.*? Deployment ud-(\w)-", ask("apply", [old], new)).groups()
    assert subset == blocked


@pytest.mark.parametrize(("b", "can_scale"), [({}, True), ({"replicas": 2}, False)])
def test_another_replica_unblocks_a_drain_if_a_subset_takes_it(ask, b, can_scale):
    manifest = build_united(cpu="1", a={"replicas": 2}, b=b)
    selector = manifest["spec"]["selector"]
    budget = build_object("policy/v1", "PodDisruptionBudget", minAvailable=4, selector=selector)
    assert ("to 5 replicas" in ask("drain a1 --verbose", [manifest, budget])) == can_scale


def test_a_scale_up_names_the_pods_that_a_quota_refuses(ask):
    quota = build_object("v1", "ResourceQuota", hard={"pods": "2"})
    assert "Some pods of default/ud are not created" in ask("scale-up --like a1", [quota, build_united()])


def build_overlapping(replicas):
    manifest = build_united(replicas, cpu="1")
    manifest["spec"]["topology"]["subsets"].append({"name": "c", "nodeSelectorTerm": select_site("site-b")})
    return manifest


def build_unequal(replicas):
    patch = {"spec": {"containers": [{"name": CONTAINER, "resources": {"requests": {"cpu": "500m"}}}]}}
    return build_united(replicas, cpu="1", a={"nodeSelectorTerm": select_site("site-b"), "patch": patch})


def build_repelling(replicas):
    a1, a2 = ({"patch": {"spec": {"nodeSelector": {"kubernetes.io/hostname": name}}}} for name in ("a1", "a2"))
    manifest = build_united(replicas, a=a1, b=a2 | {"nodeSelectorTerm": select_site("site-a")})
    terms = [{"topologyKey": "site", "labelSelector": manifest["spec"]["selector"]}]
    affinity = {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": terms}}
    get_workload_spec(manifest)["template"]["spec"]["affinity"] = affinity
    return manifest


@pytest.mark.sweep
@pytest.mark.parametrize(("build", "replicas"), [(build_overlapping, 3), (build_unequal, 2), (build_repelling, 0)])
def test_the_room_of_competing_subsets_can_be_filled(ask, build, replicas):
    (row,) = json.loads(ask("apply -o json", [], build(replicas)))["workloads"]
    total = replicas + row["more_replicas"]
    assert summarize_workload(settle(build(total)), KEY).scheduled == total > replicas
    assert row["more_replicas_limit"] == "search"


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("settings", "ordinals"),
    [({"b": {"name": "c"}}, ["0", "1"]), ({"b": {"replicas": 1}}, ["1"]), ({"replicas": 2}, [])],
)
def test_a_release_names_the_claims_that_replicas_abandon(ask, settings, ordinals):
    answer = ask("apply", build_with_claims(), build_with_claims(**settings)[0])
    assert re.findall(r"data-ud-b-\w+-(\d)", answer) == ordinals
    assert ("starts empty" in answer) == bool(ordinals)


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("label", "settings", "title"),
    [
        ("site", {"replicas": 2, "a": {"replicas": 1}}, "to Adaptive, and remove the subsets' replicas"),
        ("site", {"replicas": 2, "a": {"minReplicas": 1, "maxReplicas": 1}}, "maxReplicas and minReplicas"),
        ("kubernetes.io/hostname", {"replicas": 1, "b": {"replicas": 0}}, "Spread default/ud over nodes"),
    ],
)
def test_an_outage_of_fixed_subsets_has_a_fix(ask, label, settings, title):
    fix = json.loads(ask(f"outage --each {label} -o json", [build_united(**settings)]))["fixes"][0]
    assert title in fix["title"]
    assert fix["works"]


def test_a_fix_cannot_scale_below_the_autoscalers_minimum():
    trial, puts = TrialRun(settle(build_united(2), build_autoscaler(2))), (Put(("spec", "replicas"), 1),)
    trial.apply([UpdateObject(KEY[0], apply_puts(trial.after.get_manifest(KEY), puts))])
    trial.run_until()
    assert "would scale UnitedDeployment `ud` back to 2" in find_undone_scaling(trial, Plan([Patch(KEY, puts)]))
