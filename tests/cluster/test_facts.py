"""The cases of `tests/agreement/test_facts.py` against the real API server."""

from tests.agreement import fact_cases as cases

PODS = "/api/v1/namespaces/default/pods"


def print_column(plane, resource, heading):
    headings, *rows = (line.split() for line in plane.kubectl("get", resource).splitlines())
    return {row[0]: row[headings.index(heading)] for row in rows}


def test_kubectl_prints_the_expected_statuses(control_plane):
    for pod in cases.STATUS_PODS:
        path = f"{PODS}/{control_plane.request('POST', PODS, pod)['metadata']['name']}"
        control_plane.request("PATCH", f"{path}/status", {"status": pod.get("status", {})})
        if "deletionTimestamp" in pod["metadata"]:
            control_plane.request("DELETE", path)
    printed = print_column(control_plane, "pods", "STATUS")
    assert {name: printed[name] for name in cases.STATUSES} == cases.STATUSES


def test_pods_get_the_expected_qos_classes(control_plane):
    created = (control_plane.request("POST", f"{PODS}?dryRun=All", pod) for pod in cases.QOS_PODS)
    assert {pod["metadata"]["name"]: pod["status"]["qosClass"] for pod in created} == cases.QOS_CLASSES


def test_kubectl_prints_the_expected_roles(control_plane):
    control_plane.apply(*cases.ROLE_NODES)
    expected = {name: roles or "<none>" for name, roles in cases.ROLES.items()}
    assert print_column(control_plane, "nodes", "ROLES") == expected
