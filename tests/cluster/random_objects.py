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


DRA, GPUS, NICS = "resource.k8s.io/v1", "gpu.example.com", "nic.example.com"
ATTRIBUTES, MEMORY = f"device.attributes['{GPUS}']", f"device.capacity['{GPUS}'].memory"
SELECTORS = (
    f"{ATTRIBUTES}.model == 'a100'",
    f"{ATTRIBUTES}.model.upperAscii() in ['H100', 'L4']",
    f"{MEMORY}.compareTo(quantity('40Gi')) >= 0",
    f"{MEMORY}.sub(quantity('1Gi')).isLessThan(quantity('40Gi'))",
    f"{ATTRIBUTES}.firmware.isGreaterThan(semver('1.2.0-rc.2'))",
    f"cel.bind(a, {ATTRIBUTES}, a.model.matches('^[ah]1') && !has(a.spare))",
    f"{ATTRIBUTES}.?spare.orValue(false) || {ATTRIBUTES}.model == 1",
    f"{ATTRIBUTES}.exists(name, name == 'spare')",
    f"{ATTRIBUTES}.missing == 1 || {ATTRIBUTES}.model != ''",
    f"{ATTRIBUTES}.missing > 1",
)


def select(*expressions):
    return [{"cel": {"expression": one}} for one in expressions]


def generate_devices(rng, nodes):
    """Return DeviceClasses, ResourceSlices, and claims that hold some of the devices."""

    def publish(driver, pool, generation=2, **where):
        devices = [
            {
                "name": f"d{number}",
                "attributes": {
                    "model": {"string": rng.choice(("a100", "h100", "l4"))},
                    "firmware": {"version": rng.choice(("1.2.0-rc.1", "1.2.0-rc.10", "1.2.0", "1.10.0"))},
                    "example.com/numa": {"int": rng.randint(0, 1)},
                    **({"spare": {"bool": True}} if rng.random() < 0.4 else {}),
                },
                "capacity": {"memory": {"value": rng.choice(("16Gi", "40Gi", "80Gi"))}},
            }
            for number in range(rng.randint(1, 6))
        ]
        about = {"name": pool, "generation": generation, "resourceSliceCount": 2 if rng.random() < 0.05 else 1}
        spec = {"driver": driver, "pool": about, "devices": devices, **where}
        return make("ResourceSlice", f"{pool}-{generation}-{driver}", DRA, spec=spec)

    config = [{"opaque": {"driver": GPUS, "parameters": {"from": "class"}}}]
    objects = [
        make("DeviceClass", driver, DRA, spec={"selectors": select(f"device.driver == '{driver}'"), "config": config})
        for driver in (GPUS, NICS)
    ]
    zone = {"nodeSelectorTerms": [term(ZONE, "In", rng.choice("abc"))]}
    objects.append(publish(NICS, "fabric", **rng.choice(({"allNodes": True}, {"nodeSelector": zone}))))
    for node in (one for one in nodes if rng.random() < 0.8):
        objects += [publish(GPUS, node, generation, nodeName=node) for generation in rng.choice(((2,), (2,), (1, 2)))]
        objects += [generate_allocated_claim(rng, f"busy-{node}", node, "d0")] if rng.random() < 0.4 else []
    return objects


def generate_allocated_claim(rng, name, node, device):
    allocation = {
        "devices": {"results": [{"request": "r", "driver": GPUS, "pool": node, "device": device}]},
        "nodeSelector": {"nodeSelectorTerms": [term("metadata.name", "In", node, field="matchFields")]},
    }
    consumers = rng.choice(([], [{"resource": "pods", "name": "other", "uid": "other"}]))
    spec = {"devices": {"requests": [{"name": "r", "exactly": {"deviceClassName": GPUS}}]}}
    return make("ResourceClaim", name, DRA, spec=spec, status={"allocation": allocation, "reservedFor": consumers})


def add_resource_claims(rng, pod, nodes):
    """Give about half of all pods new ResourceClaims, and return these."""

    def exact():
        (device_class,) = rng.choices((GPUS, NICS, "missing"), (40, 10, 1))
        selectors = rng.sample(SELECTORS, rng.randint(0, 1)) if device_class == GPUS else []
        amount = {"allocationMode": "All"} if rng.random() < 0.15 else {"count": rng.choice((1, 1, 1, 2, 3))}
        return {"deviceClassName": device_class, "selectors": select(*selectors), **amount}

    def request(name):
        if rng.random() < 0.25:
            return {"name": name, "firstAvailable": [{"name": one, **exact()} for one in "ab"]}
        return {"name": name, "exactly": exact() | ({"adminAccess": True} if rng.random() < 0.15 else {})}

    def claim(name):
        if rng.random() < 0.12:
            pod["spec"]["priorityClassName"] = "p0"  # a deallocation causes a second attempt, which must not preempt
            return generate_allocated_claim(rng, name, rng.choice(nodes), name)
        names = ["r0", "r1"][: rng.randint(1, 2)]
        scope = {"requests": rng.choice(([], names[:1], names))}
        devices = {
            "requests": [request(one) for one in names],
            "constraints": [scope | {"matchAttribute": "example.com/numa"}] if rng.random() < 0.3 else [],
            "config": [scope | {"opaque": {"driver": GPUS, "parameters": {"from": "claim"}}}],
        }
        return make("ResourceClaim", name, DRA, spec={"devices": devices})

    names = [f"{pod['metadata']['name']}-{number}" for number in range(rng.choice((0, 0, 0, 1, 1, 2)))]
    pod["spec"]["resourceClaims"] = [{"name": name, "resourceClaimName": name} for name in names]
    return [claim(name) for name in names]
