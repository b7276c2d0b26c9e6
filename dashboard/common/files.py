"""Passes uploaded files to the readers."""

from typing import Any

from django.utils.datastructures import MultiValueDict

from scheduler.manifests.sources import Source


def list_uploads(files: "MultiValueDict[str, Any]", field: str) -> list[Source]:
    """Return a source for each file of a form's field. It can be read once, during the request."""
    return [Source(upload.name or field, blocks=upload.chunks()) for upload in files.getlist(field)]
