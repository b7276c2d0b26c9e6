"""Renders a what-if result for a terminal, as Markdown and as a self-contained HTML page."""

from scheduler.engine.analysis.what_if.result import Result
from scheduler.engine.formatting import strip_controls
from scheduler.exports.markdown import escape_markdown
from scheduler.exports.tables import format_markdown_table, format_terminal_table
from scheduler.exports.what_if import build_tables, list_facts
from scheduler.management.text import section

TERMINAL_ROWS, MARKDOWN_ROWS = 25, 50


def format_table(result: Result) -> str:
    lines = [result.headline, *filter(None, [result.caveat]), "; ".join(list_facts(result))]
    for table in build_tables(result, TERMINAL_ROWS):
        lines += section(table.title, format_terminal_table(table))
    return "\n".join(map(strip_controls, lines))


def format_markdown(result: Result) -> str:
    lines = [f"# {escape_markdown(result.headline)}", ""]
    lines += [escape_markdown(result.caveat), ""] if result.caveat else []
    lines.append(escape_markdown(f"{result.question} {'; '.join(list_facts(result))}."))
    for table in build_tables(result, MARKDOWN_ROWS):
        lines += ["", f"## {table.title}", "", *format_markdown_table(table)]
    return "\n".join(lines)


def format_html(result: Result) -> str:
    from scheduler.exports.what_if_report import render_report  # Django's templates are slow to import

    return render_report(result)
