"""Connection pools that follow kubectl's rules for TLS and proxies."""

import ssl
from typing import Any
from urllib.parse import unquote, urlsplit

import urllib3
from urllib3.contrib.socks import SOCKSProxyManager


def create_verifying_context(ca_file: str | None = None) -> ssl.SSLContext:
    """Return a TLS context that trusts the given authorities, or else the system's.

    Python's default context is stricter than Go's from 3.13 on, and rejects the CA of older EKS clusters.
    """
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    tls.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
    if ca_file:
        tls.load_verify_locations(ca_file)
    else:
        tls.load_default_certs()
    return tls


def build_pool(proxy: str, options: dict[str, Any]) -> urllib3.PoolManager:
    """Return a pool that connects through `proxy`, or directly if it is "". `options` must have an ssl_context."""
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
