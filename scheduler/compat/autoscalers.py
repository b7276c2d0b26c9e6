"""How earlier releases read an autoscaler's flags."""

from scheduler.engine.autoscalers.cluster_autoscaler.flags import Flags
from scheduler.engine.state.state import SimulationState


def read_command_line(state: SimulationState) -> str:
    """Return the command and arguments in the autoscaler's Deployment. The engine does not keep those of pods."""
    return Flags(state).command_line
