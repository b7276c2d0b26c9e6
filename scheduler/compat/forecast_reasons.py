"""Deprecated: the reason for a forecast that is in doubt, as one short clause. Use `EditOutcome.reason`."""

from scheduler.analysis.caveat_codes import CAVEAT_GROUPS
from scheduler.analysis.caveats import Level, select_level
from scheduler.engine.formatting import format_name, list_some, strip_markup
from scheduler.engine.objects import ObjectKey
from scheduler.what_if.forecast.pairs import RunPair

_MAX_WORDS, _MAX_LENGTH = 12, 100
_PLAIN_WORDS = frozenset(
    {"A", "Admission", "An", "Each", "Exceeded", "Insufficient", "It", "Its", "No", "Not", "Part", "Pods", "The", "Too"}
    | {"There", "Violates", "With"}
)
"""The first words that are capitalized only because they start a sentence."""
_MEANINGS = {code: meaning for group in CAVEAT_GROUPS.values() for code, (_, meaning) in group.items()}
_MEANINGS |= {
    "admission": "Admission may refuse or change a request.",
    "group-may-grow": "The input does not fully show the groups that might add nodes.",
    "real-fault": "The snapshot has a problem that is not simulated.",
    "ties": "With another order of pods or another tie it may fail.",
    "unknown-controller": "A controller that matters is not simulated.",
}


def make_clause(text: str) -> str:
    """Return the whole of a short sentence or phrase as a clause. Return "" for a longer text, which is never cut."""
    clause = strip_markup(text).removesuffix(".")
    words = clause.split()
    if not words or len(words) > _MAX_WORDS or len(clause) > _MAX_LENGTH or ". " in clause:
        return ""
    return f"{clause[0].lower()}{clause[1:]}" if words[0] in _PLAIN_WORDS else clause


def explain_doubt(pair: RunPair, subjects: set[ObjectKey]) -> str:
    """Explain the first doubt. `subjects` are the owners that the heading is about, to which "it" would refer."""
    doubt = select_level(pair.result.caveats, Level.UNKNOWN)[0]
    rows = (row for row in pair.result.workloads if row.status == "unknown" and {row.key} == subjects)
    own = next((row.cause for row in rows if doubt.subject and doubt.subject.key == row.key), "")
    is_general = doubt.subject is None and doubt.code != "ties"
    reason = make_clause(doubt.text) if is_general else _add_subject(pair, subjects, make_clause(own))
    return reason or make_clause(_MEANINGS.get(doubt.code, ""))


def _add_subject(pair: RunPair, subjects: set[ObjectKey], reason: str) -> str:
    """The reason follows the edit's title. Without a subject, it would be taken for the edited object's."""
    if not reason or subjects == set(pair.assessment.edited):
        return reason
    return f"for {list_some(sorted(map(format_name, subjects)), 1)}, {reason}"
