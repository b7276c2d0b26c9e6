"""The released functions that take or return a what-if summary as one text."""

import re
from collections import Counter
from collections.abc import Collection, Mapping, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from scheduler.compat.stored_results import parse_summary
from scheduler.what_if.comparison import judge_fix
from scheduler.what_if.headings import describe_failure
from scheduler.what_if.over_time.exclusive import add_exclusive_pods
from scheduler.what_if.over_time.recommendation import choose_profile
from scheduler.what_if.result import Result, Side, Verdict, list_caveats


class FixResult(NamedTuple):
    verdict: Verdict
    word: str
    text: str


def describe_fix(result: Result, workload: str, drawbacks: Sequence[str] = ()) -> FixResult | None:
    fix = judge_fix(result, workload, drawbacks)
    return FixResult(fix[0], fix[1], fix[2].text) if fix else None


def summarize_failure(result: Result, change: str) -> str:
    rows = [replace(row, clause=_parse_clause(row.reason or row.explanation or row.cause)) for row in result.workloads]
    caveats = [replace(caveat, clause=_parse_clause(caveat.text)) for caveat in list_caveats(result)]
    return describe_failure(replace(result, workloads=rows, caveats=caveats), change).text


def _parse_clause(text: str) -> str:
    clause = re.split(r"[.:](?: |$)", text, maxsplit=1)[0]
    clause = clause.rpartition(" (")[0] if clause.count("(") > clause.count(")") else clause
    return clause[0].lower() + clause[1:] if re.match(r"(Exceeded|Error|Failed|Violates)\b", clause) else clause


def recommend_profile(current: Side, others: Sequence[Side], unavailable: Collection[str]) -> tuple[Side, str]:
    side, summary = choose_profile(current, others, unavailable)
    return side, summary.text


def mention_exclusive_pods(
    summary: str, chosen: Side, sides: Sequence[Side], waiting: Mapping[str, Counter[str]]
) -> str:
    return add_exclusive_pods(parse_summary(summary), chosen, sides, waiting).text
