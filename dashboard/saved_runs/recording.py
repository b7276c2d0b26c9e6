"""Asks the dashboard's presenters at each position of a run. `static/js/saved/archive.js` answers from the result."""

from collections import deque
from collections.abc import Iterator
from typing import Any

import msgspec
from django.template.loader import render_to_string

from dashboard.board.presenters.state import BoardSnapshot, build_snapshot, cluster_state
from dashboard.cycles.schemas import CycleView
from dashboard.picture.presenters import load_picture
from dashboard.queue.presenters.diagram import list_drawn_pods, load_diagram
from dashboard.queue.views import build_queues, present_move
from dashboard.rows.nodes import MAX_UNGROUPED, RowQuery
from dashboard.rows.step import load_question_rows
from dashboard.rows.views import load_cycle_rows
from dashboard.saved_runs.arithmetic import ShownCycle
from dashboard.saved_runs.extent import Extent
from dashboard.saved_runs.lanes import SavedLanes
from dashboard.saved_runs.parts import PartPool
from dashboard.status.presenters import present_saved_status
from scheduler import store
from scheduler.analysis.node_bricks import MAX_CARDS
from scheduler.selectors.history import Position
from scheduler.selectors.moves import MoveFilter, list_moves
from scheduler.selectors.steps import describe_steps

_AT_REST = {"wanted": "paused", "wanted_reason": "", "steps_per_second": None, "rate": 0}


def _may_show_picture(snapshot: BoardSnapshot) -> bool:
    """As `wantsPicture` in static/js/shown-cycle.js."""
    if snapshot.is_at_rest:
        return True
    if snapshot.step_rows is None:
        return False
    return "next_cycle" in snapshot.step_rows or MAX_UNGROUPED < snapshot.map["node_count"] <= MAX_CARDS


class Recorder:
    """`index` has the numbers of the parts in `pool`, by position, by event, by cycle and by pod."""

    def __init__(self, extent: Extent, pool: PartPool, *, has_cluster: bool) -> None:
        self._context = {"is_saved_run": True, "has_cluster": has_cluster}
        self._extent, self._cluster, self._pool = extent, extent.cluster, pool
        self._lanes = SavedLanes(extent)
        self._phases = deque(extent.iterate_phases())
        self._cycle: ShownCycle | None = None
        self._last_seq = self._last_step_seq = 0
        self.index: dict[str, Any] = {"positions": [], "events": {}, "cycles": {}, "moves": {}}

    def record_step(self, end: Position) -> Iterator[None]:
        """Record the start, or the next step. Yield after each of its phases, so that other work can go first."""
        while self._phases and self._phases[0].order <= end.order:
            if (position := self._phases.popleft()) != end:
                self._record_position(position, is_step=False)
                yield
        self._record_position(end, is_step=True)
        self._last_step_seq = end.seq
        if end == self._extent.steps[-1]:
            self._finish_cycle()

    def _record_position(self, position: Position, *, is_step: bool) -> None:
        seq, phase = position
        snapshot = build_snapshot(self._cluster, seq, is_past=True, phase=phase)
        state = {
            "cluster": {**cluster_state(self._cluster, snapshot), **_AT_REST, "now_us": snapshot.now_us},
            "lanes": snapshot.lanes,
            "cycle": snapshot.cycle,
            "step_rows": snapshot.step_rows,
            "map": snapshot.map,
        }
        answers = {
            "state": state,
            "status": self._render_status(position, by_phase=False),
            "phase status": self._render_status(position, by_phase=True),
        }
        if snapshot.cycle:
            answers |= self._follow_cycle(snapshot.cycle, position)
        parts = self._add_all(answers)
        self.index["positions"].append({"seq": seq, "upto": phase, "isStep": is_step, "us": snapshot.now_us, **parts})
        if seq != self._last_seq:
            self._record_event(snapshot, is_step=is_step)

    def _record_event(self, snapshot: BoardSnapshot, *, is_step: bool) -> None:
        seq = snapshot.seq
        answers = {"question": load_question_rows(self._cluster, seq) if is_step else None, **self._lanes.draw(seq)}
        if _may_show_picture(snapshot):
            answers["picture"] = msgspec.to_builtins(load_picture(self._cluster, seq))
            answers["hidden picture"] = msgspec.to_builtins(load_picture(self._cluster, seq, hides_answers=True))
        if snapshot.map["node_count"] > MAX_UNGROUPED:
            answers["changing"] = self._lanes.find_changing_nodes(seq)
        self.index["events"][seq] = self._add_all(answers | self._draw_queues(seq))
        self._last_seq = seq

    def _render_status(self, position: Position, *, by_phase: bool) -> str:
        steps = describe_steps(self._cluster, position, by_phase=by_phase, with_progress=True, names_users=False)
        line = present_saved_status(self._cluster, self._extent.first_seq, position, steps)
        return render_to_string("status/_line.html", {"line": line, **self._context}).strip()  # a plain str

    def _follow_cycle(self, cycle: CycleView, position: Position) -> dict[str, Any]:
        """Note the rows that the cycle shows, and return those of today's version if the board offers them."""
        if self._cycle is None or self._cycle.number != cycle["number"]:
            self._finish_cycle()
            self._cycle = ShownCycle(cycle["number"])
        rows = cycle["node_rows"]
        self._cycle.add_rows(rows)
        today = rows["scores"]["today"] if "scores" in rows else None
        if not today or not today["has_scores"]:
            return {}
        rows = load_cycle_rows(self._cluster, position, RowQuery(), is_today=True)
        self._cycle.add_rows(rows, "today")
        return {"today": rows}

    def _finish_cycle(self) -> None:
        if self._cycle:
            self.index["cycles"][self._cycle.number] = self._add_all(self._cycle.explain(self._cluster))

    def _draw_queues(self, seq: int) -> dict[str, Any]:
        """Return the Queue page's data, and its diagram with the moves since the last phase and the last step."""
        is_mirror = hasattr(self._cluster, "mirror")
        with store.reading(self._cluster.pk, seq) as state:
            queues = build_queues(state, self._cluster)
            answers: dict[str, Any] = {"queues": queues}
            for after in sorted({self._last_seq, self._last_step_seq} - {0}):
                answers[f"diagram after {after}"] = load_diagram(state, self._cluster.pk, after, is_mirror=is_mirror)
        for pod in list_drawn_pods(queues["diagram"]):
            self._record_moves(pod["key"])
        return answers

    def _record_moves(self, pod: str) -> None:
        if pod in self.index["moves"]:
            return
        page = list_moves(self._cluster, MoveFilter(pod=pod), self._cluster.seq, None, None)
        lines = list(page.lines)
        while page.older and page.older > self._extent.first_seq:
            page = list_moves(self._cluster, MoveFilter(pod=pod), self._cluster.seq, page.older, None)
            lines += page.lines
        self.index["moves"][pod] = self._pool.add(list(map(present_move, lines)))

    def _add_all(self, answers: dict[str, Any]) -> dict[str, int]:
        return {name: self._pool.add(answer) for name, answer in answers.items()}
