"""Finds and merges kubeconfigs as kubectl does.

A kubeconfig may run programs and name any server, so it never comes from a browser.
"""

import os
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

import msgspec

from scheduler.engine.errors import Refused
from scheduler.manifests.live.config_text import PARSE_ERRORS, load_documents

SERVICE_ACCOUNT = Path("/var/run/secrets/kubernetes.io/serviceaccount")
IN_CLUSTER = "in-cluster"
_DEFAULT_KUBECONFIG = "~/.kube/config"
_PATH_FIELDS = ("certificate-authority", "client-certificate", "client-key", "tokenFile")


class NoKubeconfig(Refused):
    """Raised when neither a kubeconfig nor an in-cluster service account is available."""


@dataclass(frozen=True)
class Context:
    """A kubeconfig context that identifies a live cluster.

    `kubeconfig` is a path or a list of paths, or "" for in-cluster credentials. `for_command` is set when a CLI command
    reads the cluster, so a credential plugin may use the terminal. `stdin_in_use` is set when that command reads
    manifests from standard input.
    """

    kubeconfig: str
    name: str
    namespace: str = "default"
    for_command: bool = field(default=False, compare=False)
    stdin_in_use: bool = field(default=False, compare=False)


class _ContextFields(msgspec.Struct):
    cluster: str | None = None
    user: str | None = None
    namespace: str | None = None


class _Named(msgspec.Struct):
    name: str
    context: _ContextFields | None = None
    cluster: dict[str, Any] | None = None
    user: dict[str, Any] | None = None


class _File(msgspec.Struct, rename="kebab"):
    contexts: list[_Named] | None = None
    clusters: list[_Named] | None = None
    users: list[_Named] | None = None
    current_context: str | None = None


@dataclass
class _Merged:
    contexts: dict[str, _ContextFields] = field(default_factory=dict)
    clusters: dict[str, dict[str, Any]] = field(default_factory=dict)
    users: dict[str, dict[str, Any]] = field(default_factory=dict)
    current: str = ""


def context_names(kubeconfig: str) -> list[str]:
    """Return the kubeconfig's context names, sorted. Raises `Refused` if it is unreadable or has none."""
    return sorted(_read(kubeconfig).contexts)


def context_of(kubeconfig: str, name: str = "") -> Context:
    """Return the named or else the current context of this kubeconfig, without trying other files. Raises `Refused`."""
    merged = _read(kubeconfig)
    name = name or merged.current
    if name not in merged.contexts:
        missing = f"context {name}" if name else "current context"
        raise Refused(f"The kubeconfig has no {missing}. Choose one of: {', '.join(sorted(merged.contexts))}.")
    return Context(kubeconfig, name, merged.contexts[name].namespace or "default")


def find_context(kubeconfig: str = "", name: str = "") -> Context:
    """Find a context in `kubeconfig`, else KUBECONFIG, else ~/.kube/config, else use in-cluster credentials.

    Raises `Refused`. For commands only: the web process uses `context_of`, with the kubeconfig that its operator names.
    """
    if kubeconfig:
        return replace(context_of(kubeconfig, name), for_command=True)
    default = os.environ.get("KUBECONFIG") or _DEFAULT_KUBECONFIG
    if _merge(default, skip_missing=True).contexts:
        return replace(context_of(default, name), for_command=True)
    if name in ("", IN_CLUSTER) and _is_in_pod():
        path = SERVICE_ACCOUNT / "namespace"
        return Context("", IN_CLUSTER, path.read_text().strip() if path.is_file() else "default")
    where = "KUBECONFIG names no file with a context" if os.environ.get("KUBECONFIG") else f"{default} has no context"
    raise NoKubeconfig(f"No kubeconfig found: {where}.")


def load_entries(context: Context) -> tuple[dict[str, Any], dict[str, Any]]:
    """Read the cluster and the user of a context again, with absolute paths. Raises `Refused`."""
    if not context.kubeconfig:
        host, port = os.environ["KUBERNETES_SERVICE_HOST"], os.environ["KUBERNETES_SERVICE_PORT"]
        server = f"https://[{host}]:{port}" if ":" in host else f"https://{host}:{port}"
        cluster = {"server": server, "certificate-authority": str(SERVICE_ACCOUNT / "ca.crt")}
        return cluster, {"tokenFile": str(SERVICE_ACCOUNT / "token")}
    merged = _read(context.kubeconfig)
    fields = merged.contexts.get(context.name, _ContextFields())
    return merged.clusters.get(fields.cluster or "", {}), merged.users.get(fields.user or "", {})


def list_defining_files(context: Context) -> tuple[str, ...]:
    """Return the absolute paths of the kubeconfigs that a context, its cluster and its user come from, in order.

    There are none for ~/.kube/config, unless KUBECONFIG keeps kubectl from reading it. Raises `Refused`.
    """
    paths = split_paths(context.kubeconfig)
    if paths == split_paths(_DEFAULT_KUBECONFIG) and not os.environ.get("KUBECONFIG"):
        return ()
    if len(paths) == 1:
        return (str(paths[0]),)
    fields = _read(context.kubeconfig).contexts.get(context.name, _ContextFields())
    missing, found = {("contexts", context.name), ("clusters", fields.cluster), ("users", fields.user)}, []
    for path in filter(os.path.exists, paths):
        file = _parse(path)
        if defined := {(part, name) for part, name in missing for one in getattr(file, part) or () if one.name == name}:
            missing -= defined
            found.append(str(path))
    return tuple(found)


def _is_in_pod() -> bool:
    has_address = all(os.environ.get(f"KUBERNETES_SERVICE_{part}") for part in ("HOST", "PORT"))
    return has_address and (SERVICE_ACCOUNT / "token").is_file()


def _read(kubeconfig: str) -> _Merged:
    if not kubeconfig:
        raise Refused("No kubeconfig specified: PODIUM_KUBECONFIG is not set.")
    merged = _merge(kubeconfig, skip_missing=len(split_paths(kubeconfig)) > 1 or kubeconfig.endswith(os.pathsep))
    if not merged.contexts:
        raise Refused("The kubeconfig has no context.")
    return merged


def split_paths(kubeconfig: str) -> list[Path]:
    """Split a KUBECONFIG value into paths. An existing file is not split, as names based on EKS ARNs contain colons."""
    whole = os.path.expanduser(kubeconfig)
    parts = [whole] if os.path.exists(whole) else kubeconfig.split(os.pathsep)
    return [Path(os.path.expanduser(part)).absolute() for part in parts if part]


def _merge(kubeconfig: str, *, skip_missing: bool) -> _Merged:
    """Merge the listed kubeconfig files. The first file that sets a name, or the current context, wins."""
    merged = _Merged()
    for path in split_paths(kubeconfig):
        if skip_missing and not os.path.exists(path):
            continue
        file = _parse(path)
        merged.current = merged.current or file.current_context or ""
        for one in file.contexts or ():
            merged.contexts.setdefault(one.name, one.context or _ContextFields())
        for one in file.clusters or ():
            merged.clusters.setdefault(one.name, _resolve_paths(one.cluster or {}, path.parent))
        for one in file.users or ():
            merged.users.setdefault(one.name, _resolve_paths(one.user or {}, path.parent))
    return merged


def _parse(path: Path) -> _File:
    """Parse one kubeconfig file. Raises `Refused` without the parser's message, which could quote credentials."""
    try:
        return msgspec.convert(next(iter(load_documents(str(path), path.read_bytes())), {}), _File)
    except OSError as error:
        raise Refused(f"The kubeconfig cannot be read: {error.strerror}.") from None
    except PARSE_ERRORS:
        raise Refused("The kubeconfig is not valid. For details, run kubectl config view.") from None


def _resolve_paths(entry: dict[str, Any], directory: Path) -> dict[str, Any]:
    """Return a cluster or user entry with its paths resolved against `directory` and its empty fields removed."""
    entry = {name: value for name, value in entry.items() if value not in (None, "")}
    entry |= {name: str(directory / str(entry[name])) for name in _PATH_FIELDS if name in entry}
    plugin = entry.get("exec")
    if isinstance(plugin, dict) and os.sep in str(plugin.get("command")):
        entry["exec"] = {**plugin, "command": str(directory / str(plugin["command"]))}
    return entry
