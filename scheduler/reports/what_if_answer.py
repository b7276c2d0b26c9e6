"""The short answer of a what-if result, which the terminal, Markdown and the page all open with."""

import re
from collections import defaultdict
from dataclasses import dataclass
from typing import Literal, NamedTuple

from scheduler.reports.tables import Name
from scheduler.reports.what_if import name_briefly
from scheduler.what_if.result import Result, Verdict, WorkloadResult

Tone = Literal["no", "warn", "ok"]


class Member(NamedTuple):
    """An affected object. `note` is short, such as "2/5" ready replicas. `nodes` are where its pods block a drain."""

    name: Name
    note: str = ""
    nodes: tuple[str, ...] = ()


class Group(NamedTuple):
    """Objects that fare alike. `label` counts them, as in "13 down for up to 7m". `cause` is sentences, or ""."""

    label: str
    tone: Tone
    cause: str
    members: list[Member]


@dataclass(frozen=True)
class ShortAnswer:
    """`outcome` and `reason` are the halves of the heading, and `details` the sentences that follow it.

    `groups` has the worst first. `conditions` are the unknowns and assumptions that decide the verdict. `before` says
    how the state that is compared with differs from the snapshot, or is "". `caveat` follows the words "Not checked"
    in one line, and `caveats` has everything that was not checked or was assumed, in full.
    """

    verdict: Verdict
    outcome: str
    reason: str
    details: str
    groups: list[Group]
    conditions: list[str]
    before: str
    caveat: str
    caveats: list[str]

    @property
    def heading(self) -> str:
        return f"{self.outcome}: {self.reason}." if self.reason else f"{self.outcome}."


def build_short_answer(result: Result) -> ShortAnswer:
    """Return the short answer of any result, including one that an earlier release stored."""
    heading, *details = re.split(r"(?<=\.) (?=[A-Z])", result.summary, maxsplit=1)
    outcome, _, reason = heading.removesuffix(".").partition(": ")
    rows = defaultdict[tuple[str, str], list[WorkloadResult]](list)
    for row in result.workloads:
        if row.status != "unaffected":
            rows[row.status, row.cause if row.status in ("down", "degraded", "unknown") else ""].append(row)
    names = name_briefly([*result.workloads, *result.blockers])
    groups = [Group("1 blocker", "no", blocker.cause, [Member(names[blocker.key])]) for blocker in result.blockers]
    for (status, cause), alike in rows.items():
        members = [Member(names[row.key], f"{row.after:,}/{row.desired:,}") for row in alike]
        groups.append(Group(f"{len(alike):,} {status}", "no" if cause else "ok", cause, members))
    caveat, caveats = "; ".join(result.not_checked), [*result.not_checked, *result.assumptions]
    return ShortAnswer(result.verdict, outcome, reason, "".join(details), groups, result.unknowns, "", caveat, caveats)
