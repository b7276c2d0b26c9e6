"""Formats titled sections and shortened lists of names for terminal output."""

from collections.abc import Iterable, Sequence

from scheduler.engine.formatting import strip_controls, strip_markup


def section(title: str, lines: Iterable[str]) -> list[str]:
    """Return a blank line, the title and the lines, or an empty list if there are no lines."""
    body = list(lines)
    return ["", title, *body] if body else []


def format_sentences(sentences: Iterable[str], indent: str = "  ") -> list[str]:
    """Return one indented line of plain text for each sentence."""
    return [indent + strip_controls(strip_markup(sentence)) for sentence in sentences]


def chain_commands(commands: Sequence[str]) -> list[str]:
    """Return the lines joined by `&&`, so that a pasted block stops at a failed backup or dry run."""
    return [*(f"{line} &&" for line in commands[:-1]), *commands[-1:]]


def format_names(names: Sequence[str], count: int) -> str:
    """Join the names with commas, adding "and N more" if `count` exceeds their number."""
    more = count - len(names)
    return ", ".join(names) + (f" and {more:,} more" if more > 0 else "")
