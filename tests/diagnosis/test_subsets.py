"""Answers about a UnitedDeployment name the subset, change the object itself, and compare it with what runs."""

import json
import shlex
from copy import deepcopy

import pytest

from dashboard.workloads.presenters.replicas import build_bar
from scheduler.analysis.causes.reported import list_stalled_rollouts
from scheduler.analysis.placement.subsets import list_subset_notes
from scheduler.analysis.playing.dry_run import SettlingRun
from scheduler.analysis.workloads.health import Health
from scheduler.analysis.workloads.subsets import find_composite
from scheduler.analysis.workloads.summaries import summarize_workload
from scheduler.diagnosis.clusters import diagnose_cluster
from scheduler.diagnosis.problems import ProblemFinder
from scheduler.engine.commands import AddObject, DeleteObject, UpdateObject
from scheduler.engine.objects import get_kind
from scheduler.engine.objects.uniteddeployment import decode
from scheduler.engine.simulation.batch import load_simulation
from scheduler.engine.simulation.driver import Budget
from scheduler.engine.uniteddeployment.defaulting import copy_with_defaults
from scheduler.engine.uniteddeployment.ignored_fields import list_ignored_fields
from scheduler.fixes.risk_levels import Level
from scheduler.fixes.search import Search
from scheduler.what_if.comparisons.comparison import compare_states
from scheduler.what_if.verdicts.assessment import describe_shortfall
from tests.diagnosis.subset_cases import (
    ADAPTIVE,
    BY_NAME,
    CONTAINER,
    FULL,
    KEY,
    NODES,
    OPENYURT,
    RESERVED,
    RESERVING,
    SUBSET_CASES,
    build_node,
    build_spread,
    build_united,
    build_with_claims,
    change_dump,
    get_workload_spec,
    select_site,
    settle,
)
from tests.fixes.dumps import dump
from tests.fixes.fix_cases import W_APART, in_tier, workload
from tests.scheduler.commands import run, written

KINDS = ["deployment", "statefulSet", "cloneSet", "advancedStatefulSet"]


LARGE = {"patch": {"spec": {"containers": [{"name": CONTAINER, "resources": {"requests": {"cpu": "3"}}}]}}}
SLOW = {"scheduleStrategy": {"type": "Adaptive", "adaptive": {"unschedulableDuration": 3600}}}
FULL_FOR_LONG = build_united(a={"maxReplicas": 2}, cpu="2500m", topology=SLOW)


def diagnose(state):
    return diagnose_cluster(ProblemFinder(state, steps=500)).findings


def try_fix(state, kind, finding=0):
    search = Search(state, diagnose(state)[finding].searchable.first_pod)
    return search.try_candidate([fixes[0].kind for fixes in search.candidates].index(kind))


def read_operation(tried):
    *command, operations = shlex.split(tried.commands[0])
    assert " ".join(command) == "kubectl patch uniteddeployment.apps.kruise.io/ud -n default --type=json -p"
    return json.loads(operations)[-1]


@pytest.mark.sweep
@pytest.mark.parametrize("kind", KINDS)
def test_a_request_from_a_subsets_patch_is_changed_there(kind):
    tried = try_fix(settle(build_united(kind=kind, b=LARGE)), "request")
    assert tried.result.fits
    assert "subset `b`" in tried.fix.title
    assert not any("Outage" in risk.text for risk in tried.risks)
    assert read_operation(tried)["path"] == "/spec/topology/subsets/1/patch/spec/containers/0/resources/requests/cpu"


def test_an_applied_selector_is_overridden_by_the_patch_because_it_is_immutable():
    state = settle(build_united(b={"nodeSelectorTerm": select_site("stie-b")}))
    (tried,) = Search(state, diagnose(state)[0].pods[0]).find_best()
    assert tried.result.nodes.count("b1") == 2
    assert read_operation(tried)["path"] == "/spec/topology/subsets/1/patch"
    assert tried.fix.title.endswith(" in the patch of subset `b`")


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("a", "b", "title"),
    [
        ({}, {}, "Set replicas of subset `b` to **1**"),
        ({"replicas": 2}, {}, "Set replicas of subset `b` to **1** and unset replicas of subset `a`"),
        ({"maxReplicas": 2}, {}, "Set maxReplicas of subset `a` to **3**"),
        ({}, {"minReplicas": 2}, "Set minReplicas of subset `b` to **1**"),
    ],
)
def test_replicas_move_to_a_subset_with_room(a, b, title):
    tried = try_fix(settle(build_united(a=a, b=b | LARGE)), "subset-replicas")
    assert (tried.fix.title, tried.result.outcome, tried.result.restarted) == (title, "fits", ())


def test_the_adaptive_strategy_is_a_fix():
    assert try_fix(settle(build_united(b=LARGE)), "adaptive").result.fits


def test_each_short_subset_has_its_own_cause_and_fix():
    state = settle(build_united(6, cpu="3"))
    assert [finding.cause.text[:13] for finding in diagnose(state)] == ["In subset `b`", "In subset `a`"]
    tried = try_fix(state, "add-node")
    assert (tried.fix.short_title, tried.result.outcome) == ("Add **2** nodes like `b1`", "fits")


def test_replicas_that_wait_their_turn_count_for_their_own_subset():
    findings = diagnose(
        settle(build_united(kind="statefulSet", a={"replicas": 1, "nodeSelectorTerm": select_site("none")}, cpu="5"))
    )
    assert {item.cause.variant: item.impact for item in findings} == {"a": "1 Pending", "b": "2 missing, 1 Pending"}


@pytest.mark.sweep
@pytest.mark.parametrize("is_dump", [False, True])
@pytest.mark.parametrize("kind", KINDS[:3])
def test_a_withdrawn_pod_keeps_its_cause_and_fix(kind, is_dump):
    state = settle(build_united(kind=kind, a={"maxReplicas": 2}, cpu="2500m", topology=ADAPTIVE))
    state = load_simulation(dump(state), None) if is_dump else state
    (finding,) = diagnose(state)
    assert finding.cause.text.startswith("In subset `b`, it needs 2.5 cpu.")
    assert "another revision" not in str(finding.list_evidence())
    assert (finding.impact, finding.pods) == ("1 missing", ())
    assert try_fix(state, "add-node").result.nodes == ("a1", "a2", "b1", "b1-copy")


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("manifest", "command", "code", "text"),
    [
        (FULL, "what_if scale-up --like b1", 0, "Add 1 node like b1"),
        (FULL_FOR_LONG, "what_if scale-up --like b1", 0, "Add 1 node like b1"),
        (FULL_FOR_LONG, "diagnose --fixes --verbose", 0, "4 of 4 replicas would be scheduled"),
        (FULL, "simulate --fail-on pending", 3, "In subset b, it needs 2.5 cpu"),
        (FULL, "explain ud/ud", 0, "In subset b, it needs 2.5 cpu"),
        (RESERVED, "simulate --fail-on pending", 0, "2 Pending pods are reserved in subset a"),
        (build_united(b={"nodeSelectorTerm": BY_NAME}), "plan", 0, "matchFields has no effect in subset b"),
        (OPENYURT, "simulate --fail-on pending", 3, "default/ud: unknown"),
    ],
)
def test_commands_answer_by_subset(capsys, tmp_path, manifest, command, code, text):
    ran = run(capsys, *command.split(), *written(tmp_path, [*NODES, manifest]))
    assert text in ran.out
    assert ran.status == code


@pytest.mark.slow
@pytest.mark.parametrize(
    ("manifest", "verdict", "text"), [(FULL, "fails", "Add one node like b1"), (RESERVED, "ok", "are reserved")]
)
def test_a_release_fails_for_withdrawn_pods_but_not_for_reserved_ones(capsys, tmp_path, manifest, verdict, text):
    (release := tmp_path / "release.json").write_text(json.dumps(manifest))
    ran = run(capsys, "what_if", "apply", *written(tmp_path, NODES), "--manifest", str(release))
    assert ran.out.startswith(verdict)
    assert text in ran.out


def test_reserved_pods_without_substitutes_are_a_problem_and_their_run_ends():
    state = settle(build_united(cpu="5", topology=RESERVING))
    assert {finding.status for finding in diagnose(state)} == {"down"}
    assert state.now_us - state.start_us < 100e6


def test_the_list_of_workloads_counts_reserved_pods_apart():
    summary = find_composite(settle(RESERVED), KEY).summary
    assert summary.health is Health.WHOLE
    assert [(number, words) for _, number, words in build_bar(summary).counts] == [(6, "ready"), (2, "reserved")]


def test_a_running_one_gets_fixes_for_its_placement(capsys, tmp_path):
    manifests = [{"apiVersion": get_kind(item["kind"]).api_version} | item for item in dump(settle(build_united()))]
    ran = run(capsys, "explain", "ud/ud", "--fixes", *written(tmp_path, manifests))
    assert "By subset: 2 of 2 in a and 2 of 2 in b." in ran.out


@pytest.mark.sweep
@pytest.mark.parametrize("code", SUBSET_CASES)
def test_a_dump_shows_how_it_differs_from_what_was_asked(code):
    build, text = SUBSET_CASES[code]
    diagnosis = diagnose_cluster(ProblemFinder(load_simulation(build(), None), steps=3_000))
    (finding,) = diagnosis.findings
    assert (finding.cause.code, finding.status.is_problem) == (code, code == "reconcile-error")
    assert diagnosis.summarize().startswith("Apart from the notes, every pod has") == (code == "reserved")
    assert text in finding.cause.text


def test_a_workload_spread_within_its_limits_is_no_finding():
    assert diagnose(load_simulation(build_spread(2, ["a", "a"]), None)) == []


@pytest.mark.parametrize(
    ("fields", "text"),
    [
        ({"a": {"replicas": 1}, "topology": ADAPTIVE}, "ignores the replicas of subset `a`"),
        ({"b": {"patch": {"spec": {"template": {}, "$setElementOrder/containers": []}}}}, "sets `spec.template`, "),
        ({"topology": {"scheduleStrategy": {"adaptive": {"unschedulableDuration": 5}}}}, "with the Fixed strategy"),
    ],
)
def test_fields_without_effect_are_named(fields, text):
    (field,) = list_ignored_fields(decode(build_united(**fields)))
    assert text in field.text


def test_what_a_server_adds_or_respells_is_no_difference():
    def store(deployment):
        containers = deployment["spec"]["template"]["spec"]["containers"]
        containers[0] |= {"imagePullPolicy": "IfNotPresent", "resources": {"requests": {"cpu": "0.1"}}}
        containers.insert(0, {"name": "proxy", "image": "proxy"})

    assert diagnose(load_simulation(change_dump("Deployment", store), None)) == []


@pytest.mark.sweep
@pytest.mark.parametrize("kind", KINDS)
def test_no_step_of_a_rollout_is_a_difference(kind):
    rollout = SettlingRun(settle(build_united(kind=kind)), max_steps=500)
    changed = rollout.after.get_manifest(KEY) | {"spec": build_united(kind=kind, image="app:2")["spec"]}
    rollout.apply([UpdateObject(KEY[0], copy_with_defaults(changed))])
    notes = []
    rollout.run_until(
        lambda: notes.extend(list_subset_notes(rollout.after, find_composite(rollout.after, KEY))), Budget(steps=500)
    )
    assert (len(rollout.created), notes) == (4, [])


@pytest.mark.parametrize("topology", [{}, RESERVING])
def test_a_cause_in_the_shared_template_is_one_finding(topology):
    state = settle(build_united(a={"maxReplicas": 2}, cpu="5", topology=topology))
    (finding,) = diagnose(state)
    assert "in subsets `a` and `b`" in finding.title
    assert "The same requirement blocks subset" in finding.cause.text
    assert f"has {len(state.pods)} pods Pending" in finding.chain[0].text


@pytest.mark.parametrize(("site", "allowed", "is_shared"), [("site-bb", "site-b", False), ("north", "site-a", True)])
def test_a_wider_selector_takes_the_nearest_value_and_states_an_overlap(site, allowed, is_shared):
    tried = try_fix(settle(build_united(b={"nodeSelectorTerm": select_site(site)})), "affinity-value")
    assert f"`site={allowed}`" in tried.fix.title
    assert any("shares nodes with subset `a`" in risk.text for risk in tried.risks) == is_shared


def test_moving_replicas_away_from_their_volumes_is_destructive():
    state = settle(*build_with_claims())
    state.handle(UpdateObject("Node", NODES[2] | {"spec": {"unschedulable": True}}))
    last = max(find_composite(state, KEY).subsets[1].pods, key=lambda pod: pod.name)
    settling = SettlingRun(state, max_steps=500)
    settling.apply([DeleteObject("Pod", name=last.name, namespace="default")])
    settling.settle()
    search = Search(settling.after, last.key)
    tried = search.try_candidate([fixes[0].kind for fixes in search.candidates].index("subset-replicas"))
    assert tried.risks[0].level is Level.DESTRUCTIVE
    assert f"Abandons the data in `data-{last.name}`." in tried.risks[0].text


def test_replicas_on_one_node_get_a_note():
    state = settle(build_united(2, b={"replicas": 0}), nodes=NODES[:1])
    state.handle(AddObject("Node", NODES[1]))
    assert any("2 pods are on `a1`" in finding.cause.text for finding in diagnose(state))


def test_a_subsets_missed_deadline_is_reported():
    state = settle(build_united())
    manifest = state.get_manifest(find_composite(state, KEY).subsets[1].key)
    condition = {"type": "Progressing", "status": "False", "reason": "ProgressDeadlineExceeded", "message": "late"}
    state.handle(UpdateObject("Deployment", manifest | {"status": {"conditions": [condition]}}))
    assert [report.message for report in list_stalled_rollouts(find_composite(state, KEY).summary)] == ["late"]


@pytest.mark.parametrize("kind", KINDS[:3])
def test_a_bad_revision_is_rolled_back_through_the_manifest(kind):
    rollout = SettlingRun(settle(build_united(2, kind, b={"replicas": 0})), max_steps=500)
    spec = build_united(2, kind, b={"replicas": 0}, cpu="5")["spec"]
    rollout.apply([UpdateObject(KEY[0], copy_with_defaults(rollout.after.get_manifest(KEY) | {"spec": spec}))])
    rollout.settle()
    manifests = deepcopy(dump(rollout.after))
    for deployment in (item for item in manifests if item["kind"] == "Deployment"):
        deployment["metadata"]["annotations"]["deployment.kubernetes.io/revision"] = "2"
    (pod,) = (item for item in manifests if item["kind"] == "Pod" and not item["spec"].get("nodeName"))
    pod["spec"] |= {"nodeName": "a1", "containers": [{"name": CONTAINER, "image": "app:"}]}
    container = {"name": CONTAINER, "state": {"waiting": {"reason": "InvalidImageName"}}}
    unready = {"type": "Ready", "status": "False"}
    pod["status"] = {"phase": "Pending", "conditions": [unready], "containerStatuses": [container]}
    rollback = diagnose(load_simulation(manifests, None))[0].cause.remedies[-1]
    assert "apply the earlier manifest of UnitedDeployment" in rollback.title
    assert not rollback.commands
    without_owner = load_simulation([item for item in manifests if item["kind"] != KEY[0]], None)
    assert "rollout undo" not in str([finding.cause for finding in diagnose(without_owner)])


@pytest.mark.parametrize("subset", [{}, {"replicas": 0}])
def test_a_needed_one_that_is_scaled_to_zero_is_a_cause(subset):
    finder = ProblemFinder(settle(build_united(0, a=subset, b=subset)), steps=500)
    cause = finder.evidence.trace_component(["ud"])
    assert (cause.code, cause.subject) == ("scaled-to-zero", KEY)
    assert bool(cause.remedies[0].commands) == (not subset)


def test_a_paused_template_is_resumed_there():
    manifest = build_united()
    get_workload_spec(manifest)["paused"] = True
    (command,) = diagnose(settle(manifest))[0].cause.remedies[0].commands
    assert command.startswith("kubectl patch uniteddeployment.apps.kruise.io/ud")
    assert '"paused":false' in command


def test_a_comparison_lists_its_new_size_and_template():
    result = compare_states(settle(build_united(1)), settle(build_united(2, image="app:2")))
    assert "default/ud is scaled from 1 to 2 and default/ud is given a new pod template" in result.summary


@pytest.mark.parametrize("is_selected", [False, True])
def test_a_label_that_its_selector_needs_is_kept(is_selected):
    manifest = build_united(1, b={"replicas": 0})
    template = in_tier(manifest["spec"]["template"]["deploymentTemplate"])
    if is_selected:
        manifest["spec"]["selector"]["matchLabels"]["tier"] = template["metadata"]["labels"]["tier"] = "web"
    state = settle(manifest, in_tier(workload(name="w", affinity=W_APART)), nodes=NODES[:1])
    search = Search(state, find_composite(state, KEY).summary.pending[0].key)
    assert ("own-label" in [fixes[0].kind for fixes in search.candidates]) != is_selected


def test_the_cause_of_one_subset_is_not_stated_for_all_pods():
    state, key = settle(build_united(), nodes=[build_node("c1")]), ("UnitedDeployment", "default", "ud")
    assert describe_shortfall(state, key, summarize_workload(state, key)).startswith(
        "4 pods Pending in 2 subsets. In one"
    )
