"""The form of the UIDs that Podium derives from names."""

import re

_NUMBERED = re.compile(r"(uid-.+)_([1-9][0-9]{0,17})")


def derive_uid(key: tuple[str, str, str]) -> str:
    """Return the UID of an object that was given none."""
    kind, namespace, name = key
    return "-".join(filter(None, ("uid", kind.lower(), namespace, name)))


def number_uid(stem: str, number: int) -> str:
    """Return the UID of the first, second or a later object of one name. No name has an underscore."""
    return stem if number == 1 else f"{stem}_{number}"


def split_uid(uid: str) -> tuple[str, int]:
    """Return the arguments from which `number_uid` makes this UID."""
    match = _NUMBERED.fullmatch(uid) if "_" in uid else None
    return (match[1], int(match[2])) if match else (uid, 1)
