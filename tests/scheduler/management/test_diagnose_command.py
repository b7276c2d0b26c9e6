"""Reported and simulated causes in `diagnose`, `explain` and `simulate`."""

import json
from unittest.mock import patch

import pytest

from scheduler.diagnosis.pods import Diagnoser
from scheduler.management.offline import read
from scheduler.manifests.parsing.describe import SOURCE_ANNOTATION
from tests.manifests.anonymising import anonymise_input
from tests.scheduler.builders import a_claim, a_cluster, a_node, a_pod, a_storage_class
from tests.scheduler.commands import run, written
from tests.scheduler.management.builders import (
    NODE,
    PINNED,
    REAL,
    WITH_CLAIM,
    build,
    build_rollout,
    build_workload,
    edit,
    own,
    report,
)


def build_event(kind, reason, message, hour=1, **about):
    fields = {"reason": reason, "message": message, "lastTimestamp": f"2026-01-01T0{hour}:00:00Z"}
    return build("v1", "Event", f"web.{hour}", involvedObject={"kind": kind, "name": "web", **about}) | fields


@pytest.fixture
def call(capsys, tmp_path):
    return lambda command, objects, *more, config=None: run(capsys, command, *written(tmp_path, objects, config), *more)


@pytest.fixture
def diagnose(call):
    return lambda *arguments, **more: json.loads(call("diagnose", *arguments, "-o", "json", **more).out)["problems"]


STORAGE = [NODE, a_storage_class("disks"), a_claim("data", "disks")]
TERMINATING = edit(a_pod("old", "3", nodeName="n1"), metadata={"deletionTimestamp": "2026-01-01T00:00:00Z"})
QUOTA = build("v1", "ResourceQuota", "budget", spec={"hard": {"requests.cpu": "1"}})
FULL_DISK = edit(
    NODE,
    spec={"taints": [{"key": "node.kubernetes.io/disk-pressure", "effect": "NoSchedule"}]},
    status={"conditions": [{"type": "DiskPressure", "status": "True", "reason": "KubeletHasDiskPressure"}]},
)
SPREAD = {"maxSkew": 1, "topologyKey": "kubernetes.io/hostname", "whenUnsatisfiable": "DoNotSchedule"}
CAUSES = {
    "n1 has DiskPressure": [FULL_DISK, a_pod("web")],
    "no default StorageClass": [*STORAGE[:2], a_claim("data", None), WITH_CLAIM],
    "nodeName bypasses the scheduler": [*STORAGE, PINNED],
    "occupy the nodes that it needs: default/old": [NODE, TERMINATING, a_pod("web", "3")],
    "maxUnavailable resolves to 0": build_rollout(),
    "No node advertises a.io/gpu": [
        NODE,
        a_pod("web", containers=[{"name": "a", "image": "a", "resources": {"limits": {"a.io/gpu": 1}}}]),
    ],
    "app=typo does not match these pods": [
        NODE,
        a_pod("web", topologySpreadConstraints=[SPREAD | {"labelSelector": {"matchLabels": {"app": "typo"}}}]),
    ],
    "no CSIStorageCapacity objects": [
        *STORAGE,
        WITH_CLAIM,
        build("storage.k8s.io/v1", "CSIDriver", "disk.test", spec={"storageCapacity": True}),
    ],
    "denied by a webhook": [
        NODE,
        edit(build_workload(1, "StatefulSet"), status={"observedGeneration": 1}),
        build_event("StatefulSet", "FailedCreate", "denied by a webhook"),
    ],
}


@pytest.mark.sweep
@pytest.mark.parametrize("command", ["diagnose", "explain", "simulate"])
@pytest.mark.parametrize("cause", CAUSES)
def test_root_cause_is_named(call, command, cause):
    assert cause in call(command, CAUSES[cause], *["--all", "--verbose"] * (command == "diagnose")).out


@pytest.mark.parametrize(
    "objects",
    [
        [NODE, TERMINATING, a_pod("web", "5")],
        [FULL_DISK, a_pod("web", "5")],
        build_rollout(strategy={"rollingUpdate": {"maxUnavailable": 1}}),
    ],
)
def test_bystander_is_not_a_root_cause(diagnose, objects):
    assert [one["root_causes"] for one in diagnose(objects)] == [[]]


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("objects", "outcomes", "status"),
    [
        ([], [], 0),
        ([build_workload(1)], ["schedulable"], 0),
        ([build_workload(2)], ["unschedulable", "schedulable"], 3),
        ([a_pod("a", "3"), a_pod("b", "3")], ["unschedulable", "schedulable"], 3),
        ([a_pod("a", "3", nodeName="n1"), a_pod("b", "3", priority=5)], ["preempted", "schedulable"], 3),
        ([QUOTA, build_workload(1)], ["not-created"], 3),
        ([QUOTA, a_pod("web", "2")], ["forbidden"], 3),
        ([PINNED], ["not-started"], 3),
        ([report(a_pod("web"), "timeout", "SchedulerError")], ["disputed"], 3),
        ([a_pod("web", schedulerName="other")], ["unknown"], 3),
        ([edit(a_pod("web"), metadata={"annotations": SOURCE_ANNOTATION})], ["unknown"], 3),
        ([a_pod("web", schedulingGates=[{"name": "a"}])], ["gated"], 3),
    ],
)
def test_outcomes_and_exit_codes(call, diagnose, objects, outcomes, status):
    for flags in ((), ("--anonymise",)):
        assert [one["outcome"] for one in diagnose([NODE, *objects], *flags)] == outcomes
    for command in ("diagnose", "simulate"):
        assert call(command, [NODE, *objects], "--fail-on", "pending").status == status


@pytest.mark.parametrize(("command", "result"), [("explain", "would be scheduled"), ("simulate", "Attempts")])
def test_report_leads_when_the_simulation_differs(call, command, result):
    out = call(command, [NODE, report(a_pod("web"), "0/3 nodes are available: 3 Insufficient cpu.")]).out
    assert out.index("3 Insufficient cpu") < out.rindex("The report covers 3 nodes") < out.index(result)


@pytest.mark.parametrize(("resource", "differs"), [("cpu", False), ("memory", True)])
def test_reasons_are_compared(diagnose, resource, differs):
    (one,) = diagnose([NODE, report(a_pod("web", "9"), f"0/2 nodes are available: 2 Insufficient {resource}.")])
    assert f"Unschedulable: Insufficient {resource}" in one["reason"]
    assert bool(one["disagreement"]) == differs


@pytest.mark.parametrize("command", [["explain", "--fixes"], ["simulate"], ["diagnose", "--fixes"]])
@pytest.mark.parametrize("output", ["table", "json"])
def test_nothing_fits_on_a_described_node(call, command, output):
    objects = [
        edit(a_node("n1", zone="a"), metadata={"annotations": SOURCE_ANNOTATION}),
        a_pod("single"),
        build_workload(1),
    ]
    out = call(command[0], objects, *command[1:], "-o", output).out.partition("final_node_info")[0]
    assert "unknown" in out.lower()
    assert "n1" not in out
    assert "1 of 1" not in out


def test_latest_event_of_the_same_pod_is_reported(diagnose):
    events = [build_event("Pod", "FailedMount", f"at {hour}", hour) for hour in (1, 3, 2)]
    stale = [build_event("Pod", "FailedMount", "gone", uid="other"), build_event("Pod", "FailedScheduling", "over")]
    (one,) = diagnose([NODE, PINNED, *events, *stale, build_event(["Pod"], "FailedMount", 5)])
    assert one["reported"] == [{"source": "Event", "reason": "FailedMount", "message": "at 3"}]


def test_both_event_apis_give_the_same_objects():
    core, new = (read([str(REAL / f"{name}.json.gz")], None).manifests for name in ("events", "events-events.k8s.io"))
    assert core == new
    assert len(core) == 59


@pytest.mark.parametrize("state", [{"waiting": {"reason": "ErrImagePull"}}, {"waiting": 3}, "odd", [1], 1.5])
def test_container_state_of_any_type_is_accepted(diagnose, state):
    (one,) = diagnose([NODE, edit(PINNED, status={"containerStatuses": [{"name": "main", "state": state}]})])
    assert ("ErrImagePull" in one["reason"]) == ("ErrImagePull" in str(state))


def test_one_attempt_per_shape_and_fixes_on_demand(diagnose):
    objects = [
        NODE,
        *(own(a_pod(f"web-{number}", nodeSelector={"a": "b"}), "ReplicaSet", "web") for number in range(5)),
    ]
    with patch.object(Diagnoser, "_simulate", autospec=True, side_effect=Diagnoser._simulate) as simulate:
        (one,) = diagnose(objects)
    assert (simulate.call_count, one["affected"], "fix" in one) == (1, 5, False)
    assert diagnose([NODE, a_pod("web", "5")], "--fixes")[0]["fix"]["outcome"] == "fits"


@pytest.mark.parametrize(("output", "text"), [("html", "&lt;b&gt;|"), ("markdown", r"\<b\>\| x"), ("table", "<b>| x")])
def test_messages_stay_text_and_anonymising_drops_them(call, output, text):
    objects = [a_node("payroll"), report(a_pod("payroll", namespace="payroll"), "<b>|\n x\x1b payroll")]
    assert text in call("diagnose", objects, "-o", output).out
    out = call("diagnose", objects, "-o", output, "--anonymise").out
    assert "reports Unschedulable" in out
    assert "payroll" not in out


def test_fix_states_its_risk_before_its_commands(call):
    out = call(
        "diagnose", [NODE, a_pod("web", nodeSelector={"a": "b"}), a_pod("big", "4100m")], "--fixes", "--verbose"
    ).out
    assert out.index("Risk: ") < out.rindex("    kubectl ")


@pytest.mark.parametrize("output", ["table", "markdown", "html"])
def test_pasted_commands_stop_at_a_failed_backup_or_dry_run(call, output):
    lines = call("diagnose", [NODE, a_pod("big", "4100m")], "--fixes", "-o", output).out.splitlines()
    endings = [line.endswith(("&&", "&amp;&amp;")) for line in lines if "backup.json" in line]
    assert endings == [True, True, False]


def test_an_anonymised_report_names_no_custom_kind_and_says_what_was_dropped(capsys, tmp_path):
    custom = {"discovery": "read", "lists": {"as.payroll.test": "forbidden"}, "unlisted_groups": ["b.payroll.test"]}
    record = {"format": 1, "coverage": {"lists": {"events": "read"}, "custom": custom}}
    dump = {"apiVersion": "v1", "kind": "List", "podium": record, "items": [NODE, a_pod("web")]}
    (path := tmp_path / "dump.json").write_text(json.dumps(dump))
    out = run(capsys, "diagnose", "-f", path, "--anonymise", "-o", "json").out
    assert "payroll" not in out
    assert {"events", "custom resources"} <= set(json.loads(out)["not_in_input"])


def test_anonymising_renames_profiles(diagnose):
    config = {"apiVersion": "kubescheduler.config.k8s.io/v1", "kind": "KubeSchedulerConfiguration"}
    config["profiles"] = [{"schedulerName": "payroll"}]
    (one,) = diagnose([NODE, a_pod("web", schedulerName="payroll")], "--anonymise", config=config)
    assert one["outcome"] == "schedulable"


def test_anonymising_keeps_fields_that_the_engine_reads():
    rules = [{"action": "RestartAllContainers", "exitCodes": {"operator": "In", "values": [42]}}]
    container = {"name": "a", "image": "payroll", "restartPolicy": "Never", "restartPolicyRules": rules}
    pod = a_pod("web", containers=[container], volumes=[{"name": "a", "image": {"reference": "payroll"}}])
    budget = {"spec": {"unhealthyPodEvictionPolicy": "AlwaysAllow"}, "status": {"currentHealthy": 1, "expectedPods": 2}}
    unchanged = [
        edit(NODE, status={"declaredFeatures": ["RestartAllContainersOnContainerExits"]}),
        edit(QUOTA, spec={"scopes": ["NotBestEffort"]}, status={"used": {"count/pods": "1"}}),
        build("v1", "LimitRange", "a", spec={"limits": [{"type": "Pod", "maxLimitRequestRatio": {"cpu": "2"}}]}),
        build("policy/v1", "PodDisruptionBudget", "a", **budget),
    ]
    template = {"spec": pod["spec"] | {"restartPolicy": "Never"}}
    cron = build(
        "batch/v1", "CronJob", "a", spec={"schedule": "@daily", "jobTemplate": {"spec": {"template": template}}}
    )
    *others, cron = anonymise_input([*unchanged, cron], {})[0]
    assert [one | {"metadata": None} for one in others] == [one | {"metadata": None} for one in unchanged]
    spec = cron["spec"]["jobTemplate"]["spec"]["template"]["spec"]
    assert spec["containers"][0]["restartPolicyRules"] == rules
    assert spec["volumes"][0]["image"]["reference"] == spec["containers"][0]["image"] == "image-1"


@pytest.mark.django_db
def test_stored_cluster(capsys):
    cluster = a_cluster(more=[a_pod("big", "9")])
    ran = run(capsys, "diagnose", "--cluster", cluster.name, "--kube-version", "1.36", "--anonymise", "--show-notes")
    assert ran.out.startswith("1 problem: 1 pod Pending. 4 pending pods can be scheduled (default/")
    assert "Simulating Kubernetes 1.36" in ran.err


@pytest.mark.parametrize(
    ("fields", "options", "words"),
    [
        ({"nodeNam": "a"}, (), "Warnings omitted"),
        ({"nodeNam": "a"}, ("-o", "json", "--show-notes"), "Warnings omitted"),
        ({"cpu": "payroll"}, ("--skip-invalid",), "Warnings omitted"),
        ({"cpu": "payroll"}, (), "objects.json:1: invalid"),
    ],
)
def test_anonymising_leaves_no_name_on_standard_error(capsys, tmp_path, fields, options, words):
    custom = build("payroll.test/v1", "Payroll", "payroll")
    files = written(tmp_path, [a_node("payroll"), a_pod("payroll", namespace="payroll", **fields), custom])
    ran = run(capsys, "diagnose", *files, "--anonymise", *options)
    assert words in ran.err
    assert "payroll" not in (ran.out + ran.err).lower()
