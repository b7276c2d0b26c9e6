"""Applies a suggested fix to a fork of the cluster, or to a new branch."""

from dataclasses import replace

from scheduler import store
from scheduler.analysis.causes import Remedy
from scheduler.analysis.settling import play_to_end
from scheduler.analysis.workloads import find_pod_controller, find_top_owner
from scheduler.engine.commands import AddObject, Command, UpdateObject
from scheduler.engine.errors import Refused
from scheduler.engine.events import Event as Happened
from scheduler.engine.formatting import strip_markup
from scheduler.engine.framework.fixes.change import Fix
from scheduler.engine.objects import ObjectKey, key_of
from scheduler.engine.simulation.fork import fork
from scheduler.engine.simulation.simulation import Simulation
from scheduler.fixes.execution import apply_edits, apply_plan, enable_autoscalers, enable_controllers
from scheduler.fixes.plan import Plan, Recreate, Resize, plan_fix
from scheduler.fixes.report import build_remedy
from scheduler.fixes.scaling import needs_autoscaler
from scheduler.fixes.search import Search
from scheduler.manifests.admit import Admission
from scheduler.models import Cluster
from scheduler.services.branch import BranchEdit, cluster_branch
from scheduler.services.past import load_settled_state
from scheduler.services.settling import MAX_STEPS
from scheduler.store.visibility import reveal_values, select_visible
from scheduler.what_if.comparison import compare_with_settled
from scheduler.what_if.result import Result

TITLE_LENGTH = 120
_OUTDATED = "This fix no longer applies. Reload the pod page."


def fix_branch(cluster_id: int, seq: int, pod: str, fix_id: str, actor: str = "", *, named: bool = False) -> Cluster:
    """Create a branch at event `seq` and apply a suggested fix to it, leaving the pod or its replacement pending.

    With `named`, the branch is named after the fix. Raises `Refused` (also if the fix does not apply to that state),
    `Invalid`, `Cluster.DoesNotExist`.
    """
    with store.reading(cluster_id, seq) as simulation:
        fix = find_fix(simulation, pod, fix_id)
    return branch_with_remedy(cluster_id, seq, Remedy(fix.title, fix=fix, pod=pod), actor, named=named)


def branch_with_remedy(cluster_id: int, seq: int, remedy: Remedy, actor: str = "", *, named: bool = True) -> Cluster:
    """Create a branch at event `seq` and apply the remedy's fix or edits to it. Raises `Refused` or `Invalid`."""
    with reveal_values(), store.reading(cluster_id, seq) as simulation:
        plan = plan_fix(simulation, remedy.pod, remedy.fix.edits, simulation) if remedy.fix else None
    title = strip_markup(remedy.title)[:TITLE_LENGTH]
    edit = BranchEdit(lambda state: _apply_remedy(state, remedy, plan), title, title)
    return cluster_branch(cluster_id, seq, actor=actor, change=title if named else "", edit=edit)


def simulate_remedy(cluster_id: int, seq: int, remedy: Remedy) -> Result:
    """Run the remedy on a fork of the state at event `seq`, and return what it changes. Raises `PodiumError`."""
    before = select_visible(load_settled_state(cluster_id, seq))
    plan = plan_fix(before, remedy.pod, remedy.fix.edits, before) if remedy.fix else None
    after = fork(before, autoscalers=True)
    _apply_remedy(after, remedy, plan, is_stored=False)
    play_to_end(after, MAX_STEPS)
    return compare_with_settled(before, after, None, MAX_STEPS)


def find_pod_remedy(simulation: Simulation, pod: str, fix_id: str) -> Remedy:
    """Return the fix with this id among those that the pod's page lists, with its commands. Raises `Refused`."""
    search = Search(simulation, pod)
    places = sorted(enumerate(search.candidates), key=lambda pair: all(fix.id != fix_id for fix in pair[1]))
    for tried in (search.try_candidate(place) for place, _ in places):
        if tried.fix.id == fix_id:
            workload = find_top_owner(simulation, find_pod_controller(simulation, search.pod))
            return replace(build_remedy(tried), workload=workload, fix=tried.fix, pod=pod)
    raise Refused(_OUTDATED)


def find_fix(simulation: Simulation, pod: str, fix_id: str) -> Fix:
    """Return the pod's candidate fix with this id. Raises `Refused` if there is none."""
    if (fix := Search(simulation, pod).fix(fix_id)) is not None:
        return fix
    raise Refused(_OUTDATED)


def _apply_remedy(state: Simulation, remedy: Remedy, plan: Plan | None, *, is_stored: bool = True) -> list[Happened]:
    """Only a stored cluster has whole manifests to validate. A fork takes the commands as the fix's trial did."""
    is_scaled = remedy.fix is None or needs_autoscaler(remedy.fix)  # as in the trial
    commands = enable_autoscalers(state) if is_scaled else enable_controllers(state)
    events = [event for command in commands for event in state.handle(command)]
    if state.has_grace_periods:  # the branch goes on as the trial did
        events += state.change_settings(state.settings.drop_grace_periods())
    recreated = {step.key for step in (plan.steps if plan else ()) if isinstance(step, Recreate | Resize)}

    def handle(command: Command) -> None:
        events.extend(state.handle(_admit_command(state, command, recreated) if is_stored else command))

    if plan:
        apply_plan(state, remedy.pod, plan, handle)
    else:
        apply_edits(state, remedy.edits, handle)
    return events


def _admit_command(state: Simulation, command: Command, recreated: set[ObjectKey]) -> Command:
    """Return the command with its manifest validated and defaulted by admission, if it adds or updates an object."""
    if isinstance(command, AddObject):
        return AddObject(*Admission(state).create(command.manifest))
    if isinstance(command, UpdateObject):
        recreates = key_of(command.kind, command.manifest) in recreated
        kind, manifest, _ = Admission(state).apply(command.manifest, recreates=recreates)
        return UpdateObject(kind, manifest)
    return command
