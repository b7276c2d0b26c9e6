"""A release is not ok if `kubectl rollout status` would fail."""

import pytest

from scheduler.engine.commands import CreateObject
from tests.what_if.asking import ask, forecast
from tests.what_if.manifests import deployment, node, rolling, running

RECREATE, ONE_BY_ONE = {"strategy": {"type": "Recreate"}}, rolling(0, 1)


def build_web(strategy, image="app:1", *, grace=30, delay=0, replicas=1):
    fields = strategy | {"progressDeadlineSeconds": 60}
    web = deployment("web", replicas, "3", image=image, fields=fields, terminationGracePeriodSeconds=grace)
    probe = {"tcpSocket": {"port": 80}, "initialDelaySeconds": delay}
    web["spec"]["template"]["spec"]["containers"][0]["readinessProbe"] = probe
    return web


def read_verdict(result):
    return result.verdict, any(caveat.code == "progress-deadline" for caveat in result.caveats)


@pytest.mark.parametrize(
    ("strategy", "grace", "delay", "verdict"),
    [
        (RECREATE, 300, 120, "fails"),
        (RECREATE, 300, 50, "ok"),  # as in 1.34.3, the wait for the old pods does not count
        (ONE_BY_ONE, 300, 0, "unknown"),
        (ONE_BY_ONE, 30, 0, "ok"),
    ],
)
def test_a_rollout_must_progress_within_its_deadline(strategy, grace, delay, verdict):
    objects = [node("a"), *running(build_web(strategy, grace=grace), "a")]
    result = ask(objects, "apply", [build_web(strategy, "app:2", grace=grace, delay=delay)])
    assert read_verdict(result) == (verdict, verdict != "ok")


def test_scaling_has_no_deadline():
    objects = [node("a"), node("b"), *running(build_web(ONE_BY_ONE, delay=120), "a")]
    assert ask(objects, "apply", [build_web(ONE_BY_ONE, delay=120, replicas=2)]).verdict == "ok"


def test_an_edit_is_judged_alike():
    result = forecast([node("a")], CreateObject("Deployment", build_web(ONE_BY_ONE, delay=120)))
    assert read_verdict(result) == ("fails", True)
