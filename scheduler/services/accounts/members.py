"""Adds users to a group by name, and creates the accounts that are missing."""

import secrets
from collections.abc import Sequence

from django.conf import settings
from django.contrib.auth.hashers import make_password
from django.contrib.auth.models import Group, User
from django.core.exceptions import ValidationError
from django.db import transaction

from scheduler.engine.errors import Refused
from scheduler.services.accounts.roles import OPERATOR, ROLES

_PASSWORD_BYTES = 6  # 12 characters


def is_mapped_group(name: str) -> bool:
    """Return whether each login through single sign-on sets the user's membership of this group."""
    return bool(settings.PODIUM_OIDC_ISSUER) and any(ours == name for _, ours in settings.PODIUM_OIDC_GROUPS)


def check_new_members(group_name: str, usernames: Sequence[str]) -> None:
    """Raise `Refused` unless `add_member` may be called for each of the names."""
    if is_mapped_group(group_name):
        raise Refused(f'Single sign-on sets the members of "{group_name}". Add them at the provider.')
    if group_name in ROLES:
        raise Refused(f'"{group_name}" is a role. Choose another group.')
    _check_name(Group, "name", group_name)
    existing = set(User.objects.values_list("username", flat=True))
    spellings = {name.casefold(): name for name in existing}
    for name in map(User.normalize_username, usernames):
        if name in existing:
            continue
        _check_name(User, "username", name)
        other = spellings.setdefault(name.casefold(), name)
        if other != name:
            raise Refused(f'The user names "{name}" and "{other}" differ only in case.')


def _check_name(model: type[Group | User], field: str, name: str) -> None:
    try:
        model._meta.get_field(field).clean(name, None)  # type: ignore[union-attr]
    except ValidationError as error:
        raise Refused(f"{name!r} cannot be a {model._meta.verbose_name}'s name. {error.messages[0]}") from None


def add_member(group_name: str, username: str) -> str:
    """Add the user to the group. A missing user is created as an operator. Return their new password, or else ""."""
    user, password = User.objects.filter(username=User.normalize_username(username)).first(), ""
    groups = [group_name]
    if user is None:
        password = secrets.token_hex(_PASSWORD_BYTES)
        user = User(username=User.normalize_username(username), password=make_password(password))
        groups.append(OPERATOR)
    with transaction.atomic():
        if password:
            user.save()
        user.groups.add(*(Group.objects.get_or_create(name=name)[0] for name in groups))
    return password
