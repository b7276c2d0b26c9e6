"""The three-way merge under its released names and arguments."""

from typing import Any

from scheduler.engine.objects.rebase import rebase_change


def merge_edits(base: Any, mine: Any, theirs: Any) -> tuple[Any, list[str]]:
    """Merge two edits of `base`. Return the result and the conflicting paths, where `mine` wins."""
    return rebase_change(base, mine, theirs)


def overlay_change(old: Any, new: Any, target: Any) -> Any:
    """Apply the change from `old` to `new` to `target`, and keep its changes to other fields and list items."""
    return rebase_change(old, new, target)[0]
