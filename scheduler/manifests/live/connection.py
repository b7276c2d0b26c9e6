"""Turns a context into a connection pool with credentials, following kubectl's rules for TLS and proxies."""

import ssl
from dataclasses import dataclass, field
from ipaddress import ip_address
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any
from urllib.parse import unquote, urlsplit
from urllib.request import getproxies_environment

import urllib3
from kubernetes.client import Configuration
from kubernetes.client.rest import should_bypass_proxies
from kubernetes.config import load_kube_config_from_dict
from urllib3.contrib.socks import SOCKSProxyManager

from scheduler.manifests.live.kubeconfig import Context, load_entries

POOL_SIZE = 40  # a mirror keeps one watch open for each resource


@dataclass(frozen=True)
class Connection:
    server: str = field(repr=False)
    pool: urllib3.PoolManager
    headers: urllib3.HTTPHeaderDict = field(repr=False)


def open_connection(context: Context) -> Connection:
    """Read the kubeconfig and run its credential plugin. What this raises may quote either."""
    cluster, user = load_entries(context)
    server = cluster["server"].rstrip("/")
    server = server if "://" in server else f"https://{server}"
    if "tokenFile" in user and ("token" not in user or Path(user["tokenFile"]).is_file()):
        user = {**user, "token": Path(user["tokenFile"]).read_text().strip()}
    document = {
        "contexts": [{"name": "only", "context": {"cluster": "only", "user": "only"}}],
        "clusters": [{"name": "only", "cluster": {**cluster, "server": server}}],
        "users": [{"name": "only", "user": user}],
    }
    configuration = Configuration()
    with TemporaryDirectory() as keys:  # the client writes embedded keys to files
        load_kube_config_from_dict(document, "only", configuration, persist_config=False, temp_file_path=keys)
        tls = build_tls_context(configuration)
    options: dict[str, Any] = {"maxsize": POOL_SIZE, "ssl_context": tls, "cert_reqs": tls.verify_mode}
    if configuration.tls_server_name:
        options["server_hostname"] = configuration.tls_server_name
    pool = _build_pool(cluster.get("proxy-url") or find_environment_proxy(server), options)
    return Connection(server, pool, _build_headers(configuration.api_key.get("BearerToken"), user))


def build_tls_context(configuration: Any) -> ssl.SSLContext:
    """Python's default context is stricter than Go's from 3.13 on, and rejects the CA of older EKS clusters."""
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    tls.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
    if not configuration.verify_ssl:
        tls.check_hostname, tls.verify_mode = False, ssl.CERT_NONE
    elif configuration.ssl_ca_cert:
        tls.load_verify_locations(configuration.ssl_ca_cert)
    else:
        tls.load_default_certs()
    if configuration.cert_file:
        tls.load_cert_chain(configuration.cert_file, configuration.key_file, password="")
    return tls


def find_environment_proxy(server: str) -> str:
    """Apply HTTPS_PROXY, HTTP_PROXY and NO_PROXY. As in Go, they never apply to this machine."""
    address, proxies = urlsplit(server), getproxies_environment()
    try:
        is_local = ip_address(address.hostname or "").is_loopback
    except ValueError:
        is_local = address.hostname == "localhost"
    return "" if is_local or should_bypass_proxies(server, proxies.get("no", "")) else proxies.get(address.scheme, "")


def _build_pool(proxy: str, options: dict[str, Any]) -> urllib3.PoolManager:
    if not proxy:
        return urllib3.PoolManager(**options)
    address = urlsplit(proxy if "://" in proxy else f"http://{proxy}")
    host = address.netloc.rpartition("@")[2]
    user, password = unquote(address.username or ""), unquote(address.password or "")
    if address.scheme in ("socks5", "socks5h"):  # with either, kubectl lets the proxy resolve names
        return SOCKSProxyManager(f"socks5h://{host}", user or None, password or None, **options)
    headers = urllib3.make_headers(proxy_basic_auth=f"{user}:{password}") if user else None
    return urllib3.ProxyManager(
        f"{address.scheme}://{host}", proxy_headers=headers, proxy_ssl_context=options["ssl_context"], **options
    )


def _build_headers(authorization: str | None, user: dict[str, Any]) -> urllib3.HTTPHeaderDict:
    headers = urllib3.HTTPHeaderDict({"Accept": "application/json", "User-Agent": "podium"})
    fields = {"Authorization": authorization, "Impersonate-User": user.get("as"), "Impersonate-Uid": user.get("as-uid")}
    headers.update({name: value for name, value in fields.items() if value})
    for group in user.get("as-groups") or ():
        headers.add("Impersonate-Group", group)
    return headers
