"""Seeded random clusters and pods that exercise every default plugin."""

ZONE, HOST = "topology.kubernetes.io/zone", "kubernetes.io/hostname"
REQUIRED, PREFERRED = (
    "requiredDuringSchedulingIgnoredDuringExecution",
    "preferredDuringSchedulingIgnoredDuringExecution",
)
DRIVER, GPU = "disk.example.com", "example.com/gpu"
APPS, PRIORITIES, CLAIMS = ("web", "db", "job"), (0, 10, 100), 8


def make(kind, name, version="v1", labels=None, **fields):
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name, "labels": labels}, **fields}


def term(key, operator, *values, field="matchExpressions"):
    return {field: [{"key": key, "operator": operator, "values": list(values)}]}


def generate_cluster(rng):
    """Return the objects and the node names."""
    nodes = [f"n{number:02}" for number in range(rng.randint(3, 12))]
    objects = [make("PriorityClass", f"p{value}", "scheduling.k8s.io/v1", value=value) for value in PRIORITIES]
    objects.append(make("Service", "web", spec={"selector": {"app": "web"}, "clusterIP": "None"}))
    budget = {"disruptionsAllowed": rng.randint(0, 1), "currentHealthy": 1, "desiredHealthy": 1, "expectedPods": 1}
    objects.append(
        make("PodDisruptionBudget", "db", "policy/v1", spec={"selector": {"matchLabels": {"app": "db"}}}, status=budget)
    )
    for name in nodes:
        driver = {"name": DRIVER, "nodeID": name, "allocatable": {"count": rng.randint(1, 3)}}
        objects += [generate_node(rng, name), make("CSINode", name, "storage.k8s.io/v1", spec={"drivers": [driver]})]
    for number in range(CLAIMS):
        objects += generate_claim(rng, f"c{number}", nodes)
    for number in range(len(nodes) * rng.randint(1, 4)):
        pod = generate_pod(rng, f"running-{number}", nodes, chance=0.05)
        pod["spec"]["nodeName"] = rng.choice(nodes)
        objects.append(pod | {"status": {"phase": "Running", "startTime": f"2025-01-01T00:{number:02}:00Z"}})
    return objects, nodes


def generate_node(rng, name):
    labels = {HOST: name, "disk": rng.choice(("ssd", "hdd"))} | (
        {ZONE: rng.choice("abc")} if rng.random() < 0.9 else {}
    )
    resources = {
        "cpu": rng.choice("248"),
        "memory": rng.choice(("4Gi", "16Gi")),
        "pods": rng.choice(("4", "110", "110")),
    }
    resources |= {GPU: "2"} if rng.random() < 0.3 else {}
    effects = ("NoSchedule", "PreferNoSchedule", "NoExecute")
    taints = [{"key": key, "value": "x", "effect": rng.choice(effects)} for key in ("a", "b") if rng.random() < 0.15]
    images = [{"names": [f"{app}:1"], "sizeBytes": len(app) * 300_000_000} for app in APPS if rng.random() < 0.4]
    status = {"capacity": resources, "allocatable": resources, "images": images}
    return make(
        "Node", name, labels=labels, spec={"taints": taints, "unschedulable": rng.random() < 0.08}, status=status
    )


def generate_claim(rng, name, nodes):
    modes = {"accessModes": [rng.choice(("ReadWriteOnce", "ReadWriteOnce", "ReadWriteOncePod"))]}
    claim = make("PersistentVolumeClaim", name, spec=modes | {"resources": {"requests": {"storage": "1Gi"}}})
    if rng.random() < 0.1:
        return [claim]
    claim["spec"]["volumeName"] = name
    claim["metadata"]["annotations"] = {"pv.kubernetes.io/bind-completed": "yes"}
    spec = modes | {"capacity": {"storage": "1Gi"}, "csi": {"driver": DRIVER, "volumeHandle": name}}
    if where := rng.choice((None, term(ZONE, "In", rng.choice("abc")), term(HOST, "In", rng.choice(nodes)))):
        spec["nodeAffinity"] = {"required": {"nodeSelectorTerms": [where]}}
        if rng.random() < 0.5:
            spec |= {"csi": None, "local": {"path": "/data"}}
    labels = {ZONE: rng.choice("abc")} if rng.random() < 0.2 else None
    return [make("PersistentVolume", name, labels=labels, spec=spec), claim | {"status": {"phase": "Bound"}}]


def generate_pod(rng, name, nodes, chance=0.15):
    """Each optional feature is present with the given chance."""

    def sometimes(**fields):
        return {field: value for field, value in fields.items() if rng.random() < chance}

    def container(name, port):
        sizes = {"cpu": ("100m", "750m", "1", "2", "3"), "memory": ("128Mi", "1Gi", "3Gi", "5Gi")}
        resources = {"requests": {resource: rng.choice(one) for resource, one in sizes.items() if rng.random() < 0.75}}
        ports = sometimes(ports=[{"containerPort": port, "hostPort": port}])
        return {
            "name": name,
            "image": f"{rng.choice(APPS)}:1",
            "resources": resources | sometimes(limits={GPU: "1"}),
            **ports,
        }

    def topology():
        return {"topologyKey": rng.choice((ZONE, HOST)), "labelSelector": {"matchLabels": {"app": rng.choice(APPS)}}}

    def pod_rules():
        return sometimes(
            **{REQUIRED: [topology()], PREFERRED: [{"weight": rng.randint(1, 100), "podAffinityTerm": topology()}]}
        )

    ports = rng.sample((80, 443), 2)
    wanted = term(ZONE, rng.choice(("In", "NotIn")), rng.choice("abc"))
    by_name = term("metadata.name", "In", rng.choice(nodes), field="matchFields")
    node_rules = {
        REQUIRED: {"nodeSelectorTerms": [rng.choice((wanted, by_name))]},
        PREFERRED: [{"weight": 7, "preference": wanted}],
    }
    spread = topology() | {
        "maxSkew": rng.randint(1, 2),
        "whenUnsatisfiable": rng.choice(("DoNotSchedule", "ScheduleAnyway")),
    }
    claims = [f"c{number}" for number in rng.sample(range(CLAIMS + 1), rng.randint(1, 2))]  # the last one is missing
    spec = {
        "priorityClassName": f"p{rng.choice(PRIORITIES)}",
        "containers": [container("main", ports[0])],
        "affinity": {
            "nodeAffinity": sometimes(**node_rules),
            "podAffinity": pod_rules(),
            "podAntiAffinity": pod_rules(),
        },
    } | sometimes(
        initContainers=[container("init", ports[1]) | {"restartPolicy": rng.choice((None, "Always"))}],
        nodeSelector={"disk": "ssd"},
        tolerations=[{"key": rng.choice(("a", "b", "")), "operator": "Exists"}],
        topologySpreadConstraints=[spread | {"nodeTaintsPolicy": rng.choice(("Honor", "Ignore"))}],
        volumes=[{"name": claim, "persistentVolumeClaim": {"claimName": claim}} for claim in claims],
    )
    return make("Pod", name, labels={"app": rng.choice(APPS)}, spec=spec)
