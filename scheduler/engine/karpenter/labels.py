"""The node labels that Karpenter and its AWS provider treat specially."""

from scheduler.engine.objects.karpenter import CAPACITY_TYPE_LABEL, POOL_LABEL
from scheduler.engine.volumes.zones import REGION, RENAMED, ZONE

HOSTNAME = "kubernetes.io/hostname"
INSTANCE_TYPE = "node.kubernetes.io/instance-type"
INSTANCE_SIZE = "karpenter.k8s.aws/instance-size"
RESERVATION_ID = "karpenter.k8s.aws/capacity-reservation-id"
REGISTERED, INITIALIZED = "karpenter.sh/registered", "karpenter.sh/initialized"
RESERVED = "reserved"
CAPACITY_TYPES = (RESERVED, "spot", "on-demand")
"""The values of the capacity type label, in the order in which AWS prefers them."""
RESTRICTED_DOMAINS = ("karpenter.k8s.aws", "karpenter.sh")

ALIASES = {
    **RENAMED,
    "topology.ebs.csi.aws.com/zone": ZONE,
    "beta.kubernetes.io/arch": "kubernetes.io/arch",
    "beta.kubernetes.io/os": "kubernetes.io/os",
    "beta.kubernetes.io/instance-type": INSTANCE_TYPE,
}
"""The labels that Karpenter reads as another label."""

_AWS_NAMES = """
    capacity-reservation-id capacity-reservation-interruptible capacity-reservation-type instance-accelerator-count
    instance-accelerator-manufacturer instance-accelerator-name instance-capability-flex instance-category instance-cpu
    instance-cpu-manufacturer instance-cpu-sustained-clock-speed-mhz instance-ebs-bandwidth
    instance-encryption-in-transit-supported instance-family instance-generation instance-gpu-count
    instance-gpu-manufacturer instance-gpu-memory instance-gpu-name instance-hypervisor instance-local-nvme
    instance-memory instance-network-bandwidth instance-size instance-tenancy placement-group-id
    placement-group-partition
"""
WELL_KNOWN = frozenset(
    {
        *(POOL_LABEL, CAPACITY_TYPE_LABEL, ZONE, REGION, INSTANCE_TYPE),
        *("kubernetes.io/arch", "kubernetes.io/os", "node.kubernetes.io/windows-build", "topology.k8s.aws/zone-id"),
        *(f"karpenter.k8s.aws/{name}" for name in _AWS_NAMES.split()),
    }
)
OTHER_PROVIDERS = ("eks.amazonaws.com/instance-", "karpenter.azure.com/sku-", "karpenter.kwok.sh/instance-")


def is_well_known(key: str) -> bool:
    """Return whether the cloud provider sets this label, so that a pod may select it although its pool does not."""
    return key in WELL_KNOWN or key.startswith(OTHER_PROVIDERS)


def is_restricted(key: str) -> bool:
    """Return whether pools and pods must not use this label."""
    domain = "." + key.partition("/")[0] if "/" in key else ""
    is_reserved = any(domain.endswith(f".{restricted}") for restricted in RESTRICTED_DOMAINS)
    return key == HOSTNAME or (is_reserved and key not in WELL_KNOWN)
