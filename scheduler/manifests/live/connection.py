"""Builds an authenticated connection pool for a kubeconfig context."""

import ssl
import sys
import threading
import warnings
from base64 import b64decode, b64encode
from dataclasses import dataclass, field
from functools import cache
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any
from urllib.parse import quote

import urllib3
from urllib3.exceptions import InsecureRequestWarning

from scheduler.engine.errors import Refused
from scheduler.manifests.live import exec_plugin, oidc
from scheduler.manifests.live.credentials import Credential
from scheduler.manifests.live.kubeconfig import Context, load_entries
from scheduler.manifests.live.proxies import find_environment_proxy
from scheduler.manifests.live.transport import build_pool, create_verifying_context

POOL_SIZE = 100  # a mirror keeps one watch open for each resource


@dataclass(frozen=True)
class Connection:
    server: str = field(repr=False)
    pool: urllib3.PoolManager
    headers: urllib3.HTTPHeaderDict = field(repr=False)
    credential: Credential = field(default_factory=Credential)


def open_connection(context: Context, abandoned: threading.Event | None = None) -> Connection:
    """Read the kubeconfig and log in. Setting `abandoned` ends a credential plugin that is still running.

    Any exception other than `Refused` may quote credentials.
    """
    cluster, user = load_entries(context)
    server = cluster["server"].rstrip("/")
    server = server if "://" in server else f"https://{server}"
    if "tokenFile" in user and ("token" not in user or Path(user["tokenFile"]).is_file()):
        user = {**user, "token": Path(user["tokenFile"]).read_text().strip()}
    credential = _log_in(context, cluster, user, abandoned or threading.Event())
    user = _add_credential(user, credential)
    try:
        tls = _build_tls_context(cluster, user) if server.startswith("https:") else create_verifying_context()
    except ssl.SSLError:
        exec_plugin.forget_credential(credential)
        raise Refused("A certificate or key from the kubeconfig or its credential plugin is not valid.") from None
    if tls.verify_mode == ssl.CERT_NONE:
        warnings.simplefilter("ignore", InsecureRequestWarning)  # urllib3 would repeat it for every request
        _warn_unverified(context.name)
    options: dict[str, Any] = {"maxsize": POOL_SIZE, "ssl_context": tls, "cert_reqs": tls.verify_mode}
    if "tls-server-name" in cluster:
        options["server_hostname"] = cluster["tls-server-name"]
    pool = build_pool(cluster.get("proxy-url") or find_environment_proxy(server), options)
    return Connection(server, pool, _build_headers(user), credential)


@cache  # once, however often the login is renewed
def _warn_unverified(context_name: str) -> None:
    """Warn once for each context. The text leaves out its name, which anonymised output must not have."""
    text = "The kubeconfig sets insecure-skip-tls-verify, so the API server's certificate is not verified."
    print(f"warning: {text}", file=sys.stderr)


def _build_tls_context(cluster: dict[str, Any], user: dict[str, Any]) -> ssl.SSLContext:
    """Return the TLS context for a kubeconfig's cluster and user."""
    with TemporaryDirectory() as directory:
        if cluster.get("insecure-skip-tls-verify"):
            tls = create_verifying_context()
            tls.check_hostname, tls.verify_mode = False, ssl.CERT_NONE
        else:
            tls = create_verifying_context(_provide_file(cluster, "certificate-authority", directory))
        if certificate := _provide_file(user, "client-certificate", directory):
            tls.load_cert_chain(certificate, _provide_file(user, "client-key", directory), password="")
    return tls


def _provide_file(entry: dict[str, Any], name: str, directory: str) -> str | None:
    """Return the path of a certificate or key. One that is embedded is written to `directory`, as ssl needs a file."""
    if f"{name}-data" not in entry:
        return entry.get(name)
    path = Path(directory, name)
    path.write_bytes(b64decode(entry[f"{name}-data"]))
    return str(path)


def _log_in(context: Context, cluster: dict[str, Any], user: dict[str, Any], abandoned: threading.Event) -> Credential:
    """Get a credential from the user's exec plugin or OIDC provider. As in client-go, static credentials take
    precedence.
    """
    if "exec" in user and "auth-provider" in user:
        raise Refused("The kubeconfig's user has both exec and auth-provider. Remove one of them.")
    if "token" in user or "username" in user:
        return Credential()
    if oidc.is_configured(user):
        return oidc.obtain_credential(context, user)
    if "exec" in user and "client-certificate" not in user and "client-certificate-data" not in user:
        return exec_plugin.obtain_credential(context, cluster, user["exec"], abandoned)
    return Credential()


def _add_credential(user: dict[str, Any], credential: Credential) -> dict[str, Any]:
    """Return the kubeconfig's user with the result of its exec or OIDC login."""
    static = dict(user)
    if credential.token:
        static["token"] = credential.token
    if credential.certificate:
        static["client-certificate-data"] = b64encode(credential.certificate.encode()).decode()
        static["client-key-data"] = b64encode(credential.key.encode()).decode()
    return static


def _build_headers(user: dict[str, Any]) -> urllib3.HTTPHeaderDict:
    authorization = None
    if user.get("token"):
        authorization = f"Bearer {user['token']}"
    elif "username" in user and "password" in user:
        authorization = urllib3.make_headers(basic_auth=f"{user['username']}:{user['password']}")["authorization"]
    headers = urllib3.HTTPHeaderDict({"Accept": "application/json", "User-Agent": "podium"})
    fields = {"Authorization": authorization, "Impersonate-User": user.get("as"), "Impersonate-Uid": user.get("as-uid")}
    headers.update({name: value for name, value in fields.items() if value})
    for group in user.get("as-groups") or ():
        headers.add("Impersonate-Group", group)
    for key, values in user.get("as-user-extra", {}).items():
        for value in values:
            headers.add(f"Impersonate-Extra-{quote(key, safe='')}", value)
    return headers
