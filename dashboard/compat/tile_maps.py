"""The map of tiles on a workload's page, and the template helpers that drew such maps."""

from collections import Counter
from collections.abc import Collection, Sequence

from django.utils.html import conditional_escape, format_html
from django.utils.safestring import SafeString

from dashboard.templatetags.podium import _get_name_url
from dashboard.workloads.presenters.placement import _count_versions, _find_excluded
from scheduler.analysis.node_tiles import PodGroup, list_tiles
from scheduler.analysis.workloads import WorkloadSummary
from scheduler.compat.node_map import MapLayout, arrange_maps
from scheduler.engine.state.state import SimulationState
from scheduler.models import Cluster
from scheduler.reports.tables import Name
from scheduler.selectors.edits import EditLog
from scheduler.selectors.inventory import get_pools


def map_placement(
    state: SimulationState, workload: WorkloadSummary, simulated: Collection[str], log: EditLog
) -> MapLayout:
    """Draw only the workload's pods, and dim the nodes that its node selector or affinity excludes."""
    pods = Counter((pod.node_name, pod.key in simulated) for pod in workload.pods)
    excluded = _find_excluded(state, workload)
    tiles, versions = list_tiles(state), _count_versions(workload)
    for tile in tiles:
        groups = PodGroup("present", pods[tile.name, False]), PodGroup("new", pods[tile.name, True])
        tile.groups = [group for group in groups if group.pods]
        tile.is_dimmed = tile.name in excluded and not tile.groups
        if edit := log.find_latest(("Node", "", tile.name)):
            tile.note = f"{tile.note} (edit {edit.number})" if tile.note else f"edit {edit.number}"
        if not tile.note and "pod" not in versions[tile.name]:
            tile.note = ", ".join(noun.removesuffix(" pod") for noun in sorted(versions[tile.name]))
    return arrange_maps(tiles, pods=versions)[0]


def cluster_map(
    layout: MapLayout, cluster: Cluster | None = None, title: str = "", legend: Sequence[tuple[str, str]] = ()
) -> dict[str, object]:
    """Return the template context of a map from `arrange_maps`."""
    keys = {pool.key[2]: pool.key for pool in reversed(get_pools(cluster))} if cluster else {}
    columns = [(Name(name, keys.get(name)), width) for name, width in layout.pools]
    return {"map": layout, "columns": columns, "cluster": cluster, "title": title, "legend": legend}


def linked_without_tab_stop(text: str, cluster: Cluster | None) -> SafeString:
    url = _get_name_url(text, cluster)
    return format_html('<a href="{}" tabindex="-1">{}</a>', url, text) if url else conditional_escape(text)
