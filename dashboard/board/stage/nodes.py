"""The part of a small cluster's rows that holds still: the nodes with taints, labels and pods, and the workloads."""

from functools import partial

from dashboard.board.picture.moments import read_board_nodes
from dashboard.board.stage.schemas import StageRows, StageWorkload
from dashboard.board.stage.start import RunStart
from dashboard.cycles.presenters.pod_needs import list_pod_needs
from dashboard.cycles.rows.bars import assemble_bar, describe_amount, present_pod
from dashboard.cycles.rows.nodes import describe_nodes, format_labels, list_label_keys
from dashboard.cycles.rows.schemas import BarPod, NodeRow
from scheduler import store
from scheduler.analysis.node_bricks import Brick, PictureNode, shorten_key
from scheduler.analysis.workloads import is_workload, summarize_workloads
from scheduler.engine.cluster.node_info import NodeInfo
from scheduler.engine.cluster.pod_info import PodInfo
from scheduler.engine.objects import Node, Pod, Workload, api_kind
from scheduler.engine.objects.base import read_field
from scheduler.engine.objects.pods import is_active
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.families import Family, get_families
from scheduler.models import Cluster
from scheduler.reports.picture.wording import describe_gpus
from scheduler.reports.short_names import shorten_names
from scheduler.store.cache import LRUCache

_RULE_LABELS = ("requires", "prefers", "tolerates")
_rows: LRUCache[tuple[store.Identity, int], StageRows] = LRUCache(64)
_nodes: LRUCache[tuple[object, ...], NodeRow] = LRUCache(512)  # the rows of some 40 clusters; a step changes few


def load_stage_rows(cluster: Cluster, seq: int, start: RunStart) -> StageRows:
    def read_rows() -> StageRows:
        with store.reading(cluster.pk, seq) as state:
            return _present_rows(cluster, state, start)

    return _rows.get_or_create((store.get_identity(cluster.pk), seq), read_rows)


def _present_rows(cluster: Cluster, state: Simulation, start: RunStart) -> StageRows:
    drawn = read_board_nodes(cluster.pk, state, start.resources[0], has_bricks=True)
    joined = [node for node in drawn if not node.joins_us]
    nodes = [node for node in joined if node.name in start.imported_nodes]
    nodes.sort(key=lambda node: (not node.zone, node.zone, node.name))
    nodes += [node for node in joined if node.name not in start.imported_nodes]
    read_keys = {key for family in get_families(state).by_owner.values() for key in family.recall(_collect_label_keys)}
    label_keys = sorted(start.edited_labels) + sorted(read_keys - start.edited_labels)
    short_names = shorten_names([node.name for node in nodes])
    rows: list[NodeRow] = []
    for node in nodes:
        info = state.cluster.infos[node.name]
        row = _nodes.get_or_create((node, start, *info.pods), partial(_present_node, info, node, start))
        rows.append({**row, "short": short_names[node.name], "labels": format_labels(info.node or Node(), label_keys)})
    return {
        "title": describe_nodes(len(nodes), {node.zone for node in nodes}),
        "resources": list(map(shorten_key, start.resources)),
        "start_count": start.node_count,
        "nodes": rows,
        "workloads": _list_workloads(state),
    }


def _collect_label_keys(family: Family) -> set[str]:
    return {key for pod in family.pods if not pod.is_finished for key in list_label_keys(pod)}


def _present_node(info: NodeInfo, drawn: PictureNode, start: RunStart) -> NodeRow:
    gpus = [describe_gpus(drawn.gpus, drawn.gpu_name)] if drawn.gpus.allocatable else []
    bricks = {brick.key: brick for brick in drawn.bricks or ()}
    pods = [_present_brick(pod, bricks[pod.key], start) for pod in info.pods]
    pods.sort(key=lambda pod: (pod["is_new"], -pod["amounts"][0], pod["key"]))
    return {
        "name": drawn.name,
        "zone": drawn.zone,
        "facts": gpus + [text for name, text in drawn.facts if name not in ("zone", "type", "pool")],
        "flags": [flag for flag in drawn.flags if "taint" not in flag],
        "taints": list(drawn.taints),
        "bar": assemble_bar(info, pods, start.resources, list(start.scale)),
    }


def _present_brick(info: PodInfo, brick: Brick, start: RunStart) -> BarPod:
    return {
        **present_pod(info, start.resources),
        "workload": brick.workload,
        "label": brick.label,
        "colour": brick.colour,
        "subset": brick.subset,
        "tag": brick.tag,
        "is_unready": brick.is_unready,
        "is_new": start.earlier_pods is not None and (brick.key, brick.uid) not in start.earlier_pods,
    }


def _list_workloads(state: Simulation) -> list[StageWorkload]:
    families = get_families(state).by_owner
    owners = sorted(filter(is_workload, families), key=lambda owner: owner[1:])
    summaries = summarize_workloads(state) if owners else {}
    return [
        {
            "key": "/".join(owner),
            "requests": families[owner].recall(_describe_requests),
            "rules": families[owner].recall(_describe_rules),
            "figure": summaries[owner].figure,
            "is_short": summaries[owner].health.is_short,
        }
        for owner in owners
        if owner in summaries
    ]


def _describe_rules(family: Family) -> str:
    """Return the kind of a workload whose template has rules about nodes, and those rules."""
    workload = family.members.get(family.key)
    if not isinstance(workload, Workload) or not workload.spec.template:
        return ""
    pod = read_field({"spec": workload.spec.template.get("spec")}, Pod, Pod())
    rules = [f"{need['label']} {need['text']}" for need in list_pod_needs(pod) if need["label"] in _RULE_LABELS]
    return f"{api_kind(family.key[0])} · {'; '.join(rules)}" if rules else ""


def _describe_requests(family: Family) -> str:
    sizes = {tuple(sorted(PodInfo(pod).requests.items())) for pod in family.pods if is_active(pod)}
    if len(sizes) != 1:
        return ""
    amounts = [describe_amount(resource, amount).removesuffix(" memory") for resource, amount in sizes.pop() if amount]
    return f"{', '.join(amounts)} each" if amounts else "no requests"
