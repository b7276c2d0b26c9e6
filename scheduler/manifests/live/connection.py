"""Builds an authenticated connection pool for a kubeconfig context."""

import ssl
import sys
import threading
import warnings
from base64 import b64encode
from dataclasses import dataclass, field
from functools import cache
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any
from urllib.parse import quote

import urllib3
from kubernetes.client import Configuration
from kubernetes.config import load_kube_config_from_dict
from urllib3.exceptions import InsecureRequestWarning

from scheduler.engine.errors import Refused
from scheduler.manifests.live import exec_plugin, oidc
from scheduler.manifests.live.credentials import Credential
from scheduler.manifests.live.kubeconfig import Context, load_entries
from scheduler.manifests.live.transport import build_pool, create_verifying_context, find_environment_proxy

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
    document = {
        "contexts": [{"name": "only", "context": {"cluster": "only", "user": "only"}}],
        "clusters": [{"name": "only", "cluster": {**cluster, "server": server}}],
        "users": [{"name": "only", "user": _build_static_user(user, credential)}],
    }
    configuration = Configuration()
    with TemporaryDirectory() as keys:  # the client writes embedded keys to files
        load_kube_config_from_dict(document, "only", configuration, persist_config=False, temp_file_path=keys)
        try:
            tls = build_tls_context(configuration)
        except ssl.SSLError:
            exec_plugin.forget_credential(credential)
            raise Refused("A certificate or key from the kubeconfig or its credential plugin is not valid.") from None
    if server.startswith("https:") and not configuration.verify_ssl:
        warnings.simplefilter("ignore", InsecureRequestWarning)  # urllib3 would repeat it for every request
        _warn_unverified(context.name)
    options: dict[str, Any] = {"maxsize": POOL_SIZE, "ssl_context": tls, "cert_reqs": tls.verify_mode}
    if configuration.tls_server_name:
        options["server_hostname"] = configuration.tls_server_name
    pool = build_pool(cluster.get("proxy-url") or find_environment_proxy(server), options)
    return Connection(server, pool, _build_headers(configuration.api_key.get("BearerToken"), user), credential)


@cache  # once, however often the login is renewed
def _warn_unverified(context_name: str) -> None:
    text = f"Context {context_name!r} sets insecure-skip-tls-verify, so the API server's certificate is not verified."
    print(f"warning: {text}", file=sys.stderr)


def build_tls_context(configuration: Any) -> ssl.SSLContext:
    """Return the TLS context for a `Configuration` of the Kubernetes client."""
    tls = create_verifying_context(configuration.ssl_ca_cert if configuration.verify_ssl else None)
    if not configuration.verify_ssl:
        tls.check_hostname, tls.verify_mode = False, ssl.CERT_NONE
    if configuration.cert_file:
        tls.load_cert_chain(configuration.cert_file, configuration.key_file, password="")
    return tls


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


def _build_static_user(user: dict[str, Any], credential: Credential) -> dict[str, Any]:
    """Return the kubeconfig user with `credential` in place of its exec or OIDC login, so the client does not log in
    again.
    """
    handled = ("exec", "auth-provider") if oidc.is_configured(user) else ("exec",)
    static = {name: value for name, value in user.items() if name not in handled}
    if credential.token:
        static["token"] = credential.token
    if credential.certificate:
        static["client-certificate-data"] = b64encode(credential.certificate.encode()).decode()
        static["client-key-data"] = b64encode(credential.key.encode()).decode()
    return static


def _build_headers(authorization: str | None, user: dict[str, Any]) -> urllib3.HTTPHeaderDict:
    headers = urllib3.HTTPHeaderDict({"Accept": "application/json", "User-Agent": "podium"})
    fields = {"Authorization": authorization, "Impersonate-User": user.get("as"), "Impersonate-Uid": user.get("as-uid")}
    headers.update({name: value for name, value in fields.items() if value})
    for group in user.get("as-groups") or ():
        headers.add("Impersonate-Group", group)
    for key, values in user.get("as-user-extra", {}).items():
        for value in values:
            headers.add(f"Impersonate-Extra-{quote(key, safe='')}", value)
    return headers
