"""Hands the edits menu to its template."""

from django import template

from dashboard.edits.menu import EditMenu, build_edit_menu

register = template.Library()


@register.simple_tag(takes_context=True)
def get_edit_menu(context: template.Context) -> EditMenu:
    return build_edit_menu(context["cluster"], context["edit_log"])
