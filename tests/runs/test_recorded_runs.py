"""Whole runs, compared with recordings. To examine one: python -m scripts.compare_runs [FILE] --show RUN."""

import tomllib
from pathlib import Path

import pytest

from tests.runs.facts import find_reason_to_set_aside, list_differences
from tests.runs.generator import generate_run
from tests.runs.players import has_drain, play_simulate, play_stored
from tests.runs.recordings import GENERATED, LATER, LATEST, WRITTEN, read_runs
from tests.sampling import sample_cases

KNOWN = tomllib.loads(Path(__file__).with_name("known_differences.toml").read_text())
RECORDED = read_runs(WRITTEN) + read_runs(GENERATED) + read_runs(LATER) + read_runs(LATEST)
RUNS = {run["name"]: run for run in RECORDED if not find_reason_to_set_aside(run["playings"])}
WITH_DRAIN = [name for name, run in RUNS.items() if has_drain(run)]
WITHOUT_DRAIN = [name for name in RUNS if name not in WITH_DRAIN]


def check_differences(name, playing):
    differences = list_differences(RUNS[name], playing)
    assert [difference.fact for difference in differences] == KNOWN.get(name, []), differences


@pytest.mark.sweep
@pytest.mark.parametrize("name", RUNS)
def test_simulate_has_only_the_known_differences(name, tmp_path):
    check_differences(name, play_simulate(RUNS[name], tmp_path))


@pytest.mark.sweep
@pytest.mark.django_db
@pytest.mark.sqlite_only
@pytest.mark.parametrize("name", [*WITH_DRAIN, *sample_cases(WITHOUT_DRAIN, 10)])
def test_a_stored_cluster_has_only_the_known_differences(name, tmp_path):
    check_differences(name, play_stored(RUNS[name], tmp_path))


@pytest.mark.parametrize(("path", "first_seed", "count"), [(GENERATED, 1, 60), (LATER, 101, 30), (LATEST, 9001, 40)])
def test_the_recordings_are_those_of_consecutive_seeds(path, first_seed, count):
    runs = read_runs(path)
    for seed, run in enumerate(runs, first_seed):
        assert {"cluster": run["cluster"], "steps": run["steps"]} == generate_run(seed)
    assert sum(run["name"] in RUNS for run in runs) == count


def build_playing(pod="web-bcdfg", node="n1", second=1, earlier=(), ties=()):
    timeline = [*earlier, (second, pod, f"bound to {node}")]
    return {"timeline": timeline, "final": {pod: node}, "victims": [], "ties": ties}


@pytest.mark.parametrize(
    ("change", "facts", "reason"),
    [
        ({"pod": "web-hjklm", "second": 2.5}, [], ""),
        ({"second": 2.6}, ["bindings web"], "outcomes disagree"),
        ({"node": "n2"}, ["attempts web", "bindings web", "count", "final web"], "outcomes disagree"),
        ({"earlier": [(0, "web-bcdfg", "refused: no room")]}, ["attempts web"], ""),
        ({"earlier": [(0, "web-bcdfg", "to Active on NodeAdd")]}, ["moves web"], ""),
        ({"ties": ["web-bcdfg"]}, [], "tied scores"),
    ],
)
def test_a_change_is_a_difference_unless_the_real_playings_disagree_on_it(change, facts, reason):
    usual, changed = build_playing(), build_playing(**change)
    assert [difference.fact for difference in list_differences({"playings": [usual]}, changed)] == facts
    assert list_differences({"playings": [usual, changed]}, changed) == []
    assert find_reason_to_set_aside([usual, changed]) == reason
