"""An unusual input is read, or its fault is named."""

import json
import re

import pytest
import yaml

from tests.diagnosis.objects import (
    build,
    node,
    unapplied,
    unschedulable,
    workload,
)
from tests.scheduler.commands import run, written

LOGS = "==== START logs for container a of pod b/c ====\n{ a: [\nno end==== END logs for container a of pod b/c ====\n"
BAD_ARGUMENTS = {"pluginConfig": [{"name": "NodeResourcesFit", "args": {"scoringStrategy": {"type": "Most"}}}]}


def configure(profile, version="v1"):
    header = {"apiVersion": f"kubescheduler.config.k8s.io/{version}", "kind": "KubeSchedulerConfiguration"}
    return header | {"profiles": [{"schedulerName": "default-scheduler"}, {"schedulerName": "pack"} | profile]}


def enable(point, *names):
    return {"plugins": {point: {"enabled": [{"name": name} for name in names]}}}


@pytest.mark.parametrize("logs", ["", LOGS * 2])
@pytest.mark.parametrize("encode", [json.dumps, lambda value: f"---\n{yaml.safe_dump(value)}"])
def test_a_cluster_info_dump_is_read_whole(capsys, tmp_path, encode, logs):
    lists = "".join(f"{encode(value)}\n{logs}" for value in (node(), unschedulable(cpu="9")))
    (path := tmp_path / "dump.txt").write_text(f"{lists}Cluster info dumped to standard output\n")
    assert "It needs 9 cpu" in run(capsys, "diagnose", "-f", path).out


@pytest.mark.parametrize("command", ["diagnose", "simulate"])
@pytest.mark.parametrize(
    ("slip", "hint"), [({"kind": "deployment"}, "did you mean Deployment?"), ({"apiVersion": "v1"}, "expected apps/v1")]
)
def test_the_only_object_has_a_wrong_type(capsys, tmp_path, command, slip, hint):
    ran = run(capsys, command, *written(tmp_path, [unapplied(workload("Deployment")) | slip]))
    assert ran.status == 1
    assert hint in ran.err


@pytest.mark.parametrize(
    ("point", "role"), [("filter", "which filters nodes"), ("score", "which scores"), ("multiPoint", "at all its")]
)
def test_an_added_plugin_is_a_change_of_its_profile(answer, point, role):
    first, second = answer([configure(enable(point, "Mine"))], "diagnose").split("Profile pack")
    assert "Has the defaults" in first
    assert f"Adds the plugin Mine, {role}" in second
    assert "Has the defaults" not in second


@pytest.mark.parametrize("names", [("AzureDiskLimits", "EBSLimits", "GCEPDLimits"), ("NodePreferAvoidPods",)])
def test_a_former_default_is_not_unknown(answer, names):
    text = answer([configure(enable("multiPoint", *names))], "diagnose")
    assert re.search(f"{names[-1]} (is a default|are defaults) of older Kubernetes", text)
    assert not re.search("unknown|Adds", text)


@pytest.mark.parametrize(
    ("text", "pattern"),
    [
        (json.dumps(configure(BAD_ARGUMENTS)), "cannot start.*scoringStrategy.type"),
        (json.dumps(configure(enable("score", "NodePorts"))), "cannot start.*NodePorts"),
        (json.dumps(configure({"plugin": 1}, "v1beta3")), "cannot start.*unknown field"),
        (json.dumps(configure({}))[:-1], "cannot be parsed"),
    ],
    ids=["arguments", "extension-point", "older-version", "malformed"],
)
def test_an_invalid_configuration_in_a_config_map_is_named(answer, text, pattern):
    job = unapplied(workload("Job", pod_spec={"schedulerName": "pack"}))
    config_map = build("v1", "ConfigMap", "scheduler", data={"config": text})
    assert re.search(pattern, answer([node(), job, config_map]), re.DOTALL)
