import pytest

from scheduler.engine.errors import Invalid
from tests.what_if.asking import ask, judged
from tests.what_if.manifests import (
    PACKING,
    ZONE,
    configuration,
    deployment,
    pod,
    zoned_nodes,
)

PREFERRED = "preferredDuringSchedulingIgnoredDuringExecution"
CLUSTER = [*zoned_nodes(), *(pod(f"p{number}", on) for number, on in enumerate(("a1", "b1", "c1")))]


def test_packing_uses_fewer_nodes_and_the_deciding_plugin_is_named():
    result = ask(CLUSTER, "profile", configuration=PACKING)
    current, proposed = result.sides
    assert (result.verdict, current.nodes_used, proposed.nodes_used) == ("ok", 3, 1)
    assert (current.fragmentation["cpu"], proposed.fragmentation["cpu"]) == (100, 11.1)
    assert sorted(proposed.pods_by_zone.values()) == [0, 0, 3]
    assert [one.plugin for one in result.differences] == ["NodeResourcesFit"] * 2
    assert all(one.gap_before < 0 < one.gap_after for one in result.differences)


def test_no_plugin_is_named_if_each_of_two_changes_would_move_the_pod():
    def prefer(zone):
        term = {"weight": 1, "preference": {"matchExpressions": [{"key": ZONE, "operator": "In", "values": [zone]}]}}
        return {"name": "NodeAffinity", "args": {"addedAffinity": {PREFERRED: [term]}}}

    cluster = [*zoned_nodes(), pod("p0", "a1"), pod("p1", "b1")]
    first = ask(cluster, "profile", configuration=configuration(pluginConfig=[prefer("c")]))
    assert first.differences[0].plugin == "NodeAffinity"
    both = configuration(pluginConfig=[prefer("c"), *PACKING["profiles"][0]["pluginConfig"]])
    (second,) = [one for one in ask(cluster, "profile", configuration=both).differences if one.pod.endswith("p1")]
    assert (second.plugin, second.gap_after) == ("", None)


@pytest.mark.parametrize("fields", [{"configuration": configuration()}, {"to_version": "1.34"}])
def test_the_same_profile_changes_nothing(fields):
    result = ask([*CLUSTER, deployment("web", 5)], "profile", seeds=2, **fields)
    assert (result.verdict, result.differences) == ("ok", [])


def test_a_profile_that_strands_pods_fails():
    affinity = {"nodeSelectorTerms": [{"matchExpressions": [{"key": ZONE, "operator": "In", "values": ["a"]}]}]}
    args = {"addedAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": affinity}}
    narrow = configuration(pluginConfig=[{"name": "NodeAffinity", "args": args}])
    result = ask([*zoned_nodes(), deployment("web", 6)], "profile", configuration=narrow)
    assert judged(result, "web") == ("fails", "degraded", 6, 4)
    assert "NodeAffinity" in {one.plugin for one in result.differences}


def test_a_version_that_is_not_simulated_is_unknown():
    assert ask(CLUSTER, "profile", to_version="1.36").verdict == "ok"
    assert ask(CLUSTER, "profile", to_version="1.50").verdict == "unknown"
    with pytest.raises(Invalid, match="not a Kubernetes version"):
        ask(CLUSTER, "profile", to_version="next")
