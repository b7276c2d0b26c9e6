"""Fill in the parent of existing branches from their descriptions.

Separate from the schema change: PostgreSQL cannot create an index in a transaction with pending foreign key checks.
"""

import re
from typing import Any

from django.db import migrations

DESCRIPTION = re.compile(r"Branch of (?P<name>[-a-z0-9]+) at event (?P<seq>\d{1,18})(, by [^: ]+)?(: (?P<fix>.+))?")


def fill_parents(apps: Any, schema_editor: Any) -> None:
    """A cluster that is younger than the branch only reuses the name of its parent."""
    clusters = apps.get_model("scheduler", "Cluster").objects
    for pk, description, created in list(clusters.values_list("pk", "description", "created")):
        if match := DESCRIPTION.fullmatch(description):
            seq = int(match["seq"])
            parent = clusters.filter(name=match["name"], created__lt=created, seq__gte=seq).first()
            clusters.filter(pk=pk).update(parent=parent, parent_seq=seq, applied_fix=match["fix"] or "")


class Migration(migrations.Migration):
    dependencies = [("scheduler", "0008_branch_parent")]

    operations = [migrations.RunPython(fill_parents, migrations.RunPython.noop)]
