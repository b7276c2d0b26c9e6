"""Step, run and pause the simulation."""

from typing import Any

from django.http import HttpRequest
from ninja import Field, Router, Schema, Status

from dashboard.api.v1.auth import get_cluster
from dashboard.api.v1.clusters import ClusterStatus, describe_cluster
from dashboard.api.v1.cycles import Cycle, describe_cycle
from dashboard.api.v1.errors import describe_responses
from dashboard.api.v1.parameters import TEXT_PATTERN, ClusterName, Input
from dashboard.board.commands import NO_RUNNER, NOTHING_TO_POP
from scheduler import execution, services
from scheduler.engine.errors import Refused
from scheduler.engine.formatting import strip_markup
from scheduler.engine.simulation.until import DONE
from scheduler.selectors.cycles import cycle_record
from scheduler.selectors.history import Position
from scheduler.selectors.steps import describe_steps
from scheduler.services.accounts.access import WRITE
from scheduler.services.running.runs import FASTEST
from scheduler.services.writing.commit import check_writable

router = Router(tags=["Step and run"])


class StepResult(Schema):
    seq: int = Field(description="Number of the latest event after the step.")
    cycle: Cycle


class NextResult(Schema):
    seq: int = Field(description="Number of the latest event after the step.")
    happened: str = Field(description="What the step did. Empty if nothing was left to do.")
    next: str = Field(description="What the next step will do, or how things stand.")
    is_done: bool = Field(description="Whether no further step is left.")


class RunOptions(Input):
    speed: float = Field(0, ge=0, le=FASTEST, description="Virtual seconds per second; 0 is maximum speed.")
    until: str = Field(
        DONE, max_length=400, pattern=TEXT_PATTERN, description="Stop conditions, such as `done` or `bound:shop/web`."
    )


DEFAULT_RUN = RunOptions.model_validate({})


@router.post("/clusters/{cluster}/step", response=describe_responses(200, StepResult))
def step_cluster(request: HttpRequest, cluster: ClusterName) -> Any:
    """Run one scheduling cycle, or finish the open one. Answers 409 if no pod is ready for scheduling."""
    row = get_cluster(request, cluster, WRITE)
    stepped = services.cycle_step(row.pk, actor=request.user.get_username())
    if stepped is None:
        raise Refused(NOTHING_TO_POP)
    seq = stepped.committed.last_seq
    record = cycle_record(row.pk, stepped.number, seq)
    assert record is not None
    return {"seq": seq, "cycle": describe_cycle(record)}


@router.post("/clusters/{cluster}/next", response=describe_responses(200, NextResult))
def take_next_step(request: HttpRequest, cluster: ClusterName) -> Any:
    """Step as the dashboard does: run a cycle, or else advance to the next visible change.

    This switches the controllers on if a workload needs them.
    """
    row = get_cluster(request, cluster, WRITE)
    seq = services.take_step(row.pk, request.user.get_username())
    row.refresh_from_db()
    steps = describe_steps(row, Position(seq or row.seq))
    happened = strip_markup(steps.last) if seq else ""
    ahead, is_done = strip_markup(steps.outlook.text), steps.outlook.end is not None
    return {"seq": seq or row.seq, "happened": happened, "next": ahead, "is_done": is_done}


@router.post("/clusters/{cluster}/run", response=describe_responses(202, ClusterStatus))
def run_cluster(request: HttpRequest, cluster: ClusterName, body: RunOptions = DEFAULT_RUN) -> Any:
    """Start a run in the background. Poll the cluster until `run.state` is `paused`; `run.reason` says why."""
    row = get_cluster(request, cluster, WRITE)
    check_writable(row.pk)
    if execution.alive("runner") is False:
        raise Refused(NO_RUNNER)
    services.run_start(row.pk, body.speed, body.until)
    return Status(202, describe_cluster(row.pk))


@router.post("/clusters/{cluster}/pause", response=describe_responses(200, ClusterStatus))
def pause_cluster(request: HttpRequest, cluster: ClusterName) -> Any:
    """Stop the run, if there is one."""
    row = get_cluster(request, cluster, WRITE)
    services.run_pause(row.pk)
    return describe_cluster(row.pk)
