"""A frame, and the three things that decide it: the cluster's stamp, the page's view and the user's rights."""

from collections.abc import Collection
from hashlib import blake2b
from typing import Any, Literal, NamedTuple, Required, Self, TypedDict

from django.contrib.auth.models import AbstractUser, AnonymousUser

from dashboard.board.run_list.schemas import RunListView
from dashboard.board.stage.schemas import Stage
from dashboard.board.table.order import WantedLines
from dashboard.board.table.schemas import WorkloadTable
from dashboard.cycles.schemas import CycleView, RowsView
from dashboard.queue.schemas import QueueView
from dashboard.timeline.schemas import Picture, TimelineView
from scheduler.engine.objects import ObjectKey
from scheduler.models import Cluster
from scheduler.services.accounts.access import may_create, may_view_sensitive, may_write
from scheduler.store.log import count_forecasts_by_cluster, find_creation_seq

PageName = Literal["board", "queue", "timeline", "quiet", "admin"]
"""Other pages that have the timeline are `timeline`, and the rest are `quiet`."""


class View(NamedTuple):
    """What a page asks a frame to show."""

    page: PageName
    path: str = ""  # the page's address
    at: int | None = None  # a past event, or None for the latest
    upto: str = ""  # the phase after which the open cycle at `at` is shown
    by_phase: bool = False  # whether each phase is a step
    hides_answers: bool = False
    timeline: TimelineView = TimelineView()
    history_of: ObjectKey | None = None  # the workload whose History is open
    history_opened: tuple[str, ...] = ()  # and the open lanes of that
    pod: str = ""  # the selected pod
    pod_seq: int = 0  # the event at which the user selected it
    end_seq: int = 0  # the event at which a Step has found nothing left to do
    after: int = 0  # the event that the page shows now
    is_replayed: bool = False  # whether the page has just stepped here from the past
    is_playing: bool = False  # whether the page replays the past
    wanted_lines: WantedLines = WantedLines()  # of a long table

    @property
    def has_timeline(self) -> bool:
        return self.page in ("board", "queue", "timeline")


class Rights(NamedTuple):
    """All that a frame knows of its user. The first three are named after their permissions."""

    change_cluster: bool = False
    add_cluster: bool = False
    delete_pod: bool = False
    views_values: bool = False  # whether the user may see sensitive values
    is_logged_in: bool = False

    @classmethod
    def of(cls, user: AbstractUser | AnonymousUser, cluster_id: int) -> Self:
        """Return the user's rights in a cluster."""
        may_delete_pods = user.has_perm("scheduler.delete_pod")
        views_values = may_view_sensitive(user, cluster_id)
        return cls(may_write(user), may_create(user), may_delete_pods, views_values, bool(user.is_authenticated))


class ZoneNodes(TypedDict):
    name: str
    nodes: list[str]


class LatestEdit(TypedDict):
    """The edit whose result the inspector shows until a cycle follows it."""

    number: int
    seq: int  # its first event


class WorkloadHistory(TypedDict):
    """The run's lanes and list, limited to one workload."""

    picture: Picture
    run_list: RunListView


class Frame(TypedDict, total=False):
    """A page gets the parts that it draws. `status` and `edits` are HTML."""

    key: Required[str]  # the cluster, the event and the phase
    stamp: Required[str]  # from `build_stamp`; "" in a page's first frame, if that lacks parts
    id: str  # from `keep_frame`; a saved run has none
    cluster_name: str  # by which a page follows a rename
    cluster_id: Required[int]  # changes if the cluster is replaced
    past: Required[bool]
    upto: Required[str]
    is_logged_in: Required[bool]  # by which a page that anybody may read finds that its login has ended
    is_hidden: bool  # whether it was built for Hide answers
    awaits_simulation: bool  # whether the page should fetch `late-frame.json`
    cluster: dict[str, Any]
    status: str
    flags: dict[str, bool]
    edits: str
    latest_edit: LatestEdit | None
    edits_revision: int  # changes whenever the result of any edit may
    timeline: dict[str, Any] | None
    run_list: RunListView | None  # None unless the view asks for it
    history: WorkloadHistory
    change_title: str  # heads the status line during a run
    lanes: list[QueueView]  # the scheduling queues; the manual shows this key
    stage: Stage
    table: WorkloadTable | None  # None in the first frame of a large cluster
    cycle: CycleView | None  # the one that the stage explains
    preview: RowsView | None  # the filters for the selected pod, now
    reconcile: object
    verdicts: object
    step_rows: RowsView | None  # the rows after a step that was no cycle
    zones: list[ZoneNodes]
    pod_counts: list[int]  # of the nodes in `zones`
    answer_key: dict[str, list[str]] | None  # for Hide answers: the latest cycle's `examined` and `tied` nodes
    picture: dict[str, Any] | None
    question: RowsView | None  # for Hide answers: the rows with the next pod
    queues: dict[str, Any]


def describe_head(cluster: Cluster) -> tuple[Any, ...]:
    """Return a tuple of the cluster's latest event number and the fields that change without one, such as its speed."""
    run = cluster.wanted, cluster.wanted_reason, cluster.speed, cluster.steps_per_second, cluster.is_live, cluster.until
    return cluster.seq, cluster.name, *run, cluster.reversal, cluster.refused_evictions


def read_revision(cluster: Cluster) -> str:
    """Return a text that changes whenever something stored changes a frame."""
    return read_revisions([cluster])[cluster.pk]


def read_revisions(clusters: Collection[Cluster]) -> dict[int, str]:
    """Return the result of `read_revision` for each cluster, by ID."""
    saved = count_forecasts_by_cluster([cluster.pk for cluster in clusters])
    # The start of a mirror's history moves without an event, when it is pruned.
    starts = {cluster.pk: find_creation_seq(cluster.pk) for cluster in clusters if hasattr(cluster, "mirror")}
    return {one.pk: repr((one.pk, describe_head(one), saved.get(one.pk, 0), starts.get(one.pk))) for one in clusters}


def build_stamp(revision: str, rights: Rights) -> str:
    """Return a short hash of a cluster's revision and a user's rights.

    A page whose frame has this stamp needs no other frame until its view changes.
    """
    return blake2b(f"{revision} {tuple(rights)}".encode(), digest_size=8).hexdigest()
