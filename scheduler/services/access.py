"""Permission checks: which users may change clusters, see sensitive values or use the admin site."""

from django.contrib.auth.models import AbstractUser, AnonymousUser

from scheduler.engine.objects.placeholders import VIEW_SENSITIVE
from scheduler.manifests.sensitive import Data, mask_values

WRITE = "scheduler.change_cluster"
IMPORT = "scheduler.add_cluster"
REPLACE = "scheduler.delete_cluster"
RESTRICT = "scheduler.change_restriction"
USE_ADMIN = "scheduler.use_admin_site"


def may_write(user: AbstractUser | AnonymousUser) -> bool:
    return bool(user.is_authenticated and user.is_active and user.has_perm(WRITE))


def may_delete(user: AbstractUser | AnonymousUser) -> bool:
    return bool(user.is_authenticated and user.is_active and user.has_perm(REPLACE))


def may_create(user: AbstractUser | AnonymousUser) -> bool:
    return bool(user.is_authenticated and user.is_active and user.has_perm(IMPORT))


def may_view_sensitive(user: AbstractUser | AnonymousUser) -> bool:
    return bool(user.is_authenticated and user.is_active and user.has_perm(VIEW_SENSITIVE))


def may_restrict(user: AbstractUser | AnonymousUser) -> bool:
    """Return whether the user may edit access restrictions. Such a user could lift them, and so sees every cluster."""
    return bool(user.is_authenticated and user.is_active and user.has_perm(RESTRICT))


def may_use_admin(user: AbstractUser | AnonymousUser) -> bool:
    return bool(user.is_active and (user.is_staff or user.has_perm(USE_ADMIN)))


def mask_for_user(user: AbstractUser | AnonymousUser, data: Data) -> Data:
    """Return a manifest, patch or event payload with its sensitive values masked, unless the user may see them."""
    return data if may_view_sensitive(user) else mask_values(data)
