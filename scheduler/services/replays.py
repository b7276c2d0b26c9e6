"""Creates the branch that replays a result, or finds it again."""

from collections.abc import Callable
from hashlib import sha256

from scheduler.models import Cluster
from scheduler.models.replay import Replay
from scheduler.services.clusters import cluster_delete


def open_replay(parent: Cluster, identity: tuple[str | int, ...], create_branch: Callable[[], Cluster]) -> Replay:
    """Return the replay of the result with this identity. An existing branch is left as it is."""
    replays, key = Replay.objects.select_related("branch"), sha256(ascii(identity).encode()).hexdigest()
    if replay := replays.filter(parent=parent.pk, key=key).first():
        return replay
    branch = create_branch()
    branch.refresh_from_db()
    fields = {"branch": branch, "start_seq": branch.seq}
    replay, is_new = replays.get_or_create(parent_id=parent.pk, key=key, defaults=fields)
    if not is_new:  # a concurrent request was faster
        cluster_delete(branch.pk)
    return replay
