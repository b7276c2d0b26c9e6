"""Tells from the text of an admission rule whether its expressions could read a sensitive value."""

from typing import Any

import msgspec

from scheduler.engine.objects.base import read_field
from scheduler.engine.objects.digests import list_values
from scheduler.engine.objects.kinds import is_custom_resource
from scheduler.engine.objects.sensitive_values import ENV_FIELD, SENSITIVE_KEYS
from scheduler.engine.patterns import compile_lazily

_FIELD = compile_lazily(rf"\b(?:{'|'.join(SENSITIVE_KEYS)}|{ENV_FIELD.pattern}|message)\b")
_HOLDER = compile_lazily(r"\b(?:\w+Probe|lifecycle)\b")  # comparing two of these compares their commands
_CONTENT = compile_lazily(r"\b(?:object|oldObject)\b(?!\.\??(?:metadata|kind|apiVersion)\b)")
_PRESENCE_TEST = compile_lazily(r"\bhas\([\w.]+\)")
_LITERAL_INDEX = compile_lazily(r"""\[\??(?:[0-9]+|'[\w./-]*'|"[\w./-]*")\]""")
_LIST_OPERAND = compile_lazily(r"\sin\s*\[")
# A computed index, a map, a comment or a macro with two variables can reach a field without naming it.
_INDIRECT = compile_lazily(r"[\w)\]]\s*\[|\{|//|_optional|\(\s*\w+\s*,\s*\w+\s*,")


def may_read_values(rule: Any) -> bool:
    """Return whether an expression in a policy, a webhook or a part of one might read such a value. It errs to yes."""
    parts = list(list_values(msgspec.json.decode(msgspec.json.encode(rule))))
    groups = (
        group for _, holder, key in parts if key == "apiGroups" for group in read_field(holder[key], list[str], [])
    )
    matches_custom = any(group == "*" or is_custom_resource(f"{group}/") for group in groups)
    for _, holder, key in parts:
        if key != "expression":
            continue
        text = _PRESENCE_TEST.sub("true", str(holder[key]))
        without_literals = _LIST_OPERAND.sub(" in (", _LITERAL_INDEX.sub(".item", text))
        if _FIELD.search(text) or _HOLDER.search(text) or _INDIRECT.search(without_literals):
            return True
        if matches_custom and _CONTENT.search(text):
            return True
    return False
