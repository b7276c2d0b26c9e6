"""Puts the status line on a page, and divides its sentences into the clauses that a narrow line drops."""

import re
from typing import Any

from django import template
from django.utils.html import format_html, format_html_join
from django.utils.safestring import SafeString

from dashboard.common.forecasts import build_forecast_bar
from dashboard.status.presenters import present_status
from dashboard.status.schemas import PageKind, StatusPage
from dashboard.templatetags.podium import ticked
from scheduler.admin.navigation import recall_cluster
from scheduler.selectors.edits import load_edits
from scheduler.selectors.history import Position
from scheduler.services.access import may_write
from scheduler.services.write_failures import correct_run_state

register = template.Library()
_CLAUSE = re.compile(r"(?:[:;]? )?(?:`[^`]*`|(?![:;] |(?<=\.) ).)+")
_NUMBER_OR_MARKUP = re.compile(r"<(code|a)\b.*?</\1>|<[^>]*>|&#?\w+;|(?P<number>[+−×]?\d[\w.,]*\w|[+−×]?\d)")


@register.inclusion_tag("status/_frame.html", takes_context=True)
def status_line(context: template.RequestContext) -> dict[str, Any]:
    """Render what is known without reading the steps. The page's script asks for the rest."""
    kind: PageKind = "lanes" if context["has_timeline"] else "quiet"
    page = StatusPage(kind, context.get("here") or context.request.get_full_path())
    past = Position(context["at"]) if context["at"] else None
    line = present_status(context["cluster"], page, context["edit_log"], context["forecast_bar"] or None, past)
    return {"line": line, **{name: context[name] for name in ("cluster", "can_write", "can_edit", "at", "perms")}}


@register.inclusion_tag("status/_frame.html", takes_context=True)
def admin_status_line(context: template.RequestContext) -> dict[str, Any]:
    request = context.request
    cluster = recall_cluster(request)
    if cluster is None:
        return {}
    cluster, page = correct_run_state(cluster), StatusPage("admin", request.get_full_path())
    log = load_edits(cluster.pk, cluster.seq)
    line = present_status(cluster, page, log, build_forecast_bar(cluster, log))
    can_write = may_write(request.user) and not hasattr(cluster, "mirror")
    return {"line": line, "cluster": cluster, "can_write": can_write, "perms": context["perms"]}


@register.filter
def clauses(text: str, links: dict[str, str] | None = None) -> SafeString:
    """Render each clause with the punctuation before it. `links` has the addresses of some of the words."""
    parts = (_mark_numbers(_add_link(part, links or {})) for part in _CLAUSE.findall(text))
    return format_html_join("", "<span>{}</span>", ((part,) for part in parts))


def _mark_numbers(markup: SafeString) -> SafeString:
    """Put each number outside a name or a link in a box, which an ellipsis hides whole."""

    def wrap(match: re.Match[str]) -> str:
        return f'<data value="{match[0]}">{match[0]}</data>' if match["number"] else match[0]

    return SafeString(_NUMBER_OR_MARKUP.sub(wrap, markup))


def _add_link(clause: str, links: dict[str, str]) -> SafeString:
    for words, url in links.items():
        if clause.lstrip().startswith(f"{words} ") or f", {words} " in clause:
            before, _, after = clause.partition(words)
            return format_html('{}<a href="{}">{}</a>{}', before, url, ticked(words), ticked(after))
    return ticked(clause)
