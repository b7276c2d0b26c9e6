"""Lets a user decide which of the tied nodes gets the next pod."""

from scheduler.engine.commands import ChooseTieWinner
from scheduler.engine.errors import Refused
from scheduler.engine.events import TieWinnerChosen
from scheduler.engine.state.state import SimulationState


def choose_winner(state: SimulationState, command: ChooseTieWinner) -> None:
    """Raise Refused unless the pod is the next to be popped, and the node ties for its highest total."""
    head = state.queue.head()
    if state.open_cycle is not None or head is None or head.key != command.pod:
        raise Refused(f"{command.pod} is not the next pod in the queue.")
    cycle = state.new_cycle(head.pod)
    cycle.run()
    tied = [] if cycle.scores is None else cycle.feasible[cycle.scores.tied].tolist()
    if len(tied) < 2 or cycle.snapshot.row_of.get(command.node) not in tied:
        raise Refused(f"{command.node} does not tie for the highest total.")
    state.emit(TieWinnerChosen(command.pod, command.node, command.cycle))
