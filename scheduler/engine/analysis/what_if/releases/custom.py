"""Judges the objects of a release whose controllers are not simulated."""

from scheduler.engine.analysis.what_if.assessment import Assessment
from scheduler.engine.analysis.what_if.question import Release
from scheduler.engine.analysis.what_if.releases.autoscaling import AUTOSCALERS
from scheduler.engine.analysis.what_if.result import format_key
from scheduler.engine.analysis.workloads import (
    WORKLOAD_KINDS,
)
from scheduler.engine.formatting import list_some
from scheduler.engine.objects import (
    api_kind,
    select_kinds,
)
from scheduler.engine.objects.base import Manifest, read_field
from scheduler.engine.objects.kinds import identify_manifest

_UNSIMULATED = (*select_kinds(lambda kind: kind.is_workload and kind.name not in WORKLOAD_KINDS), "WorkloadSpread")
_CREATE_NO_PODS = frozenset(
    """
    ConfigMap Secret ServiceAccount Role RoleBinding ClusterRole ClusterRoleBinding Ingress IngressClass NetworkPolicy
    Endpoints EndpointSlice Lease CustomResourceDefinition APIService FlowSchema PriorityLevelConfiguration
    ValidatingWebhookConfiguration MutatingWebhookConfiguration ValidatingAdmissionPolicy
    ValidatingAdmissionPolicyBinding PodSecurityPolicy PodTemplate VolumeSnapshotClass ServiceMonitor PodMonitor
    PrometheusRule Certificate Issuer ClusterIssuer HTTPRoute GRPCRoute TLSRoute TCPRoute ReferenceGrant Route
    IngressRoute Middleware VirtualService DestinationRule ServiceEntry AuthorizationPolicy PeerAuthentication
    ExternalSecret SecretStore ClusterSecretStore SealedSecret SecretProviderClass CiliumNetworkPolicy BackendConfig
    FrontendConfig ManagedCertificate TriggerAuthentication
    """.split()  # noqa: SIM905
)


def note_unsimulated(assessment: Assessment, release: Release) -> None:
    state, applied = assessment.run.after, {(one["kind"], *identify_manifest(one)[1:]) for one in release.objects}
    foreign = [one for one in release.others if one["kind"] not in _CREATE_NO_PODS and one["kind"] not in AUTOSCALERS]
    foreign += [one for one in release.objects if one["kind"] in _UNSIMULATED]
    assessment.unknowns += [
        f"{one['kind']} {one['metadata']['name']} may create or change pods, and its controller is not simulated."
        for one in foreign
    ]
    for one in (one for one in release.others if one["kind"] in AUTOSCALERS):
        target = read_field(one.get("spec", {}).get("scaleTargetRef"), Manifest, {})
        if (target.get("kind", "Deployment"), one["metadata"]["namespace"], target.get("name")) not in applied:
            assessment.unknowns.append(
                f"{one['kind']} {one['metadata']['name']} scales a workload outside the release."
            )
    assessment.unknowns += release.unknown_fields
    for key, status in assessment.required.items():
        twins = [one.namespace for one in state.objects(key[0]) if one.name == key[2] and one.namespace != key[1]]
        if status == "created" and twins and f"{api_kind(key[0])}/{key[2]}" in release.defaulted:
            assessment.assumptions.append(
                f"{format_key(key)} is created anew, although one of that name exists in {list_some(twins)}. To update "
                "that one, pass --namespace."
            )
