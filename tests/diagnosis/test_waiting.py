"""What a Pending pod waits for: a retry, its turn in the queue, or room that other pods are about to free."""

import json

import pytest

from scheduler.diagnosis.clusters import diagnose_cluster
from scheduler.diagnosis.pods import Diagnoser
from scheduler.diagnosis.problems import ProblemFinder
from scheduler.engine.commands import ActivatePods, DeleteObject, Schedule
from scheduler.engine.settings import Settings, set_version
from scheduler.engine.simulation.batch import load_simulation
from scheduler.engine.simulation.driver import Budget, Driver
from tests.diagnosis.objects import HOUR, ago, assigned, deleted, event, merge, node, pod, workload
from tests.diagnosis.waiting_cases import (
    CORDON,
    CORDONED,
    N1,
    REFUSED,
    WAITING,
    leaving,
    list_ahead,
    rejected,
    uncordoned,
)
from tests.scheduler.builders import a_node, a_pod
from tests.scheduler.commands import run, written


def preempted(age, by="big"):
    return event(pod("victim"), "Preempted", f"Preempted by pod {by} on node n1", age, "Normal")


SCALED_DOWN = event(workload("ReplicaSet", "api"), "SuccessfulDelete", "Deleted pod: api-1", 20, "Normal")
LOST_NOMINATION = [N1, rejected(age=150), rejected("big", cpu="9", age=151, priority=5), preempted(151)]


@pytest.fixture
def diagnose(capsys, tmp_path):
    """Return each pod's finding, with its cause and advice as `text`."""

    def call(objects, *flags):
        ran = run(capsys, "diagnose", *written(tmp_path, objects), "-o", "json", *flags)
        assert ran.out, ran.err
        return {
            key.removeprefix("default/"): finding | {"text": f"{finding['chain'][-1]['text']} {finding['next']}"}
            for finding in json.loads(ran.out)["findings"]
            for symptom in finding["symptoms"]
            for key in symptom["pods"]
        }

    return call


@pytest.mark.parametrize(
    ("objects", "sign"),
    [
        (WAITING["awaits-retry"], "n1 was uncordoned"),
        ([node(age=4), node("tiny", cpu="10m"), rejected(age=HOUR)], "n1 is new"),
        ([N1, rejected(), SCALED_DOWN], "pods were deleted"),
        ([N1, rejected(age=HOUR), preempted(40)], "a pod was preempted on n1"),
    ],
)
def test_a_pod_that_fits_after_a_change_waits_for_its_backoff(diagnose, objects, sign):
    finding = diagnose(objects, "--fixes")["web"]
    assert (finding["status"], finding["code"], finding["remedies"]) == ("waiting", "awaits-retry", [])
    assert f"It fits now: {sign}. It probably waits for its backoff, at most 10s." in finding["text"]


@pytest.mark.sweep
@pytest.mark.parametrize(
    "objects",
    [
        [N1, rejected()],
        [N1, CORDONED, uncordoned(90)],
        [node(age=5), rejected(age=4), assigned("other", age=3)],
        [N1, rejected(age=HOUR), SCALED_DOWN],
        [N1, rejected(age=5, message=CORDON), uncordoned(20)],
        [N1, rejected(message="0/5 nodes are available: 5 Insufficient cpu."), SCALED_DOWN],
    ],
    ids=["no change", "old change", "changes that free nothing", "old pod", "later attempt", "missing nodes"],
)
def test_a_report_that_no_change_explains_stays_unexplained_and_gives_no_advice(diagnose, objects):
    finding = diagnose(objects)["web"]
    assert (finding["status"], finding["code"]) == ("unexplained", "unknown")
    assert "Requests count" not in finding["text"]


def test_only_old_versions_leave_a_pod_to_the_flush_when_a_nomination_ends(diagnose):
    text = diagnose(LOST_NOMINATION, "--kube-version", "1.31")["web"]["text"]
    assert "probably rejected while default/big was nominated for n1" in text
    assert "periodic flush, about 3m" in text
    assert diagnose(LOST_NOMINATION, "--kube-version", "1.34")["web"]["code"] == "unknown"


def test_a_preemptor_that_went_elsewhere_has_lost_its_nomination_too(diagnose):
    objects = [N1, node("n2"), assigned("big", cpu="4", priority=5, nodeName="n2"), rejected(age=200), preempted(201)]
    assert "while default/big was nominated" in diagnose(objects, "--kube-version", "1.30")["web"]["text"]


@pytest.mark.parametrize(
    "objects",
    [
        [node(unschedulable=True), rejected(age=HOUR)],
        [N1, leaving(), rejected(message="0/1 nodes are available: 1 node(s) didn't match pod anti-affinity rules.")],
    ],
)
def test_a_message_that_a_change_has_outdated_does_not_override_the_simulation(diagnose, objects):
    assert diagnose(objects)["web"]["code"] in ("node-cordoned", "terminating")


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("others", "code"),
    [
        (list_ahead(3, REFUSED), "starved"),
        (list_ahead(4, "binding failed", reason="SchedulerError"), "starved"),
        (list_ahead(2, age=100), "starved"),
        (list_ahead(5), "no-scheduler"),
        (list_ahead(1, REFUSED), "no-scheduler"),
        (list_ahead(3, REFUSED, schedulerName="other"), "no-scheduler"),
        ([*list_ahead(3, REFUSED), rejected("later", cpu="9", age=100)], "no-scheduler"),
    ],
)
def test_an_untried_pod_is_starved_only_behind_retries_of_its_own_scheduler(diagnose, others, code):
    assert diagnose([N1, pod(age=500), *others])["web"]["code"] == code


@pytest.mark.parametrize(
    ("attempt", "is_busy"),
    [
        (rejected("tried", cpu="9", age=10, priority=9), True),
        (merge(assigned("bound", age=10), metadata={"creationTimestamp": ago(600)}), True),
        (rejected("tried", cpu="9", age=400, priority=9), False),
        (rejected("tried", cpu="9", age=10, schedulerName="other"), False),
        (assigned("pinned", age=10), False),
    ],
)
def test_a_scheduler_that_has_just_made_an_attempt_is_not_down(diagnose, attempt, is_busy):
    older = [pod(f"x-{number}", age=600, cpu="9") for number in range(3)]
    text = diagnose([N1, pod(age=500), attempt, *older])["web"]["text"]
    assert ("waits its turn behind about 3 untried pods" in text) == is_busy
    assert ("down or stuck" in text) != is_busy


def test_the_room_of_a_terminating_pod_goes_to_one_of_two(diagnose):
    findings = diagnose(WAITING["awaits-room"], "--fixes")
    assert "probably gets n1 once default/old has left" in findings["web"]["text"]
    assert (findings["web"]["status"], findings["late"]["code"]) == ("waiting", "conflict")
    assert "The room that it needs probably goes to Pod default/web." in findings["late"]["text"]
    assert findings["late"]["fix"]["title"].startswith("Add one node")


def test_a_pod_that_is_stuck_terminating_frees_no_room(diagnose):
    stuck = deleted(assigned("old", cpu="4"), finalizers=["example.com/hold"])
    assert diagnose([N1, stuck, rejected(cpu="3"), rejected("late", cpu="3")])["web"]["code"] == "finalizer"


@pytest.mark.parametrize(("age", "code"), [(20, "awaits-room"), (HOUR, "conflict")])
def test_a_rollout_that_is_under_way_frees_room(diagnose, age, code):
    """The new pod is small. Once it is ready, the large old one goes."""
    small, large = (pod(cpu=cpu)["spec"] for cpu in ("100m", "3"))
    owner = workload("Deployment", pod_spec=small, status={"replicas": 2, "updatedReplicas": 1})
    sets = [
        merge(workload("ReplicaSet", owner=owner, pod_spec=spec, status=status), metadata={"name": name, "uid": name})
        for name, spec, status in (
            ("old", large, {"replicas": 1, "availableReplicas": 1}),
            ("new", small, {"replicas": 1}),
        )
    ]
    pods = [assigned("old-1", sets[0], cpu="3"), assigned("new-1", sets[1], phase="Pending", ready=False, age=age)]
    waiting = merge(rejected("report", cpu="2", age=HOUR), metadata={"labels": {}})
    assert diagnose([N1, owner, *sets, *pods, waiting])["report"]["code"] == code


def park_pod(version="1.34"):
    """Return a simulation in which `web` has failed once, because `holder` fills the node."""
    objects = [a_node("n1", "1"), a_pod("holder", "1", nodeName="n1"), a_pod("web", "1")]
    state = load_simulation(objects, None, settings=set_version(Settings(), version))
    state.handle(Schedule())
    return state


def describe_wait(state, name="default/web"):
    cause = Diagnoser(state).diagnose(state.pods[name]).cause
    return cause and cause.text


def test_a_simulated_queue_shows_a_backoff_without_a_doubt():
    state = park_pod()
    state.handle(DeleteObject("Pod", "default", "holder", grace_seconds=0))
    assert describe_wait(state).startswith("It can get a node now, and waits for its backoff, at most ")


def test_a_simulated_queue_shows_that_no_event_has_come():
    state = park_pod()
    state.cluster.delete("Pod", "default", "holder")
    assert describe_wait(state).endswith("but no event has retried it. The periodic flush does so in 5m29s.")


def test_a_simulated_queue_shows_the_retries_ahead_of_a_pod():
    state = load_simulation([a_node("n1", "1"), a_pod("big", "9", priority=9), a_pod("web", "1")], None)
    assert describe_wait(state) is None
    state.handle(Schedule())
    state.handle(ActivatePods(("default/big",)))
    assert describe_wait(state) == "It can get a node now, and waits behind the retries of 1 pod of higher priority."


@pytest.mark.parametrize("has_grace_periods", [True, False])
def test_a_simulated_job_that_lost_a_pod_names_its_backoff_only_while_it_heeds_one(has_grace_periods):
    settings = Settings(grace_periods=has_grace_periods, controllers=True)
    state = load_simulation([a_node("n1"), workload("Job", "report", status={})], {}, settings=settings)

    def play():
        return Driver(state, wait=lambda state: state.next_timer_us).iterate_steps(budget=Budget(steps=20))

    def list_causes():
        findings = diagnose_cluster(ProblemFinder(state, steps=100)).findings
        return [(finding.status.value, finding.symptoms[0].cause.text) for finding in findings]

    list(play())
    state.handle(DeleteObject("Pod", "default", next(iter(state.pods.values())).name, grace_seconds=0))
    causes = list_causes()
    backoff = "waiting", "Job `default/report` has lost a pod, and creates no other for 10s."
    assert (backoff in causes) == has_grace_periods
    list(play())
    assert (len(state.pods), list_causes()) == (1, [])
