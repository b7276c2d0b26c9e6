"""Places a node's pods on its track, so that the area of each is its cpu request."""

from collections import defaultdict
from collections.abc import Callable, Hashable, Iterable, Sequence
from typing import NamedTuple

from scheduler.analysis.node_bricks import Brick

_SIMILAR_SHARE = 0.6  # of a stack's first block; a smaller one would be too low for its name
_MIN_WIDTH_PX = 4  # a narrower block can be neither seen nor clicked
_MAX_UNSIZED = 24  # dots or equal bricks; two lines of 12 dots take a third of a card
_KIND_ORDER = {"daemon": 0, "volume": 1, "replica": 2}


class Block(NamedTuple):
    """One or several pods that are drawn as one. Its box is in shares of the track."""

    bricks: tuple[Brick, ...]
    x: float = 0
    y: float = 0
    width: float = 0
    height: float = 1

    @property
    def first(self) -> Brick:
        return self.bricks[0]

    @property
    def milli_cpu(self) -> int:
        return _sum_cpu(self.bricks)

    @property
    def workloads(self) -> list[str]:
        return list(dict.fromkeys(brick.workload for brick in self.bricks))

    @property
    def kind(self) -> str:
        return self.first.kind if all(brick.kind == self.first.kind for brick in self.bricks) else "replica"

    @property
    def is_terminating(self) -> bool:
        return all(brick.is_terminating and brick.mark != "leaves" for brick in self.bricks)

    @property
    def label(self) -> str:
        if len(self.bricks) == 1:
            return self.first.label
        if len(self.workloads) == 1:
            return f"{self.first.label} ×{len(self.bricks):,}"
        return "DaemonSets" if self.kind == "daemon" else f"{len(self.bricks):,} more"


class Track(NamedTuple):
    """`dots` request no cpu. The `displaced` pods leave, and others have taken the room for their outlines."""

    blocks: list[Block]
    dots: list[Block]
    displaced: list[Brick]

    @property
    def end(self) -> float:
        return max((block.x + block.width for block in self.blocks), default=0)


def fill_track(bricks: Sequence[Brick], allocatable: int, lanes: int, width_px: float) -> Track:
    """Lay out a track of `lanes` lanes. Pods that leave keep their places, unless arriving ones need the room."""
    present = [brick for brick in bricks if brick.mark != "leaves"]
    whole = max(allocatable, _sum_cpu(present), 1)
    displaced = []
    if _sum_cpu(bricks) > whole:
        displaced = [brick for brick in bricks if brick.mark == "leaves"]
        bricks = present
    least_cpu = _MIN_WIDTH_PX * whole / (width_px * lanes)
    singles = _list_singles(bricks)
    blocks = _merge(singles, lambda block: block.kind == "daemon", lambda _: None)
    dots = _limit_unsized([block for block in blocks if not block.milli_cpu])
    blocks = [block for block in blocks if block.milli_cpu]

    def is_sliver(block: Block) -> bool:
        return block.milli_cpu < least_cpu and block.kind != "daemon"

    blocks = _merge(blocks, is_sliver, lambda block: block.first.workload)
    blocks = _merge(blocks, is_sliver, lambda _: None)
    return Track(_place_stacks(_build_stacks(blocks, lanes), whole), dots, displaced)


def list_equal_blocks(bricks: Sequence[Brick]) -> list[Block]:
    """Return the blocks of a node whose pods are all drawn in one size."""
    return _limit_unsized(_list_singles(bricks))


def group_by_workload(bricks: Iterable[Brick]) -> list[Block]:
    return _merge(_list_singles(bricks), lambda _: True, lambda block: block.first.workload)


def _sum_cpu(bricks: Iterable[Brick]) -> int:
    return sum(brick.milli_cpu for brick in bricks)


def _list_singles(bricks: Iterable[Brick]) -> list[Block]:
    return sorted((Block((brick,)) for brick in bricks), key=_rank_block)


def _rank_block(block: Block) -> tuple[bool, int, int, str, str]:
    return block.first.mark == "arrives", _KIND_ORDER[block.kind], -block.milli_cpu, block.first.label, block.first.key


def _merge(
    blocks: list[Block], may_merge: Callable[[Block], bool], identify: Callable[[Block], Hashable]
) -> list[Block]:
    """Join the blocks that may merge and have the same identity and mark."""
    groups = defaultdict[Hashable, list[Brick]](list)
    merged = []
    for block in blocks:
        if may_merge(block):
            groups[block.first.mark, identify(block)] += block.bricks
        else:
            merged.append(block)
    merged += [Block(tuple(bricks)) for bricks in groups.values()]
    return sorted(merged, key=_rank_block)


def _limit_unsized(blocks: list[Block]) -> list[Block]:
    if len(blocks) > _MAX_UNSIZED:
        blocks = _merge(blocks, lambda _: True, lambda block: block.first.workload)
    rest = _merge(blocks[_MAX_UNSIZED - 1 :], lambda _: True, lambda _: None)
    return blocks[: _MAX_UNSIZED - 1] + rest


def _build_stacks(blocks: list[Block], lanes: int) -> list[list[Block]]:
    stacks: list[list[Block]] = []
    for block in blocks:
        if stacks and len(stacks[-1]) < lanes and _is_similar(stacks[-1][0], block):
            stacks[-1].append(block)
        else:
            stacks.append([block])
    return stacks


def _is_similar(top: Block, block: Block) -> bool:
    if (top.first.mark == "arrives") != (block.first.mark == "arrives"):
        return False
    return top.kind == block.kind and block.milli_cpu >= _SIMILAR_SHARE * top.milli_cpu


def _place_stacks(stacks: list[list[Block]], whole: int) -> list[Block]:
    placed = []
    left = 0
    for stack in stacks:
        size = sum(block.milli_cpu for block in stack)
        above = 0
        for block in stack:
            placed.append(Block(block.bricks, left / whole, above / size, size / whole, block.milli_cpu / size))
            above += block.milli_cpu
        left += size
    return placed
