"""The syntax of a container image's name, which only a kubelet checks."""

import re
from functools import lru_cache

_IMAGE = re.compile(r"([\w.:\[\]-]+/)?[a-z0-9][a-z0-9._/-]*(?<!/)(:\w[\w.-]{0,127})?(@\w+:[0-9a-f]{32,})?", re.ASCII)


@lru_cache(maxsize=4096)
def is_malformed_image(image: str | None) -> bool:
    """Return whether no kubelet could parse the name. A missing one, as in a redacted input, is not malformed."""
    return bool(image and not _IMAGE.fullmatch(image))


def describe_malformed_image(image: str) -> str:
    return f'"{image[:200]}" is not a valid image name'
