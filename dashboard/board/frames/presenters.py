"""Builds the frame for the WebSocket, a request, a page's HTML and a saved run."""

from enum import Enum, auto
from functools import cached_property
from typing import Any

import msgspec
from django.template.loader import render_to_string
from django.urls import reverse
from django.utils.safestring import mark_safe

from dashboard.board.edits.listing import build_edit_listing
from dashboard.board.frames.forecasts import complete_forecast
from dashboard.board.frames.schemas import Frame, LatestEdit, Rights, View, WorkloadHistory, build_stamp, read_revision
from dashboard.board.picture.forecast import load_marked_picture
from dashboard.board.picture.moments import has_moment
from dashboard.board.picture.presenters import draw_board_picture
from dashboard.board.presenters.state import FrameSnapshot, cluster_state, load_frame_snapshot
from dashboard.board.run_list.presenters import describe_latest_fact, load_run_list, load_workload_list
from dashboard.board.run_list.schemas import RunListView
from dashboard.board.stage.presenters import StagePresenter
from dashboard.board.status.admin_line import render_admin_line
from dashboard.board.status.markers import UNDONE, Marker
from dashboard.board.status.presenters import needs_steps, present_status
from dashboard.board.status.schemas import StatusLine, StatusPage
from dashboard.board.status.titles import name_change
from dashboard.board.table.lines import WorkloadLines, load_workload_lines
from dashboard.board.table.loading import TableRequest, load_table
from dashboard.board.table.schemas import WorkloadTable
from dashboard.common.forecasts import ForecastBar, build_forecast_bar
from dashboard.cycles.rows.step import load_question_rows, load_step_rows
from dashboard.cycles.schemas import RowsView
from dashboard.load import GivingWay, limit_to_head_start
from dashboard.queue.presenters.page import build_queues
from dashboard.timeline.presenters.axis import format_time
from dashboard.timeline.presenters.picture import Scene, load_workload_lanes, present_timeline
from dashboard.timeline.presenters.results import Result, draw_result
from dashboard.timeline.presenters.selection import SelectedRuns, find_selected_runs
from scheduler import store
from scheduler.engine.clock import SECOND_US
from scheduler.engine.errors import PodiumError
from scheduler.engine.objects import ObjectKey
from scheduler.models import Cluster
from scheduler.selectors.edit_effects import NO_EFFECTS, read_effects
from scheduler.selectors.edits import EditLog, read_edits
from scheduler.selectors.history import Position, RecordedRun, find_run
from scheduler.selectors.lives import reading_run_list
from scheduler.selectors.node_names import load_node_names
from scheduler.selectors.past import as_of
from scheduler.selectors.run_end import RunEnd
from scheduler.selectors.steps import Steps, describe_steps
from scheduler.services.edits.edit_list import RunEdit
from scheduler.services.trials import forecasts
from scheduler.services.writing.edit_marks import get_snapshot_seq
from scheduler.store.cache import LRUCache
from scheduler.store.queries import keep_rows
from scheduler.store.visibility import limit_values
from scheduler.what_if.forecast.pairs import RunPair

_MAX_QUICK_OBJECTS = 2_000  # nodes and pods; a guess at where looking one step ahead becomes a noticeable wait
_edit_entries: LRUCache[tuple[object, ...], str] = LRUCache(32)
_edit_entry: LRUCache[str, str] = LRUCache(256)  # a new edit changes no other entry


class Occasion(Enum):
    """What a frame is built for, which decides the parts that it waits for."""

    FIRST = auto()
    """For a page's HTML. It leaves out what would keep the browser blank."""
    USUAL = auto()
    BUSY = auto()
    """With a forecast that ends quickly, because the answer to a busy server's next request would be outdated."""
    SCORING = auto()
    """The open cycle before its scores, which the workers' progress fills in."""
    LATE = auto()
    """With the simulations that the usual frame awaits."""


class FramePresenter:
    """Builds one frame. Every part is read at `seq`, however the log grows meanwhile.

    `cluster` is the row at the latest event.
    """

    def __init__(self, cluster: Cluster, view: View, rights: Rights, occasion: Occasion = Occasion.USUAL) -> None:
        self.cluster, self.view, self.rights, self.occasion = cluster, view, rights, occasion
        self.seq = view.at or cluster.seq
        self.phase = "PreScore" if occasion is Occasion.SCORING else view.upto
        self._past = Position(view.at, view.upto) if view.at else None
        self.hides_later = view.hides_answers and self._past is not None
        self._is_mirror = hasattr(cluster, "mirror")
        self._is_running = cluster.wanted == Cluster.Wanted.RUNNING and not view.at
        self._has_lanes = view.has_timeline and not view.timeline.is_list
        self._lacks_parts = self._lacks_outlook = self._lacks_causes = False

    def present(self, stamp: str = "") -> Frame:
        """Build and return the frame. A late one first computes the forecast, which is saved if the user may write.

        Pass the `stamp` if it was read together with the cluster's row. Otherwise it is computed.
        """
        with limit_values(lambda: self.rights.views_values):
            if self.occasion is Occasion.LATE or (self.occasion is Occasion.BUSY and self._try_short_forecast()):
                self._play_forecast()  # it ends if it finds a later edit, so it must not keep rows
                stamp = ""  # saving a forecast changes it
            with keep_rows():
                return self._build(stamp)

    def _build(self, stamp: str) -> Frame:
        """Return the frame with the parts for the view's page. Its stamp is "" if a slow part was postponed."""
        frame: Frame = {
            "key": f"{self.cluster.name} {self.seq} {self.phase}".strip(),
            "stamp": stamp or build_stamp(read_revision(self.cluster), self.rights),
            "cluster_id": self.cluster.pk,
            "cluster_name": self.cluster.name,
            "past": self._past is not None,
            "upto": self.view.upto,
            "is_logged_in": self.rights.is_logged_in,
        }
        if self.view.page == "admin":
            self._add_admin_line(frame)
        else:
            self._add_page(frame)
        if self._lacks_parts:
            frame["stamp"] = ""
        return frame

    @cached_property
    def snapshot(self) -> FrameSnapshot:
        """The cluster's queues, nodes and latest cycle at the frame's event."""
        return load_frame_snapshot(self.cluster, self.seq, is_past=self._past is not None, phase=self.phase)

    @cached_property
    def log(self) -> EditLog:
        """The cluster's edits as of the frame's event."""
        return read_edits(self.cluster, self.seq)

    @cached_property
    def _latest_log(self) -> EditLog:
        """The cluster's edits as of its latest event, even in a frame of the past."""
        return self.log if self.seq == self.cluster.seq else read_edits(self.cluster, self.cluster.seq)

    @cached_property
    def bar(self) -> ForecastBar | None:
        """The selected edit, with its forecast if it is known. None if there is nothing to forecast."""
        bar = build_forecast_bar(self.cluster, self.log)
        if bar and bar.forecast is None and not self.rights.change_cluster:  # a reader's forecast is not saved
            bar.forecast = forecasts.peek_forecast(self.cluster, bar.comparison)
        return bar

    @cached_property
    def line(self) -> StatusLine:
        """The status line. In a frame of the past, it also has the latest edit, if that comes later."""
        line = present_status(self.cluster, self._page, self.log, self.bar, self._past, self._steps)
        if self._past and UNDONE not in line.markers:
            line.later_edit = next((edit for edit in self._latest_log.applied[-1:] if edit.first_seq > self.seq), None)
        return line

    @property
    def _page(self) -> StatusPage:
        """The page as the status line sees it: its address, and whether it has the timeline."""
        return StatusPage("timeline" if self.view.has_timeline else "quiet", self.view.path)

    @property
    def _end(self) -> RunEnd | None:
        """How the run has ended, or None if it has not, or if that is not known."""
        return self._steps.outlook.end if self._steps else None

    @cached_property
    def lines(self) -> WorkloadLines:
        """The workloads' lines at the frame's event, for the table and the stage."""
        return load_workload_lines(self.cluster, self.log, self.seq, self._end)

    @cached_property
    def _pair(self) -> RunPair | None:
        """The forecast's runs with and without the change, or None if the page draws no forecast.

        Only a late frame plays them. For any other, this is also None unless they are cached.
        """
        if not self._draws_forecast() or self.bar is None:
            return None
        if self.occasion is Occasion.LATE:
            return forecasts.get_pair(self.cluster, self.bar.comparison, GivingWay())
        return forecasts.peek_pair(self.cluster, self.bar.comparison)

    @cached_property
    def _selected_runs(self) -> SelectedRuns:
        """The runs of the edit that the page has selected, for the lanes. Only a late frame plays them."""
        if not self._has_lanes or self.view.hides_answers or self._is_mirror:
            return SelectedRuns()
        progress = GivingWay() if self.occasion is Occasion.LATE else None
        return find_selected_runs(self.cluster, self.view.timeline.selected, progress)

    @cached_property
    def stage(self) -> StagePresenter:
        """The presenter of the stage, which has the nodes and the cycle or reconcile that explains them."""
        return StagePresenter(self.cluster, self.view, self.snapshot, change=self.log.selected)

    def get_staged_forecast(self) -> RunPair | None:
        """Return the forecast's runs for the stage to draw, or None if there are none or it explains a selected pod."""
        return None if self.stage.explains_pod else self._pair

    def _draws_forecast(self) -> bool:
        """Return whether there is a forecast to draw, on the board or in the lanes, and answers are not hidden."""
        if self.view.hides_answers or not self.line.drawn_seq:
            return False
        return self.view.page == "board" or self._has_lanes

    def _play_forecast(self) -> None:
        """Complete the bar's forecast if the status line awaits it, and then forget the cached line and steps.

        The forecast is saved if the user may change the cluster.
        """
        with keep_rows():
            if self.bar is None or not self.line.awaits_forecast:
                return
        shown = as_of(self.cluster, self.seq) if self._past else self.cluster
        complete_forecast(shown, self.bar, can_write=self.rights.change_cluster)
        del self.line, self._steps

    def _try_short_forecast(self) -> bool:
        """Compute and cache the forecast that a small cluster's line awaits, and return whether it ended quickly."""
        with keep_rows():
            if self._is_running or self._past or self._is_large() or not (self.bar and self.line.awaits_forecast):
                return False
        try:
            forecasts.get_forecast(self.cluster, self.bar.comparison, limit_to_head_start())
        except PodiumError:
            return False
        return True

    def _is_large(self) -> bool:
        """Return whether the cluster's nodes and pods together are more than `_MAX_QUICK_OBJECTS`."""
        return self.snapshot.node_count + self.snapshot.pod_count > _MAX_QUICK_OBJECTS

    def _reads_state(self) -> bool:
        """Return whether this frame loads the cluster's state. For a page's HTML, only the board and Queue do."""
        return self.occasion is not Occasion.FIRST or self.view.page in ("board", "queue")

    def _postpone_slow_part(self) -> bool:
        """Return whether to leave a slow part to the next frame, and if so, mark this frame as incomplete.

        That happens only in the frame for a page's HTML, if the cluster is large or its state is not loaded.
        """
        if self.occasion is Occasion.FIRST and (not self._reads_state() or self._is_large()):
            self._lacks_parts = True
            return True
        return False

    @cached_property
    def _steps(self) -> Steps | None:
        """The descriptions of the last and the next step, or None if the status line does not need them.

        It is also None while a cycle is scored, or if they are postponed. For a large cluster, only a late frame
        simulates the next step.
        """
        has_ended = self.view.end_seq == self.seq
        if not has_ended and not needs_steps(self.cluster, self._page, self.log, self.bar, self._past):
            return None
        if self.occasion is Occasion.SCORING or self._postpone_slow_part():
            return None
        steps = describe_steps(
            self.cluster,
            Position(self.seq, self.phase),
            by_phase=self.view.by_phase,
            with_progress=True,
            may_simulate=self.occasion is Occasion.LATE or not self._is_large(),
        )
        self._lacks_outlook = not steps.outlook.is_known
        return steps

    def _add_admin_line(self, frame: Frame) -> None:
        """Add the parts for an admin page to the frame: the cluster's events and run state, and the status line."""
        cluster = self.cluster
        frame["cluster"] = {"seq": self.seq, "head_seq": cluster.seq, "wanted": cluster.wanted}
        can_write = self.rights.change_cluster and not self._is_mirror
        frame["status"] = render_admin_line(cluster, self._past, can_write=can_write).strip()

    def _add_page(self, frame: Frame) -> None:
        """Add the parts for a page outside the admin: the status line, the edits, and those for its kind of page."""
        if self._reads_state():
            frame["cluster"] = self.describe_cluster()
        frame["is_hidden"] = self.view.hides_answers
        frame.update(self.present_line())
        frame["edits"] = self.render_edits()
        if self.view.has_timeline:
            frame["timeline"], frame["run_list"] = self.draw_timeline(), self.list_run()
            frame["change_title"] = self._name_change()
        if self.view.history_of:
            frame["history"] = self._draw_history(self.view.history_of)
        if self.view.page == "board":
            self._add_board(frame)
        elif self.view.page == "queue":
            frame["lanes"], frame["queues"] = self.snapshot.lanes, self.draw_queues()
        frame["awaits_simulation"] = self._awaits_simulation()

    def _awaits_simulation(self) -> bool:
        """Return whether the page should fetch a late frame, for a forecast, the next step or the workloads' causes.

        It should not during a run or the scoring of a cycle, or if this frame is incomplete.
        """
        if self._is_running or self._lacks_parts or self.occasion is Occasion.SCORING:
            return False
        lacks_runs = self._selected_runs.is_awaited or (self._draws_forecast() and self._pair is None)
        return self.line.awaits_forecast or self._lacks_outlook or self._lacks_causes or lacks_runs

    def _add_board(self, frame: Frame) -> None:
        """Add the board's own parts to the frame, such as the queues, the stage, the picture and the table."""
        snapshot = self.snapshot
        frame.update({"lanes": snapshot.lanes, "step_rows": snapshot.step_rows})
        frame.update({"zones": snapshot.zones, "pod_counts": snapshot.pod_counts})
        frame.update(self.present_stage())
        if not (frame["cycle"] or frame["step_rows"]):  # the stage explains something else than the last step
            frame["step_rows"] = self.load_resting_rows()
        frame["picture"], frame["table"] = self.draw_picture(), self.list_workloads()
        frame["question"] = self.load_question()
        frame["answer_key"] = self.build_answer_key()
        frame["latest_edit"] = self._describe_latest_edit()
        frame["edits_revision"] = last.end_seq if (last := self._latest_log.last) else 0

    def load_resting_rows(self) -> RowsView | None:
        """Return the rows of the nodes as they are, without a step."""
        return load_step_rows(self.cluster, self.seq, None)

    def _describe_latest_edit(self) -> LatestEdit | None:
        """Return the number and the first event of the selected edit, or None without one."""
        selected = self.log.selected
        if selected.edit is None or self._latest_log.last is None:
            return None
        return {"number": selected.edit.number, "seq": selected.first_seq}

    def present_stage(self) -> Any:
        """Return the frame's `stage`, `cycle`, `preview`, `reconcile` and `verdicts`."""
        return self.stage.explain(self.get_staged_forecast(), self.lines)

    def list_workloads(self) -> WorkloadTable | None:
        """Return the table of workloads, or None if it is postponed. Also record whether its causes are missing."""
        if self._postpone_slow_part():
            return None
        request = TableRequest(
            self.cluster,
            self.seq,
            self.log,
            self._end,
            awaits_forecast=self.line.awaits_forecast or self._draws_forecast(),
            is_small=self.stage.has_rows,
            is_running=self._is_running,
            hides_answers=self.view.hides_answers,
            is_at_rest=self.snapshot.is_at_rest,
            may_diagnose=self.occasion is Occasion.LATE or not self._is_large(),
            wanted=self.view.wanted_lines,
        )
        table, self._lacks_causes = load_table(request, self.lines)
        return table

    def describe_cluster(self) -> dict[str, Any]:
        """Return the frame's `cluster`: the clock, run state and counts. `can_write` is False in the past."""
        can_write = self.rights.change_cluster and not self._past
        return dict(cluster_state(self.cluster, self.snapshot, can_write=can_write))

    @cached_property
    def context(self) -> dict[str, Any]:
        """The context of the frame's templates. It has no request, so only the rights can tell two users apart."""
        can_edit = self.rights.change_cluster and not self._is_mirror
        if self._past:
            can_edit = can_edit and self.seq >= get_snapshot_seq(self.cluster)
        return {
            "cluster": self.cluster,
            "at": self.view.at,
            "can_edit": can_edit,
            "can_write": can_edit and not self._past,
            "perms": {"scheduler": self.rights._asdict()},
        }

    def present_line(self) -> Any:
        """Return the frame's `status`, which is the status line as HTML, and its `flags`, if the steps were read."""
        line = self.line
        flags = {"is_done": line.is_done, "is_at_start": line.is_at_start, "is_first": line.is_first}
        return {
            "status": self._render("board/status/_line.html", line=line),
            "flags": flags if line.is_complete else {},
        }

    def render_edits(self) -> str:
        """Return the latest edits as HTML: their list beside a timeline, or else their count. A mirror has none."""
        if self._is_mirror:
            return ""
        cluster, log = self.cluster, self._latest_log
        listing = build_edit_listing(cluster, log)
        if not self.view.has_timeline:
            return self._render("board/edits/_count.html", listing=listing, edit_log=log)
        selected = log.selected.edit
        harms = {selected.number: listing.harm} if selected else {}
        key = (cluster.identity, cluster.name, self.rights.change_cluster, log.last, *harms.items())
        entries = _edit_entries.get_or_create(
            (*key, *log.placed[-len(log.edits) :]),
            lambda: "".join(self._render_edit(edit, harms.get(edit.number)) for edit in log.edits),
        )
        return self._render("board/edits/_list.html", listing=listing, entries=mark_safe(entries), edit_log=log)

    def _render_edit(self, edit: RunEdit, harm: Marker | None) -> str:
        """Return one entry of the list of edits as HTML."""
        name = self.cluster.name
        values = {
            "edit": edit,
            "state": edit.state,
            "harm": harm,
            "time": format_time(round(edit.seconds * SECOND_US), 0),
            "can_edit": self.rights.change_cluster,
            "switch_url": reverse("edit-switch", args=(name, edit.number), query={"wait": 1}),  # it simulates
            "board_url": reverse("board", args=(name,)),
        }
        return _edit_entry.get_or_create(repr(values), lambda: render_to_string("board/edits/_entry.html", values))

    def _render(self, template: str, **values: object) -> str:
        """Render a template with `context` and these values, and strip the whitespace around it."""
        return render_to_string(template, self.context | values).strip()  # a plain str, which msgspec can encode

    def draw_timeline(self) -> dict[str, Any] | None:
        """Return the timeline's lanes and a summary of the run, or None if it is postponed."""
        if self._postpone_slow_part():
            return None
        cluster, run = self.cluster, find_run(self.cluster, self.seq)
        log, is_moving = self._get_run_log(run), self._is_running or self.view.is_playing
        scene = Scene(self.view.timeline, log.edits, is_moving=is_moving)
        if self._has_lanes and not self.view.hides_answers:
            effects = read_effects(cluster, log.selected_rows[-1]) if log.selected_rows else NO_EFFECTS
            scene = scene._replace(effects=effects, result=self._draw_result())
        with reading_run_list(cluster, run, hides_later=self.hides_later) as run_list:
            timeline = present_timeline(cluster, run, run_list, self.log.selected, scene)
            timeline["sentence"] = describe_latest_fact(cluster, run, run_list) if is_moving else ""
        return timeline | {"picture": msgspec.to_builtins(timeline["picture"])}  # only these types are patched

    def _get_run_log(self, run: RecordedRun) -> EditLog:
        """Return the edits of a run, as far as the timeline draws it."""
        return self.log if run.is_undone or self.hides_later else self._latest_log

    def _draw_result(self) -> Result | None:
        """Return the paired lanes of the selected edit, or else of a forecast, if their runs are at hand."""
        (number, pair, _), forecast = self._selected_runs, self.log.selected.edit
        if not number and forecast:
            number, pair = forecast.number, self._pair
        if pair is None:
            return None
        return draw_result(pair, number, self.view.timeline.limit, load_node_names(self.cluster.pk, self.seq))

    def list_run(self) -> RunListView | None:
        """Return the run's list, or None if it is not open, or is postponed."""
        if not self.view.timeline.is_list or self._postpone_slow_part():
            return None
        return load_run_list(self.cluster, self.seq, hides_later=self.hides_later, loaded=self.log.rows)

    def _draw_history(self, owner: ObjectKey) -> WorkloadHistory:
        """Return the run's lanes and list, limited to one workload."""
        cluster, seq, opened, rows = self.cluster, self.seq, self.view.history_opened, self.log.rows
        edits = self._get_run_log(find_run(cluster, seq)).edits
        return {
            "picture": load_workload_lanes(cluster, seq, owner, opened, edits, hides_later=self.hides_later),
            "run_list": load_workload_list(cluster, seq, owner, hides_later=self.hides_later, loaded=rows),
        }

    def _name_change(self) -> str:
        """Return the sentence that names the selected edit, without bold markup, or "" if there is no change."""
        return name_change(self.cluster, self.log).replace("**", "") if self.log.selected_rows else ""

    def draw_queues(self) -> dict[str, Any]:
        """Return the Queue page's diagram and texts, given the event that the page showed before, if it is earlier."""
        after = self.view.after if self.view.after < self.seq else 0
        with store.reading(self.cluster.pk, self.seq) as state:
            return build_queues(state, self.cluster, after)

    def load_question(self) -> Any:
        """Return the rows that ask where the next pod goes, for Hide answers.

        Return None if answers are shown, during a run, or if the next step pops no pod.
        """
        if not self.view.hides_answers or self._is_running:
            return None
        return load_question_rows(self.cluster, self.seq)

    def build_answer_key(self) -> dict[str, list[str]] | None:
        """Return the latest cycle's `examined` and `tied` nodes, for Hide answers, or None if answers are shown."""
        if not self.view.hides_answers:
            return None
        return {"examined": list(self.snapshot.marks.reasons), "tied": sorted(self.snapshot.marks.ties)}

    def draw_picture(self) -> dict[str, Any] | None:
        """Return the picture of the cluster, marked with the forecast if the stage has one.

        Return None if the stage has rows instead, or if the picture is postponed.
        """
        if self.stage.has_rows:
            return None
        if pair := self.get_staged_forecast():
            return msgspec.structs.asdict(load_marked_picture(self.cluster, self.seq, pair))
        if not has_moment(self.cluster, self.seq) and self._postpone_slow_part():
            return None
        picture = draw_board_picture(self.cluster, self.seq, hides_answers=self.view.hides_answers, log=self.log)
        return msgspec.structs.asdict(picture)
