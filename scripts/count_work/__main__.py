"""Count the work of a real `podium up`: `python -m scripts.count_work [SCENARIO…] [--baseline REVISION]`.

docs/evidence/performance.md has the method. Exits with status 1 if a scenario marked * makes over 3% more calls or
bytes than in the baseline. The calls of the others also depend on timing.
"""

import argparse
import sys
from collections.abc import Iterable
from contextlib import ExitStack
from pathlib import Path

from scripts.count_work.meter import COLUMNS, Meter, Work, print_top
from scripts.count_work.scenarios import SCENARIOS
from scripts.support import ROOT
from scripts.support.checkouts import create_folder, prepare_checkout
from scripts.support.server import Server, run_server

_MAX_GROWTH = 1.03
_MIN_DIVISOR = 0.2  # a smaller figure is what subtracting the idle work has left
_WHOLE_COLUMNS = ("Calls", "Board kB", "CPU ms", "Peak MiB", "All MiB")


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


def _report_scenario(name: str, sides: list[tuple[Server, Meter]], top: int) -> bool:
    """Measure and print it, and return whether its calls or bytes have grown too much."""
    works, has_grown = [], False
    for title, side in zip((name, "  baseline"), sides, strict=False):
        works.append(SCENARIOS[name].measure(*side, name))
        _print_figures(title, works[-1])
    if len(works) > 1:
        new, old = (work.summarize() for work in works)
        has_grown = SCENARIOS[name].is_steady and any(
            new[one] > _MAX_GROWTH * old[one] for one in ("Calls", "Board kB")
        )
        ratios = [f"{new[one] / old[one]:z.2f}" if old[one] >= _MIN_DIVISOR else "-" for one in COLUMNS]
        _print_row("  ratio", [*ratios, "GROWN"] if has_grown else ratios)
    if top:
        print_top(works, top)
    return has_grown


def main(arguments: list[str] | None = None) -> int:
    parser = _build_parser()
    options = parser.parse_intermixed_args(arguments)
    if unknown := [name for name in options.names if name not in SCENARIOS]:
        parser.error(f"unknown scenario {unknown[0]!r}; choose from {', '.join(SCENARIOS)}")
    if options.top < 0:
        parser.error("--top cannot be negative")
    with ExitStack() as stack:
        sources = [one for one in (options.checkout, options.baseline) if one is not None]
        checkouts = [prepare_checkout(one, stack, parser) for one in sources]
        sides = [_start_server(checkout, stack) for checkout in checkouts]
        _print_row("", COLUMNS)
        grown = [_report_scenario(name, sides, options.top) for name in dict.fromkeys(options.names)]
    return int(any(grown))


if __name__ == "__main__":
    sys.exit(main())
