"""Adds a kubeconfig context to the kubectl commands that Podium prints."""

import os
import re
import shlex
from typing import NamedTuple

_QUOTED_OR_KUBECTL = re.compile(r"""'[^']*'|"'"|\\.|(?P<start>(?:^|[|(&;])\s*)kubectl(?=\s)""")


class ContextInFiles(NamedTuple):
    """A context's name, and the absolute paths of the kubeconfigs that define it. Other files may reuse the name."""

    name: str
    paths: tuple[str, ...]


type KubectlContext = str | ContextInFiles
"""A name alone is looked up in the reader's own kubeconfig, and "" is their current context."""


def add_context(line: str, context: KubectlContext) -> str:
    """Return the shell line with the context in each of its kubectl commands.

    The line's arguments must be quoted as `shlex.quote` does it. Quoted text is never changed.
    """
    program = _format_program(*((context, ()) if isinstance(context, str) else context))
    return _QUOTED_OR_KUBECTL.sub(lambda found: found[0] if found["start"] is None else found["start"] + program, line)


def _format_program(name: str, paths: tuple[str, ...]) -> str:
    """Return `kubectl` with the words that select the context. `--kubeconfig` takes only one file."""
    words = ["kubectl", f"--context={name}"] if name else ["kubectl"]
    if len(paths) > 1:
        return f"KUBECONFIG={shlex.quote(os.pathsep.join(paths))} {shlex.join(words)}"
    return shlex.join([*words, *(f"--kubeconfig={path}" for path in paths)])
