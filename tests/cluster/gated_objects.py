"""Seeded random clusters and pods for the device features and the storage score that are gated in Kubernetes 1.34.

Each node has one pool per driver, because 1.34 visits pools in random order. Each slice has at least as many devices as
a request counts, because 1.34 crashes otherwise.
"""

from tests.cluster.random_objects import DRA, DRIVER, GPUS, HOST, NICS, ZONE, make, select, term

TPUS, FPGAS = "tpu.example.com", "fpga.example.com"
STORAGE = "storage.k8s.io/v1"
POLICIES = (
    {},
    {},
    {"requestPolicy": {"default": "2G", "validValues": ["1G", "2G", "5G"]}},
    {"requestPolicy": {"default": "3G", "validRange": {"min": "1G", "max": "7G", "step": "2G"}}},
    {"requestPolicy": {"default": "2G", "validRange": {"min": "2G"}}},
)


def make_node(name, zone="a"):
    resources = {"cpu": "8", "memory": "16Gi", "pods": "110"}
    return make("Node", name, labels={HOST: name, ZONE: zone}, status={"capacity": resources, "allocatable": resources})


def make_pod(name, extras):
    def list_names(kind):
        return [one["metadata"]["name"] for one in extras if one["kind"] == kind]

    spec = {
        "containers": [{"name": "main", "image": "app:1"}],
        "resourceClaims": [{"name": one, "resourceClaimName": one} for one in list_names("ResourceClaim")],
        "volumes": [
            {"name": one, "persistentVolumeClaim": {"claimName": one}} for one in list_names("PersistentVolumeClaim")
        ],
    }
    return make("Pod", name, spec=spec)


def generate_cluster(rng):
    """Return the objects and the node names."""
    nodes = [f"n{number}" for number in range(rng.randint(3, 6))]
    objects = [make_node(name, rng.choice("ab")) for name in nodes]
    objects += [
        make("DeviceClass", driver, DRA, spec={"selectors": select(f"device.driver == '{driver}'")})
        for driver in (GPUS, NICS, TPUS, FPGAS)
    ]
    for node in nodes:
        objects += [generate_gpus(rng, node), generate_nics(rng, node)]
    return [*objects, generate_tpus(rng, nodes), generate_fpgas(rng), *generate_storage(rng, nodes)], nodes


def publish(driver, pool, devices, name="", slices=1, **fields):
    spec = {"driver": driver, "pool": {"name": pool, "generation": 1, "resourceSliceCount": slices}, "devices": devices}
    return make("ResourceSlice", name or f"{pool}-{driver}", DRA, spec=spec | fields)


def count_up(**amounts):
    return {name: {"value": str(amount)} for name, amount in amounts.items()}


def generate_device(rng, name, size, **fields):
    attributes = {"size": {"int": size}} | (
        {"example.com/numa": {"int": rng.randint(0, 2)}} if rng.random() < 0.95 else {}
    )
    taints = [generate_taint(rng)] if rng.random() < 0.15 else []
    return {"name": name, "attributes": attributes, "taints": taints, **fields}


def generate_taint(rng):
    return {"key": rng.choice("ab"), "value": rng.choice(("", "x")), "effect": rng.choice(("NoSchedule", "NoExecute"))}


def generate_gpus(rng, node):
    """GPUs that can be used whole, in halves or in quarters. On some nodes, the partitions are shared."""
    devices, counter_sets, is_shared = [], [], rng.random() < 0.25
    for gpu in (f"gpu{number}" for number in range(rng.randint(1, 2))):
        counter_sets.append({"name": gpu, "counters": count_up(memory=rng.choice(("40Gi", "30Gi")), left=2, right=2)})
        for index, (size, sides) in enumerate(
            ((4, {"left": 2, "right": 2}), (2, {"left": 2}), (2, {"right": 2}), (1, {"left": 1}), (1, {"right": 1}))
        ):
            memory = f"{size * 10}Gi"
            uses = [{"counterSet": gpu, "counters": count_up(memory=memory, **sides)}]
            device = generate_device(
                rng, f"{gpu}-{index}", size, consumesCounters=uses, capacity=count_up(memory=memory)
            )
            devices.append(device | ({"allowMultipleAllocations": True} if is_shared and rng.random() < 0.7 else {}))
    rng.shuffle(devices)
    return publish(
        GPUS, node, devices, slices=rng.choices((1, 2), (30, 1))[0], nodeName=node, sharedCounters=counter_sets
    )


def generate_nics(rng, node):
    def generate_nic(name):
        capacity = count_up(bandwidth=rng.choice(("8G", "10G")), **({"queues": 4} if rng.random() < 0.3 else {}))
        if rng.random() < 0.2:
            return generate_device(rng, name, 1, capacity=capacity)
        capacity["bandwidth"] |= rng.choice(POLICIES)
        return generate_device(rng, name, rng.choice((1, 2)), capacity=capacity, allowMultipleAllocations=True)

    return publish(NICS, node, [generate_nic(f"nic{number}") for number in range(3)], nodeName=node)


def generate_tpus(rng, nodes):
    """One pool whose devices are on one node, in one zone or everywhere."""
    places = [{"nodeName": node} for node in nodes] + [{"allNodes": True}]
    places += [{"nodeSelector": {"nodeSelectorTerms": [term(ZONE, "In", zone)]}} for zone in "ab"]
    devices = []
    for number, place in enumerate(rng.sample(places, 5)):
        size = rng.choice((1, 2, 4))
        uses = [{"counterSet": "pod", "counters": count_up(chips=size)}]
        devices.append(generate_device(rng, f"tpu{number}", size, consumesCounters=uses, **place))
    counter_sets = [{"name": "pod", "counters": count_up(chips=rng.choice((4, 8)))}]
    return publish(TPUS, "pod", devices, perDeviceNodeSelection=True, sharedCounters=counter_sets)


def generate_fpgas(rng):
    """Devices that are attached to a node after they are allocated."""
    conditions = {"bindingConditions": ["Attached"], "bindingFailureConditions": ["Failed"]}
    devices = [generate_device(rng, f"fpga{n}", 1, bindsToNode=rng.random() < 0.5, **conditions) for n in range(4)]
    return publish(FPGAS, "fabric", devices, nodeSelector={"nodeSelectorTerms": [term(ZONE, "In", "a")]})


def generate_storage(rng, nodes):
    objects = [make("CSIDriver", DRIVER, STORAGE, spec={"storageCapacity": True})]
    for name, provisioner in (("fast", DRIVER), ("slow", DRIVER), ("local", "kubernetes.io/no-provisioner")):
        objects.append(
            make("StorageClass", name, STORAGE, provisioner=provisioner, volumeBindingMode="WaitForFirstConsumer")
        )
    for node in nodes:
        for name in ("fast", "slow"):
            fields = {"capacity": f"{rng.randint(1, 100)}Gi", "nodeTopology": {"matchLabels": {HOST: node}}}
            fields |= {"maximumVolumeSize": f"{rng.randint(5, 40)}Gi"} if rng.random() < 0.2 else {}
            objects.append(make("CSIStorageCapacity", f"{name}-{node}", STORAGE, storageClassName=name, **fields))
    return objects


def generate_claims_and_rules(rng, name, nodes):
    """Return a probe's ResourceClaims, and DeviceTaintRules."""
    claims = [generate_claim(rng, f"{name}-{number}") for number in range(rng.choice((1, 1, 1, 2)))]
    return claims + [generate_rule(rng, f"{name}-{number}", nodes) for number in range(rng.choice((0, 0, 0, 1, 2)))]


def generate_volumes(rng, name, nodes):
    """Return a probe's unbound claims, and local volumes for them."""
    modes, objects = {"accessModes": ["ReadWriteOnce"]}, []
    for number in range(rng.randint(1, 3)):
        size, storage_class = {"storage": f"{rng.randint(1, 20)}Gi"}, rng.choice(("fast", "slow", "local"))
        spec = modes | {"storageClassName": storage_class, "resources": {"requests": size}}
        objects.append(make("PersistentVolumeClaim", f"{name}-{number}", spec=spec))
        for node in nodes if storage_class == "local" else ():
            spec = modes | {"storageClassName": "local", "capacity": {"storage": f"{rng.randint(5, 60)}Gi"}}
            spec |= {
                "local": {"path": "/data"},
                "nodeAffinity": {"required": {"nodeSelectorTerms": [term(HOST, "In", node)]}},
            }
            objects.append(
                make("PersistentVolume", f"{name}-{number}-{node}", spec=spec, status={"phase": "Available"})
            )
    return objects


def generate_rule(rng, name, nodes):
    criteria = {
        "driver": rng.choice((GPUS, NICS)),
        "pool": rng.choice(nodes),
        "device": rng.choice(("nic0", "gpu0-1")),
        "deviceClassName": rng.choice((GPUS, NICS, "missing")),
        "selectors": select(
            rng.choice((f"device.attributes['{GPUS}'].size > 1", "device.attributes['example.com'].numa == 0"))
        ),
    }
    selector = (
        None if rng.random() < 0.05 else dict(rng.sample(sorted(criteria.items()), rng.choice((0, 1, 1, 1, 2, 2))))
    )
    spec = {"deviceSelector": selector, "taint": generate_taint(rng)}
    return make("DeviceTaintRule", name, "resource.k8s.io/v1alpha3", spec=spec)


def generate_claim(rng, name):
    if rng.random() < 0.05:
        return generate_waiting_claim(rng, name)
    (driver,) = rng.choices((GPUS, NICS, TPUS, FPGAS), (9, 8, 3, 1))

    def exact():
        request = {"deviceClassName": driver}
        request |= {"allocationMode": "All"} if rng.random() < 0.12 else {"count": rng.choice((1, 1, 1, 2, 2, 3))}
        if rng.random() < 0.5:
            request["selectors"] = select(
                f"device.attributes['{driver}'].size {rng.choice(('==', '<='))} {rng.choice('124')}"
            )
        if driver == NICS and rng.random() < 0.8:
            amounts = {"bandwidth": rng.choice(("500M", "2G", "3500M", "6G", "9G"))}
            request["capacity"] = {"requests": amounts | ({"queues": "2"} if rng.random() < 0.15 else {})}
        elif driver == GPUS and rng.random() < 0.3:
            request["capacity"] = {"requests": {"memory": rng.choice(("4Gi", "15Gi"))}}
        tolerations = ({"operator": "Exists"}, {"key": "a", "operator": "Exists"}, generate_taint(rng))
        return request | {"tolerations": rng.sample(tolerations, rng.choice((0, 0, 1)))}

    def request(name):
        if rng.random() < 0.2:
            return {"name": name, "firstAvailable": [{"name": one, **exact()} for one in "ab"]}
        return {"name": name, "exactly": exact() | ({"adminAccess": True} if rng.random() < 0.12 else {})}

    names = ["r0", "r1"][: rng.randint(1, 2)]
    constraints = [
        {"requests": rng.choice(([], [], names[:1])), kind: rng.choice(("example.com/numa", f"{driver}/size"))}
        for kind in ("matchAttribute", "distinctAttribute")
        if rng.random() < 0.2
    ]
    return make(
        "ResourceClaim", name, DRA, spec={"devices": {"requests": [*map(request, names)], "constraints": constraints}}
    )


def generate_waiting_claim(rng, name):
    """An allocated claim whose device is ready, has failed, or has reported nothing for years."""
    result = {"request": "r", "driver": FPGAS, "pool": "fabric", "device": name}
    result |= {"bindingConditions": ["Attached"], "bindingFailureConditions": ["Failed"]}
    status = {
        "allocation": {"devices": {"results": [result]}, "allocationTimestamp": "2020-01-01T00:00:00Z"},
        "devices": [report_condition(result, one) for one in rng.choice(((), ("Attached",), ("Failed",)))],
        "reservedFor": [{"resource": "pods", "name": "other", "uid": "other"}],
    }
    spec = {"devices": {"requests": [{"name": "r", "exactly": {"deviceClassName": FPGAS}}]}}
    return make("ResourceClaim", name, DRA, spec=spec, status=status)


def report_condition(result, name):
    condition = {
        "type": name,
        "status": "True",
        "reason": name,
        "message": "",
        "lastTransitionTime": "2020-01-01T00:00:00Z",
    }
    return {field: result[field] for field in ("driver", "pool", "device")} | {"conditions": [condition]}
