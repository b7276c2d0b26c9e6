"""Sets of an Indexed Job's indexes, as its status writes them: `0-3,5,6`. They stay ranges, which may be huge."""

import re
from collections.abc import Container, Iterable, Iterator

INDEX_LABEL = "batch.kubernetes.io/job-completion-index"
_RANGE = re.compile(r"([0-9]{1,10})(?:-([0-9]{1,10}))?")


def parse_indexes(text: object, completions: int) -> list[range]:
    """Return the indexes below `completions`. Anything malformed is skipped."""
    matches = filter(None, map(_RANGE.fullmatch, str(text or "").split(",")))
    return _merge(range(int(match[1]), min(int(match[2] or match[1]) + 1, completions)) for match in matches)


def format_indexes(ranges: Iterable[range]) -> str:
    parts = (f"{span[0]}-{span[-1]}" if len(span) > 2 else ",".join(map(str, span)) for span in _merge(ranges))
    return ",".join(parts)


def count_indexes(ranges: Iterable[range]) -> int:
    return sum(map(len, ranges))


def intersect_indexes(first: Iterable[range], second: list[range]) -> list[range]:
    return _merge(range(max(one.start, other.start), min(one.stop, other.stop)) for one in first for other in second)


def iterate_free_indexes(done: Iterable[range], taken: Container[int | None], completions: int) -> Iterator[int]:
    start = 0
    for span in (*_merge(done), range(completions, completions)):
        yield from (index for index in range(start, span.start) if index not in taken)
        start = span.stop


def _merge(ranges: Iterable[range]) -> list[range]:
    merged: list[range] = []
    for span in sorted(filter(None, ranges), key=lambda span: span.start):
        if merged and span.start <= merged[-1].stop:
            merged[-1] = range(merged[-1].start, max(merged[-1].stop, span.stop))
        else:
            merged.append(span)
    return merged
