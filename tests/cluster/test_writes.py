"""Podium refuses the writes that a real API server refuses. `scripts/compare_writes.py` draws more."""

import pytest

from scheduler.engine.admission.writes import list_manifest_errors
from tests.agreement.writes import CASES, read_case
from tests.cluster.control_plane import ApiError
from tests.cluster.random_writes import draw_write, locate_kind
from tests.cluster.write_check import start_doors
from tests.sampling import sample_cases


@pytest.fixture(scope="module")
def doors(binaries, tmp_path_factory):
    with start_doors(binaries, tmp_path_factory.mktemp("control-plane")) as started:
        yield started


@pytest.mark.parametrize("title", sample_cases(list(CASES), every=4))
def test_a_chosen_write_has_its_expected_answer(doors, title):
    old, new, _, refusal = read_case(title)
    for door, answer in doors.send(old, new).items():
        assert answer.verdict == ("refused" if refusal else "accepted"), (door, answer.text)
        assert refusal in answer.text, door


@pytest.mark.parametrize("seed", range(20))
def test_a_random_write_has_one_answer(doors, seed):
    old, new, change = draw_write(seed)
    answers = doors.send(old, new)
    assert len({answer.verdict for answer in answers.values()}) == 1, (change, answers)


def test_random_workloads_are_valid_exactly_if_a_dry_run_passes(doors):
    for _, new, change in map(draw_write, range(20, 420)):
        if new["apiVersion"] == "v1":  # most of these depend on the cluster
            continue
        if "fileKeyRef" in change:  # a known difference: the server drops it, as its feature gate is off
            continue
        refusal = ""
        try:
            doors.plane.request("POST", f"{locate_kind(new)}?dryRun=All", new)
        except ApiError as error:
            refusal = str(error)
        assert bool(list_manifest_errors(new["kind"], new)) == bool(refusal), (change, refusal)
