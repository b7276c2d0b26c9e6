"""Saving the weights that were edited in a cycle's column headings."""

import pytest

from scheduler import services, store
from scheduler.engine.config import DEFAULT_DOCUMENT
from scheduler.engine.settings import Settings, set_version
from tests.dashboard.board.frames.fetching import fetch_frame
from tests.scheduler.builders import a_cluster

PACKING = [{"name": "NodeResourcesFit", "args": {"scoringStrategy": {"type": "MostAllocated"}}}]
PROFILES = [{"schedulerName": "other"}, {"schedulerName": "default-scheduler", "pluginConfig": PACKING}]
CONFIGURATION = DEFAULT_DOCUMENT | {"podMaxBackoffSeconds": 30, "profiles": PROFILES}


def post_weights(client, weights, **options):
    body = {"command": "weights", "profile": "default-scheduler", "weights": weights, **options}
    return client.post("/c/demo/commands/", body, content_type="application/json")


def list_weights(cycle):
    return [(column["name"], column["weight"]) for column in cycle["algorithms"]]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("version", "raised", "disabled"),
    [("1.34", "NodeResourcesFit", "TaintToleration"), ("1.16", "LeastRequestedPriority", "ImageLocalityPriority")],
)
def test_weights_apply_to_the_next_cycle_and_change_nothing_else(admin_client, version, raised, disabled):
    cluster = a_cluster(name="demo", configuration=CONFIGURATION, settings=set_version(Settings(), version))
    services.cycle_step(cluster.pk)
    before = fetch_frame(admin_client, "demo")
    for _ in range(2):  # the second request has nothing to change
        assert post_weights(admin_client, {raised: 500, disabled: 0}).json()["seq"] == before["cluster"]["seq"] + 1
    assert (
        fetch_frame(admin_client, "demo", pod=before["cycle"]["pod"], selected=before["cluster"]["seq"] + 1)["cycle"]
        == before["cycle"]
    )
    with store.reading(cluster.pk) as simulation:
        saved = simulation.configuration
    score = saved["profiles"][1]["plugins"]["score"]
    assert saved == CONFIGURATION | {"profiles": [PROFILES[0], PROFILES[1] | {"plugins": {"score": score}}]}

    services.cycle_step(cluster.pk)
    expected = dict(list_weights(before["cycle"])) | {raised: 500}
    del expected[disabled]
    after = fetch_frame(admin_client, "demo")
    assert list_weights(after["cycle"]) == list(expected.items())
    assert after["cluster"]["weights"] == {"other": dict(list_weights(before["cycle"])), "default-scheduler": expected}


def test_invalid_weights_are_refused_and_save_nothing(admin_client, browser):
    a_cluster(name="demo")
    before = fetch_frame(admin_client, "demo")["cluster"]
    for weights, options, message in [
        ({}, {}, "weights: is required"),
        ({"ImageLocality": -1}, {}, "must be from 0 to 2147483647"),
        ({"ImageLocality": 2**31}, {}, "must be from 0 to 2147483647"),
        ({"ImageLocality": 1.5}, {}, "Expected `int`"),
        ({"ImageLocality": 2, "NodeName": 2}, {}, "NodeName is not a score plugin in Kubernetes 1.34"),
        (dict.fromkeys(before["weights"]["default-scheduler"], 0), {}, "at least one must be above 0"),
        ({"ImageLocality": 2}, {"profile": "gone"}, "Profile gone not found"),
        ({"ImageLocality": 2}, {"at": 1}, "in the past"),
    ]:
        assert message in post_weights(admin_client, weights, **options).json()["error"]
    assert post_weights(browser, {"ImageLocality": 2}).status_code in (401, 403)
    assert fetch_frame(admin_client, "demo")["cluster"]["seq"] == before["seq"]


def test_a_column_names_a_strategy_that_is_not_the_default(admin_client):
    services.cycle_step(a_cluster(name="demo", configuration=CONFIGURATION).pk)
    assert "fit (most allocated)" in [
        column["title"] for column in fetch_frame(admin_client, "demo")["cycle"]["algorithms"]
    ]
