"""Manifests of the resource.k8s.io kinds."""

DRIVER = "gpu.example.com"
USES_CLAIM = [{"name": "gpu", "resourceClaimName": "gpu"}]
USES_TEMPLATE = [{"name": "gpu", "resourceClaimTemplateName": "gpu"}]


def _manifest(kind, name, spec):
    return {"apiVersion": "resource.k8s.io/v1", "kind": kind, "metadata": {"name": name}, "spec": spec}


def a_device_class(**spec):
    return _manifest("DeviceClass", "gpu", spec)


def a_slice(node, *models, slices=1, **fields):
    devices = [
        {"name": f"gpu-{number}", "attributes": {"model": {"string": model}}, "capacity": {"memory": {"value": "40Gi"}}}
        | fields
        for number, model in enumerate(models)
    ]
    pool = {"name": node, "generation": 1, "resourceSliceCount": slices}
    return _manifest("ResourceSlice", node, {"driver": DRIVER, "nodeName": node, "pool": pool, "devices": devices})


def a_request(model="", cel="", **fields):
    cel = f"device.attributes['{DRIVER}'].model == '{model}'" if model else cel
    return {"deviceClassName": "gpu", "selectors": [{"cel": {"expression": cel}}] if cel else [], **fields}


def a_resource_claim(*requests, **devices):
    """A request that is a list becomes `firstAvailable`."""
    requests = [
        {"name": f"r{number}", "firstAvailable" if isinstance(one, list) else "exactly": one}
        for number, one in enumerate(requests or [a_request()])
    ]
    return _manifest("ResourceClaim", "gpu", {"devices": {"requests": requests, **devices}})


def a_claim_template(*requests):
    return _manifest("ResourceClaimTemplate", "gpu", {"spec": a_resource_claim(*requests)["spec"]})


def a_taint_rule(effect="NoSchedule", selector=None, name="broken"):
    """`selector` defaults to the driver's devices."""
    spec = {"deviceSelector": selector or {"driver": DRIVER}, "taint": {"key": "acme/broken", "effect": effect}}
    return _manifest("DeviceTaintRule", name, spec)


def a_partitioned_gpu(node, *sizes, **fields):
    """Two slices: a counter of 40Gi, and a partition that consumes each size in Gi."""
    devices, counters = a_slice(node, *map(str, sizes), slices=2, **fields), a_slice(node, slices=2)
    for device, size in zip(devices["spec"]["devices"], sizes, strict=True):
        device["consumesCounters"] = [{"counterSet": "card", "counters": {"memory": {"value": f"{size}Gi"}}}]
    counters["metadata"]["name"] += "-counters"
    counters["spec"]["sharedCounters"] = [{"name": "card", "counters": {"memory": {"value": "40Gi"}}}]
    return [devices, counters]


def a_share(memory, **fields):
    return a_request(capacity={"requests": {"memory": memory}}, **fields)
