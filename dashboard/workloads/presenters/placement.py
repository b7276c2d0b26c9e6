"""The map of where a workload's pods run, which marks the simulated ones, and the changes that would move them."""

from collections import Counter, defaultdict
from collections.abc import Collection
from dataclasses import replace

from scheduler.analysis.causes import Remedy
from scheduler.analysis.lives.ownership import Ownership, read_version
from scheduler.analysis.node_tiles import PodGroup, list_tiles
from scheduler.analysis.placement.workloads import WorkloadPlacement
from scheduler.analysis.workloads import WorkloadSummary, build_sample_pod
from scheduler.engine.labels.nodes import RequiredNodeAffinity
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.objects import list_nodes
from scheduler.engine.state.state import SimulationState
from scheduler.fixes.placement import find_pattern_fixes
from scheduler.fixes.report import list_changes
from scheduler.fixes.trial import build_lookup
from scheduler.manifests.diff import diff_change
from scheduler.reports.node_map import MapLayout, arrange_maps
from scheduler.selectors.edits import EditLog
from scheduler.services.fixes import build_placement_remedy


def map_placement(
    state: SimulationState, workload: WorkloadSummary, simulated: Collection[str], log: EditLog
) -> MapLayout:
    """Draw only the workload's pods, and dim the nodes that its node selector or affinity excludes."""
    pods = Counter((pod.node_name, pod.key in simulated) for pod in workload.pods)
    sample = build_sample_pod(state, workload.key)
    affinity = RequiredNodeAffinity.of(sample) if sample else None
    excluded = {node.name for node in list_nodes(state) if affinity and not affinity.matches(node.name, node.labels)}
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


def _count_versions(workload: WorkloadSummary) -> defaultdict[str, Counter[str]]:
    """Count each node's pods as "old pod" and "updated pod" during a rollout, and otherwise as "pod"."""
    ownership = Ownership()
    for key, member in workload.members.items():
        ownership.put(key, member)
    current = set(filter(None, map(ownership.find_version, workload.members)))
    is_known = bool(current) and all(map(read_version, workload.pods))
    old = {pod.key for pod in workload.pods if is_known and read_version(pod) not in current}
    other_noun = "updated pod" if old else "pod"
    counts = defaultdict[str, Counter[str]](Counter)
    for pod in workload.pods:
        counts[pod.node_name]["old pod" if pod.key in old else other_noun] += 1
    return counts


def present_fixes(state: Simulation, placement: WorkloadPlacement, context: str) -> list[tuple[Remedy, str]]:
    """Return each fix, with its YAML diff if it has no commands. `context` is the kubeconfig context for those."""
    fixes = []
    for tried in find_pattern_fixes([summary.pattern for summary in placement.replays]):
        changes = (
            ()
            if tried.commands or not tried.result.fits
            else list_changes(tried.result.plan.changes, build_lookup(state))
        )
        diff = "\n".join(line for change in changes for line in diff_change(change, masked=True))
        remedy = build_placement_remedy(state, tried).add_context(context)
        if remedy.works and remedy.is_workaround:  # the pods ran before, so that they all get a node is no success
            remedy = replace(remedy, works=None)
        fixes.append((remedy, diff))
    return fixes
