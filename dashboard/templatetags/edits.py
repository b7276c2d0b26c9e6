"""Hands the edits menu to its template."""

from django import template

from dashboard.board.edits.menu import EditMenu, build_edit_menu, build_past_menu
from scheduler.selectors.edits import load_edits

register = template.Library()


@register.simple_tag(takes_context=True)
def get_edit_menu(context: template.Context) -> EditMenu:
    cluster, log = context["cluster"], context["edit_log"]
    if context.get("at") and context.get("can_edit"):
        return build_past_menu(cluster, log, load_edits(cluster.pk, context["head_seq"]))
    return build_edit_menu(cluster, log)
