"""Imports a cluster from files or a live API server: reads and validates everything, then stores it atomically."""

import time
from collections import Counter
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from typing import Any, Literal, TypedDict, Unpack

import msgspec
from django.db import OperationalError

from config.write_tracking import get_saved_writes
from scheduler.analysis.causes.reported import ReportIndex
from scheduler.analysis.playing.dry_run import DryRun
from scheduler.analysis.playing.expansion import find_expandable, list_unapplied
from scheduler.engine.clock import SECOND_US
from scheduler.engine.cluster.node_info import NodeInfo
from scheduler.engine.commands import Command, DeleteObject, FailPods, InitializeObjects
from scheduler.engine.config import DEFAULT_SCHEDULER_NAME
from scheduler.engine.config.policy import check_priorities_apply
from scheduler.engine.errors import Refused
from scheduler.engine.formatting import count
from scheduler.engine.notices import Coverage, Notice, build_omission
from scheduler.engine.objects import ObjectKey
from scheduler.engine.objects.base import Manifest
from scheduler.engine.objects.digests import has_redacted_values
from scheduler.engine.objects.sensitive_values import has_deletable_values
from scheduler.engine.profile import Profiles
from scheduler.engine.queue.entry import ACTIVE
from scheduler.engine.settings import Settings, set_version
from scheduler.engine.simulation.batch import START_US
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.policies import find_forbidden
from scheduler.engine.values.requests import PODS, node_allocatable
from scheduler.engine.versions import NEWEST_BEHAVIOR
from scheduler.manifests.anonymize import anonymise_objects
from scheduler.manifests.configurations.configuration import OVERRIDDEN, select_configuration
from scheduler.manifests.demo import (
    AUTOSCALED_NAME,
    CLASSIC_NAME,
    CLASSIC_VERSION,
    DEMO_NAME,
    ROLLOUT_NAME,
    autoscaled_manifests,
    build_classic_manifests,
    demo_manifests,
    rollout_manifests,
)
from scheduler.manifests.demo.lab import LAB_NAME, build_lab_manifests
from scheduler.manifests.demo.texts import DEMO_TEXTS
from scheduler.manifests.demo.tour import TOUR_NAME, TOUR_SETTINGS, build_tour_manifests, build_tour_scenario
from scheduler.manifests.exports.recorded_run import RecordedRun
from scheduler.manifests.files.limits import DEFAULT, Limits
from scheduler.manifests.files.sources import Source
from scheduler.manifests.importing.collector import pause_collector
from scheduler.manifests.importing.file_reader import PROGRESS_EVERY, Progress
from scheduler.manifests.importing.omissions import REDACTED, SKIPPED
from scheduler.manifests.importing.order import WAITING_POD, newest_us
from scheduler.manifests.importing.reading import Reader
from scheduler.manifests.importing.report import Report
from scheduler.manifests.importing.reschedule import reschedule_pods
from scheduler.manifests.importing.starter import StarterNodes, add_starter_nodes
from scheduler.manifests.importing.warnings import (
    NO_NODES,
    ImportNotices,
    Names,
    Notices,
    drop_unfounded_notices,
    overfull,
)
from scheduler.manifests.instance_types.catalog import NOTHING_SUPPLIED, SuppliedInputs
from scheduler.manifests.live.kubeconfig import Context
from scheduler.manifests.live.lists import read_live
from scheduler.manifests.redaction import get_digest_secret, redact_manifest
from scheduler.models import Cluster
from scheduler.services.loading import resuming
from scheduler.services.resources.clusters import BeforeCommit, cluster_create, validate_cluster
from scheduler.services.writing.commit import execute
from scheduler.services.writing.edit_marks import mark_snapshot

MAX_REPEATED_FAILURES = 500
ONE_CYCLE_A_SECOND = 0.01  # a cycle takes 10 ms of virtual time: the first run can be watched
_CONFIGURATION_DROPPED = build_omission(
    "configuration-unused", "The scheduler configuration cannot be anonymised and is not used."
)


@dataclass(frozen=True)
class Imported:
    """The result of an import. `cluster` is None if nothing was stored, and the report then says why."""

    report: Report
    cluster: Cluster | None


def cluster_import(
    name: str,
    sources: Iterable[Source] | Context,
    *,
    skip_invalid: bool = False,
    replace: bool = False,
    reschedule: bool = False,
    anonymise: bool = False,
    redact: bool = False,
    complete: bool = False,
    keep_annotations: Sequence[str] = (),
    kube_version: str = "",
    supplied: SuppliedInputs = NOTHING_SUPPLIED,
    actor: str = "",
    progress: Progress | None = None,
    before_commit: Callable[[Imported], None] | None = None,
    limits: Limits = DEFAULT,
    configuration: dict[str, Any] | None = None,
    configuration_notices: Sequence[Notice] = (),
    controllers: bool = False,
    grace_periods: bool | None = None,
    keyed_draws: bool | Literal["unless-recorded"] = False,
    nodes: StarterNodes | None = None,
    resume: resuming.Resume = "if-recorded",
    own_schedulers: Collection[str] = (),
) -> Imported:
    """Import a new cluster from files or a kubeconfig context. Any error prevents storing it, unless `skip_invalid`.

    Raises `Invalid` for a bad name and `Refused` for a taken one, both before anything is read. Also raises `Refused`
    if a disk is full or not writable, or a live cluster cannot be read. `before_commit` receives the complete result,
    and an exception from it rolls everything back. Raises `Invalid` if `supplied` does not suit the cluster.

    `resume` says whether to continue the run that an export records. `configuration`, with the warnings from reading
    it, `controllers`, `grace_periods` and `keyed_draws` override those of the input.
    """
    validate_cluster(Cluster(name=name), replace)
    reader = Reader(limits, progress)
    with pause_collector(), _translate_storage_errors():
        if isinstance(sources, Context):
            read_live(sources, reader)
        else:
            reader.read(sources)
        reader.check(kube_version)
        if nodes and (reader.entries or reader.has_cluster_recipe):
            add_starter_nodes(reader, nodes, kube_version)
        elif reader.has_cluster_recipe and not reader.entries:
            reader.report.warnings.append(NO_NODES)
        run = resuming.select_run(reader, resume, is_redacted=redact)
        wanted = bool(reader.entries) and (skip_invalid or not reader.report.faults)
        if wanted:
            reader.add_supplied(supplied)
        if wanted and reschedule:
            reschedule_pods(reader)
        if wanted and redact:
            _redact_objects(reader, keep_annotations, run)
        arrivals = resuming.list_arrivals(reader, run) if run else []
        if wanted and anonymise:
            anonymise_objects(reader)
        if run and anonymise:
            run = resuming.anonymise_run(reader, run)
        for position, entry in enumerate(arrivals):  # every rewrite has set their order anew
            entry.order = WAITING_POD, position
        notices = reader.list_notices(examples=not anonymise)
        if anonymise and (reader.found.configurations or configuration):
            reader.found.configurations.clear()
            configuration = None
            notices.append(_CONFIGURATION_DROPPED)
        if configuration is None:
            configuration, configuration_notices = select_configuration(reader.found.configurations)
        else:
            check_priorities_apply(configuration, reader.found.build_settings(kube_version).behavior)
            notices += [OVERRIDDEN] if reader.found.configurations else []
        notices += configuration_notices
        shown = (notice for notice in (*reader.report.warnings, *notices) if notice is not SKIPPED)  # errors are listed
        reader.report.warnings = list(dict.fromkeys(shown))
        coverage = reader.coverage.add_omissions(notices).merge(Coverage(is_whole=complete))
        settings = _build_settings(reader, kube_version, run).replace_coverage(coverage)
        if controllers:
            settings = msgspec.structs.replace(settings, controllers=True)
        if keyed_draws and not (run and keyed_draws == "unless-recorded"):
            settings = settings.switch_keyed_draws(on=True)
        if grace_periods is not None:
            settings = msgspec.structs.replace(settings, grace_periods=grace_periods)
        own_schedulers = own_schedulers or settings.own_schedulers or ()
        if anonymise:  # no other has a profile then
            own_schedulers = {DEFAULT_SCHEDULER_NAME}.intersection(own_schedulers)
        settings = settings.replace_own_schedulers(own_schedulers)
        return _import(
            name, reader, settings, configuration, wanted, replace, actor, progress, before_commit, reschedule, run
        )


def _build_settings(reader: Reader, kube_version: str, run: RecordedRun | None) -> Settings:
    if run is None:
        return reader.found.build_settings(kube_version)
    return set_version(msgspec.structs.replace(reader.found.build_settings(), **run.settings), kube_version)


def _redact_objects(reader: Reader, keep: Sequence[str], run: RecordedRun | None) -> None:
    changed, secret = 0, get_digest_secret()

    def redact(manifest: dict[str, Any]) -> dict[str, Any]:
        nonlocal changed
        had_values, redacted = has_deletable_values(manifest), redact_manifest(manifest, secret, keep)
        changed += had_values or has_redacted_values(redacted)
        return redacted

    reader.rewrite("Checking for sensitive values", redact)
    changed += resuming.redact_scenario(run, keep) if run else 0
    reader.coverage = reader.coverage.add_notices([REDACTED] if changed else [])
    reader.report.notes.append(f"Redacted: sensitive values were dropped from {count(changed, 'object')}.")


def _import(
    name: str,
    reader: Reader,
    settings: Settings,
    configuration: dict[str, Any],
    wanted: bool,
    replace: bool,
    actor: str,
    progress: Progress | None,
    before_commit: Callable[[Imported], None] | None,
    is_rescheduled: bool,
    run: RecordedRun | None,
) -> Imported:
    schedulers = Profiles.from_configuration(configuration, NEWEST_BEHAVIOR).by_name
    report, seen = reader.report, ImportNotices(schedulers, settings.behavior, configuration)
    supply = ImportedManifests(reader, seen)
    cluster = None
    for step in run.scenario if run else ():
        seen.see_values(step.manifest or {}, f"{step.object} in the scenario")

    def list_warnings() -> list[Notice]:
        return reader.unknown.list_notices() + drop_unfounded_notices(seen.list_notices(), report)

    def whole(stored: Cluster, simulation: Simulation) -> None:
        report.warnings += list_warnings() + _list_overcommit_warnings(simulation)
        report.warnings += _initialize_unapplied(stored, simulation, supply.unapplied, actor)
        if not is_rescheduled:  # otherwise the reports are about another placement
            _repeat_failures(stored, simulation, actor, run)
        if run:
            resuming.load_remaining_steps(stored, simulation, run, actor)
        mark_snapshot(stored)
        if before_commit is not None:
            before_commit(Imported(report, stored))

    if supply and wanted:
        report.notes.append(settings.describe_version())
        report.notes += [resuming.describe_run(run)] if run else []
        cluster = cluster_create(
            name,
            supply,
            seed=run.seed if run else 1,
            configuration=configuration,
            settings=settings,
            start_us=resuming.compute_start_us(reader, run) if run else supply.newest_us or START_US,
            actor=actor,
            progress=progress,
            replace=replace,
            prepared=True,
            before_commit=whole,
        )
    else:
        supply.collect_notices(reader.progress)
        report.warnings += list_warnings()
    return Imported(report, cluster)


class ImportedManifests(Collection[dict[str, Any]]):
    """The imported manifests in creation order. Each is loaded on demand during iteration and checked for warnings."""

    def __init__(self, reader: Reader, seen: Notices) -> None:
        self._entries, self._seen = sorted(reader.entries.values(), key=lambda entry: entry.order), seen
        self.unapplied: list[ObjectKey] = []
        self.newest_us = max((entry.newest_us for entry in self._entries if entry.newest_us is not None), default=None)

    def __len__(self) -> int:
        return len(self._entries)

    def __iter__(self) -> Iterator[dict[str, Any]]:
        for entry in self._entries:
            manifest = entry.manifest
            self._seen.see(manifest)
            self.unapplied += list_unapplied([manifest])
            yield manifest

    def __contains__(self, manifest: object) -> bool:
        return any(entry.manifest == manifest for entry in self._entries)

    def collect_notices(self, progress: Progress) -> None:
        """Iterate over all manifests only to collect their warnings, reporting progress."""
        for done, _ in enumerate(self):
            if done % PROGRESS_EVERY == 0:
                progress("Checking objects", done, len(self))


@contextmanager
def _translate_storage_errors() -> Iterator[None]:
    try:
        yield
    except OSError as error:
        raise Refused(f"Cannot write temporary data: {error.strerror or error}. Nothing was stored.") from error
    except OperationalError as error:
        saved = get_saved_writes()
        outcome = saved.describe() if saved.clusters or saved.is_uncertain else "Nothing was stored."
        raise Refused(f"Cannot write to the database: {error}. {outcome}") from error


def _initialize_unapplied(cluster: Cluster, simulation: Simulation, keys: list[ObjectKey], actor: str) -> list[Notice]:
    """Initialize objects that never went through an API server, as a control plane would, and return warnings.

    Objects that a policy forbids are deleted. The warnings list them, and the workloads that have no pods.
    """
    forbidden = find_forbidden(simulation, keys)
    commands: list[Command] = [
        *(DeleteObject(*key, cause="forbidden", is_requeued=True) for key in forbidden),
        InitializeObjects(tuple(keys)),
    ]
    after = DryRun(simulation, commands).after if keys else simulation
    if after.seq != simulation.seq:
        execute(cluster.pk, *commands, actor=actor)
        cluster.refresh_from_db()
    refused, idle, omitted = Names(), Names(), Names()
    for error in forbidden.values():
        refused.add(error)
    for workload in () if after.settings.controllers else find_expandable(after):
        (omitted if workload.omitted else idle).add(workload.title)
    return [
        *refused.notice("Objects that the API server would refuse", "They were not created."),
        *idle.notice("Workloads without pods", "Step, or simulate them in the board's view Workloads."),
        *omitted.notice("Workloads whose pods are not in the input", "Import the pods too."),
    ]


def _repeat_failures(cluster: Cluster, simulation: Simulation, actor: str, run: RecordedRun | None) -> None:
    """Attempt the pods that the real scheduler reported as unschedulable, so that they are in that queue here too."""
    reports = ReportIndex(simulation)
    untried = set(run.queue or ()) if run else set()
    waiting = (queued.pod for queued in simulation.queue.list_queue(ACTIVE) if queued.key not in untried)
    if keys := [pod.key for pod in waiting if reports.find_scheduling_failure(pod)][:MAX_REPEATED_FAILURES]:
        execute(cluster.pk, FailPods(tuple(keys)), actor=actor)
        cluster.refresh_from_db()


def _list_overcommit_warnings(simulation: Simulation) -> list[Notice]:
    """Return a warning about nodes whose pods request more than is allocatable, if any. Those pods stay bound."""
    notice = overfull(sorted(name for name, info in simulation.cluster.infos.items() if _is_overfull(info)))
    return [notice] if notice else []


def _is_overfull(info: NodeInfo) -> bool:
    if info.node is None:
        return False
    requested, allocatable = Counter({PODS: len(info.pods)}), node_allocatable(info.node)
    for pod in info.pods:
        requested.update(dict(pod.requested))
    return any(amount > allocatable.get(name, 0) for name, amount in requested.items())


class DemoOptions(TypedDict, total=False):
    replace: bool
    actor: str
    progress: Progress | None
    before_commit: BeforeCommit | None
    own_schedulers: Collection[str]


def demo_create(name: str = DEMO_NAME, **options: Unpack[DemoOptions]) -> Cluster:
    """Create the demo cluster. Raises `Invalid` for a bad name, and `Refused` if it is taken without `replace`."""
    return _create_demo(name, demo_manifests(), options, speed=ONE_CYCLE_A_SECOND)


def rollout_create(name: str = ROLLOUT_NAME, **options: Unpack[DemoOptions]) -> Cluster:
    """Create the demo cluster that shows a UnitedDeployment rollout. Raises as `demo_create` does."""
    description = DEMO_TEXTS[ROLLOUT_NAME].description
    return _create_demo(name, rollout_manifests(), options, description=description, controllers=True)


def autoscaled_create(name: str = AUTOSCALED_NAME, **options: Unpack[DemoOptions]) -> Cluster:
    """Create the demo cluster whose nodes Karpenter manages. Raises as `demo_create` does."""
    description = DEMO_TEXTS[AUTOSCALED_NAME].description
    return _create_demo(name, autoscaled_manifests(), options, ONE_CYCLE_A_SECOND, description, controllers=True)


def _create_classic(name: str = CLASSIC_NAME, **options: Unpack[DemoOptions]) -> Cluster:
    description = DEMO_TEXTS[CLASSIC_NAME].description
    manifests = build_classic_manifests()
    seed = 5  # its first tie has the same draws as the lesson on 1.16
    return _create_demo(name, manifests, options, ONE_CYCLE_A_SECOND, description, version=CLASSIC_VERSION, seed=seed)


def _create_tour(name: str = TOUR_NAME, **options: Unpack[DemoOptions]) -> Cluster:
    manifests = build_tour_manifests()
    return cluster_create(
        name,
        manifests,
        start_us=newest_us(manifests),
        settings=TOUR_SETTINGS,
        scenario=build_tour_scenario(),
        description=DEMO_TEXTS[TOUR_NAME].description,
        is_demo=True,
        **options,
    )


def _create_lab(name: str = LAB_NAME, **options: Unpack[DemoOptions]) -> Cluster:
    manifests = build_lab_manifests(int(time.time()) * SECOND_US)
    return _create_demo(name, manifests, options, description=DEMO_TEXTS[LAB_NAME].description, controllers=True)


def _create_demo(
    name: str,
    manifests: list[Manifest],
    options: DemoOptions,
    speed: float = 1.0,
    description: str = "",
    controllers: bool = False,
    version: str = "",
    seed: int = 1,
) -> Cluster:
    return cluster_create(
        name,
        manifests,
        seed=seed,
        start_us=newest_us(manifests),
        speed=speed,
        settings=set_version(Settings(controllers=controllers, keyed_draws=True), version),
        description=description,
        is_demo=True,
        **options,
    )


DEMOS = {
    DEMO_NAME: demo_create,
    ROLLOUT_NAME: rollout_create,
    AUTOSCALED_NAME: autoscaled_create,
    CLASSIC_NAME: _create_classic,
    TOUR_NAME: _create_tour,
    LAB_NAME: _create_lab,
}
"""The functions that create the generated sample clusters, by slug, which is also their default name."""
