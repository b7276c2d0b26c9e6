"""A settled edit stops pods at once and stores its verdict, which Compare repeats."""

import pytest
from scheduler.compat.settled_edits import request_run, settle_edit

from scheduler import services, store
from scheduler.engine.objects.kinds import identify_manifest
from scheduler.engine.settings import Settings
from scheduler.models.edit import Edit
from tests.agreement.known_changes import KNOWN
from tests.dashboard.board.edits.editing import import_objects, read_log
from tests.scheduler.builders import START_US, a_deployment, a_node
from tests.scheduler.commands import run
from tests.scheduler.playing import patch

pytestmark = [pytest.mark.django_db, pytest.mark.sqlite_only]


@pytest.mark.slow
@pytest.mark.parametrize("name", ["a claim in use", "Recreate", "a namespace", "a refused scale-up"])
def test_a_known_change_gets_the_right_verdict(name, tmp_path, admin_client):
    case, verdict, words = KNOWN[name]
    cluster = import_objects(tmp_path, case.objects)
    settle_edit(cluster.pk, request_run(cluster.pk))
    if case.action == "delete":
        committed = services.objects_delete(cluster.pk, [identify_manifest(case.manifest)])
    else:
        committed = services.objects_apply(cluster.pk, [case.manifest])
    settle_edit(cluster.pk, committed.last_seq)
    outcome = read_log(cluster).outcome
    query = {"base_event": committed.events[0].seq - 1, "event": cluster.seq}
    compare = admin_client.get("/c/test/what-if/compare/", query).context["result"]
    assert outcome.verdict == compare.verdict == verdict
    assert words in outcome.text
    assert words in " ".join([compare.summary, *compare.unknowns])


NOT_READY = {"status": {"conditions": [{"type": "Ready", "status": "False"}]}}
NO_EXECUTE = {"spec": {"taints": [{"key": "repair", "effect": "NoExecute"}]}}


@pytest.mark.database
@pytest.mark.parametrize(("fields", "seconds"), [(NO_EXECUTE, 1), (NOT_READY, 301)])
def test_the_run_of_an_edit_stops_pods_at_once_and_keeps_the_setting(capsys, fields, seconds):
    cluster = services.cluster_create(
        "c", [a_node("n1"), a_deployment()], start_us=START_US, settings=Settings(controllers=True)
    )
    run(capsys, "run", "c", "--until", "settled")
    services.objects_apply(cluster.pk, [a_node("n2")])
    began_us = store.state_at(cluster.pk).now_us
    settle_edit(cluster.pk, patch(cluster, ("Node", "", "n1"), fields).last_seq)
    state = store.state_at(cluster.pk)
    assert [pod.node_name for pod in state.pods.values()] == ["n2"]
    assert ((state.now_us - began_us) // 1_000_000, state.has_grace_periods) == (seconds, True)
    assert Edit.objects.latest("last_seq").outcome["heading"] == "1 pod is rescheduled."
