"""How the picture lays out nodes and bricks."""

from collections import Counter

import pytest
from django.utils.html import strip_tags
from msgspec.structs import replace

from scheduler.analysis.nodes.node_bricks import Brick, Load, PictureNode, mark_changes
from scheduler.reports.picture.cluster import PictureOptions, draw_cluster
from scheduler.reports.picture.plan import Plan
from scheduler.reports.picture.stacking import fill_track
from tests.reports.drawn_picture import read_drawn_nodes

GIB = 1 << 30


def pods(label, milli_cpu, number=1, **fields):
    return [Brick(f"ns/{label}-{at}", f"Deployment/ns/{label}", label, milli_cpu, **fields) for at in range(number)]


def node(bricks=(), name="n", cpu=4000, **fields):
    loads = {"memory": Load(0, 16 * GIB), "pods": Load(len(bricks), 110)}
    used = Load(sum(brick.milli_cpu for brick in bricks), cpu)
    return PictureNode(name, cpu=used, bricks=tuple(bricks), **(loads | fields))


def draw(*nodes, options=None):
    return read_drawn_nodes(draw_cluster(nodes, options).html)


def draw_large(*nodes):
    return draw(*nodes, options=PictureOptions(plan=Plan(nodes, is_board=True)))


def list_boxes(drawn):
    return [(brick.label, brick.box) for brick in drawn.bricks]


def test_bricks_go_largest_first_in_stacks_of_similar_size():
    drawn = draw(node([*pods("c", 400), *pods("d", 200), *pods("b", 600), *pods("a", 1000)]))["n"]
    assert list_boxes(drawn) == [
        ("a", (0, 0, 0.4, 0.625)),
        ("b", (0, 0.625, 0.4, 0.375)),
        ("c", (0.4, 0, 0.1, 1)),
        ("d", (0.5, 0, 0.05, 1)),
    ]


def test_daemon_sets_share_the_first_block_and_volumes_follow():
    daemons = [*pods("proxy", 100, kind="daemon"), *pods("logs", 0, kind="daemon")]
    drawn = draw(node([*pods("web", 1000), *pods("db", 900, kind="volume"), *daemons]))["n"]
    assert [(brick.label, brick.pods) for brick in drawn.bricks] == [("DaemonSets", 2), ("db", 1), ("web", 1)]


def test_slivers_merge_by_workload_and_then_all_together():
    others = [brick for at in range(10) for brick in pods(f"job{at}", 10)]
    drawn = draw(node([*pods("worker", 10, 60), *pods("preview", 10, 40), *others]))["n"]
    assert [brick.label for brick in drawn.bricks] == ["worker ×60", "preview ×40", "10 more"]
    assert "no pod slot left" in drawn.text


def test_an_overcommitted_node_shrinks_its_bricks():
    drawn = draw(node(pods("web", 1000, 6)))["n"]
    assert sum(brick.area for brick in drawn.bricks) == pytest.approx(1, abs=0.001)
    assert "150%" in drawn.words


@pytest.mark.parametrize(("idle", "labels"), [(2, ["web", "web", "", ""]), (3, ["web", "web", "idle", "idle", "idle"])])
def test_pods_without_a_request_are_dots_unless_they_are_most(idle, labels):
    picture = draw_cluster([node([*pods("web", 500, 2), *pods("idle", 0, idle)])])
    assert [brick.label for brick in read_drawn_nodes(picture.html)["n"].bricks] == labels
    assert ("not to scale" in picture.legend) == (idle == 3)
    assert ("sized by its cpu request" in picture.legend) == (idle == 2)


def test_a_row_names_the_workloads_whose_bricks_are_too_small():
    drawn = draw_large(node([*pods("web", 2000), *pods("metrics-server", 20, 2)]))["n"]
    assert "metrics-server ×2" in drawn.text
    assert "web" not in drawn.words
    assert [brick.label for brick in drawn.bricks] == ["web", "…", "", ""]


@pytest.mark.parametrize("size", [2, 13, 24])
def test_equal_requests_have_equal_lengths_up_to_24_nodes(size):
    nodes = [node(pods("web", 700, 5), f"n{at}", (4000, 7000)[at % 2], taints=("a=b:NoExecute",)) for at in range(size)]
    lengths = Counter()
    for name, drawn in draw_large(*nodes).items():
        assert "a=b:NoExecute" in drawn.words
        for brick in drawn.bricks:
            lengths[name, brick.attributes["title"]] += brick.box[2]
    assert len(lengths) == 5 * size
    assert min(lengths.values()) == pytest.approx(max(lengths.values()), abs=0.001)


@pytest.mark.sweep
@pytest.mark.parametrize(("size", "cpu"), [(4, 100), (14, 0), (30, 100), (30, 0)])
def test_a_plan_keeps_heights_and_puts_arrivals_last_in_their_order(size, cpu):
    before = [node(pods("web", cpu), f"n{at}", zone="ab"[at % 2]) for at in range(size)]
    options = PictureOptions(plan=Plan(before, is_board=True))
    late = [*pods("big", 2000, started_us=2), *pods("small", 900, started_us=1), *pods("many", 10, 40, started_us=3)]
    added = [node(name=f"new{at}", zone="b") for at in range(99, 0, -1)]
    after = [node([*late, *before[0].bricks], "n0", zone="a"), *before[2:], *added]
    first, last = draw(*before, options=options), draw(*mark_changes(before, after, marks_pods=False), options=options)
    assert list(last) == [*first, *(one.name for one in added)]
    assert [last[name].lanes for name in first] == [card.lanes for card in first.values()]
    workloads = [brick.attributes["data-workload"].rpartition("/")[2] for brick in last["n0"].bricks]
    assert list(dict.fromkeys(workloads)) == ["web", "small", "big", "many"]


def test_a_card_is_as_high_as_its_node_is_large():
    sizes = (2, 4, 4, 4, 8, 12, 96, 4)
    drawn = list(draw(*(node(name=f"n{at}", cpu=1000 * size) for at, size in enumerate(sizes))).values())
    assert [card.lanes for card in drawn] == [1, 2, 2, 2, 4, 6, 4, 2]
    assert [at for at, card in enumerate(drawn) if "not to scale" in card.text] == [6]


@pytest.mark.parametrize(
    ("loads", "text"),
    [
        ({"memory": Load(int(14.61 * GIB), 16 * GIB)}, "≈1.39Gi left"),
        ({"memory": Load(17 * GIB, 16 * GIB)}, "no memory left"),
        ({"pods": Load(109, 110)}, "1 pod slot left"),
        ({"gpus": Load(4, 4), "gpu_name": "gpu"}, "no gpu left"),
    ],
)
def test_the_free_space_says_what_runs_out_before_cpu(loads, text):
    assert draw(node(pods("web", 1000), **loads))["n"].text.endswith(text)
    assert "left" not in draw(node(pods("web", 5000), **loads))["n"].words


def test_a_change_moves_no_brick_while_there_is_room():
    before = node([*pods("a", 500, 2), *pods("b", 400, 2)])
    after = node([*pods("a", 500), *pods("b", 400, 2), *pods("big", 2000)])
    changed = draw(*mark_changes([before], [after]))["n"]
    assert list_boxes(changed)[:4] == list_boxes(draw(before)["n"])
    assert [brick.mark for brick in changed.bricks] == ["", "leaves", "", "", "arrives"]


def test_a_victim_is_named_when_its_room_is_taken():
    drawn = draw(*mark_changes([node(pods("filler", 2000, 2))], [node(pods("urgent", 3000))]))["n"]
    assert list_boxes(drawn) == [("urgent", (0, 0, 0.75, 1))]
    assert "filler ×2" in drawn.text


@pytest.mark.parametrize(("size", "layout"), [(48, "cards"), (49, "gauges")])
def test_added_nodes_go_last_and_keep_the_layout(size, layout):
    before = [node(name=f"n{at}", zone="ab"[at % 2]) for at in range(size)]
    plain = draw_cluster(before)
    grown = draw_cluster(mark_changes(before, [node(name="added", zone="b"), *before]))
    assert (plain.layout, grown.layout) == (layout, layout)
    assert list(read_drawn_nodes(grown.html)) == [*read_drawn_nodes(plain.html), "added"]
    assert draw_cluster(mark_changes(before, before)) == plain


def test_a_gauge_shows_its_share_and_what_became_of_it():
    before = [node(pods("web", 2000), f"n{at}") for at in range(60)]
    after = [node(pods("web", 2000, 2), "n0"), node(pods("tiny", 1), "n1"), replace(before[2], state="not-ready")]
    picture = draw_cluster(mark_changes(before, [*after, *before[4:]]))
    gauges = [drawn.attributes for drawn in read_drawn_nodes(picture.html).values()][:5]
    assert [gauge["data-level"] for gauge in gauges] == ["20", "1", "10", "0", "10"]
    assert [gauge.get("data-sign") for gauge in gauges] == ["gain", "loss", "down", "removed", None]
    assert "60 nodes 1 lost 1 removed" in " ".join(strip_tags(picture.html).split())
    assert "web" not in picture.html


@pytest.mark.parametrize("size", [1, 30, 60])
def test_names_stay_text(size):
    text = '"><script>'
    fields = {"zone": text, "pool": text, "note": text, "detail": text, "flags": (text,)}
    nodes = [node(pods(text, 1000, subset=text, colour=1), f"{text}{at}", **fields) for at in range(size)]
    picture = draw_cluster(nodes)
    assert "<script" not in picture.html + picture.legend
    assert read_drawn_nodes(picture.html).keys() == {one.name for one in nodes}


def test_a_node_that_offers_nothing_has_no_percentages():
    assert draw(PictureNode("n", bricks=()))["n"].words[-2:] == ["–", "–"]


def test_arrivals_share_the_free_room_and_the_rest_are_displaced():
    arrivals = pods("new", 1000, 3, mark="would-arrive")
    track = fill_track([*pods("old", 2000), *arrivals], 4000, lanes=1, width_px=300)
    assert (track.displaced, track.end) == (arrivals[2:], 1)
