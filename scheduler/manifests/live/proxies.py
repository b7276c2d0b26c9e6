"""Chooses a server's proxy from the environment, as kubectl does. Source: golang.org/x/net/http/httpproxy."""

import os
import re
from contextlib import suppress
from ipaddress import IPv4Address, IPv6Address, ip_address, ip_network
from urllib.parse import urlsplit

_DEFAULT_PORTS = {"http": 80, "https": 443}
_HOST_AND_PORT = re.compile(r"(?:\[([^\]]*)\]|([^:]*)):([^:]*)")


def find_environment_proxy(server: str) -> str:
    """Return the proxy for the URL `server` from HTTPS_PROXY, HTTP_PROXY and NO_PROXY, or "". Loopback has none."""
    url = urlsplit(server)
    if url.scheme not in _DEFAULT_PORTS or not (proxy := _read_variable(f"{url.scheme}_proxy")):
        return ""
    host, port = _encode_name(url.hostname or ""), str(url.port or _DEFAULT_PORTS[url.scheme])
    if host == "localhost" or ((address := _parse_address(host)) and address.is_loopback):
        return ""
    entries = _read_variable("no_proxy").lower().split(",")
    return "" if any(_matches_entry(entry.strip(), host, port) for entry in entries) else proxy


def _read_variable(name: str) -> str:
    """Return the variable in upper case or, if that is empty, the one in lower case."""
    return os.environ.get(name.upper()) or os.environ.get(name, "")


def _matches_entry(entry: str, host: str, port: str) -> bool:
    """Return whether an entry of NO_PROXY covers a server. A malformed one covers none."""
    if entry == "*":
        return True
    address = _parse_address(host)
    if address and re.fullmatch(r".+/\d+", entry):
        with suppress(ValueError):
            return address in ip_network(entry, strict=False)
    if parts := _HOST_AND_PORT.fullmatch(entry):
        if parts[3] not in ("", port):
            return False
        entry = parts[1] or parts[2] or ""
    if address:
        return address == _parse_address(entry)
    if entry.startswith((".", "*.")):  # only what lies below the domain
        return host.endswith(f".{_encode_name(entry.partition('.')[2])}")
    return bool(entry) and f".{host}".endswith(f".{_encode_name(entry)}")


def _parse_address(text: str) -> IPv4Address | IPv6Address | None:
    """Return an IP address, or None. One of IPv4 is the same in either notation."""
    try:
        address = ip_address(text)
    except ValueError:
        return None
    return (address.ipv4_mapped or address) if isinstance(address, IPv6Address) else address


def _encode_name(name: str) -> str:
    """Return a domain name in ASCII, or as it is if it has no such form."""
    try:
        return name.encode("idna").decode()
    except UnicodeError:
        return name
