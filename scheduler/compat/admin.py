"""Deprecated: messages that the admin's forms no longer show, or now take from `form_errors.locate_errors`."""

from scheduler.admin.form_errors import locate_errors
from scheduler.engine.errors import Invalid

TWICE = "This field and the YAML were changed to different values. Revert one of the changes."


def format_error_with_line(fault: Invalid, text: str) -> str:
    """Format a validation error with its path, and with its line in the YAML `text` if that is given."""
    return format_errors_with_lines([fault], text)[0]


def format_errors_with_lines(faults: list[Invalid], text: str) -> list[str]:
    """Format each error as `format_error_with_line` does, reading the text once."""
    return [message for message, _ in locate_errors(faults, text)]
