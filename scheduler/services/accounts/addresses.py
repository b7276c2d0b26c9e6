"""Helpers for URLs of this site: validating redirect targets and removing the base path."""

from django.urls import get_script_prefix
from django.utils.http import url_has_allowed_host_and_scheme

MAX_URL_LENGTH = 2000


def sanitize_redirect(address: str) -> str:
    """Return `address` if it is a path on this site and so safe to redirect to, otherwise an empty string."""
    is_path = address.startswith("/") and len(address) <= MAX_URL_LENGTH
    return address if is_path and url_has_allowed_host_and_scheme(address, None) else ""


def strip_base_path(path: str) -> str:
    """Return a path as the URLconf sees it, without the sub-path that Podium is served under."""
    prefix = get_script_prefix()
    return path[len(prefix) - 1 :] if path.startswith(prefix) else path
