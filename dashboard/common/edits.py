"""The Undo button in the message about an edit."""

from django.utils.html import format_html
from django.utils.safestring import SafeString


def render_undo_button(first: int, last: int) -> SafeString:
    return format_html('<button class="button" form="undo" name="range" value="{}-{}">Undo</button>', first, last)
