"""Stories of deletions, with what is left at their end. `tests/cluster/test_garbage.py` confirms them."""

from typing import NamedTuple

from scheduler.engine.commands import OWN_GRACE_PERIOD, DeleteObject
from scheduler.engine.objects import kind_of, merge_patch
from scheduler.engine.objects.kinds import build_key
from tests.what_if import manifests as build

CLAIM = "PersistentVolumeClaim"
CLAIM_SPEC = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
SHOWN_KINDS = ("Service", "CronJob", "Job", "StatefulSet", "Pod", CLAIM)


class Step(NamedTuple):
    """`owners` are objects that were added before, and the first is the controller if `is_controlled`."""

    action: str
    manifest: dict
    owners: tuple = ()
    is_controlled: bool = False


def add(manifest, *owners, is_controlled=False):
    return Step("add", manifest, owners, is_controlled)


def delete(manifest):
    return Step("delete", manifest)


def change(manifest, **spec):
    return Step("change", manifest | {"spec": spec})


def build_service(name, **metadata):
    spec = {"type": "ExternalName", "externalName": "example.test"}
    return {"apiVersion": "v1", "kind": "Service", "metadata": {"name": name, **metadata}, "spec": spec}


def build_claim(name):
    return {"apiVersion": "v1", "kind": CLAIM, "metadata": {"name": name}, "spec": CLAIM_SPEC}


def build_policy(when_deleted, when_scaled):
    return {"persistentVolumeClaimRetentionPolicy": {"whenDeleted": when_deleted, "whenScaled": when_scaled}}


def build_set(when_deleted, when_scaled):
    templates = [{"metadata": {"name": "data"}, "spec": CLAIM_SPEC}]
    fields = {"podManagementPolicy": "Parallel", "volumeClaimTemplates": templates}
    return build.workload("StatefulSet", "db", 2, "10m", fields=fields | build_policy(when_deleted, when_scaled))


def build_references(step, get_uid):
    return [
        {"apiVersion": owner["apiVersion"], "kind": owner["kind"], "name": owner["metadata"]["name"]}
        | {"uid": get_uid(owner), "controller": step.is_controlled and number == 0}
        for number, owner in enumerate(step.owners)
    ]


def describe_objects(metadata):
    """Return words such as `pod<owner,owner`, with `!` after a Terminating object. A Job's pods have no name."""
    words = []
    for item in metadata:
        owners = sorted(owner["name"] for owner in item.get("ownerReferences") or ())
        name = "pod" if owners == ["run"] else item["name"]
        words.append(name + "!" * bool(item.get("deletionTimestamp")) + "<" * bool(owners) + ",".join(owners))
    return " ".join(sorted(words))


def _identify(manifest):
    return build_key(kind_of(manifest["apiVersion"], manifest["kind"]), "default", manifest["metadata"]["name"])


def play_step(world, step):
    state, key = world.simulation, _identify(step.manifest)
    if step.action == "add":
        references = build_references(step, lambda owner: state.cluster.get(*_identify(owner)).uid)
        metadata = {"uid": f"uid-{state.seq}", "ownerReferences": references or None}
        world.add(key[0], merge_patch(step.manifest, {"metadata": metadata}))
    elif step.action == "change":
        world.update(key[0], merge_patch(state.get_manifest(key), {"spec": step.manifest["spec"]}))
    else:
        world.do(DeleteObject(*key, grace_seconds=OWN_GRACE_PERIOD))


def describe_world(world):
    state = world.simulation
    keys = [(kind, "default", value.name) for kind in SHOWN_KINDS for value in state.objects(kind)]
    return describe_objects(state.get_manifest(key)["metadata"] for key in keys)


A, B, C, D = map(build_service, "abcd")
ORPHANING = build_service("b", finalizers=["orphan"])
JOB = build.workload("Job", "run", cpu="10m")
CRON_SPEC = {"schedule": "0 0 1 1 *", "suspend": True, "jobTemplate": {"spec": JOB["spec"]}}
CRON = {"apiVersion": "batch/v1", "kind": "CronJob", "metadata": {"name": "cron"}, "spec": CRON_SPEC}
DRIVER, WORKER = build.pod("driver", "n0", "10m"), build.pod("worker", "n0", "10m")
READER = build.pod("reader", "n0", "10m", **build.mounting("data-db-1"))
WAITER = build.pod("reader", "", "10m", **build.mounting("data-db-1"))
GLOBAL = build.priority_class("global", 1)
KEEPS, ON_DELETE = build_set("Retain", "Retain"), build_set("Delete", "Retain")
ON_SCALE, ALWAYS = build_set("Retain", "Delete"), build_set("Delete", "Delete")
SHRINK, SHIFT = change(KEEPS, replicas=1), change(KEEPS, ordinals={"start": 1})
ADD_RULES = change(KEEPS, **build_policy("Delete", "Delete"))
DROP_RULES = change(KEEPS, **build_policy("Retain", "Retain"))

CASES = {
    "a CronJob": ([add(CRON), add(JOB, CRON, is_controlled=True), delete(CRON)], ""),
    "a pod's pod": ([add(DRIVER), add(WORKER, DRIVER, is_controlled=True), add(A, WORKER), delete(DRIVER)], ""),
    "a dependent": ([add(A), add(B, A), delete(B)], "a"),
    "one of two owners": ([add(A), add(B), add(C, A, B, is_controlled=True), delete(A)], "b c<b"),
    "both owners": ([add(A), add(B), add(C, A, B), delete(A), delete(B)], ""),
    "a diamond": ([add(A), add(B, A), add(C, A), add(D, B, C), delete(A)], ""),
    "a cluster-scoped owner": ([add(GLOBAL), add(JOB, GLOBAL), delete(GLOBAL)], ""),
    "the finalizer orphan": ([add(A), add(ORPHANING, A), add(C, B), delete(A)], "c"),
    "retained claims": ([add(KEEPS), SHRINK, delete(KEEPS)], "data-db-0 data-db-1"),
    "whenDeleted": ([add(ON_DELETE), delete(KEEPS)], ""),
    "whenDeleted, scaled": ([add(ON_DELETE), SHRINK], "data-db-0<db data-db-1<db db db-0<db"),
    "whenDeleted, scaled and deleted": ([add(ON_DELETE), SHRINK, delete(KEEPS)], ""),
    "whenScaled": ([add(ON_SCALE), SHRINK, delete(KEEPS)], "data-db-0"),
    "both rules": ([add(ALWAYS), SHRINK], "data-db-0<db db db-0<db"),
    "a replaced pod": ([add(ON_SCALE), delete(build.pod("db-1"))], "data-db-0 data-db-1 db db-0<db db-1<db"),
    "shifted ordinals": ([add(ON_SCALE), SHIFT], "data-db-1 data-db-2 db db-1<db db-2<db"),
    "a later rule": ([add(KEEPS), SHRINK, ADD_RULES, delete(KEEPS)], "data-db-1"),
    "a dropped rule": ([add(ALWAYS), DROP_RULES, delete(KEEPS)], "data-db-0 data-db-1"),
    "another controller's claim": (
        [add(A), add(build_claim("data-db-1"), A, is_controlled=True), add(ALWAYS), delete(KEEPS)],
        "a data-db-1<a",
    ),
    "a claim in use": ([add(ALWAYS), add(READER), delete(KEEPS)], "data-db-1!<db reader"),
    "a claim no longer in use": ([add(ALWAYS), add(READER), delete(KEEPS), delete(READER)], ""),
    "a Pending pod's claim": ([add(ALWAYS), add(WAITER), delete(KEEPS)], "reader"),
    "a claim that blocks its pod": (
        [add(ON_SCALE), add(READER), SHRINK, change(KEEPS, replicas=2)],
        "data-db-0 data-db-1!<db-1 db db-0<db reader",
    ),
}  # fmt: skip
