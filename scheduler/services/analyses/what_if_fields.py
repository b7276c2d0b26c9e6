"""The options of a what-if question as Pydantic fields, for the schemas of the REST API and of `podium mcp`."""

from typing import Any

from pydantic import Field

from scheduler.engine.formatting import capitalize, join_words
from scheduler.what_if.option import Names, Option
from scheduler.what_if.question import OPTIONS, USAGES


def _build_field(option: Option) -> tuple[Any, Any]:
    """Return the type and field of an option. Its bounds are stated here, and enforced by `Option.check`."""
    kinds = [kind for kind, usage in USAGES.items() if option.name in usage.options]
    text = f"For {join_words(kinds)}: {option.help}" if kinds else capitalize(option.help)
    text += ", as YAML or JSON text." if option.is_document else "."
    bounds: dict[str, Any] = {"minimum": 0} if option.type is int else {}
    if option.maximum is not None:
        bounds["maximum" if option.type is int else "maxItems"] = option.maximum
    if option.choices:
        bounds["enum"] = ["", *option.choices]
    if option.repeats:
        return str | list[str], Field("", description=text)
    if option.type == Names:
        return list[str], Field([], description=text, json_schema_extra=bounds)
    return option.type, Field(option.type(), description=text, json_schema_extra=bounds)


OPTION_FIELDS: dict[str, Any] = {name: _build_field(option) for name, option in OPTIONS.items()}
