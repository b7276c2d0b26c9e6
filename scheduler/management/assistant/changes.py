"""The tool that makes changes on a copy, runs them as the dashboard runs an edit, and compares every workload."""

from collections import Counter
from collections.abc import Iterable, Iterator
from typing import Any, Literal, cast

import msgspec
from pydantic import BaseModel, ConfigDict, Field

from scheduler.analysis.caveats import format_title
from scheduler.analysis.workloads import WorkloadSummary, find_controller
from scheduler.diagnosis.unsimulated import find_unsimulated
from scheduler.engine.commands import ChangeProfile, DeleteNodes, DeleteObject
from scheduler.engine.errors import Invalid, PodiumError, aggregate
from scheduler.engine.events import Event
from scheduler.engine.formatting import join_sentences, list_some, strip_markup
from scheduler.engine.objects import ObjectKey, ReplicaSet, decode, get_kind, key_of
from scheduler.engine.objects.base import Manifest, get_key
from scheduler.engine.objects.placeholders import fill_placeholders
from scheduler.engine.simulation.fork import fork
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.autoscalers import find_autoscaler
from scheduler.engine.validation.creation import validate_new_object
from scheduler.engine.validation.immutable import find_forbidden_changes, find_pod_changes
from scheduler.management.assistant.answers import Answer, Arguments, Row, join_lines
from scheduler.management.assistant.cluster import LoadedCluster, hide_values
from scheduler.management.assistant.questions import Workload
from scheduler.manifests.limits import MIB
from scheduler.manifests.reading import Progress
from scheduler.manifests.scenario import ScenarioError, Step, read_scenario
from scheduler.manifests.sensitive import restore_values
from scheduler.services.admit import kind_of
from scheduler.services.objects import apply_manifests
from scheduler.services.settling import MAX_STEPS
from scheduler.services.what_if import MAX_TEXT_BYTES
from scheduler.services.workloads import explain_replica_override
from scheduler.what_if.assessment import describe_shortfall
from scheduler.what_if.comparison import compare_states, count_workloads
from scheduler.what_if.edit_outcome import describe_edit
from scheduler.what_if.edits import EditRun, simulate_edit
from scheduler.what_if.result import FAILING, Result, WorkloadResult, merge_by_owner

_EFFECTS = ("worse", "unknown", "not fixed", "better", "fixed", "scaled down", "removed", "created", "changed")
_MAX_EXPLAINED = 3
_STRICT_KINDS = ("Pod", "PersistentVolumeClaim", "PersistentVolume", "ResourceClaim")
_SIMULATED_DELETIONS = (
    "Pod", "Node", "Namespace", "ResourceQuota", "LimitRange", "PodDisruptionBudget", "HorizontalPodAutoscaler",
)  # fmt: skip
_DEFAULTED_FIELDS = {"imagePullPolicy", "terminationMessagePath", "terminationMessagePolicy"}


class _Change(BaseModel):
    model_config = ConfigDict(extra="forbid", title="Change")

    action: Literal["add", "update", "patch", "delete", "cordon", "uncordon"]
    object: dict[str, Any] = Field(
        description="For add and update, a whole manifest. Otherwise kind, metadata.name and metadata.namespace, and "
        "for patch a JSON merge patch: null removes a field, and a list replaces the whole list. So repeat every "
        "container or toleration as get_objects shows it. Placeholders keep their hidden values."
    )


class ChangesArguments(Arguments):
    changes: list[_Change] = Field(min_length=1, max_length=200, description="Made in order, and then run together.")


class _Copy:
    """A copy of the cluster, with the `keys` and `events` of the changes made so far, and `notes` on doubtful ones."""

    def __init__(self, cluster: LoadedCluster, before: Simulation) -> None:
        self._cluster, self._state = cluster, fork(before, autoscalers=True)
        self._written: dict[ObjectKey, Manifest] = {}
        self.keys: set[ObjectKey] = set()
        self.events: list[Event] = []
        self.notes: list[str] = []

    def load_manifest(self, key: ObjectKey) -> Manifest | None:
        return self._written.get(key) or self._cluster.load_manifest(key)

    def make_change(self, step: Step) -> None:
        state, key = self._state, key_of(kind_of(step.manifest), step.manifest)
        if (state.cluster.get(*key) is None) != (step.action == "add"):
            hint = "already exists: use patch" if step.action == "add" else "not found: get_objects lists what there is"
            raise Invalid(f"{format_title(key)} {hint}")
        self.keys.add(key)
        with state.use_manifests(self.load_manifest):
            if step.action == "delete":
                self.events += state.handle(DeleteNodes((key[2],)) if key[0] == "Node" else DeleteObject(*key))
                return
            new, old = step.manifest, None if step.action == "add" else state.get_manifest(key)
            if old:
                new = restore_values(step.change_manifest(shown := hide_values(old)), old, shown)
                self.notes += _list_dropped(key, old, new)
                if fill_placeholders(old, new)[1]:
                    self.notes.append(
                        f"{format_title(key)}: the given values are taken to differ from the masked ones."
                    )
                if key[0] in _STRICT_KINDS and old.get("spec") != new.get("spec"):
                    self.notes.append(f"{format_title(key)}: most of its spec is immutable, so it may need recreating.")
            events = apply_manifests(state, [new])
        self._written[key] = getattr(events[0].happening, "manifest", new)
        _check_change(state, key, old, self._written[key])
        self.events += events


def _check_change(state: Simulation, key: ObjectKey, old: Manifest | None, new: Manifest) -> None:
    """Raise Invalid for what the simulation would take, but an API server refuses or an autoscaler undoes."""
    kind, accepted = key[0], {str(error) for error in validate_new_object(key[0], old)} if old else set()
    errors = [error for error in validate_new_object(kind, new) if str(error) not in accepted]
    if old:
        errors += find_pod_changes(old, new) if kind == "Pod" else ()
        errors += find_forbidden_changes(kind, old, msgspec.to_builtins(decode(kind, new)))
    if errors:
        raise Invalid(aggregate(errors))
    if old and get_kind(kind).scales and (replicas := new["spec"].get("replicas", 1)) != old["spec"].get("replicas", 1):
        text = explain_replica_override(find_autoscaler(state, key), replicas)
        if text:
            raise Invalid(text)


def _list_dropped(key: ObjectKey, old: Manifest, new: Manifest) -> Iterator[str]:
    """Yield what the containers lose, as when a merge patch is taken for a strategic one. Raises Invalid."""
    was, now = dict(_list_containers(old)), dict(_list_containers(new))
    if dropped := list_some(sorted(was.keys() - now.keys())):
        yield f"The change removes these containers of {format_title(key)}: {dropped}."
    for name in sorted(was.keys() & now.keys()):
        fields = sorted(was[name].keys() - now[name].keys() - _DEFAULTED_FIELDS)
        if "image" in fields:
            raise Invalid(f"container {name} loses its image: repeat the whole container, as get_objects shows it")
        if fields:
            yield f"Container {name} of {format_title(key)} loses {', '.join(fields)}."


def _list_containers(value: Any) -> Iterator[tuple[str, Manifest]]:
    for field, part in value.items() if isinstance(value, dict) else ():
        if field in ("containers", "initContainers") and isinstance(part, list):
            yield from ((str(container.get("name")), container) for container in part if isinstance(container, dict))
        else:
            yield from _list_containers(part)


def _list_doubts(before: Simulation, after: Simulation, changed: set[ObjectKey]) -> Iterator[str]:
    """Yield the changes whose effect the run does not show."""
    known = {getattr(found, "provisioner", "") for found in before.objects("StorageClass")}
    known |= {"kubernetes.io/no-provisioner", *(driver.name for driver in before.objects("CSIDriver"))}
    for key in sorted(changed):
        new, title = after.cluster.get(*key), format_title(key)
        if new is None and key[0] not in _SIMULATED_DELETIONS and not get_kind(key[0]).is_workload:
            yield f"What depends on {title} is not simulated: its pods or nodes may go, or fail to restart."
        elif new and key[0] == "CronJob":
            yield f"The next run of {title} is not simulated. what_if can apply it."
        elif new and key[0] == "StorageClass" and getattr(new, "provisioner", "") not in known:
            yield f"Nothing shows that the provisioner of {title} exists."


def _name_argument(message: str) -> str:
    """Put the argument's name before an error, which begins with an index if it is about one change."""
    return f"changes{message}" if message.startswith("[") else f"changes: {message}"


def _make_changes(cluster: LoadedCluster, before: Simulation, changes: list[_Change]) -> _Copy:
    text = msgspec.json.encode([{"at": 0, **dict(change)} for change in changes])
    if len(text) > MAX_TEXT_BYTES:
        raise Invalid(f"must be no more than {MAX_TEXT_BYTES // MIB} MiB", "changes")
    try:
        steps = read_scenario("changes", text.decode()).steps
    except ScenarioError as error:
        raise Invalid("\n".join(_name_argument(fault.message) for fault in error.faults)) from None
    copy = _Copy(cluster, before)
    for step in steps:
        try:
            copy.make_change(step)
        except PodiumError as error:
            raise Invalid(str(error), f"changes{step.path}") from None
    return copy


def try_changes(cluster: LoadedCluster, asked: ChangesArguments, progress: Progress) -> Answer:
    """Test a fix before you suggest it: make changes on a copy, run it until it settles, and compare every workload.

    Each call starts from the unchanged cluster. The verdict is better, worse, mixed, no improvement or unknown.
    Look up your workload among the items: only `fixed` means that all its pods get a node. Simulated pods always
    start, so a fix for a crash, an image, a webhook or a provisioner cannot be tested. As in Kubernetes, a StatefulSet
    may keep a Pending pod of its old template: delete that pod too.
    """
    before, _ = cluster.prepare_simulation()
    copy = _make_changes(cluster, before, asked.changes)
    stuck = find_unsimulated(before, MAX_STEPS, progress)
    run, result = simulate_edit(before, copy.events, copy.load_manifest, MAX_STEPS, progress, stuck)
    outcome = describe_edit(run, result)
    if run.is_exhausted:
        return Answer([Row(f"unknown: {outcome.heading}")], "unknown")
    nothing = fork(before).handle(ChangeProfile(before.configuration, msgspec.to_builtins(before.settings)))
    unchanged, _ = simulate_edit(before, nothing, cluster.load_manifest, MAX_STEPS, progress, stuck)
    rows = _compare_workloads(unchanged.after, run, result, copy.keys)
    untested = [format_title(key) for key in stuck.faults if any(_may_help(changed, key) for changed in copy.keys)]
    doubts = list(_list_doubts(before, run.after, copy.keys))
    verdict = _decide_verdict(rows, result, is_doubted=bool(doubts), has_untested=bool(untested))
    doubts += [f"Podium cannot test whether this helps {list_some(untested)}."] if untested else []
    quotas = {"whether running pods could restart within the quota" for key in copy.keys if key[0] == "ResourceQuota"}
    counts = ", ".join(f"{number:,} {effect}" for effect, number in Counter(row.status for row in rows).items())
    unchecked = "; ".join(["whether the API server accepts the changes", *quotas, *outcome.not_checked])
    lines = [
        f"{verdict}: {join_sentences(*doubts, strip_markup(outcome.text))}",
        *dict.fromkeys(copy.notes),
        f"Not checked: {unchecked}.",
        "",
    ]
    lines.append(f"Workloads: {counts}." if counts else "No workload changes.")
    return Answer([join_lines(lines), *(row.build_row() for row in rows)], verdict)


def _may_help(changed: ObjectKey, stuck: ObjectKey) -> bool:
    """Return whether a change is close enough to a workload to be meant for its problem that is not simulated."""
    is_dependency = changed[0] not in ("Node", "Pod") and not get_kind(changed[0]).is_workload
    namespace = changed[2] if changed[0] == "Namespace" else changed[1]
    return changed == stuck or (is_dependency and namespace in ("", stuck[1]))


def _compare_workloads(unchanged: Simulation, run: EditRun, result: Result, changed: set[ObjectKey]) -> list[Workload]:
    """Return the workloads in the order of their effects, those in the changed namespaces first."""
    wanted, replicas = Counter[ObjectKey](), count_workloads(run.after)
    for summary in (old := count_workloads(unchanged)).values():
        wanted[summary.owner] += summary.desired
    were_short, are_short = _find_short(unchanged, old), _find_short(run.after, replicas)
    judged, namespaces = {row.key: row for row in merge_by_owner(result.workloads)}, {key[1] for key in changed}
    deletes_nodes = any(key[0] == "Node" and not run.after.cluster.get(*key) for key in changed)
    effects: dict[str, list[Workload]] = {effect: [] for effect in (*_EFFECTS, "still short", "not simulated")}
    for row in sorted(compare_states(unchanged, run.after).workloads, key=lambda row: row.namespace not in namespaces):
        own, fault = judged.get(row.key, row), run.stuck.faults.get(row.key, "")
        if own.status in FAILING:  # the run also knows which pods cannot start on their nodes
            row.after, row.desired = min(row.after, own.after), max(row.desired, own.desired)
        effect = _name_effect(row, own, wanted[row.key], fault, row.key in were_short, row.key in are_short)
        if effect == "scaled down" and row.kind == "DaemonSet" and deletes_nodes and row.key not in changed:
            effect = "still short" if row.key in are_short else ""
        cause = own.cause or row.cause if effect in ("worse", "unknown", "not fixed") else ""
        if effect in ("better", "still short") and len(effects[effect]) < _MAX_EXPLAINED and row.key in are_short:
            cause = describe_shortfall(run.after, are_short[row.key].key, are_short[row.key])
        if effect:
            effects[effect].append(Workload.from_result(row, effect, strip_markup(cause or fault)))
    return [row for rows in effects.values() for row in rows]


def _find_short(state: Simulation, replicas: dict[ObjectKey, WorkloadSummary]) -> dict[ObjectKey, WorkloadSummary]:
    """Return, by top-level owner, the workloads that lack a pod, even if only for a rollout."""
    with_surge = Counter[ObjectKey]()
    for replica_set in cast(Iterable[ReplicaSet], state.objects("ReplicaSet")):
        with_surge[find_controller(state, get_key("ReplicaSet", replica_set))] += replica_set.spec.replicas or 0
    return {
        found.owner: found
        for key, found in replicas.items()
        if found.pending or found.ready < max(found.desired, with_surge[key])
    }


def _name_effect(
    row: WorkloadResult, own: WorkloadResult, wanted: int, fault: str, was_short: bool, is_short: bool
) -> str:
    """Name what the changes do to a workload, or return "" for a healthy one that they leave alone.

    `row` compares its pods, `own` is its result in the run, and `wanted` its replicas without the changes.
    """
    missed, misses = max(wanted - row.before, 0), max(row.desired - row.after, 0)
    if own.status in ("removed", "unknown"):
        return own.status
    if misses > missed or row.after < min(row.before, row.desired):
        return "worse"
    if fault:
        return "not simulated"
    if misses and row.after > row.before:
        return "better"
    if own.status in FAILING or (is_short and not was_short):
        return "not fixed" if was_short else "worse"
    if row.desired < wanted:
        return "scaled down"
    if was_short:
        return "still short" if is_short else "fixed"
    return {"unaffected": "", "created": "created"}.get(row.status, "changed")


def _decide_verdict(rows: list[Workload], result: Result, *, is_doubted: bool, has_untested: bool) -> str:
    effects = {row.status for row in rows}
    stops_pods = any(row.status in ("removed", "scaled down") and row.after < row.before for row in rows)
    gains = not effects.isdisjoint(("better", "fixed"))
    if "worse" in effects or stops_pods or result.blockers:
        return "mixed" if gains else "worse"
    if "unknown" in effects or result.unknowns or is_doubted or (has_untested and not gains):
        return "unknown"
    return "better" if gains else "no improvement"
