"""Each kind of shortfall ends in the right root cause, and healthy or changing states raise no alarm."""

import json
import random

import pytest

from scheduler.analysis.causes.root_causes import RootCause
from scheduler.diagnosis.findings import Finding, Symptom
from scheduler.engine.objects import merge_patch
from scheduler.engine.signatures import SIGNATURES, match_signature
from scheduler.manifests.importing.events import normalize_event
from tests.autoscaler_inputs import a_pool
from tests.diagnosis.finding_cases import (
    CASES,
    CLAIM,
    CREATING,
    DEPLOYMENT,
    IMMEDIATE,
    LOST,
    N1,
    N2,
    NEW,
    OLD,
    OLD_CORDON,
    QUIET,
    ROLLING,
    RUNNER,
    SET,
)
from tests.diagnosis.objects import (
    HOUR,
    MOUNT,
    ago,
    assigned,
    budget,
    build,
    condition,
    deleted,
    event,
    failed,
    merge,
    node,
    pod,
    unschedulable,
    waiting,
    workload,
)
from tests.scheduler.builders import a_volume
from tests.scheduler.commands import run, written


@pytest.mark.sweep
@pytest.mark.parametrize("name", CASES)
def test_shortfall_has_one_finding_with_its_root_cause(diagnose, name):
    objects, status, code, subject = CASES[name]
    exit_code, report = diagnose(objects, "--fail-on", "problems")
    found = [(item["status"], item["code"], "{kind}/{name}".format(**item["object"])) for item in report["findings"]]
    assert (exit_code, found) == (3, [(status, code, subject)])
    (finding,) = report["findings"]
    assert finding["remedies"] or finding["next"] or code == "conflict"


@pytest.mark.sweep
@pytest.mark.parametrize("name", QUIET)
def test_healthy_or_changing_state_raises_no_alarm(diagnose, name):
    objects, statuses = QUIET[name]
    exit_code, report = diagnose(objects, "--fail-on", "problems")
    assert (exit_code, [finding["status"] for finding in report["findings"]]) == (0, statuses)


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("objects", "exit_code"),
    [
        (QUIET["starting"][0], 0),
        (QUIET["new pod"][0], 0),
        (CASES["memory"][0], 0),
        (CASES["drain"][0], 0),
        (CASES["no Event"][0], 3),
        (CASES["image"][0], 3),
        (CASES["no scheduler"][0], 3),
        ([N1, unschedulable(cpu="9", age=1)], 3),
        ([N1, failed("OutOfcpu", age=1)], 3),
    ],
)
def test_fail_on_pending_is_about_pods_that_do_not_start(diagnose, capsys, tmp_path, objects, exit_code):
    assert diagnose(objects, "--fail-on", "pending")[0] == exit_code
    assert run(capsys, "simulate", *written(tmp_path, objects), "--fail-on", "pending").status == exit_code


@pytest.mark.parametrize(
    ("reason", "message"), [("TriggeredScaleUp", "[{a 1->2 (max: 4)}]"), ("Nominated", "nodeclaim/c")]
)
def test_pod_whose_node_is_coming_gets_no_fix(diagnose, reason, message):
    young = unschedulable(cpu="9", age=40)
    (finding,) = diagnose([N1, young, event(young, reason, message, severity="Normal")], "--fixes")[1]["findings"]
    assert (finding["status"], finding["remedies"], finding.get("fix")) == ("waiting", [], None)


def test_symptoms_of_one_cause_are_one_finding_whose_chain_ends_in_it(diagnose):
    other = workload(name="db", replicas=2)
    pods = (
        assigned("web-0", SET, ready=False),
        assigned("db-0", other, ready=False),
        assigned("db-1", other, nodeName="n2"),
    )
    (finding,) = diagnose([LOST, N2, SET, other, *pods])[1]["findings"]
    assert [(item["object"]["name"], item["ready"]) for item in finding["symptoms"]] == [
        ("web", 0),
        ("db", 1),
        ("n1", 0),
    ]
    assert [link["object"]["kind"] for link in finding["chain"]] == ["StatefulSet", "Pod", "Node"]
    assert finding["age_seconds"] == HOUR


@pytest.mark.parametrize(
    ("host_network", "reason", "code"),
    [
        (True, "ErrImagePull", "image-pull"),
        (False, "ErrImagePull", "node-not-ready"),
        (True, "ContainerStatusUnknown", "node-not-ready"),
    ],
)
def test_only_a_pod_on_the_host_network_fails_by_itself_on_an_unready_node(diagnose, host_network, reason, code):
    report = diagnose([node("n1", condition("Ready", "False")), waiting(reason, hostNetwork=host_network)])[1]
    assert report["problems"][0]["root_causes"][0]["code"] == code


def test_broken_claim_comes_before_the_autoscalers_limit(diagnose):
    stuck = unschedulable(**MOUNT)
    limit = event(stuck, "NotTriggerScaleUp", "pod didn't trigger scale-up: 1 max node group size reached")
    (problem,) = diagnose([N1, IMMEDIATE, CLAIM, stuck, limit])[1]["problems"]
    assert [cause["code"] for cause in problem["root_causes"]] == ["no-provisioner", "autoscaler-limit"]


def test_equal_pods_of_different_owners_get_one_fix(diagnose):
    owners = [build("example.com/v1", "Runner", name) for name in "abc"]
    pods = [unschedulable(owner["metadata"]["name"], owner, cpu="3") for owner in owners]
    report = diagnose([N1, assigned(cpu="3"), *owners, *pods], "--fixes")[1]
    (finding,) = report["findings"]
    assert len(finding["symptoms"]) == 3
    assert {problem["fix"]["id"] for problem in report["problems"]} == {finding["fix"]["id"]}


@pytest.mark.parametrize(
    ("name", "command"),
    [
        ("pool limit", """kubectl patch nodepool/general --type=merge -p '{"spec":{"limits":{"cpu":"26"}}}'"""),
        (
            "quota",
            """kubectl patch resourcequota/team -n default --type=merge -p '{"spec":{"hard":{"requests.cpu":"3"}}}'""",
        ),
        ("old revision", "kubectl delete pod/web-0 -n default --wait=false"),
    ],
)
def test_first_remedy_changes_the_root_cause(diagnose, name, command):
    assert diagnose(CASES[name][0])[1]["findings"][0]["remedies"][0]["commands"] == [command]


@pytest.mark.parametrize("users", [[assigned("a")], [unschedulable(**MOUNT)]], ids=["unused", "used"])
@pytest.mark.parametrize("spec", [{"storageClassName": None}, {"storageClassName": "", "volumeName": "disk-ab"}])
def test_chain_of_an_unbound_claim_ends_in_the_volume_that_nearly_matches(diagnose, users, spec):
    volume = merge(a_volume("disk-a", ""), spec={"accessModes": ["ReadOnlyMany"]}, status={"phase": "Available"})
    (finding,) = diagnose([N1, volume, merge(CLAIM, spec=spec), *users])[1]["findings"]
    assert "disk-a" in finding["chain"][-1]["text"].split()
    assert "ReadWriteOnce" in finding["chain"][-1]["text"]


@pytest.mark.parametrize(
    ("message", "code"),
    [
        ("runc create failed: error loading seccomp filter: errno 524: unknown", "bpf-limit"),
        ('failed to get sandbox image "pause:3.9": failed to pull image: i/o timeout', "sandbox-image"),
        ('failed to setup network for sandbox "a": plugin type="calico" failed: Unauthorized', "network-token"),
        ('failed to setup network for sandbox "a": open /run/flannel/subnet.env: no such file', "network-config"),
        ("mount.nfs: access denied by server while mounting a:/b", "share-denied"),
        ("mount.nfs: Connection timed out", "share-unreachable"),
        ('Failed to pull image "a": 403 Forbidden', "image-denied"),
        ('failed to get Plugin from volumeSpec for volume "a" err=no volume plugin matched', "volume-type"),
        ("could not create volume: UnauthorizedOperation", "cloud-permission"),
    ],
)
def test_specific_signature_wins_over_a_general_one(message, code):
    assert match_signature(message)[0].code == code


@pytest.mark.parametrize(
    ("name", "message", "command"),
    [
        (
            "NamespaceDeletionDiscoveryFailure",
            "APIs: metrics.k8s.io/v1beta1: stale",
            "kubectl delete apiservice/v1beta1.metrics.k8s.io",
        ),
        (
            "NamespaceContentRemaining",
            "Some resources are remaining: as.a.test has 1 resource instances",
            "kubectl get as.a.test -n old -o yaml",
        ),
    ],
)
def test_remedy_for_a_terminating_namespace_names_what_it_waits_for(diagnose, name, message, command):
    namespace = build(
        "v1", "Namespace", "old", namespace="", status={"conditions": [condition(name, "True", "", message)]}
    )
    (finding,) = diagnose([N1, assigned(), deleted(namespace)])[1]["findings"]
    assert [command] in [remedy["commands"] for remedy in finding["remedies"]]


def test_failing_new_revision_offers_a_rollback(diagnose):
    objects = [N1, *ROLLING, assigned("old", OLD), waiting("ErrImagePull", "", "new", NEW)]
    remedies = diagnose(objects)[1]["findings"][0]["remedies"]
    assert remedies[-1]["commands"] == ["kubectl rollout undo deployment/web -n default --to-revision=1"]


def test_all_clear_states_its_limits(diagnose, capsys, tmp_path):
    objects = [N1, assigned(owner=RUNNER)]
    report = diagnose(objects)[1]
    assert (report["is_incomplete"], report["checked"]["pod"]) == (False, 1)
    assert {"events", "custom resources"} <= set(report["not_in_input"])
    assert any("Runner" in text for text in report["not_in_input"])
    exit_code, report = diagnose([N1], "--fail-on", "problems")
    assert (exit_code, report["is_incomplete"]) == (3, True)
    assert "very pod has" not in report["summary"]


def test_age_counts_from_the_time_of_a_dump(capsys, tmp_path):
    record = {"format": 1, "coverage": {"read_at": ago(-HOUR)}}
    (tmp_path / "dump.json").write_text(
        json.dumps({"apiVersion": "v1", "kind": "List", "podium": record, "items": QUIET["new pod"][0]})
    )
    assert run(capsys, "diagnose", "-f", tmp_path / "dump.json", "--fail-on", "pending").status == 3


@pytest.mark.parametrize("name", ["no scheduler", "rejected", "memory", "old revision"])
def test_explain_names_the_same_root_cause(diagnose, capsys, tmp_path, name):
    objects = CASES[name][0]
    (finding,) = diagnose(objects)[1]["findings"]
    key = finding["symptoms"][0]["pods"][0]
    assert finding["chain"][-1]["text"] in run(capsys, "explain", *written(tmp_path, objects), "--pod", key).out


@pytest.mark.slow
def test_unchecked_fields_of_any_type_do_not_crash(capsys, tmp_path):
    def list_slots(value):
        for key, inner in (
            value.items() if isinstance(value, dict) else enumerate(value) if isinstance(value, list) else ()
        ):
            yield value, key
            yield from list_slots(inner)

    chance = random.Random(1)
    for objects, *_ in CASES.values():
        copies = json.loads(json.dumps(objects))
        parts = [
            part
            for copy in copies
            for part in (
                copy.get("status"),
                copy.get("involvedObject"),
                "example" in copy["apiVersion"] and copy.get("spec"),
            )
        ]
        parent, key = chance.choice([slot for part in parts for slot in list_slots(part)])
        parent[key] = chance.choice([[], [[]], {}, {"a": 1}, 1.5, -1, "", True])
        assert run(capsys, "diagnose", *written(tmp_path, copies)).status in (0, 1)


def test_probe_event_keeps_no_command_or_address():
    kept = normalize_event(
        event(CREATING, "Unhealthy", 'Liveness probe failed: Get "http://a/?token=t": context deadline exceeded')
    )
    assert kept["message"] == "Liveness probe failed: context deadline exceeded"
    assert (
        normalize_event(event(CREATING, "FailedPreStopHook", "Exec hook ([login t]) failed"))["message"]
        == "A lifecycle hook failed"
    )
    assert normalize_event(event(CREATING, "Started", "main", severity="Normal")) is None


def test_signature_names_cannot_carry_other_text():
    assert match_signature('secret "a; rm" not found') is None
    assert all("{name}" not in signature.advice or "(?P<name>" in signature.pattern for signature in SIGNATURES)


@pytest.mark.parametrize(
    ("other", "spec", "codes"),
    [(N2, {}, ["imbalance"]), (node("n2", taints=["gpu"]), {}, []), (N2, {"nodeSelector": {"pool": "a"}}, [])],
    ids=["free", "tainted", "not selected"],
)
def test_empty_node_beside_a_full_one_is_a_note_if_pods_could_move(diagnose, other, spec, codes):
    replica_set = workload("ReplicaSet", "web-1", owner=DEPLOYMENT)
    labelled = merge(N1, metadata={"labels": {"pool": "a"}})
    objects = [labelled, other, DEPLOYMENT, replica_set, assigned(owner=replica_set, cpu="3", **spec)]
    exit_code, report = diagnose(objects, "--fail-on", "problems")
    assert (exit_code, [finding["code"] for finding in report["findings"]]) == (0, codes)


@pytest.mark.parametrize(
    ("error", "advice"),
    [("container app not found", "resourceFieldRef.containerName"), ("unsupported fieldPath", "No storage driver")],
)
def test_volume_that_the_kubelet_builds_is_not_blamed_on_a_driver(diagnose, error, advice):
    stuck = waiting("ContainerCreating", volumes=[{"name": "info", "downwardAPI": {}}])
    failure = event(stuck, "FailedMount", f'MountVolume.SetUp failed for volume "info" : {error}')
    (finding,) = diagnose([N1, stuck, failure])[1]["findings"]
    assert advice in finding["next"]
    assert not finding["remedies"]


@pytest.mark.parametrize(("nodes", "codes"), [([N1, N2], ["one-node"]), ([N1], [])])
def test_replicas_on_one_node_are_a_note_if_there_is_another(diagnose, nodes, codes):
    owner = workload(replicas=2)
    report = diagnose([*nodes, owner, assigned("web-0", owner), assigned("web-1", owner)])[1]
    assert [finding["code"] for finding in report["findings"] if finding["status"] == "note"] == codes


def test_fixes_for_two_claims_do_not_take_the_same_volume(diagnose):
    objects = [N1]
    for name in "ab":
        claim = merge(CLAIM, metadata={"name": name}, spec={"storageClassName": ""})
        volume = merge(
            a_volume(f"disk-{name}", ""), spec={"accessModes": ["ReadOnlyMany"]}, status={"phase": "Available"}
        )
        mount = {"name": "data", "persistentVolumeClaim": {"claimName": name}}
        objects += [claim, volume, unschedulable(name, volumes=[mount])]
    titles = [finding["fix"]["title"] for finding in diagnose(objects, "--fixes")[1]["findings"]]
    assert [title.split()[-1] for title in titles] == ["`disk-a`", "`disk-b`"]


@pytest.mark.parametrize(
    ("reason", "message", "is_stale"),
    [
        ("SchedulerError", "pod a is in the cache, so can't be assumed", True),
        ("Unschedulable", "0/3 nodes are available: 2 Insufficient cpu.", True),
        ("Unschedulable", "0/3 nodes are available: 3 Insufficient cpu.", False),
    ],
)
def test_report_that_contradicts_itself_blames_the_scheduler(diagnose, reason, message, is_stale):
    stuck = pod(status={"conditions": [condition("PodScheduled", "False", reason, message)]})
    (finding,) = diagnose([N1, N2, node("n3"), stuck])[1]["findings"]
    assert (finding["code"] == "stale-scheduler") is is_stale


@pytest.mark.parametrize(("name", "codes"), [("cluster-autoscaler", ["kept-node"]), ("other", [])])
def test_underused_node_that_an_autoscaler_keeps_is_a_note(diagnose, name, codes):
    owner = workload(name=name)
    report = diagnose([N1, N2, owner, assigned(f"{name}-0", owner, cpu="1"), assigned("bare", nodeName="n2")])[1]
    assert [finding["code"] for finding in report["findings"]] == codes
    assert all("default/bare has no controller" in finding["chain"][-1]["text"] for finding in report["findings"])


@pytest.mark.parametrize(("policy", "codes"), [("WhenEmpty", ["kept-node"]), ("WhenEmptyOrUnderutilized", [])])
def test_underused_node_that_karpenter_keeps_is_a_note(diagnose, policy, codes):
    owner, pool = workload(), a_pool(spec={"disruption": {"consolidationPolicy": policy, "consolidateAfter": "0s"}})
    managed = merge_patch(N1, {"metadata": {"labels": {"karpenter.sh/nodepool": "general"}}})
    findings = diagnose([managed, N2, pool, owner, assigned(owner=owner)])[1]["findings"]
    assert [finding["code"] for finding in findings] == codes
    assert all("NodePool general has consolidationPolicy" in finding["chain"][-1]["text"] for finding in findings)


def test_operator_is_asked_before_its_budget_is_overridden(diagnose):
    (finding,) = diagnose([OLD_CORDON, N2, RUNNER, assigned(owner=RUNNER), budget(minAvailable=1)])[1]["findings"]
    assert [(remedy["risk"], len(remedy["commands"])) for remedy in finding["remedies"]] == [("low", 0), ("high", 1)]


def test_users_budget_for_an_operators_replica_set_is_simply_loosened(diagnose):
    replicas = workload("ReplicaSet", owner=RUNNER)
    report = diagnose([OLD_CORDON, N2, RUNNER, replicas, assigned(owner=replicas), budget(minAvailable=1)])[1]
    assert [len(remedy["commands"]) for remedy in report["findings"][0]["remedies"]] == [1]


def test_budget_keeps_an_underused_node_from_the_autoscaler(diagnose):
    owner = workload(name="cluster-autoscaler")
    report = diagnose(
        [
            N1,
            node("n2", cpu="1"),
            owner,
            assigned("cluster-autoscaler-0", owner),
            budget(minAvailable=1),
            assigned("big", nodeName="n2", cpu="1") | {"metadata": {"name": "big"}},
        ]
    )[1]
    kept = next(finding for finding in report["findings"] if finding["code"] == "kept-node")
    assert "PodDisruptionBudget keep" in kept["chain"][-1]["text"]


def test_unknown_refusal_names_the_field_of_the_template(diagnose):
    owner = workload(pod_spec={"securityContext": {"fsGroup": 1}})
    refusal = event(owner, "FailedCreate", 'pods "web-0" is forbidden: SecurityContext.FSGroup is forbidden')
    assert "spec.securityContext.fsGroup" in diagnose([N1, owner, refusal])[1]["findings"][0]["next"]


def test_zone_that_the_cluster_is_not_in_is_corrected_before_a_node_is_added(diagnose):
    zone = "topology.kubernetes.io/zone"
    terms = {"nodeSelectorTerms": [{"matchExpressions": [{"key": zone, "operator": "In", "values": ["east-1a"]}]}]}
    stuck = unschedulable(affinity={"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": terms}})
    (finding,) = diagnose([merge(N1, metadata={"labels": {zone: "east-1b"}}), stuck], "--fixes")[1]["findings"]
    assert finding["fix"]["kind"] == "affinity-value"


def test_a_bare_pod_is_labelled_with_its_state_because_only_workloads_count_as_down():
    cause = RootCause("No node fits.", "")
    subjects = (("Pod", "default", "p"), ("Deployment", "default", "web"))
    findings = [Finding("", (Symptom(subject, cause, 0, 1, "Pending", 1),)) for subject in subjects]
    assert [(finding.label, finding.status) for finding in findings] == [("Pending", "down"), ("Down", "down")]
