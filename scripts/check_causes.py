"""Check the cause of a Pending pod on many random clusters: its nodes, counts, amounts and blame.

python -m scripts.check_causes [CLUSTERS] [--first SEED] [--show] [--fixes]

With --fixes, each cluster has several problems. All their first fixes are made, and the result is diagnosed.
"""

import argparse
import os
import sys
from collections import Counter

import django

from scheduler.fixes.report import build_remedy
from scheduler.fixes.together import CONFLICT
from tests.engine.oracle.cause_check import check_cause, list_blamed_pods


def _check_cause(seed: int, *, shows_all: bool) -> Counter[str]:
    conflict, faults = check_cause(seed)
    if faults or (conflict and shows_all):
        print(seed, conflict and conflict.text, *faults, sep=" | ")
    totals = Counter(clusters=1, wrong=int(bool(faults)))
    if conflict:
        totals.update(causes=1, figures=len(conflict.figures), blames=int(bool(list_blamed_pods(conflict))))
        totals.update(fields=int(bool(conflict.setting)), long=int(len(conflict.text.split()) > 30))
    return totals


def _check_fixes(seed: int, *, shows_all: bool) -> Counter[str]:
    from tests.diagnosis.first_fix_check import check_first_fixes  # needs Django's settings

    fixes, faults = check_first_fixes(seed)
    remedies = [build_remedy(tried) for tried in fixes]
    if faults or shows_all:
        print(seed, *(remedy.summary for remedy in remedies), *faults, sep=" | ")
    totals = Counter(clusters=1, wrong=int(bool(faults)), fixes=len(fixes))
    totals.update(workarounds=sum(remedy.is_workaround for remedy in remedies))
    totals.update(conflicts=sum(CONFLICT in tried.risks for tried in fixes))
    return totals


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("clusters", type=int, nargs="?", default=2_000)
    parser.add_argument("--first", type=int, default=0, help="the first seed")
    parser.add_argument("--show", action="store_true", help="print every cause")
    parser.add_argument("--fixes", action="store_true", help="check the first fixes instead")
    options = parser.parse_args()
    os.environ.setdefault("DJANGO_SETTINGS_MODULE", "config.settings")
    django.setup()
    check = _check_fixes if options.fixes else _check_cause
    totals: Counter[str] = Counter()
    for seed in range(options.first, options.first + options.clusters):
        totals.update(check(seed, shows_all=options.show))
    print(", ".join(f"{name}: {number:,}" for name, number in totals.items()))
    return int(totals["wrong"] > 0)


if __name__ == "__main__":
    sys.exit(main())
