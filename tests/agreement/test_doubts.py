"""A verdict is `unknown` if the input cannot back it, and then the answer says how to get one."""

import json

import pytest

from scheduler import services
from scheduler.analysis.caveats.caveat_codes import CAVEAT_GROUPS
from scheduler.analysis.caveats.records import Caveat, Level, format_parts
from scheduler.analysis.caveats.ways_on import _BY_CODE, _SERVER_CODES, find_way_on
from scheduler.engine.objects import merge_patch
from scheduler.models import Cluster
from scheduler.reports.controls import word_for_page
from tests.dashboard.board.edits.forecasting import forecast_last
from tests.scheduler.commands import run, written
from tests.what_if.asking import ask
from tests.what_if.manifests import budget, deployment, node, pod, priority_class, running, workload

SERVED = {"metadata": {"uid": "a15468b0-5872-4b9a-82df-bd56b452386d", "creationTimestamp": "2020-01-01T00:00:00Z"}}
WEB = running(deployment("web", 1), "a")
PARTIAL = [merge_patch(node("a"), SERVED), merge_patch(node("b"), SERVED), *WEB]
HOME = merge_patch({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop"}}, SERVED)
ACCOUNT = merge_patch(HOME, {"kind": "ServiceAccount", "metadata": {"name": "default", "namespace": "shop"}})
CLASS = merge_patch(priority_class("high", 1), SERVED)
SYSTEM_CLASS = merge_patch(priority_class("system-node-critical", 2000001000), {"metadata": {"uid": "class-1"}})
SYSTEM_POD = merge_patch(pod("dns", "b", serviceAccountName="dns"), {"metadata": {"namespace": "kube-system"}})
SCRUBBED = [node("a"), node("b"), *WEB, SYSTEM_CLASS]


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("objects", "verdict"),
    [
        ([node("a"), node("b"), *WEB], "ok"),
        (PARTIAL, "unknown"),
        ([*PARTIAL, HOME], "unknown"),
        ([*PARTIAL, merge_patch(budget("web", maxUnavailable=1), SERVED)], "unknown"),
        ([*PARTIAL, budget("web", minAvailable=1)], "fails"),
        ([*PARTIAL, HOME, ACCOUNT], "unknown"),
        ([*PARTIAL, HOME, CLASS], "ok"),
        ([*PARTIAL, HOME, CLASS, SYSTEM_POD], "unknown"),
        ([*PARTIAL, HOME, CLASS, SYSTEM_POD, ACCOUNT], "ok"),
        (SCRUBBED, "unknown"),
        ([*SCRUBBED, ACCOUNT], "ok"),
    ],
)
def test_a_drain_needs_the_kinds_that_could_stop_it(objects, verdict):
    assert ask(objects, "drain", nodes=("a",)).verdict == verdict
    assert ask(objects, "drain", nodes=("a",), complete=True).verdict == verdict.replace("unknown", "ok")


@pytest.mark.parametrize(
    ("kind", "release", "fields", "named"),
    [
        ("drain", None, {"nodes": ("a",)}, "PodDisruptionBudget, ResourceQuota"),
        ("outage", None, {"nodes": ("a",)}, ": ResourceQuota"),
        ("apply", [deployment("api", 1)], {}, ": ResourceQuota"),
        ("apply", [deployment("web", 0)], {}, ""),
        ("drain", None, {"nodes": ("b",)}, ""),
    ],
)
def test_only_a_kind_that_could_decide_is_missed(kind, release, fields, named):
    result = ask(PARTIAL, kind, release, **fields)
    assert (result.verdict, named in result.summary) == ("unknown" if named else "ok", True)
    assert result.summary.endswith("pass --complete.") == bool(named)
    assert word_for_page(result).summary.endswith("tick “The files are complete”.") == bool(named)


@pytest.mark.sweep
@pytest.mark.django_db
@pytest.mark.parametrize(("options", "verdict"), [((), "unknown"), (("--complete",), "ok")])
def test_an_import_says_once_that_its_files_are_complete(options, verdict, tmp_path, capsys):
    run(capsys, "import_cluster", "shop", *written(tmp_path, PARTIAL), *options)
    (tmp_path / "export.json").write_text(run(capsys, "export_cluster", "shop").out)
    for source in (("--cluster", "shop"), ("-f", tmp_path / "export.json")):
        assert json.loads(run(capsys, "what_if", "drain", "a", *source, "-o", "json").out)["verdict"] == verdict
    services.nodes_drain(Cluster.objects.get().pk, ["a"])
    outcome = forecast_last(Cluster.objects.get()).outcome
    assert (outcome.verdict, "import the files again as complete" in outcome.text) == (verdict, not options)


@pytest.mark.parametrize(
    "need",
    [{"priorityClassName": "high"}, {"volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "c"}}]}],
)
def test_complete_files_lack_what_a_new_pod_needs(need):
    release = [deployment("api", 1, **need)]
    verdicts = [ask(PARTIAL, "apply", release, complete=complete).verdict for complete in (False, True)]
    assert verdicts == ["unknown", "fails"]


def test_any_number_of_doubtful_workloads_is_unknown():
    gated = [deployment(f"w{number}", 1, "10m", schedulingGates=[{"name": "a.io/gate"}]) for number in range(51)]
    result = ask([node("a")], "apply", gated)
    assert (result.verdict, result.summary.endswith("For a verdict, ask without the gate.")) == ("unknown", True)


def test_every_unknown_has_a_way_on():
    levels = {code: levels for group in CAVEAT_GROUPS.values() for code, (levels, _) in group.items()}
    codes = {code for code in levels if Level.UNKNOWN in levels[code]}
    assert codes >= {*_BY_CODE, *_SERVER_CODES.split()}
    assert all(format_parts(find_way_on([Caveat.unknown(code, "Why.")])).endswith(".") for code in codes)
    assert "--server-dry-run" in format_parts(find_way_on([Caveat.unknown("admission", "Why.")], is_release=True))


def test_a_fix_says_what_it_gains_and_what_the_files_lack():
    fix = ask([*PARTIAL, budget("web", minAvailable=1)], "drain", nodes=("a",), fixes=True).fixes[0]
    assert (fix.works, fix.verdict) == (True, "unknown")
    assert fix.result == "The drain would finish. The files lack kinds that could stop it."


@pytest.mark.parametrize(("replicas", "verdict"), [(1, "ok"), (2, "unknown")])
def test_only_a_new_pod_needs_the_kinds_that_admit_pods(replicas, verdict):
    *owners, waiting = running(workload("StatefulSet", "db", replicas, "3"), "")
    objects = [merge_patch(node("a", cpu=1), SERVED), *owners, merge_patch(waiting, {"spec": {"nodeName": None}})]
    assert ask(objects, "apply", [node("b", cpu=8)]).verdict == verdict
