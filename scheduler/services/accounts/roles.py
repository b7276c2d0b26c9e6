"""The viewer, operator and admin groups, which are created after migrations."""

from typing import Any

from django.contrib.auth.models import Group, Permission
from django.db import DEFAULT_DB_ALIAS, transaction

VIEWER, OPERATOR, ADMIN = "viewer", "operator", "admin"
_OBJECTS = ("cluster", "node", "pod", "uniteddeployment", "kubeobject", "profile")
_RECORDS = ("event", "queueentry", "checkpoint", "job")
_ACCOUNTS = ("user", "group", "restriction")


def _name_permissions(models: tuple[str, ...], *actions: str) -> set[str]:
    return {f"{action}_{model}" for model in models for action in actions}


_VIEW = {"use_admin_site", *_name_permissions(_OBJECTS + _RECORDS, "view")}
_OPERATE = _VIEW | _name_permissions(_OBJECTS, "add", "change", "delete")
_ADMINISTER = {
    *_OPERATE,
    *_name_permissions(_ACCOUNTS, "view", "add", "change", "delete"),
    *_name_permissions(("apitoken",), "view", "change", "delete"),
    "view_sensitive_values",
}
ROLES = {VIEWER: _VIEW, OPERATOR: _OPERATE, ADMIN: _ADMINISTER}


def create_roles(using: str = DEFAULT_DB_ALIAS, **kwargs: Any) -> None:
    """Create any missing viewer, operator or admin group. Existing groups keep their permissions across upgrades."""
    apps = kwargs.get("apps")
    if apps is not None and "apitoken" not in apps.all_models["scheduler"]:  # migrated to an earlier schema
        return
    permissions = Permission.objects.using(using).filter(content_type__app_label__in=("scheduler", "auth"))
    with transaction.atomic(using):
        for name, codenames in ROLES.items():
            group, created = Group.objects.using(using).get_or_create(name=name)
            if created:
                group.permissions.set(permissions.filter(codename__in=codenames))
