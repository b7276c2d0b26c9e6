"""A part of the picture as one line of HTML. A saved run stores each distinct line once."""

import re
from collections.abc import Mapping
from typing import Any, NamedTuple

from django.utils.safestring import SafeString

_INDENTATION = re.compile(r"\s*\n\s*")


class Fragment(NamedTuple):
    """`signs` are the entries of the legend that it needs."""

    html: SafeString
    signs: frozenset[str]


def render_line(template: str, context: Mapping[str, Any]) -> SafeString:
    from django.template.loader import render_to_string  # slow to import, and most commands write no HTML

    return SafeString(_INDENTATION.sub(" ", render_to_string(template, context)).strip())
