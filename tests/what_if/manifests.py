"""Manifests that a real API server accepts, for the what-if tests and scripts."""

ZONE, HOSTNAME = "topology.kubernetes.io/zone", "kubernetes.io/hostname"
UNREACHABLE = "node.kubernetes.io/unreachable"
KEY = ("Deployment", "default", "web")
SCRATCH = {"volumes": [{"name": "tmp", "emptyDir": {}}]}


def node(name, zone="", cpu="4", memory="16Gi", labels=None, **spec):
    labels = {HOSTNAME: name, **({ZONE: zone} if zone else {}), **(labels or {})}
    resources = {"cpu": str(cpu), "memory": memory, "pods": "110"}
    return {
        "apiVersion": "v1",
        "kind": "Node",
        "metadata": {"name": name, "labels": labels},
        "spec": spec,
        "status": {"capacity": resources, "allocatable": resources},
    }


def zoned_nodes(per_zone=1, cpu="4"):
    return [node(f"{zone}{number}", zone, cpu) for zone in "abc" for number in range(1, per_zone + 1)]


def pod_spec(cpu="1", image="app:1", memory="", **spec):
    requests = {"cpu": str(cpu), **({"memory": memory} if memory else {})}
    return {"containers": [{"name": "app", "image": image, "resources": {"requests": requests}}], **spec}


def pod(name, on="", cpu="1", owner=None, labels=None, annotations=None, **spec):
    """`owner`: API version, kind and name."""
    metadata = {"name": name, "namespace": "default", "labels": labels or {}, "annotations": annotations or {}}
    if owner:
        reference = dict(zip(("apiVersion", "kind", "name"), owner, strict=True))
        metadata["ownerReferences"] = [reference | {"uid": "owner", "controller": True}]
    spec = pod_spec(cpu, **spec, **({"nodeName": on} if on else {}))
    return {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec}


def workload(kind, name, replicas=None, cpu="1", fields=None, annotations=None, namespace="default", **spec):
    """`fields` go into the workload's spec; `annotations` and `spec` into its pod template."""
    metadata = {"labels": {"app": name}, **({"annotations": annotations} if annotations else {})}
    body = {
        "selector": {"matchLabels": {"app": name}},
        "template": {"metadata": metadata, "spec": pod_spec(cpu, **spec)},
    }
    body |= ({} if replicas is None else {"replicas": replicas}) | (fields or {})
    if kind == "Job":
        del body["selector"]
        body["template"]["spec"]["restartPolicy"] = "Never"
    version = "batch/v1" if kind == "Job" else "apps/v1"
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name, "namespace": namespace}, "spec": body}


def deployment(name, replicas, cpu="1", **rest):
    return workload("Deployment", name, replicas, cpu, **rest)


def rolling(surge, unavailable):
    return {"strategy": {"rollingUpdate": {"maxSurge": surge, "maxUnavailable": unavailable}}}


def spread(name, key=ZONE, **fields):
    rule = {"maxSkew": 1, "topologyKey": key, "whenUnsatisfiable": "DoNotSchedule", **fields}
    return {"topologySpreadConstraints": [rule | {"labelSelector": {"matchLabels": {"app": name}}}]}


def apart(name, key=HOSTNAME):
    term = {"topologyKey": key, "labelSelector": {"matchLabels": {"app": name}}}
    return {"affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}}


def tolerating(seconds=None):
    rule = {"key": UNREACHABLE, "operator": "Exists", "effect": "NoExecute"}
    return {"tolerations": [rule | ({} if seconds is None else {"tolerationSeconds": seconds})]}


def budget(app, name="", namespace="default", **spec):
    return {
        "apiVersion": "policy/v1",
        "kind": "PodDisruptionBudget",
        "metadata": {"name": name or app, "namespace": namespace},
        "spec": {"selector": {"matchLabels": {"app": app}}, **spec},
    }


def quota(hard):
    metadata = {"name": "team", "namespace": "default"}
    return {"apiVersion": "v1", "kind": "ResourceQuota", "metadata": metadata, "spec": {"hard": hard}}


def priority_class(name, value):
    return {"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass", "metadata": {"name": name}, "value": value}


def volume_and_claim(name, zones, source=None):
    """A bound pair. Mount it with `mounting(name)`."""
    common = {"accessModes": ["ReadWriteOnce"], "storageClassName": ""}
    term = {"matchExpressions": [{"key": ZONE, "operator": "In", "values": list(zones)}]}
    volume = {"capacity": {"storage": "1Gi"}, "nodeAffinity": {"required": {"nodeSelectorTerms": [term]}}}
    claim = {"volumeName": name, "resources": {"requests": {"storage": "1Gi"}}}
    source = source or {"nfs": {"server": "files.example", "path": "/"}}
    return [
        {"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": name}, "spec": common | volume | source},
        {
            "apiVersion": "v1",
            "kind": "PersistentVolumeClaim",
            "metadata": {"name": name, "namespace": "default"},
            "spec": common | claim,
        },
    ]


def mounting(claim):
    return {"volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": claim}}]}


def running(manifest, *nodes):
    """A Deployment with its ReplicaSet, or another workload, and one pod on each of the nodes."""
    kind, name, spec = manifest["kind"], manifest["metadata"]["name"], manifest["spec"]
    objects, owner = [manifest], (manifest["apiVersion"], kind, name)
    if kind == "Deployment":
        reference = {"apiVersion": "apps/v1", "kind": kind, "name": name, "uid": "owner", "controller": True}
        metadata = {"name": f"{name}-1", "namespace": "default", "ownerReferences": [reference]}
        fields = {field: spec[field] for field in ("replicas", "selector", "template")}
        objects.append({"apiVersion": "apps/v1", "kind": "ReplicaSet", "metadata": metadata, "spec": fields})
        owner = ("apps/v1", "ReplicaSet", f"{name}-1")
    template = spec["template"]
    for number, on in enumerate(nodes):
        one = pod(f"{name}-{number}", on, owner=owner, **template["metadata"])
        objects.append(one | {"spec": {**template["spec"], "nodeName": on}})
    return objects


def configuration(**profile):
    return {"apiVersion": "kubescheduler.config.k8s.io/v1", "kind": "KubeSchedulerConfiguration", "profiles": [profile]}


PACKING = configuration(
    pluginConfig=[{"name": "NodeResourcesFit", "args": {"scoringStrategy": {"type": "MostAllocated"}}}]
)
