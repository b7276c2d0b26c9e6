"""What would make a pod with claims fit, or one whose profile asks for more; a plain run agrees with each change."""

import pytest

from scheduler.engine.objects.base import Manifest
from scheduler.fixes.search import Search
from tests.engine.scenario import a_node, a_pod, with_metadata
from tests.engine.storage_builders import a_claim
from tests.fixes.searching import lands_on, tried, waiting
from tests.fixes.storage_cases import CASES, HOST, NO_PROVISIONER, STATIC, ZONE, demanding, free, x

TAINTS = [{"key": "k", "value": "v", "effect": "NoSchedule"}]


def a_site(*, taints: list[Manifest] | None = None) -> list[Manifest]:
    """Three nodes in three zones."""
    more = {"taints": taints} if taints else {}
    return [with_metadata(a_node(f"n{at}", **more), labels={ZONE: f"z{at}", HOST: f"n{at}"}) for at in (1, 2, 3)]


def helpful(manifests: list[Manifest], configuration: Manifest | None = None) -> list[str]:
    """Kinds of what helps, each of which an independent run agrees with."""
    simulation = waiting(manifests, configuration)
    found = [one for one in tried(simulation) if one.result.fits]
    for one in found:
        assert lands_on(simulation, one) == one.result.node, one.fix.title
    again = [one.fix.id for one in Search(simulation, "default/x").tried()]
    assert {one.fix.id for one in found} <= set(again), "equal states give equal candidates"
    return [one.fix.kind for one in found]


@pytest.mark.sweep
@pytest.mark.parametrize("name", CASES)
def test_a_pod_whose_claims_stand_in_its_way_is_helped(name):
    manifests, kinds = CASES[name]
    assert set(kinds) <= set(helpful([*a_site(), *manifests]))


def test_a_claim_and_a_taint_on_every_node_are_settled_together():
    manifests = [NO_PROVISIONER, free("pv", size="4Gi"), a_claim(size="5Gi", **STATIC), x()]
    assert "tolerate+claim-size" in helpful([*a_site(taints=TAINTS), *manifests])


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("spec", "kinds"),
    [
        ({}, ["label", "affinity-value", "no-affinity"]),
        ({"cpu": "6"}, ["affinity-value+request"]),
        ({"nodeSelector": {"disk": "ssd"}}, ["label+affinity-value", "no-selector+no-affinity"]),
    ],
)
def test_what_a_profile_adds_can_be_met_widened_or_dropped(spec, kinds):
    nodes = [with_metadata(a_node(name), labels={"pool": "web"}) for name in ("n1", "n2")]
    assert set(kinds) <= set(helpful([*nodes, a_pod("x", **spec)], demanding("batch")))


def test_another_domain_takes_a_pod_that_the_spread_keeps_out_and_it_is_called_the_same_each_time():
    rule = {
        "maxSkew": 1, "minDomains": 4, "topologyKey": ZONE, "whenUnsatisfiable": "DoNotSchedule",
        "labelSelector": {"matchLabels": {"app": "web"}},
    }  # fmt: skip
    pods = [with_metadata(a_pod(f"w{at}", nodeName=f"n{at}"), labels={"app": "web"}) for at in (1, 2, 3)]
    pod = with_metadata(a_pod("x", topologySpreadConstraints=[rule]), labels={"app": "web"})
    assert "add-domain" in helpful([*a_site(), *pods, pod])


@pytest.mark.parametrize("keys", [["rack"], [ZONE, "rack"], ["rack", "row"]])
def test_a_spread_over_labels_that_no_node_has_may_become_a_preference(keys):
    rules = [{"maxSkew": 1, "topologyKey": key, "whenUnsatisfiable": "DoNotSchedule"} for key in keys]
    simulation = waiting([*a_site(), a_pod("x", topologySpreadConstraints=rules)])
    best = next(one for one in tried(simulation) if one.result.fits)
    assert best.fix.title.startswith("Set whenUnsatisfiable to ScheduleAnyway for `r")
    assert lands_on(simulation, best) == best.result.node
