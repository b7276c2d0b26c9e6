"""Reads the text of the status line."""

import html
import re

from django.utils.html import strip_tags


def read_text(markup, pattern):
    match = re.search(pattern, markup, re.DOTALL)
    return " ".join(html.unescape(strip_tags(match[1] if match else "")).split())


def read_note(line):
    return read_text(line, r'id="status-note"[^>]*>(.*?)</p>')


def read_sentence(line):
    return read_text(line, r'id="status-sentence">(.*?)</p>')


def read_detail(line, label):
    return read_text(line, rf"<dt[^>]*>{label}</dt> <dd>(.*?)</dd>")
