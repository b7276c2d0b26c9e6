"""A node that waits for an add-on leads to the DaemonSet that leaves it out."""

import re

import pytest

from tests.diagnosis.objects import assigned, condition, containers, labeled, node, unschedulable, workload

UNINITIALIZED = "node.cloudprovider.kubernetes.io/uninitialized"
TOLERANT = {"tolerations": [{"operator": "Exists"}]}
WAITING_NODE = labeled(node(taints=[UNINITIALIZED, "infra"]), {"controlplane": "true"})


def add_on(name="cloud-controller", **spec):
    return workload("DaemonSet", name, pod_spec=spec)


def test_the_correction_has_the_label_and_the_tolerations(answer):
    text = answer([WAITING_NODE, add_on(nodeSelector={"control-plane": ""})])
    assert text.count("DaemonSet default/cloud-controller runs on no node") == 1
    assert re.search(
        "Try: Change its nodeSelector to controlplane=true, and add a toleration .*infra.*fits on n1", text
    )


def test_no_correction_is_offered_if_its_pod_would_not_fit(answer):
    text = answer([WAITING_NODE, add_on(**containers(resources={"limits": {"cpu": "9"}}))])
    assert "Even with that corrected, its pod would not fit" in text
    assert "kubectl patch" not in text


def test_an_agent_may_leave_out_only_one_node(answer):
    agent = add_on("cilium")
    text = answer([node(), node("n2", taints=["node.cilium.io/agent-not-ready"]), agent, assigned("cilium-a", agent)])
    assert re.search("cilium leaves out nodes that need it.*Add a toleration.*fits on n2", text, re.DOTALL)


def test_a_node_without_a_network_leads_to_its_plugin(answer):
    unready = condition("Ready", "False", "KubeletNotReady", "NetworkPluginNotReady: cni plugin not initialized")
    text = answer([node("n1", unready), add_on("calico-node", nodeSelector={"network": "yes"}, **TOLERANT)])
    assert "1  DaemonSet default/calico-node runs on no node" in text


@pytest.mark.parametrize(
    "others",
    [
        [add_on(nodeSelector={"kubernetes.io/os": "windows"})],
        [add_on(nodeSelector={"old": "yes"}), node("n2"), assigned("cloud-controller-new", nodeName="n2")],
    ],
)
def test_an_unused_variant_is_not_blamed(answer, others):
    assert "1  Node n1 was never initialised" in answer([WAITING_NODE, *others])


@pytest.mark.parametrize("others", [[], [add_on()]])
def test_no_node_is_offered_that_would_wait_too(answer, others):
    assert "Add one node" not in answer([node(taints=[UNINITIALIZED]), unschedulable(), *others], "explain web --fixes")
