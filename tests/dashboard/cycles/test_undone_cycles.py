"""Cycles that an undo took back: listed as such, not counted, and no attempt of their pod."""

from random import Random

import pytest
from django.test import Client

from scheduler import services
from scheduler.models import Cluster
from scheduler.selectors.cycle_numbers import count_started_cycles, load_cycle_numbers
from scheduler.services import cycle_step, undo
from tests.dashboard.board.frames.fetching import fetch_frame
from tests.scheduler.builders import a_cluster

pytestmark = pytest.mark.django_db(transaction=True)


@pytest.fixture
def cluster() -> Cluster:
    """web-0 is placed, which is undone; then web-0 and web-1 are placed."""
    made = a_cluster(pods=2)
    cycle_step(made.pk)
    undo(made.pk)
    cycle_step(made.pk)
    cycle_step(made.pk)
    made.refresh_from_db()
    return made


def cycles(client: Client, cluster: Cluster, **query: str):
    return client.get(f"/c/{cluster.name}/cycles/", query).context


@pytest.mark.sweep
@pytest.mark.parametrize("query", [{}, {"outcome": "bound"}])
def test_the_list_of_cycles_has_undone_ones_only_on_request_and_never_counts_them(admin_client, cluster, query):
    assert [row["record"].number for row in cycles(admin_client, cluster, **query)["rows"]] == [3, 2]
    told = cycles(admin_client, cluster, undone="on", **query)
    assert [(row["record"].number, row["undone"]) for row in told["rows"]] == [(3, False), (2, False), (1, True)]
    assert told["outcomes"] == {"bound": 2}


def test_the_admin_counts_a_clusters_cycles_as_their_page_does(admin_client, cluster):
    assert sum(cycles(admin_client, cluster)["outcomes"].values()) == 2
    assert '<td class="field-cycles">2</td>' in admin_client.get("/admin/scheduler/cluster/").content.decode()


def test_a_cycle_counts_in_the_past_before_it_was_undone(admin_client, cluster):
    [row] = cycles(admin_client, cluster, at=str(cluster.seq), pod="default/web-1")["rows"]
    placed = row["record"]
    undo(cluster.pk)
    assert cycles(admin_client, cluster, undone="on")["rows"][0]["undone"]
    assert not cycles(admin_client, cluster, at=str(placed.finished_seq))["rows"][0]["undone"]


def test_the_list_says_so_and_leads_to_the_node(admin_client, cluster):
    page = admin_client.get(f"/c/{cluster.name}/cycles/?undone=on").content.decode()
    assert page.count("<span>scheduled, undone</span>") == 1
    assert f'<a href="/c/{cluster.name}/nodes/node-' in page


def test_an_attempt_that_was_undone_is_none_of_its_pod(admin_client, cluster):
    undo(cluster.pk)
    told = admin_client.get(f"/c/{cluster.name}/pods/default/web-1/").context
    assert told["one"].records == []
    assert [entry.title for entry in told["life"].entries] == ["ActiveQ"]
    assert told["row"].node_name == ""
    assert [record.number for record in pod_attempts(admin_client, cluster)] == [2]


def pod_attempts(client: Client, cluster: Cluster):
    return client.get(f"/c/{cluster.name}/pods/default/web-0/").context["one"].records


def test_the_address_of_a_finished_an_undone_and_an_open_cycle_shows_the_board_at_it(admin_client, cluster):
    undo(cluster.pk)
    services.cycle_step_phase(cluster.pk)
    cluster.refresh_from_db()
    for number in range(1, cluster.cycle + 1):
        page = admin_client.get(f"/c/{cluster.name}/cycles/{number}/")
        state = page.context["first_frame"]
        assert (page.status_code, state["cycle"]["number"], state["step_rows"]) == (200, number, None)
        assert (page.context["at"] is None) == (number == cluster.cycle)


def test_pages_count_cycles_within_their_run_and_addresses_keep_the_numbers_of_the_log(admin_client, cluster):
    base = f"/c/{cluster.name}/"
    for page in ("cycles/", "moves/"):
        assert 'cycles/3/">2</a>' in admin_client.get(base + page).text
    assert 'cycles/3/" title="Cycle 2"' in admin_client.get(f"{base}pods/default/web-1/").text
    frame = fetch_frame(admin_client, cluster.name, pod="default/web-1")
    cycle, lanes = frame["cycle"], frame["timeline"]
    assert (cycle["number"], cycle["run_number"], cycle["node_rows"]["attempt"]["run_number"]) == (3, 2, 2)
    assert (lanes["cycle"], lanes["run_cycle"]) == (3, 2)
    assert admin_client.get(f"{base}cycles/1/?of=run").url == f"{base}cycles/2/"


@pytest.mark.slow
def test_the_count_follows_any_series_of_undos_and_redos():
    cluster, choices = a_cluster(pods=12), Random(1)
    runs = {cluster.seq: []}  # the log's numbers of the cycles that lead to each event
    run = []
    for _ in range(30):
        if len(runs) > 1 and choices.random() < 0.4:
            target = choices.choice(sorted(runs)[:-1])
            seq, run = services.cluster_reset(cluster.pk, target).last_seq, runs[target]
        else:
            stepped = cycle_step(cluster.pk)
            seq, run = stepped.committed.last_seq, [*run, stepped.number]
        runs[seq] = run
        numbers = load_cycle_numbers(cluster.pk, seq)
        assert [numbers.find_number(place) for place in range(1, len(run) + 1)] == run
        assert count_started_cycles(cluster.pk, seq) == len(run)
        for other in runs.values():
            assert [numbers.count(number) for number in other] == list(range(1, len(other) + 1))
