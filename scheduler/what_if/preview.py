"""Preview a DrainNodes or DeleteNodes command with a what-if analysis: its verdict and the outcome for each pod."""

from dataclasses import dataclass, field
from typing import Literal

from scheduler.analysis.caveats import Caveat
from scheduler.engine.commands import DrainNodes
from scheduler.engine.commands import DrainNodes as DeleteNodes
from scheduler.engine.formatting import count
from scheduler.engine.objects import ObjectKey, Pod
from scheduler.engine.objects.base import get_key
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.draining import list_drained_pods
from scheduler.engine.state.evictions import EvictionApi, PodEviction
from scheduler.engine.state.stopping import FORCED_DELETION_RISK, needs_forced_deletion
from scheduler.what_if import drain
from scheduler.what_if.analysis import Analysis
from scheduler.what_if.assessment import Assessment, TaskResult
from scheduler.what_if.budgets import mark_broken_budgets
from scheduler.what_if.crowding import describe_broken_rules
from scheduler.what_if.headings import describe_downtime, describe_failure, name_workloads
from scheduler.what_if.outage import judge_deleted_nodes
from scheduler.what_if.question import Question
from scheduler.what_if.result import FAILING, VERDICTS, Result, WorkloadResult, describe_launches, merge_by_owner
from scheduler.what_if.run import Progress, Run
from scheduler.what_if.solver import Task
from scheduler.what_if.summary import Summary

MAX_STEPS = 3_000
LandingStatus = Literal["rescheduled", "pending", "fails", "unknown", "stuck", "terminating"]


@dataclass(frozen=True)
class Landing:
    """The outcome of a pod's eviction. `key` is its replacement, or the pod itself if there is none.

    Status "fails" means that it does not run again, although nothing is Pending. "stuck" means that the drain never
    removes it.
    """

    key: str
    node: str
    message: str = ""
    status: LandingStatus = "unknown"


@dataclass
class EvictionPreview:
    """The predicted result of draining or deleting nodes.

    `evictions`: each pod's fate after all retries. `landings`: the outcome of each pod that has a controller, by key.
    `others`: preempted pods. `is_over`: whether the run ended within its budget. `why_not`: why there was no run.
    """

    evictions: list[PodEviction]
    landings: dict[str, Landing] = field(default_factory=dict)
    others: list[str] = field(default_factory=list)
    is_over: bool = True
    why_not: str = ""
    result: Result = field(default_factory=lambda: Result("unknown"))

    def list_reasons(self) -> list[str]:
        """Return why the verdict is not `ok`: blockers, failing workloads, and what is not simulated."""
        failing = (workload for workload in self.result.workloads if workload.status in FAILING)
        return [
            *(f"{blocker.title}: {blocker.cause}" for blocker in self.result.blockers),
            *(f"{workload.title} is {workload.status}: {workload.cause}" for workload in failing),
            *self.result.unknowns,
        ]


def simulate_evictions(
    simulation: Simulation,
    command: DrainNodes | DeleteNodes,
    progress: Progress | None = None,
    omissions: tuple[str, ...] = (),
) -> EvictionPreview:
    """Preview a drain or node deletion like `what-if drain --force --delete-emptydir-data`, with `MAX_STEPS` per run.

    `omissions` lists what the input lacked beyond what the simulation records. Raise `Invalid` for unknown nodes.
    """
    question = Question(
        "drain", nodes=command.names, force=True, delete_emptydir_data=True, max_steps=MAX_STEPS, unsimulated=omissions
    )
    analysis = _CommandAnalysis(simulation, question, command, progress)
    result = analysis.answer()
    assessment, outcome = analysis.runs[result.seeds.index(min(result.seeds, key=VERDICTS.index))]
    run, finder = assessment.run, _LandingFinder(assessment, outcome.result)
    evictions = _list_evictions(simulation, command, run)
    recreated = (eviction.pod for eviction in evictions if eviction.fate in ("replaced", "requeued"))
    landings = {pod.key: finder.find(pod) for pod in recreated}
    victims = sorted(move.pod for move in result.preempted)
    return EvictionPreview(evictions, landings, victims, not run.is_exhausted, result=result)


def build_unknown_preview(simulation: Simulation, command: DrainNodes | DeleteNodes, reason: str) -> EvictionPreview:
    """Return the pods that the command would evict at once, with the verdict `unknown`."""
    result = Result("unknown").record_summary(Summary("The outcome was not simulated"))
    result.add_caveats(Caveat.unknown("not-simulated", reason))
    return EvictionPreview(plan_evictions(simulation, command), why_not=reason, result=result)


def _list_evictions(simulation: Simulation, command: DrainNodes | DeleteNodes, run: Run) -> list[PodEviction]:
    """Return each pod's fate. A pod is blocked if a budget still refuses its eviction at the end of the run."""
    evictions = plan_evictions(simulation, command)
    if isinstance(command, DeleteNodes) or command.ignore_budgets:
        return evictions
    api = EvictionApi(run.after)

    def update(pod: Pod) -> PodEviction:
        remaining = None if pod.key in run.deleted or run.is_exhausted else run.after.pod(pod.key)
        rejection = api.evict(remaining) if remaining else ""
        if rejection:
            return PodEviction(pod, "blocked", rejection)
        return plan_removal(simulation, pod, command)

    return [eviction if eviction.fate == "stays" else update(eviction.pod) for eviction in evictions]


class _CommandAnalysis(Analysis):
    """A what-if analysis of a drain or delete command that keeps each seed's assessment, for per-pod outcomes."""

    def __init__(
        self, simulation: Simulation, question: Question, command: DrainNodes | DeleteNodes, progress: Progress | None
    ) -> None:
        super().__init__(simulation, question, progress, records_nodes=True)
        self._command = command
        self.runs: dict[int, tuple[Assessment, TaskResult]] = {}

    def run(self, task: Task) -> TaskResult:
        baseline = self._get_baseline(task.seed)
        assessment = Assessment(baseline, baseline.start_run("Evicting", task.seed))
        if isinstance(self._command, DeleteNodes):
            outcome = _play_deletion(assessment, list(dict.fromkeys(self._command.names)))
        else:
            outcome = drain.play_drain(assessment, self.question, ignore_budgets=self._command.ignore_budgets)
        self.runs[task.seed] = assessment, outcome
        return outcome


def _play_deletion(assessment: Assessment, names: list[str]) -> TaskResult:
    assessment.collect(judge_deleted_nodes(assessment, names))
    drain.delete_nodes(assessment.run, names)
    outcome = assessment.finish()
    result, nodes = outcome.result, count(len(names), "node")
    deleted_pods = {info.key for name in names for info in assessment.run.before.cluster.pods_on(name)}
    mark_broken_budgets(assessment, result, deleted_pods)
    result.nodes_affected = result.nodes_removed = names
    is_ok = result.verdict == "ok"
    summary = _summarize_deletion(result) if is_ok else describe_failure(result, f"Deleting {nodes}")
    if warning := _describe_forced_deletions(assessment.run.before, names):
        summary = warning if is_ok and not result.moves else summary.add(warning.text)
    result.record_summary(summary.add(describe_broken_rules(assessment)))
    return outcome


def _describe_forced_deletions(state: Simulation, names: list[str]) -> Summary | None:
    """Return a warning if the nodes are not ready and have pods. Those that are Terminating count as no move."""
    pods = sum(needs_forced_deletion(state, pod) for name in names for pod in list_drained_pods(state, name))
    return Summary(f"This is a forced deletion of {count(pods, 'pod')}").add(FORCED_DELETION_RISK) if pods else None


def _summarize_deletion(result: Result) -> Summary:
    moves = f"The deletion moves {count(len(result.moves), 'pod') if result.moves else 'no pod'}"
    launches = f", if {describe_launches(result.launches)}" if result.launches else ""
    downtime = describe_downtime(result)
    broken = [row for row in merge_by_owner(result.workloads) if row.breaks_budget]
    return Summary(f"{moves}{launches}").add(
        f"It {downtime}." if downtime else "",
        f"It breaks the disruption budget of {name_workloads(broken)}." if broken else "",
    )


class _LandingFinder:
    """Reads each pod's outcome from the result's moves, blockers and workloads."""

    def __init__(self, assessment: Assessment, result: Result) -> None:
        self._assessment, self._run = assessment, assessment.run
        self._moves = {move.pod: move.to for move in (*result.moves, *result.preempted)}
        self._workloads = {workload.controller: workload for workload in result.workloads}
        self._blocked_nodes = {blocker.node for blocker in result.blockers}
        self._blockers = {blocker.key: blocker.cause for blocker in result.blockers}
        self._used: set[str] = set()

    def find(self, pod: Pod) -> Landing:
        if pod.key not in self._moves:
            return self._explain_unmoved(pod)
        node = self._moves[pod.key]
        key = self._assessment.find_controller(pod)
        workload = self._workloads.get(key) or WorkloadResult(*key, 0, 0, 0, "unknown")
        replacement = self._take_replacement(pod, key, node)
        if workload.status == "unknown" or not (node or workload.status in FAILING):
            return Landing(replacement or pod.key, node, workload.cause or "No replacement was scheduled.")
        if node and workload.status != "down":
            return Landing(replacement or pod.key, node, status="rescheduled")
        return Landing(replacement or pod.key, "", workload.cause, "pending" if replacement and not node else "fails")

    def _explain_unmoved(self, pod: Pod) -> Landing:
        if cause := self._blockers.get(get_key("Pod", pod)):
            return Landing(pod.key, "", cause, "stuck")
        if pod.is_terminating:
            return Landing(pod.key, "", "Its deletion had begun before.", "terminating")
        if pod.node_name in self._blocked_nodes and self._run.after.cluster.get(*get_key("Pod", pod)):
            return Landing(pod.key, "", "The drain of its node is blocked.", "stuck")
        return Landing(pod.key, "", "Its eviction was not simulated.")

    def _take_replacement(self, pod: Pod, controller: ObjectKey, node: str) -> str:
        """Claim and return the key of an unclaimed replacement pod on `node` ("" means Pending), or "" if there is
        none.
        """
        replicas = self._assessment.counts.get(controller)
        keys = [new.key for new in (replicas.pods if replicas else ()) if new.node_name == node]
        free = (key for key in keys if key not in self._used and key not in self._run.before.pods)
        key = pod.key if pod.key in keys else next(free, "")
        self._used.add(key)
        return key
