"""`podium token create|list|revoke`: manage API tokens."""

from argparse import ArgumentParser
from datetime import datetime
from typing import Any

from django.contrib.auth.models import User
from django.core.management.base import CommandError

from config.private_files import restrict_output
from scheduler.management.output import PodiumCommand
from scheduler.models.access import ApiToken, is_login_overdue
from scheduler.services.accounts.tokens import DEFAULT_DAYS, LOGIN_OVERDUE, create_api_token, revoke_tokens


class Command(PodiumCommand):
    help = "Create, list or revoke API tokens. Example: %(prog)s create admin --name ci"
    requires_system_checks: list[str] = []

    def add_arguments(self, parser: ArgumentParser) -> None:
        actions = parser.add_subparsers(dest="action", required=True)
        create = actions.add_parser("create", help="print a new token, which has the user's permissions")
        create.add_argument("user", help="the user that the token acts as")
        create.add_argument("--name", required=True, help="what the token is for")
        create.add_argument(
            "--days", type=int, default=DEFAULT_DAYS, help="lifetime, or 0 for no expiry (default: %(default)s)"
        )
        actions.add_parser("list", help="list tokens, without their secrets").add_argument("user", nargs="?")
        actions.add_parser("revoke", help="revoke a token").add_argument("id", type=int, help="as shown by list")

    def handle(self, *args: Any, **options: Any) -> None:
        if options["action"] == "create":
            self._create(_get_user(options["user"]), options["name"], options["days"])
        elif options["action"] == "revoke":
            self._revoke(options["id"])
        else:
            self._list(_get_user(options["user"]) if options["user"] else None)

    def _create(self, user: User, name: str, days: int) -> None:
        if not user.is_active:
            raise CommandError(f'User "{user}" is deactivated.')
        restrict_output(self.stdout.file)
        self.stdout.write(create_api_token(user, name, days)[1])
        if is_login_overdue(user):
            self.stderr.write(f"warning: {LOGIN_OVERDUE}", self.style.WARNING)

    def _revoke(self, number: int) -> None:
        tokens = ApiToken.objects.filter(pk=number)
        if not tokens.exists():
            raise CommandError(f"Token {number} not found.")
        revoke_tokens(tokens)
        self.stdout.write(f"Token {number} is revoked.")

    def _list(self, user: User | None) -> None:
        tokens = (user.api_tokens if user else ApiToken.objects).select_related("user__oidc_identity")
        rows = [["ID", "USER", "STATE", "EXPIRES", "LAST USED", "NAME"]]
        for one in tokens:
            rows.append(
                [str(one.pk), str(one.user), one.state, *map(_format_day, (one.expires, one.last_used)), one.name]
            )
        widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
        for row in rows:
            self.stdout.write("  ".join(map(str.ljust, row, widths, strict=True)).rstrip())


def _get_user(name: str) -> User:
    user = User.objects.filter(username=name).first()
    if user is None:
        raise CommandError(f'User "{name}" not found.')
    return user


def _format_day(time: datetime | None) -> str:
    return time.date().isoformat() if time else "never"
