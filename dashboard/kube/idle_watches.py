"""One poll for all idle watches of a process, so that their queries do not grow with their number."""

import math
from collections.abc import Callable, Collection
from threading import Lock
from time import monotonic
from typing import NamedTuple

from scheduler.store.accounts import load_cluster_tokens
from scheduler.store.grants import load_grants


class TokenState(NamedTuple):
    """The latest event of a token's cluster, and what bears on its access. While that is equal, so is the access."""

    head: int
    grounds: object


class IdlePoll:
    def __init__(self, list_digests: Callable[[], Collection[str]]) -> None:
        self._list_digests, self._lock = list_digests, Lock()
        self._read_at = -math.inf
        self._states: dict[str, TokenState] = {}

    def read(self, digest: str, max_age_seconds: float) -> TokenState | None:
        """Return None if the token is gone, or was not in the poll."""
        with self._lock:
            if (now := monotonic()) - self._read_at > max_age_seconds:
                self._read_at, self._states = now, _read_states(self._list_digests())
            return self._states.get(digest)


def _read_states(digests: Collection[str]) -> dict[str, TokenState]:
    tokens = load_cluster_tokens(digests)
    grants = load_grants({token.user.pk for token, _ in tokens}, {token.cluster_id or 0 for token, _ in tokens})
    states = {}
    for token, head in tokens:
        user = token.user
        grounds = token.state, user.is_active, user.is_superuser, grants.select(user.pk, token.cluster_id or 0)
        states[token.digest] = TokenState(head, grounds)
    return states
