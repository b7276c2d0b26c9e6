"""Released permission checks, which Django answers."""

from django.contrib.auth.backends import ModelBackend
from django.contrib.auth.models import AbstractUser, AnonymousUser, User


def has_permission(user: AbstractUser | AnonymousUser, permission: str) -> bool:
    return user.has_perm(permission)


def load_granted_permissions(user_id: int) -> set[str]:
    """Return those of the user and of the user's groups, even for a superuser or an inactive user."""
    return ModelBackend().get_all_permissions(User(pk=user_id))
