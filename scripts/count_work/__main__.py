"""Count the work of a real `podium up`: `python -m scripts.count_work [SCENARIO…] [--baseline REVISION]`.

docs/evidence/performance.md has the method. Exits with status 1 if a scenario marked * makes over 3% more calls than
in the baseline. The calls of the others also depend on timing.
"""

import argparse
import signal
import sys
from collections import Counter
from collections.abc import Callable, Iterable
from contextlib import ExitStack
from pathlib import Path

from scripts.count_work.checkouts import create_folder, prepare_checkout
from scripts.count_work.meter import COLUMNS, Function, Meter, Work
from scripts.count_work.scenarios import SCENARIOS
from scripts.measure_loop.client import Server, run_server
from scripts.temporary import ROOT

_MAX_GROWTH = 1.03
_MIN_DIVISOR = 0.2  # a smaller figure is what subtracting the idle work has left
_WHOLE_COLUMNS = ("Calls", "CPU ms", "Peak MiB", "All MiB")
_GROUPS: dict[str, Callable[[Function], str]] = {
    "process": lambda one: one.process,
    "package": lambda one: ".".join(one.module.split(".")[:2]),
    "module": lambda one: f"{one.process}: {one.module}",
    "function": lambda one: f"{one.process}: {one.module}.{one.name}",
}


def _build_parser() -> argparse.ArgumentParser:
    lines = [f"  {name + '*' * one.is_steady:16}{one.description}" for name, one in SCENARIOS.items()]
    parser = argparse.ArgumentParser(
        prog="python -m scripts.count_work",
        description=__doc__,
        epilog="\n".join(["scenarios:", *lines]),
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("names", nargs="*", metavar="SCENARIO", default=list(SCENARIOS), help="default: all")
    parser.add_argument(
        "--checkout", default=str(ROOT), help="directory or git revision to measure (default: this one)"
    )
    parser.add_argument("--baseline", help="directory or git revision to compare with")
    parser.add_argument(
        "--top",
        type=int,
        default=0,
        metavar="N",
        help="list the N processes, packages, modules and functions with the most calls",
    )
    return parser


def _start_server(checkout: Path, stack: ExitStack) -> tuple[Server, Meter]:
    meter = Meter(create_folder(stack))
    return stack.enter_context(run_server(checkout, meter.env)), meter


def _print_row(title: str, cells: Iterable[str]) -> None:
    print(f"{title:14}" + "".join(f"{cell:>11}" for cell in cells), flush=True)


def _print_figures(title: str, work: Work) -> None:
    figures = work.summarize()
    _print_row(title, (f"{figures[one]:z,.{0 if one in _WHOLE_COLUMNS else 1}f}" for one in COLUMNS))


def _print_top(works: list[Work], limit: int) -> None:
    """Print where the first work's calls went, and beside them those of the baseline, if there is one."""
    for title, name_group in _GROUPS.items():
        totals = [Counter[str]() for _ in works]
        for work, total in zip(works, totals, strict=True):
            for function, count in work.calls.items():
                total[name_group(function)] += count
        print(f"  Calls by {title}" + (", and the baseline's" if len(works) > 1 else ""))
        for group, _ in (+totals[0]).most_common(limit):
            print(*(f"{total[group]:z12,.0f}" for total in totals), f" {group}", flush=True)


def _report_scenario(name: str, sides: list[tuple[Server, Meter]], top: int) -> bool:
    """Measure and print it, and return whether its calls have grown too much."""
    works, has_grown = [], False
    for title, side in zip((name, "  baseline"), sides, strict=False):
        works.append(SCENARIOS[name].measure(*side, name))
        _print_figures(title, works[-1])
    if len(works) > 1:
        new, old = (work.summarize() for work in works)
        has_grown = SCENARIOS[name].is_steady and new["Calls"] > _MAX_GROWTH * old["Calls"]
        ratios = [f"{new[one] / old[one]:z.2f}" if old[one] >= _MIN_DIVISOR else "-" for one in COLUMNS]
        _print_row("  ratio", [*ratios, "GROWN"] if has_grown else ratios)
    if top:
        _print_top(works, top)
    return has_grown


def main() -> int:
    parser = _build_parser()
    options = parser.parse_intermixed_args()
    if unknown := [name for name in options.names if name not in SCENARIOS]:
        parser.error(f"unknown scenario {unknown[0]!r}; choose from {', '.join(SCENARIOS)}")
    if options.top < 0:
        parser.error("--top cannot be negative")
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with ExitStack() as stack:
        sources = [one for one in (options.checkout, options.baseline) if one is not None]
        checkouts = [prepare_checkout(one, stack, parser) for one in sources]
        sides = [_start_server(checkout, stack) for checkout in checkouts]
        _print_row("", COLUMNS)
        grown = [_report_scenario(name, sides, options.top) for name in dict.fromkeys(options.names)]
    return int(any(grown))


if __name__ == "__main__":
    sys.exit(main())
