"""Loads Django's commands, and adapts them to `podium`."""

import sys
from collections.abc import Callable
from functools import partial
from typing import Any

from django.conf import settings
from django.core.management import BaseCommand, CommandError, ManagementUtility, load_command_class
from django.core.management.base import SystemCheckError

from config.command_list import ACCOUNT_COMMANDS, COMMANDS, VERSION
from config.env import env_bool
from config.usage_errors import add_suggestions
from scheduler.management.output import clean_error

DJANGO_OPTIONS = {"--settings", "--pythonpath", "--traceback", "--verbosity", "--force-color", "--version"}


class Dispatcher(ManagementUtility):
    """Django's dispatcher, with hyphens in command names and Podium's version.

    `on_loaded` is called once the applications and the command are imported.
    """

    def __init__(self, argv: list[str], on_loaded: Callable[[], None] = lambda: None) -> None:
        super().__init__(argv)
        self._on_loaded = on_loaded

    def fetch_command(self, subcommand: str) -> BaseCommand:
        command = _customize_command(super().fetch_command(subcommand.replace("-", "_")), subcommand)
        self._on_loaded()
        return command


def load_file_command(name: str) -> BaseCommand:
    """Return a command without `django.setup()`, which imports the models, the admin and Celery."""
    settings.INSTALLED_APPS  # noqa: B018 - reports invalid settings
    return _customize_command(load_command_class("scheduler", name.replace("-", "_")), name)


def _customize_command(command: BaseCommand, name: str) -> BaseCommand:
    command.get_version = lambda: VERSION  # type: ignore[method-assign]
    if name.replace("_", "-") in COMMANDS:
        command.suppressed_base_arguments = DJANGO_OPTIONS
    create_parser = command.create_parser
    command.create_parser = lambda *names, **options: add_suggestions(create_parser(*names, **options))  # type: ignore[method-assign]
    command.execute = partial(_execute_command, command.execute, name.replace("_", "-"))  # type: ignore[method-assign]
    return command


def _execute_command(execute: Callable[..., str | None], name: str, /, *args: Any, **options: Any) -> str | None:
    """Run a command unless the database is another application's, and print its `CommandError` as `error: …`."""
    try:
        if not env_bool("_PODIUM_OFFLINE"):
            _check_database_owner(name)
        return execute(*args, **options)
    except CommandError as error:
        if options.get("traceback") or isinstance(error, SystemCheckError):
            raise
        print(clean_error(f"error: {error}"), file=sys.stderr)
        sys.exit(error.returncode)


def _check_database_owner(name: str) -> None:
    from scheduler.management.database import describe_foreign_tables, refuse_foreign_database

    if name in COMMANDS or name in ACCOUNT_COMMANDS:
        refuse_foreign_database()
    elif name == "migrate" and (problem := describe_foreign_tables()):
        print(clean_error(f"warning: {problem} Podium's tables are added to it."), file=sys.stderr)
