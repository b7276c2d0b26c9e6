"""An edit has one result, which the headline, the list and the stage all show."""

import re

import pytest

from scheduler import services, store
from scheduler.engine.clock import SECOND_US
from scheduler.engine.config import DEFAULT_DOCUMENT
from scheduler.engine.objects import merge_patch
from scheduler.models.edit import Edit
from scheduler.runner.run import Run
from scheduler.services.loading.imports import DEMOS
from scheduler.services.loading.production_demo import create_production
from tests.agreement.change_cases import build_object
from tests.agreement.change_results import SPARE_NODES, read_shown
from tests.dashboard.board.edits.editing import import_objects
from tests.dashboard.board.edits.forecasting import finish_run, forecast_last, read_played_heading, run_edit
from tests.dashboard.board.frames.fetching import fetch_frame, fetch_late_frame, fetch_status
from tests.dashboard.board.inspector.builders import create_settled, send_edit
from tests.dashboard.board.picture.drawing import build_workload, read_picture
from tests.dashboard.board.status.status_line import read_detail, read_note, read_sentence, read_text
from tests.dashboard.board.table.builders import read_status
from tests.dashboard.board.table.reading import index_foreseen, read_causes, read_harmed
from tests.dashboard.roles import create_user, log_in
from tests.engine.workload_world import a_united_deployment
from tests.scheduler.builders import a_cluster, a_node, a_pod

pytestmark = [pytest.mark.django_db, pytest.mark.sqlite_only, pytest.mark.usefixtures("plain_static")]
WEB, UNITED = ("Deployment", "default", "web"), ("UnitedDeployment", "default", "ud")


def read_headline(client, name="demo"):
    return read_sentence(fetch_status(client, name))


def patch(cluster, key, change):
    return services.objects_change(cluster.pk, [key], lambda old: merge_patch(old, change))


def take_steps(cluster, number):
    for _ in range(number):
        assert services.take_step(cluster.pk)


def add_config_maps(cluster, number=1):
    for place in range(number):
        services.objects_apply(cluster.pk, [build_object("ConfigMap", f"x{place}")])


def read_fields(status):
    rows = re.findall(r"<tr><td>.*?</tr>", status)
    return [[read_text(cell, "(.*)") for cell in re.findall(r"<t[dh][^>]*>.*?</t[dh]>", row)] for row in rows]


@pytest.mark.slow
def test_an_outage_keeps_its_harmed_workloads_through_its_run_and_an_inert_edit(admin_client):
    cluster = create_production()
    send_edit(admin_client, "lose", "zone:us-east-1c", "outage")
    harmed = read_harmed(fetch_late_frame(admin_client, "outage"))
    assert len(harmed) == 12
    take_steps(cluster, 3)
    running = fetch_late_frame(admin_client, "outage")
    assert (running["picture"]["moment"], read_harmed(running)) == ("running", harmed)
    finish_run(cluster)
    ended = fetch_late_frame(admin_client, "outage")
    assert read_sentence(ended["status"]) == f"Lost zone us-east-1c. {read_played_heading(cluster)}"
    assert read_harmed(ended) == harmed
    assert (ended["cycle"], ended["preview"]) == (None, None)
    assert all(line["cause"] for line in ended["table"]["lines"] if line["place"] == "worse")
    add_config_maps(cluster)
    assert read_shown(fetch_late_frame(admin_client, "outage")) == read_shown(ended)


@pytest.mark.slow
def test_a_second_edit_moves_no_node_and_keeps_the_marks_of_the_first(admin_client):
    cluster = create_production()
    services.objects_delete(cluster.pk, [("Node", "", "ip-10-0-6-103.ec2.internal")], grace_period_seconds=0)
    take_steps(cluster, 3)
    first = read_picture(fetch_late_frame(admin_client, "outage")["picture"])["nodes"]
    pod = cluster.pods.filter(name__startswith="checkout").exclude(node_name="").first()
    services.objects_delete(cluster.pk, [("Pod", pod.namespace, pod.name)], grace_period_seconds=0)
    second = fetch_late_frame(admin_client, "outage")
    assert list(read_picture(second["picture"])["nodes"])[: len(first)] == list(first)
    assert "ip-10-0-6-103.ec2.internal" in first
    title = f"Deleted {pod.namespace}/{pod.name}. "
    assert read_sentence(second["status"]).startswith(title)
    finish_run(cluster)
    ended = fetch_late_frame(admin_client, "outage")
    assert read_sentence(ended["status"]).startswith(title)
    assert list(read_picture(ended["picture"])["nodes"])[: len(first)] == list(first)


def test_the_table_has_a_bare_pod_before_during_and_after_its_run(admin_client):
    cluster = create_settled(*SPARE_NODES)
    services.objects_apply(cluster.pk, [a_pod("huge", cpu="99"), a_pod("small")])
    moments = []
    for act in (lambda: None, lambda: take_steps(cluster, 1), lambda: finish_run(cluster)):
        act()
        frame = fetch_late_frame(admin_client, "demo")
        assert read_harmed(frame) == {"Pod/default/huge"}
        moments.append((frame["picture"]["moment"], "huge" in read_causes(frame)))
    assert moments == [("forecast", False), ("running", False), ("ended", True)]


def test_an_edit_during_the_run_of_another_has_its_own_result(admin_client):
    cluster = create_settled(build_workload("web", 2))
    services.objects_apply(cluster.pk, [a_pod("huge", cpu="99")])
    services.objects_apply(cluster.pk, [build_workload("web", 3)])
    add_config_maps(cluster)
    status = fetch_status(admin_client, "demo")
    assert re.fullmatch(r"Scaled default/web from 2 to 3\. .* would go to node-\d\.", read_sentence(status))
    assert ">Undo edit 3</button>" in status
    finish_run(cluster)
    frame = fetch_late_frame(admin_client, "demo")
    assert read_status(frame) == (read_sentence(status).replace("would go", "went"), "1 pod is Pending.")
    assert read_harmed(frame) == set()
    assert read_detail(frame["status"], "Edit 2").endswith("1 pod in all stayed Pending.")


@pytest.mark.sweep
@pytest.mark.parametrize("role", ["operator", "viewer"])
def test_a_run_without_a_forecast_claims_no_cause_until_the_late_frame_has_its_result(role):
    client, cluster = log_in(create_user("user", role)), create_settled()
    services.objects_apply(cluster.pk, [a_pod("huge", cpu="99")])
    finish_run(cluster)
    early = fetch_frame(client, "demo")
    assert read_status(early)[0] == "Added default/huge. The run has ended. default/huge is Pending."
    assert (early["awaits_simulation"], read_harmed(early)) == (True, set())
    for frame in (fetch_late_frame(client, "demo"), fetch_frame(client, "demo")):
        assert read_status(frame) == ("Added default/huge. default/huge stayed Pending.", "")
        assert (frame["awaits_simulation"], read_harmed(frame)) == (False, {"Pod/default/huge"})
    assert (Edit.objects.get().forecast is not None) == (role == "operator")


def test_a_run_that_ends_otherwise_than_its_forecast_claims_no_cause(admin_client):
    cluster = create_settled()
    services.objects_apply(cluster.pk, [a_pod("huge", cpu="99")])
    fetch_late_frame(admin_client, "demo")
    services.clock_advance(cluster.pk, store.state_at(cluster.pk).now_us + SECOND_US)
    finish_run(cluster)
    assert read_headline(admin_client) == "Added default/huge. The run has ended. default/huge is Pending."


def test_a_stored_forecast_of_several_edits_is_not_the_result_of_the_last(admin_client):
    cluster = create_settled()
    services.objects_apply(cluster.pk, [a_pod("small")])
    forecast_last(cluster)
    Edit.objects.update(forecast=Edit.objects.get().forecast | {"played_heading": "Both.", "is_joint": True})
    finish_run(cluster)
    assert read_headline(admin_client).startswith("Added default/small. default/small went to ")


def test_the_admins_message_has_the_forecast_of_its_own_edit(admin_client):
    cluster = a_cluster(2, 0, 0, "demo")
    services.objects_apply(cluster.pk, [a_pod("huge", cpu="99")])
    saved = services.objects_apply(cluster.pk, [a_pod("small")])
    inert = services.objects_apply(cluster.pk, [build_object("ConfigMap", "x")])

    def read_message(committed):
        query = {"since": committed.first_seq, "until": committed.last_seq}
        return read_text(admin_client.get("/c/demo/edits/forecast/message/", query).text, "(.*)")

    assert read_message(saved) == "default/small would go to node-0. Compare"
    assert read_message(inert) == ""


def test_a_change_outlasts_more_inert_edits_than_the_menu_lists(admin_client):
    cluster = a_cluster(2, 0, 0, "demo")
    services.objects_apply(cluster.pk, [a_pod("huge", cpu="99")])
    shown = read_shown(fetch_late_frame(admin_client, "demo"))
    add_config_maps(cluster, 21)
    assert read_shown(fetch_late_frame(admin_client, "demo")) == shown


def test_undo_returns_to_the_result_of_the_earlier_edits_and_simulates_nothing(admin_client, monkeypatch):
    cluster = a_cluster(2, 0, 0, "demo")
    first = services.objects_apply(cluster.pk, [build_workload("web", 2)])
    services.objects_apply(cluster.pk, [build_workload("web", 3)])
    with monkeypatch.context() as patches:
        patches.setattr("scheduler.services.writing.remaining_steps.needs_controllers", None)
        services.cluster_reset(cluster.pk, first.last_seq)
    assert read_headline(admin_client) == "Added default/web. 2 pods of default/web would go to 2 nodes."


def test_the_stage_explains_none_of_several_changed_workloads(admin_client):
    cluster = create_settled()
    services.objects_apply(cluster.pk, [build_workload("early", 1), build_workload("late", 3, kind="StatefulSet")])
    finish_run(cluster)
    frame = fetch_late_frame(admin_client, "demo")
    assert (frame["cycle"], frame["stage"]["last_cycle"][0]) == (None, 6)  # the last one placed a pod of `late`


@pytest.mark.slow
def test_a_drain_is_named_as_finished_once_its_nodes_are_empty(admin_client):
    cluster = create_settled(build_workload("web", 8))
    send_edit(admin_client, "drain", "zone:zone-0")
    status = fetch_late_frame(admin_client, "demo")
    assert read_sentence(status["status"]).startswith(
        "Started a drain of zone zone-0. 4 pods of default/web would move"
    )
    (row,) = index_foreseen(status).values()
    assert row.reason == "`node-0` is drained and `node-2` is drained."
    finish_run(cluster)
    assert read_headline(admin_client).startswith("Drained zone zone-0. 4 pods of default/web moved")
    send_edit(admin_client, "restart-pods", "workload:Deployment/default/web")
    finish_run(cluster)
    assert read_headline(admin_client) == "Restarted default/web. 8 pods of default/web were replaced."


@pytest.mark.sweep
@pytest.mark.parametrize("kind", ["StatefulSet", "Deployment"])
@pytest.mark.parametrize(
    ("replicas", "effect"),
    [
        (5, "3 pods of {0} {1} replaced, and 2 pods {1} added."),
        (2, "2 pods of {0} {1} replaced, and 1 pod {2} removed."),
    ],
)
def test_a_headline_has_the_pods_that_come_or_go_with_a_rollout(admin_client, kind, replicas, effect):
    cluster = create_settled(build_workload("web", 3, kind=kind))
    services.objects_apply(cluster.pk, [build_workload("web", replicas, "250m", kind=kind)])
    title = f"Changed default/web: cpu 500m → 250m, replicas 3 → {replicas}."
    for verbs in (("would be", "would be"), ("were", "was")):
        sentence, note = read_status(fetch_late_frame(admin_client, "demo"))
        told = effect.format("default/web", *verbs)
        if kind == "Deployment":
            assert sentence == f"{title} {told}"
        else:  # it waits for each old pod to stop, which comes first
            assert (" replicas ready for " in sentence, note.startswith(told)) == (True, True)
        finish_run(cluster)


def test_an_ok_edit_that_leaves_a_workload_without_a_ready_pod_has_a_marker_and_says_so_once(admin_client):
    cluster = create_settled(build_workload("web", 1))
    services.objects_delete(cluster.pk, [("Node", "", cluster.pods.get().node_name)])
    assert 'data-tone="warn" data-answer>ok, with a warning<' in fetch_status(admin_client, "demo")
    finish_run(cluster)
    frame = fetch_late_frame(admin_client, "demo")
    sentence, note = read_status(frame)
    assert (sentence.partition(". ")[2], note) == (read_played_heading(cluster), "")
    assert read_causes(frame) == {"web": "No ready pod for a while."}
    assert 'data-tone="warn"' in frame["edits"]


def test_a_pod_that_is_only_requeued_is_named(admin_client):
    cluster = create_settled(a_node("small", cpu="1"), a_pod("big", cpu="3", nodeSelector={"disk": "ssd"}))
    patch(cluster, ("Node", "", "small"), {"metadata": {"labels": {"disk": "ssd"}}})
    assert read_headline(admin_client) == "Labelled small disk=ssd. default/big would be requeued, but stay Pending."
    finish_run(cluster)
    assert read_headline(admin_client) == "Labelled small disk=ssd. default/big was requeued, but stayed Pending."


@pytest.mark.slow
def test_values_that_do_not_fit_the_headline_are_in_a_table(admin_client):
    cluster = create_settled(a_united_deployment())
    subsets = [{"name": "a"}, {"name": "b"}]
    for topology, title, fields in [
        ({"scheduleStrategy": {"type": "Adaptive"}}, "Changed default/ud: strategy Fixed → Adaptive.", []),
        ({"scheduleStrategy": {"type": "Fixed"}}, "Changed default/ud: strategy Adaptive → Fixed.", []),
        ({"scheduleStrategy": {"type": "Adaptive"}}, "Changed default/ud: strategy Fixed → Adaptive.", []),
        ({"scheduleStrategy": None}, "Changed default/ud: strategy Adaptive → Fixed.", []),
        (
            {"subsets": [*subsets, {"name": "canary", "replicas": 1}]},
            "Added subset canary to default/ud.",
            [["subset canary", "none", '{"name": "canary", "replicas": 1}']],
        ),
        (
            {"subsets": subsets},
            "Removed subset canary from default/ud.",
            [["subset canary", '{"name": "canary", "replicas": 1}', "none"]],
        ),
        (
            {"subsets": [{"name": "a", "replicas": 1}, subsets[1]]},
            "Changed default/ud: subset a replicas none → 1.",
            [],
        ),
        (
            {"subsets": [{"name": "a", "replicas": 1}, {"name": "c"}]},
            "Replaced subset b with c in default/ud.",
            [["subset b", '{"name": "b"}', "none"], ["subset c", "none", '{"name": "c"}']],
        ),
    ]:
        patch(cluster, UNITED, {"spec": {"topology": topology}})
        status = fetch_status(admin_client, "demo")
        assert read_sentence(status).startswith(title)
        assert read_fields(status) == [["default/ud", *field] for field in fields]
        finish_run(cluster)


def test_the_table_of_fields_has_no_sensitive_value_and_no_markup(admin_client):
    cluster = create_settled(build_workload("web", 1))
    container = {
        "name": "main",
        "image": "<i>**`a`**</i>",
        "args": ["hunter2"],
        "env": [{"name": "KEY", "value": "hunter2"}],
    }
    patch(cluster, WEB, {"spec": {"template": {"spec": {"containers": [container]}}}})
    status = fetch_status(admin_client, "demo")
    assert "hunter2" not in status
    assert ["default/web", "image", "example.org/main:1", "<i>a</i>"] in read_fields(status)
    assert ["default/web", "args", "none", '["<masked>"]'] in read_fields(status)
    assert read_detail(status, "Edit 1").startswith("Changed default/web: image, cpu and 3 more.")


def test_a_workload_whose_pods_are_only_unready_is_not_short_of_pods(admin_client, tmp_path):
    agent = merge_patch(build_workload("agent", 1, kind="DaemonSet"), {"metadata": {"uid": "agent"}})
    owner = {"apiVersion": "apps/v1", "kind": "DaemonSet", "name": "agent", "uid": "agent", "controller": True}
    crash = {"name": "main", "ready": False, "restartCount": 9, "state": {"waiting": {"reason": "CrashLoopBackOff"}}}
    status = {"phase": "Running", "conditions": [{"type": "Ready", "status": "False"}], "containerStatuses": [crash]}
    pod = merge_patch(a_pod("agent-1", nodeName="a"), {"metadata": {"ownerReferences": [owner]}, "status": status})
    import_objects(tmp_path, [a_node("a"), agent, pod])
    assert read_headline(admin_client, "test").startswith("default/agent has pods that are not Ready")


def test_a_run_that_stops_before_the_controllers_start_is_not_finished(admin_client):
    cluster = a_cluster(2, 0, 0, "demo")
    services.objects_apply(cluster.pk, [build_workload("web", 2)])
    services.run_start(cluster.pk, 0, "idle")
    run = Run(cluster.pk, "test")
    while run.advance():
        pass
    status = fetch_status(admin_client, "demo")
    assert read_sentence(status) == "Simulation idle: no Pending pods. There are more steps to run."
    assert read_note(status).startswith("Next")


def test_pods_that_waited_before_an_edit_are_no_part_of_its_result(admin_client):
    cluster = a_cluster(4, 0, 0, "demo", more=[build_workload("web", 3)])
    while not cluster.pods.exclude(node_name="").exists():
        take_steps(cluster, 1)
    services.objects_apply(cluster.pk, [build_workload("web", 5)])
    finish_run(cluster)
    assert read_headline(admin_client).endswith(". 2 more pods of default/web went to 2 nodes.")


@pytest.mark.slow
def test_a_changed_weight_is_not_credited_with_what_happens_without_it(admin_client):
    cluster = DEMOS["tour"]()
    plugins = {"score": {"enabled": [{"name": "NodeResourcesFit", "weight": 2}]}}
    run_edit(cluster, services.profile_change(cluster.pk, DEFAULT_DOCUMENT | {"profiles": [{"plugins": plugins}]}))
    assert read_headline(admin_client, "tour").endswith("2. shop/checkout and 1 pod of shop/web went to other nodes.")


@pytest.mark.slow
def test_after_a_switch_the_run_ends_on_the_result_of_the_selected_edit(admin_client):
    cluster = create_settled(build_workload("web", 1))
    for manifest in (a_pod("huge", cpu="99"), build_workload("web", 3)):
        services.objects_apply(cluster.pk, [manifest])
        finish_run(cluster)
    for is_on, note in ((False, ""), (True, "1 pod is Pending.")):
        services.edit_switch(cluster.pk, 1, on=is_on)
        finish_run(cluster)
        status = read_status(fetch_late_frame(admin_client, "demo"))
        assert status == ("Scaled default/web from 1 to 3. 2 pods of default/web went to 2 nodes.", note)
