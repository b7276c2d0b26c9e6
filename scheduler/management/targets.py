"""Parses kubectl's ways to name a pod or a workload: `web-1`, `deploy/web`, `deployments.apps web`."""

import os
from argparse import Action, ArgumentParser, Namespace
from collections.abc import Sequence
from typing import Any

from scheduler.engine.objects import ObjectKey
from scheduler.engine.objects.kinds import TABLE
from scheduler.manifests.sources import MANIFEST_SUFFIXES, STDIN

_SHORT_NAMES = {kind.name: kind.short or kind.name.lower() for kind in TABLE if kind.is_workload or kind.name == "Pod"}
_KINDS = {name: kind for kind, short in _SHORT_NAMES.items() for name in (short, kind.lower(), f"{kind.lower()}s")}
_NODE_TYPES = ("no", "node", "nodes")
_FILE_SUFFIXES = (*MANIFEST_SUFFIXES, ".txt", ".gz", ".tgz", ".tar", ".zip")


class FilesThenNames(Action):
    """Collects the words after -f, and adds the last ones to `trailing_names` if they are names and not files.

    argparse gives -f every word up to the next option.
    """

    def __call__(self, parser: ArgumentParser, namespace: Namespace, values: Any, option: str | None = None) -> None:
        end = len(values)
        while end > 1 and _is_name(values[end - 1]):
            end -= 1
        setattr(namespace, self.dest, [*(getattr(namespace, self.dest) or ()), *values[:end]])
        namespace.trailing_names = [*getattr(namespace, "trailing_names", ()), *values[end:]]


def _is_name(word: str) -> bool:
    resource, slash, name = word.partition("/")
    if word == STDIN or os.path.lexists(word) or word.lower().endswith(_FILE_SUFFIXES):
        return False
    return not slash or (
        resource.lower().partition(".")[0] in (*_KINDS, *_NODE_TYPES) and bool(name) and "/" not in name
    )


def parse_node_name(word: str) -> str:
    """Return the name in `NAME` or `node/NAME`."""
    resource, _, name = word.partition("/")
    return name if name and resource.lower() in _NODE_TYPES else word


def parse_target(words: Sequence[str], namespace: str, namespace_hint: str = "with -n") -> ObjectKey:
    """Parse a kubectl-style `[TYPE/]NAME` into (kind, namespace, name). Raises `ValueError` with
    a message for the user.
    """
    *types, name = "/".join(words).split("/")
    if len(types) > 1 or not name:
        raise ValueError(f"expected one NAME or TYPE/NAME, got {' '.join(words)!r}")
    resource, _, group = (types[0] if types else "pod").lower().partition(".")
    if resource not in _KINDS:
        known = ", ".join(_SHORT_NAMES.values())
        hint = f"Give a namespace {namespace_hint}"
        raise ValueError(f'unknown resource type "{types[0]}", expected one of {known}. {hint}')
    kind = _KINDS[resource]
    return "AdvancedStatefulSet" if kind == "StatefulSet" and "kruise" in group else kind, namespace, name
