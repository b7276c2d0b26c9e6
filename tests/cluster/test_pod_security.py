"""Podium's Pod Security admission against the real API server, message for message."""

import json

import pytest

from scheduler.engine.admission.pod_security import find_violations, format_violations, read_standard
from tests.cluster.control_plane import ApiError
from tests.engine.pod_security_cases import enforcing, make_random_pod

PODS = 150


@pytest.mark.parametrize("version", ["latest", "v1.18", "v1.24", "v1.31"])
@pytest.mark.parametrize("level", ["baseline", "restricted"])
def test_random_pods_get_the_api_servers_answer(shared_plane, level, version):
    name = f"{level}-{version.replace('.', '-')}"
    namespace = shared_plane.request("POST", "/api/v1/namespaces", enforcing(level, version, name))
    standard = read_standard(namespace["metadata"]["labels"], int(shared_plane.request("GET", "/version")["minor"]))
    answers = set()
    for pod in map(make_random_pod, range(PODS)):
        try:
            shared_plane.request("POST", f"/api/v1/namespaces/{name}/pods?dryRun=All", pod)
            real = ""
        except ApiError as error:
            if error.status != 403:
                continue
            real = json.loads(str(error).partition(": ")[2])["message"].partition("is forbidden: ")[2]
        violations = find_violations(pod, standard)
        assert (format_violations(standard, violations) if violations else "") == real, pod
        answers.add(real)
    assert "" in answers
    assert len(answers) > 20
