"""Has the clusters rebuilt whose checkpoints lack the nodes that wait for their turn in a drain."""

from django.db import migrations


class Migration(migrations.Migration):
    dependencies = [("scheduler", "0049_outdated_checkpoints")]

    rebuilds_rows = True
