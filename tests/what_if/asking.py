"""Asks a what-if question about manifests."""

import json
from contextlib import suppress
from io import StringIO

from django.core.management import call_command

from scheduler.analysis.expansion import initialize_unapplied, list_unapplied
from scheduler.engine.simulation.batch import START_US, load_simulation
from scheduler.manifests.redaction import redact_manifest
from scheduler.manifests.release import read_release
from scheduler.manifests.sources import Source
from scheduler.reports.what_if_text import list_lines
from scheduler.what_if.analysis import Analysis
from scheduler.what_if.question import Question
from scheduler.what_if.result import Result


def load(objects, configuration=None, start_us=START_US):
    simulation = load_simulation(json.loads(json.dumps(objects)), configuration or {}, start_us=start_us)
    initialize_unapplied(simulation, list_unapplied(objects))
    return simulation


def read(manifests):
    text = json.dumps({"apiVersion": "v1", "kind": "List", "items": manifests})
    return read_release([Source("release.json", content=text.encode())])


def ask(objects, kind, manifest=None, config=None, start_us=START_US, fixes=False, **fields):
    """Tries one seed, unless `seeds` says otherwise. Also checks that the source is not changed."""
    if manifest is not None:
        fields["release"] = read(manifest)
    simulation = load(objects, config, start_us)
    before = simulation.seq, dict(simulation.pods), list(simulation.objects("Node"))
    result = Analysis(simulation, Question(kind, **{"seeds": 1, **fields}), suggests_fixes=fixes).answer()
    assert (simulation.seq, dict(simulation.pods), list(simulation.objects("Node"))) == before
    return result


def find(result, name):
    return next(one for one in result.workloads if one.name == name)


def judged(result, name):
    one = find(result, name)
    return result.verdict, one.status, one.before, one.after


def ask_command(*arguments):
    """Returns what a command prints, whatever its verdict."""
    out = StringIO()
    with suppress(SystemExit):
        call_command(*map(str, arguments), stdout=out, stderr=StringIO())
    return out.getvalue()


def redact(objects, key=b"key", keep=()):
    return [redact_manifest(json.loads(json.dumps(item)), key, keep) for item in objects]


def format_table(result: Result, *, verbose: bool = False) -> str:
    return "\n".join(list_lines(result, verbose=verbose))
