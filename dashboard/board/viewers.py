"""Who watches a cluster on a WebSocket, and with which rights.

Django decides those. It is asked again only when a row that bears on its answer has changed.
"""

from collections.abc import Collection, Mapping
from hashlib import blake2b
from typing import NamedTuple

from django.conf import settings
from django.contrib.auth import HASH_SESSION_KEY, SESSION_KEY
from django.contrib.auth.models import AnonymousUser, User
from django.utils.crypto import constant_time_compare

from dashboard.board.frames.schemas import Rights
from scheduler.models import Cluster
from scheduler.services.restrictions import DemoVisitor, is_cluster_hidden
from scheduler.store.accounts import load_active_users
from scheduler.store.cache import LRUCache
from scheduler.store.grants import load_grants
from scheduler.store.sessions import load_unexpired_sessions


class Viewer(NamedTuple):
    cluster_id: int
    session_key: str
    may_be_anonymous: bool
    is_demo_visitor: bool = False


class _Access(NamedTuple):
    is_hidden: bool
    rights: Rights


_Readers = Mapping[Viewer, User | AnonymousUser]
_decided: LRUCache[bytes, _Access] = LRUCache(1024)  # several times the boards that one process can serve


def read_rights(viewers: Collection[Viewer], clusters: Mapping[int, Cluster]) -> dict[Viewer, Rights]:
    """Return the rights of the viewers who may still see their cluster, or whose cluster is gone."""
    users = _load_users({viewer.session_key for viewer in viewers} - {""})
    readers = {
        viewer: users.get(viewer.session_key) or (DemoVisitor() if viewer.is_demo_visitor else AnonymousUser())
        for viewer in viewers
        if viewer.may_be_anonymous or viewer.session_key in users
    }
    present = {viewer: reader for viewer, reader in readers.items() if viewer.cluster_id in clusters}
    if all(backend.startswith(("django.", "dashboard.")) for backend in settings.AUTHENTICATION_BACKENDS):
        found = _recall_access(present, clusters)
    else:  # another backend may grant permissions that no table has
        found = {viewer: _decide_access(reader, viewer.cluster_id) for viewer, reader in present.items()}
    allowed = {viewer: access.rights for viewer, access in found.items() if not access.is_hidden}
    return dict.fromkeys(readers.keys() - present.keys(), Rights()) | allowed


def is_logged_in(session_key: str) -> bool:
    return bool(session_key and _load_users({session_key}))


def _decide_access(reader: User | AnonymousUser, cluster_id: int) -> _Access:
    rights = Rights.of(reader, cluster_id) if reader.is_authenticated else Rights()
    return _Access(is_cluster_hidden(reader, cluster_id), rights)


def _recall_access(readers: _Readers, clusters: Mapping[int, Cluster]) -> dict[Viewer, _Access]:
    digests = _digest_grants(readers, clusters)
    known = {digest: access for digest in digests.values() if (access := _decided.get(digest))}
    new = {digest: viewer for viewer, digest in digests.items() if digest not in known}
    known |= {digest: _decide_access(readers[viewer], viewer.cluster_id) for digest, viewer in new.items()}
    if new and _digest_grants(readers, clusters) != digests:  # an answer may be for other rows than its digest's
        return {viewer: _decide_access(reader, viewer.cluster_id) for viewer, reader in readers.items()}
    for digest in new:
        _decided.put(digest, known[digest])
    return {viewer: known[digest] for viewer, digest in digests.items()}


def _digest_grants(readers: _Readers, clusters: Mapping[int, Cluster]) -> dict[Viewer, bytes]:
    """Viewers with equal digests have equal access."""
    grants = load_grants({reader.pk for reader in readers.values() if reader.pk}, clusters.keys())
    digests = {}
    for viewer, reader in readers.items():
        cluster = clusters[viewer.cluster_id]
        of_cluster = cluster.pk, cluster.created, cluster.is_demo, hasattr(cluster, "mirror")
        of_reader = type(reader).__name__, reader.is_superuser, grants.select(reader.pk or 0, cluster.pk)
        digests[viewer] = blake2b(repr((of_cluster, of_reader)).encode(), digest_size=16).digest()
    return digests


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
