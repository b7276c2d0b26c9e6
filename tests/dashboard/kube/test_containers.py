"""Pods that would not keep running in a real cluster."""

import pytest

from scheduler.services.writing.projection.rebuild import differences
from tests.dashboard.kube.client import DEPLOYMENTS, PODS, build_deployment, build_pod


@pytest.mark.slow
@pytest.mark.parametrize(
    ("container", "warning"),
    [
        ({"command": ["sh", "-c", "migrate; exit 1"]}, "it would end and be restarted"),
        ({"command": ["echo", "hello"]}, "it would end and be restarted"),
        ({"command": ["sleep", "3600"]}, ""),
        ({"command": ["serve"]}, ""),
    ],
)
def test_a_container_that_plainly_fails_gets_one_warning(kube, container, warning):
    kube.create(DEPLOYMENTS, build_deployment("web"))
    change = {"spec": {"template": {"spec": {"containers": [{"name": "app", **container}]}}}}
    created = kube.send("POST", DEPLOYMENTS, build_deployment("new", **container))
    for response in (created, kube.patch(f"{DEPLOYMENTS}/web", change)):
        assert warning in response.get("Warning", "")
        assert bool(warning) == ("Warning" in response)
    assert "Warning" not in kube.patch(f"{DEPLOYMENTS}/web", {"spec": {"replicas": 3}})


@pytest.mark.parametrize(
    ("node", "cpu", "status"), [("node-0", "1", "Running"), ("node-0", "99", "OutOfcpu"), ("node-9", "1", "Pending")]
)
def test_a_pod_with_a_node_name_needs_a_kubelet_that_admits_it(kube, node, cpu, status):
    response = kube.send("POST", PODS, build_pod("a", cpu, nodeName=node))
    assert ("Node node-9 does not exist" in response.get("Warning", "")) == (status == "Pending")
    kube.run()
    [row] = kube.print_table(PODS)
    assert (row["Status"], row["IP"] != "<none>") == (status, status == "Running")
    assert not differences(kube.cluster.pk)


def test_a_bare_pod_keeps_its_address_while_it_stops(kube):
    kube.create(PODS, build_pod("a"))
    kube.run()
    address = kube.get(f"{PODS}/a")["status"]["podIP"]
    kube.send("DELETE", f"{PODS}/a")
    assert [(row["Ready"], row["Status"], row["IP"]) for row in kube.print_table(PODS)] == [
        ("1/1", "Terminating", address)
    ]


@pytest.mark.parametrize("path", ["api/v1/endpoints", "apis/discovery.k8s.io/v1/namespaces/default/endpointslices"])
def test_a_list_of_endpoints_says_why_it_is_empty(kube, path):
    assert "creates no endpoints" in kube.send("GET", path)["Warning"]
