"""The changes behind Drain, Lose and Evict anyway."""

from collections.abc import Sequence

from dashboard.board.dock.selections import Selected, find_label_selector, list_selected_nodes
from dashboard.board.edits.menu import read_latest_result
from scheduler.analysis.stepping import LoadFacts
from scheduler.engine.commands import AT_ONCE_IF_READY, DrainNodes
from scheduler.engine.errors import Refused
from scheduler.engine.events import Event
from scheduler.engine.formatting import count
from scheduler.engine.objects import Node
from scheduler.engine.simulation.simulation import Simulation
from scheduler.models import Cluster
from scheduler.selectors.edits import EditLog
from scheduler.services.purposes import Purpose
from scheduler.services.tries import TriedChange
from scheduler.what_if.case import apply_case
from scheduler.what_if.outage import record_outage
from scheduler.what_if.question import Question


def build_drain(state: Simulation, selection: Selected) -> TriedChange:
    names = tuple(node.name for node in _require_nodes(state, selection))
    return _build_eviction(names, f"Drain {_name_nodes(selection)}", ignore_budgets=False)


def build_forced_drain(names: tuple[str, ...]) -> TriedChange:
    subject = names[0] if len(names) == 1 else count(len(names), "node")
    return _build_eviction(names, f"Drain {subject}, ignoring budgets", ignore_budgets=True)


def list_blocked_nodes(cluster: Cluster, log: EditLog) -> tuple[str, ...]:
    """Return the nodes on which, by its saved forecast, disruption budgets block the latest edit's drain."""
    if log.last is None or not log.last.cordons:
        return ()
    outcome = read_latest_result(cluster, log).outcome
    return outcome.blocked_nodes if outcome else ()


def build_loss(state: Simulation, selection: Selected) -> TriedChange:
    """Return what Try makes of an outage of these nodes."""
    nodes = _require_nodes(state, selection)
    if selector := find_label_selector(state, selection, nodes):
        question = Question("outage", selector=selector)
    else:
        question = Question("outage", nodes=tuple(node.name for node in nodes))

    def lose_nodes(latest: Simulation, load_facts: LoadFacts) -> Sequence[Event]:
        return apply_case(latest, load_facts, question, record_outage(latest, question))

    return TriedChange(lose_nodes, Purpose(f"Lose {_name_nodes(selection)}"))


def _build_eviction(names: tuple[str, ...], title: str, *, ignore_budgets: bool) -> TriedChange:
    drain = DrainNodes(names, ignore_budgets, AT_ONCE_IF_READY, requeues=False)
    return TriedChange(lambda state, _: state.handle(drain), Purpose(title), is_drain=True)


def _require_nodes(state: Simulation, selection: Selected) -> list[Node]:
    if nodes := list_selected_nodes(state, selection):
        return nodes
    raise Refused(f"{selection.noun.capitalize()} {selection.name} not found.")


def _name_nodes(selection: Selected) -> str:
    return f"pool {selection.name}" if selection.noun == "pool" else selection.name
