"""A frame that is not lean still has the cards, the tables of differences and the lists beside the picture."""

import pytest

from dashboard.board.frames.presenters import FramePresenter
from dashboard.board.frames.schemas import Rights, View
from scheduler import services
from tests.agreement.change_results import SPARE_NODES
from tests.dashboard.board.edits.forecasting import finish_run
from tests.dashboard.board.picture.drawing import build_workload, create_cluster, read_picture
from tests.scheduler.builders import a_node, a_pod

pytestmark = [pytest.mark.django_db, pytest.mark.sqlite_only, pytest.mark.usefixtures("plain_static")]


def fetch_whole(client):
    return client.get("/c/demo/late-frame.json").json()["frame"]


def test_the_stage_has_its_cards_and_its_differences(admin_client):
    cluster = create_cluster(a_node("a", disk="ssd"), build_workload("web", 2, nodeSelector={"disk": "ssd"}))
    services.objects_apply(cluster.pk, [build_workload("web", 1, nodeSelector={"disk": "ssd"})])
    [foreseen] = fetch_whole(admin_client)["stage"]["forecast"]["differences"]
    finish_run(cluster)
    stage = fetch_whole(admin_client)["stage"]
    assert stage["result"] == [foreseen]
    assert (foreseen["ready_without"], foreseen["ready_with"], foreseen["moves"]) == ("2/2", "1/1", [["a", -1]])
    assert [(card["figure"], card["rules"]) for card in stage["workloads"]] == [
        ("1/1", "Deployment · requires disk=ssd")
    ]
    cluster.refresh_from_db()
    assert (
        FramePresenter(cluster, View("board"), Rights()).stage.present(None)["stage"]["workloads"] == stage["workloads"]
    )


def test_of_many_bare_pods_only_the_new_ones_get_cards(admin_client):
    cluster = create_cluster(a_node("a"), *(a_pod(f"old-{number}", nodeName="a", priority=1) for number in range(7)))
    assert fetch_whole(admin_client)["stage"]["workloads"] == []
    services.objects_apply(cluster.pk, [a_pod("new", nodeSelector={"disk": "hdd"})])
    stage = fetch_whole(admin_client)["stage"]
    assert ([card["rules"] for card in stage["workloads"]], stage["bare_pods"]) == (["Pod · requires disk=hdd"], 8)


def test_the_picture_has_its_lists_before_during_and_after_a_run(admin_client):
    cluster = create_cluster(a_node("a"), *SPARE_NODES, build_workload("db", 1, "1"), build_workload("web", 3, "500m"))
    assert (
        read_picture(fetch_whole(admin_client)["picture"])["workloads"]
        == "2 workloads by cpu pods default/web 3 default/db 1"
    )
    services.objects_apply(cluster.pk, [a_pod("huge", cpu="99"), a_pod("small")])
    headings = []
    for act in (lambda _: None, lambda _: services.take_step(cluster.pk), finish_run):
        act(cluster)
        headings.append(read_picture(fetch_whole(admin_client)["picture"])["harmed"].partition(" Pending")[0])
    assert headings == ["1 pod would be", "1 pod would be", "1 pod is"]
