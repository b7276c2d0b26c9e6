"""The input of the commands that need no server: files, a live cluster or a stored one, and a configuration."""

from argparse import ArgumentParser, BooleanOptionalAction
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import msgspec

from scheduler.analysis.causes.kubectl_context import ContextInFiles, KubectlContext
from scheduler.analysis.causes.message_reading import PodMessage
from scheduler.analysis.causes.provenance import Provenance
from scheduler.analysis.caveats.ignored_fields import IgnoredFields
from scheduler.analysis.placement.record import PlacementRecords
from scheduler.analysis.playing.expansion import initialize_unapplied, list_unapplied
from scheduler.engine.admission.admission import admit_all
from scheduler.engine.admission.new_pods import is_unapplied
from scheduler.engine.autoscalers.karpenter.instance_types import build_catalog_manifest
from scheduler.engine.config import InvalidConfiguration
from scheduler.engine.config.adapt import adapt_document
from scheduler.engine.config.policy import check_priorities_apply
from scheduler.engine.errors import Invalid
from scheduler.engine.notices import MinorNotice, Notice
from scheduler.engine.objects import ObjectKey
from scheduler.engine.objects.base import Manifest
from scheduler.engine.objects.hooks import HELM_HOOK, list_hooks
from scheduler.engine.objects.kinds import identify_kind, identify_manifest
from scheduler.engine.objects.uniteddeployment import OPENYURT_NOTE
from scheduler.engine.plugins import get_enabled_plugins
from scheduler.engine.profile import Profiles
from scheduler.engine.settings import Settings, set_version
from scheduler.engine.simulation.autoscaler_inputs import build_autoscaler_commands
from scheduler.engine.simulation.batch import START_US, load_admitted
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.removal import list_namespace_contents
from scheduler.engine.versions import NEWEST_BEHAVIOR, Behavior
from scheduler.management.node_option import NODES_HINT, add_nodes_option, name_nodes_option
from scheduler.management.targets import FilesThenNames
from scheduler.management.version_option import add_version_option
from scheduler.manifests.checks.kinds import CLUSTER_RECIPE, DUMP, is_never_stored
from scheduler.manifests.configurations.configuration import (
    OVERRIDDEN,
    find_only_place,
    list_extender_notices,
    select_configuration,
)
from scheduler.manifests.configurations.configuration_reader import read_configuration_text
from scheduler.manifests.files.encoding import decode_text, print_warning
from scheduler.manifests.files.file_errors import FileError, InputProblem
from scheduler.manifests.files.limits import DEFAULT, Limits
from scheduler.manifests.files.sources import Budget, Source, opened, sources_of
from scheduler.manifests.importing.collector import pause_collector
from scheduler.manifests.importing.file_reader import Progress
from scheduler.manifests.importing.lazy import LazyManifests
from scheduler.manifests.importing.order import newest_us
from scheduler.manifests.importing.reading import Reader
from scheduler.manifests.importing.starter import StarterNodes, add_starter_nodes
from scheduler.manifests.importing.warnings import NO_NODES, drop_unfounded_notices, notices
from scheduler.manifests.instance_types.catalog import NOTHING_SUPPLIED, SuppliedInputs
from scheduler.manifests.live.kubeconfig import Context, list_defining_files
from scheduler.manifests.parsing.locate import find_field_lines
lazy from scheduler import store
lazy from scheduler.analysis.causes.own_schedulers import list_own_schedulers
lazy from scheduler.management.running import cluster_named
lazy from scheduler.manifests.exports.export import cluster_objects
lazy from scheduler.manifests.live.lists import read_live
lazy from scheduler.selectors.edit_warnings import load_edit_warnings
lazy from scheduler.selectors.placement_record import load_placement_records
lazy from scheduler.selectors.problems import get_observed_us, load_provenance
lazy from scheduler.services.resources.coverage import complete_settings
lazy from scheduler.services.resources.mirrors import get_context

_MAX_CONFIGURATION_ERRORS = 20
_UNNAMED_ERROR = "invalid object. To see why, leave out --anonymise"


class Unreadable(Exception):  # noqa: N818 - read as a sentence
    """Raised when a command's input is invalid. `lines` has each error as `error: FILE:LINE: …`."""

    def __init__(self, lines: Iterable[object]) -> None:
        self.lines = [str(line) for line in lines]
        super().__init__("\n".join(self.lines))


class OnlyMessagesError(Unreadable):
    """Raised if `read` was asked for the scheduler's messages, and the input has nothing else to answer from."""

    def __init__(self, messages: list[PodMessage]) -> None:
        super().__init__(["error: the input has messages of the scheduler, but no cluster"])
        self.messages = messages


class OnlyConfigurationError(Unreadable):
    """Raised if the input has a valid scheduler configuration and no objects."""

    def __init__(self, profiles: Profiles, warnings: list[Notice], written: Any = None) -> None:
        super().__init__(["error: the input has a scheduler configuration, but no cluster"])
        self.profiles, self.warnings, self.written = profiles, warnings, written


@dataclass
class Input:
    """The objects, scheduler configuration and settings that a command has read.

    `manifests` are in file order. `notices` are warnings that may affect the results, and `notes` are the lines to
    print about the input, including those warnings. `namespace` is the default namespace for names. `is_cluster` is
    true for a live or stored cluster, and false for files.
    """

    manifests: Collection[Manifest]
    configuration: dict[str, Any]
    profiles: Profiles
    notes: list[str]
    settings: Settings = field(default_factory=Settings)
    namespace: str = "default"
    is_cluster: bool = False
    notices: list[Notice] = field(default_factory=list)
    stored: Simulation | None = None  # a stored cluster's own state, with the queue and tie-breaks that its pages use
    context: KubectlContext = ""  # that of a live cluster or a mirror, for suggested commands
    live: Context | None = None  # the live cluster that was read
    observed_us: int = 0  # when a mirror last saw its cluster
    load_provenance: Callable[[], Provenance | None] = lambda: None  # of a stored cluster with edits
    load_edit_warnings: Callable[[], list[str]] = list
    load_placement_records: Callable[[], PlacementRecords] = PlacementRecords
    irrelevant_notes: Collection[str] = ()  # about skipped objects of kinds that are known not to affect scheduling

    @property
    def may_hide_pods(self) -> bool:
        return any(notice.may_hide_pods for notice in self.notices)

    @property
    def has_skipped_objects(self) -> bool:
        return self.may_hide_pods or any(notice.code == "invalid-object" for notice in self.notices)

    def list_minor_notes(self) -> list[str]:
        """Return those of the `notes` that cannot make an answer wrong."""
        minor = {
            f"warning: {notice}"
            for notice in self.notices
            if isinstance(notice, MinorNotice) or notice.code == "unknown-kind"
        }
        return [note for note in self.notes if note in minor or note in self.irrelevant_notes]

    def find_start_us(self) -> int:
        found = self.manifests
        return (found.find_newest_us() if isinstance(found, LazyManifests) else newest_us(found)) or START_US

    def list_unapplied(self) -> list[ObjectKey]:
        found = self.manifests
        return found.list_unapplied() if isinstance(found, LazyManifests) else list_unapplied(found)

    def admit_objects(self) -> Iterable[tuple[str, Manifest]]:
        found, behavior = self.manifests, self.settings.behavior
        return found.admit_objects(behavior) if isinstance(found, LazyManifests) else admit_all(list(found), behavior)

    def load_simulation(self) -> Simulation:
        """Return a simulation that holds the objects, with the pending pods queued. Raises Invalid."""
        start_us = self.find_start_us()
        with pause_collector():
            objects = self.admit_objects()
            simulation = load_admitted(objects, self.configuration, start_us=start_us, settings=self.settings)
            simulation.cluster.renew_order()
        return simulation

    def prepare_simulation(self) -> tuple[Simulation, dict[ObjectKey, str]]:
        """Return the state to analyse, and why the API server would refuse the objects that were left out of it."""
        simulation, is_stored = self.stored or self.load_simulation(), self.is_cluster and not self.live
        return simulation, {} if is_stored else initialize_unapplied(simulation, self.list_unapplied())


def add_arguments(
    parser: ArgumentParser,
    *,
    formats: tuple[str, ...] = ("table", "json"),
    requires_files: bool = True,
    takes_names: bool = False,
    names_action: type[FilesThenNames] = FilesThenNames,
) -> None:
    """Add the input and output format options. With `requires_files=False`, also add those that select a cluster.

    With `takes_names`, names that follow the files are in the option `trailing_names`. `names_action` tells
    them from files.
    """
    parser.add_argument(
        "-f", "--filename", nargs="+", action=names_action if takes_names else "extend", required=requires_files,
        metavar="FILE",
        help="manifests or kubectl output, as files, directories or archives; - reads standard input. To dump a "
        f"cluster: {DUMP}",
    )  # fmt: skip
    if not requires_files:
        parser.allow_abbrev = False  # config.cli looks for --cluster before Django starts
        parser.add_argument("--cluster", metavar="NAME", help="read a stored cluster")
        add_context_arguments(parser, "KUBECONFIG, ~/.kube/config or in-cluster credentials")
    add_config_option(parser)
    add_nodes_option(parser)
    parser.add_argument("--skip-invalid", action="store_true", help="skip invalid objects and use the rest")
    add_version_option(parser)
    if formats:
        parser.add_argument("--show-notes", action="store_true", help="print every note about the input")
        parser.add_argument("-o", "--output", choices=formats, default="table")


def add_config_option(parser: ArgumentParser) -> None:
    parser.add_argument(
        "--config",
        type=Path,
        metavar="FILE",
        help="a KubeSchedulerConfiguration or Policy, alone or in a ConfigMap, kube-scheduler's log, or the form of "
        "AKS, OpenShift or Talos (default: the default profile)",
    )


def add_grace_option(parser: ArgumentParser) -> None:
    parser.add_argument(
        "--grace-periods",
        action=BooleanOptionalAction,
        help="whether a deleted pod holds its room for its grace period (default), or stops at once",
    )


def add_draws_option(parser: ArgumentParser) -> None:
    parser.add_argument(
        "--keyed-draws", action="store_true", help="draw names and ties per pod, so that an edit redraws no others"
    )


def add_context_arguments(parser: ArgumentParser, default: str, context: str = "the current context") -> None:
    parser.add_argument("--kubeconfig", default="", metavar="FILE", help=f"read a live cluster (default: {default})")
    parser.add_argument("--context", default="", help=f"kubeconfig context to use (default: {context})")


def read(
    filenames: Iterable[str] | Context,
    config: Path | None,
    progress: Progress | None = None,
    *,
    skip_invalid: bool = False,
    kube_version: str = "",
    lazy: bool = False,
    supplied: SuppliedInputs = NOTHING_SUPPLIED,
    find_messages: Callable[[Reader], list[PodMessage]] | None = None,
    nodes: StarterNodes | None = None,
    hides_names: bool = False,
) -> Input:
    """Read and validate a command's input from files or a live cluster. With `lazy`, manifests are decoded on demand.

    With `hides_names`, the error for an invalid object has only its file and line.
    Raises `Unreadable` with all errors for invalid input, `Invalid` if `supplied` does not suit it, and `Refused` if a
    live cluster cannot be read.
    """
    configuration, profiles, warnings = read_configuration_file(config)
    reader = Reader(DEFAULT, progress, webhooks=False)
    try:
        if isinstance(filenames, Context):
            reader.report.files.append(f"context {filenames.name}")
            read_live(filenames, reader)
        else:
            reader.read(sources_of(filenames, DEFAULT))
    except FileError as error:
        raise Unreadable([error]) from None
    reader.check(kube_version)
    if find_messages and (messages := find_messages(reader)):
        _print_encodings(reader)
        raise OnlyMessagesError(messages)
    _leave_out_idle_hooks(reader)
    problems = reader.report.faults
    if hides_names:
        problems.withhold(_UNNAMED_ERROR)
    errors = [*map(str, problems), *([f"error: and {problems.omitted_count:,} more"] if problems.omitted_count else [])]
    if errors and not (skip_invalid and reader.entries):
        _print_encodings(reader)
        raise Unreadable(errors)
    if nodes and (reader.entries or reader.has_cluster_recipe):
        add_starter_nodes(reader, nodes, kube_version)
    if reader.entries:
        reader.add_supplied(supplied)
    if config is None and reader.found.configurations:
        configuration, warnings = select_configuration(reader.found.configurations)
        profiles = Profiles.from_configuration(configuration, NEWEST_BEHAVIOR)
    elif reader.found.configurations:
        warnings.append(OVERRIDDEN)
    invalid = [problem.text for problem in problems] + (
        [f"and {problems.omitted_count:,} more"] if problems.omitted_count else []
    )
    manifests = LazyManifests(reader.entries) if lazy else [entry.manifest for entry in reader.entries.values()]
    if not manifests and reader.found.configurations:
        raise _build_configuration_error(reader, kube_version)
    if not manifests and reader.has_cluster_recipe:
        raise Unreadable([f"error: {', '.join(reader.report.files)}: {CLUSTER_RECIPE}", NODES_HINT])
    if not manifests:
        omitted = [f"warning: {notice}" for notice in reader.list_notices() if notice.is_omission]
        has_openyurt = any(why == OPENYURT_NOTE for _, why in reader.report.ignored)
        reason = OPENYURT_NOTE if has_openyurt else "no objects relevant to scheduling found"
        raise Unreadable([f"error: {', '.join(reader.report.files)}: {reason}", *omitted])
    skipped = {f"skipped: {count:,} {kind}: {why}": kind for kind, why, count in reader.report.list_skipped()}
    ignored, irrelevant = list(skipped), {note for note, kind in skipped.items() if is_never_stored(kind)}
    if isinstance(filenames, Context):
        ignored = [f"Read context {filenames.name}."]  # the user did not choose the objects that were skipped
    try:
        settings = reader.found.build_settings(kube_version)
        if config is not None:
            _check_version(config, configuration, settings.behavior)
        profiles = Profiles.from_configuration(configuration, settings.behavior)
    except Invalid as error:
        raise Unreadable([f"error: {error}"]) from None
    found = [
        *reader.report.warnings,
        *(Notice(text, code="invalid-object") for text in invalid),
        *reader.list_notices(),
        *reader.unknown.list_notices(),
        *drop_unfounded_notices(notices(manifests, profiles.by_name, settings.behavior, configuration), reader.report),
    ]
    warnings = list(dict.fromkeys((*found, *warnings)))
    if NO_NODES in warnings and not isinstance(filenames, Context) and not any(map(_is_live_pod, manifests)):
        warnings = name_nodes_option(warnings)
    settings = settings.replace_coverage(reader.coverage.add_omissions(warnings))
    notes = [*ignored, *(f"warning: {warning}" for warning in warnings)]
    if isinstance(filenames, Context):
        context = ContextInFiles(filenames.name, list_defining_files(filenames)) if filenames.kubeconfig else ""
        return Input(
            manifests,
            configuration,
            profiles,
            notes,
            settings,
            filenames.namespace,
            True,
            warnings,
            context=context,
            live=filenames,
        )
    return Input(manifests, configuration, profiles, notes, settings, notices=warnings, irrelevant_notes=irrelevant)


def _is_live_pod(manifest: Manifest) -> bool:
    """Return whether this is a pod of a real cluster, which only that cluster's nodes can explain."""
    return identify_kind(manifest) == "Pod" and bool(manifest.get("status"))


def _build_configuration_error(reader: Reader, kube_version: str) -> Unreadable:
    if (place := find_only_place(reader.found.configurations)) is None:
        return Unreadable(["error: found several scheduler configurations, and no cluster"])
    try:
        behavior = reader.found.build_settings(kube_version).behavior
        document, warnings = adapt_document(reader.found.configurations[place])
        profiles = Profiles.from_configuration(document, behavior)
    except Invalid as error:
        return Unreadable([f"error: {place}: {error}"])
    _check_version(Path(place), document, behavior)
    return OnlyConfigurationError(
        profiles,
        [*reader.list_notices(), *warnings, *IgnoredFields(behavior, document).list_notices()],
        reader.found.configurations[place],
    )


def _check_version(path: Path, configuration: dict[str, Any], behavior: Behavior) -> None:
    try:
        check_priorities_apply(configuration, behavior)
    except Invalid as error:
        raise Unreadable([f"error: {path}: {error}. Add --kube-version 1.16 or 1.17."]) from None


def _print_encodings(reader: Reader) -> None:
    """Warn of files in a code page, where the command ends before it prints its notes."""
    for notice in reader.warnings.list_encoding_notices():
        print_warning(notice.message)


def _leave_out_idle_hooks(reader: Reader) -> None:
    """Skip the unapplied Jobs and pods that Helm creates only for a test, a rollback or a deletion."""
    for key, entry in list(reader.entries.items()):
        may_be_hook = key[0] == "Job" or (key[0] == "Pod" and entry.needs_initializing)
        if may_be_hook and entry.mentions(HELM_HOOK) and is_unapplied(manifest := entry.manifest):
            hooks = list_hooks(manifest)
            if hooks and not any(hook.endswith(("install", "upgrade")) for hook in hooks):
                reader.leave_out(key, "a Helm hook that an install or upgrade does not run")


def read_stored(
    name: str, config: Path | None, kube_version: str = "", supplied: SuppliedInputs = NOTHING_SUPPLIED
) -> Input:
    """Read the latest state of a stored cluster, with its controllers off. Raises CommandError, Invalid, Unreadable."""
    # These import the models, which reading files does not need.
    cluster = cluster_named(name)
    _, stored = store.borrow(cluster.pk, cluster.seq)
    inputs = supplied.resolve(stored.objects)
    for command in build_autoscaler_commands(stored, inputs):  # this copy is never written
        stored.handle(command)
    configuration, settings = (
        stored.configuration,
        set_version(complete_settings(cluster, stored.settings), kube_version),
    )
    warnings = settings.get_coverage().list_notices()
    if config:
        configuration, _, more = read_configuration_file(config, settings.behavior)
        settings = settings.replace_coverage(settings.get_coverage().add_omissions(more))
        warnings += more
    if (configuration, settings) != (stored.configuration, stored.settings):
        stored.configure(configuration, msgspec.to_builtins(settings))
    settings = msgspec.structs.replace(settings, controllers=False).replace_own_schedulers(list_own_schedulers(stored))
    manifests, profiles = list(cluster_objects(cluster)), Profiles.from_recorded(configuration, settings.behavior)
    if inputs.instance_types:
        catalog = build_catalog_manifest(inputs.instance_types)
        manifests = [found for found in manifests if identify_manifest(found) != identify_manifest(catalog)] + [catalog]
    warnings += notices(manifests, profiles.by_name, settings.behavior, configuration)
    if hasattr(cluster, "mirror") and cluster.mirror.is_stale:
        since = f"{cluster.mirror.synced:%Y-%m-%d %H:%M:%S} UTC" if cluster.mirror.synced else "never"
        warnings.append(Notice(f"This mirror is stale (last in sync: {since}).", code="stale-mirror"))
    notes = [f"warning: {notice}" for notice in warnings]
    return Input(
        manifests,
        configuration,
        profiles,
        notes,
        settings,
        is_cluster=True,
        notices=warnings,
        stored=stored,
        context=get_context(cluster.pk),
        observed_us=get_observed_us(cluster),
        load_provenance=lambda: load_provenance(cluster, stored),
        load_edit_warnings=lambda: load_edit_warnings(cluster),
        load_placement_records=lambda: load_placement_records(cluster),
    )


def count_omitted_warnings(warnings: Collection[object]) -> list[str]:
    """Return the note that stands for these warnings in anonymised output, or no note if there are none."""
    return [f"Warnings omitted because they may contain names: {len(warnings)}."] if warnings else []


def has_namespace(simulation: Simulation, namespace: str) -> bool:
    """Return whether the input has the Namespace, or an object in it."""
    return bool(simulation.cluster.get("Namespace", "", namespace) or list_namespace_contents(simulation, namespace))


def check_namespace(simulation: Simulation, namespace: str) -> None:
    """Raise `Unreadable` if the namespace does not exist, so that a typo does not look
    like a namespace without problems.
    """
    if not has_namespace(simulation, namespace):
        raise Unreadable([f'error: namespace "{namespace}" not found'])


def read_configuration_file(
    path: Path | None, behavior: Behavior | None = None, *, adds_default: bool = True
) -> tuple[dict[str, Any], Profiles, list[Notice]]:
    """Read a scheduler configuration file, and return the document, its profiles and warnings. Raises `Unreadable`.

    It is checked for the newest Kubernetes version and also for `behavior`, if given.
    """
    if path is None:
        return {}, Profiles.default(), []
    try:
        with opened(Source(str(path), path), Budget(Limits(total_bytes=DEFAULT.yaml_bytes))) as raw:
            text = decode_text(str(path), raw, print_warning)
    except FileError as error:
        raise Unreadable([error]) from None
    try:
        document, warnings = read_configuration_text(str(path), text, adds_default=adds_default)
        profiles = Profiles.from_configuration(document, NEWEST_BEHAVIOR)
    except InvalidConfiguration as error:
        raise Unreadable(_format_configuration_errors(str(path), text, error.faults)) from None
    if problems := [problem for profile in profiles if (problem := get_enabled_plugins(profile).fault)]:
        raise Unreadable(f"error: {path}: {problem}" for problem in problems)
    if behavior:
        _check_version(path, document, behavior)
    try:
        profiles = Profiles.from_configuration(document, behavior) if behavior else profiles
    except Invalid as error:
        raise Unreadable([f"error: {path}: {error}"]) from None
    return document, profiles, [*warnings, *list_extender_notices(profiles)]


def _format_configuration_errors(name: str, text: str, errors: Sequence[Invalid]) -> Iterator[str]:
    """Format the first errors as `error: FILE:LINE: …`, finding each line from the error's field."""
    shown = errors[:_MAX_CONFIGURATION_ERRORS]
    lines = find_field_lines(text, (error.location for error in shown))
    for error in shown:
        line = 1 + lines[error.location] if error.location else 0
        yield from map(str, error.problems or [InputProblem(name, line, str(error))])
    if omitted := len(errors) - len(shown):
        yield f"error: and {omitted:,} more"
