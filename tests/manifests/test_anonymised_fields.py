"""Whoever adds a typed field decides whether an anonymised dump keeps it."""

from typing import get_args

import msgspec

from scheduler.engine.objects.kinds import TABLE
from scheduler.engine.volumes.provisioner import PROVISIONED_BY
from scheduler.manifests.anonymize.devices import DEVICE_KINDS
from scheduler.manifests.anonymize.karpenter import KARPENTER_KINDS
from scheduler.manifests.anonymize.names import Names
from scheduler.manifests.anonymize.objects import Anonymiser

DROPPED = {
    *("AddressedServiceSpec.allocateLoadBalancerNodePorts", "AddressedServiceSpec.clusterIP"),
    *("AddressedServiceSpec.healthCheckNodePort", "AddressedServiceSpec.loadBalancerClass"),
    *("ContainerExit.message", "NodeCondition.message", "PhaseStatus.message"),
    *("PodCondition.message", "PodSpec.serviceAccountName", "PodStatus.message"),
    *("ControllerRevision.data", "ControllerRevision.revision"),
    *("CSIDriverSpec.volumeLifecycleModes", "ObjectReference.kind"),
    *("Event.involvedObject", "Event.lastTimestamp", "Event.message", "Event.related", "Event.reportingComponent"),
    *("MutatingWebhookConfiguration.webhooks", "ValidatingWebhookConfiguration.webhooks"),
    *("ObjectMeta.finalizers", "ObjectMeta.generateName"),
    *("StorageClass.allowVolumeExpansion", "StorageClass.parameters", "StorageClass.reclaimPolicy"),
    *("WorkloadSpec.lifecycle", "WorkloadSpec.managedBy", "WorkloadSpec.successPolicy"),
}
OWN_RULES = {"annotations", "apiVersion", "ownerReferences", "scaleTargetRef"}  # not a matter of the lists
NESTED_OBJECT = {"type": "Ready"}
VALUES = ("Evicted", 1, NESTED_OBJECT)


def list_structs(annotation):
    if isinstance(annotation, type) and issubclass(annotation, msgspec.Struct):
        yield annotation
    for argument in get_args(annotation):
        yield from list_structs(argument)


def find_dropped_fields(anonymiser, struct, parent_field=""):
    for field in msgspec.structs.fields(struct):
        name = field.encode_name
        if name in OWN_RULES:
            continue
        inner_structs = list(list_structs(field.type))
        values = [NESTED_OBJECT] if inner_structs else VALUES
        if all(anonymiser._field(parent_field, {}, name, value) is None for value in values):
            yield f"{struct.__name__}.{name}"
            continue
        for inner in inner_structs:
            yield from find_dropped_fields(anonymiser, inner, name)


def test_each_typed_field_is_on_the_allowlist_or_is_dropped_on_purpose():
    anonymiser = Anonymiser(Names([]))
    types = [kind.type for kind in TABLE if kind.name not in (*DEVICE_KINDS, *KARPENTER_KINDS)]
    dropped = {name for struct in types for name in find_dropped_fields(anonymiser, struct)}
    assert dropped == DROPPED, "List a new field in scheduler/manifests/anonymize/allowlist.py, or else in DROPPED."


def test_a_volume_keeps_a_pseudonym_of_the_provisioner_that_can_delete_it():
    anonymiser, names = Anonymiser(Names([])), {"apiVersion": "v1", "kind": "PersistentVolume"}
    volume = anonymiser.manifest(names | {"metadata": {"name": "a", "annotations": {PROVISIONED_BY: "acme.io/disk"}}})
    assert volume["metadata"]["annotations"] == {PROVISIONED_BY: anonymiser.names.name("driver", "acme.io/disk")}
    assert "acme" not in str(volume)
