"""The released way to reach the file behind a command's stream."""

from typing import Any, TextIO, cast


def get_raw_stream(stream: Any) -> TextIO:
    return cast(TextIO, getattr(stream, "_out", stream))
