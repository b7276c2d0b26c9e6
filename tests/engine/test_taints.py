"""Taints and tolerations against the real functions' own answers."""

import msgspec
import pytest

from scheduler.engine.framework.taint_sources import describe_near_toleration
from scheduler.engine.objects import Taint, Toleration
from scheduler.engine.validation.pods import validate_toleration
from scheduler.engine.values import taints
from tests.engine.builders import a_cycle, a_node, a_pod, raw_scores
from tests.engine.vectors import rows


@pytest.mark.sweep
@pytest.mark.parametrize("row", rows("tables", "tolerations"), ids=str)
def test_tolerations(row):
    tolerations = msgspec.convert(row["tolerations"] or [], list[Toleration])
    tainted = msgspec.convert(row["taints"] or [], list[Taint])
    first = taints.first_untolerated(tainted, tolerations)
    assert [taints.is_tolerated(taint, tolerations) for taint in tainted] == row["tolerated"]
    assert (first is None) is row["schedulable"]
    assert first == msgspec.convert(row.get("first_untolerated"), Taint | None)
    assert taints.count_untolerated_soft_taints(tainted, tolerations) == row["prefer_no_schedule_untolerated"]


@pytest.mark.parametrize("operator", ["Gte", "exists", "equal", "Foo"])
def test_an_unknown_operator_tolerates_nothing(operator):
    taint = Taint(key="k", value="v", effect="NoSchedule")
    assert not taints.tolerates(Toleration(key="k", operator=operator, value="v"), taint)


def test_the_first_untolerated_taint_is_the_first_of_the_node():
    tainted = [Taint("a", "1", "PreferNoSchedule"), Taint("b", "2", "NoExecute"), Taint("c", "3", "NoSchedule")]
    assert taints.first_untolerated(tainted, [Toleration(key="x", operator="Exists")]) is tainted[1]
    assert taints.first_untolerated(tainted, [], {"NoSchedule"}) is tainted[2]


def test_a_toleration_of_another_effect_does_not_count_for_the_score():
    tainted = [Taint("a", None, "PreferNoSchedule")]
    assert taints.count_untolerated_soft_taints(tainted, [Toleration("a", "Exists", None, "NoSchedule")]) == 1
    assert taints.count_untolerated_soft_taints(tainted, [Toleration("a", "Exists")]) == 0


@pytest.mark.parametrize(
    ("operator", "bound", "value", "is_tolerated"),
    [
        ("Gt", "900", "950", True),
        ("Gt", "900", "900", False),
        ("Gt", "900", "1000", True),
        ("Gt", "-5", "0", True),
        ("Lt", "900", "95", True),
        ("Lt", "900", "950", False),
        ("Lt", "900", None, False),
        ("Gt", "1", "0950", False),
        ("Gt", "1", "9.5", False),
        ("Gt", "1", "9223372036854775807", True),
        ("Gt", "1", "9223372036854775808", False),
    ],
)
def test_gt_and_lt_compare_the_value_of_the_taint_as_an_integer(operator, bound, value, is_tolerated):
    toleration = Toleration(key="sla", operator=operator, value=bound)
    assert taints.tolerates(toleration, Taint("sla", value, "NoSchedule")) is is_tolerated


@pytest.mark.parametrize("value", ["", "high", "+1", "01", "-0", "1.0", "1\n", "٣", "9" * 5000])
def test_the_bound_of_a_toleration_must_be_a_canonical_integer(value):
    (error,) = validate_toleration("toleration", Toleration(key="sla", operator="Lt", value=value))
    assert "decimal integer in canonical form" in str(error)


def test_a_bound_decides_the_filter_and_the_score_and_is_explained():
    def a_tainted_node(name, value, effect):
        return a_node(name, taints=[{"key": "sla", "value": value, "effect": effect}])

    nodes = [
        a_tainted_node(f"{effect}-{value}".lower(), value, effect)
        for effect in ("NoSchedule", "PreferNoSchedule")
        for value in ("800", "990")
    ]
    cycle = a_cycle(a_pod(tolerations=[{"key": "sla", "operator": "Gt", "value": "900"}]), *nodes)
    assert raw_scores(cycle, "TaintToleration") == {
        "noschedule-990": 0,
        "prefernoschedule-800": 1,
        "prefernoschedule-990": 0,
    }
    near = describe_near_toleration(Taint("sla", "800", "NoSchedule"), cycle.pod.pod.spec.tolerations)
    assert near == "it accepts integers above `900` where the taint has `800`"
