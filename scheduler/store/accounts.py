"""The reads of access control that each request, frame and turn of a watch repeats. Nothing is cached here."""

from collections.abc import Collection

from django.contrib.auth.models import User

from scheduler.models import Cluster
from scheduler.models.access import ApiToken, Ownership
from scheduler.store.queries import Columns, format_placeholders, read_rows

_TOKEN, _USER = Columns(ApiToken), Columns(User)
_TOKEN_BY_DIGEST = f"""
    SELECT {_TOKEN.sql}, {_USER.sql} FROM {_TOKEN.table} JOIN {_USER.table} ON {_USER.table}.id = user_id
    WHERE digest = %s
"""


def find_token(digest: str, cluster_name: str | None) -> ApiToken | None:
    """Return a token of this cluster, or for None of the REST API, with its user. Either may be inactive."""
    if cluster_name is None:
        rows = read_rows(f"{_TOKEN_BY_DIGEST} AND cluster_id IS NULL", digest)
    else:
        named = f"SELECT id FROM {Cluster._meta.db_table} AS named WHERE named.name = %s"
        rows = read_rows(f"{_TOKEN_BY_DIGEST} AND cluster_id = ({named})", digest, cluster_name)
    if not rows:
        return None
    width = len(_TOKEN.names)
    token = _TOKEN.build_instance(rows[0][:width])
    token.user = _USER.build_instance(rows[0][width:])
    return token


def load_active_users(ids: Collection[int]) -> dict[int, User]:
    if not ids:
        return {}
    rows = read_rows(
        f"SELECT {_USER.sql} FROM {_USER.table} WHERE is_active AND id IN {format_placeholders(ids)}", *ids
    )
    return {user.pk: user for user in map(_USER.build_instance, rows)}


def load_owned_copies(user_id: int) -> dict[int, bool]:
    """Map the user's handed-out clusters to whether they show sensitive values."""
    return dict(
        read_rows(f"SELECT cluster_id, shows_values FROM {Ownership._meta.db_table} WHERE user_id = %s", user_id)
    )
