"""Database polling of cluster status and access rights, shared by all WebSockets of a process."""

import asyncio
from collections import Counter, defaultdict
from collections.abc import Callable, Collection, Hashable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from time import monotonic
from typing import Any, NamedTuple, TypeVar
from weakref import WeakKeyDictionary

from django.conf import settings
from django.contrib.auth import HASH_SESSION_KEY, SESSION_KEY
from django.contrib.auth.models import AnonymousUser, User
from django.utils.crypto import constant_time_compare

from config.database_threads import read_database
from dashboard.board.frames.schemas import Rights, build_stamp, describe_head, read_revision
from scheduler.models import Cluster
from scheduler.models.access import Ownership
from scheduler.services.restrictions import DemoVisitor, is_cluster_hidden
from scheduler.services.write_failures import correct_run_state
from scheduler.store import keep_summaries
from scheduler.store.accounts import load_active_users
from scheduler.store.sessions import load_unexpired_sessions

_THREADS = ThreadPoolExecutor(4, "board")  # so that one cluster's slow update holds up no other board
_Result = TypeVar("_Result")


async def read_on_thread(read: Callable[..., _Result], *arguments: Any) -> _Result:
    """Call a function that reads the database, as a request would."""
    with keep_summaries():
        return await read_database(_THREADS, read, *arguments)


class Viewer(NamedTuple):
    cluster_id: int
    session_key: str
    may_be_anonymous: bool
    is_demo_visitor: bool = False


@dataclass
class Status:
    """The result of one database poll.

    `heads` holds each cluster's latest event and run state. `allowed` holds the viewers that
    may still see their cluster, and `live` the clusters that are in a live run.
    `rights` and `stamps` are those of the viewers' frames. A poll of one cluster also has its `revision`.
    """

    heads: dict[int, tuple[Any, ...]]
    allowed: set[Viewer]
    live: set[int] = field(default_factory=set)
    read_at: float = float("-inf")  # when the poll began, by `monotonic()`
    messages: dict[Hashable, "asyncio.Task[str]"] = field(default_factory=dict)  # that the poll's sockets share
    clusters: dict[int, Cluster] = field(default_factory=dict)
    revision: str = ""
    rights: dict[Viewer, Rights] = field(default_factory=dict)
    stamps: dict[Viewer, str] = field(default_factory=dict)


class Poller:
    """Shares each database poll among WebSockets, so that the number of queries does not grow with the sockets."""

    def __init__(self) -> None:
        self._viewers: Counter[Viewer] = Counter()
        self._locks: defaultdict[int | None, asyncio.Lock] = defaultdict(asyncio.Lock)
        self._latest: dict[int | None, Status] = {}

    def add(self, viewer: Viewer) -> None:
        self._viewers[viewer] += 1

    def remove(self, viewer: Viewer) -> None:
        self._viewers -= Counter([viewer])
        if all(other.cluster_id != viewer.cluster_id for other in self._viewers):
            self._latest.pop(viewer.cluster_id, None)
            self._locks.pop(viewer.cluster_id, None)

    async def read(self, after: float, cluster_id: int | None = None) -> Status:
        """Return a status read after the `monotonic()` time `after`, of one cluster at least or else of all.

        The database is queried only if the last one is too old.
        """
        async with self._locks[cluster_id]:
            status = self._latest.get(cluster_id)
            if status is None or status.read_at <= after:
                viewers = [viewer for viewer in self._viewers if cluster_id in (None, viewer.cluster_id)]
                started = monotonic()
                status = self._latest[cluster_id] = await read_on_thread(read_status, viewers, cluster_id)
                status.read_at = started
            return status


_pollers: WeakKeyDictionary[asyncio.AbstractEventLoop, Poller] = WeakKeyDictionary()


def get_poller() -> Poller:
    return _pollers.setdefault(asyncio.get_running_loop(), Poller())


def read_status(viewers: Collection[Viewer], cluster_id: int | None = None) -> Status:
    rows = Cluster.objects.select_related("mirror").filter(pk__in={viewer.cluster_id for viewer in viewers})
    clusters = {row.pk: correct_run_state(row) for row in rows.order_by()}
    heads = {pk: describe_head(row) for pk, row in clusters.items()}
    users = _load_users({viewer.session_key for viewer in viewers} - {""})
    rights = _summarize_rights(users.values()) if len(users) > len(heads) else {}
    hidden: dict[Hashable, bool] = {}
    allowed = set()
    for viewer in viewers:
        user = users.get(viewer.session_key)
        if user is None and not viewer.may_be_anonymous:
            continue
        reader = user or (DemoVisitor() if viewer.is_demo_visitor else AnonymousUser())
        key = viewer.cluster_id, type(reader), rights.get(reader.pk or 0, reader.pk)
        if key not in hidden:
            hidden[key] = is_cluster_hidden(reader, viewer.cluster_id)
        if not hidden[key]:
            allowed.add(viewer)
    status = Status(heads, allowed, {pk for pk, row in clusters.items() if row.is_running_live}, clusters=clusters)
    _add_stamps(status, users, rights, cluster_id)
    return status


def is_logged_in(session_key: str) -> bool:
    return bool(session_key and _load_users({session_key}))


def _add_stamps(status: Status, users: dict[str, User], keys: dict[int, Hashable], cluster_id: int | None) -> None:
    readers: defaultdict[int, dict[Viewer, User | None]] = defaultdict(dict)
    for viewer in status.allowed:
        readers[viewer.cluster_id][viewer] = users.get(viewer.session_key)
    for pk in readers.keys() & status.clusters.keys():
        revision, rights = read_revision(status.clusters[pk]), _read_rights(pk, readers[pk], keys)
        status.rights |= rights
        status.stamps |= {viewer: build_stamp(revision, granted) for viewer, granted in rights.items()}
        if pk == cluster_id:
            status.revision = revision


def _read_rights(cluster_id: int, users: dict[Viewer, User | None], keys: dict[int, Hashable]) -> dict[Viewer, Rights]:
    """Users with equal `keys` are asked about once, apart from the owner of a handed-out copy."""
    if not all(backend.startswith(("django.", "dashboard.")) for backend in settings.AUTHENTICATION_BACKENDS):
        keys = {}  # another backend may grant permissions that no table has
    owners = set(Ownership.objects.filter(cluster_id=cluster_id).values_list("user_id", flat=True)) if keys else ()
    known: dict[Hashable, Rights] = {}
    rights = dict.fromkeys(users, Rights())
    for viewer, user in users.items():
        if user is None:
            continue
        key = user.pk if user.pk in owners else keys.get(user.pk, user.pk)
        if key not in known:
            known[key] = Rights.of(user, cluster_id)
        rights[viewer] = known[key]
    return rights


def _load_users(session_keys: set[str]) -> dict[str, User]:
    """Return the user of each session that is still logged in, with the checks of `django.contrib.auth.get_user`."""
    sessions = load_unexpired_sessions(session_keys)
    logins = {session.session_key: data for session in sessions if SESSION_KEY in (data := session.get_decoded())}
    users = load_active_users({int(data[SESSION_KEY]) for data in logins.values()})
    return {
        key: user
        for key, data in logins.items()
        if (user := users.get(int(data[SESSION_KEY])))
        and constant_time_compare(data.get(HASH_SESSION_KEY, ""), user.get_session_auth_hash())
    }


def _summarize_rights(users: Collection[User]) -> dict[int, Hashable]:
    """Return a key for each user. Users with equal keys see the same clusters."""
    grants: defaultdict[int, set[tuple[str, int]]] = defaultdict(set)
    rows = User.objects.filter(pk__in={user.pk for user in users})
    for relation in ("groups", "user_permissions"):
        for user_id, granted in rows.values_list("pk", relation):
            grants[user_id].add((relation, granted))
    return {user.pk: (user.is_superuser, frozenset(grants[user.pk])) for user in users}
