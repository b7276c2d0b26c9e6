"""Add the permission to view sensitive values, and grant it to existing users so that their scripts keep working."""

from typing import Any

from django.conf import settings
from django.db import migrations

CODENAME, NAME = "view_sensitive_values", "Can view sensitive values"


def grant_to_existing_users(apps: Any, schema_editor: Any) -> None:
    """Django creates permissions only after all migrations have run, so this one is created here."""
    content_types = apps.get_model("contenttypes", "ContentType").objects
    cluster, _ = content_types.get_or_create(app_label="scheduler", model="cluster")
    permissions = apps.get_model("auth", "Permission").objects
    permission, _ = permissions.get_or_create(content_type=cluster, codename=CODENAME, defaults={"name": NAME})
    for user in apps.get_model(settings.AUTH_USER_MODEL).objects.all():
        user.user_permissions.add(permission)


class Migration(migrations.Migration):
    dependencies = [
        ("scheduler", "0006_case"),
        ("auth", "0012_alter_user_first_name_max_length"),
        ("contenttypes", "0002_remove_content_type_name"),
    ]

    operations = [
        migrations.AlterModelOptions("cluster", {"ordering": ["name"], "permissions": [(CODENAME, NAME)]}),
        migrations.RunPython(grant_to_existing_users, migrations.RunPython.noop),
    ]
