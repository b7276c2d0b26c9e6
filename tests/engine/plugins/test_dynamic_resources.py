"""DynamicResources beyond the recordings: the life of a claim, later versions, selectors and unsupported features."""

import pickle

import pytest

from scheduler.analysis.room.capacity import count_schedulable_replicas
from scheduler.analysis.room.preview import preview_reschedule
from scheduler.engine.commands import InitializeObjects
from scheduler.engine.explain.filters import explain_filters
from scheduler.engine.explain.pending.conflict import find_conflict
from scheduler.engine.explain.pending.text import summarize_pending
from scheduler.engine.explain.steps import evaluate
from scheduler.engine.framework.fixes.change import Clone
from scheduler.engine.objects import decode
from scheduler.engine.plugins.dynamic_resources.selectors import evaluate_selector
from scheduler.engine.simulation.codec.codec import decode_checkpoint, encode_checkpoint
from scheduler.engine.validation import validate
from scheduler.fixes.trial import simulate_fix
from tests.cluster.differential import find_difference
from tests.engine.builders import a_cycle, a_node, a_pod, only
from tests.engine.device_builders import (
    DRIVER,
    USES_CLAIM,
    USES_TEMPLATE,
    a_claim_template,
    a_device_class,
    a_request,
    a_resource_claim,
    a_slice,
)
from tests.engine.device_selectors import SELECTOR_SLICE, SELECTORS, UNCHECKED_SELECTORS
from tests.engine.plugins.device_scenarios import apply_pod, attempt, start
from tests.engine.vectors import ROOT, read

ATTRIBUTES = f"device.attributes['{DRIVER}']"


def test_without_claims_it_leaves_filter_out_and_has_its_word_in_the_message():
    cycle = a_cycle(a_pod(requests={"cpu": "9"}), a_node(), profile=only("DynamicResources", "NodeResourcesFit"))
    decision = cycle.run()
    assert "DynamicResources" in cycle.skipped_filters
    assert decision.message == "0/1 nodes are available: 1 Insufficient cpu. no new claims to deallocate"


def list_held(scenario):
    return {one.name: one.held_devices for one in scenario.simulation.cluster.objects["ResourceClaim"].values()}


def test_deleting_a_pod_frees_its_device_and_wakes_the_next():
    scenario = start(a_slice("n1", "a100"), a_claim_template())
    apply_pod(scenario, "a")
    apply_pod(scenario, "b")
    assert (scenario.schedule(), scenario.schedule()) == ("n1", "")
    cycle = scenario.simulation.new_cycle(scenario.simulation.pods["default/b"]).run_filters()
    assert "is in use. Matching devices are held by `default/a`." in summarize_pending(cycle)
    conflict = find_conflict(cycle)
    assert [node.name for node in conflict.nearest] == ["n1"]
    assert [(party.role, party.key[0]) for party in conflict.parties] == [("holder", "ResourceClaim")]
    assert evaluate(explain_filters(cycle, 0)[-1].steps) == ("cannot allocate all claims",)
    assert preview_reschedule(scenario.simulation, "default/a").decision.node == "n1"
    scenario.simulation = decode_checkpoint(encode_checkpoint(scenario.simulation))
    scenario.delete("Pod", "a")
    assert scenario.schedule() == "n1"
    assert list_held(scenario) == {"b-gpu-0": [f"{DRIVER}/n1/gpu-0"]}


def test_a_shared_claim_stays_allocated_until_its_last_pod_is_gone():
    scenario = start(a_slice("n1", "a100"), *(a_pod(name, resourceClaims=USES_CLAIM) for name in "ab"))
    assert scenario.place("a") == "gated"
    scenario.add(a_resource_claim())
    assert (scenario.schedule(), scenario.schedule()) == ("n1", "n1")
    scenario.delete("Pod", "a")
    assert list_held(scenario)["gpu"]
    scenario.delete("Pod", "b")
    assert list_held(scenario) == {"gpu": []}


def test_a_node_added_by_a_fix_has_the_devices_of_its_original():
    scenario = start(a_slice("n2", "a100"), a_claim_template())
    for name in "ab":
        apply_pod(scenario, name)
        scenario.schedule()
    assert simulate_fix(scenario.simulation, "default/b", (Clone(("Node", "", "n2"), "n3"),)).fits


def test_a_pod_waits_for_its_template():
    scenario = start(a_slice("n1", "a100"))
    apply_pod(scenario, "a")
    assert scenario.place("a") == "gated"
    scenario.add(a_claim_template())
    scenario.do(InitializeObjects((("ResourceClaimTemplate", "default", "gpu"),)))
    assert scenario.schedule() == "n1"


def test_replicas_get_claims_of_their_own():
    scenario = start(a_slice("n1", "a100", "a100"), a_claim_template(), controllers=True)
    template = {"metadata": {"labels": {"app": "a"}}, "spec": a_pod(resourceClaims=USES_TEMPLATE)["spec"]}
    spec = {"replicas": 3, "selector": {"matchLabels": {"app": "a"}}, "template": template}
    scenario.add({"kind": "ReplicaSet", "metadata": {"name": "a"}, "spec": spec})
    scenario.to(1)
    pod = next(iter(scenario.simulation.pods.values()))
    assert count_schedulable_replicas(scenario.simulation, pod).replicas == {"n1": 2}
    assert [scenario.schedule() for _ in range(3)] == ["n1", "n1", ""]


def test_an_unused_allocation_in_the_wrong_place_is_given_up():
    term = {"matchFields": [{"key": "metadata.name", "operator": "In", "values": ["n1"]}]}
    claim = a_resource_claim() | {"status": {"allocation": {"nodeSelector": {"nodeSelectorTerms": [term]}}}}
    scenario = start(a_slice("n2", "a100"), claim, a_pod(resourceClaims=USES_CLAIM, nodeSelector={"pool": "b"}))
    assert (scenario.schedule(), scenario.schedule()) == ("", "n2")


def test_a_claim_deleted_during_the_cycle_fails_the_binding():
    scenario = start(a_slice("n1", "a100"), a_resource_claim(), a_pod(resourceClaims=USES_CLAIM))
    scenario.pop()
    scenario.delete("ResourceClaim", "gpu")
    assert scenario.schedule() == ""


def test_devices_serve_an_extended_resource_once_a_class_names_it():
    pods = [a_pod(name, requests={"example.com/gpu": "1"}, priority=-ord(name)) for name in "abc"]
    scenario = start(a_slice("n1", "a100"), *pods, version="1.36")
    assert scenario.schedule() == ""
    scenario.delete("Pod", "a")
    scenario.update(a_device_class(extendedResourceName="example.com/gpu"))
    assert (scenario.schedule(), scenario.schedule()) == ("n1", "")
    scenario.delete("Pod", "b")
    assert scenario.schedule() == "n1"
    assert list(list_held(scenario)) == ["c-extended-resources-0"]


def test_an_earlier_alternative_scores_higher_also_in_a_worker():
    claim = a_resource_claim([a_request("h100", name="fast"), a_request(name="any")])
    cycle = attempt(a_slice("n1", "a100"), a_slice("n2", "h100"), claim, version="1.35")
    assert cycle.trace.scores.weighted("DynamicResources").tolist() == [174, 200]
    assert pickle.loads(pickle.dumps(cycle.prepared())).map(0, 2)["DynamicResources"].tolist() == [7, 8]
    assert evaluate(cycle.line_up.plugins["DynamicResources"].explain(cycle.scoring, 0)) == 7


@pytest.mark.parametrize(("version", "node"), [("1.34", "n1"), ("1.35", "")])
def test_an_incomplete_pool_is_not_used_from_1_35(version, node):
    assert attempt(a_slice("n1", "a100", slices=2), a_resource_claim(), version=version).decision.node == node


@pytest.mark.parametrize(("version", "node"), [("1.35", ""), ("1.36", "n1")])
def test_all_devices_in_a_later_alternative_works_from_1_36(version, node):
    claim = a_resource_claim([a_request("h100", name="fast", count=2), a_request(name="any", allocationMode="All")])
    assert attempt(a_slice("n1", "a100", "a100"), claim, version=version).decision.node == node


def test_the_search_backtracks_but_not_over_interchangeable_devices():
    decision = attempt(a_slice("n1", "h100", "a100"), a_resource_claim(a_request(), a_request("h100"))).decision
    assert [one.device for one in decision.devices[0].allocation.devices.results] == ["gpu-1", "gpu-0"]
    decision = attempt(a_slice("n1", *["a100"] * 31), a_resource_claim(*[a_request(count=2)] * 16)).decision
    assert "2 cannot allocate all claims" in decision.message


@pytest.mark.parametrize(
    ("cel", "outcome"),
    [
        (f"cel.bind(a, {ATTRIBUTES}, a.model.upperAscii().startsWith('A') && !has(a.other))", "bound"),
        (f"{ATTRIBUTES}.?other.orValue(2) == 2.0 && {ATTRIBUTES}.?model.hasValue()", "bound"),
        (f"{ATTRIBUTES}.size() == 1 && !('model' in device.attributes['other'])", "bound"),
        (f"device.capacity['{DRIVER}'].memory == quantity('40960Mi')", "bound"),
        ("semver('1.0.0-rc.10').isLessThan(semver('1.0.0-rc.9'))", "unschedulable"),
        (f"{ATTRIBUTES}.model == 1", "unschedulable"),
        (f"{ATTRIBUTES}.other == 1 || true", "bound"),
        (f"!({ATTRIBUTES}.other > 1) && {ATTRIBUTES}.second", "error"),
        (f"{ATTRIBUTES}['other'] in [1]", "error"),
    ],
)
def test_selectors(cel, outcome):
    cycle = attempt(a_slice("n1", "a100"), a_resource_claim(a_request(cel=cel)))
    assert (cycle.decision.outcome, cycle.unsupported_feature) == (outcome, "")
    assert cycle.error.endswith("selector #0: CEL runtime error: no such key: other") == (outcome == "error")


@pytest.mark.slow
def test_selectors_have_the_values_that_kubernetes_gives_them():
    (device,) = decode("ResourceSlice", SELECTOR_SLICE).devices
    assert [text for text in (*SELECTORS, *UNCHECKED_SELECTORS) if evaluate_selector(text, device) is not True] == []


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("manifest", "feature"),
    [
        (a_slice("n1", "a100", taints=[{"effect": "NoSchedule"}]), "taints without a key"),
        (a_slice("n1", "a100", consumesCounters=[{}]), "partitions without counters"),
        (
            a_slice(
                "n1",
                "a100",
                allowMultipleAllocations=True,
                capacity={},
                attributes={"example.com/selector1": {"bool": True}},
            ),
            "dropped by anonymising",
        ),
        (a_slice("n1", "a100", nodeAllocatableResourceMappings={"cpu": {}}), "node resources"),
        (a_slice("n1", "a100", nodeAllocatableResources={"cpu": {}}), "node resources"),
        (a_slice("n1", "a100", consumesCounters=[{"compatibilityGroups": ["a"]}]), "compatibility groups"),
        (a_slice("n1", "a100", allowMultipleAllocations=True, capacity={"a": {"value": "?"}}), "malformed device"),
        (a_resource_claim(a_request(derivedAttributes=[{"name": "a"}])), "derived attributes"),
        (a_slice("n1", "a100") | {"apiVersion": "resource.k8s.io/v1beta1"}, "v1beta1"),
        (a_slice("n1") | {"spec": {"devices": 7}}, "malformed ResourceSlice"),
        (a_resource_claim() | {"status": "?"}, "malformed ResourceClaim"),
        (a_resource_claim(constraints=[{"futureAttribute": "a/b"}]), "unknown constraints"),
        (a_resource_claim(a_request(cel="'%d'.format([1]) == '1'")), "format()"),
        (a_resource_claim(a_request(cel="'ab'.substring(3) == ''")), "true or false"),
        (a_resource_claim(a_request(cel="'aa'" + f".replace('a', '{'a' * 500}')" * 3 + " == ''")), "cost limit"),
        (a_resource_claim(a_request(cel="lists.range(1000000000).size() > 0")), "cost limit"),
        (a_resource_claim(a_request(cel="1 +")), "syntax"),
        (a_resource_claim(a_request(cel="'a\\n'")), "true or false"),
        (a_resource_claim(a_request(cel="(" * 50 + "true" + ")" * 50)), "nested"),
        (a_resource_claim(a_request(cel=f"{[0] * 20}.all(x, " * 8 + "true" + ")" * 8)), "cost limit"),
        ({"kind": "DeviceTaintRule", "metadata": {"name": "a"}}, "malformed DeviceTaintRule"),
        (
            {
                "kind": "ResourceQuota",
                "metadata": {"name": "a"},
                "spec": {"hard": {"gpu.deviceclass.resource.k8s.io/devices": 0}},
            },
            "quotas",
        ),
    ],
)
def test_an_unsupported_feature_is_named_and_never_fits(manifest, feature):
    cycle = attempt(*{one["kind"]: one for one in (a_slice("n1", "a100"), a_resource_claim(), manifest)}.values())
    assert cycle.decision.message.startswith("Not simulated by Podium: ")
    assert feature in cycle.decision.message
    assert feature in summarize_pending(cycle)


def test_claims_are_not_simulated_before_1_34():
    objects = (a_slice("n1", "a100"), a_resource_claim())
    assert attempt(*objects, version="1.33").unsupported_feature == "ResourceClaims before Kubernetes 1.34"
    assert start(*objects, a_pod(resourceClaims=USES_CLAIM), version="1.33").schedule() == ""


@pytest.mark.parametrize("count", ["two", -1])
def test_a_bad_count_is_refused_with_its_path(count):
    (fault,) = validate("ResourceClaimTemplate", a_claim_template(a_request(count=count)))
    assert "spec.spec.devices.requests[0]" in str(fault)


def test_requests_of_one_class_share_its_configuration():
    vector = read(ROOT / "versions/1.34.3/device-class-config.json.gz")
    assert vector["allocations"]
    assert find_difference(vector) == ""
