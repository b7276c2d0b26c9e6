"""The base class of commands that analyse files or a cluster. It handles arguments, errors,
exit codes and closed pipes.
"""

import os
import sys
from argparse import ArgumentParser, RawDescriptionHelpFormatter
from collections.abc import Iterable
from dataclasses import replace
from typing import Any

import django
from django.apps import apps
from django.conf import settings
from django.core.management.base import CommandError, DjangoHelpFormatter, OutputWrapper

from scheduler.analysis.causes.kubectl_context import ContextInFiles
from scheduler.analysis.causes.message_reading import PodMessage
from scheduler.engine.credentials import remove_credentials
from scheduler.engine.errors import Invalid, PodiumError
from scheduler.engine.formatting import count, strip_controls
from scheduler.engine.notices import MISSPELT_KIND
from scheduler.engine.public_annotations import set_added_annotations
from scheduler.management import offline, plugin_files
from scheduler.management.autoscaler_options import format_option_error, read_autoscaler_options
from scheduler.management.node_option import read_nodes_option
from scheduler.management.offline import Input, OnlyMessagesError, Unreadable
from scheduler.management.operator_files import use_operators
from scheduler.management.output import USAGE_ERROR, PodiumCommand
from scheduler.management.progress import clear_progress, show_progress
from scheduler.manifests.files.sources import STDIN
from scheduler.manifests.importing.collector import pause_collector
from scheduler.manifests.importing.message_inputs import find_lone_messages, find_unanswered
from scheduler.manifests.instance_types.catalog import SuppliedInputs
from scheduler.manifests.live.kubeconfig import Context, NoKubeconfig, find_context
from scheduler.reports.text import Verbatim
lazy from scheduler.management.terminal import Terminal

FAILED, PENDING, INTERRUPTED = 1, 3, 130
CHOOSE_INPUT = "Specify either files (-f), a stored cluster (--cluster) or a live one (--kubeconfig, --context)."


def add_fail_option(parser: ArgumentParser, *, problems: bool = False) -> None:
    text = f"pending: exit with {PENDING} if a pod stays Pending, is forbidden or never created, or if that is unknown"
    text += "; problems: if anything is stuck or unexplained" if problems else ""
    parser.add_argument("--fail-on", choices=("pending", "problems") if problems else ("pending",), help=text)


def ensure_django() -> None:
    """Set up Django if needed. Call it before using templates or services, as file
    commands start without Django's apps.
    """
    if not apps.ready:
        django.setup()


class HelpFormatter(DjangoHelpFormatter, RawDescriptionHelpFormatter):
    """A help formatter that lists Django's options last and preserves the line breaks of the epilog."""


class OfflineCommand(PodiumCommand):
    """A command that analyses files or a cluster. Subclasses implement `answer` and set `lesson`, the help epilog."""

    lesson = ""
    schedules = True
    is_terse = False  # whether its table leaves out the notes about the input that change nothing
    reads_messages = False  # whether it implements `format_messages`
    no_color = False
    found_pending: bool | None = None  # for --fail-on; stays None if a closed pipe ends the command early
    requires_system_checks: list[str] = []

    def create_parser(self, prog_name: str, subcommand: str, **options: Any) -> Any:
        options |= {"formatter_class": HelpFormatter, "epilog": self.lesson}
        return super().create_parser(prog_name, subcommand, **options)

    def add_arguments(self, parser: ArgumentParser) -> None:
        offline.add_arguments(parser)

    def execute(self, *args: Any, **options: Any) -> Any:
        self.no_color = options["no_color"] or bool(os.environ.get("NO_COLOR") and not options["force_color"])
        set_added_annotations(settings.PODIUM_KEEP_ANNOTATIONS)  # Django may not be set up
        return super().execute(*args, **options | {"no_color": self.no_color})

    def handle(self, *args: Any, **options: Any) -> None:
        try:
            self._note(plugin_files.warnings())
            with use_operators(options.get("operators")):
                self.read_and_answer(options)
            self.stdout.flush()
        except Unreadable as error:
            self.report_errors(str(error).split("\n"), options)
            sys.exit(FAILED)
        except PodiumError as error:  # the files can be read, but not played
            self.report_errors(f"error: {error}".split("\n"), options)
            sys.exit(FAILED)
        except KeyboardInterrupt:
            self.stderr.write("Stopped.")
            sys.exit(INTERRUPTED)
        except BrokenPipeError:  # the reader has seen enough
            os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
        if options.get("fail_on") and self.found_pending is not False:
            sys.exit(PENDING)

    def report_errors(self, lines: list[str], options: dict[str, Any]) -> None:
        self.print_lines(lines, self.stderr)

    def read_and_answer(self, options: dict[str, Any]) -> None:
        later: list[str] = []
        try:
            self.answer(self._read_and_note(options, later), options)  # not held here, so that `answer` can free it
        except OnlyMessagesError as found:
            answer = self.format_messages(found.messages, options)
            if isinstance(answer, str):
                self.stdout.write(answer)
            else:
                self.print_lines(answer)
        finally:
            self._note(later)

    def _read_and_note(self, options: dict[str, Any], later: list[str]) -> Input:
        """Read the input, and print its notes. Those that should follow the answer are added to `later` instead."""
        given = self.read_input(options)
        if options.get("anonymise"):
            kept = [notice for notice in given.notices if notice.code == MISSPELT_KIND]  # it names only files and kinds
            omitted = offline.count_omitted_warnings([notice for notice in given.notices if notice not in kept])
            given.notes = [f"warning: {note}" for note in (*kept, *omitted)]
        wants_all = options.get("show_notes") or options.get("verbose")
        if self.is_terse and options["output"] == "table" and not wants_all:
            minor, settings = given.list_minor_notes(), given.settings
            later += [note for note in given.notes if note not in minor]
            later += [] if settings.is_version_exact else [settings.describe_version()]
        else:
            self._note(self._list_notes(given, folded=self.stderr.isatty() and not wants_all))
        return given

    def read_input(self, options: dict[str, Any]) -> Input:
        """Read the files, the stored cluster or the context that the options name; by default, the current context."""
        is_live = options.get("kubeconfig") or options.get("context")
        if sum(map(bool, (options["filename"], options.get("cluster"), is_live))) > 1 or options.get("cluster") == "":
            raise CommandError(CHOOSE_INPUT, returncode=USAGE_ERROR)
        try:
            given = self._read_cluster(options, read_autoscaler_options(options))
        except Invalid as error:
            raise Unreadable([f"error: {format_option_error(error)}"]) from None
        is_for_others = options.get("output") in ("markdown", "html") and not options.get("kubeconfig")
        if is_for_others and isinstance(given.context, ContextInFiles):  # its readers have their own KUBECONFIG
            given.context = given.context.name
        return given

    def _read_cluster(self, options: dict[str, Any], supplied: SuppliedInputs) -> Input:
        version, nodes = options.get("kube_version", ""), read_nodes_option(options)
        if options.get("cluster"):
            return offline.read_stored(options["cluster"], options["config"], version, supplied)
        find_messages = find_lone_messages if options.get("anonymise") else find_unanswered  # it drops pods' messages
        with show_progress(self.stderr) as progress, pause_collector():
            return offline.read(
                options["filename"] or self.find_context(options),
                options["config"],
                progress,
                skip_invalid=options["skip_invalid"],
                kube_version=version,
                lazy=True,
                supplied=supplied,
                find_messages=find_messages if self.reads_messages else None,
                nodes=nodes,
                hides_names=bool(options.get("anonymise")),
            )

    def find_context(self, options: dict[str, Any]) -> Context:
        try:
            context = find_context(options.get("kubeconfig", ""), options.get("context", ""))
            return replace(context, stdin_in_use=STDIN in (options.get("manifest") or ()))
        except NoKubeconfig as error:
            raise CommandError(f"{error} {CHOOSE_INPUT}", returncode=USAGE_ERROR) from None

    def _list_notes(self, given: Input, *, folded: bool) -> list[str]:
        """Return the notes about the input. If `folded`, those that cannot change an answer are only counted."""
        version = [given.settings.describe_version()] if self.schedules else []
        minor = given.list_minor_notes()
        if not folded or len(minor) < 2:
            return [*given.notes, *version]
        summary = f"{count(len(minor), 'note')} on the input (--show-notes)."
        return [*(note for note in given.notes if note not in minor), " ".join([*version, summary])]

    def _note(self, notes: Iterable[str]) -> None:
        for note in notes:
            self.print_lines(note.split("\n"), self.stderr)

    def print_lines(self, lines: Iterable[str], stream: OutputWrapper | None = None) -> None:
        """Print to `stream`, by default standard output. A terminal gets the lines fitted, and a pipe whole."""
        stream = stream or self.stdout
        clear_progress(self.stderr)
        if not stream.isatty():
            stream.write("\n".join(line if isinstance(line, Verbatim) else strip_controls(line) for line in lines), str)
            return
        file: Any = getattr(stream, "file", stream)
        lines = map(remove_credentials, lines) if stream is self.stderr else lines
        OutputWrapper(file).write("\n".join(Terminal(file, no_color=self.no_color).format_lines(lines)))

    def answer(self, given: Input, options: dict[str, Any]) -> None:
        raise NotImplementedError

    def format_messages(self, messages: list[PodMessage], options: dict[str, Any]) -> str | list[str]:
        """Return the answer to an input that has only messages of the scheduler, as a document or as lines."""
        raise NotImplementedError
