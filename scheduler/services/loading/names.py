"""Generates unused names for new clusters."""

import re
from pathlib import PurePath

from scheduler.models import Cluster
from scheduler.services.accounts.students import list_private_names


def free_name(file_name: str) -> str:
    """Derive an unused cluster name from a file or context name, adding a number if necessary."""
    stem = PurePath(file_name).name.split(".")[0].lower()
    base = re.sub(r"[^a-z0-9]+", "-", stem).strip("-")[:55].strip("-") or "cluster"
    taken = set(Cluster.objects.filter(name__startswith=base).values_list("name", flat=True)) | list_private_names(base)
    numbered = (f"{base}-{number}" for number in range(2, len(taken) + 3))
    return base if base not in taken else next(name for name in numbered if name not in taken)
