"""Searches for the fixes of a Pending pod, and checks where they place it."""

from scheduler.engine.commands import ActivatePods, AdvanceToNextTimer, InitializeObjects, Schedule
from scheduler.engine.objects.base import Manifest
from scheduler.engine.simulation.batch import load_simulation
from scheduler.engine.simulation.codec import codec
from scheduler.engine.simulation.simulation import Simulation
from scheduler.fixes.edits import build_commands
from scheduler.fixes.search import Search, Tried, ranked
from scheduler.fixes.trial import build_lookup
from tests.engine.scenario import Scenario
from tests.fixes.dumps import build_cluster, dump
from tests.fixes.fix_cases import add_metrics

ZONE, HOST = "topology.kubernetes.io/zone", "kubernetes.io/hostname"


def waiting(manifests: list[Manifest], configuration: Manifest | None = None) -> Simulation:
    scenario = Scenario(configuration=configuration)
    scenario.add(*manifests)
    while scenario.simulation.queue.head() is not None:
        scenario.schedule()
    return scenario.simulation


def tried(simulation: Simulation) -> list[Tried]:
    return ranked(list(Search(simulation, "default/x").tried()))


def lands_on(simulation: Simulation, one: Tried) -> str:
    """Where the pod goes with the fix, by the plain engine on a state of its own."""
    copy = codec.decode_checkpoint(codec.encode_checkpoint(simulation))
    first, _ = build_commands(simulation, one.fix.edits, build_lookup(simulation))
    for command in first:
        copy.handle(command)
    copy.handle(InitializeObjects(tuple(edit.key for edit in one.fix.edits if edit.key[0] == "PersistentVolumeClaim")))
    copy.handle(ActivatePods(("default/x",)))
    for _ in range(60):
        if copy.pods["default/x"].node_name:
            return copy.pods["default/x"].node_name
        if not copy.handle(Schedule()):
            copy.handle(AdvanceToNextTimer())
    return ""


def find_fixes(manifests, usage=None):
    """Return the fixes that schedule all Pending pods, the best first. `usage` is the CPU that running pods use."""
    state = build_cluster(manifests)
    state = load_simulation(add_metrics(dump(state), usage), None, start_us=state.now_us)
    first, *others = (key for key, found in state.pods.items() if not found.node_name)
    return ranked([tried for tried in Search(state, first, others).tried() if tried.result.fits])


def list_kinds(manifests, usage=None):
    return [tried.fix.kind for tried in find_fixes(manifests, usage)]
