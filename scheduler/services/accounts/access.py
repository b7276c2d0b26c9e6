"""Permission checks: which users may change clusters, see sensitive values or use the admin site."""

from django.contrib.auth.models import AbstractUser, AnonymousUser

from scheduler.engine.objects.placeholders import VIEW_SENSITIVE
from scheduler.manifests.sensitive import mask_values
from scheduler.store.accounts import load_owned_copies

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


def may_rename(user: AbstractUser | AnonymousUser) -> bool:
    """Return whether the user may rename clusters. As a branch does, that takes a new name."""
    return may_write(user) and may_create(user)


def may_view_sensitive(user: AbstractUser | AnonymousUser, cluster_id: int | None = None) -> bool:
    """Return whether the user may see the sensitive values of this cluster or, without one, of any."""
    if not (user.is_authenticated and user.is_active):
        return False
    if cluster_id is not None and not user.is_superuser and _load_copies(user).get(cluster_id):
        return True  # this takes one plain query, and the permissions two of the ORM
    return user.has_perm(VIEW_SENSITIVE)


def owns_copy(user: AbstractUser, cluster_id: int) -> bool:
    return cluster_id in _load_copies(user)


def _load_copies(user: AbstractUser | AnonymousUser) -> dict[int, bool]:
    """Map the user's copies to whether they show values. The instance keeps this, as it does its permissions."""
    if "podium_copies" not in vars(user):
        vars(user)["podium_copies"] = load_owned_copies(user.pk or 0)
    copies: dict[int, bool] = vars(user)["podium_copies"]
    return copies


def may_restrict(user: AbstractUser | AnonymousUser) -> bool:
    """Return whether the user may edit access restrictions. Such a user could lift them, and so sees every cluster."""
    return bool(user.is_authenticated and user.is_active and user.has_perm(RESTRICT))


def may_use_admin(user: AbstractUser | AnonymousUser) -> bool:
    return bool(user.is_active and (user.is_staff or user.has_perm(USE_ADMIN)))


def mask_for_user[Data](user: AbstractUser | AnonymousUser, data: Data, cluster_id: int | None = None) -> Data:
    """Return a manifest, patch or event payload with its sensitive values masked, unless the user may see them."""
    return data if may_view_sensitive(user, cluster_id) else mask_values(data)
