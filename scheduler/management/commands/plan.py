"""`manage.py plan -f FILE…`: preview what the UnitedDeployment controller would do. Needs no database."""

from argparse import ArgumentParser, ArgumentTypeError
from typing import Any

import msgspec

from scheduler.engine.errors import Invalid
from scheduler.engine.objects.uniteddeployment import OPENYURT_NOTE, is_openyurt
from scheduler.engine.values.integers import parse_whole_number
from scheduler.management.offline import Input, Unreadable
from scheduler.management.offline_command import OfflineCommand
from scheduler.management.output import format_json
from scheduler.management.plan_text import lines
from scheduler.management.planning import KIND, Planned, plan

MAX_REPLICAS = 2**31 - 1


def replicas(text: str) -> int:
    if (number := parse_whole_number(text)) is None or number > MAX_REPLICAS:
        raise ArgumentTypeError(f"invalid replica count {text!r}: must be between 0 and {MAX_REPLICAS:,}")
    return number


class Command(OfflineCommand):
    help = "Show what one reconcile of OpenKruise's UnitedDeployment controller would do. Needs no database."
    schedules = False
    lesson = """\
examples:
  %(prog)s -f ud.yaml                  show the allocation per subset and the planned actions
  %(prog)s -f ud.yaml --replicas 12    plan for a different replica count
  %(prog)s -f ud.yaml cluster.json     include existing workloads and pods
  %(prog)s -f ud.yaml -o json          include the manifests that would be written

The object is defaulted and validated as by the webhook. If validation fails, the errors are printed with the plan.
Workloads are included if the UnitedDeployment controls them or would adopt them.

exit codes: 0 planned, 1 invalid input or failed plan, 2 usage error"""

    def add_arguments(self, parser: ArgumentParser) -> None:
        super().add_arguments(parser)
        parser.add_argument("--replicas", type=replicas, metavar="N", help="override spec.replicas")

    def answer(self, given: Input, options: dict[str, Any]) -> None:
        try:
            planned = list(plan(list(given.manifests), options["replicas"]))
        except (Invalid, msgspec.ValidationError) as error:
            raise Unreadable([f"error: {KIND}: {error}"]) from None
        types = ((manifest["apiVersion"], manifest["kind"]) for manifest in given.manifests)
        if not planned and any(is_openyurt(*pair) for pair in types):
            raise Unreadable([f"error: {OPENYURT_NOTE}"])
        if not planned:
            raise Unreadable([f"error: no {KIND} found in {', '.join(options['filename'])}"])
        if options["output"] == "json":
            self.stdout.write(_json(planned))
        else:
            self.print_lines([line for one in planned for line in ("", *lines(one))][1:])
        if any(one.faults or one.done.error for one in planned):
            self.stdout.flush()
            raise SystemExit(1)


def _json(planned: list[Planned]) -> str:
    reports = [one.as_json() for one in planned]
    return format_json(reports[0] if len(reports) == 1 else reports)
