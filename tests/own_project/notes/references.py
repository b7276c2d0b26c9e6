"""Refers to every row of Podium, and reads what is left of that."""

from django.contrib.contenttypes.models import ContentType

from notes.models import Lock, Note
from scheduler.models import Node
from scheduler.services.writing.projection import PROJECTED


def refer_to_everything():
    """Read only IDs, so that this works before an upgrade too."""
    for table in PROJECTED:
        column, content_type = f"{table._meta.model_name}_id", ContentType.objects.get_for_model(table)
        ids = table.objects.values_list("pk", flat=True)
        Note.objects.bulk_create(Note(**{column: pk}, content_type=content_type, object_id=pk) for pk in ids)
    Note.objects.create().nodes.set(Node.objects.values_list("pk", flat=True))
    return read_references()


def lock_nodes():
    Lock.objects.bulk_create(Lock(node_id=pk) for pk in Node.objects.values_list("pk", flat=True))


def read_references():
    return list(Note.objects.order_by("pk").values()), list(Note.nodes.through.objects.order_by("pk").values())
