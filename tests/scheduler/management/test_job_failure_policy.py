"""The first matching rule of a podFailurePolicy decides, and a killed container exits with 137."""

import json

import pytest

from tests.manifests.anonymising import anonymise_input
from tests.scheduler.commands import run, written
from tests.what_if import manifests as build
from tests.what_if.asking import ask

LIMIT, POLICY = "BackoffLimitExceeded", "PodFailurePolicy"
URGENT = {"at": "10s", "object": build.pod("urgent", cpu="3", priorityClassName="system-node-critical")}


def build_exit_rule(action, *values, operator="In", **fields):
    return {"action": action, "onExitCodes": {"operator": operator, "values": list(values), **fields}}


def build_condition_rule(action, **fields):
    return {"action": action, "onPodConditions": [{"type": "DisruptionTarget", **fields}]}


def build_job(rules, **fields):
    helpers = [{"name": "setup", "image": "a"}, {"name": "proxy", "image": "a", "restartPolicy": "Always"}]
    fields = {"backoffLimit": 0, "podFailurePolicy": {"rules": rules}, **fields}
    return build.workload("Job", "train", cpu="3", fields=fields, restartPolicy="Never", initContainers=helpers)


def simulate(capsys, folder, objects, step):
    (folder / "steps.json").write_text(json.dumps([step]))
    ran = run(capsys, "simulate", *written(folder, objects), "--scenario", folder / "steps.json")
    assert ran.status == 0, ran.err
    return ran.out + ran.err


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("rules", "reason", "assumes"),
    [
        ([build_exit_rule("Ignore", 137, 143)], "", True),
        ([build_exit_rule("FailJob", 137, 143)], POLICY, True),
        ([build_exit_rule("FailJob", 42)], LIMIT, True),
        ([build_exit_rule("FailJob", 42, operator="NotIn")], POLICY, True),
        ([build_exit_rule("Ignore", 137, operator="NotIn")], LIMIT, True),
        ([build_exit_rule("Ignore", 137, containerName="proxy")], "", True),
        ([build_exit_rule("Ignore", 137, containerName="setup")], LIMIT, False),
        ([build_exit_rule("Count", 137), build_condition_rule("Ignore")], LIMIT, True),
        ([build_exit_rule("FailJob", 42), build_condition_rule("Ignore")], "", True),
        ([build_condition_rule("Ignore"), build_exit_rule("FailJob", 137)], "", False),
        ([build_condition_rule("Count"), build_exit_rule("Ignore", 137)], LIMIT, False),
        ([build_condition_rule("Ignore", status="False")], LIMIT, False),
        ([build_condition_rule("FailJob", type="ConfigIssue")], LIMIT, False),
    ],
)
def test_simulate_and_what_if_follow_the_first_matching_rule(capsys, tmp_path, rules, reason, assumes):
    text = simulate(capsys, tmp_path, [build.node("a"), build_job(rules)], URGENT)
    assert [name for name in (LIMIT, POLICY) if name in text] == [reason] * bool(reason)
    assert ("code 137" in text) == assumes
    objects = [build.node("a"), build.node("b"), *build.running(build_job(rules), "a")]
    result = ask(objects, "drain", nodes=("a",))
    assert result.verdict == ("fails" if reason else "ok")
    assert any(caveat.code == "exit-code" for caveat in result.caveats) == assumes


def test_a_pod_that_never_started_has_no_exit_code(capsys, tmp_path):
    job, pod = build.running(build_job([build_exit_rule("Ignore", 137)]), "")
    step = {"at": "10s", "action": "delete", "object": pod}
    assert LIMIT in simulate(capsys, tmp_path, [build.node("a", cpu="1"), job, pod], step)


@pytest.mark.parametrize(("limit", "verdict"), [(0, "fails"), (None, "unknown")])
def test_a_failed_index_counts_against_a_given_backoff_limit(limit, verdict):
    indexed = {"completionMode": "Indexed", "completions": 1, "backoffLimitPerIndex": 1, "backoffLimit": limit}
    job = build_job([build_exit_rule("FailIndex", 137)], **indexed)
    assert ask([build.node("a"), build.node("b"), *build.running(job, "a")], "drain", nodes=("a",)).verdict == verdict


def test_an_anonymised_job_keeps_its_rules():
    manifests, _ = anonymise_input([build_job([build_exit_rule("Ignore", 137, containerName="proxy")])], {})
    spec = next(manifest["spec"] for manifest in manifests if manifest["kind"] == "Job")
    name = spec["template"]["spec"]["initContainers"][1]["name"]
    assert name != "proxy"
    assert spec["podFailurePolicy"]["rules"] == [build_exit_rule("Ignore", 137, containerName=name)]
