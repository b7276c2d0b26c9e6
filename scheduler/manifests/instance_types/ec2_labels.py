"""Derives the labels that Karpenter's AWS provider v1.14.1 gives the nodes of an EC2 instance type."""

import re

from msgspec.structs import replace

from scheduler.manifests.instance_types.ec2_api import Device, Machine

_FAMILY = re.compile(r"([a-z]+)(?:-[0-9]+tb)?([0-9]+)")


def derive_properties(machine: Machine) -> dict[str, tuple[str, ...]]:
    """Return the values of each label, by its name without the domain. No values mean that nodes lack the label."""
    family, _, size = machine.instance_type.partition(".")
    category, generation = found.groups() if (found := _FAMILY.match(family)) else (None, None)
    processor, network, disks = machine.processor_info, machine.network_info, machine.instance_storage_info
    is_ebs_optimized = machine.ebs_info.ebs_optimized_support == "default"
    gpu = _get_only(machine.gpu_info.gpus)
    neurons = tuple(replace(device, manufacturer="aws") for device in machine.neuron_info.neuron_devices)
    accelerator = _get_only(neurons or machine.inference_accelerator_info.accelerators)
    properties = {
        "category": category,
        "generation": generation,
        "family": family,
        "size": size or None,
        "capability-flex": "-flex" in family,
        "cpu": machine.v_cpu_info.count,
        "cpu-manufacturer": processor.manufacturer,
        "cpu-sustained-clock-speed-mhz": round(processor.sustained_clock_speed_in_ghz * 1000),
        "memory": machine.memory_info.mib,
        "hypervisor": machine.hypervisor,
        "encryption-in-transit-supported": network.encryption_in_transit_supported,
        "network-bandwidth": round(sum(card.baseline_bandwidth_in_gbps for card in network.network_cards) * 1000)
        or None,
        "ebs-bandwidth": machine.ebs_info.ebs_optimized_info.maximum_bandwidth_in_mbps if is_ebs_optimized else None,
        "local-nvme": disks.gigabytes if disks.gigabytes and disks.nvme_support != "unsupported" else None,
        "gpu-memory": gpu and gpu.memory_info and gpu.memory_info.mib,
    }
    for prefix, device in (("gpu", gpu), ("accelerator", accelerator)):
        properties |= {f"{prefix}-{field}": getattr(device, field, None) for field in ("name", "manufacturer", "count")}
    labels = {f"instance-{name}": _format(value) for name, value in properties.items()}
    return labels | {
        "instance-tenancy": ("default", "dedicated"),
        "nitro-sandbox": _format(machine.nitro_enclaves_support == "supported"),
        **{f"capacity-reservation-{name}": () for name in ("id", "type", "interruptible")},
    }


def _get_only(devices: tuple[Device, ...]) -> Device | None:
    return devices[0] if len(devices) == 1 else None


def _format(value: object) -> tuple[str, ...]:
    return () if value is None else (str(value).lower().replace(" ", "-"),)
