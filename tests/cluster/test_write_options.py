"""What the tests of Podium's Kubernetes API expect of each option is what a real API server does."""

import os

import pytest

from tests.dashboard.kube.option_cases import CASES, Player, list_differences


@pytest.mark.skipif(not os.environ.get("TEST_FULL"), reason="It waits half a minute for the garbage collector.")
def test_each_option_has_the_expected_effect(control_plane):
    def send(method, path, body, headers):
        headers |= {"Authorization": f"Bearer {control_plane.token}"}
        response = control_plane.http.request(method, f"/{path}", body=body or None, headers=headers)
        return response.status, response.data, response.headers.get("Warning", "")

    control_plane.start_controllers(controllers="garbagecollector")
    player = Player(send)
    assert [line for case in CASES for line in list_differences(case, player, control_plane.wait_until)] == []
