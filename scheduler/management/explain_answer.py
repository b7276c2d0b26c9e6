"""Puts together the answer of `podium explain`: each pod's explanation with its fixes, and the workloads."""

import re
from collections.abc import Hashable, Iterator
from dataclasses import dataclass, field, replace
from typing import TYPE_CHECKING, NamedTuple

from scheduler.analysis.causes.cause_codes import Trait
from scheduler.analysis.causes.kubectl_context import KubectlContext, add_context
from scheduler.analysis.causes.root_causes import Remedy
from scheduler.analysis.workloads.summaries import find_top_owner, list_owners
from scheduler.diagnosis.findings import Finding, diagnose_problems
from scheduler.diagnosis.pods import Diagnosis, Outcome
from scheduler.diagnosis.problems import Problem
from scheduler.engine.formatting import count, list_some
from scheduler.engine.objects.base import get_key
from scheduler.management.explain_text import format_explanation
from scheduler.management.explaining import Explained, Explainer
from scheduler.management.placement_text import format_workload_placement
from scheduler.management.workload_text import format_workloads
from scheduler.reports.advice import WITHHELD, list_advice, shorten_advice
from scheduler.reports.text import chain_commands, format_sentences, indent_lines, section
lazy from scheduler.diagnosis.suggestions import advise_on, find_search
lazy from scheduler.management.explain_fixes import Fixes

if TYPE_CHECKING:
    from scheduler.fixes.together import FirstFix

MAX_REPLICAS_NAMED = 10


class Block(NamedTuple):
    """The explanation that `pods` share. Without pods, it is the overview of the workloads."""

    lines: list[str]
    pods: list[str]
    diagnosis: Diagnosis | None = None


@dataclass
class ExplainAnswer:
    """`node` adds every step on that node. `context` is the kubeconfig context for commands.

    With fixes, the evidence is shown only if `verbose`.
    """

    explainer: Explainer
    node: str
    wants_fixes: bool
    context: KubectlContext
    shows_diffs: bool = True
    verbose: bool = False
    _earlier: tuple[FirstFix, ...] = field(default=(), init=False)

    @property
    def _is_brief(self) -> bool:
        return self.wants_fixes and not self.verbose

    def list_blocks(self, explained: Iterator[Explained]) -> list[Block]:
        """Return each Pending pod's cause first, and then the workloads."""
        explainer = self.explainer
        if absent := explainer.absent:
            lines = format_sentences([absent.text, absent.advice] if absent.advice else [absent.text], "")
            events = section("Events", format_sentences(map(str, absent.events)))
            return [Block([*lines, *events], [absent.key])]
        overview = format_workloads(explainer.workloads, with_causes=not explainer.pods)[1:]
        if explainer.placement:
            overview += format_workload_placement(
                explainer.placement, with_replica=not explainer.pods, with_scores=not self._is_brief
            )
            if explainer.placement.is_notable and not (self.wants_fixes or explainer.pods):
                overview.append("Run with --fixes to try changes that place the pods differently.")
        if replica := self.get_placed_replica():
            overview += self._format_fixes(replica, self.get_fixes(replica))
        blocks = [*self._merge_replicas(explained), *([Block(overview, [])] if overview else [])]
        if blocks and self._is_brief and (explainer.pods or replica):
            blocks[-1].lines.extend(["", "--verbose adds the evidence and every change."])
        return blocks

    def get_fixes(self, one: Explained) -> Fixes | None:
        if not self.wants_fixes:
            return None
        if one.pod.node_name and one.simulation and not one.diagnosis:
            return Fixes(one.simulation, self.context)
        if not one.has_result or (one.diagnosis and one.diagnosis.outcome is Outcome.DISPUTED):
            return None
        if one.diagnosis and one.diagnosis.is_contradicted:
            return Fixes(self.explainer.simulation, doubt="the scheduler's message contradicts the simulation")
        if one.diagnosis and (kind := one.diagnosis.omitted_kind):
            return Fixes(self.explainer.simulation, doubt=f"its {kind} is not in the input")
        if one.diagnosis and one.diagnosis.lacks_priority:
            return Fixes(self.explainer.simulation, doubt="a simulated replacement would get its class's priority")
        if one.diagnosis and one.diagnosis.cause and one.diagnosis.cause.has(Trait.ADD_ON):
            return Fixes(self.explainer.simulation, doubt="a new node would wait for the same add-on")
        if one.diagnosis and one.diagnosis.awaits_gang:
            return Fixes(self.explainer.simulation, doubt="a trial would schedule the pods of its PodGroup one by one")
        awaits_node = bool(one.diagnosis and one.diagnosis.awaits_node)
        if one.diagnosis and one.diagnosis.loses_to_others:
            return Fixes(self.explainer.finder.get_state(one.pod.key), self.context, awaits_node=awaits_node)
        return (
            Fixes(one.simulation, self.context, awaits_node=awaits_node)
            if one.simulation and not one.forbidden
            else None
        )

    def _format_advice(self, explained: Explained, fixes: Fixes | None) -> list[str]:
        """Return the first fixes, as `diagnose` gives them. Unless `verbose`, their details follow them at once."""
        pod, diagnosis = explained.pod, explained.diagnosis
        if not diagnosis or not diagnosis.outcome.is_pending or explained.placement or explained.forbidden:
            return []
        owner = find_top_owner(explained.simulation or self.explainer.simulation, get_key("Pod", pod))
        lines: list[str] = []
        for finding in diagnose_problems([Problem(owner, 0, 1, diagnosis, 1, (pod.key,))]).findings:
            remedies = self._search_remedies(finding, fixes) if self.wants_fixes else finding.cause.remedies
            for label, text, remedy in shorten_advice(list_advice(finding, remedies, is_searched=self.wants_fixes)):
                own = remedy.commands if remedy and not remedy.fix else ()
                if own and remedy and remedy.deletes_data and not self.verbose:
                    own, text = (), f"{text} {WITHHELD}"
                lines += format_sentences([f"{label}: {text}"], "")
                lines += indent_lines(chain_commands([add_context(line, self.context) for line in own]), "  ")
                if fixes and remedy and remedy.fix and self._is_brief:
                    lines += fixes.format_advised(pod.key, remedy.fix.id, text, diffs=self.shows_diffs)
        return lines

    def _search_remedies(self, finding: Finding, fixes: Fixes | None) -> list[Remedy]:
        """Return the finding's remedies. The first works after those of the pods that were explained before."""
        finding = replace(finding, earlier=self._earlier)
        remedies, self._earlier = advise_on(self.explainer.finder, finding)
        if fixes and (search := find_search(self.explainer.finder, finding)):
            fixes.reuse_search(search)
        return remedies

    def get_placed_replica(self) -> Explained | None:
        """Return a pod of the named workload if fixes are wanted, and none of its pods is explained on its own."""
        replica = self.explainer.placement.replica if self.wants_fixes and self.explainer.placement else None
        return self.explainer.explain_placed(replica.pod) if replica and not self.explainer.pods else None

    def _format_fixes(self, explained: Explained, fixes: Fixes | None) -> list[str]:
        return fixes.format_lines(explained.pod.key, diffs=self.shows_diffs, verbose=self.verbose) if fixes else []

    def _merge_replicas(self, explained: Iterator[Explained]) -> Iterator[Block]:
        """Yield one explanation for the pods of a controller whose explanations differ only in the pod's name."""
        groups: dict[Hashable, Block] = {}
        for found in explained:
            pod, lines = found.pod, format_explanation(found, self.node, concise=True)
            key = get_key("Pod", pod)
            owners = list_owners(found.simulation or self.explainer.simulation, key)[1:]
            alike = (*(owners or [key]), re.sub(rf"{re.escape(pod.key)}(?![\w-])", "", "\n".join(lines)))
            if alike not in groups:
                fixes = self.get_fixes(found)
                advice = self._format_advice(found, fixes)
                lines = format_explanation(found, self.node, concise=True, advice=advice, is_brief=self._is_brief)
                groups[alike] = Block([*lines, *self._format_fixes(found, fixes)], [], found.diagnosis)
            groups[alike].pods.append(pod.key)
        for block in groups.values():
            first, *others = block.pods
            names = list_some(others, MAX_REPLICAS_NAMED)
            shared = f"{count(len(others) + 1, 'pod shares', 'pods share')} this explanation: {first} (shown), {names}."
            yield block._replace(lines=[*block.lines, "", shared]) if others else block
