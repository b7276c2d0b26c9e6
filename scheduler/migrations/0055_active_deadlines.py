"""Has the clusters rebuilt whose checkpoints lack the timers of `activeDeadlineSeconds`."""

from django.db import migrations


class Migration(migrations.Migration):
    dependencies = [("scheduler", "0054_handout_seq")]

    rebuilds_rows = True
