"""What an answer says beside its verdict, and what it must not take for an autoscaler."""

from copy import deepcopy

import pytest

from tests.diagnosis.subset_cases import NODES, build_united, get_workload_spec
from tests.what_if import manifests as build
from tests.what_if.asking import ask


@pytest.mark.parametrize(
    ("image", "command", "verdict"),
    [
        ("rancher/hardened-cluster-autoscaler:v1", [], "fails"),
        ("mirror/cluster-autoscaler:v1", ["/scale", "--target=Deployment/dns"], "fails"),
        ("mirror/cluster-autoscaler:v1", ["/cluster-autoscaler"], "unknown"),
    ],
)
def test_a_dns_autoscaler_adds_no_nodes(image, command, verdict):
    scaler = build.deployment("scaler", 1, image=image)
    scaler["spec"]["template"]["spec"]["containers"][0]["command"] = command
    objects = [build.node("a"), *build.running(scaler, "a")]
    assert ask(objects, "apply", [build.deployment("web", 4)]).verdict == verdict


@pytest.mark.parametrize("nodes", ["ab", "abc"])
def test_a_drain_mentions_a_preferred_anti_affinity_that_it_breaks(nodes):
    term = {"topologyKey": build.HOSTNAME, "labelSelector": {"matchLabels": {"app": "web"}}}
    preferred = {"preferredDuringSchedulingIgnoredDuringExecution": [{"weight": 100, "podAffinityTerm": term}]}
    web = build.running(build.deployment("web", 2, affinity={"podAntiAffinity": preferred}), "a", "b")
    result = ask([*map(build.node, nodes), *web], "drain", nodes=("a",))
    assert result.verdict == "ok"
    assert ("2 pods of default/web then share node b, against" in result.summary) == (nodes == "ab")


def test_partitions_keep_subsets_of_one_pod_from_restarting_together():
    old = build_united(2, "statefulSet")
    new = deepcopy(old)
    get_workload_spec(new)["template"]["metadata"]["annotations"] = {"restarted": "now"}
    result = ask([*NODES, old], "apply", [new], fixes=True)
    assert "updates all subsets of default/ud at the same time" in result.summary
    (fix,) = result.fixes
    assert "partitions to {a: 0, b: 1}" in fix.title
    assert (fix.works, fix.result) == (True, "default/ud would stay up. The release would fit.")
