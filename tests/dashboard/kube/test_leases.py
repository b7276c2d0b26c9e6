"""Leases, which are kept outside the log. The errors are those of a real API server."""

import pytest

from scheduler.models import Cluster
from scheduler.models.unlogged import UnloggedWrite
from scheduler.services.clients import unlogged
from tests.dashboard.kube.client import PODS, build_pod, require_success
from tests.dashboard.kube.watches import Informer, get_version, run_watching, watch

ALL_LEASES = "apis/coordination.k8s.io/v1/leases"
LEASES = "apis/coordination.k8s.io/v1/namespaces/default/leases"


def build_lease(name, **spec):
    return {"metadata": {"name": name}, "spec": spec}


def renew(kube, name, holder):
    return require_success(kube.patch(f"{LEASES}/{name}", {"spec": {"holderIdentity": holder}}, "merge"))


def test_of_two_candidates_one_takes_a_lease_and_the_log_stays_as_it_is(kube):
    lease = kube.create(LEASES, build_lease("leader", renewTime="2026-01-01T01:00:00.120000+01:00"))
    assert lease["spec"] == {"renewTime": "2026-01-01T00:00:00.120000Z"}
    claims = [lease | {"spec": {"holderIdentity": holder}} for holder in "ab"]
    assert [kube.send("PUT", f"{LEASES}/leader", claim).status_code for claim in claims] == [200, 409]
    assert kube.send("PUT", f"{LEASES}/leader", build_lease("leader")).status_code == 422
    assert kube.print_table(LEASES) == [{"Name": "leader", "Holder": "a", "Age": "0s"}]
    assert Cluster.objects.get().seq == kube.cluster.seq


@pytest.mark.parametrize(
    ("spec", "code", "text"),
    [
        ({"leaseDurationSeconds": 0}, 422, "spec.leaseDurationSeconds: Invalid value: 0: must be greater than 0"),
        ({"renewTime": "2026-01-01T00:00:00Z"}, 400, "cannot be handled as a Lease: parsing time"),
        ({"leaseTransitions": 2**31}, 400, "LeaseSpec.spec.leaseTransitions of type int32"),
    ],
)
def test_an_invalid_lease_is_refused(kube, spec, code, text):
    status = kube.send("POST", LEASES, build_lease("leader", **spec)).json()
    assert (status["code"], text in status["message"]) == (code, True), status


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_an_idle_lease_outlasts_the_renewals_of_another_in_bounded_room(kube, monkeypatch, prompt_watches):
    monkeypatch.setattr(unlogged, "IN_EFFECT", 3)
    idle, *_ = (kube.create(LEASES, build_lease(name)) for name in ("idle", "busy", "gone"))
    assert "at most 3 Leases" in kube.send("POST", LEASES, build_lease("more")).json()["message"]

    def renew_without_end():
        informer = Informer(kube, LEASES)
        require_success(kube.send("DELETE", f"{LEASES}/gone"))
        for number in range(8):
            renew(kube, "busy", str(number))
            if number == 4:
                kube.create(PODS, build_pod("web"))
            informer.reconnect()
            informer.apply(informer.watch.read())
            assert informer.objects == informer.list()[0]
        informer.watch.close()

    run_watching(renew_without_end)
    assert kube.get(LEASES)["items"][1:] == [idle]
    assert UnloggedWrite.objects.count() == 5
    ((error,),) = watch(kube, LEASES, f"resourceVersion={get_version(idle)}")
    assert error["object"]["code"] == 410


def test_a_namespace_takes_its_leases_with_it(kube):
    kube.create("api/v1/namespaces", {"metadata": {"name": "team"}})
    kube.create(LEASES.replace("default", "team"), build_lease("leader"))
    kept = kube.create(LEASES, build_lease("leader"))
    require_success(kube.send("DELETE", "api/v1/namespaces/team"))
    assert kube.get(ALL_LEASES)["items"] == [kept]
