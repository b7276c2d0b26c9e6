"""Has the rows rebuilt, because a pod's `status` and a node's `roles` are now those that kubectl prints."""

from django.db import migrations


class Migration(migrations.Migration):
    rebuilds_rows = True

    dependencies = [
        ("scheduler", "0035_kubectl_access"),
    ]
