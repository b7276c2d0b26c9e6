"""Stores JSON values so that each object and list occurs once, because most of a state is as in the one before."""

from hashlib import blake2b

import msgspec


class PartPool:
    """Part N is line N of the output. Within a part, `[N]` stands for each object and list.

    `static/js/saved/archive.js` puts them together again.
    """

    def __init__(self) -> None:
        self._numbers: dict[bytes, int] = {}
        self._lines: list[bytes] = []

    def add(self, value: object) -> int:
        """Store a value of plain dicts, lists, tuples and scalars, and return the number of its part."""
        digest = blake2b(msgspec.json.encode(value), digest_size=16).digest()
        if (number := self._numbers.get(digest)) is not None:
            return number
        if isinstance(value, dict):
            value = {key: self._refer_to(child) for key, child in value.items()}
        elif isinstance(value, list | tuple):
            value = [self._refer_to(child) for child in value]
        self._lines.append(msgspec.json.encode(value) + b"\n")
        number = self._numbers[digest] = len(self._numbers)
        return number

    def take_lines(self) -> bytes:
        """Return the parts that were added since the last call."""
        lines, self._lines = self._lines, []
        return b"".join(lines)

    def _refer_to(self, value: object) -> object:
        return [self.add(value)] if isinstance(value, dict | list | tuple) else value
