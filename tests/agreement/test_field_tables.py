"""The hand-written tables of fields agree with the schema that is generated from Kubernetes' Go source."""

from scheduler.engine.objects.field_sets import get_merge_key
from scheduler.engine.objects.schema import find_struct, list_merge_keys
from scheduler.engine.uniteddeployment import pod_fields
from scheduler.manifests.fields import kinds

SHARED = {version: struct for version in kinds() if (struct := find_struct(*version))}
POD_TEMPLATE = find_struct("v1", "PodTemplate").by_name["template"].struct

# Podium reads these fields of versions after the schema's.
LATER_FIELDS = {
    *("+CSIDriverSpec.preventPodSchedulingIfMissing", "+CSIDriverSpec.serviceAccountTokenInSecrets"),
    *("+Device.nodeAllocatableResourceMappings", "+Device.nodeAllocatableResources"),
    *("+DeviceCounterConsumption.compatibilityGroups", "+DeviceRequestAllocationResult.skipNodeOperations"),
    *("+DeviceSubRequest.derivedAttributes", "+ExactDeviceRequest.derivedAttributes"),
    *("+ResourceSliceSpec.partitionTypeAttribute", "+ResourceSliceSpec.skipNodeOperations"),
    *("+JobSpec.scheduling", "+NodeStatus.declaredFeatures", "+PodSpec.schedulingGroup", "+PodSpec.workloadRef"),
    *("+PodStatus.allocatedResources", "+PodStatus.resources"),
}
# The schema leaves out the type fields of a kind, which a StatefulSet's claim templates may have too.
CLAIM_TEMPLATE_FIELDS = {"+PersistentVolumeClaim.apiVersion", "+PersistentVolumeClaim.kind"}
# `fields.txt` cannot describe the values of a map.
MAPS_OF_OBJECTS = {
    "?CounterSet.counters",
    "?Device.attributes",
    "?Device.capacity",
    "?DeviceCounterConsumption.counters",
}
# Controllers, kubelets and subresources write these lists, so applied manifests rarely have them.
LISTS_SET_AS_A_WHOLE = {
    *("addresses", "allocatedResourcesStatus", "conditions", "drivers", "ephemeralContainers", "hostIPs"),
    *("ownerReferences", "podIPs", "reservedFor", "resourceClaimStatuses"),
}


def compare_types(known, struct, inline=()):
    """Yield `+Type.field` for what only `fields.txt` has, `-` for what it lacks, and `?` for an unchecked object."""
    for name in known.names - {*struct.by_name, *inline}:
        yield f"+{struct.name}.{name}"
    for name, member in struct.by_name.items():
        if name not in known.names:
            yield f"-{struct.name}.{name}"
        elif member.struct and name in known.inner:
            yield from compare_types(known.inner[name], member.struct)
        elif member.struct or name in known.inner:
            yield f"?{struct.name}.{name}"


def test_the_known_fields_differ_from_the_schema_only_on_purpose():
    differences = set()
    for version, struct in SHARED.items():
        differences |= set(compare_types(kinds()[version], struct, inline=("apiVersion", "kind")))
    assert len(SHARED) == 29
    assert differences == LATER_FIELDS | CLAIM_TEMPLATE_FIELDS | MAPS_OF_OBJECTS


def test_a_pod_template_is_patched_with_the_merge_keys_of_the_schema():
    assert pod_fields.MERGE_KEYS | dict.fromkeys(pod_fields.MERGED_VALUES, "") == list_merge_keys(POD_TEMPLATE)


def test_a_pod_template_keeps_exactly_the_fields_of_the_schema():
    spec = POD_TEMPLATE.by_name["spec"].struct
    tables = {
        "PodTemplateSpec": (pod_fields._TEMPLATE, POD_TEMPLATE),
        "ObjectMeta": (pod_fields._METADATA, POD_TEMPLATE.by_name["metadata"].struct),
        "PodSpec": (pod_fields._SPEC, spec),
        "Container": (pod_fields._CONTAINER, spec.by_name["containers"].struct),
        "Volume": (pod_fields._VOLUME, spec.by_name["volumes"].struct),
    }
    for name, (kept, struct) in tables.items():
        assert kept == set(struct.by_name), name


def test_field_sets_use_the_merge_keys_of_the_schema():
    differing = set()
    for struct in SHARED.values():
        for path, key in list_merge_keys(struct).items():
            field = path.rpartition(".")[2]
            if get_merge_key(field, {key: 1}) != key:
                differing.add(field)
    assert differing == LISTS_SET_AS_A_WHOLE
