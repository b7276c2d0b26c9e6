"""Which nodes can go? Plans by the rules of the autoscaler that owns each node, then replays the plan as a drain."""

from collections import Counter
from collections.abc import Collection, Iterable
from itertools import accumulate

from msgspec.structs import replace

from scheduler.analysis.autoscaling.removal_rules import RemovalRules
from scheduler.analysis.causes.own_schedulers import name_schedulers
from scheduler.analysis.caveats.records import Caveat
from scheduler.engine.autoscalers.cluster_autoscaler.flags import EXPENDABLE_BELOW
from scheduler.engine.autoscalers.karpenter.instance_types import find_price
from scheduler.engine.formatting import count, list_some, strip_markup
from scheduler.engine.objects.base import get_key
from scheduler.engine.objects.pods import is_node_bound
from scheduler.engine.state import disruption
from scheduler.engine.state.objects import has_matching_profile, list_nodes
from scheduler.engine.state.state import SimulationState
from scheduler.engine.values.requests import PODS, node_allocatable
from scheduler.what_if.question import Question
from scheduler.what_if.removal.assumptions import list_rule_assumptions, list_unknown_settings
from scheduler.what_if.removal.consolidation import Consolidation
from scheduler.what_if.removal.draining import plan_drains, replan_drains
from scheduler.what_if.removal.harm import has_only_doubts, needs_room
from scheduler.what_if.removal.packing import Packer
from scheduler.what_if.removal.plan import Plan
from scheduler.what_if.removal.replay import verify_plan
from scheduler.what_if.result import NOT_SELECTED, ObjectProblem, Result
from scheduler.what_if.runs.baseline import LARGE_PODS, Baseline
from scheduler.what_if.runs.nodes import get_node, select_nodes
from scheduler.what_if.solver import Solver
from scheduler.what_if.verdicts.assessment import TaskResult
from scheduler.what_if.verdicts.crowding import describe_broken_rules
from scheduler.what_if.verdicts.drawn_nodes import mark_nodes
from scheduler.what_if.wording.headings import describe_downtime, describe_failure
from scheduler.what_if.wording.summary import Summary

MARGIN = 0.02
_MARGIN = "It is kept as a margin, because so large a removal is simulated with one seed only."
_UNMANAGED = "As far as the input shows, no autoscaler manages it. Select it to try removing it by hand."


def simulate_scale_down(baseline: Baseline, question: Question, seeds: int) -> TaskResult:
    """Find the nodes that can be removed, shrinking the plan until its replay succeeds with every seed.

    A plan that moves very many pods is replayed with one seed and keeps a margin of nodes instead.
    The answer fails if a node that the question names must stay. Any other node is only a candidate.
    """
    baseline.count_selected_pods()
    state, has_autoscalers = baseline.state, bool(baseline.autoscalers) and not question.no_autoscaler
    rules = _read_rules(baseline, has_autoscalers)
    cutoff = rules.flags.cutoff if rules.groups else EXPENDABLE_BELOW
    plan, selected = Plan(rules.owners, cutoff=cutoff), set(select_nodes(state, question))
    nodes = {node.name: node for node in list_nodes(state)}
    plan.kept = dict.fromkeys(nodes.keys() - selected, NOT_SELECTED)
    if has_autoscalers and not (question.nodes or question.selector):
        plan.kept |= dict.fromkeys(selected - rules.owners.keys(), _UNMANAGED)
        selected &= rules.owners.keys()
    for name in selected:
        if rule := next(rules.list_lasting_reasons(nodes[name]), ""):
            plan.keep(name, rule)
            if rule in rules.list_unseen_budgets(nodes[name]):
                plan.kept[name] = f"cluster-autoscaler may cordon it again and again, but cannot drain it: {rule}."
                plan.undrainable.add(name)
    candidates, lower_bound = selected - plan.kept.keys(), compute_lower_bound(state, cutoff)
    packer = Packer(baseline, rules.owners, cutoff)
    if consolidated := candidates & rules.machines.keys():  # Karpenter acts sooner than cluster-autoscaler
        Consolidation(baseline, rules, packer, plan, consolidated).run()
    drained = [nodes[name] for name in candidates - consolidated]
    tried = len(consolidated) + plan_drains(baseline, rules, packer, plan, drained, len(nodes) - lower_bound)
    planned, has_margin = len(plan.nodes), False
    if not question.seeds and sum(len(state.cluster.pods_on(name)) for name in plan.nodes) > LARGE_PODS:
        seeds, has_margin = 1, True
        margin = plan.nodes[planned - int(planned * MARGIN) :] if planned < tried else []
        plan.kept |= dict.fromkeys(margin, _MARGIN)
        plan.drop_kept()
    outcome = verify_plan(baseline, plan, seeds, question.group_by)
    while len(plan.nodes) < planned and plan.crowded_out:
        verified = len(plan.nodes)
        if has_margin or baseline.is_large or not replan_drains(baseline, rules, plan):
            plan.attribute_to_larger_plan()
        if (planned := len(plan.nodes)) > verified:
            outcome = verify_plan(baseline, plan, seeds, question.group_by)
    result, outcome.repeat = outcome.result, False
    result.nodes_removed = result.nodes_affected = plan.nodes
    result.nodes_kept = [
        ObjectProblem("Node", "", name, cause) for name, cause in sorted(plan.kept.items()) if name in nodes
    ]
    result.warnings = [kept for kept in result.nodes_kept if kept.name in plan.warned | plan.undrainable]
    mark_nodes(result, selected - candidates, "problem", "kept")
    mark_nodes(result, plan.warned | plan.undrainable, "problem", "warning")
    result.lower_bound, result.saving = lower_bound, _compute_saving(rules, plan)
    unchecked = [*plan.caveats, *list_unknown_settings(rules, plan.nodes, no_autoscaler=question.no_autoscaler)]
    staying = set(question.nodes).difference(plan.nodes)
    doubted = {name for name in staying & candidates if has_only_doubts(state, nodes[name], rules.owners.get(name))}
    if question.nodes:
        unchecked += _judge_doubted_nodes(state, doubted)
    elif not plan.nodes:
        unchecked += _judge_other_schedulers(state, candidates)
    result.set_caveats([*unchecked, *result.caveats, *list_rule_assumptions(rules, selected)])
    if result.verdict == "ok" and result.unknowns:
        result.verdict = "unknown"
    assert outcome.assessment is not None
    summary = _summarize(result, plan, staying - doubted)
    if staying - doubted:
        result.verdict = "fails"
    result.record_summary(summary.add(describe_broken_rules(outcome.assessment)))
    outcome.assessment = None  # no search for fixes needs it
    return outcome


def _judge_doubted_nodes(state: SimulationState, nodes: Collection[str]) -> list[Caveat]:
    """Return why it is unknown whether these named nodes must stay."""
    if not nodes:
        return []
    text = f"Podium cannot tell whether the pods of {list_some(sorted(nodes))} would be replaced."
    return _judge_other_schedulers(state, nodes) or [Caveat.unknown("unknown-controller", text)]


def _judge_other_schedulers(state: SimulationState, nodes: Iterable[str]) -> list[Caveat]:
    """A node that is kept for another scheduler's pod may well be able to go."""
    pods = (info.pod for name in nodes for info in state.cluster.pods_on(name) if needs_room(info.pod))
    names = name_schedulers(pod for pod in pods if not has_matching_profile(state, pod))
    text = f"Podium cannot tell where {strip_markup(names)} would put the pods of a node."
    return [Caveat.unknown("other-scheduler", text)] if names else []


def _read_rules(baseline: Baseline, has_autoscalers: bool) -> RemovalRules:
    """Return the rules, which believe the cluster where it reports that a budget allows no disruption."""
    rules = RemovalRules(baseline.state, autoscalers=has_autoscalers)
    for index, budget in enumerate(disruption.list_budgets(baseline.state)):
        if get_key(disruption.KIND, budget) in baseline.budget_doubts:
            rules.api.statuses[index] = replace(rules.api.get_status(index), disruptions_allowed=0)
    return rules


def compute_lower_bound(state: SimulationState, cutoff: int = EXPENDABLE_BELOW) -> int:
    """Return the fewest nodes whose capacity beyond their own DaemonSet pods covers all other pods' requests."""
    needed, spare = Counter[str](), []
    for node in list_nodes(state):
        free = Counter(node_allocatable(node))
        for info in state.cluster.pods_on(node.name):
            amounts = {**dict(info.requested), PODS: 1}
            if is_node_bound(info.pod):
                free.subtract(amounts)
            elif needs_room(info.pod, cutoff=cutoff):
                needed.update(amounts)
        spare.append(free)
    bounds = []
    for name, amount in (+needed).items():
        totals = accumulate(sorted((free[name] for free in spare), reverse=True))
        bounds.append(next((number for number, total in enumerate(totals, 1) if total >= amount), len(spare)))
    return max(bounds, default=0)


def _compute_saving(rules: RemovalRules, plan: Plan) -> float | None:
    """Return the saving per hour, if only Karpenter's nodes go and all their prices were supplied."""
    prices = [find_price(rules.state, get_node(rules.state, name)) for name in plan.nodes if name in rules.machines]
    known = [price for price in prices if price is not None]
    if not known or len(known) < len(plan.nodes):
        return None
    return round(sum(known) - sum(replacement.price for replacement in plan.list_replacements()), 6)


def _summarize(result: Result, plan: Plan, staying: Collection[str]) -> Summary:
    """Return the summary. `staying` are the named nodes that must stay; the result's verdict ignores them so far."""
    removed, total = len(result.nodes_removed), len(result.nodes_removed) + len(result.nodes_kept)
    share, names = f"{removed:,} of {count(total, 'node')}", list_some(sorted(result.nodes_removed), 2)
    if staying and not removed:
        answer = Summary(f"Nothing is removed, because {list_some(sorted(staying), 2)} must stay")
    elif result.verdict != "ok":
        answer = describe_failure(result, f"Removing {names} ({share})" if removed else "Scaling down")
    elif removed:
        saving = "" if result.saving is None else f" and saves {result.saving:.4g} per hour"
        downtime = describe_downtime(result)
        moved = count(len(result.moves), "pod") if result.moves else "no pod"
        answer = Summary(f"{share} can go ({names}){downtime and ', but that '}{downtime}")
        answer = answer.add(f"{'It moves' if downtime else 'That moves'} {moved}{saving}.")
    else:
        selected = [kept.name for kept in result.nodes_kept if kept.cause != NOT_SELECTED]
        reason = "no node can go" if len(selected) == total else f"{list_some(selected, 2)} must stay"
        answer = Summary(f"Nothing is removed, because {reason}")
    if staying and removed:
        heading = Summary(f"Not all are removed, because {list_some(sorted(staying), 2)} must stay")
        answer = heading.add(answer.list_parts())
    owners = list_some(sorted(plan.owners[name][2] for name in plan.warned))
    warning = f"{owners} may remove {list_some(sorted(plan.warned))} anyway, and harm pods." if owners else ""
    return answer.add(warning)


SOLVER = Solver(
    lambda baseline, question, task, seeds: simulate_scale_down(baseline, question, seeds),
    check=select_nodes,
    is_search=True,
)
