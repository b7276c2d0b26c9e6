"""The contexts of a kubeconfig. It may run programs and name any server, so it never comes from a browser."""

from dataclasses import dataclass
from pathlib import Path

import msgspec
import yaml

from scheduler.engine.errors import Refused


@dataclass(frozen=True)
class Context:
    """A live cluster, as the kubeconfig at that path calls it."""

    kubeconfig: str
    name: str


class _Named(msgspec.Struct):
    name: str


class _Kubeconfig(msgspec.Struct, rename="kebab"):
    contexts: list[_Named] | None = None
    current_context: str | None = None


def context_names(kubeconfig: str) -> list[str]:
    """At least one. Raises `Refused`."""
    return _read(kubeconfig)[0]


def context_of(kubeconfig: str, name: str = "") -> Context:
    """Without a name, the current one. Raises `Refused`."""
    names, current = _read(kubeconfig)
    name = name or current
    if name not in names:
        missing = f"context {name}" if name else "current context"
        raise Refused(f"The kubeconfig has no {missing}. Choose one of: {', '.join(names)}.")
    return Context(kubeconfig, name)


def _read(kubeconfig: str) -> tuple[list[str], str]:
    """A parser's error quotes the file, which holds credentials: it is not passed on."""
    if not kubeconfig:
        raise Refused("No kubeconfig specified: PODIUM_KUBECONFIG is not set.")
    try:
        found = msgspec.convert(yaml.safe_load(Path(kubeconfig).expanduser().read_bytes()), _Kubeconfig)
    except OSError as error:
        raise Refused(f"The kubeconfig cannot be read: {error.strerror}.") from None
    except (yaml.YAMLError, ValueError):
        raise Refused("The kubeconfig is not valid. For details, run kubectl config view.") from None
    if not found.contexts:
        raise Refused("The kubeconfig has no context.")
    return sorted(one.name for one in found.contexts), found.current_context or ""
