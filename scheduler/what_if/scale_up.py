"""How many nodes must we add? Searches for a number that places every pending pod, where one fewer does not."""

from collections import Counter
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from itertools import zip_longest

import msgspec

from scheduler.analysis.caveats.records import Caveat
from scheduler.analysis.workloads.subsets import find_composite
from scheduler.analysis.workloads.summaries import WorkloadSummary
from scheduler.analysis.workloads.withdrawn_pods import list_withdrawn_pods, would_fit
from scheduler.analysis.workloads.workload_changes import list_unplaced
from scheduler.engine.cluster.pod_groups import has_group
from scheduler.engine.formatting import count, join_words, list_some, name_objects
from scheduler.engine.framework.reasons import ReasonCode, decode_fit_error
from scheduler.engine.objects.pods import is_node_bound
from scheduler.engine.objects.uniteddeployment import is_reserved
from scheduler.engine.state.state import SimulationState
from scheduler.engine.values.requests import CPU, MEMORY, node_allocatable
from scheduler.engine.volumes.zones import get_zone
from scheduler.what_if.question import Question
from scheduler.what_if.releases.guesses import combine_guesses, plan_guesses
from scheduler.what_if.releases.installation import Installation
from scheduler.what_if.result import (
    FAILING,
    VERDICTS,
    Attempt,
    Candidate,
    ObjectProblem,
    Result,
    decide_verdict,
    merge_by_owner,
)
from scheduler.what_if.runs.baseline import Baseline
from scheduler.what_if.runs.nodes import add_copies, get_node
from scheduler.what_if.solver import Part, Solver, Task
from scheduler.what_if.verdicts.assessment import Assessment, TaskResult
from scheduler.what_if.verdicts.crowding import describe_broken_rules
from scheduler.what_if.verdicts.outcomes import record_outcomes
from scheduler.what_if.wording.headings import describe_downtime, describe_failure, name_workloads
from scheduler.what_if.wording.summary import Summary

MAX_NODES = 1_000
"""The maximum number of nodes to add of each type, as in cluster-autoscaler."""
Copies = tuple[int, ...]


@dataclass
class _Trial:
    """The result of one run with a given number of added nodes.

    `unplaced` excludes DaemonSet pods, because each added node only brings more of them. `blocked` counts the
    pods of gangs that cannot fit, and the workloads whose withdrawn pods cannot: it is progress if their placement
    becomes unknown instead.
    """

    outcome: TaskResult
    unplaced: int
    idle_types: set[str]
    overhead: Counter[str]
    blocked: int
    broken_rules: str

    @property
    def shortfall(self) -> int:
        return self.unplaced + self.blocked


def list_candidates(question: Question) -> list[tuple[str, ...]]:
    """Return the sets of nodes to copy: each alone, then all together, as pods may need different zones or types."""
    like = tuple(dict.fromkeys(question.like))
    return [*((name,) for name in like), *([like] if len(like) > 1 else [])]


def simulate_scale_up(baseline: Baseline, question: Question, like: tuple[str, ...], seeds: int) -> TaskResult:
    """Search once for each guess about the release. If their verdicts agree, the most nodes count."""
    guesses = plan_guesses(baseline.source, question) if question.release else [()]
    outcomes = {assumed: _find_fewest(_Search(baseline, question, like, seeds, assumed)) for assumed in guesses}
    if len(outcomes) == 1:
        return outcomes[()]
    parts = [(Task(assumed), outcome.result) for assumed, outcome in outcomes.items()]
    task, result = combine_guesses(baseline.source, question, parts)
    result.candidates = [msgspec.structs.replace(one, verdict=result.verdict) for one in result.candidates]
    return replace(outcomes[task.target], result=result)


def _find_fewest(search: _Search) -> TaskResult:
    copies, is_capped = search.find_enough()
    target = search.count_unplaced(copies)
    while (fewer := search.minimize(copies, target)) != copies:
        copies = fewer
    return search.report(copies, is_capped)


class _Search:
    def __init__(
        self, baseline: Baseline, question: Question, like: tuple[str, ...], seeds: int, assumed: tuple[str, ...]
    ) -> None:
        self._assumed = assumed
        self._baseline, self._question, self._like, self._seeds = baseline, question, like, seeds
        self._trials: dict[tuple[Copies, int], _Trial] = {}

    def find_enough(self) -> tuple[Copies, bool]:
        """Double the added nodes until all pods are scheduled or each node type has an unused copy.

        Also report whether the limit on added nodes was reached.
        """
        number = 0
        while True:
            copies = (number,) * len(self._like)
            trial = self._get_worst(copies, 0)
            if not trial.unplaced or trial.idle_types == set(self._like):
                return copies, False
            if number >= MAX_NODES:
                return copies, True
            number = min(number * 2 or 1, MAX_NODES)

    def count_unplaced(self, copies: Copies) -> int:
        return self._get_worst(copies).shortfall

    def minimize(self, copies: Copies, target: int) -> Copies:
        """Reduce the number of copies of each node type, last type first, while at most `target` pods stay
        unscheduled.
        """
        for place in reversed(range(len(copies))):
            before, after = copies[:place], copies[place + 1 :]
            number = _bisect(
                copies[place],
                lambda n: self._get_worst((*before, n, *after), target).shortfall <= target,  # noqa: B023
            )
            copies = (*before, number, *after)
        return copies

    def _get_worst(self, copies: Copies, tolerated: int | None = None) -> _Trial:
        """Return the worst seed's trial. One that leaves more than `tolerated` pods unplaced ends the repeats."""
        trials = [self._try(copies, 0)]
        for seed in range(1, self._seeds if trials[0].outcome.repeat or self._question.seeds else 1):
            if tolerated is not None and trials[-1].shortfall > tolerated:
                break
            trials.append(self._try(copies, seed))
        return max(trials, key=lambda one: (one.shortfall, one.outcome.result.verdict != "ok"))

    def _try(self, copies: Copies, seed: int) -> _Trial:
        if (copies, seed) not in self._trials:
            self._trials[copies, seed] = self._run(copies, seed)
        return self._trials[copies, seed]

    @cached_property
    def _replaces_pods(self) -> bool:
        """Whether the release has a workload that runs already."""
        release, running = self._question.release, {key[1:] for key in self._baseline.replicas}
        names = (one["metadata"] for one in (release.objects if release else ()))
        return any((metadata.get("namespace"), metadata["name"]) in running for metadata in names)

    def _run(self, copies: Copies, seed: int) -> _Trial:
        baseline, release = self._baseline, self._question.release
        run = baseline.start_run(f"Trying {count(sum(copies), 'more node')}", seed)
        run.hopeless = ()
        if self._replaces_pods:
            run.follow_readiness()
        assessment = Assessment(baseline, run, self._question.group_by)
        turns = zip_longest(*([name] * number for name, number in zip(self._like, copies, strict=True)))
        originals = [name for turn in turns for name in turn if name]
        names = add_copies(run, originals)
        assessment.required = {
            key: "recovers" for key, summary in baseline.replicas.items() if list_unplaced(baseline.state, summary)
        }
        installation = release and Installation(assessment, self._question, self._assumed)
        if installation:
            installation.start()
        run.change("pause")
        run.settle()
        if installation:
            installation.finish()
        for key in sorted(baseline.disputed):
            assessment.add(baseline.workload_caveats[key].attribute(assessment.find_owner(key)))
        outcome = assessment.finish()
        record_outcomes(assessment, outcome.result)
        unplaced = sum(
            max(_count_unplaced(found), one.status in FAILING)
            for one in outcome.result.workloads
            if one.status in (*FAILING, "unknown") and not (found := assessment.counts[one.controller]).is_node_bound
        )
        overhead, idle = Counter[str](), set[str]()
        for name, original in zip(names, originals, strict=True):
            pods = run.after.cluster.pods_on(name)
            for one in (one for one in pods if is_node_bound(one.pod)):
                overhead.update(dict(one.requested))
            idle.update([original] if all(is_node_bound(one.pod) for one in pods) else [])
        pending = (pod for found in assessment.counts.values() for pod in found.pending if has_group(pod))
        blocked = sum(_is_gang_blocked(run.after.last_message(pod.key)) for pod in pending)
        idle = idle if min(copies) >= blocked else set()  # a gang uses no node until it has enough
        withdrawn = (list_withdrawn_pods(run.after, find_composite(run.after, key)) for key in assessment.counts)
        blocked += sum(not any(would_fit(run.after, pod) for pod in pods) for pods in withdrawn if pods)
        idle = set(self._like) if run.is_exhausted else idle
        return _Trial(outcome, unplaced, idle, overhead, blocked, describe_broken_rules(assessment))

    def report(self, copies: Copies, is_capped: bool) -> TaskResult:
        trial, total = self._get_worst(copies), sum(copies)
        result, like = trial.outcome.result, dict(zip(self._like, copies, strict=True))
        if is_capped:
            text = f"The search stops at {MAX_NODES:,} nodes of each type, and more might help."
            result.add_caveats(Caveat.unknown("search-limit", text))
            result.verdict = decide_verdict(result.caveats, result.workloads)
        zones, allocatable = Counter[str](), Counter[str]()
        for name, number in like.items():
            node = get_node(self._baseline.state, name)
            zones[get_zone(node)] += number
            allocatable.update({one: node_allocatable(node).get(one, 0) * number for one in (CPU, MEMORY)})
        worst: dict[Copies, int] = {}
        for (tried, _), one in self._trials.items():
            worst[tried] = max(worst.get(tried, 0), one.unplaced)
        best: dict[int, int] = {}
        for tried, unplaced in worst.items():
            best[sum(tried)] = min(best.get(sum(tried), unplaced), unplaced)
        unplaceable = [ObjectProblem(*one.key, one.cause) for one in result.workloads if one.status in FAILING]
        attempts = [Attempt(*one) for one in sorted(best.items())]
        result.nodes_added = total
        result.candidates = [
            Candidate(
                like, total, result.verdict, +zones, allocatable, +trial.overhead, attempts, unplaceable, trial.unplaced
            )
        ]
        result.seeds = [one.outcome.result.verdict for (tried, _), one in self._trials.items() if tried == copies]
        fewer = [one for (tried, _), one in self._trials.items() if sum(tried) == total - 1]
        if any(one.shortfall <= trial.shortfall for one in fewer):
            result.depends_on_ties = True
            text = f"With some tie-breaks {count(total - 1, 'node')} would do, but not with all."
            result.add_caveats(Caveat.assumption("tie-breaks", text))
        text = (
            "New nodes are healthy, empty copies in the zone of their original. They all start at once, and run their "
            "DaemonSet pods before any other."
        )
        result.add_caveats(Caveat.assumption("node-copies", text))
        summary = _summarize(result, like, best.get(total - 1, 0))
        if result.verdict == "ok" and not total and any(own.reserved for own in self._baseline.replicas.values()):
            summary = Summary("No node is needed, as every Pending pod is reserved and has a substitute")
        if result.verdict == "ok" and (downtime := describe_downtime(result)):
            summary = msgspec.structs.replace(summary, outcome=f"{summary.outcome}, but the change {downtime}")
        uncreated = self._describe_uncreated(result) if result.verdict == "ok" else ""
        result.record_summary(summary.add(uncreated, trial.broken_rules))
        trial.outcome.repeat = False
        return trial.outcome

    def _describe_uncreated(self, result: Result) -> str:
        """Name the workloads that stay short of pods, as under a quota, although none of their pods waits."""
        changed = {row.controller for row in result.workloads if row.status != "unaffected"}
        short = [key for key, summary in self._baseline.replicas.items() if summary.missing and key not in changed]
        names = list_some(name_objects(short))
        return f"Some pods of {names} are not created, and so not counted." if short else ""


def _count_unplaced(summary: WorkloadSummary) -> int:
    """A reserved pod and its Pending substitute are one replica, so they count only as a lack of scheduled pods."""
    return max(sum(not is_reserved(pod) for pod in summary.pending), summary.desired - summary.scheduled)


def _is_gang_blocked(message: str) -> bool:
    reason = decode_fit_error(message).pod_reason
    return reason is not None and reason.code is ReasonCode.GANG_CANNOT_FIT


def _bisect(high: int, suffices: Callable[[int], bool]) -> int:
    """Binary-search `0..high` for a number that suffices while the one below it does not. `high` must suffice."""
    low = -1
    while high - low > 1:
        middle = (low + high) // 2
        low, high = (low, middle) if suffices(middle) else (middle, high)
    return high


def _summarize(result: Result, like: dict[str, int], unplaced_with_fewer: int) -> Summary:
    added = join_words([f"{count(number, 'node')} like {name}" for name, number in like.items() if number])
    if result.verdict == "ok" and not added:
        return Summary("No node is needed, as every pod has a place")
    if result.verdict == "ok":
        rows = [row for row in merge_by_owner(result.workloads) if row.status != "unaffected"]
        purpose = f" for {name_workloads(rows)}" if rows else ""
        fewer = f"With one fewer, {count(unplaced_with_fewer, 'pod')} would not be placed."
        return Summary(f"Add {added}{purpose}").add(fewer)
    if result.verdict == "unknown":
        return describe_failure(result, f"Adding {added or 'no node'}")
    failure = describe_failure(result, f"Adding any number of nodes like {join_words(list(like), 'or')}")
    return failure.add(f"Adding {added} places the pods that can be placed." if added else "")


def _choose_candidate(state: SimulationState, question: Question, parts: Sequence[Part]) -> Part:
    """Return the best scale-up result: by verdict, then fewest unscheduled pods, fewest nodes and least CPU.

    On a tie, a single node type wins over a mix.
    """

    def rank(part: Part) -> tuple[int, ...]:
        (one,) = part[1].candidates
        return -VERDICTS.index(one.verdict), one.unplaced, one.nodes_added, one.allocatable[CPU], len(one.like)

    ranked = sorted(parts, key=rank)
    candidates = [part.candidates[0] for _, part in ranked]
    useful = [one for one in candidates if len(one.like) == 1 or sum(map(bool, one.like.values())) > 1]
    task, result = next(part for part in ranked if part[1].candidates[0] in useful)
    return task, msgspec.structs.replace(result, candidates=useful)


SOLVER = Solver(
    lambda baseline, question, task, seeds: simulate_scale_up(baseline, question, task.target, seeds),
    check=lambda state, question: [get_node(state, name, "like") for name in question.like],
    plan=lambda state, question: list_candidates(question),
    combine=_choose_candidate,
    is_search=True,
)
