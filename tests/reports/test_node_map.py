"""The node map of earlier releases."""

from collections import Counter

import pytest
from msgspec.structs import replace

from scheduler.analysis.node_tiles import NodeTile, PodGroup, list_tiles
from scheduler.compat.node_map import MAX_POOLS, WIDTH, arrange_maps
from tests.what_if.asking import load
from tests.what_if.manifests import node, pod


def list_labels(layout):
    return {zone: [[placed.label for placed in cell.tiles] for cell in cells] for zone, cells in layout.zones}


def test_a_tile_has_the_place_the_load_and_the_state_of_its_node():
    nodes = [node("a", "z1", labels={"pool": "web"}), node("b", unschedulable=True)]
    first, second = list_tiles(load([*nodes, pod("p", "a", "1")]))
    assert first == NodeTile("a", "z1", "web", cpu=25, pods=1)
    assert (second.state, second.pods) == ("cordoned", 0)


def test_zones_are_rows_and_pools_are_columns_without_what_all_names_share():
    tiles = [
        NodeTile(f"ip-10-0-{number}-7.ec2.internal", f"us-east-1{zone}", pool)
        for number, (zone, pool) in enumerate(["ax", "ay", "by", "by"])
    ]
    added = NodeTile("general-x7k2p", "us-east-1a", "y", state="added")
    before, after = arrange_maps(tiles, [*tiles, added])
    assert list_labels(before) == {"1a": [["ip…0-0-7"], ["ip…0-1-7"]], "1b": [[], ["ip…0-2-7", "ip…0-3-7"]]}
    assert list_labels(after)["1a"] == [["ip…0-0-7"], ["ip…0-1-7", "general-x7k2p"]]
    assert before.pools == after.pools == [("x", 3), ("y", 5)]


@pytest.mark.parametrize(
    ("names", "labels"),
    [
        (["medium-17", "small-42"], ["medium-17", "small-42"]),
        (["10.0.0.9", "10.0.0.10"], ["10.0.0.9", "10.0.0.10"]),
        (["gke-shop-web-3f2a91bc-k2p9", "gke-shop-web-3f2a91bc-x7k2"], ["gke-shop…k2p9", "gke-shop…x7k2"]),
        (["a.ec2.internal", "a.ec2.internal-new-1"], ["a", "a-new-1"]),
        (["db.east", "db.west"], ["db.east", "db.west"]),
    ],
)
def test_labels_lose_only_whole_words_and_stay_distinct(names, labels):
    assert list_labels(arrange_maps([NodeTile(name) for name in names])[0]) == {"": [labels]}


def test_pools_that_an_answer_does_not_concern_are_counted():
    tiles = [NodeTile("a", pool="x", state="lost"), NodeTile("b", pool="y"), NodeTile("c", pool="z")]
    (layout,) = arrange_maps(tiles, folds_pools=True)
    assert layout.pools == [("x", 7), ("other pools", 1)]
    assert layout.zones[0][1][1].folded == [("", "2 nodes")]
    assert [row[0] for row in layout.table.rows] == ["a", "b", "c"]


def test_a_large_map_shows_the_nodes_that_matter_and_counts_the_rest():
    tiles = [NodeTile(f"n{number:04}") for number in range(1_000)]
    changed = [replace(tile, state="lost") if number >= 900 else tile for number, tile in enumerate(tiles)]
    before, after = (layout.zones[0][1][0] for layout in arrange_maps(tiles, changed))
    assert [placed.tile.name for placed in before.tiles] == [f"n{900 + number:04}" for number in range(WIDTH - 1)]
    assert (before.folded, after.folded) == ([("", "989 other")], [("", "900 other"), ("lost", "+89 lost")])


def test_the_smallest_of_many_pools_share_a_column():
    (layout,) = arrange_maps([NodeTile(f"n{number}", pool=f"p{number}") for number in range(20)])
    assert (len(layout.pools), layout.pools[-1][0], sum(width for _, width in layout.pools)) == (
        MAX_POOLS,
        "others",
        WIDTH,
    )


def test_a_map_without_nodes_is_empty():
    assert arrange_maps([])[0].zones == []


def test_a_full_cell_shows_old_and_updated_pods_and_counts_the_rest():
    tiles = [NodeTile(f"n-{number}", "a", "p", groups=[PodGroup("present", 2)]) for number in range(120)]
    pods = {tile.name: Counter({"old pod" if number < 90 else "updated pod": 2}) for number, tile in enumerate(tiles)}
    [(_, [cell])] = arrange_maps(tiles, pods=pods)[0].zones
    assert sum((pods[placed.tile.name] for placed in cell.tiles), Counter()) == {"old pod": 12, "updated pod": 10}
    assert [text for _, text in cell.folded] == ["109 other", "168 old pods", "50 updated pods"]


def test_a_tile_counts_and_rounds_as_the_list_of_nodes_does():
    daemon = pod("agent", "a", "1", owner=("apps/v1", "DaemonSet", "agent"))
    (layout,) = arrange_maps(list_tiles(load([node("a"), pod("p", "a", "1950m"), daemon])))
    ((_, (cell,)),) = layout.zones
    assert cell.tiles[0].description == "a, 2 pods (1 DaemonSet or static), cpu 73%, memory 0%."
