"""Prints the script with which a shell completes Podium's commands and options."""

from argparse import ArgumentParser
from typing import Any

import shtab
from django.core.management import CommandParser, load_command_class

from config.command_list import GROUPS
from config.usage_errors import list_parsers
from scheduler.management.offline_command import HelpFormatter
from scheduler.management.output import PodiumCommand

_FILE_METAVARS = ("FILE", "PATH", "CONFIG")


class Command(PodiumCommand):
    help = "Print a script that completes commands, options and file names in a shell."
    requires_system_checks: list[str] = []

    def create_parser(self, prog_name: str, subcommand: str, **options: Any) -> Any:
        epilog = (
            'bash:  eval "$(podium completion bash)"\n'
            'zsh:   eval "$(podium completion zsh)"\n'
            "fish:  podium completion fish | source"
        )
        return super().create_parser(prog_name, subcommand, formatter_class=HelpFormatter, epilog=epilog, **options)

    def add_arguments(self, parser: ArgumentParser) -> None:
        parser.add_argument(
            "shell", choices=("bash", "zsh", "fish"), help="the shell; --help shows how to load its script"
        )

    def handle(self, *args: Any, **options: Any) -> None:
        self.stdout.write(shtab.complete(build_parser(), options["shell"]))


def build_parser() -> ArgumentParser:
    """Return a parser that has every command, and marks the arguments that are files."""
    parser = CommandParser(prog="podium")
    commands = parser.add_subparsers()
    for name, summary in (entry for group in GROUPS.values() for entry in group.items()):
        command = load_command_class("scheduler", name.replace("-", "_"))
        command.add_arguments(commands.add_parser(name, help=summary, description=summary))
    for action in (action for found in list_parsers(parser) for action in found._actions):
        if action.metavar in _FILE_METAVARS:
            action.complete = shtab.FILE  # type: ignore[attr-defined]
    return parser
