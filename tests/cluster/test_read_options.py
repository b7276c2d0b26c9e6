"""What the tests of Podium's Kubernetes API expect of each option of a read is what a real API server does."""

import os
from string import Template

import pytest

from tests.dashboard.kube.client import CONFIG_MAPS
from tests.dashboard.kube.read_cases import CASES, build_config_map, describe_answer


@pytest.mark.skipif(not os.environ.get("TEST_FULL"), reason="The server waits for each version of the future.")
def test_each_option_has_the_expected_answer(control_plane):
    first, _ = (control_plane.request("POST", f"/{CONFIG_MAPS}", build_config_map(name)) for name in "ab")
    token = control_plane.request("GET", f"/{CONFIG_MAPS}?limit=1")["metadata"]["continue"]
    for case in CASES:
        path = Template(case.path).substitute(OLD=first["metadata"]["resourceVersion"], TOKEN=token)
        headers = {"Authorization": f"Bearer {control_plane.token}", "Accept": case.accept}
        response = control_plane.http.request("GET", f"/{CONFIG_MAPS}{path}", headers=headers)
        document = None if case.real else response.json()
        assert describe_answer(response.status, document) == (case.real or case.answer), case
