"""Pods and nodes, with what a real API server says about them. `tests/cluster/test_facts.py` checks that."""

from scheduler.engine.objects import merge_patch

RUNS = {"ready": True, "started": True, "state": {"running": {}}}
STARTS = {"started": False, "state": {"running": {}}}
READY, INITIALIZED = ({"type": name, "status": "True"} for name in ("Ready", "Initialized"))
INIT, SIDECAR = {}, {"restartPolicy": "Always"}


def waits(reason):
    return {"state": {"waiting": {"reason": reason}}}


def ended(code, reason="", **fields):
    return {"state": {"terminated": {"exitCode": code, "reason": reason, **fields}}}


def name_items(prefix, items):
    return [{"name": f"{prefix}{index}", "image": "app:1", **item} for index, item in enumerate(items)]


def build_pod(containers=({},), initializers=(), **spec):
    spec |= {"containers": name_items("app", containers), "initContainers": name_items("init", initializers)}
    return {"apiVersion": "v1", "kind": "Pod", "metadata": {"namespace": "default"}, "spec": spec}


def report(phase, *states, initializers=(), is_deleted=False, **status):
    """Return a bound pod with these states of its containers. `initializers` pairs each one's spec with its state."""
    pod = build_pod([{}] * max(len(states), 1), [spec for spec, _ in initializers], nodeName="plain")
    status["phase"] = phase
    if states:
        status["containerStatuses"] = name_items("app", states)
    if initializers:
        status["initContainerStatuses"] = name_items("init", [state for _, state in initializers])
    deletion = {"deletionTimestamp": "2026-01-01T00:00:00Z", "finalizers": ["example.com/keep"]}
    return merge_patch(pod, {"metadata": deletion if is_deleted else {}, "status": status})


def ask(requests=None, limits=None):
    return {"resources": {"requests": requests or {}, "limits": limits or {}}}


def name_cases(prefix, cases):
    """Return the manifests with names, and the expected answers by those names."""
    names = [f"{prefix}-{index}" for index in range(len(cases))]
    named = list(zip(names, cases, strict=True))
    manifests = [merge_patch(manifest, {"metadata": {"name": name}}) for name, (_, manifest) in named]
    return manifests, {name: answer for name, (answer, _) in named}


def build_node(labels):
    return {"apiVersion": "v1", "kind": "Node", "metadata": {"labels": labels}}


DONE, CRASHES, HELD = ended(0, "Completed"), waits("CrashLoopBackOff"), waits("PodInitializing")
STATUS_PODS, STATUSES = name_cases("status", [
    ("Pending", build_pod()),
    ("SchedulingGated", build_pod(schedulingGates=[{"name": "example.com/gate"}])),
    ("Running", report("Running", RUNS)),
    ("Running", report("Running", STARTS)),
    ("ContainerCreating", report("Pending", waits("ContainerCreating"))),
    ("ImagePullBackOff", report("Pending", waits("ImagePullBackOff"), waits("ErrImagePull"))),
    ("CrashLoopBackOff", report("Running", RUNS, CRASHES)),
    ("OOMKilled", report("Running", ended(137, "OOMKilled"))),
    ("ExitCode:3", report("Failed", ended(3))),
    ("Signal:9", report("Failed", ended(137, signal=9))),
    ("Completed", report("Succeeded", DONE)),
    ("Running", report("Running", DONE, RUNS, conditions=[READY])),
    ("NotReady", report("Running", DONE, RUNS)),
    ("Completed", report("Running", DONE, STARTS)),
    ("Completed", report("Failed", DONE, ended(1, "Error"), ended(137, "OOMKilled"))),
    ("NotReady", report("Running", DONE, RUNS, ended(1, "Error"))),
    ("Failed", report("Failed")),
    ("Unknown", report("Unknown")),
    ("Evicted", report("Failed", reason="Evicted")),
    ("ContainerStatusUnknown", report("Failed", ended(137, "ContainerStatusUnknown"), reason="Evicted")),
    ("OutOfcpu", report("Failed", reason="OutOfcpu")),
    ("NodeLost", report("Running", RUNS, reason="NodeLost")),
    ("Unknown", report("Running", RUNS, reason="NodeLost", is_deleted=True)),
    ("Terminating", report("Running", CRASHES, is_deleted=True)),
    ("Terminating", report("Pending", waits("ContainerCreating"), is_deleted=True)),
    ("Completed", report("Succeeded", DONE, is_deleted=True)),
    ("Evicted", report("Failed", reason="Evicted", is_deleted=True)),
    ("Init:0/2", report("Pending", HELD, initializers=[(INIT, HELD), (INIT, HELD)])),
    ("Init:1/2", report("Pending", HELD, initializers=[(INIT, DONE), (INIT, RUNS)])),
    ("Init:CrashLoopBackOff", report("Pending", HELD, initializers=[(INIT, CRASHES)])),
    ("Init:Error", report("Failed", HELD, initializers=[(INIT, ended(1, "Error"))])),
    ("Init:ExitCode:2", report("Pending", HELD, initializers=[(INIT, ended(2))])),
    ("PodInitializing", report("Pending", HELD, initializers=[(INIT, DONE)])),
    ("Init:0/1", report("Pending", HELD, initializers=[(SIDECAR, STARTS)])),
    ("Init:1/2", report("Pending", HELD, initializers=[(SIDECAR, RUNS | {"ready": False}), (INIT, RUNS)])),
    ("Running", report("Running", RUNS, initializers=[(SIDECAR, RUNS)], conditions=[INITIALIZED])),
    ("Init:CrashLoopBackOff", report("Running", RUNS, initializers=[(SIDECAR, CRASHES)], conditions=[INITIALIZED])),
    ("Completed", report("Succeeded", DONE, initializers=[(SIDECAR, ended(143, "Error"))], conditions=[INITIALIZED])),
])  # fmt: skip

BOTH = {"cpu": "1", "memory": "1Gi"}
QOS_PODS, QOS_CLASSES = name_cases("qos", [
    ("BestEffort", build_pod()),
    ("BestEffort", build_pod([ask({"cpu": "0"}, {"memory": "0"})])),
    ("BestEffort", build_pod([ask({"ephemeral-storage": "1Gi"}, {"example.com/gpu": "1"})])),
    ("Burstable", build_pod([ask(BOTH)])),
    ("Burstable", build_pod([ask(limits={"cpu": "1"})])),
    ("Burstable", build_pod([ask({"cpu": "0"}, BOTH)])),
    ("Burstable", build_pod([ask(BOTH, BOTH), {}])),
    ("Burstable", build_pod([ask(BOTH, BOTH)], [INIT])),
    ("Burstable", build_pod([{}], [ask(BOTH, BOTH)])),
    ("Burstable", build_pod([ask({"cpu": "1", "memory": "1G"}, BOTH)])),
    ("Guaranteed", build_pod([ask(limits=BOTH)])),
    ("Guaranteed", build_pod([ask(BOTH, {"cpu": "1000m", "memory": "1073741824"})])),
    ("Guaranteed", build_pod([ask(BOTH, BOTH)], [ask(BOTH, BOTH) | SIDECAR])),
    ("Guaranteed", build_pod(**ask(limits=BOTH))),
    ("Guaranteed", build_pod([ask({"cpu": "100m"})], **ask(BOTH, BOTH))),
    ("Burstable", build_pod([ask({"cpu": "100m"})], **ask(limits=BOTH))),
    ("Burstable", build_pod([ask(BOTH, BOTH)], **ask({"cpu": "1"}))),
    ("BestEffort", build_pod([ask(BOTH, BOTH)], resources={})),
])  # fmt: skip

ROLE = "node-role.kubernetes.io/"
ROLE_NODES, ROLES = name_cases("roles", [
    ("", build_node({"role": "worker", "node.kubernetes.io/role": "worker"})),
    ("", build_node({"kubernetes.io/role": ""})),
    ("worker", build_node({"kubernetes.io/role": "worker"})),
    ("worker", build_node({"kubernetes.io/role": "worker", f"{ROLE}worker": "false"})),
    ("etcd,master,node", build_node({f"{ROLE}node": "", "kubernetes.io/role": "master", f"{ROLE}etcd": "true"})),
])  # fmt: skip
