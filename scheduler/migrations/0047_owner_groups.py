"""Has the rows rebuilt, because `owner_kind` now has the group of a custom kind that another group defines too."""

from django.db import migrations


class Migration(migrations.Migration):
    rebuilds_rows = True

    dependencies = [("scheduler", "0046_longer_kinds")]
