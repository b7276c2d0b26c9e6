"""Builds the drain that the Drain buttons make."""

from scheduler.engine.commands import build_drain_command
from scheduler.engine.formatting import count
from scheduler.services.edits.changed_fields import make_plain
from scheduler.services.edits.purposes import Purpose
from scheduler.services.trials.tries import TriedChange


def build_drain_change(names: tuple[str, ...], name: str, subject: str, *, ignore_budgets: bool) -> TriedChange:
    """Return a change that drains the nodes `names`. Its title calls them `name`, and its summaries `subject`."""
    remark = ", ignoring budgets" if ignore_budgets else ""
    started, finished = f"Started a drain of {subject}{remark}", f"Drained {subject}{remark}"
    purpose = Purpose(f"Drain {name}{remark}", summary=started, finished_summary=finished)
    drain = build_drain_command(names, ignore_budgets=ignore_budgets)
    return TriedChange(lambda state, _: state.handle(drain), purpose, is_drain=True)


def build_named_drain(names: tuple[str, ...], *, ignore_budgets: bool = False) -> TriedChange:
    """Return a change that drains the nodes, and is titled by the name of one or the number of several."""
    name = count(len(names), "node") if names[1:] else names[0]
    subject = name if names[1:] else f"`{make_plain(name)}`"
    return build_drain_change(names, name, subject, ignore_budgets=ignore_budgets)
