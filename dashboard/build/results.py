"""What a list of cycles says of a refusal: its reasons, those that tell pods apart first."""

from scheduler.engine.cycle.decision import Decision
from scheduler.engine.explain.decisive import decisive_first
from scheduler.engine.explain.refused import plain, taints_together


def reasons(decision: Decision | None) -> list[tuple[int, str]]:
    """(nodes, words) of each reason, the decisive one first."""
    refusals = decisive_first(decision.refusals if decision else ())
    together = taints_together((one.reason, one.count) for one in refusals)
    return [(nodes, plain(reason)) for reason, nodes in together.items()]


def bare(message: str) -> str:
    """The message of a refusal without reasons by node, less its number of nodes."""
    _, counted, rest = message.partition(" nodes are available: ")
    return rest if counted else message
