"""A cause that Podium knows is not hidden, and a fix is made for the workload that it is judged for."""

import re
from copy import deepcopy

import pytest

from scheduler.diagnosis.clusters import diagnose_cluster
from scheduler.diagnosis.problems import ProblemFinder
from scheduler.engine.objects import merge_patch
from scheduler.fixes.report import describe_result
from scheduler.fixes.search import Search, Tried
from scheduler.fixes.trial import simulate_fix
from tests.diagnosis import objects as real
from tests.diagnosis.subset_cases import NODES, build_united, get_workload_spec
from tests.engine.storage_builders import a_class, a_volume
from tests.fixes.dumps import build_cluster, find_fixes, write_dump
from tests.fixes.fix_cases import (
    APART,
    CASES,
    HOST,
    PORT,
    REQUIRED,
    STATIC,
    ZONE,
    database,
    keep_apart,
    node,
    spread,
    workload,
)
from tests.scheduler.commands import run

UNREACHABLE = [{"key": "node.kubernetes.io/unreachable", "effect": effect} for effect in ("NoSchedule", "NoExecute")]
AUTOSCALED = {"annotations": {"vpaUpdates": "Pod resources updated by sizer: container 0: cpu request, cpu limit"}}
POLICIES = ["Parallel", "OrderedReady"]


@pytest.fixture
def simulate(capsys, tmp_path):
    """Return the answer for a dump of the cluster that these manifests lead to."""
    return lambda manifests, words="diagnose --fixes": run(capsys, *words.split(), *write_dump(tmp_path, manifests)).out


def list_new_volumes(fix):
    return [edit["key"][2] for edit in fix["edits"] if edit["type"] == "create"]


@pytest.mark.sweep
@pytest.mark.parametrize("policy", POLICIES)
@pytest.mark.parametrize("storage_class", ["", "static"], ids=["immediate", "first consumer"])
def test_three_waiting_claims_get_three_volumes(policy, storage_class):
    fix = find_fixes([node(), STATIC, database(3, storage_class, podManagementPolicy=policy)])["volume"]
    assert fix["outcome"] == "fits"
    assert list_new_volumes(fix) == [f"data-x-{ordinal}-volume" for ordinal in range(3)]
    assert fix["title"].endswith("for claim `data-x-0`, and likewise for the claims of `x-1` and `x-2`")


def test_one_waiting_claim_gets_one_volume():
    fix = find_fixes([node(), database(1, "")])["volume"]
    assert (list_new_volumes(fix), "likewise" in fix["title"]) == (["data-x-0-volume"], False)


def test_a_verdict_says_when_it_quotes_another_pod():
    state = build_cluster([node(), database(3, "", podManagementPolicy="Parallel")])
    (fix, *_), *_ = Search(state, "default/x-0").candidates
    result = simulate_fix(state, "default/x-0", fix.edits)
    assert "scheduled; another pod would still be unschedulable" in describe_result(Tried(0, fix, result))


def test_a_verdict_quotes_the_pod_itself_if_that_stays_pending():
    state = build_cluster([node(), database(3, "", podManagementPolicy="Parallel")])
    (fix, *_), *_ = Search(state, "default/x-2").candidates
    result = simulate_fix(state, "default/x-0", fix.edits)
    assert "default/x-0" in result.left
    assert "another pod" not in describe_result(Tried(0, fix, result))


def test_volumes_that_are_reserved_for_misspelt_claims_are_one_problem(simulate):
    text = simulate(CASES["volumes reserved for misspelt claims"][0])
    assert text.startswith("1 problem:")
    assert ", which does not exist." in text
    assert "class" not in text.partition("Fix:")[0]
    assert "Fix: Reserve volume pv2 for claim data-x-0 instead of dta-x-0, and likewise" in text


def test_a_volume_that_is_reserved_for_a_stranger_is_a_high_risk():
    volume = a_volume(phase="Available", claimRef={"namespace": "shop", "name": "orders"})
    assert find_fixes([node(), volume, database(1, "")])["volume-free"]["risk"] == "high"


@pytest.mark.parametrize("others", [[], [a_class(), a_volume(phase="Released", storageClassName="late")]])
def test_the_claims_of_replicas_without_a_class_are_one_problem(simulate, others):
    text = simulate([node(), *others, database(3, None, podManagementPolicy="Parallel")], "diagnose")
    assert text.startswith("1 problem:")
    assert "names no StorageClass" in text


@pytest.mark.parametrize(
    "spec", [{"affinity": APART}, real.containers(ports=PORT), {"cpu": "3"}], ids=["anti-affinity", "port", "room"]
)
def test_a_lost_node_is_the_cause_although_its_terminating_pod_is_in_the_way_too(diagnose, spec):
    owner = real.workload("ReplicaSet", "x", 2)
    lost = real.node("n2", taints=UNREACHABLE)
    lost["status"]["conditions"] = [real.condition("Ready", "Unknown", "NodeStatusUnknown")]
    nodes = [real.labeled(one, {HOST: one["metadata"]["name"]}) for one in (real.node("n1"), lost)]
    running, leaving = (real.assigned(f"x-{at}", owner, **spec) for at in (1, 2))
    leaving["spec"]["nodeName"] = "n2"
    pods = [running, real.deleted(leaving), real.unschedulable("x-3", owner, **spec)]
    (finding,) = diagnose([*nodes, *(real.labeled(pod, {"app": "x"}) for pod in pods)])[1]["findings"]
    assert (finding["code"], finding["object"]["name"]) == ("node-not-ready", "n2")


@pytest.mark.parametrize("has_template", [True, False])
def test_a_request_that_an_autoscaler_sets_is_lowered_there(answer, has_template):
    owner = real.workload("ReplicaSet", "web", 2)
    pods = [real.unschedulable(f"web-{at}", owner, cpu="5") for at in range(2)]
    pods = [real.labeled(real.merge(pod, metadata=AUTOSCALED), {"app": "web"}) for pod in pods]
    text = answer([real.node("n1"), real.node("n2"), *[owner] * has_template, *pods])
    assert "Its cpu request came from VerticalPodAutoscaler default/sizer." in text
    assert "Fix: Reduce CPU request to 4 with maxAllowed in VerticalPodAutoscaler sizer, or use a larger" in text
    assert "kubectl patch" not in text


def test_an_autoscaler_is_not_blamed_for_a_full_node_or_another_resource(answer):
    pod = real.merge(real.unschedulable("web", real.workload("ReplicaSet"), cpu="2"), metadata=AUTOSCALED)
    assert "came from" not in answer([real.node(), real.assigned("other", cpu="3"), pod])
    pod["metadata"]["annotations"] = {"vpaUpdates": "Pod resources updated by sizer: container 0: memory request"}
    assert "VerticalPodAutoscaler" not in answer([real.node(cpu="1"), pod])


def exclude_subset(**expression):
    united = deepcopy(build_united())
    terms = [{"matchExpressions": [{"key": "site", **expression}]}]
    get_workload_spec(united)["template"]["spec"]["affinity"] = {
        "nodeAffinity": {REQUIRED: {"nodeSelectorTerms": terms}}
    }
    return [*NODES, united]


def test_a_template_that_excludes_a_subset_is_widened_first(simulate):
    text = simulate(exclude_subset(operator="In", values=["site-a"]))
    assert "it requires site=site-b and the shared template's site=site-a, and no node matches both." in text
    assert "Fix: Allow nodes with site=site-b as well in the shared template." in text


@pytest.mark.sweep
@pytest.mark.parametrize("expression", [{"operator": "NotIn", "values": ["site-b"]}, {"operator": "DoesNotExist"}])
def test_the_requirement_is_removed_from_the_template_and_not_by_a_patch(expression):
    manifests = exclude_subset(**expression)
    if expression["operator"] == "DoesNotExist":  # only subset b's node has the label
        get_workload_spec(manifests[-1])["template"]["spec"]["affinity"]["nodeAffinity"][REQUIRED]["nodeSelectorTerms"][
            0
        ]["matchExpressions"][0]["key"] = "spot"
        manifests[2] = merge_patch(manifests[2], {"metadata": {"labels": {"spot": "true"}}})
    fix = find_fixes(manifests)["no-affinity"]
    assert (fix["outcome"], fix["node"], fix["drawbacks"]) == ("fits", "b1", [])
    assert fix["title"].endswith("in the shared template")
    assert "/subsets/" not in "".join(fix["commands"])


@pytest.mark.parametrize(
    "build",
    [lambda image: workload(replicas=2, image=image), lambda image: build_united(image=image)],
    ids=["Deployment", "UnitedDeployment"],
)
def test_a_simulated_rollout_that_a_quota_blocks_is_a_problem_although_all_replicas_are_ready(build):
    quota = {"kind": "ResourceQuota", "metadata": {"name": "team"}, "spec": {"hard": {"pods": "0"}}}
    before = [*NODES, build("app:1"), quota]
    assert not diagnose_cluster(ProblemFinder(build_cluster(before), steps=100)).findings
    (finding,) = diagnose_cluster(ProblemFinder(build_cluster([*before, build("app:2")]), steps=100)).findings
    assert (finding.cause.code, finding.cause.subject[2]) == ("refused", "team")


def test_a_spread_over_too_few_domains_is_not_called_met(answer):
    rule = spread(topologyKey=HOST, minDomains=3)["topologySpreadConstraints"]
    owner = real.workload("ReplicaSet", "x", 4, pod_spec={"topologySpreadConstraints": rule})
    nodes = [real.labeled(real.node(name), {HOST: name}) for name in ("n1", "n2")]
    pods = [
        real.assigned(f"x-{at}", owner, nodeName=f"n{at % 2 + 1}", topologySpreadConstraints=rule) for at in range(4)
    ]
    text = answer([*nodes, owner, *(real.labeled(pod, {"app": "x"}) for pod in pods)], "explain rs/x")
    assert "is exceeded, with a skew of 2. It counts 2 in n1 and 2 in n2, in fewer domains than its minDomains" in text


def test_replicas_whose_claims_get_no_volume_are_one_problem_with_one_fix(simulate):
    text = simulate([node(), STATIC, database(3, "static", podManagementPolicy="Parallel")])
    assert text.startswith("1 problem:")
    assert "For example, default/x-0: Its claim data-x-0 cannot get a volume." in text


def test_each_subset_gets_the_volumes_for_its_own_claims(simulate):
    united = build_united(kind="statefulSet")
    get_workload_spec(united)["volumeClaimTemplates"] = database(1, "static")["spec"]["volumeClaimTemplates"]
    text = simulate([*NODES, STATIC, united])
    assert re.findall(r"Fix: Add .* for claim data-ud-(.)-.*likewise for the claims of ud-(.)-\w+-1\.", text) == [
        ("a", "a"),
        ("b", "b"),
    ]


def test_a_node_selector_that_excludes_a_subset_is_removed_first(simulate):
    united = build_united()
    get_workload_spec(united)["template"]["spec"]["nodeSelector"] = {"site": "site-a"}
    assert re.search(r"Fix: Remove .*nodeSelector.* in the shared template\.", simulate([*NODES, united]))


def test_volumes_that_are_reserved_for_later_replicas_are_left_to_them_whatever_their_class():
    references = ({"namespace": "default", "name": f"data-x-{ordinal}"} for ordinal in (1, 2))
    volumes = [a_volume(one["name"], phase="Available", storageClassName="manual", claimRef=one) for one in references]
    fixes = find_fixes([node(), *volumes, database(3, "")])
    assert list(fixes) == ["volume"]
    assert (fixes["volume"]["outcome"], list_new_volumes(fixes["volume"])) == ("fits", ["data-x-0-volume"])


@pytest.mark.parametrize("has_template", [True, False])
def test_an_autoscaler_is_not_blamed_for_a_container_that_it_has_not_sized(answer, has_template):
    owner = real.workload("ReplicaSet")
    pod = real.labeled(real.merge(real.unschedulable("web-0", owner), metadata=AUTOSCALED), {"app": "web"})
    pod["spec"]["containers"].append({"name": "big", "image": "app", "resources": {"requests": {"cpu": "5"}}})
    assert "VerticalPodAutoscaler" not in answer([real.node(), *[owner] * has_template, pod])


def test_a_cordon_is_no_cause_if_the_pod_only_waits_for_the_terminating_one(answer):
    owner, apart = real.workload("ReplicaSet", "x"), keep_apart("x", ZONE)
    nodes = [real.labeled(one, {ZONE: "a"}) for one in (real.node("n1", unschedulable=True), real.node("n2"))]
    pods = [
        real.deleted(real.assigned("x-1", owner, affinity=apart), age=1),
        real.unschedulable("x-2", owner, affinity=apart),
    ]
    assert "cordon or a temporary" not in answer(
        [*nodes, *(real.labeled(pod, {"app": "x"}) for pod in pods)], "explain x-2"
    )
