"""The kubelet's rules: deadlines, restarts, rejections, resizes and malformed images."""

import pytest

from scheduler.analysis.playing.run_obstacles import explain_shortage
from scheduler.analysis.playing.settling import End, Ending
from scheduler.analysis.workloads.summaries import summarize_workload
from scheduler.engine.clock import SECOND_US, to_rfc3339
from scheduler.engine.commands import AdvanceClock, CreateObject, UpdateObject
from scheduler.engine.objects import merge_patch
from scheduler.engine.objects.pod_status import format_status
from scheduler.engine.objects.pods import count_restarts, get_pending_resize, is_active
from scheduler.engine.simulation.codec.codec import decode_checkpoint, encode_checkpoint
from scheduler.engine.simulation.driver import Budget, Driver
from scheduler.engine.state.write_checks import list_update_errors
from scheduler.engine.values.endings import DURATION_ANNOTATION, EXIT_CODE_ANNOTATION
from tests.engine.builders import a_node
from tests.engine.workload_world import START_US, World, a_template, a_workload, patch_node

LOST, BACK = ({"conditions": [{"type": "Ready", "status": status}]} for status in ("Unknown", "True"))
CRASHING = {DURATION_ANNOTATION: "10s", EXIT_CODE_ANNOTATION: "1"}


def build_world(**settings):
    world = World(nodes=0, grace_periods=True, **settings)
    world.add("Node", a_node("n0", cpu="4"))
    return world


def build_template(cpu="3", annotations=None, image="app:1", **spec):
    return merge_patch(a_template(image, cpu), {"metadata": {"annotations": annotations}, "spec": spec})


def build_pod(name="a", *arguments, status=None, **spec):
    return merge_patch(build_template(*arguments, **spec), {"metadata": {"name": name}, "status": status})


def build_job(template, status=None, **spec):
    template = merge_patch({"spec": {"restartPolicy": "Never"}}, template)
    return merge_patch(a_workload("Job", template=template, **spec), {"spec": {"selector": None}, "status": status})


def format_past(seconds):
    return to_rfc3339(START_US - seconds * SECOND_US)


def change(world, key, fields):
    world.do(UpdateObject(key[0], merge_patch(world.simulation.get_manifest(key), fields)))


def finish(world):
    """Run to the end from a checkpoint, compare that with a replay, and return the seconds since the start."""
    state = world.simulation = decode_checkpoint(world.checkpoint())
    ending = Ending(state)
    for events in Driver(state, wait=ending.find_next_us).iterate_steps(budget=Budget(steps=2000)):
        world.log += events
    state.validate()
    assert ending.judge(state) is not End.CUT_SHORT
    assert encode_checkpoint(world.folded()) == world.checkpoint()
    return (state.now_us - START_US) // SECOND_US


def list_fates(world):
    return sorted((pod.status and pod.status.reason) or format_status(pod) for pod in world.pods)


def get_job_end(world):
    job = world.simulation.cluster.get("Job", "default", "web")
    return (job.find_condition("Complete", "Failed") or {}).get("reason")


@pytest.mark.parametrize(
    ("options", "seconds", "fate"),
    [
        ({}, 60, "DeadlineExceeded"),
        ({"nodeName": "n0"}, 60, "DeadlineExceeded"),
        ({"image": "app: 1"}, 60, "DeadlineExceeded"),
        ({"annotations": {DURATION_ANNOTATION: "10m"}}, 60, "DeadlineExceeded"),
        ({"annotations": CRASHING, "restartPolicy": "OnFailure"}, 60, "DeadlineExceeded"),
        ({"annotations": CRASHING, "restartPolicy": "Never"}, 10, "Error"),
        ({"nodeName": "n0", "status": {"startTime": format_past(45)}}, 15, "DeadlineExceeded"),
        ({"nodeName": "n0", "status": {"startTime": format_past(70)}}, 0, "DeadlineExceeded"),
        ({"nodeName": "n0", "status": {"startTime": format_past(3600)}}, 0, "Running"),
        ({"activeDeadlineSeconds": 2**31 - 1}, 0, "Running"),
        ({"cpu": "5"}, 0, "Pending"),
    ],
)
def test_a_pod_fails_at_its_deadline_unless_that_is_long_overdue(options, seconds, fate):
    world = build_world(controllers=False)
    world.add("Pod", build_pod(**{"activeDeadlineSeconds": 60} | options))
    assert (finish(world), list_fates(world)) == (seconds, [fate])


@pytest.mark.parametrize(("before", "after", "seconds"), [(None, 4000, 400), (9000, 4000, 400), (9000, 1, 0)])
def test_a_changed_deadline_counts_from_the_start(before, after, seconds):
    world = build_world()
    world.add("Pod", build_pod(nodeName="n0", activeDeadlineSeconds=before, status={"startTime": format_past(3600)}))
    change(world, ("Pod", "default", "a"), {"spec": {"activeDeadlineSeconds": after}})
    assert (finish(world), list_fates(world)) == (seconds, ["DeadlineExceeded"])


def test_an_unreachable_kubelet_answers_when_it_is_back():
    world = build_world()
    world.add("Pod", build_pod(nodeName="n0", activeDeadlineSeconds=60))
    world.add("Pod", build_pod("b", "1", nodeName="n0"))
    patch_node(world, "n0", status=LOST)
    assert resize(world, "b", "500m") == (None, 1000)
    world.do(AdvanceClock(START_US + 100 * SECOND_US))
    assert list_fates(world) == ["Running", "Running"]
    patch_node(world, "n0", status=BACK)
    finish(world)
    assert (list_fates(world), read_resize(world, "b")) == (["DeadlineExceeded", "Running"], (None, 500))


@pytest.mark.parametrize(
    ("template", "spec", "reason", "seconds"),
    [
        ({}, {"activeDeadlineSeconds": 60}, "DeadlineExceeded", 91),
        ({"activeDeadlineSeconds": 5}, {"backoffLimit": 1}, "BackoffLimitExceeded", 20),
        ({"annotations": {DURATION_ANNOTATION: "5s"}}, {"activeDeadlineSeconds": 60}, "CompletionsReached", 6),
        (
            {"annotations": {DURATION_ANNOTATION: "5s"}},
            {"completionMode": "Indexed", "completions": 9, "successPolicy": {"rules": [{"succeededCount": 1}]}},
            "SuccessPolicy",
            6,
        ),
        ({"annotations": CRASHING, "restartPolicy": "OnFailure"}, {"backoffLimit": 0}, "BackoffLimitExceeded", 21),
        ({"annotations": CRASHING, "restartPolicy": "OnFailure"}, {"backoffLimit": 3}, "BackoffLimitExceeded", 71),
        ({"cpu": "5", "nodeName": "n0"}, {"backoffLimit": 2}, "BackoffLimitExceeded", 30),
    ],
)
def test_a_job_heeds_its_limits_whoever_has_written_it(template, spec, reason, seconds):
    world = build_world()
    world.add("Job", build_job(build_template(**template), **spec))
    assert (finish(world), get_job_end(world)) == (pytest.approx(seconds, abs=2), reason)
    assert not any(map(is_active, world.pods))


@pytest.mark.parametrize(("age", "seconds", "fates"), [(45, 45, []), (3600, 0, ["Running"])])
def test_an_imported_job_reaches_its_deadline_without_controllers(age, seconds, fates):
    world = build_world(controllers=False)
    world.add(
        "Job", build_job(build_template(), {"startTime": format_past(age), "active": 1}, activeDeadlineSeconds=60)
    )
    owner = {"apiVersion": "batch/v1", "kind": "Job", "name": "web", "uid": "1", "controller": True}
    world.add("Pod", merge_patch(build_pod(nodeName="n0"), {"metadata": {"ownerReferences": [owner]}}))
    assert (finish(world), list_fates(world)) == (seconds, fates)


@pytest.mark.parametrize(("duration", "fate"), [("10s", "CrashLoopBackOff"), ("1h", "Running")])
def test_a_failing_pod_restarts_and_keeps_its_room(duration, fate):
    world = build_world()
    world.add("Pod", build_pod("a", "3", CRASHING | {DURATION_ANNOTATION: duration}, restartPolicy="OnFailure"))
    world.add("Pod", build_pod("b"))
    finish(world)
    assert [(format_status(pod), count_restarts(pod)) for pod in world.pods] == [(fate, 1), ("Pending", 0)]


@pytest.mark.parametrize("template", [{"restartPolicy": "OnFailure"}, {"cpu": "5", "nodeName": "n0"}])
@pytest.mark.slow
def test_a_job_that_never_gives_up_does_not_fill_the_log(template):
    world = build_world()
    world.add("Job", build_job(build_template(annotations=CRASHING, **template), backoffLimit=10**6))
    finish(world)
    assert get_job_end(world) is None
    assert len(world.log) < 2000


@pytest.mark.sweep
@pytest.mark.parametrize(
    "kind", ["Deployment", "ReplicaSet", "StatefulSet", "AdvancedStatefulSet", "CloneSet", "DaemonSet"]
)
def test_a_controller_waits_for_room_after_one_rejection(kind):
    world = build_world()
    world.add("Pod", build_pod("other", "3", nodeName="n0") | {"metadata": {"name": "other"}})
    world.add(kind, a_workload(kind, 2, template=build_template("2", nodeName="n0")))
    finish(world)
    assert list_fates(world) == ["OutOfcpu", "Running"]
    assert len(world.log) < 100
    summary = summarize_workload(world.simulation, (kind, "default", "web"))
    assert explain_shortage(world.simulation, summary) == "the kubelet of n0 rejects its pods: OutOfcpu"
    world.delete("Pod", "other")
    finish(world)
    assert list_fates(world).count("Running") == (1 if kind == "DaemonSet" else 2)


@pytest.mark.parametrize(
    ("options", "fate"),
    [
        ({"cpu": "4"}, "Running"),
        ({"cpu": "5"}, "OutOfcpu"),
        ({"nodeSelector": {"disk": "ssd"}}, "NodeAffinity"),
        ({"cpu": "5", "status": {"phase": "Running", "startTime": format_past(5)}}, "Running"),
        ({"image": "nginx: 1.28"}, "InvalidImageName"),
    ],
)
def test_a_kubelet_checks_a_new_pod_with_a_node(options, fate):
    world = build_world()
    world.do(CreateObject("Pod", build_pod(nodeName="n0", **options)))
    assert list_fates(world) == [fate]


@pytest.mark.parametrize(
    ("kind", "spec", "stuck"),
    [
        ("Deployment", {}, ["InvalidImageName", "Running"]),
        ("CloneSet", {"updateStrategy": {"type": "InPlaceIfPossible"}}, ["InvalidImageName"]),
    ],
)
def test_a_malformed_image_stops_a_rollout_until_it_is_corrected(kind, spec, stuck):
    world = build_world()
    for image, fates in (("app:1", ["Running"]), ("app: 2", stuck), ("app:2", ["Running"])):
        (world.update if world.pods else world.add)(kind, a_workload(kind, 1, template=a_template(image), **spec))
        finish(world)
        assert list_fates(world) == fates


def resize(world, name, cpu):
    change(world, ("Pod", "default", name), {"spec": {"containers": build_template(cpu)["spec"]["containers"]}})
    return read_resize(world, name)


def read_resize(world, name):
    """Return why the pod's resize is pending, and the millicores that the scheduler counts."""
    info = next(info for info in world.simulation.cluster.pods_on("n0") if info.pod.name == name)
    condition = get_pending_resize(info.pod)
    return condition and condition.reason, dict(info.requested)["cpu"]


def build_full_world(version="1.34.3"):
    world = build_world(kube_version=version, simulated_version=version)
    for name, cpu, priority in (("a", "1", 0), ("b", "1", 5), ("c", "2", 0)):
        world.add("Pod", build_pod(name, cpu, nodeName="n0", priority=priority))
    return world


@pytest.mark.parametrize("version", ["1.31.4", "1.33.4", "1.35.6", "1.37.3"])
def test_a_resize_is_granted_deferred_or_infeasible(version):
    world = build_full_world(version)
    assert resize(world, "a", "32") == (("Deferred", 32_000) if version == "1.37.3" else ("Infeasible", 1000))
    assert resize(world, "a", "2") == ("Deferred", 2000)
    assert resize(world, "a", "500m") == (None, 500)
    assert resize(world, "a", "1") == (None, 1000)


@pytest.mark.parametrize(
    "free_room",
    [
        lambda world: resize(world, "c", "1"),
        lambda world: patch_node(world, "n0", status={"allocatable": {"cpu": "5"}}),
    ],
)
def test_freed_room_goes_to_the_deferred_resize_of_the_highest_priority(free_room):
    world = build_full_world()
    assert [resize(world, name, "2") for name in "ab"] == [("Deferred", 2000)] * 2
    free_room(world)
    assert [read_resize(world, name)[0] for name in "ab"] == ["Deferred", None]
    world.delete("Pod", "c")
    assert read_resize(world, "a")[0] == "Deferred"
    finish(world)
    assert read_resize(world, "a") == (None, 2000)


def test_a_pending_resize_outlasts_other_changes_of_the_status():
    world = build_full_world()
    resize(world, "a", "32")
    for image in ("app: 2", "app:2"):
        change(world, ("Pod", "default", "a"), {"spec": build_template("32", image=image)["spec"]})
        assert read_resize(world, "a") == ("Infeasible", 1000)
    change(world, ("Pod", "default", "a"), {"status": None})
    assert read_resize(world, "a") == ("Infeasible", 1000)


@pytest.mark.parametrize(
    ("version", "cpu", "is_refused"), [("1.35.6", "5", False), ("1.36.3", "5", True), ("1.36.3", "4", False)]
)
def test_a_new_api_server_refuses_a_resize_beyond_the_node(version, cpu, is_refused):
    state = build_full_world(version).simulation
    old, new = (build_pod("a", amount, nodeName="n0") for amount in ("1", cpu))
    errors = list(map(str, list_update_errors(state, "Pod", old, new, is_resize=True)))
    refusal = "node didn't have enough allocatable resources: cpu, requested: 5000, allocatable: 4000"
    assert errors == [refusal] * is_refused


@pytest.mark.parametrize(("version", "is_refused"), [("1.17", True), ("1.31.4", True), ("1.32", True), ("1.33", False)])
def test_a_resize_needs_1_33(version, is_refused):
    state = build_full_world(version).simulation
    old, new = (build_pod("a", amount, nodeName="n0") for amount in ("1", "500m"))
    assert bool(list_update_errors(state, "Pod", old, new, is_resize=True)) == is_refused


CRITICAL = {"priorityClassName": "system-node-critical", "nodeName": "n0"}


@pytest.mark.parametrize(
    ("options", "left"),
    [
        ({"cpu": "500m"}, ["critical", "guaranteed", "large", "system"]),
        ({"cpu": "1"}, ["critical", "guaranteed", "small", "system"]),
        ({"cpu": "2"}, ["critical", "guaranteed", "system"]),
        ({"cpu": "2500m"}, ["critical", "system", "small"]),
        ({"cpu": "3500m"}, ["guaranteed", "large", "small", "system"]),
        ({"cpu": "1", "nodeSelector": {"disk": "ssd"}}, ["guaranteed", "large", "small", "system"]),
    ],
)
def test_a_kubelet_preempts_the_lowest_qos_class_for_a_critical_pod(options, left):
    world, guaranteed = build_world(), build_pod("guaranteed", nodeName="n0")
    amounts = {"cpu": "1", "memory": "1Mi"}
    guaranteed["spec"]["containers"][0]["resources"] = {"requests": amounts, "limits": amounts}
    others = build_pod("large", "1500m", nodeName="n0"), build_pod("small", "500m", nodeName="n0")
    for pod in (guaranteed, *others, build_pod("system", "1", **CRITICAL)):
        world.add("Pod", pod)
    world.do(CreateObject("Pod", build_pod("critical", **options, **CRITICAL)))
    finish(world)
    assert {pod.name for pod in world.pods if is_active(pod)} == set(left)


def test_a_kubelet_makes_room_for_a_controllers_critical_pod():
    world = build_world()
    world.add("Pod", build_pod("other", "3", nodeName="n0"))
    world.add("Deployment", a_workload("Deployment", 1, template=build_template("2", **CRITICAL)))
    finish(world)
    assert [(pod.name[:3], format_status(pod)) for pod in world.pods] == [("web", "Running")]
