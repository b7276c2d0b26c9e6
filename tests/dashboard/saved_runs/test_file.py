"""What a saved run holds, and what the command and the page refuse. tests/browser/test_saved_run.py opens it."""

import json
import random
import re
from functools import partial

import pytest
import yaml
from django.core.management import CommandError

from dashboard.pods.presenters.waits import describe_wait
from dashboard.saved_runs import document, extent
from dashboard.saved_runs.parts import PartPool
from scheduler import services
from scheduler.models import Cluster, Event
from scheduler.services.accounts.tokens import create_api_token
from scheduler.services.edits.reruns import edit_at
from scheduler.services.loading.imports import DEMOS
from tests import sensitive
from tests.dashboard.board.frames.fetching import fetch_late_frame
from tests.dashboard.roles import create_user, log_in
from tests.saved_runs import create_cluster, expand, play, save_run, unpack
from tests.scheduler.builders import a_node, a_pod

pytestmark = pytest.mark.django_db


@pytest.fixture(autouse=True)
def leave_out_plotly(monkeypatch):
    monkeypatch.setattr(document, "read_plotly", str)


@pytest.fixture
def file(tmp_path):
    return tmp_path / "run.html"


@pytest.fixture
def played():
    return play(create_cluster(a_node("a"), *(a_pod(name) for name in ("first", "second", "third"))))


def list_events(cluster, kind):
    return list(Event.objects.filter(cluster=cluster, kind=kind).order_by("seq").values_list("seq", flat=True))


def read_lines(file):
    """Return the text of the status line after each step."""
    parts, index = unpack(file.read_text())
    lines = (expand(parts, position["frame"])["status"] for position in index["positions"] if position["isStep"])
    return [" ".join(re.sub("<[^>]*>", "", line).split()) for line in lines]


def test_a_pool_gives_every_value_back_and_stores_each_part_once():
    draw = random.Random(1)

    def make_value(depth):
        children = [make_value(depth - 1) for _ in range(draw.randrange(3) if depth else 0)]
        return draw.choice([children, dict(zip("ab", children, strict=False)), [0], 0, 0.5, "[0]\n", None, True])

    pool, values = PartPool(), [make_value(4) for _ in range(300)]
    numbers = list(map(pool.add, values))
    parts = pool.take_lines().decode().splitlines()
    assert json.dumps([expand(parts, number) for number in numbers]) == json.dumps(values)
    assert len(set(parts)) == len(parts)


@pytest.mark.slow
def test_masked_values_tokens_and_users_are_absent_even_for_an_administrator():
    user = create_user("ottilie", "admin")
    token = create_api_token(user, "laptop")[1]
    cluster = play(create_cluster(*sensitive.build_objects(), sensitive.build_secret()), 3)
    first_cycle = list_events(cluster, "CycleFinished")[0]
    add_pod = partial(services.objects_apply, cluster.pk, [sensitive.build_pod("late")], "ottilie")
    edit_at(cluster.pk, first_cycle + 1, cluster.seq, add_pod, "ottilie")
    changed = json.dumps(sensitive.build_objects()[2:]).replace(sensitive.CANARY, f"{sensitive.CANARY}-new")
    services.objects_apply(cluster.pk, json.loads(changed), "ottilie")
    cluster = play(cluster, 6)
    client = log_in(user)
    response = client.get(f"/c/{cluster.name}/save-run/file/?with_cluster=on")
    html = response.getvalue().decode()
    parts, index = unpack(html)
    everything = "\n".join([re.sub(r'id="saved-data">[^<]*', "", html), *parts, json.dumps(index)])
    assert "Somebody went back" in everything
    assert "PASSWORD" in index["cluster"]
    assert "app-keys" not in index["cluster"]
    csrf = client.cookies["csrftoken"].value if "csrftoken" in client.cookies else "csrfmiddlewaretoken"
    for secret in (sensitive.CANARY, "ottilie", token, csrf, "testserver", "localhost", "127.0.0.1"):
        assert secret not in everything
    assert response["Content-Disposition"] == f'attachment; filename="{cluster.name}-run.html"'
    assert html.count("\f") == int(response["X-Steps"])


@pytest.mark.slow
def test_the_cluster_is_left_out_unless_asked_for_and_is_that_of_the_start(played, file):
    told = save_run(played, file)
    assert "3 steps" in told
    assert document.CONTENTS in told
    assert document.CLUSTER_CONTENTS not in told
    assert unpack(file.read_text())[1]["cluster"] is None
    assert "Download the cluster" not in read_lines(file)[0]
    assert document.CLUSTER_CONTENTS in save_run(played, file, "--force", "--with-cluster")
    objects = yaml.safe_load(unpack(file.read_text())[1]["cluster"])["items"]
    assert [pod["spec"].get("nodeName") for pod in objects if pod["kind"] == "Pod"] == [None] * 3
    assert "Download the cluster" in read_lines(file)[0]
    assert Cluster.objects.get(pk=played.pk).seq == played.seq


@pytest.mark.slow
def test_a_reconcile_takes_its_icons_from_the_file(file):
    save_run(play(DEMOS["rollout"](), 1), file)
    parts, index = unpack(file.read_text())
    reconcile = expand(parts, index["positions"][-1]["frame"])["reconcile"]
    assert 'href="#i-plus"' in reconcile["html"]
    assert "icons.svg" not in "".join(parts)


@pytest.mark.slow
def test_a_part_has_whole_steps_and_claims_no_end(played, file):
    first, second, _ = list_events(played, "CycleStarted")
    assert "1 step," in save_run(played, file, "--from", first, "--to", second)
    before, last = read_lines(file)
    assert before.startswith("default/first goes to a")
    assert last.startswith("default/second goes to a")
    assert "The saved part of the run ends here." in last
    assert "has ended" not in last
    assert "Next" not in last
    assert "assigned default/third" not in "".join(unpack(file.read_text())[0])


@pytest.mark.slow
def test_an_edit_keeps_its_marker_after_later_steps(client, file):
    cluster = create_cluster(a_node("a"), a_pod("web"))
    play(cluster)
    services.objects_apply(cluster.pk, [a_pod("huge", cpu="64")])
    client.force_login(create_user("operator", "operator"))
    fetch_late_frame(client, cluster.name)
    save_run(play(cluster), file)
    lines = read_lines(file)
    assert [line.startswith("Leaves 1 Pending") for line in lines] == [False, False, True, True]
    assert "Added default/huge. default/huge stayed Pending." in lines[-1]


@pytest.mark.slow
def test_a_run_that_was_never_forecast_ends_with_its_result(file):
    play(cluster := create_cluster(a_node("a")))
    services.objects_apply(cluster.pk, [a_pod("huge", cpu="64")])
    save_run(play(cluster), file)
    assert "Added default/huge. default/huge stayed Pending." in read_lines(file)[-1]


@pytest.mark.slow
def test_the_lanes_keep_the_edits_that_made_the_start(file):
    cluster = create_cluster(a_node("a"))
    services.objects_apply(cluster.pk, [a_pod("web")])
    assert "1 step," in save_run(play(cluster), file)
    parts, index = unpack(file.read_text())
    lanes = expand(parts, index["events"][str(index["positions"][0]["seq"])]["lanes"])
    assert [flag["kind"] for flag in lanes["picture"]["flags"]] == ["edit"]


def test_a_cluster_that_has_only_been_edited_is_told_how_to_run(file):
    client = log_in(create_user("reader"))
    cluster = create_cluster(a_node("a"))
    services.objects_apply(cluster.pk, [a_pod("web")])
    with pytest.raises(CommandError, match=f"has not run. .* run {cluster.name}`"):
        save_run(cluster, file)
    assert not file.exists()
    assert "has not run" in client.get(f"/c/{cluster.name}/save-run/").text
    assert client.get(f"/c/{cluster.name}/save-run/file/").status_code == 400


@pytest.mark.slow
def test_a_long_run_is_refused_with_a_range_that_fits(played, file, monkeypatch):
    monkeypatch.setattr(extent, "_MAX_STEPS", 2)
    with pytest.raises(CommandError, match="at most 2 steps") as refusal:
        save_run(played, file)
    first, last = re.search(r"from event (\d+) to event (\d+)", str(refusal.value)).groups()
    assert "2 steps" in save_run(played, file, "--from", first, "--to", last)


def test_bad_options_are_refused_and_keep_the_old_file(played, file):
    file.write_text("old")
    first, second, _ = list_events(played, "CycleStarted")
    for options, message in (
        ((), "already exists"),
        (("--force", "--to", 10**30), "not found"),
        (("--force", "--from", 0), "not found"),
        (("--force", "--from", second, "--to", first), "does not lead to"),
        (("--force", "--from", first, "--to", first), "No step lies between"),
        (("--force", "--title", "x" * 121), "--title: .* at most 120"),
    ):
        with pytest.raises(CommandError, match=message):
            save_run(played, file, *options)
    assert file.read_text() == "old"
    assert list(file.parent.iterdir()) == [file]


@pytest.mark.slow
def test_undone_steps_are_left_out(played, file):
    undone = list_events(played, "CycleStarted")[2]
    services.cluster_reset(played.pk, undone - 1)
    played.refresh_from_db()
    assert "2 steps" in save_run(played, file)
    with pytest.raises(CommandError, match="was undone"):
        save_run(played, file, "--force", "--from", undone)


def test_the_form_keeps_a_past_moment_and_offers_it_by_its_time(admin_client, played):
    seq = list_events(played, "CycleFinished")[0]
    page = admin_client.get(f"/c/{played.name}/save-run/", {"at": seq})
    assert page.context["form"].fields["last"].widget.choices[1:] == [(str(seq), page.context["clock"])]
    assert page.context["clock"] != admin_client.get(f"/c/{played.name}/save-run/").context["clock"]


def test_the_form_selects_the_last_step_that_fits(admin_client, played, monkeypatch):
    monkeypatch.setattr(extent, "_MAX_STEPS", 2)
    address = f"/c/{played.name}/save-run/"
    last = re.search(r'<option value="(\d+)" selected>', admin_client.get(address).text)[1]
    assert admin_client.get(f"{address}file/", {"last": last}).headers["X-Steps"] == "2"


@pytest.mark.slow
def test_the_wait_of_a_pod_is_worded_as_on_the_board(file):
    cluster = play(create_cluster(a_node("small", cpu="1"), a_pod("big", cpu="2"), a_pod("quick", cpu="100m")))
    services.objects_apply(cluster.pk, [a_node("large", cpu="4")])
    cluster = play(cluster)
    save_run(cluster, file)
    [wait] = unpack(file.read_text())[1]["waits"]
    assert (wait["pod"], wait["untilSeq"]) == ("default/big", None)
    assert wait["phrase"] == describe_wait(cluster, "default/big")
    assert wait["phrase"].startswith("placed on `large` after")
