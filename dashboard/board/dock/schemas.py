"""What the dock shows."""

from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

from dashboard.board.dock.offers import Offers
from scheduler.engine.objects import ObjectKey, Pod


class DockRow(NamedTuple):
    """A pod or a workload. `select` is what a click selects, and `status` is "" while all is well."""

    select: str
    name: str
    cells: tuple[str, ...]
    namespace: str = ""
    status: str = ""
    is_faint: bool = False


class DockList(NamedTuple):
    """`rows` are the first of `total`."""

    title: str
    rows: list[DockRow]
    total: int

    @property
    def more(self) -> int:
        return self.total - len(self.rows)


class NodeChoices(NamedTuple):
    """`selector` fills What-if's field of nodes."""

    selector: str
    is_cordoned: bool
    is_lost: bool


class Wait(NamedTuple):
    """Why a pod waits. `text` has markup, `facts` may be HTML, and `details` are the (label, text) of a diagnosis."""

    text: str
    facts: Sequence[str] = ()
    details: Sequence[tuple[str, str]] = ()
    has_fixes: bool = False


@dataclass
class Dock:
    """The heading is `name`, a link to the page of `key`, and then `predicate`, which has markup.

    `pod` is the selected one, and `pods_by_node` counts those of `workload`.
    `waiting` is the pod whose wait is explained: the selected one, or else one of the workload.
    """

    name: str
    predicate: str
    key: ObjectKey | None = None
    facts: list[str] = field(default_factory=list)
    lists: list[DockList] = field(default_factory=list)
    nodes: NodeChoices | None = None
    workload: ObjectKey | None = None
    offers: Offers | None = None
    pods_by_node: dict[str, int] = field(default_factory=dict)
    counts_room: bool = False
    pod: ObjectKey | None = None
    can_reschedule: bool = False
    waiting: Pod | None = None
    is_stored: bool = False
    has_pending: bool = False
    subset_colours: dict[str, int] = field(default_factory=dict)  # by the title of a list
    deletion_risk: str = ""  # set if deleting `pod` is a forced deletion

    @property
    def coloured_lists(self) -> list[tuple[DockList, int]]:
        return [(listed, self.subset_colours.get(listed.title, 0)) for listed in self.lists]
