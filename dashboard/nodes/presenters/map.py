"""The data for the map view of the node list."""

from typing import TypedDict

import numpy as np

from dashboard.common.formatting import format_percent
from dashboard.nodes.presenters.columns import Fleet
from dashboard.nodes.presenters.groups import Group


class Block(TypedDict):
    """A group of `count` consecutive nodes on the map, with its subgroups.

    `percent` is how much of the selected resource is requested, or "" if the group offers none.
    """

    name: str
    count: int
    percent: str
    blocks: list["Block"]


class Picture(TypedDict):
    """The node map's data, as parallel per-node lists.

    `share` is requested/allocatable of the resource `shade` in thousandths, or -1 if the node offers none. `state` has
    one digit per node.
    """

    shade: str
    names: list[str]
    share: list[int]
    state: str
    pods: list[int]
    blocks: list[Block]


def build_map(fleet: Fleet, groups: list[Group], shade: str) -> Picture:
    rows = flatten_rows(groups)
    share = np.where(fleet.used.allocatable[shade] > 0, np.round(fleet.used.share(shade) * 1000), -1)
    return {
        "shade": shade,
        "names": [fleet.names[row] for row in rows.tolist()],
        "share": share[rows].astype(np.int64).tolist(),
        "state": "".join(map(str, fleet.states[rows].tolist())),
        "pods": fleet.used.requested["pods"][rows].tolist(),
        "blocks": [_build_block(one) for one in groups],
    }


def flatten_rows(groups: list[Group]) -> np.ndarray:
    """Return the node rows of all groups and their subgroups, concatenated in display order."""
    parts = [part.rows for one in groups for part in (one.inner or [one])]
    return np.concatenate(parts) if parts else np.zeros(0, np.intp)


def _build_block(group: Group) -> Block:
    return {
        "name": group.name,
        "count": len(group.rows),
        "percent": format_percent(group.requested, group.allocatable),
        "blocks": [_build_block(one) for one in group.inner],
    }
