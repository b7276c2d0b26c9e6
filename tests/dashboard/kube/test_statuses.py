"""Every field of a status is what a real 1.34.3 control plane wrote."""

import json

import pytest

from scheduler.engine.clock import SECOND_US
from scheduler.engine.commands import AdvanceClock
from scheduler.services.writing.commit import write
from tests.dashboard.board.edits.forecasting import finish_run
from tests.dashboard.kube.client import DEPLOYMENTS, build_deployment, require_success
from tests.dashboard.kube.status_cases import CASES, DEADLINE_SECONDS, RECORDING, play_case

QUICK = ("mistyped", "failure-policy")


@pytest.mark.parametrize(
    "name", [name if name in QUICK else pytest.param(name, marks=pytest.mark.slow) for name in CASES]
)
def test_statuses_are_those_of_a_real_cluster(kube, name):
    def request(method, path, body):
        return require_success(kube.patch(path, body) if method == "PATCH" else kube.send(method, path, body or b""))

    def settle(step, read_statuses):
        if step == "expire":
            wait_us = (DEADLINE_SECONDS + 1) * SECOND_US
            write(kube.cluster.pk, lambda state: state.handle(AdvanceClock(state.now_us + wait_us)))
        finish_run(kube.cluster)

    write(kube.cluster.pk, lambda state: state.switch_controllers(on=True))
    records = map(json.loads, RECORDING.read_text().splitlines())
    real = [record for record in records if record["case"] == name]
    assert list(play_case(name, request, settle)) == real


def test_an_autoscaler_reports_the_replicas_of_its_target(kube):
    path = "apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers"
    kube.create(DEPLOYMENTS, build_deployment("web", 8))
    for name in ("web", "missing"):
        target = {"apiVersion": "apps/v1", "kind": "Deployment", "name": name}
        kube.create(path, {"metadata": {"name": name}, "spec": {"scaleTargetRef": target, "maxReplicas": 10}})

    def read_replicas():
        return {item["metadata"]["name"]: item["status"].get("currentReplicas") for item in kube.get(path)["items"]}

    assert read_replicas() == {"web": 8, "missing": None}
    require_success(kube.patch(f"{DEPLOYMENTS}/web", {"spec": {"replicas": 3}}))
    assert read_replicas() == {"web": 3, "missing": None}
