"""Lists a cluster's workloads by their cpu requests, and finds those that run in one place only."""

from collections import Counter, defaultdict
from collections.abc import Collection, Mapping, Sequence
from functools import lru_cache, partial
from typing import NamedTuple

from scheduler.analysis.node_bricks import PictureNode, label_workloads
from scheduler.analysis.workloads import WorkloadSummary, is_workload, summarize_workloads
from scheduler.engine.cluster.pod_info import PodInfo
from scheduler.engine.formatting import compute_percent, format_name
from scheduler.engine.objects import ObjectKey, api_kind
from scheduler.engine.objects.nodes import is_down
from scheduler.engine.objects.pods import is_active
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.families import Family, get_families
from scheduler.engine.state.objects import list_nodes
from scheduler.engine.state.state import SimulationState
from scheduler.engine.values.requests import CPU
from scheduler.models import Cluster
from scheduler.store.cache import LRUCache

_MAX_LISTED = 100  # four screens; the Workloads page has the rest
_LINE_LETTERS = 26  # of the list; a longer line drops its namespace, unless that tells it apart
_MAX_CONFINED = 9  # names below a zone; its dock has more


class _Footprint(NamedTuple):
    """What a workload's active pods request, and the nodes that they are on."""

    milli_cpu: int
    nodes: frozenset[str]


class _Entry(NamedTuple):
    """`percent` is its cpu against that of the largest workload."""

    key: str
    namespace: str
    label: str
    title: str
    figure: str = ""
    percent: int = 0
    is_short: bool = False


class WorkloadIndex(NamedTuple):
    """If one `is_short`, those come first, and the figures are ready and desired replicas instead of pods."""

    entries: Sequence[_Entry]
    total: int
    is_short: bool = False
    has_cpu: bool = False

    @property
    def omitted(self) -> int:
        return self.total - len(self.entries)


class _Standing(NamedTuple):
    """It sorts in the order of the list."""

    is_whole: bool
    negative_cpu: int
    name: tuple[str, str]
    key: ObjectKey
    ready: str
    pods: int


_Summaries = Mapping[ObjectKey, WorkloadSummary]
_summaries: LRUCache[tuple[object, ...], _Summaries] = LRUCache(1)


def recall_summaries(cluster: Cluster, state: Simulation) -> _Summaries:
    """Summarize the workloads of a stored state once for both lists of a frame."""
    return _summaries.get_or_create((cluster.pk, cluster.created, state.seq), lambda: summarize_workloads(state))


def _measure_family(state: SimulationState, family: Family) -> _Footprint:
    def measure(_: Family) -> _Footprint:
        pods, bound = list(filter(is_active, family.pods)), state.cluster.pods
        usages = Counter([(bound.get(pod.key) or PodInfo(pod)).placed for pod in pods])
        milli_cpu = sum(number * dict(usage.requested).get(CPU, 0) for usage, number in usages.items())
        return _Footprint(milli_cpu, frozenset({pod.spec.node_name for pod in pods if pod.spec.node_name}))

    return family.recall(measure, name=_Footprint)


def _build_entry(key: ObjectKey, label: str) -> _Entry:
    return _Entry("/".join(key), key[1], label, f"{api_kind(key[0])} {format_name(key)}")


def _read_standing(state: SimulationState, summaries: _Summaries, family: Family) -> _Standing:
    key, summary = family.key, summaries[family.key]
    milli_cpu = _measure_family(state, family).milli_cpu
    return _Standing(not summary.health.is_short, -milli_cpu, key[1:], key, summary.figure, len(summary.pods))


@lru_cache(maxsize=2048)  # some 20 lists; a step changes few entries
def _build_listed_entry(standing: _Standing, label: str, is_unique: bool, largest: int, shows_ready: bool) -> _Entry:
    figure = standing.ready if shows_ready else f"{standing.pods:,}"
    percent = compute_percent(-standing.negative_cpu, largest)
    entry = _build_entry(standing.key, label)._replace(figure=figure, percent=percent, is_short=not standing.is_whole)
    if is_unique and len(entry.namespace + label + figure) > _LINE_LETTERS:
        return entry._replace(namespace="")
    return entry


@lru_cache(maxsize=4)  # few steps add or remove a workload
def _recall_labels(owners: tuple[ObjectKey, ...]) -> tuple[Mapping[ObjectKey, str], Mapping[str, int]]:
    """Return each owner's label, and how many owners have each label."""
    labels = label_workloads(owners)
    return labels, Counter(labels.values())


def build_workload_index(state: SimulationState, summaries: _Summaries | None = None) -> WorkloadIndex:
    """Pass the result of `summarize_workloads` if it is at hand."""
    families, summaries = get_families(state).by_owner, summaries or summarize_workloads(state)
    read = partial(_read_standing, state, summaries)
    standings = [families[key].recall(read, [summaries[key]], _Standing) for key in filter(is_workload, summaries)]
    standings.sort()
    is_short = bool(standings) and not standings[0].is_whole
    largest = -min([standing.negative_cpu for standing in standings], default=0)
    labels, uses = _recall_labels(tuple(families))
    entries = [
        _build_listed_entry(standing, labels[standing.key], uses[labels[standing.key]] == 1, largest, is_short)
        for standing in standings[:_MAX_LISTED]
    ]
    return WorkloadIndex(entries, len(standings), is_short, largest > 0)


def _list_movable(state: SimulationState) -> list[Family]:
    """Return each workload but DaemonSets."""
    families = get_families(state).by_owner
    return [family for key, family in families.items() if not family.is_node_bound and is_workload(key)]


def _sort_by_size(state: SimulationState, families: list[Family]) -> list[ObjectKey]:
    ordered = sorted(families, key=lambda family: (-_measure_family(state, family).milli_cpu, family.key[1:]))
    return [family.key for family in ordered]


def list_confined_workloads(state: SimulationState, node_names: Collection[str]) -> list[ObjectKey]:
    """Return the workloads that run on these nodes and on no other, the largest first."""
    ready, names = {node.name for node in list_nodes(state) if not is_down(node)}, frozenset(node_names)
    places = {family: _measure_family(state, family).nodes & ready for family in _list_movable(state)}
    return _sort_by_size(state, [family for family, nodes in places.items() if nodes and nodes <= names])


def index_confined_workloads(state: SimulationState, nodes: Sequence[PictureNode]) -> dict[str, WorkloadIndex]:
    """Return for each zone the workloads that run only there. It is empty if none does, or there is one zone."""
    zones = sorted({node.zone for node in nodes if not node.joins_us} - {""})
    if len(zones) < 2:
        return {}
    zone_of = {node.name: node.zone for node in nodes if node.state not in ("lost", "not-ready")}

    def find_only_zone(family: Family) -> str:
        used = {zone_of[name] for name in _measure_family(state, family).nodes if name in zone_of}
        return used.pop() if len(used) == 1 else ""

    confined, version = defaultdict[str, list[Family]](list), state.cluster.get_version("Node")
    for family in _list_movable(state):
        if zone := family.recall(find_only_zone, version, "only zone"):
            confined[zone].append(family)
    if not confined:
        return {}
    labels, _ = _recall_labels(tuple(get_families(state).by_owner))
    indexes = {}
    for zone in zones:
        keys = _sort_by_size(state, confined[zone])
        indexes[zone] = WorkloadIndex([_build_entry(key, labels[key]) for key in keys[:_MAX_CONFINED]], len(keys))
    return indexes
