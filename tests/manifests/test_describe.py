"""`kubectl describe` output is compared with the JSON dump of the same real cluster."""

import json
from collections import Counter

import msgspec
import pytest

from scheduler.engine.objects import Pod
from scheduler.engine.values.requests import pod_requests
from tests.manifests.descriptions import DUMP, NODE, NODES, POD, PODS
from tests.manifests.reading import faults, manifests, read, warnings


@pytest.fixture(scope="module")
def real():
    return {identify(one): one for one in json.loads(DUMP)["items"]}


def identify(manifest):
    return manifest["kind"], manifest["metadata"].get("namespace"), manifest["metadata"]["name"]


def requests_of(pod):
    return dict(pod_requests(msgspec.convert(pod, Pod)))


def sum_requests(objects):
    totals = Counter()
    for pod in objects:
        if pod["kind"] == "Pod" and pod.get("status", {}).get("phase") not in ("Succeeded", "Failed"):
            node = pod["spec"].get("nodeName")
            totals += {(node, name): amount for name, amount in (requests_of(pod) | {"pods": 1}).items() if node}
    return totals


def test_nodes_are_as_full_as_in_the_dump(real):
    described = manifests(PODS + "\n" + NODES)
    nodes = {one["metadata"]["name"]: one for one in described if one["kind"] == "Node"}
    assert len(nodes) == 42
    assert sum_requests(described) == {key: n for key, n in sum_requests(real.values()).items() if key[0] in nodes}
    for node in nodes.values():
        original = real[identify(node)]
        assert node["metadata"]["labels"] == original["metadata"]["labels"]
        assert node["status"]["allocatable"] == original["status"]["allocatable"]
        ours, theirs = (
            {(t["key"], t.get("value"), t["effect"]) for t in one["spec"].get("taints", ())} for one in (node, original)
        )
        assert ours == theirs


def test_pods_match_the_dump(real):
    pods = manifests(PODS)
    assert len(pods) > 40
    for pod in pods:
        original = real[identify(pod)]
        assert requests_of(pod) == requests_of(original)
        for field in ("nodeName", "nodeSelector", "priority"):
            assert pod["spec"].get(field) == original["spec"].get(field)
        ours, theirs = (sorted(sorted(t.items()) for t in one["spec"]["tolerations"]) for one in (pod, original))
        assert ours == theirs


def test_the_last_event_becomes_the_condition_and_omissions_are_stated():
    [condition] = manifests(POD)[0]["status"]["conditions"]
    assert (condition["status"], condition["reason"]) == ("False", "Unschedulable")
    assert condition["message"] == POD.rpartition("default-scheduler")[2].strip()
    assert f"fit on any node. (batch/filler-757579b978-24rwp: {condition['message'][:99]}" in warnings(read(POD))
    assert "omits affinity" in warnings(read(POD))


def test_a_manifest_wins_over_a_description(real):
    original = real[identify(manifests(POD)[0])]
    [pod] = manifests(f"{POD}\n$ kubectl get pod -o json\n{json.dumps(original)}")
    assert pod["metadata"]["uid"] == original["metadata"]["uid"]


def test_pasting_does_not_change_the_result():
    assert manifests("  " + NODE.replace("\n", "\r\n  ").replace("   ", "\xa0 \xa0")) == manifests(NODE)
    assert manifests(POD.replace("\n", "\r").replace("Warning", "\x1b[33mWarning\x1b[0m")) == manifests(POD)


@pytest.mark.parametrize(
    "text",
    [NODE.split("Non-terminated")[0], NODE.replace("(1 in total)", "(2 in total)"), POD.split("QoS Class")[0]],
    ids=["no pod table", "missing row", "no selectors"],
)
def test_incomplete_output_is_refused(text):
    assert "expected the complete output" in faults(text)
