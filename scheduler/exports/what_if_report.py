"""Renders a what-if result as a self-contained HTML page, with the pictures of the dashboard as inline SVG."""

from django.template.loader import render_to_string

from config.installation import ASSETS_DIR
from scheduler.engine.analysis.what_if.result import Result
from scheduler.exports.what_if_page import arrange_answer

MAX_ROWS = 1_000
_STYLESHEETS = (
    "tokens",
    "base",
    "components/chip",
    "components/data-table",
    "components/cluster-map",
    "components/chart",
    "components/what-if-result",
)


def render_report(result: Result) -> str:
    css = "".join((ASSETS_DIR / "static" / "css" / f"{name}.css").read_text("utf-8") for name in _STYLESHEETS)
    context = arrange_answer(result, MAX_ROWS, has_controls=False) | {"css": css, "cluster": None}
    return render_to_string("what_if/report.html", context)
