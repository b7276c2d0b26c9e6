"""Renders one node with its pods as bricks, as a card or as a wide row.

The content security policy allows no inline style, so each brick's box is a `foreignObject`. Its height is in
lanes of 1em, because WebKit gives its content no height from a percentage.
"""

from functools import lru_cache
from typing import Any, NamedTuple

from scheduler.analysis.node_bricks import Load, PictureNode
from scheduler.reports.picture.fragments import Fragment, render_line
from scheduler.reports.picture.stacking import Block, Track, fill_track, group_by_workload, list_equal_blocks
from scheduler.reports.picture.wording import (
    FULL_PERCENT,
    STATE_WORDS,
    describe_block,
    describe_gpus,
    describe_node,
    describe_scarcity,
)

_CARD_PX = 325  # the width of a card's track in a window of 1440 px
_ROW_PX = 560  # that of the widest row's track
_LETTER_PX = 6.3  # a generous average for a row's bricks, whose padding takes 1.5 letters
_MIN_CAPTION_PX = 90  # an arrow and a usual name
_MIN_NAMED_LANES = 0.72  # 11.5 of a lane's 16 px hold a line of text
_DOT_PX = 10  # as in cluster-picture.css
_MAX_GPU_SQUARES = 8  # more cannot be counted at a glance
_CACHED_CARDS = 1024  # some 20 pictures; a step changes few nodes


class CardStyle(NamedTuple):
    """What all cards of a picture share. `meanings` has the words for the bricks' marks."""

    is_row: bool
    is_equal: bool
    is_selectable: bool
    names_every_brick: bool
    meanings: tuple[tuple[str, str], ...]


class Card(NamedTuple):
    """A node with what follows from its neighbours. The widths are shares of a row."""

    node: PictureNode
    label: str
    facts: str
    url: str = ""
    lanes: int = 1
    cpu_width: float = 1
    memory_width: float = 1
    shows_before: bool = False


@lru_cache(maxsize=_CACHED_CARDS)
def render_card(card: Card, style: CardStyle) -> Fragment:
    node = card.node
    bricks = node.bricks or ()
    if style.is_equal:
        track = Track(list_equal_blocks(bricks), [], [])
    else:
        track = fill_track(bricks, node.cpu.allocatable, card.lanes, _measure_track(card, style))
    captioned = _list_captioned(track, card, style)
    context = {
        "card": card,
        "node": node,
        "style": style,
        "description": describe_node(node),
        "flags": ", ".join(_list_flags(node, style)),
        "state_word": STATE_WORDS.get(node.state, ""),
        "figures": list_figures(node.cpu, node.memory),
        "gpus": describe_gpus(node.gpus, node.gpu_name) if node.gpus.allocatable else "",
        "gpu_squares": _list_gpu_squares(node.gpus),
        "blocks": [_present_block(block, card, style, is_captioned=block in captioned) for block in track.blocks],
        "dots": [_present_block(block, card, style) for block in track.dots],
        "displaced": ", ".join(block.label for block in group_by_workload(track.displaced)),
        "leaves": dict(style.meanings)["leaves"],
        "unnamed": _write_caption(captioned),
        "scarcity": describe_scarcity(node),
        **_measure_parts(track, card, style),
    }
    return Fragment(render_line("picture/_node.html", context), _list_signs(node, track, style))


def list_figures(*loads: Load) -> list[tuple[str, bool]]:
    """Return each load's percentage, and whether it is nearly full."""
    return [(f"{load.percent}%" if load.allocatable else "–", load.percent >= FULL_PERCENT) for load in loads]


def _measure_track(card: Card, style: CardStyle) -> float:
    return _ROW_PX * card.cpu_width if style.is_row else _CARD_PX


def _format_share(share: float) -> str:
    return f"{round(100 * share, 2):g}%"


def _measure_parts(track: Track, card: Card, style: CardStyle) -> dict[str, str]:
    node = card.node
    end = track.end if node.bricks is not None else min(node.cpu.percent / 100, 1)
    dots_width = _DOT_PX * (len(track.dots) // min(card.lanes, 2) + 2) / _measure_track(card, style)
    if track.dots:
        end = max(min(end, 1 - dots_width), 0)  # on a full node, they lie over the last bricks
    shares = {
        "end": end,
        "free": max(1 - end, 0),
        "cpu_width": card.cpu_width,
        "memory_width": card.memory_width,
        "memory_used": min(node.memory.percent / 100, 1),
    }
    return {name: _format_share(share) for name, share in shares.items()}


def _list_flags(node: PictureNode, style: CardStyle) -> list[str]:
    """The state word says that a node is not ready, and a card's facts that it is tainted."""
    flags = [flag for flag in node.flags if flag != "NotReady" or node.state not in STATE_WORDS]
    if style.is_row:
        return flags
    return [flag for flag in flags if "taint" not in flag and flag != node.note]


def _list_gpu_squares(gpus: Load) -> list[bool]:
    if gpus.allocatable > _MAX_GPU_SQUARES:
        return []
    return [place < gpus.requested for place in range(gpus.allocatable)]


def _has_room_for_name(block: Block, card: Card) -> bool:
    return block.width * card.cpu_width * _ROW_PX >= _LETTER_PX * (len(block.label) + 1.5)


def _list_captioned(track: Track, card: Card, style: CardStyle) -> list[Block]:
    """Return the blocks that are too small for their names, if a row's free space has room to list them."""
    if not style.is_row or style.is_equal:
        return []
    if (1 - track.end) * _measure_track(card, style) < _MIN_CAPTION_PX:
        return []
    blocks = [block for block in (*track.blocks, *track.dots) if block.kind != "daemon"]
    return [block for block in blocks if not _has_room_for_name(block, card)]


def _write_caption(blocks: list[Block]) -> list[Block]:
    """Return a block for each workload, in the order in which they are drawn."""
    bricks = [brick for block in blocks for brick in block.bricks]
    return sorted(group_by_workload(bricks), key=lambda group: bricks.index(group.first))


def _is_named(block: Block, card: Card, style: CardStyle) -> bool:
    if style.is_equal:
        return True
    if not block.milli_cpu or block.height * card.lanes < _MIN_NAMED_LANES:
        return False
    return style.names_every_brick or bool(block.first.mark)


def _present_block(block: Block, card: Card, style: CardStyle, *, is_captioned: bool = False) -> dict[str, Any]:
    first = block.first
    return {
        "x": _format_share(block.x),
        "y": _format_share(block.y),
        "width": _format_share(block.width),
        "height": f"{round(block.height * card.lanes, 4):g}em",
        "kind": block.kind,
        "mark": first.mark,
        "colour": first.colour if all(brick.colour == first.colour for brick in block.bricks) else 0,
        "is_terminating": block.is_terminating and not card.node.is_down,
        "label": block.label if not is_captioned and _is_named(block, card, style) else "",
        "count": len(block.bricks) if len(block.bricks) > 1 else 0,
        "title": describe_block(block, dict(style.meanings)),
        "workloads": " ".join(block.workloads),
        "selection": _choose_selection(block, card.node) if style.is_selectable else "",
    }


def _choose_selection(block: Block, node: PictureNode) -> str:
    if len(block.bricks) == 1:
        return f"pod:{block.first.key}"
    if len(block.workloads) == 1:
        return f"workload:{block.first.workload}"
    return f"node:{node.name}"


def _list_signs(node: PictureNode, track: Track, style: CardStyle) -> frozenset[str]:
    if node.bricks is None:
        return frozenset({"whole"})
    signs = {"dot"} if track.dots else set()
    if track.displaced:
        signs.add("leaves")
    for block in (*track.blocks, *track.dots):
        signs.add("equal" if style.is_equal else "replica")
        if block.first.mark:
            signs.add(block.first.mark)
        elif node.is_down:
            signs.add(node.state)
        elif block.kind != "replica":
            signs.add(block.kind)
        if block.is_terminating and not node.is_down:
            signs.add("terminating")
    return frozenset(signs)
