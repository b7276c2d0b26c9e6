"""A what-if result or a fix is replayed in a new branch."""

import json

import pytest
from django.core.files.uploadedfile import SimpleUploadedFile

from scheduler import services, store
from scheduler.analysis.workloads import count_all_replicas
from scheduler.engine.simulation.driver import Budget, Driver, wait_for_any_timer
from scheduler.models import Cluster, Node
from tests.dashboard.what_if.conftest import cluster, operator
from tests.dashboard.what_if.pages import PAGE, answer
from tests.what_if.arrival_inputs import HEADER
from tests.what_if.manifests import ZONE, deployment, node, pod

pytestmark = pytest.mark.django_db
__all__ = ["cluster", "operator"]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("fields", "nodes", "web"),
    [
        ({"kind": "outage", "selector": f"{ZONE}=a"}, 3, 3),
        ({"kind": "drain", "selector": "a1, c1", "surge": "1"}, 3, 3),
        ({"kind": "apply", "manifest": json.dumps(deployment("web", 5, image="app:2"))}, 3, 5),
        ({"kind": "scale-up", "like": "a1", "manifest": json.dumps(deployment("web", 11))}, 4, 11),
        ({"kind": "scale-down", "selector": "a1"}, 2, 3),
        ({"kind": "profile", "strategy": "MostAllocated"}, 3, 3),
    ],
)
@pytest.mark.sqlite_only
def test_a_branch_starts_paused_and_plays_out_as_the_analysis_did(cluster, operator, fields, nodes, web):
    job = answer(operator, **fields)
    assert job.verdict == "ok"
    response = operator.post(f"{PAGE}{job.pk}/branch/")
    branch = Cluster.objects.get(parent=cluster)
    assert (response.url, branch.wanted) == (f"/c/{branch.name}/", "paused")
    assert Node.objects.get(cluster=branch, name="a1").manifest["status"]["nodeInfo"] == {"osImage": "kept"}

    def run(state):
        steps = Driver(state, wait=wait_for_any_timer).iterate_steps(budget=Budget(steps=300))
        return [event for events in steps for event in events]

    assert services.write(branch.pk, run).events
    store.forget()
    state = store.state_at(branch.pk)
    state.validate()
    found = count_all_replicas(state)["Deployment", "default", "web"]
    assert (len(list(state.objects("Node"))), found.ready, len(found.pods)) == (nodes, web, web)
    assert fields["kind"] not in ("outage", "drain", "scale-down") or all(one.node_name != "a1" for one in found.pods)
    compared = operator.get(f"/c/{branch.name}/what-if/compare/", {"base": "shop"}, follow=True).context["result"]
    assert (compared.verdict, compared.nodes_removed) == ("ok", job.result["nodes_removed"])


@pytest.mark.slow
@pytest.mark.sqlite_only
def test_a_replay_keeps_what_was_done_in_it_until_it_is_deleted(cluster, operator):
    address = f"{PAGE}{answer(operator, kind='outage', selector='a1', seeds='1').pk}/replay/"
    operator.post(address)
    services.nodes_cordon(cluster.branches.get().pk, ["c1"])
    branch = cluster.branches.get()
    assert "is as it was left" in operator.post(address, follow=True).text
    assert cluster.branches.get().seq == branch.seq
    services.cluster_delete(branch.pk)
    operator.post(address)
    assert cluster.branches.get().seq < branch.seq


@pytest.mark.slow
@pytest.mark.sqlite_only
def test_a_fix_has_one_replay_if_it_exists(operator):
    cluster = services.cluster_create("shop", [node("n1"), pod("big", cpu="5")])
    address = f"{PAGE}fix/replay/?event={cluster.seq}&pod=default/big&fix="
    assert (operator.post(f"{address}x").status_code, cluster.branches.count()) == (302, 0)
    address += operator.get("/c/shop/pods/default/big/fixes.json").json()["fixes"][0]["id"]
    assert operator.post(address).url == operator.post(address).url == cluster.branches.get().get_absolute_url()


@pytest.mark.slow
def test_a_trace_is_replayed_with_the_chosen_profile_or_else_the_current_one(cluster, operator):
    trace = SimpleUploadedFile("huge.csv", f"{HEADER}huge,30,60,999,1Gi,0,\n".encode())
    job = answer(operator, kind="profile", method="scenario", preset="headroom", seeds=1, scenario=trace)
    assert operator.post(f"{PAGE}{job.pk}/replay/").url == "/c/shop-profile-current/"
    operator.post(f"{PAGE}{job.pk}/replay/", {"profile": "headroom"})
    with store.reading(Cluster.objects.get(name="shop-profile-headroom").pk) as state:
        assert [step.name for _, step in state.agenda.steps()] == ["huge"]
        assert state.configuration == job.result["sides"][1]["configuration"]
