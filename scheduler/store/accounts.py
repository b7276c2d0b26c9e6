"""The reads of access control that each request, frame and turn of a watch repeats. Nothing is cached here."""

from collections.abc import Collection, Sequence
from typing import Any

from django.contrib.auth.models import User

from scheduler.models import Cluster
from scheduler.models.access import ApiToken, OidcIdentity, Ownership, name_kubeconfig_token
from scheduler.store.queries import Columns, format_placeholders, read_rows

_TOKEN, _USER, _IDENTITY = Columns(ApiToken), Columns(User), Columns(OidcIdentity)
_TOKEN_COLUMNS = f"{_TOKEN.sql}, {_USER.sql}, {_IDENTITY.sql}"
_TOKENS = f"""
    {_TOKEN.table} JOIN {_USER.table} ON {_USER.table}.id = {_TOKEN.table}.user_id
    LEFT JOIN {_IDENTITY.table} ON {_IDENTITY.table}.user_id = {_USER.table}.id
"""
_TOKEN_BY_DIGEST = f"SELECT {_TOKEN_COLUMNS} FROM {_TOKENS} WHERE digest = %s"


def find_token(digest: str, cluster_name: str | None) -> ApiToken | None:
    """Return a token of this cluster, or for None of the REST API, with its user. Either may be inactive.

    A kubeconfig has the name that the cluster had when its token was made, so that name counts too.
    """
    if cluster_name is None:
        rows = read_rows(f"{_TOKEN_BY_DIGEST} AND cluster_id IS NULL", digest)
    else:
        named = f"SELECT id FROM {Cluster._meta.db_table} AS named WHERE named.name = %s"
        is_for_name = f"cluster_id = ({named}) OR cluster_id IS NOT NULL AND {_TOKEN.table}.name = %s"
        token_name = name_kubeconfig_token(cluster_name)
        rows = read_rows(f"{_TOKEN_BY_DIGEST} AND ({is_for_name})", digest, cluster_name, token_name)
    return _build_token(rows[0]) if rows else None


def load_cluster_tokens(digests: Collection[str]) -> list[tuple[ApiToken, int]]:
    """Return these tokens with their users, each with the latest event of its cluster."""
    statement = f"""
        SELECT {_TOKEN_COLUMNS}, named.seq FROM {_TOKENS}
        JOIN {Cluster._meta.db_table} AS named ON named.id = cluster_id WHERE digest IN {format_placeholders(digests)}
    """
    return [(_build_token(row[:-1]), row[-1]) for row in read_rows(statement, *digests)]


def _build_token(row: Sequence[Any]) -> ApiToken:
    """Return the token with its user and their OIDC identity or its absence, so that `state` needs no query."""
    user_start, identity_start = len(_TOKEN.names), -len(_IDENTITY.names)
    token = _TOKEN.build_instance(row[:user_start])
    token.user = _USER.build_instance(row[user_start:identity_start])
    identity = None if row[identity_start] is None else _IDENTITY.build_instance(row[identity_start:])
    OidcIdentity.user.field.remote_field.set_cached_value(token.user, identity)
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
