"""Unapplied manifests, admission, controllers and eviction. The answers were seen on a real 1.34 control plane."""

import gzip
import io
import json
from pathlib import Path

import pytest
from django.core.management import call_command

from scheduler import services, store
from scheduler.analysis.playing.dry_run import dry_run
from scheduler.engine.commands import ChangeProfile, DrainNodes, UpdateObject
from scheduler.engine.errors import Invalid, Refused
from scheduler.engine.simulation.batch import load_simulation
from scheduler.engine.state.evictions import plan_drain
from scheduler.management.offline import read
from scheduler.manifests.importing.order import newest_us
from scheduler.models import Cluster, KubeObject, Pod
from scheduler.services.writing.projection import differences
from tests.engine.policy_cases import CASES, check_policy, quota
from tests.engine.workload_world import a_united_deployment
from tests.scheduler.builders import a_claim, a_cluster, a_node, a_pod, a_storage_class, a_volume

DATA = Path(__file__).parents[2] / "data"
ON = ChangeProfile({}, {"controllers": True})
TEMPLATE = {"metadata": {"labels": {"app": "w"}}, "spec": a_pod("w", cpu="1")["spec"]}
SPEC = {"replicas": 3, "selector": {"matchLabels": {"app": "w"}}, "template": TEMPLATE}
JOB = {"parallelism": 3, "template": TEMPLATE}
CLAIM = {"metadata": {"name": "data"}, "spec": a_claim("data", "ssd")["spec"]}


def path_of(name):
    return str(DATA / "workloads" / f"{name}.yaml")


def load(name, *, controllers):
    manifests = read([path_of(name)], None).manifests
    return dry_run(load_simulation(manifests, {}, start_us=newest_us(manifests) or 0), [ON] * controllers).after


def run(*arguments):
    out = io.StringIO()
    call_command(*arguments, stdout=out, stderr=io.StringIO())
    return out.getvalue()


def workload(kind="Deployment", spec=SPEC, group="apps/v1"):
    return {"apiVersion": group, "kind": kind, "metadata": {"name": "w"}, "spec": spec}


@pytest.fixture
def answer(tmp_path):
    def answer(command, objects, *flags):
        file = tmp_path / "objects.json"
        file.write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": [a_node("n", cpu="2"), *objects]}))
        return json.loads(run(command, "-f", str(file), "-o", "json", *flags))

    return answer


@pytest.mark.parametrize(("policy", "new", "expected"), CASES)
def test_admission(policy, new, expected):
    error = check_policy(policy, new)
    assert expected in error
    assert bool(error) == bool(expected)


@pytest.mark.sweep
@pytest.mark.parametrize("command", ["explain", "simulate"])
@pytest.mark.parametrize(
    ("name", "expected"),
    [
        ("admission", "exceeded quota: team-budget"),
        ("never-created", 'Reported by the cluster: pods "api-6d5f7-x2k4p" is forbidden'),
        ("workload-dropped", "shop/indexer: 0 of 3 replicas scheduled, 3 Pending"),
        ("workload-only", "shop/web: 2 of 3 replicas scheduled, 1 Pending"),
        ("quota", "2 of 4 replicas scheduled, 2 not created\n    Not created: pods"),
    ],
)
def test_commands_account_for_every_replica(command, name, expected):
    assert expected in run(command, "-f", path_of(name))


def test_a_new_volume_becomes_available():
    assert json.loads(run("simulate", "-f", path_of("fresh-volume"), "-o", "json"))["bindings"] == {"shop/db": "birch"}


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("manifest", "counts"),
    [
        (workload("ReplicaSet"), (3, 2, 1)),
        (workload("CloneSet", group="apps.kruise.io/v1alpha1"), (3, 2, 1)),
        (workload("StatefulSet", SPEC | {"replicas": 5, "volumeClaimTemplates": [CLAIM]}), (5, 2, 1)),
        (workload("DaemonSet", {"selector": SPEC["selector"], "template": TEMPLATE}), (1, 1, 0)),
        (workload("Job", JOB, "batch/v1"), (3, 2, 1)),
        (workload("CronJob", {"schedule": "@daily", "jobTemplate": {"spec": JOB}}, "batch/v1"), (3, 2, 1)),
    ],
    ids=lambda value: value["kind"] if isinstance(value, dict) else "",
)
def test_each_kind_is_expanded(answer, manifest, counts):
    objects = [manifest, a_storage_class("ssd")]
    (report,), (explained,) = answer("simulate", objects)["workloads"], answer("explain", objects)
    assert (report["desired"], report["scheduled"], report["pending"]) == counts
    assert explained["workload"] == report
    assert ("fit_error" in explained) == bool(report["pending"])


def test_a_united_deployment_is_expanded(answer):
    (report,) = answer("simulate", [a_united_deployment(4)])["workloads"]
    assert (report["kind"], report["scheduled"] + report["pending"]) == ("UnitedDeployment", 4)


def test_what_is_not_expanded(answer):
    assert answer("simulate", [workload(), a_pod("w-0")])["pop_order"] == ["default/w-0"]
    assert answer("simulate", [workload(), a_pod("other")], "--no-workloads")["pop_order"] == ["default/other"]
    assert "workload" not in answer("explain", [workload(), a_pod("other")], "--pod", "other")


def test_quota_used_by_pods_that_are_not_in_the_input_counts(answer):
    objects = [workload(), quota({"pods": "10"}) | {"status": {"used": {"pods": "9"}}}]
    assert answer("simulate", objects)["workloads"][0]["not_created"] == 2


def test_an_ephemeral_volume_gets_its_claim(answer):
    pod = a_pod("p", volumes=[{"name": "data", "ephemeral": {"volumeClaimTemplate": {"spec": CLAIM["spec"]}}}])
    assert answer("simulate", [pod, a_storage_class("ssd")])["bindings"] == {"default/p": "n"}


@pytest.mark.parametrize("is_installed", [True, False])
def test_an_immediate_claim_is_provisioned_only_by_a_known_driver(answer, is_installed):
    driver = {"apiVersion": "storage.k8s.io/v1", "kind": "CSIDriver", "metadata": {"name": "disk.test"}}
    objects = [workload("StatefulSet", SPEC | {"volumeClaimTemplates": [CLAIM]}), *[driver] * is_installed]
    objects.append(a_storage_class("ssd") | {"volumeBindingMode": "Immediate"})
    assert len(answer("simulate", objects)["bindings"]) == 2 * is_installed


def test_a_failed_job_stays_failed():
    assert not load("failed-job-runs-again", controllers=True).pods


@pytest.mark.parametrize(("effect", "pods"), [("NoSchedule", 2), ("NoExecute", 1)])
def test_a_daemon_pod_survives_only_a_no_schedule_taint(effect, pods):
    simulation = load("daemonset-noschedule", controllers=True)
    node = simulation.get_manifest(("Node", "", "ds-0")) | {"spec": {"taints": [{"key": "x", "effect": effect}]}}
    assert len(dry_run(simulation, [UpdateObject("Node", node)]).after.pods) == pods


@pytest.mark.slow
@pytest.mark.parametrize("left_out", ["", "ReplicaSet"])
def test_controllers_leave_a_settled_import_alone_until_a_template_changes(left_out):
    objects = json.loads(gzip.decompress((DATA / "real-1.36" / "all.json.gz").read_bytes()))["items"]
    objects = [one for one in objects if one["kind"] != left_out]
    simulation = load_simulation(objects, {}, start_us=newest_us(objects))
    settled = dry_run(simulation, [ON])
    assert (settled.created, settled.deleted) == ([], {})
    edited = next(one for one in objects if one["kind"] == "StatefulSet" and one["metadata"]["name"] == "store")
    edited = json.loads(json.dumps(edited))
    edited["spec"]["template"]["spec"]["containers"][0]["image"] = "new:1"
    rolled = dry_run(simulation, [UpdateObject("StatefulSet", edited), ON])
    assert [key.partition("/")[2] for key in rolled.created] == ["store-2", "store-1", "store-0"]


@pytest.mark.parametrize(
    ("name", "node", "controllers", "at_once"),
    [
        ("drain-budget-retry", "dpdb-0", False, 1),
        ("drain-budget-retry", "dpdb-0", True, 1),
        ("drain-budget-without-status", "dpdb-0", True, 1),
        ("drain-unready-pod", "dsick-0", False, 1),
    ],
)
def test_a_drain_finishes_as_budgets_recover(name, node, controllers, at_once):
    simulation = load(name, controllers=controllers)
    assert sum(one.fate not in ("blocked", "stays") for one in plan_drain(simulation, node)) == at_once
    assert not dry_run(simulation, [DrainNodes((node,))]).after.cluster.pods_on(node)


@pytest.mark.parametrize("controllers", [False, True])
def test_a_drain_stays_blocked_when_the_replacement_fits_nowhere(controllers):
    drained = dry_run(load("drain-budget-retry", controllers=controllers), [DrainNodes(("dpdb-0", "dpdb-1"))])
    assert (len(drained.deleted), drained.is_exhausted) == (1, False)


def test_a_drain_knows_of_local_data():
    with pytest.raises(Refused, match=r"the emptyDir data of \S+ would be lost"):
        load("drain-emptydir", controllers=False).handle(DrainNodes(("dempty-0",)))


@pytest.mark.django_db(transaction=True)
def test_an_import_initializes_unapplied_objects_and_reports_the_rest():
    for name, text in (("admission", "team-budget"), ("workload-only", "Step, or simulate them"), ("fresh-volume", "")):
        out = io.StringIO()
        call_command("import_cluster", name, "-f", path_of(name), stdout=out, stderr=out)
        assert text in out.getvalue()
    cluster = Cluster.objects.get(name="fresh-volume")
    assert services.cycle_step(cluster.pk).decision.node == "birch"
    assert not Pod.objects.filter(cluster__name="admission").exists()
    assert not differences(cluster.pk)


@pytest.mark.django_db(transaction=True)
def test_new_objects_are_admitted_bound_and_undone_in_one_step():
    cluster = a_cluster(pods=0, more=[quota({"pods": "2"}), a_volume("v", "manual")])
    with pytest.raises(Invalid, match="exceeded quota"):
        services.objects_apply(cluster.pk, [a_pod("third")])
    services.objects_apply(cluster.pk, [a_claim("c", "manual")])
    assert KubeObject.objects.get(name="c").manifest["spec"]["volumeName"] == "v"
    services.undo(cluster.pk)
    assert not store.state_at(cluster.pk).objects("PersistentVolumeClaim")
