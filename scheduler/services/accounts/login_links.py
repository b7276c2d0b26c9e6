"""Single-use login tokens, which `up` prints as a link.

A token is a row of Django's session table, keyed by the token's hash. Every web process therefore sees it, and deleting
the row decides which of two simultaneous requests wins.
"""

import hashlib
import secrets
from datetime import timedelta

from django.contrib.auth.models import User
from django.contrib.sessions.models import Session
from django.utils import timezone

LIFETIME_MINUTES = 10
_KEY_PREFIX = "link:"


def create_token(user: User) -> str:
    """Create a token for this user and revoke all earlier ones."""
    Session.objects.filter(session_key__startswith=_KEY_PREFIX).delete()
    token = secrets.token_hex(16)
    Session.objects.create(
        session_key=_derive_key(token),
        session_data=Session.objects.encode({"user": user.pk, "auth_hash": user.get_session_auth_hash()}),
        expire_date=timezone.now() + timedelta(minutes=LIFETIME_MINUTES),
    )
    return token


def redeem_token(token: str) -> User | None:
    """Use up a token and return its user, unless the user was deactivated or changed their password since."""
    rows = Session.objects.filter(session_key=_derive_key(token), expire_date__gt=timezone.now())
    row = rows.first()
    if row is None or not rows.delete()[0]:
        return None
    data = row.get_decoded()
    user = User.objects.filter(pk=data["user"], is_active=True).first() if data else None
    return user if user is not None and user.get_session_auth_hash() == data["auth_hash"] else None


def _derive_key(token: str) -> str:
    return _KEY_PREFIX + hashlib.blake2b(token.encode(), digest_size=16).hexdigest()
