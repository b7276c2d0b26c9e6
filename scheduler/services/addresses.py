"""Addresses that a form or a link carries along to lead back: followed only inside this site."""

from django.urls import get_script_prefix
from django.utils.http import url_has_allowed_host_and_scheme

LONGEST = 2000


def own_address(address: str) -> str:
    """The address if it is a path of this site, else ""."""
    is_path = address.startswith("/") and len(address) <= LONGEST
    return address if is_path and url_has_allowed_host_and_scheme(address, None) else ""


def strip_base_path(path: str) -> str:
    """Return a path as the URLconf sees it, without the sub-path that Podium is served under."""
    prefix = get_script_prefix()
    return path[len(prefix) - 1 :] if path.startswith(prefix) else path
