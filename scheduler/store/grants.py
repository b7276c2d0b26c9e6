"""Reads, in one query, all rows that bear on some users' access to some clusters. It does not interpret them."""

from collections import defaultdict
from collections.abc import Collection

from django.contrib.auth.models import Group, User

from scheduler.models import Cluster
from scheduler.models.access import Ancestor, Ownership, Restriction
from scheduler.store.queries import format_placeholders, read_rows

_MEMBERS = User.groups.through._meta.db_table
_GRANTS = f"""
    SELECT 'member', user_id, group_id, 0 FROM {_MEMBERS} WHERE user_id IN {{users}}
    UNION ALL SELECT 'user', user_id, permission_id, 0 FROM {User.user_permissions.through._meta.db_table}
        WHERE user_id IN {{users}}
    UNION ALL SELECT 'group', group_id, permission_id, 0 FROM {Group.permissions.through._meta.db_table}
        WHERE group_id IN (SELECT group_id FROM {_MEMBERS} WHERE user_id IN {{users}})
    UNION ALL SELECT 'owner', cluster_id, user_id, CASE WHEN shows_values THEN 1 ELSE 0 END
        FROM {Ownership._meta.db_table} WHERE cluster_id IN {{clusters}}
    UNION ALL SELECT 'restriction', named.id, restriction.id, COALESCE(admitted.group_id, 0) FROM (
        SELECT id, name FROM {Cluster._meta.db_table} WHERE id IN {{clusters}}
        UNION ALL SELECT cluster_id, name FROM {Ancestor._meta.db_table} WHERE cluster_id IN {{clusters}}
    ) AS named
        JOIN {Restriction._meta.db_table} AS restriction ON restriction.cluster_name = named.name
        LEFT JOIN {Restriction.groups.through._meta.db_table} AS admitted ON admitted.restriction_id = restriction.id
"""


class _Grants:
    def __init__(self, rows: list[tuple[str, int, int, int]]) -> None:
        self._rows = defaultdict[tuple[str, int], list[tuple[int, int]]](list)
        for kind, subject, first, second in sorted(rows):
            self._rows[kind, subject].append((first, second))

    def select(self, user_id: int, cluster_id: int) -> object:
        """Return those of one user and one cluster, in a fixed order and without the user's id."""
        rows = self._rows
        groups = [(group, rows["group", group]) for group, _ in rows["member", user_id]]
        owned = [shows_values for owner, shows_values in rows["owner", cluster_id] if owner == user_id]
        return groups, rows["user", user_id], owned, rows["restriction", cluster_id]


def load_grants(user_ids: Collection[int], cluster_ids: Collection[int]) -> _Grants:
    statement = _GRANTS.format(users=format_placeholders(user_ids), clusters=format_placeholders(cluster_ids))
    return _Grants(read_rows(statement, *[*user_ids] * 3, *[*cluster_ids] * 3))
