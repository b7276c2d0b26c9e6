"""Traces a pod that has no node to root causes in other objects, such as nodes, claims, rollouts and schedulers."""

from collections.abc import Hashable, Iterator
from dataclasses import replace
from itertools import compress, islice

from msgspec import convert, json, structs, to_builtins

from scheduler.analysis.causes.cause_codes import Trait
from scheduler.analysis.causes.evidence import REACTION_US, STARTUP_US, Evidence, get_created_us, quote
from scheduler.analysis.causes.generators import find_generator
from scheduler.analysis.causes.own_schedulers import get_scheduler_name
from scheduler.analysis.causes.reasons import classify_event
from scheduler.analysis.causes.reported import ReportedReason
from scheduler.analysis.causes.root_causes import Link, Prognosis, Remedy, RootCause, format_key
from scheduler.analysis.causes.terminating import is_stuck_terminating
from scheduler.analysis.room import blockers
from scheduler.analysis.room.suspects import Suspects
from scheduler.diagnosis.components import find_running_pod
from scheduler.diagnosis.lifecycle.volumes import advise_on_absent_class, advise_on_capacity, explain_separated_volumes
from scheduler.diagnosis.node_health.nodes import trace_unavailable
from scheduler.diagnosis.unscheduled.default_requests import advise_on_default_requests
from scheduler.diagnosis.unscheduled.injections import find_injection
from scheduler.diagnosis.unscheduled.ranking import NODE_STATE_REASONS, find_lead, order_causes
from scheduler.diagnosis.unscheduled.scheduler_activity import has_stopped_scheduling, trace_skipped
from scheduler.diagnosis.unscheduled.workload_spreads import trace_assignment
from scheduler.diagnosis.workloads.custom_resources import QUEUE_LABEL, trace_holders
from scheduler.diagnosis.workloads.rollouts import count_outdated, trace_stale_pod
from scheduler.engine.admission.new_pods import LIMIT_RANGER
from scheduler.engine.cluster.pod_groups import get_group
from scheduler.engine.controllers.pod_revisions import is_up_to_date
from scheduler.engine.cycle.schedule_one import Cycle
from scheduler.engine.explain.pending.conflict import Conflict
from scheduler.engine.explain.pending.diagnosis import find_failures, list_capacities, union_rows
from scheduler.engine.formatting import join_sentences, join_words, list_names
from scheduler.engine.framework.failures import Distance
from scheduler.engine.framework.fixes.change import Put
from scheduler.engine.framework.fixes.manifests import apply_puts
from scheduler.engine.framework.node_labels import NODE_SELECTOR_ANNOTATIONS, describe_node_selector
from scheduler.engine.framework.reasons import ReasonCode
from scheduler.engine.framework.taint_sources import identify_taint
from scheduler.engine.framework.vertical_autoscalers import UPDATES_ANNOTATION, read_autoscaled_requests
from scheduler.engine.labels import RequiredNodeAffinity
from scheduler.engine.objects import Container, Node, ObjectKey, Pod, PodSpec, ResourceRequirements, Workload
from scheduler.engine.objects.base import get_key, namespace_of, read_field
from scheduler.engine.objects.nested import get_path
from scheduler.engine.objects.nodes import name_closure
from scheduler.engine.objects.pod_status import is_from_cluster
from scheduler.engine.objects.pods import is_daemon
from scheduler.engine.objects.uniteddeployment import get_subset_name
from scheduler.engine.plugins.default_preemption import VICTIMS_TERMINATING, ineligible_reason
from scheduler.engine.plugins.dynamic_resources.plan import get_plan
from scheduler.engine.state.disruption import is_ready
from scheduler.engine.state.listing import is_missing
from scheduler.engine.state.owners import controller_of
from scheduler.engine.state.termination import list_awaited_pods
from scheduler.engine.values.requests import is_extended_resource, pod_requests
from scheduler.engine.values.taints import first_untolerated
from scheduler.fixes.kubectl import format_kubectl
from scheduler.fixes.remedies import format_log_command

_MAX_NODES = 5
_MUCH = 1.5
_EXCLUDING_PLUGINS = ("InterPodAffinity", "NodePorts")
_VERTICAL_ADVICE = "Compare its maxAllowed with what a node can hold."
_DEVICE_PLUGINS = ("device-plugin", "gpu-operator", "gpu-driver", "nvidia-driver")


def trace_unschedulable(evidence: Evidence, cycle: Cycle, conflict: Conflict | None) -> Iterator[RootCause]:
    """Yield the causes behind a failed attempt that lie in other objects, the most direct first."""
    state, pod = evidence.state, cycle.pod.pod
    if conflict and conflict.blocker.reason.code is ReasonCode.GANG_CANNOT_FIT:
        group = get_group(pod)
        text, title = f"{group.source} requires its pods to be scheduled together.", f"Gang {group.name} cannot fit"
        advice = "Compare its minCount with the number of its pods, and with the room for them."
        yield RootCause(
            text, advice, code="gang", subject=group.key, title=title, source="simulated", variant=group.name
        )
        return
    victims = list_stuck_victims(evidence, cycle)
    if terminating := victims or _suspect_terminating(evidence).find_blockers(pod):
        text = (
            f"Terminating pods still occupy the nodes that it needs: {list_names(other.key for other in terminating)}."
        )
        if cause := evidence.follow_problem(get_key("Pod", other) for other in terminating[:_MAX_NODES]):
            if victims and ineligible_reason(cycle):
                cause = cause.extend_text(
                    f"`{pod.key}` is nominated for `{pod.nominated_node_name}`, and preempts nowhere else meanwhile."
                )
            yield cause.prepend(Link(text, "simulated"))
    else:
        yield from blockers.trace_rollout(state, pod)
    yield from _trace_template(evidence, pod, conflict)
    for capacity in list_capacities(cycle) if len(cycle.snapshot) else ():
        if is_extended_resource(capacity.resource) and not capacity.allocatable.any():
            yield _trace_resource(evidence, capacity.resource, conflict)
    yield from _trace_nodes(evidence, cycle)
    if conflict and conflict.blocker.reason.code is ReasonCode.POD_AFFINITY:
        for party in conflict.blocker.parties:
            awaited = state.cluster.get(*party.key)
            if not (isinstance(awaited, Pod) and awaited.node_name) and (cause := evidence.follow(party.key)):
                yield cause.borrow(Link(party.text, "simulated", party.key))


def list_stuck_victims(evidence: Evidence, cycle: Cycle) -> list[Pod]:
    """Return the pods that are stuck Terminating among those that the pod has preempted, or would preempt."""
    state = evidence.state
    if cycle.decision and cycle.decision.victims:
        victims = [state.pods[key] for key in cycle.decision.victims]
    else:
        victims = list_awaited_pods(state, cycle.pod.pod) if ineligible_reason(cycle) == VICTIMS_TERMINATING else []
    return [victim for victim in victims if is_stuck_terminating(evidence, victim)]


def _trace_resource(evidence: Evidence, resource: str, conflict: Conflict | None) -> RootCause:
    title = f"No node advertises `{resource}`"
    text = f"{title}."
    parties = conflict.parties if conflict else ()
    is_misspelt = any(party.role == "near-match" and party.key[0] == "Node" for party in parties)
    if not is_misspelt and (cause := evidence.trace_component(_DEVICE_PLUGINS)):
        return cause.prepend(Link(text))
    advice = "Check that its device plugin is installed on the nodes that have the device."
    advice = "Check the resource's name in the pod." if is_misspelt else advice
    cause = RootCause(text, advice, code="no-resource", subject=("Resource", "", resource), title=title)
    for key in (party.key for party in parties if party.role == "source"):
        plugin = evidence.state.cluster.get(*key)
        if isinstance(plugin, Pod) and is_ready(evidence.state, plugin):
            text = f"Its likely device plugin, `{plugin.key}`, runs on `{plugin.node_name}` but advertises none."
            advice = (
                "If that node has the device, check its driver and container runtime. Read the plugin's log: "
                + format_log_command(plugin)
            )
            return replace(cause, text=text, advice=advice, path=cause.chain, allows_search=False)
        if key[0] == "DaemonSet":
            text = f"Its likely device plugin, {format_key(key)}, has no pod on the nodes that suit this one."
            advice = "Compare that DaemonSet's selector and tolerations with the nodes that have the device."
            return replace(cause, text=text, advice=advice, path=cause.chain)
    return cause


def _trace_nodes(evidence: Evidence, cycle: Cycle) -> Iterator[RootCause]:
    """Yield the causes of the nodes that would take the pod if they were healthy and not cordoned."""
    nodes, proviso = _list_unavailable_nodes(evidence, cycle), ""
    if not nodes and evidence.terminating and (leaving := _suspect_terminating(evidence, _find_closed(cycle))).pods:
        emptied = leaving.filter_without(cycle.pod.pod)
        if len(emptied.feasible):  # it only waits for those pods
            return
        nodes = [node for node in _list_unavailable_nodes(evidence, emptied) if node.name in leaving.nodes]
        proviso = ", once the Terminating pods there are gone"
    names = tuple(node.name for node in nodes)
    are_starting = all(name_closure(node) == "starting" for node in nodes)
    condition = "after start-up" if are_starting else "but for a cordon or a temporary taint"
    text = f"It would fit on {list_names(names)} {condition}{proviso}."
    causes = {cause.code: cause for node in nodes[:_MAX_NODES][::-1] if (cause := trace_unavailable(evidence, node))}
    for cause in sorted(causes.values(), key=lambda cause: cause.progress.is_problem):
        yield cause.prepend(Link(text, "simulated", nodes=names))


def _list_unavailable_nodes(evidence: Evidence, cycle: Cycle) -> list[Node]:
    """Return the nodes that reject the pod only by a cordon or a temporary taint."""
    if not (failures := find_failures(cycle)):
        return []
    others = [failure for failure in failures if failure.reason.code not in NODE_STATE_REASONS]
    tolerations, nodes = cycle.pod.pod.spec.tolerations or [], cycle.snapshot.columns.nodes

    def is_reserved(node: Node) -> bool:
        sources = (identify_taint(taint) for taint in node.taints if first_untolerated([taint], tolerations))
        return not all(source and source.is_temporary for source in sources)

    key = "reserved nodes", cycle.snapshot.version("Node"), json.encode(tolerations)
    reserved = evidence.remember(key, lambda: {node.name for node in nodes if is_reserved(node)})
    suitable = list(compress(nodes, ~union_rows(others, len(cycle.snapshot))))
    return [node for node in suitable if node.name not in reserved] if reserved else suitable


def _find_closed(cycle: Cycle) -> frozenset[str]:
    """Return the nodes whose state rejects the pod. A lost node keeps its Terminating pods until it is back."""
    failures = (failure for failure in find_failures(cycle) if failure.reason.code in NODE_STATE_REASONS)
    return frozenset(compress(cycle.snapshot.names, union_rows(failures, len(cycle.snapshot))))


def _suspect_terminating(evidence: Evidence, nodes: frozenset[str] | None = None) -> Suspects:
    """Return the Terminating pods of these nodes, or of all."""
    pods = (pod for pod in evidence.terminating if nodes is None or pod.node_name in nodes)
    return evidence.remember(("terminating", nodes), lambda: Suspects(evidence.state, list(pods)))


def _trace_template(evidence: Evidence, pod: Pod, conflict: Conflict | None) -> Iterator[RootCause]:
    """Yield the cause if the pod differs from its controller's template, and would fit as the template has it."""
    state, key = evidence.state, controller_of(pod)
    workload = state.cluster.get(*key) if key else None
    if key is None or not isinstance(workload, Workload) or not workload.spec.template:
        yield from _trace_oversized_request(evidence, pod, conflict)
        return
    stale = trace_stale_pod(evidence, pod)
    plain = _apply_template(
        pod, read_field(workload.spec.template.get("spec"), PodSpec, PodSpec()), is_whole=bool(stale)
    )
    differences = _list_differences(pod, plain)
    if not plain.spec.containers or not (stale or differences):
        return
    cycle = state.new_cycle(plain, all_nodes=True).run_filters()
    if cycle.error or not len(cycle.feasible):
        return
    if stale:
        yield stale
    elif is_up_to_date(state.cluster.objects, key, workload, pod) is False:
        return  # the difference need not come from admission
    elif not key[0].endswith(("StatefulSet", "DaemonSet")) or not count_outdated(state, key, workload):
        yield _trace_mutation(evidence, pod, plain, differences, conflict)


def _trace_oversized_request(evidence: Evidence, pod: Pod, conflict: Conflict | None) -> Iterator[RootCause]:
    """Yield the cause if a VerticalPodAutoscaler has set a request that not even an empty node could hold."""
    resource = conflict.blocker.reason.resource if conflict else ""
    if conflict and resource and not conflict.is_crowding and (autoscaler := _blame_autoscaler(evidence, pod)):
        source = format_key(autoscaler)
        yield RootCause(
            join_sentences(f"Its {resource} request came from {source}.", conflict.text),
            _VERTICAL_ADVICE,
            code="mutated",
            subject=evidence.find_owner(pod),
            title=f"{source} sets a request that does not fit",
            source="simulated",
            origin=autoscaler,
            quotes=(conflict.text,),
        )


def _blame_autoscaler(evidence: Evidence, pod: Pod) -> ObjectKey | None:
    """Return the pod's VerticalPodAutoscaler, if the pod would fit without the requests that this has set."""
    if (autoscaled := read_autoscaled_requests(pod)) is None:
        return None
    manifest = to_builtins(pod)
    removals = [Put(path) for path in autoscaled.paths if get_path(manifest, path) is not None]
    cycle = evidence.state.new_cycle(convert(apply_puts(manifest, removals), Pod), all_nodes=True).run_filters()
    return autoscaled.autoscaler if not cycle.error and len(cycle.feasible) else None


def _apply_template(pod: Pod, written: PodSpec, *, is_whole: bool) -> Pod:
    """Return the pod with the containers and node selection of a template or, if `is_whole`, all its rules."""

    def default_requests(container: Container) -> Container:
        resources = container.resources or ResourceRequirements()
        requests = {**(resources.limits or {}), **(resources.requests or {})}
        return structs.replace(container, resources=structs.replace(resources, requests=requests))

    spec = structs.replace(
        pod.spec,
        containers=list(map(default_requests, written.containers or ())),
        init_containers=list(map(default_requests, written.init_containers or ())),
        node_selector=written.node_selector,
    )
    if is_whole:
        spec = structs.replace(
            spec,
            affinity=written.affinity,
            tolerations=written.tolerations,
            topology_spread_constraints=written.topology_spread_constraints,
        )
    elif pod.spec.affinity and not is_daemon(pod):
        node_affinity = written.affinity.node_affinity if written.affinity else None
        spec = structs.replace(spec, affinity=structs.replace(pod.spec.affinity, node_affinity=node_affinity))
    return structs.replace(pod, spec=spec)


def _list_differences(pod: Pod, plain: Pod) -> dict[str, str]:
    """Return the parts of a pod that differ much from `plain`, each with what it selects, or "" for a request.

    A small sidecar is not to blame for a full cluster.
    """
    written, selector = pod_requests(plain), plain.spec.node_selector or {}
    exact = autoscaled.resources if (autoscaled := read_autoscaled_requests(pod)) else ()
    limits = {name: amount if name in exact else _MUCH * amount for name, amount in written.items()}
    raised = (name for name, amount in pod_requests(pod).items() if amount > limits.get(name, 0))
    differences = {f"{name} request": "" for name in raised}
    if added := sorted((pod.spec.node_selector or {}).items() - selector.items()):
        differences["nodeSelector"] = list_names(f"{name}={value}" for name, value in added)
    if pod.spec.affinity != plain.spec.affinity:
        required = RequiredNodeAffinity.of(pod).affinity
        differences["node affinity"] = describe_node_selector(required) if required else ""
    return differences


def _trace_mutation(
    evidence: Evidence, pod: Pod, plain: Pod, differences: dict[str, str], conflict: Conflict | None
) -> RootCause:
    """Return the cause for a pod that would fit as `plain`. Workloads that get the same selection share a finding."""
    owner, annotations = evidence.find_owner(pod), pod.annotations
    namespace = evidence.state.cluster.get("Namespace", "", pod.namespace)
    subject, source, advice = (
        owner,
        "a mutating webhook or admission plugin",
        "Check the mutating webhooks and admission plugins.",
    )
    autoscaler = _blame_autoscaler(evidence, pod)
    if autoscaler or (UPDATES_ANNOTATION in annotations and not read_autoscaled_requests(pod)):
        source, advice = format_key(autoscaler) if autoscaler else "a VerticalPodAutoscaler", _VERTICAL_ADVICE
    elif "nodeSelector" in differences and namespace and namespace.annotations.keys() & NODE_SELECTOR_ANNOTATIONS:
        subject, source = (
            ("Namespace", "", pod.namespace),
            f"the node-selector annotation of namespace `{pod.namespace}`",
        )
        advice = "Check that annotation. An existing pod keeps what it was given."
    elif LIMIT_RANGER in annotations and (ranges := evidence.state.list_namespace("LimitRange", pod.namespace)):
        subject, source = get_key("LimitRange", ranges[0]), f"the defaults of LimitRange `{ranges[0].name}`"
        advice = "Check those defaults, which apply because the manifest has no such requests."
    elif injection := find_injection(evidence.state, pod, plain, differences):
        source, advice = injection
    added = join_words([f"{part} {value}".rstrip() for part, value in differences.items()])
    obstacle, selection = (conflict.text, conflict.blocker.qualifier) if conflict else ("", "")
    is_named = set(differences.values()) <= {"", selection}
    parts = join_words(list(differences)) if is_named else added
    if "node affinity" in differences and (assigned := trace_assignment(evidence, pod, parts, obstacle)):
        return assigned
    text = join_sentences(f"It would fit as its template has it. Its {parts} came from {source}.", obstacle)
    is_selection = all(differences.values())
    pods = "pods" if is_selection or subject != owner else f"the pods of {format_key(owner)}"
    title = f"Admission changes {pods} so that they do not fit"
    allows_search = subject[0] != "Namespace"  # admission refuses a selector that conflicts with the namespace's
    return RootCause(
        text,
        advice,
        code="mutated",
        subject=subject,
        title=title,
        source="simulated",
        allows_search=allows_search,
        origin=("Admission", "", added) if is_selection and subject == owner else autoscaler,
        quotes=(obstacle,),
    )


def rank_causes(evidence: Evidence, pod: Pod, causes: list[RootCause], scaling: RootCause | None) -> list[RootCause]:
    """Add a queue's report and an autoscaler's cause to those of a pod that found no node, the most direct first."""
    return order_causes(causes, trace_holders(evidence, get_key("Pod", pod)), scaling)


def choose_cause(evidence: Evidence, pod: Pod, conflict: Conflict | None, causes: list[RootCause]) -> RootCause | None:
    """Return the cause to lead with: the first of `causes`, unless the pod's own conflict says more."""
    if conflict is None:
        return next(iter(causes), None)
    if (cause := find_lead(conflict, causes)) is None:
        cause = explain_separated_volumes(evidence.state, pod, _trace_conflict(evidence, pod, conflict))
        cause = advise_on_default_requests(evidence, pod, conflict, cause)
        cause = advise_on_capacity(evidence.state, pod, conflict, cause)
        return advise_on_absent_class(evidence.state, cause)
    if cause.has(Trait.UNTRIED):
        return cause
    ties = (party for party in conflict.parties if party.role == "location" and party.key[0] == "PersistentVolume")
    links = (Link(tie.text, "simulated", tie.key) for tie in islice(ties, 1))
    repeated = conflict.old_template if cause.has(Trait.OLD_TEMPLATE) else ""
    text = conflict.text.removeprefix(repeated).lstrip()
    return cause.prepend(Link(text, "simulated", nodes=conflict.named), *links)


def _trace_conflict(evidence: Evidence, pod: Pod, conflict: Conflict) -> RootCause:
    """Return the cause for a pod whose own constraints cannot be met. Its subject is the first party, if any."""
    parties = conflict.blocker.parties
    near = [party for party in parties if party.role == "near-match" and conflict.blocker.plugin == "VolumeBinding"]
    subject = next((party.key for party in (*near, *parties)), None) or evidence.find_owner(pod)
    subset = get_subset_name(pod)
    is_met_nowhere = not conflict.groups or conflict.blocker.distances.min() >= Distance.TOO_SMALL
    rivals = _list_rivals(evidence, pod, conflict)
    is_met_nowhere = is_met_nowhere or bool(rivals and conflict.blocker.rows.all())
    origins, advice = _describe_generated(evidence, evidence.find_owner(pod), conflict)
    return RootCause(
        join_sentences(conflict.text, origins),
        advice,
        code="conflict",
        subject=subject,
        title=conflict.summary,
        source="simulated",
        variant=subset,
        requirement=conflict.blocker.label if subset and is_met_nowhere else "",
        obstacle=(conflict.text, conflict.nodes, rivals) if rivals else _identify_obstacle(pod, conflict),
    )


def _describe_generated(evidence: Evidence, owner: ObjectKey, conflict: Conflict) -> tuple[str, str]:
    """Return a sentence and advice if two workloads exclude each other, and the one in the way is generated."""
    holders = {evidence.find_owner(party.pods[0]) for party in conflict.blocker.parties if party.pods}
    if conflict.blocker.plugin not in _EXCLUDING_PLUGINS or len(holders) != 1 or owner in holders:
        return "", ""
    (holder,) = holders
    own, other = find_generator(evidence.state, owner), find_generator(evidence.state, holder)
    if other is None or other == own:
        return "", ""
    ending = f", and its own from {format_key(own)}" if own else ""
    text = f"The workload in its way is generated from {format_key(other)}{ending}."
    return text, f"Check whether both {format_key(own or owner)} and {format_key(other)} are needed."


def _list_rivals(evidence: Evidence, pod: Pod, conflict: Conflict) -> frozenset[ObjectKey]:
    """Return the workloads that a host port or an anti-affinity collides with, unless the pod's own is among them."""
    if len(conflict.deciding) > 1 or conflict.blocker.plugin not in _EXCLUDING_PLUGINS or is_daemon(pod):
        return frozenset()
    owners = frozenset(evidence.find_owner(party.pods[0]) for party in conflict.blocker.parties if party.pods)
    return frozenset() if evidence.find_owner(pod) in owners else owners


def _identify_obstacle(pod: Pod, conflict: Conflict) -> tuple[Hashable, ...] | None:
    """Return what unequal pods can have in common: the same full nodes, or the same lasting requirement."""
    if not conflict.is_crowding:
        is_namespaced = any(party.key[1] for party in conflict.blocker.parties if party.key != get_key("Pod", pod))
        return conflict.text, conflict.nodes, pod.namespace if is_namespaced else ""
    is_full = conflict.scarce_resource or conflict.blocker.reason.code is ReasonCode.TOO_MANY_PODS
    if not is_full or len(conflict.deciding) > 1 or conflict.setting or is_daemon(pod):
        return None
    return conflict.nodes


def trace_untried(evidence: Evidence, pod: Pod) -> RootCause | None:
    """Return the cause if no scheduler has reported on a real cluster's pod. Return None for any other pod."""
    if not is_from_cluster(pod) or pod.nominated_node_name:
        return None
    since_us, name = get_created_us(pod), pod.spec.scheduler_name or "default-scheduler"
    is_default = name == "default-scheduler"
    is_known = is_default or _has_bound_pods(evidence, name)
    if is_known and evidence.is_recent(since_us, REACTION_US) and not has_stopped_scheduling(evidence, name):
        text = f"Pod `{pod.key}` is new, and `{name}` has not reported on it yet."
        return RootCause(
            text, code="new", subject=evidence.find_owner(pod), predicate="has new pods", progress=Prognosis.WAITING
        )
    link = Link(
        f"No scheduler has tried it{evidence.describe_age(since_us)}: it has no PodScheduled condition and no Event."
    )
    if cause := trace_skipped(evidence, pod):
        return cause.prepend(link)
    if cause := evidence.trace_component(("kube-scheduler",) if is_default else (name,)):
        return replace(cause, allows_search=not is_default).prepend(link)
    advice = (
        "Check that kube-scheduler runs and holds its lease in kube-system, and read its log."
        if is_default
        else (
            f"Check that the scheduler `{name}` runs, its permissions, and that its profile name is the pod's "
            "schedulerName."
        )
    )
    text = (
        "kube-scheduler is probably down or stuck."
        if is_default
        else f"No scheduler named `{name}` seems to be running."
    )
    if running := find_running_pod(evidence, "kube-scheduler" if is_default else name):
        text = f"Pod `{running.key}` runs, so it is probably stuck, lacks its lease or serves another schedulerName."
        advice = f"Read its log: {format_log_command(running)}"
    title = f"The scheduler `{name}` is not scheduling"
    subject = ("Scheduler", "", name)
    return RootCause(
        text,
        advice,
        code="no-scheduler",
        subject=subject,
        title=title,
        source="simulated",
        path=(link,),
        since_us=since_us,
        allows_search=not is_default,
    )


def _has_bound_pods(evidence: Evidence, scheduler: str) -> bool:
    pods = evidence.state.pods.values()
    return scheduler in evidence.remember(
        "schedulers", lambda: {pod.spec.scheduler_name for pod in pods if pod.node_name}
    )


def trace_absent_scheduler(evidence: Evidence, pod: Pod) -> RootCause | None:
    """Return the cause for a pod without a profile, if the input has the system's pods and no sign of its scheduler."""
    state, name = evidence.state, get_scheduler_name(pod)
    if state.settings.get_coverage().has_unused_configuration or not state.list_namespace("Pod", "kube-system"):
        return None
    if name == "default-scheduler" or _has_bound_pods(evidence, name) or find_running_pod(evidence, name):
        return None
    return RootCause(
        "No profile or running pod in the input has that name, and it has placed no pod.",
        "Check that this scheduler runs, and the pod's schedulerName.",
        code="no-scheduler",
        subject=("Scheduler", "", name),
        title=f"Pods wait for the scheduler `{name}`",
        source="simulated",
        allows_search=False,
    )


def trace_invalid_profile(evidence: Evidence, pod: Pod, untried: RootCause | None) -> RootCause | None:
    """Return the cause for a pod that no scheduler has tried, if its profile is in an invalid configuration."""
    name = get_scheduler_name(pod)
    error = evidence.state.settings.get_coverage().find_profile_error(name)
    if not error or (untried and not untried.progress.is_problem):
        return None
    return RootCause(
        error,
        "Check the configuration. That scheduler reads it only when it starts.",
        code="no-scheduler",
        subject=("Scheduler", "", name),
        title=f"The scheduler `{name}` cannot start with its configuration",
        source="simulated",
        path=untried.path if untried else (),
        allows_search=False,
    )


def trace_device_claim(evidence: Evidence, pod: Pod, message: str) -> RootCause:
    """Return the cause for a pod that the scheduler holds back, with `message`, until its ResourceClaim exists."""
    owner, link = evidence.find_owner(pod), Link(f"The scheduler holds it back: {message}.", "simulated")
    predicate, known = "waits for a ResourceClaim", classify_event("FailedResourceClaimCreation")
    names = filter(None, (claim.resource_claim_name for claim in pod.spec.resource_claims or ()))
    cause = RootCause(
        link.text,
        "Create the claim, or correct its name."
        if any(is_missing(evidence.state, "ResourceClaim", namespace_of(pod), name) for name in names)
        else "Compare the claim's name with the ResourceClaims in its namespace.",
        code="claim-for-devices",
        subject=owner,
        predicate=predicate,
        source="simulated",
    )
    for name in filter(None, (claim.resource_claim_template_name for claim in pod.spec.resource_claims or ())):
        key = ("ResourceClaimTemplate", namespace_of(pod), name)
        if evidence.state.cluster.get(*key) is None and is_from_cluster(pod):
            predicate = "is not in the input"
            advice = "Compare resourceClaimTemplateName with the templates in its namespace."
            if is_missing(evidence.state, *key):
                predicate, advice = "does not exist", "Create it, or correct resourceClaimTemplateName."
            return RootCause("", advice, code=cause.code, subject=key, predicate=predicate, path=(link,)).expand_title()
    for event in evidence.reports.list_events("Pod", pod):
        if event.reason == "FailedResourceClaimCreation":
            return replace(
                cause, text=f"It reports {quote(event)}", advice=known.advice, source="reported", path=(link,)
            )
    return cause


def trace_device_binding(cycle: Cycle) -> Iterator[RootCause]:
    """Yield a cause for each allocated claim of a pod that fits, if its devices are not ready for binding yet."""
    plan = get_plan(cycle)
    for key, wait in plan.waits.items() if plan else ():
        namespace, _, name = key.partition("/")
        subject = ("ResourceClaim", namespace, name)
        yield RootCause(
            wait.describe_claim(key),
            "If this lasts, check the controller of the DRA driver. The scheduler gives up after its binding timeout.",
            code="claim-awaits-device",
            subject=subject,
            predicate="waits for its device",
            progress=Prognosis.WAITING,
        )


def trace_gates(evidence: Evidence, pod: Pod) -> RootCause:
    """Return the cause for a pod that has scheduling gates."""
    owner, gates = evidence.find_owner(pod), [gate.name for gate in pod.spec.scheduling_gates or ()]
    link = Link(f"It has the scheduling gate {list_names(gates)}.", subject=get_key("Pod", pod))
    words = [gate.partition("/")[0].split(".")[0] for gate in gates if "." in gate]
    is_queued = QUEUE_LABEL in pod.labels or "kueue" in words
    if cause := trace_holders(evidence, get_key("Pod", pod)) or evidence.trace_component(words):
        return cause.prepend(link)
    predicate = "is held by a scheduling gate"
    if is_from_cluster(pod) and evidence.is_recent(get_created_us(pod), STARTUP_US):
        return RootCause(link.text, code="gated", subject=owner, predicate=predicate, progress=Prognosis.WAITING)
    advice = "Kueue removes it on admission: read the conditions of the pod's Workload." if is_queued else ""
    advice = advice or "The controller that added the gate should remove it. Check that it runs, and what it waits for."
    return RootCause(link.text, advice, code="gated", subject=owner, predicate=predicate, allows_search=not is_queued)


def leave_to_own_scheduler(pod: Pod, cause: RootCause, *, is_explained: bool) -> RootCause:
    """Return the cause for a pod of the user's own scheduler, for which no fix can be simulated."""
    name = get_scheduler_name(pod)
    if is_explained:
        advice = cause.advice or f"Podium cannot test a fix, because your own scheduler, `{name}`, decides."
        return replace(cause, advice=advice, allows_search=False)
    return RootCause(
        f"Your own scheduler, `{name}`, has not answered for it.",
        "Check that it runs, with the kubeconfig that `podium kubeconfig --scheduler` prints.",
        code="no-scheduler",
        subject=("Scheduler", "", name),
        title=f"Pods wait for `{name}`",
        source="simulated",
    )


def trace_refusal(evidence: Evidence, pod: Pod, report: ReportedReason) -> RootCause:
    """Return the cause for a pod that another scheduler refuses, although it passes kube-scheduler's filters."""
    name = pod.spec.scheduler_name or ""
    cycle = evidence.state.new_cycle(pod, all_nodes=True).run_filters()
    fits = list_names(cycle.snapshot.names[row] for row in cycle.feasible)
    link = Link(
        "Node autoscalers use kube-scheduler's filters: they see a pod that fits, and add no node.", "simulated"
    )
    text = f"The pod's requests fit on {fits}, but `{name}` reports {quote(report)}"
    command = format_kubectl("describe", get_key("Pod", pod))
    remedies = (
        Remedy(
            f"Check the rule that `{name}` reports. It may read the pod's annotations or queue", commands=(command,)
        ),
    )
    title = f"The scheduler `{name}` refuses pods that fit by their requests"
    return RootCause(
        text,
        code="other-scheduler",
        subject=("Scheduler", "", name),
        title=title,
        path=(link,),
        remedies=remedies,
    )


def trace_report(evidence: Evidence, pod: Pod, report: ReportedReason | None, finding: str, advice: str) -> RootCause:
    """Return the cause for a pod that the simulation cannot explain. `finding` is what the simulation has to say."""
    owner = evidence.find_owner(pod)
    path = (Link(f"The cluster reports {quote(report)}", subject=get_key("Pod", pod)),) if report else ()
    return RootCause(
        finding,
        advice,
        code="unknown",
        subject=owner,
        predicate="is Pending, cause unknown",
        source="simulated",
        path=path,
        progress=Prognosis.UNEXPLAINED,
        quotes=(finding,),
    )
