"""Adds to the diagnosis of an unschedulable pod that its provider might supply a node."""

from dataclasses import replace

from scheduler.analysis.autoscaling.outlook import Outlook
from scheduler.analysis.autoscaling.provider_nodes import ProviderNodes
from scheduler.analysis.causes import RootCause
from scheduler.analysis.caveats import MAX_DOUBT_CHECKS, Caveat
from scheduler.analysis.evidence import Evidence
from scheduler.diagnosis.autoscaler_events import find_newest_event
from scheduler.engine.cluster.pod_info import PodInfo
from scheduler.engine.formatting import join_sentences
from scheduler.engine.objects import Pod


def qualify_outlook(evidence: Evidence, pod: Pod, outlook: Outlook | None) -> Outlook | None:
    """Return the outlook with the provider's caveat, unless a node is coming or the autoscaler has answered."""
    providers = evidence.remember("providers", lambda: ProviderNodes(evidence.state))
    if not providers or (outlook and outlook.code != "refused") or find_newest_event(evidence, pod):
        return outlook
    known: dict[object, Caveat | None] = evidence.remember("provider caveats", dict)
    info = PodInfo(pod)
    key = pod.key if info.has_volumes else (info.kind, pod.priority)
    if key not in known and len(known) < MAX_DOUBT_CHECKS:
        known[key] = providers.judge_made_node(pod) or providers.judge_quiet_pool(pod)
    if (caveat := known.get(key)) is None:
        return outlook
    outlook = outlook or Outlook("passed-over")
    return outlook.qualify([caveat, *outlook.caveats])


def mention_made_node(cause: RootCause | None, outlook: Outlook | None) -> RootCause | None:
    """Return the pod's main cause, followed by the doubt that its provider may yet make a node for it."""
    if cause and outlook and outlook.has_caveat("provider-node") and outlook.caveats[0].text not in cause.text:
        return replace(cause, text=join_sentences(cause.text, outlook.caveats[0].text))
    return cause
