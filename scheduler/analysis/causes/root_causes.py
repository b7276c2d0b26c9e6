"""The data types of a diagnosis: a root cause, the chain that leads to it, and its remedies.

All sentences have names in backticks.
"""

from collections.abc import Callable, Hashable, Sequence
from dataclasses import dataclass, field, replace
from enum import StrEnum
from hashlib import sha256
from typing import Any, Literal, Self

from scheduler.analysis.causes.cause_codes import CauseType, SearchRole, Trait, get_cause_type
from scheduler.analysis.causes.changed_fields import describe_changed_fields
from scheduler.analysis.causes.kubectl_context import KubectlContext, add_context
from scheduler.engine.formatting import capitalize, join_sentences, strip_markup
from scheduler.engine.framework.fixes.change import Clone, Delete, Fix, Patch
from scheduler.engine.framework.parties import name_object
from scheduler.engine.objects import ObjectKey
from scheduler.engine.state.state import SimulationState

Source = Literal["reported", "simulated"]
"""Where a statement comes from: the cluster's objects and Events, or Podium's simulation and reasoning."""
RiskLevel = Literal["low", "medium", "high", "destructive"]
NO_SUBJECT: ObjectKey = ("", "", "")
_WAIT = "Wait: the input does not show that this is stuck. Diagnose again in a few minutes."


class Prognosis(StrEnum):
    """What to expect of a shortfall if nobody acts."""

    STUCK = "stuck"
    UNEXPLAINED = "unexplained"
    WAITING = "waiting"  # it is young, and normally clears by itself
    NOTE = "note"  # it is intended, or over

    @property
    def is_problem(self) -> bool:
        return self in (Prognosis.STUCK, Prognosis.UNEXPLAINED)


format_key = name_object


def encode_key(key: ObjectKey) -> dict[str, str] | None:
    return None if key == NO_SUBJECT else dict(zip(("kind", "namespace", "name"), key, strict=True))


@dataclass(frozen=True, slots=True)
class Link:
    """One statement in the chain from a symptom to its root cause, about the object `subject`."""

    text: str
    source: Source = "reported"
    subject: ObjectKey = NO_SUBJECT
    nodes: tuple[str, ...] = field(default=(), compare=False, repr=False)  # those that it says keep a pod out

    def as_json(self) -> dict[str, Any]:
        return {"text": strip_markup(self.text), "source": self.source, "object": encode_key(self.subject)}


def label_change(*, is_workaround: bool) -> str:
    return "Workaround" if is_workaround else "Fix"


@dataclass(frozen=True, slots=True)
class Remedy:
    """A change that is aimed at a root cause. `result` is empty, and `works` None, unless it was simulated.

    `edits` describe the change to a simulation, if one can try it. If a search for the Pending pod `pod` found it,
    `fix` does instead. `workload` is the top-level workload that it was tried for.
    A workaround leaves the cause alone or makes something worse, which `drawbacks` say.
    `summary` has the change, its main cost and its drawbacks in one line, or is "" if the title says enough.
    `short_result` has the result in a few words, or is "" if `result` is short already.
    `abridgement` has a title, and what stands for it in one line as long as it is the remedy's.
    A recovery needs a failed node to come back. A short answer leaves out an extra, and commands that delete data.
    """

    title: str
    risk: RiskLevel = "low"
    risks: tuple[str, ...] = ()
    commands: tuple[str, ...] = ()
    edits: tuple[Patch | Clone | Delete, ...] = ()
    result: str = ""
    works: bool | None = None
    workload: ObjectKey = NO_SUBJECT
    fix: Fix | None = None
    pod: str = ""
    is_workaround: bool = False
    summary: str = field(default="", compare=False)
    deletes_data: bool = False
    is_recovery: bool = False
    is_extra: bool = False
    loses_data: bool = False
    drawbacks: tuple[str, ...] = ()
    _original_id: str = field(default="", compare=False)
    scales_down: bool = False
    raises_priority: bool = False
    short_result: str = field(default="", compare=False)
    abridgement: tuple[str, str] = field(default=("", ""), compare=False)
    named: tuple[ObjectKey, ...] = field(default=(), compare=False)  # as in `Fix`

    def __hash__(self) -> int:
        return hash((self.title, self.commands))  # edits can hold mappings

    @property
    def id(self) -> str:
        return self._original_id or sha256(ascii((self.title, self.commands)).encode()).hexdigest()[:12]

    def add_context(self, context: str) -> Self:
        """Return the remedy with this kubeconfig context in its commands, and with the id by which it is found."""
        commands = tuple(add_context(line, context) for line in self.commands)
        return replace(self, commands=commands, _original_id=self.id)

    @property
    def is_playable(self) -> bool:
        """Whether a branch can show its result."""
        return self.workload != NO_SUBJECT

    @property
    def short_title(self) -> str:
        """The title for one line. One that the cause gave it stays whole, because it may have a condition."""
        if self.fix and self.fix.short_title and self.fix.title == self.title:
            return self.fix.short_title
        whole, short = self.abridgement
        return short if whole == self.title else self.title

    @property
    def changed_fields(self) -> str:
        """What it changes, in a few words. A recovery's edits only imitate the node's return, so it has none."""
        return "" if self.is_recovery else describe_changed_fields(self.fix.edits if self.fix else self.edits)

    def add_drawbacks(self, texts: Sequence[str]) -> Self:
        """Return the remedy as a workaround with these drawbacks, or unchanged if there are none."""
        if not texts:
            return self
        risk = "medium" if self.risk == "low" else self.risk
        drawbacks = (*self.drawbacks, *texts)
        changed = replace(self, risk=risk, risks=(*self.risks, *texts), drawbacks=drawbacks, is_workaround=True)
        return replace(changed, summary=join_sentences(self.summary, *texts)) if self.summary else changed

    def as_json(self, context: KubectlContext = "") -> dict[str, Any]:
        """Return the remedy as JSON data. `context` is the kubeconfig context for its commands."""
        return {
            "title": strip_markup(self.title),
            "risk": self.risk,
            "risks": [strip_markup(risk) for risk in self.risks],
            "drawbacks": [strip_markup(drawback) for drawback in self.drawbacks],
            "commands": [add_context(line, context) for line in self.commands],
            "works": self.works,
            "result": strip_markup(self.result),
        }


@dataclass(frozen=True, slots=True)
class RootCause:
    """The end of a chain of causes, which `text` states about the object `subject`.

    `path` has the links that lead to it, the symptom's side first. `title` is a heading that does not depend on the
    symptom: symptoms whose causes have the same `identity` are one finding. `advice` says what to look at: a change
    is a remedy. `since_us` is when the cause began, if known. `allows_search` is false if changing the pod or adding
    nodes would only distract from the cause: pass it where the row of `code` in `cause_codes` does not say so already.
    `variant` tells apart causes with the same code and subject.
    `requirement` names what a subset asks for and no node has. Subsets with the same one share a finding.
    `origin` is the object that the causes of several subjects go back to. They share a finding too.
    `obstacle` is equal for the conflicts of unequal pods that the same thing keeps off the same nodes.
    `recheck` says what is left of the cause in the state after a fix, or returns "". By default it is traced again.
    `predicate` follows the subject's name in the title. Pass it instead of `title` for a workload or a node.
    """

    text: str
    advice: str = ""
    code: str = ""
    subject: ObjectKey = NO_SUBJECT
    title: str = ""
    source: Source = "reported"
    path: tuple[Link, ...] = ()
    remedies: tuple[Remedy, ...] = ()
    progress: Prognosis = Prognosis.STUCK
    since_us: int | None = None
    allows_search: bool = True
    variant: str = ""
    requirement: str = ""
    origin: ObjectKey | None = None
    obstacle: tuple[Hashable, ...] | None = None
    recheck: Callable[[SimulationState], str] | None = field(default=None, compare=False, repr=False)
    predicate: str = field(default="", compare=False)
    _split: tuple[str, str, str] = field(default=("", "", ""), compare=False, repr=False)  # title, text, and the rest
    quotes: tuple[str, ...] = field(default=(), compare=False, repr=False)  # links and doubts that `text` repeats

    def __post_init__(self) -> None:
        if self.predicate:
            title = f"{format_key(self.subject)} {self.predicate}"
            if not self.title:
                object.__setattr__(self, "title", title)
            elif self.title != title:  # the title or the subject was replaced
                object.__setattr__(self, "predicate", "")
        if self.type.search is SearchRole.NEVER:
            object.__setattr__(self, "allows_search", False)

    @property
    def type(self) -> CauseType:
        return get_cause_type(self.code)

    def has(self, trait: Trait) -> bool:
        return trait in self.type.traits

    @property
    def identity(self) -> tuple[str, ObjectKey, Prognosis, str]:
        return self.code, self.origin or self.subject, self.progress, self.variant

    @property
    def is_node_fault(self) -> bool:
        """Whether a node's own state is the cause. A conflict only names the node that came nearest."""
        return self.subject[0] == "Node" and not self.has(Trait.CONFLICT)

    @property
    def detail(self) -> str:
        """What to say below the title: the text without it or, if that leaves nothing, the link before."""
        return self._rest or (self.path[-1].text if self.path else "")

    @property
    def _rest(self) -> str:
        if self._split[:2] == (self.title, self.text):
            return self._split[2]
        return "" if self.text == f"{self.title}." else self.text

    def replace_predicate(self, predicate: str) -> Self:
        return replace(self, title="", predicate=predicate)

    def expand_title(self, rest: str = "", joint: str = ". ") -> Self:
        """Return the cause with a text that is its title and then `rest`, which is also its detail."""
        text = f"{self.title}{joint}{rest}" if rest.strip(".") else f"{self.title}."
        return replace(self, text=text, _split=(self.title, text, capitalize(rest.strip(".") and rest)))

    def extend_text(self, *sentences: str) -> Self:
        text = join_sentences(self.text, *sentences)
        return replace(self, text=text, _split=(self.title, text, join_sentences(self._rest, *sentences)))

    @property
    def next_step(self) -> str:
        """The advice or, for a cause that is only in progress and has none, the advice to wait."""
        return self.advice or (_WAIT if self.progress is Prognosis.WAITING else "")

    @property
    def chain(self) -> tuple[Link, ...]:
        return (*self.path, Link(self.text, self.source, self.subject))

    def borrow(self, link: Link) -> Self:
        """Return the cause of `link.subject` as that of something which waits for it. A conflict says whose it is."""
        if not self.has(Trait.CONFLICT) or not self.allows_search:
            return self.prepend(link)
        name = format_key(link.subject)
        text = f"It waits for {name}, which cannot be scheduled: {self.title}."
        advice = f"Look at {name} first."
        return replace(self, text=text, advice=advice, allows_search=False).prepend(link)

    def prepend(self, *links: Link) -> Self:
        """Return the cause with these links at the start of its chain. A detour that returns to the last is cut out."""
        start = self.path.index(links[-1]) + 1 if links and links[-1] in self.path else 0
        return replace(self, path=(*links, *self.path[start:]))

    def as_json(self) -> dict[str, Any]:
        return {
            "text": strip_markup(self.text),
            "advice": strip_markup(self.next_step),
            "code": self.code,
            "object": encode_key(self.subject),
            "chain": [link.as_json() for link in self.chain],
        }


def build_note(code: str, key: ObjectKey, predicate: str, text: str, advice: str, variant: str = "") -> RootCause:
    """Return a cause that is no problem. Its title is the object's name and `predicate`."""
    return RootCause(
        text, advice, code=code, subject=key, predicate=predicate, progress=Prognosis.NOTE, variant=variant
    )
