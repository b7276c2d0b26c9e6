"""Tables of text, and their rendering for a terminal and as Markdown."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import Self

from scheduler.engine.formatting import strip_controls
from scheduler.engine.objects import ObjectKey
from scheduler.reports.markdown import escape_markdown

INDENT = "  "
GAP = "  "


class Name(str):
    """The text that names an object. Pages link it to the object's page, unless `key` is None."""

    key: ObjectKey | None

    def __new__(cls, text: str, key: ObjectKey | None = None) -> Self:
        name = super().__new__(cls, text)
        name.key = key
        return name


@dataclass
class Table:
    """A titled table of strings. With an empty `head` it is rendered as a list, with one cell per row.

    `numbers` holds the indexes of right-aligned columns, and `omitted` is the number of rows left out. Code tells
    tables apart by `code`. `total` is the number of things that the title names, if a row can stand for several.
    """

    title: str
    head: tuple[str, ...]
    rows: list[list[str]]
    numbers: tuple[int, ...] = ()
    omitted: int = 0
    code: str = ""
    total: int = 0

    @property
    def size(self) -> int:
        return self.total or len(self.rows) + self.omitted

    @property
    def status(self) -> int | None:
        """The index of the "Status" or "Verdict" column, or None if there is none."""
        return next((column for column, name in enumerate(self.head) if name in ("Status", "Verdict")), None)

    @property
    def labelled_rows(self) -> list[list[tuple[str, str]]]:
        """Each cell with the name of its column, which a narrow screen shows beside it."""
        return [list(zip(self.head, row, strict=True)) for row in self.rows]


class Row(str):
    """A line of aligned columns, which keeps its `cells` so that a terminal can fit its `table` to the width."""

    cells: Sequence[str]
    table: object
    right: set[int]
    indent: str


def format_terminal_table(table: Table, indent: str = INDENT) -> list[str]:
    """Return the table's lines, without its title. Control characters are removed."""
    rows = [[*map(strip_controls, row)] for row in table.rows]
    if table.head:
        lines = align_columns([[*map(str.upper, table.head)], *rows], table.numbers, indent)
    else:
        lines = [f"{indent}- {row[0]}" for row in rows]
    return [*lines, f"{indent}and {table.omitted:,} more (-o json lists all)"] if table.omitted else lines


def format_markdown_table(table: Table) -> list[str]:
    """Return the table's lines, without its title. Every cell is escaped."""
    if table.head:
        rule = ["---:" if column in table.numbers else "---" for column in range(len(table.head))]
        lines = [f"| {' | '.join(map(escape_markdown, row))} |" for row in (table.head, rule, *table.rows)]
    else:
        lines = [f"- {escape_markdown(row[0])}" for row in table.rows]
    return [*lines, "", f"And {table.omitted:,} more."] if table.omitted else lines


def align_columns(rows: Sequence[Sequence[str]], right: Iterable[int] = (), indent: str = INDENT) -> list[str]:
    """Format the rows as lines of aligned columns. `right` holds the indexes of right-aligned columns."""
    widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
    to_right = set(right)
    lines: list[str] = []
    for cells in rows:
        row = Row(
            (indent + GAP.join(_cell(text, widths[at], at in to_right) for at, text in enumerate(cells))).rstrip()
        )
        row.cells, row.table, row.right, row.indent = cells, rows, to_right, indent
        lines.append(row)
    return lines


def _cell(text: str, width: int, to_right: bool) -> str:
    return text.rjust(width) if to_right else text.ljust(width)
