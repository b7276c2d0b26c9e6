"""Puts the picture that the board opens on into its page, which spares it a request."""

import msgspec
from django.utils.html import json_script

from dashboard.board.picture.moments import has_moment
from dashboard.compat.board_schemas import BoardState
from dashboard.compat.picture_bricks import load_picture
from scheduler.analysis.node_bricks import MAX_CARDS
from scheduler.models import Cluster
from scheduler.store.cache import LRUCache

_CACHED_SCRIPTS = 4  # of large clusters
_LETTERS_PER_OBJECT = 300  # about those of a brick or a gauge
_scripts: LRUCache[tuple[object, ...], str] = LRUCache(_CACHED_SCRIPTS, lambda text: len(text) // _LETTERS_PER_OBJECT)


def embed_first_picture(cluster: Cluster, state: BoardState) -> str:
    """Return a script element with the picture, or "". Reading a large cluster must not hold up the page."""
    shown = state["cluster"]
    if not shown["is_at_rest"] or "next_cycle" in (state["step_rows"] or ()):
        return ""
    if shown["node_count"] > MAX_CARDS and not has_moment(cluster, shown["seq"]):
        return ""
    key = cluster.pk, cluster.created, shown["seq"]
    if cached := _scripts.get(key):
        return cached
    picture = load_picture(cluster, shown["seq"])
    script = json_script(msgspec.to_builtins(picture), "first-picture")
    if not picture.moment:  # an edit's harm changes when its forecast is saved
        _scripts.put(key, script)
    return script
