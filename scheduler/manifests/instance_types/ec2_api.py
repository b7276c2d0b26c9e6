"""The fields of the EC2 API's responses that Podium reads, as the AWS CLI prints them."""

from typing import Annotated

import msgspec

Count = Annotated[int, msgspec.Meta(ge=0, le=2**31)]
Measure = Annotated[float, msgspec.Meta(ge=0, le=2**31)]


class _Shape(msgspec.Struct, frozen=True, rename="pascal", omit_defaults=True):
    pass


class Cpus(_Shape, frozen=True):
    count: Count = msgspec.field(name="DefaultVCpus")


class Memory(_Shape, frozen=True):
    mib: Count = msgspec.field(name="SizeInMiB")


class Processor(_Shape, frozen=True):
    supported_architectures: tuple[str, ...]
    manufacturer: str = ""
    sustained_clock_speed_in_ghz: Measure = 0


class NetworkCard(_Shape, frozen=True):
    network_card_index: Count = 0
    maximum_network_interfaces: Count = 0
    baseline_bandwidth_in_gbps: Measure = 0


class Efa(_Shape, frozen=True):
    maximum_efa_interfaces: Count = 0


class Network(_Shape, frozen=True):
    maximum_network_interfaces: Count
    ipv4_addresses_per_interface: Count
    default_network_card_index: Count = 0
    network_cards: tuple[NetworkCard, ...] = ()
    encryption_in_transit_supported: bool = False
    efa_info: Efa = Efa()


class Cores(_Shape, frozen=True):
    count: Count = 0


class Device(_Shape, frozen=True):
    name: str = ""
    manufacturer: str = ""
    count: Count = 0
    memory_info: Memory | None = None
    core_info: Cores = Cores()


class Gpus(_Shape, frozen=True):
    gpus: tuple[Device, ...] = ()


class Accelerators(_Shape, frozen=True):
    accelerators: tuple[Device, ...] = ()


class Neurons(_Shape, frozen=True):
    neuron_devices: tuple[Device, ...] = ()


class LocalDisks(_Shape, frozen=True):
    gigabytes: Count = msgspec.field(default=0, name="TotalSizeInGB")
    nvme_support: str = ""


class EbsBandwidth(_Shape, frozen=True):
    maximum_bandwidth_in_mbps: Count = 0


class Ebs(_Shape, frozen=True):
    ebs_optimized_support: str = ""
    ebs_optimized_info: EbsBandwidth = EbsBandwidth()


class Machine(_Shape, frozen=True):
    """An item of `describe-instance-types`."""

    instance_type: str
    v_cpu_info: Cpus
    memory_info: Memory
    processor_info: Processor
    network_info: Network
    supported_usage_classes: tuple[str, ...] = ("on-demand",)
    supported_virtualization_types: tuple[str, ...] = ("hvm",)
    hypervisor: str = ""
    nitro_enclaves_support: str = ""
    gpu_info: Gpus = Gpus()
    inference_accelerator_info: Accelerators = Accelerators()
    neuron_info: Neurons = Neurons()
    instance_storage_info: LocalDisks = LocalDisks()
    ebs_info: Ebs = Ebs()

    @property
    def architecture(self) -> str:
        """The value of `kubernetes.io/arch`, or "" for a machine that Karpenter does not use, such as a Mac."""
        supported = self.processor_info.supported_architectures if "hvm" in self.supported_virtualization_types else ()
        return "amd64" if "x86_64" in supported else "arm64" if "arm64" in supported else ""


class Location(_Shape, frozen=True):
    """An item of `describe-instance-type-offerings`."""

    instance_type: str
    location: str
    location_type: str = "availability-zone"


class SpotPrice(_Shape, frozen=True):
    """An item of `describe-spot-price-history`."""

    instance_type: str
    availability_zone: str
    spot_price: Measure
    product_description: str = "Linux/UNIX"
    timestamp: str = ""
