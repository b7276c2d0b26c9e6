"""How strict each tool is, and what lifts its refusals. The outcomes are those of Helm 4.2 and kubectl 1.34."""

import json

import pytest
from msgspec.structs import replace

from scheduler.engine.errors import Invalid
from scheduler.engine.objects.field_sets import list_fields
from scheduler.engine.settings import Coverage, set_version
from scheduler.manifests.live.dry_run.client import Reply
from scheduler.reports.controls import word_for_page
from scheduler.what_if.analysis import Analysis
from scheduler.what_if.question import Question
from tests.what_if.admission_objects import DEFINITION, MONITOR
from tests.what_if.asking import ask, load, read
from tests.what_if.installed_objects import NODES, REPLICAS, install, manage, store
from tests.what_if.manifests import deployment, running


def build_scaled(manager, operation):
    web = deployment("web", 2)
    live = install(web) if manager == "helm" else store(web)
    return [
        *NODES,
        *running(manage(live, (manager, operation, list_fields(web)), ("scaler", "Update", REPLICAS)), "big", "big"),
    ]


def decide(state, manifests, **fields):
    return Analysis(state, Question("apply", read(manifests), seeds=1, **fields), suggests_fixes=False).answer().verdict


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("manager", "operation", "options", "verdict", "named"),
    [
        ("helm", "Apply", {}, "fails", "Force conflicts"),
        ("helm", "Apply", {"force_conflicts": True}, "ok", ""),
        ("helm", "Update", {"force_conflicts": True}, "fails", "client-side"),
        ("kubectl", "Apply", {"force_conflicts": True}, "ok", ""),
        ("kubectl", "Apply", {"tool": "helm3"}, "fails", "Take ownership"),
        ("kubectl", "Apply", {"tool": "helm3", "take_ownership": True}, "ok", ""),
        ("kubectl", "Apply", {"tool": "helm4", "take_ownership": True}, "fails", "Force conflicts"),
        ("kubectl", "Apply", {"take_ownership": True}, "unknown", "Applied with"),
        ("kubectl", "Apply", {"take_ownership": True, "force_conflicts": True}, "ok", ""),
    ],
)
def test_refusal_names_the_option_that_lifts_it(manager, operation, options, verdict, named):
    result = word_for_page(ask(build_scaled(manager, operation), "apply", [deployment("web", 3)], **options))
    assert (result.verdict, named in str([result.blockers, result.unknowns])) == (verdict, True)


@pytest.mark.parametrize(("tool", "option"), [("helm3", "force_conflicts"), ("kubectl", "take_ownership")])
def test_option_that_the_tool_lacks_is_invalid(tool, option):
    with pytest.raises(Invalid, match="applies only to"):
        Question("apply", read([deployment("web", 1)]), tool=tool, **{option: True}).validate()


@pytest.mark.parametrize(
    ("manager", "operation", "tool", "version", "verdict"),
    [
        ("helm", "Apply", "", "1.34", "fails"),
        ("helm", "Update", "", "1.34", "ok"),
        ("helm", "Update", "kubectl", "1.34", "fails"),
        ("other", "Update", "", "1.34", "unknown"),
        ("helm", "Apply", "", "1.36", "unknown"),
    ],
)
def test_unknown_field_of_a_new_object_is_judged_by_the_releases_tool(manager, operation, tool, version, verdict):
    state = load(build_scaled(manager, operation))
    state.settings = set_version(state.settings, version, "")
    assert decide(state, [deployment("web", 2), deployment("new", 1, zzz=1)], tool=tool) == verdict


def test_a_question_of_an_earlier_release_keeps_its_unknown_fields():
    release = read([deployment("web", 1), deployment("new", 1, zzz=1)])
    for stored in (release, replace(release, field_faults=[])):
        assert stored.list_unknown_fields("Deployment default/web") == []
        assert stored.list_unknown_fields("Deployment default/new") == ['unknown field "spec.template.spec.zzz"']


@pytest.mark.parametrize(
    ("served", "tool", "verdict"),
    [("v1", "", "fails"), ("argoproj.io/v1alpha1", "", "unknown"), ("argoproj.io/v1alpha1", "kubectl", "fails")],
)
def test_kubectl_cannot_apply_a_crd_with_its_first_object(served, tool, verdict):
    state = load(NODES)
    state.settings = state.settings.replace_coverage(Coverage(api_versions=(served, "apiextensions.k8s.io/v1")))
    assert decide(state, [DEFINITION, MONITOR], tool=tool) == verdict


def test_refusal_keeps_its_reason_and_not_the_echoed_object():
    echo = json.dumps(json.dumps({"a": '": ' * 1000}))
    assert Reply(422, {"message": f' "" is invalid: patch: Invalid value: {echo}: why'}).message == "why"
    assert Reply(422, {"message": f"spec: Invalid value: {echo}: why"}).message.endswith(": why")


@pytest.mark.parametrize("echo", ['hun"ter2', r"hun\"ter2", "aHVuInRlcjI=", "b2xk", "old"])
def test_refusal_of_a_secret_loses_its_values(echo):
    secrets = {"stringData": {"a": 'hun"ter2', "b": ""}}, {"data": {"a": "b2xk"}}
    assert Reply(403, {"message": f"it holds {echo}"}).hide_values(*secrets).message == "it holds ***"
