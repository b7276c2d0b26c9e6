"""Groups symptoms by root cause into findings, and summarises a whole diagnosis."""

from collections import Counter, defaultdict
from collections.abc import Hashable, Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from enum import StrEnum
from hashlib import sha256
from typing import TYPE_CHECKING, Any, ClassVar, NamedTuple, Self

from scheduler.analysis.causes.cause_codes import Trait
from scheduler.analysis.causes.evidence import quote
from scheduler.analysis.causes.kubectl_context import KubectlContext
from scheduler.analysis.causes.provenance import Provenance
from scheduler.analysis.causes.reported import ReportedReason
from scheduler.analysis.causes.root_causes import NO_SUBJECT, Link, Prognosis, Remedy, RootCause, encode_key, format_key
from scheduler.analysis.workloads.health import NO_STANDING, Health, Standing, format_replicas, judge_health
from scheduler.analysis.workloads.summaries import is_workload
from scheduler.diagnosis.node_health.node_faults import are_alike, extend_remedies, is_same_fault
from scheduler.diagnosis.pods import Outcome
from scheduler.diagnosis.problems import Problem
from scheduler.diagnosis.workloads.creation import CONTROLLER_DUE
from scheduler.engine.formatting import (
    age,
    capitalize,
    count,
    join_sentences,
    list_names,
    list_objects,
    list_some,
    strip_markup,
)
from scheduler.engine.objects import ObjectKey
from scheduler.engine.state.work import KARPENTER
from scheduler.engine.uniteddeployment.ignored_fields import format_subsets

if TYPE_CHECKING:
    from scheduler.fixes.together import FirstFix  # slow to import

_MAX_SEPARATE, _MAX_POOLS = 3, 6
_STATES = {
    Outcome.FORBIDDEN: "refused",
    Outcome.NOT_CREATED: "missing",
    Outcome.REJECTED: "rejected",
    Outcome.NOT_STARTED: "not started",
    Outcome.PREEMPTED: "about to be preempted",
    Outcome.GATED: "gated",
    Outcome.RESERVED: "reserved",
    Outcome.RESTARTING: "restarting",
    Outcome.NOT_READY: "not ready",
    Outcome.FAILED: "Failed",
}


class Status(StrEnum):
    """How much a finding matters, worst first."""

    DOWN = "down"
    DEGRADED = "degraded"
    STUCK = "stuck"
    UNEXPLAINED = "unexplained"
    WAITING = "waiting"
    NOTE = "note"

    @property
    def is_problem(self) -> bool:
        return self not in (Status.WAITING, Status.NOTE)


@dataclass(frozen=True, slots=True)
class Symptom:
    """One object that is not as it should be, and why.

    For a workload, `ready` and `desired` count replicas, and `affected` the pods in `state`, such as "Pending". `pods`
    names those that exist. `problem` is the workload's row, if it has one. Symptoms with the same `group`, or without
    one the same cause, are one finding. `reports` are those of the custom resources that own it. A minor symptom is
    a Pending pod that has no controller or a negative priority. `consequence` is a sentence on what else waits for it,
    or where to change it. A pod that `is_owned` by another pod is its own subject, but not bare.
    """

    subject: ObjectKey
    cause: RootCause
    ready: int = 0
    desired: int = 0
    state: str = ""
    affected: int = 0
    pods: tuple[str, ...] = ()
    problem: Problem | None = None
    group: tuple[Hashable, ...] | None = None
    reports: tuple[ReportedReason, ...] = ()
    is_minor: bool = False
    consequence: str = ""
    standing: Standing = NO_STANDING
    is_owned: bool = False

    @property
    def health(self) -> Health:
        return self.standing.health or judge_health(self.ready, self.desired)

    @property
    def figure(self) -> str:
        """Its ready and desired replicas, such as "2/3"."""
        return format_replicas(self.ready, self.desired, self.standing.is_desired_known)

    @property
    def awaits_pod(self) -> bool:
        """Whether it has no affected pods, and borrows the conflict of a pod that it waits for."""
        return not self.affected and not self.cause.allows_search and self.cause.has(Trait.CONFLICT)

    @property
    def is_own_refusal(self) -> bool:
        """Whether the API server refuses the workload or its pods, and no other object is to blame."""
        return self.cause.has(Trait.REFUSAL) and self.cause.subject == self.subject

    @property
    def is_unapplied(self) -> bool:
        """Whether the workload is only a manifest so far, and so has no replicas to lose."""
        return self.problem is not None and self.problem.is_unapplied

    @property
    def status(self) -> Status:
        if self.cause.progress is not Prognosis.STUCK:
            return Status(self.cause.progress.value)
        if self.is_unapplied or not self.health.is_short:
            return Status.STUCK
        return Status.DOWN if self.health.is_down else Status.DEGRADED

    @property
    def title(self) -> str:
        """The object's kind and name, with its ready replicas if it has any to count."""
        has_replicas = self.desired and is_workload(self.subject) and not self.is_unapplied
        if self.problem and self.problem.fitting is not None:
            fitting = f"{self.problem.fitting:,} of {count(self.desired, 'replica')}"
            return f"{format_key(self.subject)} ({fitting} would fit)"
        return format_key(self.subject) + (f" {self.figure}" if has_replicas else "")

    @property
    def lost_share(self) -> float:
        """The share of its replicas that a problem costs the workload."""
        running = (self.problem and self.problem.fitting) or self.ready
        if not (self.desired and self.health.is_short and self.status.is_problem):
            return 0
        return 1 - min(running / self.desired, 1)

    @property
    def is_outage(self) -> bool:
        """Whether it has lost every replica. A bare pod that is Pending never had one to lose."""
        return self.lost_share == 1 and not self.is_unapplied and not (self.is_minor and self.subject[0] == "Pod")


@dataclass(frozen=True, slots=True)
class Finding:
    """A root cause and all its symptoms, the worst first. `age_us` is None if the input does not show it.

    `earlier` has the first fixes of the findings before it in an answer. Its own has to work after them.
    """

    title: str
    symptoms: tuple[Symptom, ...]
    age_us: int | None = None
    provenance: Provenance | None = field(default=None, compare=False, repr=False)
    earlier: tuple[FirstFix, ...] = field(default=(), compare=False, repr=False)
    named: tuple[ObjectKey, ...] = field(default=(), compare=False)  # the title's subject, and the nodes like it
    predicate: str = field(default="", compare=False)  # the title after the name of `named[0]`

    @property
    def cause(self) -> RootCause:
        return self.symptoms[0].cause

    @property
    def status(self) -> Status:
        return self.symptoms[0].status

    @property
    def label(self) -> str:
        """The status for people. Only workloads are counted as down, so bare pods get their state, such as Pending."""
        down = [symptom for symptom in self.symptoms if symptom.status is Status.DOWN]
        is_bare = self.status is Status.DOWN and not any(is_workload(symptom.subject) for symptom in down)
        return capitalize((is_bare and self.symptoms[0].state) or self.status)

    @property
    def id(self) -> str:
        """A short hash that stays the same while the cause does."""
        cause = self.cause
        return sha256(ascii((cause.code, cause.subject, self.title)).encode()).hexdigest()[:12]

    @property
    def age(self) -> str:
        return "" if self.age_us is None else age(self.age_us)

    @property
    def pods(self) -> tuple[str, ...]:
        return tuple(pod for symptom in self.symptoms for pod in symptom.pods)

    @property
    def impact(self) -> str:
        """The numbers of affected pods by state, such as "4 Pending, 1 not ready"."""
        states: Counter[str] = Counter()
        for symptom in self.symptoms:
            states[symptom.state] += symptom.affected
        return ", ".join(f"{number:,} {state}" for state, number in states.items() if number)

    @property
    def chain(self) -> tuple[Link, ...]:
        """The links from the worst symptom to the root cause."""
        links = self._list_links()
        return tuple(map(self.provenance.label_link, links)) if self.provenance else links

    def _list_links(self) -> tuple[Link, ...]:
        first = self.symptoms[0]
        if not first.affected:
            return self.cause.chain
        subject = format_key(first.subject)
        alike = (other for other in self.symptoms if (other.subject, other.state) == (first.subject, first.state))
        affected = sum(other.affected for other in alike)
        own = sum(other.affected for other in self.symptoms if other.subject == first.subject)
        has_other_causes = own < first.desired - first.ready and not first.is_unapplied
        text = f"{subject} has {count(affected, 'pod')} {first.state}{' for this reason' if has_other_causes else ''}."
        text = f"{subject} is {first.state}." if first.subject[0] == "Pod" else text
        is_simulated = first.problem and first.problem.diagnosis.outcome in (Outcome.FORBIDDEN, Outcome.PREEMPTED)
        return (Link(text, "simulated" if is_simulated else "reported", first.subject), *self.cause.chain)

    @property
    def heading(self) -> str:
        """The title or, for pods that fit nowhere, only whose they are: `describe_briefly` says why."""
        first = self.symptoms[0]
        if not self.cause.has(Trait.CONFLICT) or first.awaits_pod:
            return self.title
        titles = [symptom.title for symptom in self.symptoms if not symptom.awaits_pod]
        if first.subject[0] == "Pod" and len(titles) == 1:
            return f"{first.title} is {first.state}"
        return f"{list_some(titles, 2)}: {self.impact}"

    def describe_briefly(self) -> str:
        """Return the cause, and what it affects beyond the objects that `heading` names."""
        consequence = next(filter(None, (symptom.consequence for symptom in self.symptoms)), "")
        return join_sentences(self._describe_cause(), consequence)

    def _describe_cause(self) -> str:
        cause = self.cause
        affected = [
            symptom
            for symptom in self.symptoms
            if symptom.subject != cause.subject
            or (cause.origin and symptom.affected)
            or (symptom.desired and is_workload(symptom.subject))
        ]
        named_nodes = {key for key in self.named if key[0] == "Node" and cause.is_node_fault}
        affected = [symptom for symptom in affected if symptom.subject not in named_nodes]
        if cause.has(Trait.CONFLICT) and len(self.pods) > 1 and self._has_unequal_pods:
            return f"For example, `{self.pods[0]}`: {cause.text}"
        if cause.has(Trait.CONFLICT) or not affected:
            return cause.detail
        named = {NO_SUBJECT, cause.subject, *(symptom.subject for symptom in affected)}
        between = [link.subject for link in cause.path if link.subject not in named and link.subject[0] != "Pod"]
        through = f", through {format_key(between[0])}" if between else ""
        return join_sentences(
            cause.detail, f"Affects {list_some((symptom.title for symptom in affected), 2)}{through}."
        )

    @property
    def _has_unequal_pods(self) -> bool:
        """Whether the cause holds only for the first pod, as where each has a node or a claim of its own."""
        texts = {symptom.cause.text for symptom in self.symptoms if not (symptom.cause.variant or symptom.awaits_pod)}
        first = self.symptoms[0]
        conflict = first.problem.diagnosis.conflict if first.problem else None
        is_about_claim = conflict is not None and conflict.blocker.plugin.startswith("Volume")
        return (
            len(texts) > 1 or first.subject[0] == "DaemonSet" or (is_about_claim and first.subject[0] != "Deployment")
        )

    def describe_doubt(self) -> str:
        """Return what may make the cause wrong: the cluster's differing report, or a warning. It is usually ""."""
        if not self.status.is_problem:
            return ""
        own = ((symptom.subject, symptom.cause.code) for symptom in self.symptoms)
        earlier = self.provenance and self.provenance.symptoms  # without any, every problem is new
        new = "The problem is new since the snapshot." if earlier and earlier.isdisjoint(own) else ""
        if (problem := self.symptoms[0].problem) is None:
            return new
        found = problem.diagnosis
        if found.disagreement and found.reported and not self.cause.has(Trait.MESSAGE):
            return f"The {'snapshot' if self.provenance else 'cluster'} reports {quote(found.reported[0])}"
        return join_sentences(new, *dict.fromkeys((*found.warnings[:1], self._describe_unsimulated())))

    def _describe_unsimulated(self) -> str:
        """Return the first doubt of its rows about objects that are not simulated, or ""."""
        for symptom in self.symptoms:
            if doubt := symptom.problem and symptom.problem.diagnosis.doubt:
                is_first = symptom.subject == self.symptoms[0].subject
                return doubt if is_first else f"{format_key(symptom.subject)}: {doubt}"
        return ""

    @property
    def has_pending(self) -> bool:
        return any(symptom.problem and symptom.problem.diagnosis.is_pending for symptom in self.symptoms)

    @property
    def fits_nowhere(self) -> bool:
        rows = (symptom.problem for symptom in self.symptoms if symptom.problem)
        return any(row.diagnosis.outcome is Outcome.UNSCHEDULABLE for row in rows)

    @property
    def searchable(self) -> Problem | None:
        """The row for which a search for fixes makes sense, if any."""
        rows = (symptom.problem for symptom in self.symptoms if symptom.problem and symptom.cause.allows_search)
        rows = (row for row in rows if not row.diagnosis.is_contradicted)
        outcomes = (Outcome.UNSCHEDULABLE, Outcome.GATED, Outcome.UNKNOWN, Outcome.NOT_CREATED)
        found = next((row for row in rows if row.first_pod and row.diagnosis.outcome in outcomes), None)
        return found if self.cause.progress is Prognosis.STUCK or self.cause.has(Trait.UNSURE) else None

    @property
    def may_find_fixes(self) -> bool:
        """Whether a search makes sense, and the input has enough for it."""
        row = self.searchable
        return row is not None and not row.diagnosis.lacks_fields

    def replace_remedies(self, remedies: Iterable[Remedy]) -> Self:
        first = replace(self.symptoms[0], cause=replace(self.cause, remedies=tuple(remedies)))
        return replace(self, symptoms=(first, *self.symptoms[1:]))

    def list_evidence(self) -> list[tuple[str, str]]:
        """Return labelled sentences that support the chain, but are not part of it."""
        symptom = next((symptom for symptom in self.symptoms if symptom.problem), None)
        if symptom is None or symptom.problem is None:
            return []
        found, shown = symptom.problem.diagnosis, " ".join(link.text for link in self.chain)
        reports = [
            report
            for report in (*found.reported, *symptom.reports)
            if " ".join(report.message.split())[:200].rstrip(".") not in shown
        ]
        details = [("Reported", str(report)) for report in reports]
        details += [("Differs", found.disagreement)] if found.disagreement else []
        if outlook := found.outlook:
            named = {link.subject for cause in (self.cause, *found.root_causes) for link in cause.chain}
            rows = (row for row in outlook.rows[:_MAX_POOLS] if row.key not in named)
            details += [("Pool" if row.autoscaler == KARPENTER else "Group", row.describe()) for row in rows]
            details += [*(("Unknown", doubt) for doubt in outlook.doubts), *(("Note", note) for note in outlook.notes)]
        if found.conflict:
            details += [("Involved", party.text) for party in found.conflict.parties]
            details += [("Nearest", node.text) for node in found.conflict.nearest]
        others = (cause for cause in found.root_causes if cause.identity != self.cause.identity)
        details += [("Also", " ".join(filter(None, (cause.text, cause.advice)))) for cause in others]
        details += [("Also", text) for text in filter(None, (other.consequence for other in self.symptoms))][:1]
        details += [("Warning", warning) for warning in (*found.warnings, self._describe_unsimulated()) if warning]
        return [(label, text) for label, text in dict.fromkeys(details) if text not in shown]

    def as_json(self, context: KubectlContext = "") -> dict[str, Any]:
        """Return the finding as JSON data. `context` is the kubeconfig context for the commands."""
        affected = [
            {"object": encode_key(symptom.subject), "ready": symptom.ready, "desired": symptom.desired}
            | {"state": symptom.state, "affected": symptom.affected, "pods": list(symptom.pods)}
            | symptom.standing.as_json()
            for symptom in self.symptoms
        ]
        return {
            "id": self.id,
            "status": self.status.value,
            "code": self.cause.code,
            "title": strip_markup(self.title),
            "object": encode_key(self.cause.subject),
            "age_seconds": None if self.age_us is None else self.age_us // 1_000_000,
            "symptoms": affected,
            "chain": [link.as_json() for link in self.chain],
            "evidence": [{"label": label, "text": strip_markup(text)} for label, text in self.list_evidence()],
            "remedies": [remedy.as_json(context) for remedy in self.cause.remedies],
            "next": strip_markup(self.cause.next_step),
        }


def convert_problem(problem: Problem) -> Symptom | None:
    """Return the symptom of a workload's row, or None if its pods only wait for the simulation."""
    found, workload = problem.diagnosis, problem.workload
    cause = found.cause
    if cause is None and found.outcome.is_pending:
        progress = Prognosis.STUCK if found.outcome is Outcome.PREEMPTED else Prognosis.UNEXPLAINED
        title = f"{format_key(workload)}: {found.reason}"
        cause = RootCause(
            found.simulated, code=found.outcome, subject=workload, title=title, source="simulated", progress=progress
        )
    if found.warnings and (cause is None or (found.outcome is Outcome.SCHEDULABLE and not cause.progress.is_problem)):
        predicate, text = "fits, with a warning", " ".join(found.warnings)
        cause = RootCause(
            text, code="warning", subject=workload, predicate=predicate, source="simulated", progress=Prognosis.NOTE
        )
    if cause is None:
        return None
    state = _STATES.get(found.outcome, "Pending")
    group = (workload, cause.requirement or (cause.title, cause.variant)) if cause.has(Trait.CONFLICT) else None
    counts = problem.ready, problem.desired, state, problem.affected
    return Symptom(workload, cause, *counts, problem.pods, problem, group, standing=problem.standing)


def group_symptoms(symptoms: Iterable[Symptom], now_us: int) -> list[Finding]:
    """Return one finding per root cause, worst first. Many nodes or claims with the same kind of cause share one."""
    groups: defaultdict[Hashable, list[Symptom]] = defaultdict(list)
    for symptom in symptoms:
        groups[symptom.group or symptom.cause.identity].append(symptom)
    for key, members in list(groups.items()):  # a young cause is a problem once it costs a replica
        stuck = replace(members[0].cause, progress=Prognosis.STUCK).identity
        if not members[0].cause.progress.is_problem and members[0].cause.is_node_fault and stuck in groups:
            groups[stuck] += groups.pop(key)
    alike: defaultdict[Hashable, list[list[Symptom]]] = defaultdict(list)
    for key, members in groups.items():
        cause = members[0].cause
        is_common = not cause.has(Trait.CONFLICT) and (cause.subject[0] == "Node" or not cause.progress.is_problem)
        alike[(cause.code, cause.subject[0], cause.progress) if is_common else key].append(members)
    findings = (_merge_groups(part, now_us) for batch in alike.values() for part in _split_batch(batch))
    return sorted(findings, key=_rank_finding)


def _split_batch(batch: list[list[Symptom]]) -> list[list[list[Symptom]]]:
    """Divide the groups that have one kind of cause among findings."""
    if len(batch) > _MAX_SEPARATE:
        return [batch]
    parts: list[list[list[Symptom]]] = []
    for members in batch:
        if shared := next((part for part in parts if _belong_together(part[0], members)), None):
            shared.append(members)
        else:
            parts.append([members])
    return parts


def _belong_together(group: list[Symptom], other: list[Symptom]) -> bool:
    """Return whether two nodes have one fault, or have to be mended together for one workload to recover."""
    shared = {symptom.subject for symptom in group} & {symptom.subject for symptom in other}
    cause, other_cause = group[0].cause, other[0].cause
    if any(remedy.is_recovery for remedy in cause.remedies) and any(kind != "DaemonSet" for kind, _, _ in shared):
        return are_alike(cause, other_cause)
    return is_same_fault(cause, other_cause)


def _merge_groups(groups: list[list[Symptom]], now_us: int) -> Finding:
    finding = _build_finding([symptom for members in groups for symptom in members], now_us)
    if len(groups) == 1:
        return finding
    others = [members[0].cause for members in groups if members[0].cause.subject != finding.cause.subject]
    others.sort(key=lambda cause: cause.subject)
    is_few = len(groups) <= _MAX_SEPARATE
    names = list_names(cause.subject[2] for cause in others) if is_few else count(len(groups) - 1, "other")
    finding = finding.replace_remedies(extend_remedies(finding.cause, others))
    named = (*finding.named, *(cause.subject for cause in others if is_few))
    predicate = finding.predicate and f"{finding.predicate}, like {names}"
    return replace(finding, title=f"{finding.title}, like {names}", named=named, predicate=predicate)


def _rank_finding(finding: Finding) -> tuple[bool, bool, bool, bool, float, bool, int, int, str]:
    """Return the order of every list of findings: what is down, failing nodes, then by the share of replicas lost.

    Other minor problems come after the rest, and what is no problem comes last. Among equals, pods that have lost
    their room to others come later: those others may be stuck themselves.
    """
    is_problem, status = finding.status.is_problem, list(Status).index(finding.status)
    affected = [symptom for symptom in finding.symptoms if symptom.affected]
    is_minor = is_problem and {symptom.is_minor for symptom in affected} == {True}
    is_failing = is_problem and finding.cause.is_node_fault and bool(affected or finding.cause.has(Trait.UNREADY_NODE))
    counted = (symptom for symptom in finding.symptoms if is_minor or not symptom.is_minor)
    lost = max((symptom.lost_share for symptom in counted), default=0)
    is_down = any(symptom.is_outage for symptom in finding.symptoms)
    rest = finding.cause.has(Trait.PREVENTION), status, -len(finding.pods)
    return not is_problem, not is_down, is_minor, not is_failing, -lost, *rest, finding.title


def _rank(symptom: Symptom) -> tuple[int, bool, bool, float, int, ObjectKey]:
    share, cause = symptom.ready / symptom.desired if symptom.desired else 1, symptom.cause
    is_borrowed = cause.has(Trait.CONFLICT) and not cause.allows_search
    status = list(Status).index(symptom.status)
    return status, not symptom.affected, is_borrowed, share, -len(cause.path), symptom.subject


def _build_finding(symptoms: list[Symptom], now_us: int) -> Finding:
    ranked = tuple(sorted(symptoms, key=_rank))
    since_us = min((symptom.cause.since_us for symptom in ranked if symptom.cause.since_us), default=None)
    cause = ranked[0].cause
    subjects, predicate = [cause.subject], cause.predicate
    if ranked[0].awaits_pod:
        subjects, predicate = [ranked[0].subject], "waits for a pod that cannot be scheduled"
    elif cause.has(Trait.CONFLICT):
        subjects = list(dict.fromkeys(symptom.subject for symptom in ranked if not symptom.awaits_pod))
        subsets = sorted({symptom.cause.variant for symptom in ranked} - {""})
        if others := [subset for subset in subsets if subset != cause.variant]:
            text = join_sentences(cause.text, f"The same requirement blocks {format_subsets(others)}.")
            ranked = (replace(ranked[0], cause=replace(cause, text=text)), *ranked[1:])
        where = f" in {format_subsets(subsets)}" if subsets else ""
        predicate = f"cannot be scheduled{where}: {cause.title}"
    title = f"{list_some(map(format_key, subjects), 1)} {predicate}" if predicate else cause.title
    finding = Finding(title, ranked, max(now_us - since_us, 0) if since_us else None)
    return replace(finding, named=(subjects[0],), predicate=predicate) if predicate and not subjects[1:] else finding


_UNPLACED = ("Pending", "gated")


def _list_unplaced(findings: Iterable[Finding]) -> Iterator[Symptom]:
    """Yield the symptoms of the pods that cannot get a node now, even if that is too recent to be a problem."""
    for finding in findings:
        for symptom in finding.symptoms:
            fits = symptom.problem is not None and symptom.problem.diagnosis.outcome is Outcome.SCHEDULABLE
            is_waiting = finding.status is Status.WAITING and not fits
            if symptom.state in _UNPLACED and (finding.status.is_problem or is_waiting):
                yield symptom


class Extent(NamedTuple):
    """The workloads that problems leave down or degraded, the Pending pods, and the nodes that have a symptom.

    A bare pod counts as a pod, and not as a workload. A node counts even if it is only starting or just cordoned,
    but not for a note, such as that it is cordoned and empty.
    """

    down: int
    degraded: int
    pending: int
    nodes: int

    @classmethod
    def measure(cls, findings: Iterable[Finding], other_short: Mapping[ObjectKey, Health] | None = None) -> Self:
        """`other_short` are further workloads to count, with their health."""
        findings = [finding for finding in findings if finding.status is not Status.NOTE]
        symptoms = [symptom for finding in findings if finding.status.is_problem for symptom in finding.symptoms]
        short = dict(other_short or {}) | {
            symptom.subject: symptom.health
            for symptom in symptoms
            if symptom.health.is_short and is_workload(symptom.subject) and not symptom.is_unapplied
        }
        down = sum(health.is_down for health in short.values())
        pending = sum(symptom.affected for symptom in _list_unplaced(findings))
        subjects = {symptom.subject for finding in findings for symptom in finding.symptoms}
        return cls(down, len(short) - down, pending, sum(kind == "Node" for kind, _, _ in subjects))

    def describe(self, bare: int = 0) -> str:
        """`bare` is how many of the Pending pods have no controller."""
        parts = (
            f"{count(self.down, 'workload')} down",
            f"{self.degraded:,} degraded" if self.down else f"{count(self.degraded, 'workload')} degraded",
            f"{count(self.pending, 'pod')} Pending" + (f" ({bare:,} bare)" if 0 < bare < self.pending else ""),
            f"{count(self.nodes, 'node')} unavailable",
        )
        return ", ".join(text for number, text in zip(self, parts, strict=True) if number)


@dataclass(frozen=True, slots=True)
class ClusterDiagnosis:
    """The diagnosis of a cluster. `problems` has one row per workload and cause, and `findings` one per root cause.

    `checked` counts the objects of each checked kind. `lacking` names what the input does not have, and `is_incomplete`
    is true if that includes objects that every answer depends on. `edit_warnings` say what edits may yet break.
    `cut_short` says what the dry run left undecided, which also makes the diagnosis incomplete.
    `all_clear` says what is in order, if there is no problem.
    `short` has the health of every workload that lacks a ready replica, even if that is no problem so far.
    `has_uncounted` is true if a workload has a symptom, but the input does not show its replicas.
    """

    NEVER_CHECKED: ClassVar[str] = "logs, Services and networking, Secrets and ConfigMaps, the cloud provider"

    problems: list[Problem]
    findings: list[Finding]
    checked: dict[str, int] = field(default_factory=dict)
    lacking: list[str] = field(default_factory=list)
    is_incomplete: bool = False
    edit_warnings: list[str] = field(default_factory=list)
    cut_short: str = ""
    all_clear: str = ""
    short: dict[ObjectKey, Health] = field(default_factory=dict)
    has_uncounted: bool = False

    @property
    def has_pending(self) -> bool:
        return any(problem.diagnosis.is_pending for problem in self.problems)

    @property
    def has_problems(self) -> bool:
        """Whether anything is stuck, unexplained or fits on no node, or missing objects or pods leave that open."""
        fits_nowhere = any(problem.diagnosis.outcome is Outcome.UNSCHEDULABLE for problem in self.problems)
        is_open = self.is_incomplete or any(finding.cause.variant == CONTROLLER_DUE for finding in self.findings)
        return is_open or fits_nowhere or any(finding.status.is_problem for finding in self.findings)

    @property
    def problem_count(self) -> int:
        return sum(finding.status.is_problem for finding in self.findings)

    @property
    def extent(self) -> Extent:
        return Extent.measure(self.findings)

    def describe_problems(self) -> str:
        """Return a sentence that counts the problems and their extent."""
        bare = sum(symptom.subject[0] == "Pod" and not symptom.is_owned for symptom in _list_unplaced(self.findings))
        return f"{': '.join(filter(None, (count(self.problem_count, 'problem'), self.extent.describe(bare))))}."

    def describe_rest(self) -> str:
        """Say what is under way and is not a problem."""
        waiting = sum(finding.status is Status.WAITING for finding in self.findings)
        return join_sentences(
            f"{count(waiting, 'thing is', 'things are')} in progress." if waiting else "",
            self.describe_fitting(),
            self.cut_short,
        )

    def describe_fitting(self) -> str:
        """Say how many pending pods can be scheduled, and whose they are, or return "" if none can."""
        rows = [row for row in self.problems if row.diagnosis.outcome is Outcome.SCHEDULABLE]
        owners = strip_markup(list_objects(dict.fromkeys(row.workload for row in rows)))
        pods = sum(row.affected for row in rows)
        return f"{count(pods, 'pending pod')} can be scheduled ({owners})." if pods else ""

    def describe_checked(self) -> str:
        return list_some((count(number, noun) for noun, number in self.checked.items() if number), len(self.checked))

    def summarize(self, *, with_rest: bool = True) -> str:
        """Return the headline: the problems and their extent, or what has none. `with_rest` adds what is under way."""
        if self.problem_count:
            headline = self.describe_problems()
        elif self.edit_warnings or self.cut_short:
            headline = "Problems cannot be ruled out."
        elif self.is_incomplete:
            lack = "has no pods" if "pods" in self.lacking and not self.checked.get("pod") else "is incomplete"
            lack = "has no nodes" if self.checked.get("node") == 0 else lack
            headline = f"The input {lack}, so problems cannot be ruled out."
        elif deviating := {finding.cause.subject for finding in self.findings if finding.cause.has(Trait.DEVIATION)}:
            workloads = count(len(deviating), "workload does", "workloads do")
            headline = f"Nothing that was checked is stuck, but {workloads} not run as specified."
        elif any(finding.status is Status.WAITING for finding in self.findings):
            headline = "Nothing that was checked is stuck so far."
        else:
            headline = self.all_clear or "Nothing that was checked is stuck."
        return join_sentences(headline, self.describe_rest() if with_rest else "")


def diagnose_problems(problems: list[Problem]) -> ClusterDiagnosis:
    """Return the findings that these rows alone give."""
    symptoms = list(filter(None, map(convert_problem, problems)))
    findings = [replace(finding, age_us=None) for finding in group_symptoms(symptoms, 0)]
    return ClusterDiagnosis(problems, findings)
