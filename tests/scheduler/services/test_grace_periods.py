"""Grace periods and node conditions in stored clusters and commands, and where pods still stop at once."""

import json

import pytest
from django.test import Client
from msgspec.structs import replace

from dashboard.clusters.forms import SettingsForm
from dashboard.learn.lesson import load_library
from dashboard.learn.play import simulate_lesson
from scheduler import services, store
from scheduler.analysis.placement.pods import describe_newer_nodes
from scheduler.analysis.playing.dry_run import dry_run
from scheduler.engine.commands import ChangeProfile
from scheduler.engine.objects import decode, key_of, merge_patch
from scheduler.engine.settings import Settings, apply_preset
from scheduler.fixes.search import Search
from scheduler.manifests.exports.export import cluster_objects
from scheduler.manifests.scenarios.scenario import read_scenario
from scheduler.mirror.recorder import Recorder
from scheduler.models import Cluster, Node, Pod
from scheduler.models.edit import Edit
from scheduler.services.accounts.tokens import create_api_token
from scheduler.services.edits.edit_wording import describe_edits
from scheduler.services.edits.undo import undoables
from scheduler.services.loading.imports import DEMOS
from scheduler.services.resources.mirrors import create_mirror
from scheduler.services.writing.commit import execute
from scheduler.what_if.analysis import Analysis
from scheduler.what_if.comparisons.comparison import compare_states
from scheduler.what_if.question import Question
from tests.dashboard.board.edits.forecasting import forecast_last
from tests.dashboard.board.frames.fetching import fetch_frame
from tests.engine.workload_world import a_template, a_united_deployment, a_workload
from tests.scheduler.builders import START_US, a_claim, a_deployment, a_node, a_pod, a_volume
from tests.scheduler.commands import run, written
from tests.what_if.manifests import workload

pytestmark = pytest.mark.above_the_store

stored = pytest.mark.django_db
HIGH = a_pod("high", cpu="3", priority=9)
CRITICAL = a_pod("high", cpu="3", priorityClassName="system-node-critical")
FULL = [a_node("n1"), a_pod("low", cpu="3", nodeName="n1")]
NOT_READY = {"status": {"conditions": [{"type": "Ready", "status": "False"}]}}
NO_EXECUTE = {"spec": {"taints": [{"key": "repair", "effect": "NoExecute"}]}}
WAITING, DONE = {"low": "Terminating", "high": "Pending"}, {"high": "Running"}


def create(*manifests, **options):
    return services.cluster_create("c", manifests, start_us=START_US, **options)


def preempt(**options):
    cluster = create(*FULL, HIGH, **options)
    services.cycle_step(cluster.pk)
    return cluster


def read_state(cluster):
    return store.borrow(cluster.pk)[1]


def list_statuses(cluster):
    return dict(Pod.objects.filter(cluster=cluster).values_list("name", "status"))


def play(capsys, cluster):
    run(capsys, "run", cluster.name, "--until", "settled")
    return list_statuses(cluster)


def patch_node(cluster, fields):
    return services.objects_change(cluster.pk, [("Node", "", "n1")], lambda node: merge_patch(node, fields))


def lasting(manifest, duration):
    return merge_patch(manifest, {"metadata": {"annotations": {"podium.dev/duration": duration}}})


@pytest.fixture
def simulate(capsys, tmp_path):
    def call(objects, *options, steps=()):
        (tmp_path / "steps.json").write_text(json.dumps(steps))
        scenario = ["--scenario", tmp_path / "steps.json"] if steps else []
        ran = run(capsys, "simulate", *written(tmp_path, objects), *scenario, *options)
        assert ran.status == 0, ran.err
        return json.loads(ran.out) if "json" in options else ran.out + ran.err

    return call


@pytest.mark.parametrize(("options", "bound_at"), [((), 31), (("--no-grace-periods",), 1)])
def test_simulate_uses_grace_periods_by_default(simulate, options, bound_at):
    answer = simulate([*FULL, HIGH], "-o", "json", "--moves", *options)
    assert (answer["bindings"], answer["deleted"]) == ({"default/high": "n1"}, {"default/low": "preempted"})
    assert [move["now_ms"] // 1000 for move in answer["moves"] if move["cause"] == "AssignedPodDelete"] == [bound_at]


def test_a_run_that_is_cut_short_says_what_is_still_to_come(simulate):
    text = simulate([*FULL, HIGH], "--until", "10s", "--moves")
    assert "waits for default/low to stop on n1" in text
    assert "Not played: default/low would stop" in text
    assert "in flight  Unschedulable  ScheduleAttemptFailure" in text


def test_simulate_plays_through_durations_and_counts_finished_pods(simulate):
    template = merge_patch(lasting(a_template(cpu="3"), "2h"), {"spec": {"restartPolicy": "Never"}})
    job = {"apiVersion": "batch/v1", **a_workload("Job", template=template, completions=3)}
    text = simulate(
        [a_node("n1"), job, *(lasting(a_pod(name, cpu="3"), "1h") for name in "ab")], "--fail-on", "pending"
    )
    assert "5 pods submitted, 5 scheduled (5 finished), 0 not scheduled" in text
    assert "Not scheduled" not in text
    assert "The Job has completed." in text


@stored
def test_a_job_that_loses_its_pod_is_called_failed(simulate, capsys):
    template = merge_patch(a_template(cpu="3"), {"spec": {"restartPolicy": "Never"}})
    objects = [a_node("n1"), {"apiVersion": "batch/v1", **a_workload("Job", template=template, backoffLimit=0)}]
    failure = "The Job has failed (BackoffLimitExceeded)."
    assert failure in simulate(objects, steps=[{"at": "10s", "action": "add", "object": CRITICAL}])
    cluster = create(*objects, settings=Settings(controllers=True))
    play(capsys, cluster)
    before = read_state(cluster)
    services.objects_apply(cluster.pk, [CRITICAL])
    play(capsys, cluster)
    result = compare_states(before, read_state(cluster))
    assert (result.verdict, result.workloads[0].cause) == ("fails", failure)


@stored
def test_compare_fails_a_short_workload_that_had_no_pods_before(capsys):
    cluster = create(a_node("n1"), a_deployment(), settings=Settings(controllers=True))
    before = read_state(cluster)
    play(capsys, cluster)
    patch_node(cluster, NOT_READY)
    run(capsys, "run", cluster.name, "--until", "time=60s")
    assert "leaves default/web down" in compare_states(before, read_state(cluster)).summary


@pytest.mark.parametrize(("status", "waits"), [("False", False), ("Unknown", True)])
def test_simulate_counts_every_eviction_and_until_judges_its_own_moment(simulate, capsys, tmp_path, status, waits):
    objects = [a_node("n1"), a_node("n2", cpu="1m"), {"apiVersion": "apps/v1", **a_workload("StatefulSet", 1)}]
    down = {"kind": "Node", "metadata": {"name": "n1"}, "status": {"conditions": [{"type": "Ready", "status": status}]}}
    text = simulate(objects, "--until", "10m", steps=[{"at": "10s", "action": "patch", "object": down}])
    assert ("1 pod evicted." in text, "is on a lost node, and a StatefulSet does not replace" in text) == (True, waits)
    options = "--scenario", tmp_path / "steps.json", "--fail-on", "pending"
    whole = run(capsys, "simulate", *written(tmp_path, objects), *options)
    assert (whole.status, "1 pod evicted." in whole.out) == (3, True)
    assert (
        "1 eviction still to come."
        in run(capsys, "simulate", *written(tmp_path, objects), *options, "--until", "1m").out
    )
    assert run(capsys, "simulate", *written(tmp_path, objects), *options, "--until", "5s").status == 0


def test_an_unready_node_without_its_taint_gives_a_warning(simulate):
    assert "not ready, but lack the taint" in simulate([merge_patch(a_node("n1"), NOT_READY), a_pod("a")])


@stored
def test_a_victim_still_stops_in_an_anonymised_export(capsys, tmp_path):
    run(capsys, "import_cluster", "copy", *written(tmp_path, list(cluster_objects(preempt()))), "--anonymise")
    assert list(play(capsys, Cluster.objects.get(name="copy")).values()) == ["Running"]


def test_a_node_did_not_join_after_a_pod_that_started_within_its_second():
    node = decode("Node", {"metadata": {"name": "n2", "creationTimestamp": "2025-01-01T00:00:00Z"}})
    pod = decode("Pod", a_pod("a", nodeName="n1") | {"status": {"startTime": "2025-01-01T00:00:00.2Z"}})
    assert describe_newer_nodes([node], [pod]) == []


def test_simulate_ends_although_replicas_would_finish_for_ever(simulate):
    assert "would finish" in simulate([a_node("n1"), a_deployment(template=lasting(a_template(), "5s"))])


def test_simulate_gives_a_deleted_nodes_pod_only_one_end(simulate):
    steps = [{"at": "1s", "action": "delete", "object": a_node("n1")}]
    text = simulate([a_node("n1"), lasting(a_pod("a"), "5s")], "--grace-periods", "--until", "2s", steps=steps)
    assert ("would be removed from a deleted node" in text, "would finish" in text) == (True, False)


def test_the_pods_of_the_files_wait_before_the_first_step(simulate):
    steps = [{"at": "0s", "action": "delete", "object": a_pod("b")}]
    assert simulate([a_node("n1"), a_pod("a"), a_pod("b")], "-o", "json", steps=steps)["bindings"] == {
        "default/a": "n1"
    }


@stored
def test_a_patch_keeps_the_status_that_an_object_has_got_since_the_scenario_was_loaded(capsys):
    template = merge_patch(lasting(a_template(), "5s"), {"spec": {"restartPolicy": "Never"}})
    job = {"apiVersion": "batch/v1", **a_workload("Job", template=template)}
    cluster = create(a_node("n1"), job, settings=Settings(controllers=True))
    run(capsys, "run", "c", "--until", "time=2s")
    services.objects_apply(cluster.pk, [a_pod("p") | {"status": {"phase": "Pending"}}])
    steps = [{"at": "9s", "action": "patch", "object": manifest} for manifest in (job, a_pod("p"))]
    services.scenario_load(cluster.pk, read_scenario("steps", json.dumps(steps)))
    assert (play(capsys, cluster), read_state(cluster).last_cycle) == ({"p": "Running"}, 2)


@stored
def test_a_run_waits_for_the_pods_of_a_workload_that_a_late_step_adds(capsys):
    cluster = create(a_node("n1"), a_pod("early"), settings=Settings(controllers=True))
    services.scenario_load(cluster.pk, read_scenario("steps", json.dumps([{"at": "1h", "object": a_deployment()}])))
    assert list(play(capsys, cluster).values()) == ["Running", "Running"]


def test_a_scenario_scales_a_workload_that_had_no_replicas(simulate):
    steps = [{"at": "1s", "action": "update", "object": a_deployment(2)}]
    assert len(simulate([a_node("n1"), a_deployment(0)], "-o", "json", steps=steps)["bindings"]) == 2


def test_a_quota_refuses_a_pod_of_a_scenario_and_lets_a_rollout_go_on_once_a_pod_has_stopped(simulate):
    quota = {"apiVersion": "v1", "kind": "ResourceQuota", "metadata": {"name": "q"}, "spec": {"hard": {"pods": "1"}}}
    steps = [{"at": "1s", "action": "delete", "object": FULL[1]}]
    steps += [{"at": "2s", "object": manifest} for manifest in (a_pod("late"), a_deployment())]
    answer = simulate([*FULL, quota], "-o", "json", steps=steps)
    assert "exceeded quota" in answer["forbidden"]["default/late"]
    assert len(answer["bindings"]) == 1


@pytest.mark.sweep
@stored
@pytest.mark.parametrize("way", ["file", "scenario", "apply", "create"])
def test_a_claim_binds_whichever_way_it_comes_in(way, capsys, tmp_path):
    pod = a_pod("p", volumes=[{"name": "v", "persistentVolumeClaim": {"claimName": "data"}}])
    objects = [a_claim("data", ""), merge_patch(a_volume("disk", ""), {"status": None}), pod]
    run(capsys, "import_cluster", "c", *written(tmp_path, [a_node("n1"), *objects * (way == "file")]))
    cluster = Cluster.objects.get()
    if way == "scenario":
        steps = [{"at": "1s", "object": manifest} for manifest in objects]
        steps += [{"at": "2s", "action": "patch", "object": manifest} for manifest in objects]
        services.scenario_load(cluster.pk, read_scenario("steps", json.dumps(steps)))
    elif way == "apply":
        services.objects_apply(cluster.pk, objects)
    elif way == "create":
        for manifest in objects:
            services.objects_apply(cluster.pk, [manifest])
    assert play(capsys, cluster) == {"p": "Running"}
    assert read_state(cluster).cluster.get("PersistentVolume", "", "disk").spec.claim_ref.name == "data"


@stored
def test_imports_of_the_same_files_give_the_same_run_with_their_configuration_and_controllers(capsys, tmp_path):
    config = {
        "apiVersion": "kubescheduler.config.k8s.io/v1",
        "kind": "KubeSchedulerConfiguration",
        "podMaxBackoffSeconds": 7,
    }
    logs = []
    for name in "ab":
        run(capsys, "import_cluster", name, *written(tmp_path, [a_node("n1"), a_deployment()], config), "--controllers")
        cluster = Cluster.objects.get(name=name)
        assert list(play(capsys, cluster).values()) == ["Running"]
        logs.append(list(store.events_between(cluster.pk, 1, read_state(cluster).seq)))
    assert logs[0] == logs[1]
    assert (cluster.start_us, read_state(cluster).profiles.max_backoff_seconds) == (1_735_689_600_000_000, 7)
    failed = run(capsys, "import_cluster", "bad", *written(tmp_path, FULL, config | {"podMaxBackoffSeconds": -1}))
    assert (failed.status, "config.json" in failed.err, Cluster.objects.count()) == (1, True, 2)


@stored
def test_the_board_of_a_new_cluster_shows_whom_a_preemptor_waits_for(capsys, admin_client, plain_static):
    cluster = preempt()
    board = fetch_frame(admin_client, cluster.name)
    (card,) = (card for lane in board["lanes"] for card in lane["cards"])
    assert (card["nominated_node"], card["waits_for"]) == ("n1", ["default/low"])
    assert board["cluster"]["terminating"]["pods"] == [
        {"pod": "default/low", "node": "n1", "due_us": START_US + 30_010_001}
    ]
    assert [pod["state"] for pod in board["stage"]["nodes"][0]["bar"]["pods"]] == ["terminating"]
    assert (list_statuses(cluster), play(capsys, cluster)) == (WAITING, DONE)


@stored
@pytest.mark.usefixtures("plain_static")
def test_the_page_of_a_united_deployment_counts_terminating_pods_apart(capsys, admin_client):
    cluster = create(a_node("n1"), a_united_deployment(4), settings=Settings(controllers=True))
    for replicas in (4, 2):
        services.objects_apply(cluster.pk, [a_united_deployment(replicas)])
        run(capsys, "run", "c", "--until", "time=+5s")
    page = admin_client.get("/c/c/uniteddeployments/default/ud/").text
    assert "2 deleted pods still Terminating" in page


@stored
def test_a_demo_uses_grace_periods_and_a_preset_keeps_them():
    settings = read_state(DEMOS["classic"]()).settings
    assert apply_preset(settings, "v1.34").grace_periods is True


@stored
def test_a_cluster_of_an_earlier_release_keeps_its_rules_until_the_setting_is_changed(capsys):
    cluster = create(*FULL, HIGH)
    execute(cluster.pk, ChangeProfile({}, {}))
    services.cycle_step(cluster.pk)
    assert list_statuses(cluster) == {"high": "Pending"}
    services.cycle_step(cluster.pk)

    def save(**form):
        old = read_state(cluster).settings
        sent = SettingsForm(old, {}, form, has_controllers=True)
        assert sent.is_valid()
        services.profile_change(cluster.pk, {}, settings=sent.build_settings()[0])

    save(controllers="on")
    patch_node(cluster, NOT_READY | NO_EXECUTE)
    assert (play(capsys, cluster), Node.objects.get().taints) == (DONE, "repair:NoExecute")
    assert not read_state(services.cluster_branch(cluster.pk)).settings.has_node_lifecycle
    save(grace_periods="on")
    patch_node(cluster, {"spec": {"taints": [{"key": "other", "effect": "NoExecute"}]}})
    assert list_statuses(cluster) == {"high": "Terminating"}


@stored
def test_undo_branches_and_exports_keep_a_pod_stopping(capsys, tmp_path):
    cluster = preempt()
    play(capsys, cluster)
    undone = [services.undo(cluster.pk)[0].text for _ in range(2)]
    assert undone == ["cycle 2: default/high scheduled to n1", "Pod default/low stopped"]
    services.cluster_branch(cluster.pk)
    (tmp_path / "export.yaml").write_text(run(capsys, "export_cluster", "c").out)
    run(capsys, "import_cluster", "copy", "-f", tmp_path / "export.yaml")
    assert [(list_statuses(copy), play(capsys, copy)) for copy in Cluster.objects.all()] == [(WAITING, DONE)] * 3


@stored
def test_an_export_keeps_the_setting(capsys, tmp_path):
    run(capsys, "import_cluster", "c", *written(tmp_path, FULL), "--no-grace-periods")
    (tmp_path / "export.yaml").write_text(run(capsys, "export_cluster", "c").out)
    run(capsys, "import_cluster", "copy", "-f", tmp_path / "export.yaml")
    assert read_state(Cluster.objects.get(name="copy")).settings.grace_periods is False


@stored
def test_each_effect_of_a_condition_is_one_action_to_undo(capsys):
    cluster = create(*FULL, a_node("n2"))
    patch_node(cluster, NOT_READY)
    assert play(capsys, cluster) == {}
    assert Node.objects.get(name="n1").taints.count("not-ready") == 2
    assert [action.text for action in undoables(cluster.pk, 9)] == [
        "Pod default/low stopped",
        "the eviction of Pod default/low",
        "the check of unready nodes",
        "Node n1 changed",
    ]


@pytest.mark.sweep
@stored
@pytest.mark.parametrize(
    ("change", "action", "left"),
    [
        (lambda pk: services.objects_delete(pk, [("Pod", "default", "low")]), "Delete", ["Terminating"]),
        (
            lambda pk: services.objects_delete(pk, [("Pod", "default", "low")], grace_period_seconds=0),
            "Delete",
            [],
        ),
        (lambda pk: services.objects_delete(pk, [("Node", "", "n1")]), "Delete", ["Running"]),
        (lambda pk: services.objects_delete(pk, [("Node", "", "n1")], grace_period_seconds=0), "Delete", []),
        (lambda pk: services.nodes_drain(pk, ["n1"], force=True, grace_seconds=0), "Drain", []),
        (lambda pk: services.nodes_drain(pk, ["n1"], force=True), "Drain", ["Terminating"]),
    ],
)
def test_services_delete_gracefully_unless_they_are_told_to_force(change, action, left):
    cluster = create(*FULL)
    change(cluster.pk)
    edit = Edit.objects.get()
    assert list(list_statuses(cluster).values()) == left
    assert describe_edits(cluster.pk, [edit]).action == action
    services.undo(cluster.pk)
    assert list_statuses(cluster) == {"low": "Running"}


@stored
def test_the_api_deletes_gracefully_unless_it_is_told_to_force(admin_user):
    client = Client(headers={"Authorization": f"Bearer {create_api_token(admin_user, 'test')[1]}"})
    create(*FULL)
    url = "/api/v1/clusters/c/objects/Pod/low"
    assert client.delete(f"{url}?grace_period_seconds=-2").status_code == 400
    answers = [client.delete(url + query).json() for query in ("", "", "?grace_period_seconds=0")]
    assert [answer["objects"][0]["action"] for answer in answers] == ["terminating", "terminating", "deleted"]


@stored
@pytest.mark.parametrize("has_preempted", [False, True])
def test_verdicts_wait_for_pods_to_stop(has_preempted):
    cluster = preempt() if has_preempted else create(*FULL, HIGH)
    trial = dry_run(read_state(cluster), [])
    assert (trial.bound, round(trial.seconds)) == ({"default/high": "n1"}, 30)
    result = Analysis(read_state(cluster), Question("outage", nodes=("n1",))).answer()
    assert [row.name for row in result.workloads] == ["high"]
    assert any("stop within their grace period" in text for text in result.assumptions)


@stored
def test_neither_a_fix_nor_an_edit_gets_the_credit_for_a_pod_that_is_stopping_anyway():
    cluster = preempt()
    search = Search(read_state(cluster), "default/high")
    results = [search.try_candidate(place).result for place in range(len(search.candidates))]
    assert [result.preempted for result in results if result.preempted] == []
    assert len({result.node for result in results}) == 2  # the new node is really needed
    patch_node(cluster, {"metadata": {"labels": {"a": "b"}}})
    assert forecast_last(cluster).outcome.heading == "No pod would be affected."


@stored
def test_a_step_to_the_next_reconcile_goes_on_when_only_a_stop_is_due():
    cluster = preempt(settings=Settings(controllers=True))
    services.controllers_step(cluster.pk)
    assert list_statuses(cluster) == {"high": "Pending"}


@stored
def test_a_mirror_only_records_conditions_taints_and_deletions():
    state = read_state(create_mirror("live", "context").cluster)
    recorder, seq = Recorder(state, {}), state.seq
    deleted = {"metadata": {"deletionTimestamp": "2026-01-01T00:00:00Z"}}
    for manifest in (*FULL, merge_patch(FULL[0], NOT_READY | NO_EXECUTE), merge_patch(FULL[1], deleted)):
        recorder.record(key_of(manifest["kind"], manifest), manifest)
    assert (state.seq - seq, state.next_timer_us) == (4, None)


@stored
def test_a_lesson_and_its_cluster_have_grace_periods_unless_the_lesson_says_otherwise(admin_client):
    lesson = next(lesson for lesson in load_library().values() if lesson.head.ask == "victim")
    admin_client.post(f"/learn/{lesson.slug}/open/")
    assert read_state(Cluster.objects.get()).has_grace_periods
    abrupt = replace(lesson, head=replace(lesson.head, settings={"grace_periods": False}))
    for played, seconds in ((simulate_lesson(lesson), 30), (simulate_lesson(abrupt), 0)):
        state = played.simulation
        assert (played.answer(lesson.head), (state.now_us - state.start_us) // 1_000_000) == (
            lesson.head.answer,
            seconds,
        )


@pytest.mark.parametrize(
    ("kind", "until", "bound", "scheduled"), [("Job", "1h", 3, 3), ("Job", "90s", 2, 2), ("Deployment", "90s", 2, 1)]
)
@pytest.mark.parametrize("ending", [{}, {"podium.dev/exit-code": "0"}])
def test_finished_pods_stay_in_the_bindings_and_count_for_their_job(simulate, kind, until, bound, scheduled, ending):
    owner = workload(kind, "train")
    owner["spec"]["template"]["metadata"]["annotations"] = {"podium.dev/duration": "1m", **ending}
    if kind == "Job":
        owner["spec"]["completions"] = 3
    answer = simulate([a_node("n1"), owner], "-o", "json", "--until", until)
    assert list(answer["bindings"].values()) == ["n1"] * bound
    assert answer["finished"].items() <= answer["bindings"].items()
    assert [(row["desired"], row["scheduled"]) for row in answer["workloads"]] == [(scheduled, scheduled)]
