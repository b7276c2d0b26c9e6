"""Each decision of a user's own scheduler is a cycle, and none of its writes is an edit."""

import json
import re
from contextlib import suppress
from io import StringIO

import pytest
from django.core.management import CommandError, call_command

from dashboard.pods.presenters.story import load_pod_life
from scheduler import services, store
from scheduler.engine.commands import PopPod
from scheduler.engine.errors import Refused
from scheduler.execution import live_clock
from scheduler.models import Cluster, Event
from scheduler.models.edit import Edit
from scheduler.runner.run import Run
from scheduler.selectors.history import History, Position
from scheduler.selectors.step_wording import describe_events
from scheduler.services.accounts.restrictions import restrict_cluster
from scheduler.services.clients import own_scheduler
from scheduler.services.running.runs import run_live, run_pause
from scheduler.services.writing.commit import execute
from scheduler.services.writing.projection.rebuild import differences
from tests.dashboard.board.edits.forecasting import finish_run
from tests.dashboard.board.frames.fetching import fetch_status
from tests.dashboard.kube.client import (
    CONFIG_MAPS,
    DEPLOYMENTS,
    EVENTS,
    NEWER_EVENTS,
    PODS,
    KubeClient,
    build_deployment,
    build_event,
    build_pod,
    require_success,
)
from tests.dashboard.kube.own_scheduler import (
    bind,
    build_own_deployment,
    build_own_pod,
    fail,
    list_cycles,
    list_waiting,
    read_status,
    read_text,
    send_binding,
)
from tests.dashboard.kube.watches import switch_controllers
from tests.dashboard.roles import create_user
from tests.scheduler.builders import a_claim, a_storage_class, a_volume

pytestmark = [pytest.mark.django_db, pytest.mark.usefixtures("plain_static")]
CLAIMS = "api/v1/namespaces/default/persistentvolumeclaims"
WITH_CLAIM = {"volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]}


@pytest.fixture(autouse=True)
def check_log(cluster):
    """Whatever a scheduler has done, the tables match the log, and the state is sound."""
    switch_controllers(cluster.pk, True)
    yield
    assert differences(cluster.pk) == []
    store.state_at(cluster.pk).validate()


def list_steps(cluster, after):
    cluster.refresh_from_db()
    return [describe_events(step.events) for step in History(cluster, Position(after)).iterate_next_steps()]


def read_seq(cluster):
    return Cluster.objects.get(pk=cluster.pk).seq


def is_running(cluster):
    return Cluster.objects.get(pk=cluster.pk).wanted == Cluster.Wanted.RUNNING


def end_run(cluster):
    run_live(cluster.pk)
    assert run_pause(cluster.pk, at_seq=read_seq(cluster))


def select_node(client, node):
    selected = {"volume.kubernetes.io/selected-node": node}
    require_success(client.patch(f"{CLAIMS}/data", {"metadata": {"annotations": selected}}))


def run_command(*arguments):
    with suppress(SystemExit):
        call_command(*arguments, "--cluster", "lab", stdout=(output := StringIO()), stderr=StringIO())
    return " ".join(output.getvalue().split())


def taint(kube, effect):
    require_success(kube.patch("api/v1/nodes/node-0", {"spec": {"taints": [{"key": "no", "effect": effect}]}}))


@pytest.mark.slow
def test_a_binding_is_one_step_with_podiums_scores_and_starts_the_pod(cluster, kube, mine, admin_client):
    kube.create(PODS, build_pod("resident", "2", nodeName="node-0"))
    kube.create(DEPLOYMENTS, build_own_deployment("web"))
    assert read_status(admin_client, cluster) == "Added default/web. No forecast: mine decides where 2 pods go."
    assert "<h1>No forecast: mine decides where 2 pods go." in admin_client.get("/c/lab/edits/compare/").text
    kube.run()
    assert read_status(admin_client, cluster) == "2 pods wait for mine."
    (first, second), edits, start = list_waiting(kube), Edit.objects.count(), read_seq(cluster)
    bind(mine, first, "node-1")
    services.clock_advance(cluster.pk, Cluster.objects.get().now_us + 1_000)  # as in a live run
    bind(mine, second, "node-1")
    assert list_steps(cluster, start) == [
        f"`mine` binds `default/{first}` to `node-1`.",
        f"`mine` binds `default/{second}` to `node-1`.",
    ]
    assert read_status(admin_client, cluster).startswith(f"mine bound default/{second} to node-1: rank 2 with score")
    assert [cycle.actor for cycle in list_cycles(cluster)] == ["bob (scheduler)"] * 2
    kube.run()
    assert kube.get(f"{DEPLOYMENTS}/web")["status"]["readyReplicas"] == 2
    assert Edit.objects.count() == edits
    page = read_text(admin_client.get("/c/lab/profiles/").text)
    assert "mine chose one of Podium's best nodes for 1 of 2 bindings." in page
    assert f"default/{second} node-1 Rank 2" in page


@pytest.mark.slow
def test_a_binding_by_hand_names_no_scheduler_and_gives_no_event(cluster, kube, admin_client):
    kube.create(PODS, build_own_pod("a"))
    bind(kube, "a", "node-0")
    assert read_status(admin_client, cluster).startswith("A client bound default/a to node-0")
    assert kube.get(EVENTS)["items"] == []
    assert services.undoable(cluster.pk).text == "cycle 1: default/a scheduled to node-0"


@pytest.mark.slow
def test_only_a_new_message_is_a_failed_cycle_whether_an_event_or_a_condition_brings_it(cluster, kube, mine):
    kube.create(PODS, build_own_pod("report"))
    start = read_seq(cluster)
    mine.create(NEWER_EVENTS, build_event("first"))
    fail(mine, "report", "no node is cold enough")
    mine.create(NEWER_EVENTS, build_event("again"))
    fail(mine, "report", "it is too late")
    bind(mine, "report", "node-0")
    mine.create(NEWER_EVENTS, build_event("late"))
    mine.create(NEWER_EVENTS, build_event("done") | {"reason": "Scheduled", "type": "Normal"})
    assert list_steps(cluster, start) == ["`mine` does not schedule `default/report`."] * 2 + [
        "`mine` binds `default/report` to `node-0`."
    ]
    attempts = Event.objects.filter(kind="CycleStarted").order_by("seq").values_list("payload", flat=True)
    assert [payload["attempt"] for payload in attempts] == [1, 2, 3]
    assert [(event["reportingComponent"], event["message"]) for event in kube.get(EVENTS)["items"]] == [
        ("mine", "no node is cold enough"),
        ("mine", "it is too late"),
        ("mine", "Successfully assigned default/report to node-0"),
    ]
    assert kube.print_table(PODS)[0]["Ready"] == "1/1"


@pytest.mark.slow
def test_podium_never_takes_a_pod_that_has_failed_and_no_page_blames_another(cluster, kube, mine, admin_client):
    kube.create(PODS, build_own_pod("a"))
    fail(mine, "a", "too warm")
    kube.run()
    (condition,) = kube.get(f"{PODS}/a")["status"]["conditions"]
    assert (condition["reason"], condition["message"], list_waiting(kube)) == ("Unschedulable", "too warm", ["a"])
    page = read_text(admin_client.get("/c/lab/pods/default/a/").text)
    assert "mine could not schedule default/a: too warm. Podium finds 2 feasible nodes." in page
    assert admin_client.get("/c/lab/pods/default/a/fixes.json").json()["fixes"] == []
    require_success(kube.patch("api/v1/nodes/node-0", {"spec": {"unschedulable": True}}))
    assert read_status(admin_client, cluster) == "Cordoned node-0. No forecast: mine decides where 1 pod goes."


@pytest.mark.slow
def test_a_victims_deletion_is_a_preemption(cluster, kube, mine):
    kube.create("apis/scheduling.k8s.io/v1/priorityclasses", {"metadata": {"name": "high"}, "value": 9})
    kube.create(PODS, build_pod("victim", "3", nodeName="node-0"))
    kube.create(PODS, build_own_pod("urgent", "3", priorityClassName="high"))
    edits, start = Edit.objects.count(), read_seq(cluster)
    fail(mine, "urgent", "no room", nominatedNodeName="node-0")
    target = {"type": "DisruptionTarget", "status": "True", "reason": "PreemptionByScheduler"}
    require_success(mine.patch(f"{PODS}/victim/status", {"status": {"conditions": [target]}}))
    assert require_success(mine.send("DELETE", f"{PODS}/victim"))["metadata"]["deletionTimestamp"]
    assert list_steps(cluster, start) == ["`mine` does not schedule `default/urgent`. `default/victim` is preempted."]
    kube.run()
    deletion = Event.objects.get(kind="ObjectDeleted").payload
    assert (deletion["cause"], deletion["by"]) == ("preempted", "default/urgent")
    bind(mine, "urgent", "node-0")
    assert "nominatedNodeName" not in kube.get(f"{PODS}/urgent")["status"]
    assert Edit.objects.count() == edits


@pytest.mark.sweep
@pytest.mark.parametrize("is_static", [False, True])
def test_podium_provisions_or_binds_the_volume_that_a_scheduler_chooses(cluster, kube, mine, is_static):
    volumes = [a_volume("disk", "late")] * is_static
    services.objects_apply(cluster.pk, [a_storage_class("late"), a_claim("data", "late"), *volumes])
    kube.create(PODS, build_own_pod("a", **WITH_CLAIM))
    if is_static:
        reference = {"namespace": "default", "name": "data", "uid": kube.get(f"{CLAIMS}/data")["metadata"]["uid"]}
        require_success(mine.patch("api/v1/persistentvolumes/disk", {"spec": {"claimRef": reference}}))
    else:
        select_node(mine, "node-1")
    assert kube.get(f"{CLAIMS}/data")["status"]["phase"] == "Bound"
    bind(mine, "a", "node-1")
    assert kube.print_table(PODS)[0]["Ready"] == "1/1"


@pytest.mark.slow
def test_a_pod_whose_claim_was_left_unbound_starts_only_once_that_is_bound(cluster, kube, mine):
    services.objects_apply(cluster.pk, [a_storage_class("late"), a_claim("data", "late")])
    kube.create(PODS, build_own_pod("a", **WITH_CLAIM))
    bind(mine, "a", "node-0")
    kube.run()
    assert kube.print_table(PODS)[0]["Status"] == "ContainerCreating"
    (event,) = kube.get(f"{EVENTS}?fieldSelector=reason=FailedMount")["items"]
    assert "PVC default/data: PVC is not bound" in event["message"]
    assert "but the pod was bound without that" in run_command("diagnose")
    select_node(mine, "node-0")
    kube.run()
    assert kube.print_table(PODS)[0]["Ready"] == "1/1"


@pytest.mark.slow
def test_no_answer_predicts_the_scheduler_or_offers_to_replace_it(cluster, kube, mine):
    for pod in (build_own_pod("rejected", "9"), build_own_pod("huge", "9"), build_own_pod("waiting")):
        kube.create(PODS, pod)
    bind(mine, "rejected", "node-0")
    fail(mine, "huge", "too large")
    diagnosis, explanation = run_command("diagnose", "--fixes"), run_command("explain", "--fixes")
    assert "Check the filters of your own scheduler, mine." in diagnosis
    assert "Podium cannot test a fix, because your own scheduler, mine, decides." in diagnosis
    assert "Your own scheduler, mine, has not answered for it." in diagnosis
    assert "schedulerName" not in diagnosis + explanation
    assert "default/waiting is Pending: your own scheduler, mine, decides" in run_command("explain", "pod/waiting")


@pytest.mark.slow
@pytest.mark.parametrize("question", [["scale-down"], ["profile", "--to", "docs/examples/bin-packing.yaml"]])
def test_a_what_if_about_its_pods_is_unknown(cluster, kube, mine, question):
    kube.create(DEPLOYMENTS, build_own_deployment("web", 5))
    kube.run()
    nodes = [node["metadata"]["name"] for node in kube.get("api/v1/nodes")["items"]]
    for pod, node in zip(list_waiting(kube), nodes * 5, strict=False):
        bind(mine, pod, node)
    kube.run()
    answer = run_command("what_if", *question)
    assert answer.startswith("unknown: ")
    assert not re.search("no pod would|no node can", answer)


def test_only_a_scheduler_that_has_never_answered_is_told_how_to_connect(cluster, kube, mine, admin_client):
    kube.create(DEPLOYMENTS, build_own_deployment("web"))
    kube.run()
    assert "--scheduler" in fetch_status(admin_client, "lab")
    bind(mine, list_waiting(kube)[0], "node-0")
    kube.run()
    assert "--scheduler" not in fetch_status(admin_client, "lab")


@pytest.mark.slow
def test_pods_that_wait_for_a_scheduler_hide_no_other_problem(cluster, kube, admin_client):
    kube.create(PODS, build_own_pod("a"))
    kube.create("api/v1/namespaces/default/resourcequotas", {"metadata": {"name": "q"}, "spec": {"hard": {"pods": 1}}})
    for name in ("web", "cart"):
        kube.create(DEPLOYMENTS, build_deployment(name), **{"kubectl-session": "one"})
    finish_run(cluster)
    assert "2 workloads ended short of pods" in read_status(admin_client, cluster)


def test_only_a_schedulers_write_lets_an_undo_from_an_older_page_pass(cluster, kube, mine):
    start = read_seq(cluster)
    kube.create(PODS, build_own_pod("a"))
    head = read_seq(cluster)
    bind(mine, "a", "node-0")
    services.undo_to(cluster.pk, start, "admin", head)
    assert kube.get(PODS)["items"] == []
    with pytest.raises(Refused, match="nothing was undone"):
        services.undo_to(cluster.pk, start, "admin", head)


def build_container(**fields):
    return {"containers": [{"name": "app", "image": "app:1", **fields}]}


PORT = build_container(ports=[{"containerPort": 80, "hostPort": 80}])
GPU = build_container(resources={"limits": {"example.com/gpu": 1}})


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("spec", "effect", "status", "words"),
    [
        ({"cpu": "5"}, "", "OutOfcpu", "resource: cpu, requested: 5000, used: 0, capacity: 4000"),
        (build_container(resources={"requests": {"memory": "1Ti"}}), "", "OutOfmemory", "resource: memory"),
        ({"nodeSelector": {"disk": "fast"}}, "", "NodeAffinity", "Predicate NodeAffinity failed"),
        (PORT, "", "NodePorts", "Predicate NodePorts failed"),
        ({}, "NoExecute", "TaintToleration", "taints that the pod didn't tolerate"),
        ({"tolerations": [{"operator": "Exists"}]}, "NoExecute", "Running", ""),
        ({}, "NoSchedule", "Running", ""),
        (GPU, "", "Running", ""),
    ],
)
def test_a_kubelet_admits_or_rejects_the_pod(cluster, kube, mine, spec, effect, status, words):
    kube.create(PODS, build_pod("resident", nodeName="node-0", tolerations=[{"operator": "Exists"}], **PORT))
    if effect:
        taint(kube, effect)
    kube.create(PODS, build_own_pod("a", **spec))
    bind(mine, "a", "node-0")
    kube.run()
    pod, row = kube.get(f"{PODS}/a"), kube.print_table(PODS)[0]
    assert (row["Status"], row["IP"] == "<none>") == (status, bool(words))
    assert words in pod["status"].get("message", "")
    assert (list_cycles(cluster)[0].payload["observation"]["verdict"] == "rejected") == ("tolerations" not in spec)


def test_a_rejection_is_told_once_and_not_as_the_end_of_a_lifetime(cluster, kube, mine):
    kube.create(PODS, build_own_pod("a", "9"))
    start = read_seq(cluster)
    bind(mine, "a", "node-0")
    assert list_steps(cluster, start) == ["`mine` binds `default/a` to `node-0`, whose kubelet rejects it: OutOfcpu."]
    cluster.refresh_from_db()
    *earlier, rejected, gone = load_pod_life(cluster, "default/a").entries
    assert [entry.cause for entry in earlier if entry.title == "Attempt 1"] == [""]
    assert (rejected.title, gone.title, gone.cause) == ("OutOfcpu", "Gone", "it failed")


def test_a_missing_node_and_the_pod_of_the_open_cycle_are_refused_and_another_cycle_finishes_first(cluster, kube, mine):
    kube.create(PODS, build_own_pod("a"))
    kube.create(PODS, build_pod("podiums"))
    execute(cluster.pk, PopPod())
    start, missing = read_seq(cluster), send_binding(mine, "a", "node-9")
    assert (missing.status_code, 'node "node-9"' in missing.json()["message"]) == (422, True)
    assert send_binding(mine, "podiums", "node-0").status_code == 409
    assert read_seq(cluster) == start
    bind(mine, "a", "node-0")
    assert [cycle.payload["pod"] for cycle in list_cycles(cluster)] == ["default/podiums", "default/a"]


@pytest.mark.slow
def test_a_write_resumes_only_a_run_that_has_ended_by_itself(cluster, kube, mine):
    for name in "abcde":
        kube.create(PODS, build_own_pod(name))
    bind(mine, "a", "node-0")
    assert not is_running(cluster)
    end_run(cluster)
    kube.create(CONFIG_MAPS, {"metadata": {"name": "inert"}})
    bind(mine, "b", "node-0")
    assert is_running(cluster)
    run_pause(cluster.pk)
    bind(mine, "c", "node-0")
    assert not is_running(cluster)
    end_run(cluster)
    kube.create(PODS, build_own_pod("edit"))
    bind(mine, "d", "node-0")
    assert not is_running(cluster)


def test_a_live_run_skips_no_time_while_a_scheduler_owes_an_answer(cluster, kube, mine):
    def measure_rate():
        run_live(cluster.pk)
        (run := Run(cluster.pk, "test")).advance()
        run_pause(cluster.pk)
        live_clock.stop(cluster.pk)
        return run._pace.rate

    kube.create(PODS, build_pod("stopping", nodeName="node-0"))
    require_success(kube.send("DELETE", f"{PODS}/stopping"))
    kube.create(PODS, build_own_pod("a"))
    assert measure_rate() == 1
    bind(mine, "a", "node-0")
    assert measure_rate() > 20


@pytest.mark.slow
def test_undo_passes_over_a_schedulers_cycles_and_the_agreement_forgets_them(cluster, kube, mine, admin_client):
    kube.create(PODS, build_own_pod("a"))
    fail(mine, "a", "not yet")
    bind(mine, "a", "node-0")
    assert services.undo(cluster.pk)[0].text == "Pod default/a added by ada"
    assert "best nodes for" not in admin_client.get("/c/lab/profiles/").text


@pytest.mark.slow
def test_a_run_pauses_when_kubelets_keep_rejecting_a_workload(cluster, kube, mine, monkeypatch):
    monkeypatch.setattr(own_scheduler, "_MAX_REJECTIONS", 3)
    kube.create(DEPLOYMENTS, build_own_deployment("huge", 1, "9"))
    states = []
    for _ in range(3):
        kube.run()
        end_run(cluster)
        bind(mine, *list_waiting(kube), "node-0")
        states.append(is_running(cluster))
        reason = Cluster.objects.get(pk=cluster.pk).wanted_reason
        run_pause(cluster.pk)
    assert states == [True, True, False]
    assert reason == "Paused: kubelets keep rejecting the pods of Deployment default/huge (OutOfcpu)."


@pytest.mark.slow
def test_a_scheduler_that_writes_without_end_is_refused_until_the_next_edit(cluster, kube, mine, monkeypatch):
    monkeypatch.setattr(own_scheduler, "_MAX_EVENTS", 8)
    kube.create(PODS, build_own_pod("a"))
    fail(mine, "a", "first")
    fail(mine, "a", "second")
    refusal = send_binding(mine, "a", "node-0")
    assert (refusal.status_code, "8 events between two edits" in refusal.json()["message"]) == (403, True)
    kube.create(PODS, build_own_pod("b"))
    bind(mine, "a", "node-0")


def test_the_context_has_its_users_rights_restrictions_and_masking(cluster, kube):
    kube.create(PODS, build_own_pod("report", **build_container(env=[{"name": "KEY", "value": "hunter2"}])))
    viewer, start = KubeClient(create_user("vic", "viewer"), cluster, "scheduler"), read_seq(cluster)
    assert "hunter2" not in json.dumps(viewer.get(f"{PODS}/report"))
    assert send_binding(viewer, "report", "node-0").status_code == 403
    assert viewer.send("POST", NEWER_EVENTS, build_event("first")).status_code == 403
    assert read_seq(cluster) == start
    restrict_cluster("lab", ["admin"])
    assert viewer.send("GET", PODS).status_code == 403


def test_a_schedulers_text_is_not_for_the_visitors_of_a_demo(cluster, kube, mine):
    kube.create(PODS, build_own_pod("a"))
    Cluster.objects.filter(pk=cluster.pk).update(is_demo=True)
    fail(mine, "a", "private")
    assert not Cluster.objects.get(pk=cluster.pk).is_demo


def test_a_profile_that_is_the_users_own_only_scores(cluster, kube, mine, admin_client):
    def save(**fields):
        assert admin_client.post("/c/lab/profiles/", {"0-percentageOfNodesToScore": "0", **fields}).status_code == 302

    kube.create(PODS, build_pod("a"))
    kube.create(PODS, build_pod("b"))
    save(**{"0-own": "on"})
    kube.run()
    assert list_waiting(kube) == ["a", "b"]
    bind(mine, "a", "node-0")
    assert list_cycles(cluster)[0].payload["observation"]["scheduler"] == "default-scheduler"
    save()
    kube.run()
    assert list_waiting(kube) == []


def test_the_commands_take_the_setting_and_an_export_keeps_it(tmp_path):
    call_command("demo", "own", "--tour", "--own-scheduler", "default-scheduler", stdout=StringIO())
    call_command("export_cluster", "own", stdout=(export := StringIO()))
    (path := tmp_path / "own.yaml").write_text(export.getvalue())
    call_command("import_cluster", "resumed", "--resume", "-f", str(path), stdout=StringIO())
    call_command("import_cluster", "given", "--own-scheduler=default-scheduler", "-f", str(path), stdout=StringIO())
    for name in ("own", "resumed", "given"):
        state = store.state_at(Cluster.objects.get(name=name).pk)
        assert (state.settings.own_schedulers, len(state.queue)) == (("default-scheduler",), 0)
    with pytest.raises(CommandError, match="must be a schedulerName"):
        call_command("demo", "--own-scheduler", "My Own")


@pytest.mark.slow
def test_a_scheduler_that_gets_its_pods_all_at_once_may_have_seen_another_state(cluster, kube, admin_client):
    kube.create(PODS, build_pod("resident", "2", nodeName="node-0"))
    kube.create(PODS, build_own_pod("a"))
    eager = KubeClient(create_user("eve", "admin"), cluster, "scheduler-all-at-once")
    assert len(eager.get(f"{PODS}?resourceVersion=0")["items"]) == 2
    bind(eager, "a", "node-0")
    assert list_cycles(cluster)[0].payload["observation"]["reasons"] == ["concurrent"]
    assert "may have seen another state" in read_status(admin_client, cluster)


def test_its_cycle_has_none_of_podiums_phases(cluster, kube, mine):
    kube.create(PODS, build_own_pod("a"))
    before = Position(read_seq(cluster))
    bind(mine, "a", "node-1")
    cluster.refresh_from_db()
    steps = History(cluster, before, by_phase=True).iterate_next_steps()
    assert [step.end for step in steps] == [Position(cluster.seq)]
