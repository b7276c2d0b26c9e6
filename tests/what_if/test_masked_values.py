"""Answers on a masked state depend on no sensitive value, and are otherwise those of the real state."""

import json
import re

import pytest

from scheduler.engine.admission.value_reads import may_read_values
from scheduler.engine.autoscalers.cluster_autoscaler.flags import CUTOFF, Flags
from scheduler.engine.autoscalers.cluster_autoscaler.node_group_sizes import SizeReport, list_size_reports
from scheduler.engine.autoscalers.karpenter.provisioning import Options, list_masked_options, read_options
from scheduler.engine.commands import ChangeProfile, UpdateObject
from scheduler.engine.objects.field_sets import LAST_APPLIED
from scheduler.engine.objects.placeholders import mask_placeholders
from scheduler.engine.simulation.masking import Masker
from scheduler.fixes.execution import enable_controllers
from scheduler.manifests.files.sources import Source
from scheduler.manifests.releases.release import read_release
from scheduler.what_if.analysis import Analysis
from scheduler.what_if.doubts.value_dependence import reads_cluster_values
from scheduler.what_if.question import Question
from tests import sensitive
from tests.autoscaler_inputs import a_pool
from tests.scheduler.playing import play_to_end
from tests.services import ROOT
from tests.twins import (
    FIRST,
    PERMISSION,
    PROBE,
    RELEASES,
    SECOND,
    add_values,
    build_cluster,
    build_db,
    build_dead_webhook,
    build_web,
)
from tests.what_if.admission_objects import policy, with_container
from tests.what_if.asking import load, redact
from tests.what_if.custom_resources import owned, rollout, stored
from tests.what_if.manifests import deployment, node, pod, running, workload
from tests.what_if.node_groups import autoscaler, group
from tests.what_if.scaled_workloads import an_autoscaler

DRAIN = Question("drain", nodes=("a",), seeds=1)


def release(manifests, **options):
    text = json.dumps({"apiVersion": "v1", "kind": "List", "items": manifests})
    return Question("apply", read_release([Source("new", content=text.encode())], secret=b"key"), seeds=1, **options)


def settle(objects):
    state = load(objects)
    for command in enable_controllers(state):
        state.handle(command)
    play_to_end(state, 1_000)
    return state


def mask(state):
    return Masker().mask_state(state)


def answer(state, question):
    return Analysis(state, question, suggests_fixes=False).answer()


def check_undecided(build, question):
    """The real answers differ. The masked ones are equal and unknown, and name the permission."""
    first, second = load(build(FIRST)), load(build(SECOND))
    real = [answer(state, question) for state in (first, second)]
    assert (real[0].verdict, real[0].nodes_removed) != (real[1].verdict, real[1].nodes_removed)
    result = answer(mask(first), question)
    assert result == answer(mask(second), question)
    assert result.verdict == "unknown"
    assert any(PERMISSION in text for text in result.unknowns)
    assert reads_cluster_values(mask(first), question)


@pytest.mark.sweep
@pytest.mark.parametrize("name", RELEASES)
def test_a_release_reads_no_masked_value(name):
    check_undecided(build_cluster, release(RELEASES[name]))


@pytest.mark.sweep
@pytest.mark.parametrize(
    "expression",
    [
        "c.args[0].size() < 18",
        "'--token=madeup42' in c.args",
        "c['ar' + 'gs'].exists(word, word.endsWith('2'))",
        "c.env[0].?value.orValue('') > 'b'",
        "c.env[0] == {'name': 'PASSWORD', 'value': 'madeup42'}",
        "{'name': 'PASSWORD', 'value': 'madeup42'} in c.env",
        "c.env[0].exists(key, c.env[0][key] == 'madeup42')",
        "c.env.map(e, e.value).join().contains('42')",
    ],
)
def test_a_stored_policy_reads_no_masked_value(expression):
    rules = policy(f"object.spec.containers.all(c, {expression})", "pods")
    check_undecided(lambda secret: build_cluster(secret) + rules, DRAIN)


def test_a_webhook_s_condition_reads_no_masked_value():
    check_undecided(lambda secret: build_cluster(secret) + build_dead_webhook(), DRAIN)


def test_a_policy_does_not_read_the_last_applied_configuration():
    rules = policy(f"object.metadata.annotations['{LAST_APPLIED}'].contains('{FIRST}')")
    check_undecided(lambda secret: build_cluster(secret) + rules, release([build_web("new", image="app:2")]))


def test_digests_confirm_no_guess():
    check_undecided(lambda secret: redact(build_cluster(secret)), release([build_db(FIRST)]))


@pytest.mark.parametrize("replicas", [1, 2])
def test_a_custom_resource_confirms_no_guess(replicas):
    def build_rollout(secret, replicas):
        return add_values(rollout(4, {"blueGreen": {}}, replicas=replicas), secret)

    def build(secret):
        live = build_rollout(secret, 1)
        replica_set = owned(add_values(workload("ReplicaSet", "web", 1, 4), secret), live)
        return [node("a", cpu=4 * replicas), stored(live), *running(replica_set, "a")]

    check_undecided(build, release([build_rollout(FIRST, replicas)]))


def test_an_immutable_template_confirms_no_guess():
    def build_job(secret):
        return add_values(workload("Job", "once"), secret)

    check_undecided(lambda secret: [node("a"), *running(build_job(secret), "a")], release([build_job(FIRST)]))


def test_a_bare_pod_confirms_no_guess():
    def build_pod(secret):
        manifest = pod("single", "a")
        manifest["spec"]["containers"][0]["args"] = [secret]
        manifest["metadata"]["annotations"] = {LAST_APPLIED: json.dumps(manifest)}
        return manifest

    check_undecided(lambda secret: [node("a"), build_pod(secret)], release([build_pod(FIRST)]))


@pytest.mark.parametrize("image", ["app:1", "app:2"])
def test_a_possible_rollback_is_not_called_a_failure(image):
    def build(secret):
        _, *old = running(build_db(secret), "large")
        return [node("large", cpu=16), build_db("stuck", image=image), *old]

    check_undecided(build, release([build_db(FIRST)]))


@pytest.mark.parametrize(
    ("flag", "question"),
    [
        ("--max-nodes-total=2", release([deployment("web", 3, "3")], node_groups=("main:0:5",))),
        ("--scale-down-enabled=false", Question("scale-down", nodes=("spare",), node_groups=("main:0:5",), seeds=1)),
    ],
)
def test_the_simulated_flags_of_cluster_autoscaler_decide_for_everybody(flag, question):
    nodes = group("main")
    nodes.append(node("spare", labels=nodes[0]["metadata"]["labels"]))
    results = []
    for argument in (flag, "--v=4"):
        state = load([*nodes, *autoscaler(argument)])
        results.append(answer(mask(state), question))
        assert results[-1] == answer(state, question)
        assert not reads_cluster_values(mask(state), question)
    assert results[0].summary != results[1].summary


@pytest.mark.parametrize(
    "fields",
    [
        {"args": ["--token=SECRET", "--nodes=1:5:main", "--skip-SECRET=$(A)"]},
        {"command": ["run", "--token", "SECRET", "--nodes"], "args": ["1:5:main", "SECRET"]},
        {"command": ["sh", "-c", "KEY=SECRET run --nodes='1:5:main'; echo SECRET"]},
        {"args": ["--nodes=1:5:main", "--node-group-auto-discovery=SECRET", "--url=a--nodes=1:2:SECRET"]},
    ],
)
def test_its_other_arguments_stay_masked(fields):
    text = json.dumps(with_container(deployment("scaler", 1, image="cluster-autoscaler"), **fields))
    manifests = []
    for secret in (FIRST, SECOND):
        real = load([json.loads(text.replace("SECRET", secret))])
        for state in (real, mask(real)):
            assert list_size_reports(state)[2] == [SizeReport("main", "arguments", 1, 5)]
            assert Flags(state).list_variables("skip") == []
        manifests.append(mask(real).get_manifest(("Deployment", "default", "scaler")))
    assert manifests[0] == manifests[1]
    assert "main" not in str(mask_placeholders(manifests[0]))


@pytest.mark.parametrize(("maximum", "verdict", "is_withheld"), [(5, "ok", False), (1, "fails", True)])
def test_a_release_that_changes_a_simulated_flag_needs_no_guess(maximum, verdict, is_withheld):
    masked = mask(load([*group("main"), *autoscaler("--nodes=1:1:main", f"--token={FIRST}")]))
    scaler = autoscaler(f"--nodes=1:{maximum}:main", f"--token={SECOND}")[1]
    question = release([scaler, deployment("web", 3, "3")])
    assert (answer(masked, question).verdict, reads_cluster_values(masked, question)) == (verdict, is_withheld)


def test_masking_keeps_every_flag_that_the_source_reads():
    sources = (path.read_text() for path in (ROOT / "scheduler").rglob("*.py"))
    call = re.compile(r'(?:flags|Flags\(\w+\))\.(?:read_\w+|list_values)\(\s*((?:"[a-z-]+"(?:, )?)+)')
    calls = [arguments for text in sources if "Flags" in text for arguments in call.findall(text)]
    names = {*re.findall("[a-z-]+", " ".join(calls)), "cores-total", "memory-total", CUTOFF}
    flags = Flags(mask(load(autoscaler(*(f"--{name}=7" for name in names)))))
    assert len(names) > 30
    assert [name for name in names if flags.read_text(name) != "7"] == []


def test_only_the_simulated_options_of_karpenter_are_public():
    variables = {
        "PREFERENCE_POLICY": "Ignore",
        "FEATURE_GATES": f"{FIRST}=true,SpotToSpotConsolidation=true",
        "A": FIRST,
    }
    own = with_container(
        deployment("scaler", 1, image="karpenter:1"),
        env=[{"name": name, "value": value} for name, value in variables.items()],
        args=["--min-values-policy", "BestEffort", f"--token={FIRST}"],
    )
    masked = mask(load([node("a"), a_pool(), *running(own, "a")]))
    assert read_options(masked) == Options(True, True, spot_to_spot=True)
    assert not list_masked_options(masked)
    assert not reads_cluster_values(masked, DRAIN)
    assert FIRST not in str(masked.objects("Deployment"))


def test_a_container_that_gets_the_image_later_keeps_all_its_flags_masked():
    masked = mask(load(autoscaler("--nodes=1:5:main", image="app")))
    manifest = masked.get_manifest(("Deployment", "default", "scaler"))
    masked.handle(UpdateObject("Deployment", with_container(manifest, image="cluster-autoscaler")))
    assert Flags(masked).are_masked


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("rules", "question", "verdict"),
    [
        ([], DRAIN, "ok"),
        ([], release([an_autoscaler(9)]), "fails"),
        ([], release([build_web(FIRST, image="app:2")]), "ok"),
        ([], release([build_db(FIRST, image="app:2")]), "fails"),
        ([], release([deployment("web", 1)]), "ok"),
        (policy("object.spec.containers.all(c, !has(c.args))", "pods"), DRAIN, "fails"),
        (policy("object.spec.containers[0].env.all(e, e.name != 'PASSWORD' || !has(e.value))", "pods"), DRAIN, "fails"),
        (PROBE, release([build_web("mine", image="app:2")]), "fails"),
    ],
)
def test_a_question_that_reads_no_masked_value_keeps_its_answer(rules, question, verdict):
    state = load(build_cluster(FIRST) + rules)
    real, masked = answer(state, question), answer(mask(state), question)
    assert (masked.verdict, masked.summary, masked.workloads) == (verdict, real.summary, real.workloads)
    assert rules or not reads_cluster_values(mask(state), question)


@pytest.mark.sweep
@pytest.mark.parametrize("kind", ["Deployment", "StatefulSet", "cloneSetTemplate", "deploymentTemplate"])
def test_a_right_guess_does_not_take_the_name_of_a_simulated_revision(kind):
    def build(secret):
        if not kind.endswith("Template"):
            return add_values(workload(kind, "web"), secret)
        text = json.dumps(sensitive.build_objects()[-1] | {"metadata": {"name": "web", "namespace": "default"}})
        return json.loads(text.replace(sensitive.CANARY, secret).replace("deploymentTemplate", kind))

    for secret in (FIRST, SECOND):
        result = answer(mask(settle([node("a"), build(secret)])), release([build(FIRST)]))
        assert (result.verdict, result.workloads[0].status, len(result.pictures.placements)) == ("ok", "updated", 1)


def test_a_masked_state_keeps_its_grace_periods():
    state = load(build_cluster(FIRST))
    state.handle(ChangeProfile({}, {"grace_periods": True}))
    assert mask(state).has_grace_periods


def test_a_release_that_fits_either_way_shows_the_rollout_and_says_so():
    result = answer(mask(load(build_cluster(FIRST))), release([build_web(FIRST)]))
    assert (result.verdict, result.workloads[0].status) == ("ok", "updated")
    assert "assumes that masked values of Deployment default/web change" in result.summary


@pytest.mark.parametrize("template", ["deployment", "statefulSet", "advancedStatefulSet", "cloneSet"])
def test_controllers_replace_no_pod_because_of_a_placeholder(template):
    united = sensitive.build_objects()[-1]
    united["spec"]["template"] = {f"{template}Template": united["spec"]["template"]["deploymentTemplate"]}
    kinds = ("Deployment", "StatefulSet", "DaemonSet")
    state = settle([node("a"), united, *(add_values(workload(kind, kind.lower()), FIRST) for kind in kinds)])
    masked = mask(state)
    for kind in (*kinds, "UnitedDeployment"):
        for name in [owner.name for owner in masked.objects(kind)]:
            manifest = masked.get_manifest((kind, "default", name))
            manifest["metadata"].setdefault("labels", {})["touched"] = "yes"
            masked.handle(UpdateObject(kind, manifest))
    play_to_end(masked, 1_000)
    assert len(state.pods) == 4
    assert masked.pods == state.pods


@pytest.mark.parametrize(
    ("expression", "may_read"),
    [
        ("object.metadata.labels['team'] in ['a', 'b'] && object.spec.containers[0].image != ''", False),
        ("object.spec.containers.all(c, has(c.readinessProbe) && !has(c.command))", False),
        ("c.livenessProbe == c.readinessProbe", True),
        ("c['args']", True),
        (r"c['\x61rgs']", True),
        ("object.spec.containers[0][variables.key]", True),
        ("c.all(key, value, value != ['a'])", True),
    ],
)
def test_an_expression_is_harmless_only_if_its_text_shows_that(expression, may_read):
    assert may_read_values({"validations": [{"expression": expression}]}) == may_read


@pytest.mark.parametrize(
    ("group", "field", "may_read"),
    [("example.com", "spec", True), ("example.com", "metadata", False), ("apps", "spec", False)],
)
def test_a_rule_may_read_any_field_of_a_custom_resource(group, field, may_read):
    rule = {"resourceRules": [{"apiGroups": [group]}], "validations": [{"expression": f"object.{field}.name == 'a'"}]}
    assert may_read_values(rule) == may_read
