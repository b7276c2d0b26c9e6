"""`podium hand-out CLUSTER --group GROUP`: give each member of a group a private copy of a cluster."""

from argparse import ArgumentParser
from typing import Any

from django.contrib.auth.models import Group, User
from django.core.management.base import CommandError

from config.private_files import restrict_output
from scheduler.engine.errors import PodiumError
from scheduler.engine.formatting import count, list_some
from scheduler.management.output import PodiumCommand
from scheduler.management.running import cluster_named
from scheduler.models import Cluster
from scheduler.models.access import Ownership
from scheduler.services.accounts.access import may_write
from scheduler.services.accounts.members import add_member, check_new_members, is_mapped_group
from scheduler.services.accounts.restrictions import get_visible_clusters
from scheduler.services.loading.handouts import hand_out_copy, protect_original

_SHOWS_VALUES = {"shown": True, "masked": False}


class Command(PodiumCommand):
    help = (
        "Give each member of a group a private copy of a cluster, and restrict the original. Existing copies are kept. "
        "Example: %(prog)s lab --group class --add ann bob"
    )
    requires_system_checks: list[str] = []

    def add_arguments(self, parser: ArgumentParser) -> None:
        parser.add_argument("cluster", help="name of the original")
        parser.add_argument("--group", required=True, help="the group whose active members get copies")
        names: dict[str, Any] = {"nargs": "+", "action": "extend", "default": [], "metavar": "USER"}
        parser.add_argument(
            "--add", **names, help="first add these users to the group; a new one gets a password and the role operator"
        )
        replace = parser.add_mutually_exclusive_group()
        replace.add_argument("--replace", **names, help="delete these members' copies, and make new ones")
        replace.add_argument("--replace-all", action="store_true", help="do so for every member")
        parser.add_argument(
            "--values",
            choices=_SHOWS_VALUES,
            help="whether owners see the sensitive values in their copies, new or kept "
            "(default: a new copy is masked if the original has any)",
        )

    def handle(
        self, *, cluster: str, group: str, add: list[str], replace: list[str], replace_all: bool, **options: Any
    ) -> None:
        original = cluster_named(cluster)
        members = User.objects.filter(groups__name=group, is_active=True).order_by("username")
        if add:
            check_new_members(group, add)
            restrict_output(self.stdout.file)
        elif not (is_mapped_group(group) or Group.objects.filter(name=group).exists()):
            raise CommandError(f'Group "{group}" not found. To create it, name its members with --add.')
        if unknown := set(replace) - {*add, *members.values_list("username", flat=True)}:
            raise CommandError(f'"{min(unknown)}" is not an active member of "{group}".')
        if protect_original(original, group):
            self.print_line(f"Restricted {original} and its branches to administrators.")
        for name in add:
            if password := add_member(group, name):
                self.print_line(f"{name}: new account, password {password}")
        shows_values = _SHOWS_VALUES.get(options.get("values", ""))
        results = [
            self._hand_out(original, user, replace_all or user.username in replace, shows_values) for user in members
        ]
        self._report_values(results)
        if skipped := list(User.objects.filter(groups__name=group, is_active=False).values_list("username", flat=True)):
            self.stderr.write(f"warning: skipped deactivated members: {list_some(sorted(skipped))}")
        if not results:
            self.stderr.write(f'warning: "{group}" has no active members yet')
        if shared := list(get_visible_clusters(None).values_list("name", flat=True)):
            self.stderr.write(f"warning: every operator can change or delete {list_some(shared)}")
        if failures := results.count(""):
            raise CommandError(f"Could not hand out {original} to {count(failures, 'member')}.")

    def _hand_out(self, original: Cluster, user: User, replace: bool, shows_values: bool | None) -> str:
        """Report on one member, and return the name of their copy, or "" after a failure."""
        try:
            action, name = hand_out_copy(original, user, replace=replace, shows_values=shows_values)
        except PodiumError as error:
            self.stderr.write(f"{user}: {error}")
            return ""
        self.print_line(f"{user}: {action} {name}")
        if not may_write(user):
            self.stderr.write(f"warning: {user} can only read {name}, and needs the role operator to change it")
        return name

    def _report_values(self, copies: list[str]) -> None:
        owned = Ownership.objects.filter(cluster__name__in=copies).values_list("cluster__name", flat=True)
        if shown := sorted(owned.filter(shows_values=True)):
            self.stderr.write(f"note: owners see all env values, commands and Secrets in {list_some(shown)}")
        if masked := sorted(owned.filter(shows_values=False)):
            self.stderr.write(
                f"note: env values, commands and the original's ConfigMaps and Secrets are masked in "
                f"{list_some(masked)}. To show them, add --values shown"
            )
