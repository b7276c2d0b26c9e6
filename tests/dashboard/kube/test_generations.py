"""An object's generation follows from the log, of which a request decodes only what is new."""

import pytest

from dashboard.kube.completion import complete_objects, generations
from dashboard.kube.moment import Moment
from dashboard.kube.resources import parse_address
from scheduler import store
from scheduler.engine.settings import Settings
from scheduler.services.edits.undo import undo
from scheduler.services.running.steps import take_step
from tests.dashboard.kube.client import DEPLOYMENTS, KubeClient, build_deployment, require_success
from tests.dashboard.roles import create_user
from tests.scheduler.builders import a_cluster

WEB = f"{DEPLOYMENTS}/web"


def read_generations(manifest):
    return manifest["metadata"]["generation"], manifest["status"].get("observedGeneration")


@pytest.mark.slow
def test_a_long_history_is_extended_and_gives_what_the_whole_log_does(db, monkeypatch):
    cluster = a_cluster(1, 0, 0, "lab", settings=Settings(controllers=True))
    kube, decoded, past = KubeClient(create_user("ada", "admin"), cluster), [], {}
    record_update = generations._record_update
    monkeypatch.setattr(generations, "_LONG_HISTORY", 2)
    monkeypatch.setattr(generations, "_record_update", lambda *given: decoded.append(given) or record_update(*given))

    def change(seconds):
        require_success(kube.patch(WEB, {"spec": {"minReadySeconds": seconds}}))

    def observe():
        past[store.identity_of(cluster.pk)[1]] = read_generations(kube.get(WEB))
        return past[max(past)]

    kube.create(DEPLOYMENTS, build_deployment("web", replicas=0))
    for seconds in range(1, 6):
        take_step(cluster.pk)
        change(seconds)
        assert observe() == (seconds + 1, seconds)
    assert len(decoded) == 5
    resource, manifest = parse_address(cluster.pk, WEB).resource, build_deployment("web")
    for seq, expected in past.items():
        with Moment(cluster.pk, seq) as moment:
            assert read_generations(complete_objects(resource, [(manifest, 1)], moment)[0]) == expected
    assert len(decoded) == 5
    undo(cluster.pk)
    assert observe() == (5, 5)
    change(9)
    assert observe() == (6, 5)
    kube.send("DELETE", WEB)
    kube.create(DEPLOYMENTS, build_deployment("web"))
    assert observe() == (1, None)
    generations._long_histories.clear()
    assert observe() == (1, None)


def test_the_reconcile_of_a_namesake_does_not_count(db):
    kube = KubeClient(create_user("ada", "admin"), a_cluster(1, 0, 0, "lab", settings=Settings(controllers=True)))
    for _ in range(2):
        kube.create(DEPLOYMENTS, build_deployment("web", replicas=0))
        assert read_generations(kube.get(WEB)) == (1, None)
        kube.run()
        assert read_generations(kube.get(WEB)) == (1, 1)
        kube.send("DELETE", WEB)
