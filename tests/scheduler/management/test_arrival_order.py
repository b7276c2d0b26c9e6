"""`simulate` lets pods and workloads arrive in file order."""

import pytest

from tests.scheduler.commands import run, written
from tests.what_if.manifests import deployment, node, pod, priority_class, workload

CLUSTER = [node("elm", cpu=1), priority_class("vip", 1000)]


def build(kind, name, **spec):
    if kind == "Pod":
        return pod(name, **spec)
    if kind != "CronJob":
        return workload(kind, name, 1, **spec)
    job = workload("Job", name, **spec)
    return job | {"kind": kind, "spec": {"schedule": "0 * * * *", "jobTemplate": {"spec": job["spec"]}}}


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("filler", "vip"),
    [("Deployment", "Deployment"), ("Deployment", "Pod"), ("Pod", "StatefulSet"), ("CronJob", "ReplicaSet")],
)
def test_only_a_pod_that_comes_later_preempts(filler, vip, capsys, tmp_path):
    objects = [build(filler, "filler"), build(vip, "vip", priorityClassName="vip")]
    assert "preempts default/filler" in run(capsys, "simulate", *written(tmp_path, [*CLUSTER, *objects])).out
    assert "preempts" not in run(capsys, "simulate", *written(tmp_path, [*CLUSTER, *objects[::-1]])).out
    together = run(capsys, "simulate", *written(tmp_path, [*CLUSTER, *objects]), "--arrive", "together")
    assert "preempts" not in together.out


def test_of_equal_workloads_the_first_in_the_file_gets_the_room(capsys, tmp_path):
    objects = [*CLUSTER, deployment("zebra", 1), workload("StatefulSet", "ant", 1)]
    assert "default/zebra: 1 of 1" in run(capsys, "simulate", *written(tmp_path, objects)).out


def test_a_short_run_still_creates_the_pods_of_every_workload(capsys, tmp_path):
    objects = [*CLUSTER, *(deployment(f"web-{number}", 1, "10m") for number in range(6))]
    assert "6 scheduled" in run(capsys, "simulate", *written(tmp_path, objects), "--until", "1s").out
