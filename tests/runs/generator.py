"""Seeded clusters and scenarios, made of the changes that a user can make to a stored cluster.

Nothing here asks Podium. To avoid ties, nodes differ in size, most pods rank the nodes, no two owners share a
PriorityClass, and changes are not a whole number of seconds apart, as timers are.
"""

import random

HOSTNAME, ZONE = "kubernetes.io/hostname", "topology.kubernetes.io/zone"
API_VERSIONS = {
    "Deployment": "apps/v1",
    "ReplicaSet": "apps/v1",
    "StatefulSet": "apps/v1",
    "DaemonSet": "apps/v1",
    "ControllerRevision": "apps/v1",
    "Job": "batch/v1",
    "PodDisruptionBudget": "policy/v1",
    "PriorityClass": "scheduling.k8s.io/v1",
    "StorageClass": "storage.k8s.io/v1",
}
CLUSTER_SCOPED = ("Node", "Namespace", "PersistentVolume", "PriorityClass", "StorageClass")
WORKLOADS = ("Deployment", "ReplicaSet", "ReplicationController", "StatefulSet", "DaemonSet", "Job")
_HEALTHY = {"Ready": "True", "MemoryPressure": "False", "DiskPressure": "False", "NetworkUnavailable": "False"}
_NODE_NAMES = ("n1", "n2", "n3", "n4")
_ARRIVALS, _ARRIVAL_SECONDS = 3, 1.4
_CHANGES, _CHANGE_SECONDS = 7, 3.7


def generate_run(seed):
    """Return `cluster`, a list of manifests, and `steps`. They are a scenario's, but `at` is a number of seconds, and
    the action may also be `drain`."""
    return _Generator(seed).generate()


def build_object(kind, name, labels=None, **fields):
    metadata = {"name": name}
    if kind not in CLUSTER_SCOPED:
        metadata["namespace"] = "default"
    if labels:
        metadata["labels"] = labels
    return {"apiVersion": API_VERSIONS.get(kind, "v1"), "kind": kind, "metadata": metadata, **fields}


def _build_conditions(**changed):
    return [{"type": kind, "status": status} for kind, status in (_HEALTHY | changed).items()]


def _select_node(name):
    return {"matchExpressions": [{"key": HOSTNAME, "operator": "In", "values": [name]}]}


def _build_containers(milli_cpu, image="app:1"):
    return [{"name": "main", "image": image, "resources": {"requests": {"cpu": f"{milli_cpu}m", "memory": "512Mi"}}}]


class _NoTargetError(Exception):
    """The cluster has nothing to which the chosen change applies."""


class _Generator:
    def __init__(self, seed):
        self.rng = random.Random(seed)
        self.cluster, self.steps, self.now = [], [], 0
        self.unused_nodes = list(zip(_NODE_NAMES, self.rng.sample([2300, 3100, 4300, 5900], 4), strict=True))
        self.unused_priorities = self.rng.sample(range(100, 2000, 100), 19)
        self.nodes, self.owners, self.owner_count = [], {}, 0
        self.follow_ups = {}  # (name, topic): (action, object), such as the uncordon after a cordon

    def generate(self):
        for _ in range(self.rng.choice([2, 3, 3])):
            self.add_node()
        for node in self.nodes:
            if self.chance(0.5):
                self.add_running_pod(node)
        if self.chance(0.5):
            self.add_workload()
        for _ in range(_ARRIVALS):
            self.now += _ARRIVAL_SECONDS
            self.rng.choice([self.add_pod, self.add_workload])()
        for _ in range(_CHANGES):
            self.now += _CHANGE_SECONDS
            self.make_change()
        # These could keep the cluster busy for minutes, or for ever.
        for name, topic in list(self.follow_ups):
            if topic in ("NoExecute", "Ready", "drain"):
                self.now += _CHANGE_SECONDS
                self.emit(*self.follow_ups.pop((name, topic)))
        return {"cluster": self.cluster, "steps": self.steps}

    def make_change(self):
        weights = {
            self.add_pod: 2,
            self.add_preemptor: 4,
            self.add_workload: 2,
            self.add_pod_with_claim: 2,
            self.add_budget: 1.5,
            self.delete_pod: 3,
            self.delete_workload: 1.5,
            self.edit_pod: 1,
            self.scale_workload: 4,
            self.update_template: 4,
            self.suspend_job: 1.5,
            self.add_node: 2,
            self.delete_node: 0.5,
            self.label_node: 1,
            self.resize_node: 1,
            self.taint_node: 3,
            self.change_condition: 2.5,
            self.cordon_node: 1,
            self.drain_node: 1.5,
            self.follow_up: 8,
        }
        while True:
            (change,) = self.rng.choices(list(weights), list(weights.values()))
            try:
                return change()
            except _NoTargetError:
                continue

    def chance(self, probability):
        return self.rng.random() < probability

    def choose(self, candidates):
        if not candidates:
            raise _NoTargetError
        return self.rng.choice(list(candidates))

    def choose_owner(self, *kinds):
        return self.choose([(kind, name) for name, kind in self.owners.items() if kind in kinds])

    def choose_settled_node(self):
        changed = {name for name, _ in self.follow_ups}
        return self.choose([name for name in self.nodes if name not in changed])

    def emit(self, action, manifest):
        if self.now:
            self.steps.append({"at": round(self.now, 1), "action": action, "object": manifest})
        else:
            self.cluster.append(manifest)

    def follow_up(self):
        self.emit(*self.follow_ups.pop(self.choose(self.follow_ups)))

    def name_owner(self, kind):
        self.owner_count += 1
        name = f"{kind.lower()}{self.owner_count}"
        self.owners[name] = kind
        return name

    def delete_owner(self, kind, name):
        del self.owners[name]
        self.follow_ups = {key: step for key, step in self.follow_ups.items() if key[0] != name}
        self.emit("delete", build_object(kind, name))

    def add_priority_class(self, name, base=0, policy="PreemptLowerPriority"):
        value = base + self.unused_priorities.pop()
        self.cluster.insert(0, build_object("PriorityClass", name, value=value, preemptionPolicy=policy))
        return name

    def build_spec(self, milli_cpu):
        spec = {
            "containers": _build_containers(milli_cpu),
            "terminationGracePeriodSeconds": self.rng.choice([0, 1, 2, 2, 5]),
        }
        if self.chance(0.8):
            ranks = zip(self.rng.sample(_NODE_NAMES, 4), (64, 16, 4, 1), strict=True)
            terms = [{"weight": weight, "preference": _select_node(node)} for node, weight in ranks]
            spec["affinity"] = {"nodeAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": terms}}
        if self.chance(0.4):
            key = self.rng.choice(["repair", "repair", "node.kubernetes.io/not-ready"])
            toleration = {"key": key, "operator": "Exists", "effect": "NoExecute"}
            if self.chance(0.7):
                toleration["tolerationSeconds"] = self.rng.choice([2, 3, 5])
            spec["tolerations"] = [toleration]
        return spec

    def build_constrained_spec(self, name, milli_cpu):
        spec = self.build_spec(milli_cpu)
        if self.chance(0.3):
            policy = self.rng.choice(["PreemptLowerPriority", "Never"])
            spec["priorityClassName"] = self.add_priority_class(name, policy=policy)
        rule = self.rng.choice(["selector", "podAffinity", "podAntiAffinity", "spread", "port", *["none"] * 6])
        if rule == "selector":
            spec["nodeSelector"] = {"disk": "ssd"}
        elif rule == "port":
            spec["containers"][0]["ports"] = [{"containerPort": 80, "hostPort": 8080}]
        elif rule == "spread":
            term = {"topologyKey": ZONE, "labelSelector": {"matchLabels": {"app": name}}}
            spec["topologySpreadConstraints"] = [term | {"maxSkew": 1, "whenUnsatisfiable": "DoNotSchedule"}]
        elif rule != "none":
            term = {"topologyKey": HOSTNAME, "labelSelector": {"matchLabels": {"app": self.choose(self.owners)}}}
            spec.setdefault("affinity", {})[rule] = {"requiredDuringSchedulingIgnoredDuringExecution": [term]}
        return spec

    def draw_duration(self):
        return {"podium.dev/duration": f"{self.rng.choice([2, 5, 9])}s"}

    def add_running_pod(self, node):
        name = self.name_owner("Pod")
        spec = self.build_spec(self.rng.randrange(900, 2200, 10)) | {"nodeName": node}
        status = {
            "phase": "Running",
            "startTime": f"2025-01-01T00:0{self.owner_count}:00Z",
            "conditions": [{"type": "Ready", "status": "True"}],
        }
        self.emit("add", build_object("Pod", name, {"app": name}, spec=spec, status=status))

    def add_pod(self):
        name = self.name_owner("Pod")
        spec = self.build_constrained_spec(name, self.rng.randrange(800, 2800, 10))
        pod = build_object("Pod", name, {"app": name}, spec=spec)
        if self.chance(0.25):
            pod["metadata"]["annotations"] = self.draw_duration()
        if self.chance(0.2):
            spec["schedulingGates"] = [{"name": "example.com/hold"}]
            self.follow_ups[name, "gate"] = ("patch", build_object("Pod", name, spec={"schedulingGates": None}))
        self.emit("add", pod)

    def add_preemptor(self):
        name = self.name_owner("Pod")
        spec = self.build_spec(self.rng.randrange(2000, 4000, 10))
        spec["priorityClassName"] = self.add_priority_class(name, base=2000)
        self.emit("add", build_object("Pod", name, {"app": name}, spec=spec))

    def add_storage_class(self, name):
        """Add a class, and return the spec of a claim of it."""
        mode = self.rng.choice(["Immediate", "WaitForFirstConsumer"])
        provisioner = "kubernetes.io/no-provisioner"
        self.cluster.append(build_object("StorageClass", name, provisioner=provisioner, volumeBindingMode=mode))
        resources = {"requests": {"storage": "1Gi"}}
        return {"storageClassName": name, "accessModes": ["ReadWriteOnce"], "resources": resources}

    def build_volume(self, storage_class, gibibytes):
        spec = {
            "storageClassName": storage_class,
            "accessModes": ["ReadWriteOnce"],
            "capacity": {"storage": f"{gibibytes}Gi"},
            "local": {"path": "/disk"},
            "nodeAffinity": {"required": {"nodeSelectorTerms": [_select_node(self.choose(self.nodes))]}},
        }
        return build_object("PersistentVolume", f"{storage_class}-{gibibytes}", spec=spec)

    def add_pod_with_claim(self):
        name = self.name_owner("Pod")
        claim = build_object("PersistentVolumeClaim", name, spec=self.add_storage_class(name))
        storage = [self.build_volume(name, 1), claim]
        if self.chance(0.5):
            self.follow_ups[name, "storage"] = ("add", storage.pop(self.rng.randrange(2)))
        for manifest in storage:
            self.emit("add", manifest)
            self.now += 0.5
        spec = self.build_spec(self.rng.randrange(300, 1500, 10))
        spec["volumes"] = [{"name": "data", "persistentVolumeClaim": {"claimName": name}}]
        self.emit("add", build_object("Pod", name, {"app": name}, spec=spec))

    def delete_pod(self):
        kind, name = self.choose_owner("Pod", "StatefulSet")
        if kind == "Pod":
            self.delete_owner(kind, name)
        else:
            self.emit("delete", build_object("Pod", f"{name}-0"))

    def edit_pod(self):
        kind, name = self.choose_owner("Pod")
        self.emit("patch", build_object(kind, name, {"app": "other"}))

    def add_workload(self):
        kind = self.rng.choice([*WORKLOADS, "Deployment", "Deployment", "StatefulSet"])
        name = self.name_owner(kind)
        labels = {"app": name}
        pod_spec = self.build_constrained_spec(name, self.rng.randrange(500, 1700, 10))
        template = {"metadata": {"labels": labels}, "spec": pod_spec}
        spec = {"template": template, "selector": {"matchLabels": labels}, "replicas": self.rng.randint(1, 3)}
        if kind == "Deployment":
            without_surge = {"type": "RollingUpdate", "rollingUpdate": {"maxSurge": 0, "maxUnavailable": 1}}
            spec["strategy"] = self.rng.choice([{"type": "RollingUpdate"}, {"type": "Recreate"}, without_surge])
        elif kind == "ReplicationController":
            spec["selector"] = labels
        elif kind == "StatefulSet":
            spec["replicas"] = self.rng.randint(1, 2)
            if self.chance(0.3):
                spec["podManagementPolicy"] = "Parallel"
            elif self.chance(0.4):
                spec["volumeClaimTemplates"] = [{"metadata": {"name": "data"}, "spec": self.add_storage_class(name)}]
                self.cluster += [self.build_volume(name, gibibytes) for gibibytes in (1, 2, 3)]
        elif kind == "DaemonSet":
            # The controller takes the nodes in random order, so the pods must not depend on each other.
            del spec["replicas"]
            pod_spec.pop("affinity", None)
            spec["updateStrategy"] = {"type": "RollingUpdate", "rollingUpdate": {"maxUnavailable": "100%"}}
        elif kind == "Job":
            pod_spec["restartPolicy"] = "Never"
            template["metadata"]["annotations"] = self.draw_duration()
            spec = {"template": template, "parallelism": self.rng.randint(1, 2), "completions": self.rng.randint(2, 3)}
        self.emit("add", build_object(kind, name, spec=spec))

    def delete_workload(self):
        self.delete_owner(*self.choose_owner(*WORKLOADS))

    def scale_workload(self):
        kind, name = self.choose_owner(*(kind for kind in WORKLOADS if kind != "DaemonSet"))
        field = "parallelism" if kind == "Job" else "replicas"
        self.emit("patch", build_object(kind, name, spec={field: self.rng.randint(0, 4)}))

    def update_template(self):
        kind, name = self.choose_owner("Deployment", "StatefulSet", "DaemonSet", "ReplicaSet")
        containers = _build_containers(self.rng.randrange(500, 1700, 10), f"app:{len(self.steps)}")
        self.emit("patch", build_object(kind, name, spec={"template": {"spec": {"containers": containers}}}))

    def suspend_job(self):
        kind, name = self.choose_owner("Job")
        self.emit("patch", build_object(kind, name, spec={"suspend": True}))
        self.follow_ups[name, "suspend"] = ("patch", build_object(kind, name, spec={"suspend": False}))

    def add_budget(self):
        _, owner = self.choose_owner("Deployment", "StatefulSet", "ReplicaSet", "ReplicationController")
        if (owner, "budget") in self.follow_ups:
            raise _NoTargetError
        limit = self.rng.choice([{"minAvailable": 1}, {"maxUnavailable": 1}, {"maxUnavailable": 0}])
        budget = build_object("PodDisruptionBudget", owner)
        self.emit("add", budget | {"spec": {"selector": {"matchLabels": {"app": owner}}, **limit}})
        self.follow_ups[owner, "budget"] = ("delete", budget)

    def add_node(self):
        if not self.unused_nodes:
            raise _NoTargetError
        name, milli_cpu = self.unused_nodes.pop(0)
        self.nodes.append(name)
        labels = {HOSTNAME: name, ZONE: "ab"[len(self.nodes) % 2], "disk": self.rng.choice(["ssd", "hdd"])}
        resources = {"cpu": f"{milli_cpu}m", "memory": "16Gi", "pods": "110"}
        status = {"capacity": resources, "allocatable": resources, "conditions": _build_conditions()}
        self.emit("add", build_object("Node", name, labels, status=status))

    def delete_node(self):
        if len(self.nodes) == 1:
            raise _NoTargetError
        name = self.choose_settled_node()
        self.nodes.remove(name)
        self.emit("delete", build_object("Node", name))

    def label_node(self):
        self.emit("patch", build_object("Node", self.choose(self.nodes), {"disk": self.rng.choice(["ssd", None])}))

    def resize_node(self):
        resources = {"cpu": f"{self.rng.randrange(2000, 8000, 100)}m"}
        status = {"capacity": resources, "allocatable": resources}
        self.emit("patch", build_object("Node", self.choose(self.nodes), status=status))

    def taint_node(self):
        name = self.choose_settled_node()
        effect = self.rng.choice(["NoExecute", "NoExecute", "NoExecute", "NoSchedule", "PreferNoSchedule"])
        self.emit("patch", build_object("Node", name, spec={"taints": [{"key": "repair", "effect": effect}]}))
        self.follow_ups[name, effect] = ("patch", build_object("Node", name, spec={"taints": None}))

    def change_condition(self):
        name = self.choose_settled_node()
        kind = self.rng.choice([*_HEALTHY, "Ready", "Ready", "Ready"])
        status = self.rng.choice(["False", "False", "Unknown"]) if kind == "Ready" else "True"
        self.emit("patch", build_object("Node", name, status={"conditions": _build_conditions(**{kind: status})}))
        self.follow_ups[name, kind] = ("patch", build_object("Node", name, status={"conditions": _build_conditions()}))

    def cordon_node(self, action="cordon"):
        name = self.choose_settled_node()
        self.emit(action, build_object("Node", name))
        self.follow_ups[name, action] = ("uncordon", build_object("Node", name))

    def drain_node(self):
        self.cordon_node("drain")
