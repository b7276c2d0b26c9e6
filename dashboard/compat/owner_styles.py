"""Owners' styles from a list of nodes alone."""

from dashboard.common.colours import OwnerStyles
from scheduler.engine.cluster.node_info import NodeInfo


def get_owner_styles(cluster_id: int, infos: list[NodeInfo]) -> OwnerStyles:
    return OwnerStyles(infos)
