"""Removes what often holds credentials from the messages that a cluster reports."""

from typing import Any

from scheduler.analysis.signatures import extract_signature
from scheduler.engine.credentials import remove_credentials
from scheduler.engine.patterns import compile_lazily

_MAX_SEARCHED = 4096
_SPEC_FIELD = compile_lazily(r'\b(?:Env|Command|Args):\s?\[|"(?:env|command|args)\\*":|\b(?:env|command|args):\[')
_QUOTED_ARGUMENTS = (
    (compile_lazily(r'(exec: \\*"[\w./-]*)[^\w./"\\-].*?(\\*": (?:executable|stat|permission|is a))'), r"\1 ...\2"),
    (compile_lazily(r'(": stat [\w./-]*)[^\w./:-].*(: no such file)'), r"\1 ...\2"),
)


def remove_quoted_values(message: str) -> str:
    """Remove what often holds credentials: a quoted pod spec, the arguments of a command, and parts of URLs."""
    if field := _SPEC_FIELD.search(message):
        start = min(index for index in (message.find("{"), message.find("map["), field.start()) if index >= 0)
        is_closed = message.count("{") + message.count("[") == message.count("}") + message.count("]")
        end = max(message.rfind("}"), message.rfind("]")) + 1 if is_closed else len(message)
        message = f"{message[:start]}{{...}}{message[end:]}"
    message = remove_credentials(message)
    for pattern, replacement in _QUOTED_ARGUMENTS if "exec: " in message else ():
        message = pattern.sub(replacement, message[:_MAX_SEARCHED])
    return message


def redact_status(value: Any, name: str | int = "") -> None:
    """Clean the texts of a status in place. A termination message can be a log, so only a known error stays of it."""
    is_map = isinstance(value, dict)
    for key, item in value.items() if is_map else enumerate(value) if isinstance(value, list) else ():
        if not isinstance(item, str):
            redact_status(item, key)
        elif key != "message":
            value[key] = remove_credentials(item)
        else:
            value[key] = remove_quoted_values(extract_signature(item) if name == "terminated" else item)
