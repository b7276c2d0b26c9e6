"""Hands the edits menu to its template."""

from django import template

register = template.Library()
