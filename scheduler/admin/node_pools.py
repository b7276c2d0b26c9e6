"""Form field for the nodes of a new cluster: rows with a count, a size and zones."""

from itertools import cycle, islice

from scheduler.admin.columns import ListRows
from scheduler.admin.rows import Column, Row, Rows, build_row_error
from scheduler.engine.errors import Invalid
from scheduler.engine.framework.node_labels import HOSTNAME
from scheduler.engine.objects.base import Manifest
from scheduler.engine.state.node_drafts import draft_node
from scheduler.engine.values import quantity
from scheduler.engine.values.integers import parse_whole_number
from scheduler.engine.volumes.zones import OLD_ZONE, ZONE
from scheduler.manifests.check import validate_manifest
from scheduler.services.node_changes import MAX_CLONES

_SMALLEST = {"cpu": ("1m", "4 or 500m"), "memory": ("1Mi", "16Gi")}


class NodePoolRows(ListRows):
    columns = (
        Column("count", "count"),
        Column("cpu", "cpu"),
        Column("memory", "memory"),
        Column("zones", "zones", is_wide=True),
    )
    noun = "node group"


def build_nodes(rows: Rows, is_classic: bool) -> list[Manifest]:
    """Return node-1, node-2, …, taking each row's zones in turn. Raises `ValidationError`."""
    zone_keys = (ZONE, OLD_ZONE) if is_classic else (ZONE,)
    nodes: list[Manifest] = []
    for index, row in enumerate(rows):
        try:
            zones, size = _list_zones(row, MAX_CLONES - len(nodes)), _read_size(row)
            for zone in zones:
                labels = dict.fromkeys(zone_keys, zone) if zone else {}
                nodes.append(_build_node(f"node-{len(nodes) + 1}", size, labels))
        except Invalid as error:
            raise build_row_error(index, f"Row {index + 1}: {error}") from None
    return nodes


def _list_zones(row: Row, room: int) -> list[str]:
    """Return the zone of each of the row's nodes, or "" for none."""
    number = parse_whole_number(row["count"].strip())
    if number is None:
        raise Invalid("must be a whole number", "count")
    if number > room:
        raise Invalid(f"a new cluster can have at most {MAX_CLONES} nodes", "count")
    return list(islice(cycle(row["zones"].replace(",", " ").split() or [""]), number))


def _read_size(row: Row) -> dict[str, str]:
    size = {resource: row[resource].strip() for resource in _SMALLEST}
    for resource, (smallest, example) in _SMALLEST.items():
        try:
            is_usable = quantity.compare(size[resource], smallest) >= 0
        except Invalid:
            is_usable = False
        if not is_usable:
            expected = f"must be a quantity of at least {smallest}, such as {example}"
            raise Invalid(f'Invalid value: "{size[resource]}": {expected}', resource)
    return size


def _build_node(name: str, size: dict[str, str], labels: dict[str, str]) -> Manifest:
    node = draft_node(None)
    node["metadata"] = {"name": name, "labels": {HOSTNAME: name, **node["metadata"]["labels"], **labels}}
    resources = node["status"]["allocatable"] | size
    node["status"] = {"allocatable": resources, "capacity": dict(resources)}
    if errors := validate_manifest("Node", node):
        raise errors[0]
    return node
