"""Removes what often holds credentials from the messages that a cluster reports."""

from scheduler.engine.credentials import remove_credentials
from scheduler.engine.patterns import compile_lazily
from scheduler.engine.signatures import extract_signature

_MAX_SEARCHED = 4096
_SPEC_FIELD = compile_lazily(r'\b(?:Env|Command|Args):\s?\[|"(?:env|command|args)\\*":|\b(?:env|command|args):\[')
_QUOTED_ARGUMENTS = (
    (compile_lazily(r'(exec: \\*"[\w./-]*)[^\w./"\\-].*?(\\*": (?:executable|stat|permission|is a))'), r"\1 ...\2"),
    (compile_lazily(r'(": stat [\w./-]*)[^\w./:-].*(: no such file)'), r"\1 ...\2"),
)
_QUOTES_COMMAND = ("Unhealthy", "ProbeWarning", "FailedPostStartHook", "FailedPreStopHook")
_PROBE = compile_lazily(r"(?:Startup|Liveness|Readiness) probe \w+")
_PROBE_ERROR = compile_lazily(
    r"HTTP probe failed with statuscode: \d+|dial tcp [\w.:\[\]]+: (?:connect: connection refused|i/o timeout)|"
    r"context deadline exceeded|timed out|connection reset by peer|HTTP response to HTTPS client|no route to host"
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


def clean_status_text(parent: str, field: str, text: str) -> str:
    """Return what is safe of a text in a status. A termination message can be a log, so only a known error stays."""
    if field != "message":
        return remove_credentials(text)
    return remove_quoted_values(extract_signature(text) if parent == "terminated" else text)


def clean_event_message(reason: str, message: str) -> str:
    """Return what is safe of an Event's message."""
    return _remove_commands(message) if reason in _QUOTES_COMMAND else remove_quoted_values(message)


def _remove_commands(message: str) -> str:
    """Reduce the message of a failed probe or hook, which can quote its command, address and output."""
    probe, error = _PROBE.match(message), _PROBE_ERROR.search(message)
    return (probe[0] if probe else "A lifecycle hook failed") + (f": {error[0]}" if error else "")
