"""Creating and updating the users who log in through OpenID Connect."""

from typing import Any

from django.conf import settings
from django.contrib.auth.models import Group, User
from django.core.exceptions import ValidationError
from django.db import IntegrityError, transaction

from scheduler.engine.errors import Refused
from scheduler.models.access import ApiToken, OidcIdentity
from scheduler.services.tokens import revoke_tokens

EVERYONE = "*"
NO_ACCESS = "Your account is not in a group that may use Podium. Ask an administrator for access."


def sync_oidc_user(claims: dict[str, Any]) -> User:
    """Return the user for verified claims, with the mapped groups brought up to date. Raises `Refused`.

    Only issuer and subject identify a user. Names and addresses can often be chosen freely, so they never match an
    existing account.
    """
    mapping: list[tuple[str, str]] = settings.PODIUM_OIDC_GROUPS
    memberships = {EVERYONE, *_read_groups(claims)}
    granted = {ours for theirs, ours in mapping if theirs in memberships}
    identity = {"issuer": settings.PODIUM_OIDC_ISSUER, "subject": str(claims["sub"])}
    known = OidcIdentity.objects.filter(**identity).select_related("user").first()
    if known is None and not granted:
        raise Refused(NO_ACCESS)
    with transaction.atomic():
        user = known.user if known else _create_user(claims, identity)
        user.groups.remove(*Group.objects.filter(name__in={ours for _, ours in mapping} - granted))
        user.groups.add(*(Group.objects.get_or_create(name=name)[0] for name in granted))
        if not granted:
            revoke_tokens(ApiToken.objects.filter(user=user))
            user.set_unusable_password()  # a new random value, which ends the user's sessions
            user.save(update_fields=["password"])
    if not granted:
        raise Refused(NO_ACCESS)
    if not user.is_active:
        raise Refused("Your Podium account is deactivated.")
    return user


def _read_groups(claims: dict[str, Any]) -> list[str]:
    value = claims.get(settings.PODIUM_OIDC_GROUPS_CLAIM)
    return [name for name in (value if isinstance(value, list) else [value]) if isinstance(name, str)]


def _create_user(claims: dict[str, Any], identity: dict[str, str]) -> User:
    name = claims.get(settings.PODIUM_OIDC_USERNAME_CLAIM) or claims.get("email") or claims["sub"]
    user = User(username=User.normalize_username(str(name)))
    user.set_unusable_password()
    taken = f'The user name "{user.username}" belongs to another account. Ask an administrator to rename that account.'
    try:
        user.clean_fields()
        if User.objects.filter(username__iexact=user.username).exists():
            raise Refused(taken)
        user.save()
        link = OidcIdentity(user=user, **identity)
        link.clean_fields()
        link.save()
    except ValidationError as error:
        raise Refused(f"The provider's user name or subject cannot be used. {error.messages[0]}") from None
    except IntegrityError:
        raise Refused(taken) from None
    return user
