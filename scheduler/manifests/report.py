"""The import report: how many objects were found, imported, skipped and invalid, with errors and warnings."""

from collections import Counter
from dataclasses import dataclass, field, replace
from typing import Any

from scheduler.engine.notices import Notice
from scheduler.manifests.file_errors import InputProblems


@dataclass
class Count:
    """The import counts for one kind. `found` is the sum of `taken` (imported), `ignored` and `wrong` (invalid)."""

    found: int = 0
    taken: int = 0
    ignored: int = 0
    wrong: int = 0


class InputWarnings:
    """Warnings about the input text, grouped by message. Only the examples may contain names from the input."""

    EXAMPLES = 3

    def __init__(self) -> None:
        self._counts: Counter[Notice] = Counter()
        self._examples: dict[Notice, list[str]] = {}

    def add(self, message: str, example: str, code: str = "", *, is_omission: bool = False) -> None:
        notice = Notice(message, code=code, is_omission=is_omission)
        self._counts[notice] += 1
        if self._counts[notice] <= self.EXAMPLES:
            self._examples.setdefault(notice, []).append(example[:300])

    def notices(self, examples: bool = True) -> list[Notice]:
        return [
            replace(notice, count=count, objects=tuple(self._examples[notice])) if examples else notice
            for notice, count in self._counts.items()
        ]


@dataclass
class Report:
    faults: InputProblems
    files: list[str] = field(default_factory=list)
    kinds: dict[str, Count] = field(default_factory=dict)
    ignored: Counter[tuple[str, str]] = field(default_factory=Counter)  # (kind or file, why)
    warnings: list[Notice] = field(default_factory=list)
    notes: list[str] = field(default_factory=list)  # what was changed because it was asked for
    stopped_at: list[str] = field(default_factory=list)  # the places of errors after which text was left unread

    def of(self, kind: str) -> Count:
        return self.kinds.setdefault(kind, Count())

    def ignore(self, kind: str, why: str) -> None:
        count = self.of(kind)
        count.found += 1
        count.ignored += 1
        self.ignored[kind, why] += 1

    @property
    def total(self) -> Count:
        counts = self.kinds.values()
        return Count(
            sum(count.found for count in counts),
            sum(count.taken for count in counts),
            sum(count.ignored for count in counts),
            sum(count.wrong for count in counts),
        )

    def as_json(self) -> dict[str, Any]:
        return {
            "files": self.files,
            "kinds": {kind: vars(count) for kind, count in sorted(self.kinds.items())},
            "total": vars(self.total),
            "ignored": [{"kind": kind, "why": why, "count": n} for (kind, why), n in sorted(self.ignored.items())],
            "warnings": [
                {
                    "message": warning.message,
                    "code": warning.code,
                    "is_omission": warning.is_omission,
                    "count": warning.count,
                    "objects": list(warning.objects),
                    "more": warning.count - len(warning.objects),
                }
                for warning in self.warnings
            ],
            "notes": self.notes,
            "faults": [vars(error) for error in self.faults],
            "fault_count": self.faults.count,
            "untold": self.faults.omitted_count,
        }
