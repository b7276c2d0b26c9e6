"""Reading the claims of an OpenID Connect provider."""

import re
from collections.abc import Mapping
from typing import Any

from django.conf import settings

SEPARATOR = r"""[\s,;"'\[\]]"""


class UnreadableClaimError(Exception):
    """Raised when the user's groups cannot be read from the OIDC claims. The message is shown
    to the user and logged.
    """


def find_claim(claims: Mapping[str, Any], name: str) -> Any:
    """Return the claim with this name, or else the one at this dotted path, or None. Keys may contain dots."""
    if claims.get(name) is not None:
        return claims[name]
    for key in sorted(claims, key=len, reverse=True):
        if name.startswith(f"{key}.") and isinstance(claims[key], Mapping):
            value = find_claim(claims[key], name.removeprefix(f"{key}."))
            if value is not None:
                return value
    return None


def read_groups(claims: Mapping[str, Any]) -> list[str]:
    """Return the user's groups at the provider. Raises `UnreadableClaimError` unless the claims list all of them.

    A missing claim is not an empty one: it is also what a wrong scope, claim name or provider setting looks like.
    """
    name = settings.PODIUM_OIDC_GROUPS_CLAIM
    if _find_references(claims):
        raise UnreadableClaimError(
            f'The provider sent a reference instead of the claim "{name}", as some do for users with many groups.'
        )
    value = find_claim(claims, name)
    if value is None or value == "":
        raise UnreadableClaimError(f'The provider did not send the claim "{name}".')
    groups = value if isinstance(value, list) else [value]
    if not all(isinstance(group, str) for group in groups) or (isinstance(value, str) and _is_joined_list(value)):
        raise UnreadableClaimError(f'The claim "{name}" is not a list of names.')
    return groups


def are_claims_complete(claims: Mapping[str, Any]) -> bool:
    """Return whether the claims hold the user name and readable groups."""
    return bool(find_claim(claims, settings.PODIUM_OIDC_USERNAME_CLAIM)) and _has_groups(claims)


def merge_claims(token: Mapping[str, Any], userinfo: Mapping[str, Any]) -> dict[str, Any]:
    """Return the claims of an ID token, completed from the userinfo endpoint."""
    claims = {**userinfo, **token}
    name = settings.PODIUM_OIDC_USERNAME_CLAIM
    if username := find_claim(token, name) or find_claim(userinfo, name):
        claims[name] = username
    # An empty list does not outweigh a token that says that there are groups.
    token_has_groups = _find_references(token) or find_claim(token, settings.PODIUM_OIDC_GROUPS_CLAIM)
    for source in (token, userinfo):
        if _has_groups(source) and (read_groups(source) or not token_has_groups):
            for key in _find_references(claims):
                del claims[key]
            claims[settings.PODIUM_OIDC_GROUPS_CLAIM] = read_groups(source)
            break
    return claims


def _has_groups(claims: Mapping[str, Any]) -> bool:
    try:
        read_groups(claims)
    except UnreadableClaimError:
        return False
    return True


def _find_references(claims: Mapping[str, Any]) -> list[str]:
    """Return the names of the claims that signal that the user's groups must be fetched from another source.

    These are distributed claims (OpenID Connect Core 5.6.2) and Entra ID's `hasgroups` flag.
    """
    name, elsewhere = settings.PODIUM_OIDC_GROUPS_CLAIM, claims.get("_claim_names")
    found = {
        "_claim_names": isinstance(elsewhere, Mapping) and any(f"{name}.".startswith(f"{key}.") for key in elsewhere),
        "hasgroups": name == "groups" and claims.get("hasgroups") in (True, "true"),
    }
    return [key for key, is_present in found.items() if is_present]


def _is_joined_list(text: str) -> bool:
    """Return whether the text looks like several groups in one string, such as `sre,staff` or `["sre"]`.

    That is the case if it contains a configured group's name without being one itself.
    """
    mapped = {theirs for theirs, _ in settings.PODIUM_OIDC_GROUPS}
    return text not in mapped and any(
        re.search(f"(^|{SEPARATOR}){re.escape(group)}($|{SEPARATOR})", text) for group in mapped
    )
