"""The node labels that Karpenter's AWS provider defines. Source: karpenter-provider-aws v1.14.1."""

AWS_DOMAIN = "karpenter.k8s.aws"
ZONE_ID_LABEL = "topology.k8s.aws/zone-id"
_INSTANCE_PROPERTIES = """
    accelerator-count accelerator-manufacturer accelerator-name capability-flex category cpu cpu-manufacturer
    cpu-sustained-clock-speed-mhz ebs-bandwidth encryption-in-transit-supported family generation gpu-count
    gpu-manufacturer gpu-memory gpu-name hypervisor local-nvme memory network-bandwidth size tenancy
"""
AWS_LABELS = frozenset(
    f"{AWS_DOMAIN}/{name}"
    for name in (
        *(f"instance-{name}" for name in _INSTANCE_PROPERTIES.split()),
        *(f"capacity-reservation-{name}" for name in ("id", "interruptible", "type")),
        *("ec2nodeclass", "nitro-sandbox", "placement-group-id", "placement-group-partition"),
    )
)
"""The only keys of the provider's domain that a NodePool may use."""
