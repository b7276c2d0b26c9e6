"""Extracts the source lines that lead up to an input error, so that the user need not open the file."""

import re
from collections import defaultdict
from collections.abc import Iterable
from itertools import islice

from scheduler.manifests.file_errors import FileError, InputProblem
from scheduler.manifests.limits import MIB, Limits
from scheduler.manifests.sources import Budget, Source, opened
from scheduler.manifests.text import as_utf8

Excerpt = list[tuple[int, str]]
"""Pairs of line number (from 1) and text. The last pair is the line with the error."""

MAX_EXCERPTS = 20
LINES_BEFORE = 2
WIDTH = 200
MAX_BYTES = 32 * MIB


def excerpts(sources: Iterable[Source], faults: Iterable[InputProblem]) -> dict[InputProblem, Excerpt]:
    """Return source excerpts for the first errors that have a line number, skipping files too large to read again."""
    by_file: dict[str, list[InputProblem]] = defaultdict(list)
    for error in islice((one for one in faults if one.line), MAX_EXCERPTS):
        by_file[error.file].append(error)
    found: dict[InputProblem, Excerpt] = {}
    for source in sources:
        if wanted := by_file.get(source.name):
            lines = _lines(source)
            found |= {error: _around(lines, error.line) for error in wanted if error.line <= len(lines)}
    return found


def _lines(source: Source) -> list[bytes]:
    try:
        with opened(source, Budget(Limits(total_bytes=MAX_BYTES))) as data:
            return bytes(as_utf8(source.name, data)[:]).split(b"\n")
    except FileError:
        return []


def _around(lines: list[bytes], line: int) -> Excerpt:
    first = max(1, line - LINES_BEFORE)
    texts = [one.decode(errors="replace").rstrip("\r")[:WIDTH] for one in lines[first - 1 : line]]
    return list(enumerate(texts, first))


def split_at_key(line: str, key: str) -> tuple[str, str, str]:
    """Split a line into (before, field, after). If `key` is not in it once, the field is all but the indent."""
    indent = len(line) - len(line.lstrip())
    found = list(re.finditer(rf"""(["']?){re.escape(key)}\1\s*:[^,{{}}\[\]]*""", line)) if key else []
    if len(found) == 1 and found[0].start() > indent:
        start, end = found[0].span()
        return line[:start], line[start:end], line[end:]
    return line[:indent], line[indent:], ""
