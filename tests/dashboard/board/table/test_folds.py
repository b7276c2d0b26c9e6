"""What a frame has of the table's folds, with answers shown and hidden."""

import pytest

from dashboard.board.table import presenters
from scheduler import services
from tests.agreement.change_results import SPARE_NODES
from tests.dashboard.board.frames.fetching import fetch, fetch_late_frame
from tests.scheduler.builders import a_cluster, a_pod

pytestmark = pytest.mark.django_db


@pytest.fixture(autouse=True)
def short_folds(monkeypatch):
    monkeypatch.setattr("dashboard.board.table.folds._CLOSED_LINES", 2)


def read_folds(frame):
    table = frame["table"]
    folds = [(fold["id"].partition("-")[0], fold["size"], fold["sent"]) for fold in table["folds"]]
    return folds, [line["label"] for line in table["lines"]]


def test_a_long_fold_has_its_first_lines_and_the_selected_one_until_it_is_opened(admin_client, monkeypatch):
    a_cluster(2, 1, 4, "demo")
    built, present = [], presenters._present_line
    monkeypatch.setattr(presenters, "_present_line", lambda *given: built.append(given[1].owner[2]) or present(*given))
    closed = fetch(admin_client)
    assert read_folds(closed) == ([("waiting", 1, 1), ("unchanged", 4, 2)], ["web-0", "run-0", "run-1"])
    assert built == ["web-0", "run-0", "run-1"]
    assert read_folds(fetch(admin_client, line="Pod/default/run-3"))[1] == ["web-0", "run-0", "run-1", "run-3"]
    assert read_folds(fetch(admin_client, fold=closed["table"]["folds"][1]["id"]))[0][1] == ("unchanged", 4, 4)
    assert fetch(admin_client, fold="none", line="none")["table"] == closed["table"]


def test_with_answers_hidden_a_pod_that_will_not_fit_folds_with_those_that_will(admin_client):
    cluster = a_cluster(2, 0, 0, "demo")
    services.objects_apply(cluster.pk, [a_pod("a"), a_pod("b"), a_pod("c"), a_pod("huge", cpu="99")])
    fetch_late_frame(admin_client, "demo")
    services.take_step(cluster.pk)
    assert [fold[:2] for fold in read_folds(fetch(admin_client))[0]] == [("worse", 1), ("changed", 3)]
    hidden = fetch(admin_client, hide=1, line="Pod/default/huge")
    assert read_folds(hidden) == ([("changed", 4, 3)], ["a", "b", "huge"])
    assert not any(line["has_problem"] for line in hidden["table"]["lines"])


def test_beside_the_picture_a_forecast_comes_before_its_causes(admin_client):
    cluster = a_cluster(2, 0, 0, "demo")
    services.objects_apply(cluster.pk, SPARE_NODES)
    services.take_step(cluster.pk)
    services.objects_apply(cluster.pk, [a_pod("huge", cpu="99")])
    early = fetch_late_frame(admin_client, "demo", causes="later")
    assert fetch(admin_client)["table"] == early["table"]
    late = fetch_late_frame(admin_client, "demo")
    found = [(one["table"]["is_forecast"], one["awaits_simulation"], one["table"]["lines"][0]) for one in (early, late)]
    assert [(*state, bool(line["cause"])) for *state, line in found] == [(True, True, False), (True, False, True)]
